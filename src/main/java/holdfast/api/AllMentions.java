package holdfast.api;

import holdfast.chat.Mentions;

/// Tells a client whether a text has `@all` or a word like it, as a server would read it.
public final class AllMentions {
  private AllMentions() {}

  public static boolean isIn(String text) {
    return Mentions.mayBeIn(text)
        && Mentions.namesInProse(text).stream().anyMatch(NameSyntax::mentionsAll);
  }
}
