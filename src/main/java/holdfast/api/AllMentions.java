package holdfast.api;

import holdfast.chat.Mentions;

/// Tells a client whether a text has `@all` or a word like it, as a server would read it.
public final class AllMentions {
  private AllMentions() {}

  public static boolean isIn(String text) {
    return Mentions.mayBeIn(text)
        && Mentions.namesInProse(text).stream().anyMatch(NameSyntax::mentionsAll);
  }

  /// Returns the last line end up to `limit` that is outside a code block, or 0. If a block were
  /// split, a mention in its second half would notify.
  public static int lineEndOutsideCode(String text, int limit) {
    return Mentions.lineEndInProse(text, limit);
  }

  /// Like [#lineEndOutsideCode], for the start of a text whose rest may close any open fence.
  public static int lineEndOutsideOpenCode(String start, int limit) {
    return lineEndOutsideCode(start + Mentions.CLOSING_FENCES, limit);
  }
}
