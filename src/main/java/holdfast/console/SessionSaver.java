package holdfast.console;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/// Keeps the current session's file up to date. If the file cannot be written, the console has no
/// saved token at its next start, and prompts for the password. Not thread-safe.
final class SessionSaver {
  private final Optional<SavedSessions> sessions;
  private final Supplier<String> token;

  /// The content that this console last read from the file or wrote to it.
  private SavedSessions.Saved last;

  private boolean written;
  private volatile boolean hasFailed;

  /// @param sessions where to save, or empty to save nothing
  /// @param found the content of the file at startup
  SessionSaver(
      Optional<SavedSessions> sessions, Supplier<String> token, SavedSessions.Saved found) {
    this.sessions = sessions;
    this.token = token;
    this.last = found;
  }

  /// Returns a saver that saves nothing.
  static SessionSaver none() {
    return new SessionSaver(Optional.empty(), () -> "", SavedSessions.Saved.empty(""));
  }

  /// Returns true if unsent messages are saved for the next start.
  boolean keeps() {
    return sessions.isPresent() && !hasFailed;
  }

  /// Saves any changes to the open conversation, the drafts, and the unsent and withdrawn messages.
  void save(
      String conversation,
      Map<String, String> drafts,
      List<SavedSessions.Unsent> unsent,
      List<SavedSessions.Withdrawn> withdrawn) {
    if (sessions.isEmpty()) {
      return;
    }
    SavedSessions.Saved now =
        new SavedSessions.Saved(
            last.username(), token.get(), conversation, drafts, unsent, withdrawn);
    if (!written || hasFailed || !now.equals(last)) {
      try {
        sessions.get().change(last, now);
        last = now;
        written = true;
        hasFailed = false;
      } catch (IOException e) {
        hasFailed = true; // The next call tries again.
      }
    }
  }
}
