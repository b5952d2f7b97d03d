package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.console.Arguments.BadLineException;
import java.util.List;
import java.util.Optional;

/// The commands that reply to messages, show their numbers, and show or mute threads.
record ThreadCommands(
    UserInterface ui,
    Requests requests,
    KnownNames names,
    Conversations conversations,
    MessagePrinter printer,
    Outbox outbox,
    Questions questions,
    Search search,
    LastSent lastSent,
    ReplyGuard replyGuard) {
  void reply(Optional<Long> number, String text) {
    String name = conversations.requireOpen();
    long seq = number.orElseGet(conversations::newestSeq);
    if (ui.isScript() || !replyGuard.mustAsk(number.isPresent())) {
      outbox.send(name, text, seq);
      return;
    }
    String target =
        conversations
            .known(name, seq)
            .map(message -> message.quote(names, /* isRestored= */ false))
            .orElse("message ^" + seq + " in " + names.label(name));
    lastSent.onDiverted();
    questions.confirm(
        questions.line(),
        "Not sent yet. This replies to "
            + target
            + "\nTo answer elsewhere, first open that conversation with /query NAME or /room #ROOM.",
        () -> {
          replyGuard.onConfirmed();
          outbox.send(name, text, seq);
        });
  }

  void listNumbers() {
    String name = conversations.requireOpen();
    int limit = HistoryCommands.HISTORY_DEFAULT;
    requests.ask(
        new ClientRequest.History(PLAIN, name, Optional.empty(), Optional.empty(), limit),
        OkPayload.History.class,
        page -> {
          replyGuard.onNumbersShown(name);
          search.onNumbersListed();
          // A script may parse the numbers.
          String sign = ui.isScript() ? "" : "^";
          printer.printTable(page.messages(), at -> List.of(sign + page.messages().get(at).seq()));
        });
  }

  void thread(Optional<Long> number, String action) {
    String name = conversations.requireOpen();
    long seq = number.orElseGet(this::newestThread);
    if (action.isEmpty()) {
      requests.ask(
          new ClientRequest.Replies(
              PLAIN, name, seq, Optional.empty(), Optional.empty(), Requests.ROWS),
          OkPayload.Replies.class,
          thread -> print(name, seq, thread));
    } else {
      boolean unmutes = action.equals("unmute");
      requests.change(
          new ClientRequest.MuteThread(PLAIN, name, seq, unmutes),
          unmutes ? "The thread is no longer muted." : "The thread is muted.");
    }
  }

  private long newestThread() {
    return conversations
        .get(conversations.current())
        .newestThread()
        .orElseThrow(() ->
            new BadLineException("No recent message has replies. Alt-N shows message numbers."));
  }

  private void print(String name, long seq, OkPayload.Replies thread) {
    ui.response("REPLIES", thread);
    long root =
        thread
            .first()
            .map(HistoryMessage::seq)
            .or(() -> thread.messages().stream().findFirst().flatMap(HistoryMessage::root))
            .orElse(seq);
    replyGuard.onNumbersShown(name);
    ui.info("-- thread ^%d in %s%s --".formatted(root, name, thread.muted() ? ", muted" : ""));
    thread.first().ifPresent(first -> printer.print(name, first, name, true, true));
    if (root <= thread.expired()) {
      ui.info(ConsoleTexts.expired(name));
    }
    if (thread.more()) {
      ui.info("Only the newest " + thread.messages().size() + " replies are shown.");
    }
    thread.messages().forEach(reply -> printer.print(name, reply, name, true, true));
    ui.info("-- /reply ^" + root + " TEXT writes in this thread --");
  }
}
