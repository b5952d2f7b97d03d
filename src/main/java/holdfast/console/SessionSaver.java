package holdfast.console;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/// Keeps the file of the present session up to date. If it cannot be written, the next start asks
/// for the password.
final class SessionSaver {
  private final Optional<SavedSessions> sessions;
  private final Supplier<String> token;

  /// What this console has found in the file or written there.
  private SavedSessions.Saved last;

  private boolean written;

  /// @param sessions empty: nothing is kept
  /// @param found the content of the file at the start
  SessionSaver(
      Optional<SavedSessions> sessions, Supplier<String> token, SavedSessions.Saved found) {
    this.sessions = sessions;
    this.token = token;
    this.last = found;
  }

  /// A saver that keeps nothing.
  static SessionSaver none() {
    return new SessionSaver(Optional.empty(), () -> "", SavedSessions.Saved.nothing(""));
  }

  /// Returns true if the next console finds what was not sent here.
  boolean keeps() {
    return sessions.isPresent();
  }

  /// Writes what has changed: the open conversation, the input lines, and the messages that may not
  /// have been sent.
  synchronized void save(
      String conversation, Map<String, String> drafts, List<SavedSessions.Unsent> unsent) {
    if (sessions.isEmpty()) {
      return;
    }
    SavedSessions.Saved now =
        new SavedSessions.Saved(last.username(), token.get(), conversation, drafts, unsent);
    if (!written || !now.equals(last)) {
      try {
        sessions.get().change(last, now);
        last = now;
        written = true;
      } catch (IOException e) {
        // The next call tries again.
      }
    }
  }
}
