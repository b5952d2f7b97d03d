package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/// Loads and prints pages of history: when a conversation opens, and for `/history` and `/more`.
final class Pager {
  /// The number of messages that are printed when a conversation is opened, unless more are unread.
  /// A terminal gets twice as many.
  private static final int OPENED_MIN = 10;

  /// Maximum number of unread messages that are printed at once.
  private static final int PAGE_MAX = 100;

  private final UserInterface ui;
  private final Requests requests;
  private final OpenConversation selection;
  private final Conversations conversations;
  private final Outbox outbox;
  private final MessagePrinter printer;
  private final Search search;

  /// The conversation whose earlier messages `/more` prints. An empty string stands for the open
  /// conversation.
  private String paged = "";

  Pager(
      UserInterface ui,
      Requests requests,
      OpenConversation selection,
      Conversations conversations,
      Outbox outbox,
      MessagePrinter printer,
      Search search) {
    this.ui = ui;
    this.requests = requests;
    this.selection = selection;
    this.conversations = conversations;
    this.outbox = outbox;
    this.printer = printer;
    this.search = search;
  }

  /// Makes `/more` refer to the open conversation again.
  void reset() {
    paged = "";
  }

  /// Prints the newest messages of a conversation, or a page of a long backlog, if it is still
  /// open.
  ///
  /// @param continues whether it was already open, so that even a short backlog is continued
  void show(String name, boolean continues) {
    if (name.equals(selection.name())) {
      long choice = selection.choice();
      paged = "";
      conversations.get(name).loading = !ui.isScript();
      requests.handle(
          conversations.list(name),
          _ -> loadOpened(name, continues),
          why -> onOpenFailed(choice, name, ConsoleTexts.failure(why)));
    }
  }

  private void loadOpened(String name, boolean continues) {
    Unread here = conversations.unread(name);
    if (here.backlog() > (continues ? 0 : PAGE_MAX)) {
      search.leave();
      loadPage(name, Optional.empty(), Optional.of(here.printedSeq()), PAGE_MAX);
    } else {
      int least = ui.isTerminal() ? 2 * OPENED_MIN : OPENED_MIN;
      int limit = ui.isScript() ? least : Math.clamp(here.count() + 1, least, PAGE_MAX);
      loadPage(name, Optional.empty(), Optional.empty(), limit);
    }
  }

  /// Handles the failure to open a conversation. No conversation is open afterwards, so that the
  /// next line does not go to the previous one by mistake.
  ///
  /// @param choice the latest choice at the time of the failed request
  void onOpenFailed(long choice, String name, String why) {
    Conversation gone = conversations.get(name);
    gone.loading = false;
    boolean unsent = !outbox.failedIn(name).isEmpty();
    if (gone.loaded || !unsent) {
      requests.error(why);
    } // Otherwise the error is shown with the message that failed to send.
    boolean isEmpty = !gone.loaded && gone.messages.isEmpty() && !unsent;
    if (isEmpty && !selection.isChosenSince(choice, name) && outbox.forget(name)) {
      selection.onFailed(choice, name);
      conversations.remove(name);
    }
  }

  /// Prints a page of the backlog of a conversation that is not open, before the user writes to it.
  void showUnread(String name) {
    Unread there = conversations.unread(name);
    if (there.backlog() > 0 && !name.equals(selection.name())) {
      long after = there.printedSeq();
      long end = there.lastSeq;
      ClientRequest request =
          new ClientRequest.History(PLAIN, name, Optional.empty(), Optional.of(after), PAGE_MAX);
      requests.askQuietly(
          request, OkPayload.History.class, page -> printUnread(name, page, after, end));
    }
  }

  /// @param end the seq of the newest message before the user's own
  private void printUnread(String name, OkPayload.History page, long after, long end) {
    long last = page.more() ? Math.min(end, page.messages().getLast().seq()) : end;
    printer.print(name, page.messages().stream().filter(one -> one.seq() <= last).toList());
    Unread there = conversations.unread(name);
    there.onPrinted(after + 1, last);
    var _ = there.markRead(there.printedSeq());
    if (last < end) {
      ui.info("%s has %d more unread.".formatted(name, end - last));
    }
  }

  /// Loads and prints the newest messages of a conversation.
  void history(String name, int limit) {
    paged = name;
    loadPage(name, Optional.empty(), Optional.empty(), limit);
  }

  /// Prints the next page of the backlog. Without one, or after `history`, prints up to `limit`
  /// messages that precede those already printed.
  void more(int limit) {
    String name = paged.isEmpty() ? conversations.requireOpen() : paged;
    if (paged.isEmpty() && conversations.unread(name).backlog() > 0) {
      show(name, true);
    } else {
      Optional<Long> oldest = conversations.get(name).messages.keySet().stream().findFirst();
      loadPage(name, oldest, Optional.empty(), limit);
    }
  }

  private void loadPage(String name, Optional<Long> before, Optional<Long> after, int limit) {
    var request = new ClientRequest.History(PLAIN, name, before, after, limit);
    long end = before.map(seq -> seq - 1).orElse(conversations.unread(name).lastSeq);
    var reply = requests.sendAsync(request, OkPayload.History.class);
    long choice = selection.choice();
    requests.handle(
        reply,
        page -> print(request, page, end),
        why -> onOpenFailed(choice, name, ConsoleTexts.failure(why)));
  }

  /// @param end the newest seq that the request was known to cover. The page may lack it, or any
  ///   other, because the user can hide messages.
  private void print(ClientRequest.History request, OkPayload.History page, long end) {
    String name = request.conversation();
    boolean older = request.before().isPresent();
    ui.response("HISTORY", page);
    Conversation from = conversations.get(name);
    List<HistoryMessage> messages = page.messages();
    messages.forEach(one -> one.requestId().ifPresent(id -> outbox.confirm(id, one.seq())));
    Unread here = conversations.unread(name);
    boolean hasOlder = page.more() && !messages.isEmpty() && request.after().isEmpty();
    boolean hasNewer = page.more() && !messages.isEmpty() && request.after().isPresent();
    long first = hasOlder ? messages.getFirst().seq() : request.after().orElse(0L) + 1;
    long last = hasNewer ? messages.getLast().seq() : end;
    from.add(messages, !older);
    // Commands such as `/reply` must not refer to a message that the user has not reached.
    from.messages
        .values()
        .removeIf(one -> hasNewer && one.seq() > last && !one.sender().equals(ui.me()));
    boolean opened = from.loading;
    from.loading = false;
    // A late page must not look as if its conversation were open.
    boolean isLate = opened && !name.equals(selection.name());
    if (opened && !isLate) {
      printer.printHeading(name);
    }
    // Messages that arrived while the page was loading are printed after it.
    Collection<HistoryMessage> shown = opened && !hasNewer ? from.messages.values() : messages;
    if (first <= page.expired()) {
      ui.info(ConsoleTexts.expired(name));
    } else if (shown.isEmpty()) {
      ui.info("No %smessages in %s.".formatted(older ? "earlier " : "", name));
    } else if (hasOlder && !isLate) {
      ui.info("/more shows earlier messages.");
    }
    long firstNew = here.position() + 1;
    for (HistoryMessage message : shown) {
      if (message.seq() == firstNew && message.sender().equals(ui.me())) {
        // The user may have written it while the page was loading.
        firstNew++;
      } else if (opened && message.seq() == firstNew && message.seq() > 1) {
        ui.info("-- new since you left --");
      }
      printer.print(name, message, isLate ? selection.name() : name, true);
    }
    boolean isUnlisted = here.lastSeq == 0;
    here.onPrinted(first, last);
    conversations.onExpired(name, page.expired());
    if (opened && isUnlisted) {
      conversations.followAlias(name);
    }
    if (opened && !isLate && here.backlog() > 0) {
      ui.info(here.backlog() + " more unread: /more continues, /read marks all as read.");
    }
  }
}
