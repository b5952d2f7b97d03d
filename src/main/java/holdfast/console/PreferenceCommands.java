package holdfast.console;

import static holdfast.console.Arguments.account;
import static holdfast.console.Arguments.conversation;
import static holdfast.console.Arguments.prefixed;
import static holdfast.console.Preferences.HIGHLIGHT;
import static holdfast.console.Preferences.IGNORE;

import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// The commands that control which messages are shown, and which ring the bell.
record PreferenceCommands(
    UserInterface ui, Requests requests, Conversations conversations, Preferences preferences) {
  void mute(String rest) {
    String name = rest.isEmpty() ? conversations.requireOpen() : conversation(prefixed(rest, '@'));
    boolean muted = !preferences.isMuted(name);
    Optional<String> value = Optional.of("on").filter(_ -> muted);
    requests.change(
        preferences.set(Preferences.MUTE + name, value),
        name + (muted ? " is muted. /mute again unmutes it." : " is no longer muted."));
  }

  void dnd(String rest) {
    preferences.setQuiet(rest.isEmpty() ? !preferences.isQuiet() : rest.equals("on"));
    ui.info(
        preferences.isQuiet()
            ? "Do not disturb is on: no bell, no notifications. Others cannot see this."
            : "Do not disturb is off.");
  }

  void ignore(String rest) {
    if (rest.isEmpty()) {
      printWordList(IGNORE, "You ignore ", "You ignore nobody.");
    } else {
      String who = account(rest);
      String done = "Messages of %1$s are hidden. /unignore %1$s shows them.";
      updateWordList(IGNORE, who, true, done);
    }
  }

  void unignore(String rest) {
    updateWordList(IGNORE, account(rest), false, "Messages of %s are shown.");
  }

  void highlight(String rest) {
    if (rest.isEmpty()) {
      printWordList(HIGHLIGHT, "Highlight words: ", "You have no highlight words.");
    } else {
      String word = rest.toLowerCase(Locale.ROOT);
      updateWordList(HIGHLIGHT, word, true, "Messages with \"%s\" ring the bell.");
    }
  }

  void unhighlight(String rest) {
    String word = rest.toLowerCase(Locale.ROOT);
    updateWordList(HIGHLIGHT, word, false, "\"%s\" is no longer a highlight word.");
  }

  /// Returns a list. A script has not loaded the account's settings.
  private CompletableFuture<Optional<String>> list(String preference) {
    return ui.isScript()
        ? preferences.read(preference)
        : CompletableFuture.completedFuture(preferences.value(preference));
  }

  private void printWordList(String preference, String head, String ifNone) {
    requests.handle(
        list(preference).thenApply(Preferences::words),
        words -> ui.info(words.isEmpty() ? ifNone : head + String.join(", ", words) + "."));
  }

  /// Adds a word to, or removes it from, a word list that is stored in the account's preferences,
  /// such as the list of ignored accounts.
  private void updateWordList(String preference, String word, boolean added, String done) {
    requests.handle(
        list(preference),
        known ->
            requests.change(
                preferences.setWord(preference, known, word, added), done.formatted(word)));
  }
}
