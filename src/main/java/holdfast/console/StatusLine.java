package holdfast.console;

import java.util.stream.Collectors;

/// The terminal's status line.
record StatusLine(
    UserInterface ui,
    Connection connection,
    KnownNames names,
    Conversations conversations,
    Preferences preferences,
    Outbox outbox) {
  /// Formats the status line: the open conversation, the server, unsent messages, who is typing,
  /// and unread counts.
  String text() {
    String open = conversations.current();
    StringBuilder line = new StringBuilder(" ");
    line.append(open.isEmpty() ? ui.me() : names.label(open)).append(connection.status());
    if (outbox.sending() > 0) {
      line.append(" · ").append(outbox.sending()).append(" unsent");
    }
    Conversation here = conversations.get(open);
    if (here.typingUntil > ui.now()) {
      line.append(" · ").append(here.typist).append(" is typing");
    }
    String counts =
        conversations.allUnread().keySet().stream()
            .filter(name -> conversations.unread(name).backlog() > 0 && !preferences.isMuted(name))
            .map(name -> names.label(name) + " " + conversations.unread(name).text())
            .collect(Collectors.joining(", "));
    if (!counts.isEmpty()) {
      line.append(" · unread: ").append(counts);
    }
    return TerminalSanitizer.line(line.toString());
  }
}
