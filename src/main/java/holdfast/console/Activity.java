package holdfast.console;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Tracks whether the user is watching or typing, and tells the servers: sends read marks and
/// typing indicators.
final class Activity {
  /// Interval of the periodic tasks.
  static final long TICK_MS = 1_000;

  /// How long after the last input the user is still assumed to be watching the console.
  private static final long WATCHING_MS = 60_000;

  /// Minimum interval between two typing indicators sent by this console.
  private static final long TYPING_INTERVAL_MS = 3_000;

  private final UserInterface ui;
  private final Requests requests;
  private final Conversations conversations;

  /// When the user last pressed a key or entered a line. This is wall-clock time, because the
  /// monotonic clock stops while a laptop is suspended.
  private volatile long lastInputAt;

  private String lastTyped = "";

  private long typingSentAt;

  Activity(UserInterface ui, Requests requests, Conversations conversations) {
    this.ui = ui;
    this.requests = requests;
    this.conversations = conversations;
    this.lastInputAt = ui.now();
  }

  /// Records a key or a line. Needs no lock.
  void onInput() {
    lastInputAt = ui.now();
  }

  private long idleMs() {
    return Math.abs(ui.now() - lastInputAt);
  }

  /// Returns true if a user is probably looking at the console.
  boolean isWatched() {
    return !ui.isScript() && idleMs() < WATCHING_MS;
  }

  /// Marks what was printed of the open conversation as read, and printed mentions as seen, if the
  /// user is watching. If the input comes from a script, only history that the script explicitly
  /// requested is marked as read. Without this restriction, a script that merely listens for events
  /// would mark every message as read, and the account's owner would get no notifications on their
  /// phone.
  CompletableFuture<?> markRead() {
    Unread here = conversations.unread(conversations.current());
    List<CompletableFuture<?>> marks = new ArrayList<>();
    conversations.allUnread().values().forEach(one -> marks.add(one.settle(isWatched())));
    if (!isWatched()) {
      return here.markRead(
          ui.isScript() ? conversations.get(conversations.current()).loadedSeq : 0);
    }
    marks.add(here.markRead(here.printedSeq()));
    conversations.allUnread().values().forEach(one -> marks.add(one.markSeen()));
    return CompletableFuture.allOf(marks.toArray(CompletableFuture<?>[]::new));
  }

  /// Works like `markRead`, but the result also covers the marks that are already in flight.
  CompletableFuture<?> markReadAtExit() {
    var _ = markRead();
    return CompletableFuture.allOf(
        conversations.allUnread().values().stream()
            .map(Unread::lastMark)
            .toArray(CompletableFuture<?>[]::new));
  }

  void sendTyping() {
    String typed = ui.terminal().map(TerminalScreen::typed).orElse("");
    boolean writes =
        idleMs() < TICK_MS
            && !typed.isBlank()
            && !typed.startsWith("/")
            && !typed.equals(lastTyped)
            && !conversations.current().isEmpty();
    lastTyped = typed;
    if (writes && ui.now() - typingSentAt >= TYPING_INTERVAL_MS) {
      typingSentAt = ui.now();
      var _ =
          requests.send(
              header -> new ClientRequest.Typing(header, conversations.current()),
              OkPayload.Empty.class);
    }
  }
}
