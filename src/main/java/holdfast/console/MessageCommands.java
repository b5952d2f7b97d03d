package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;
import static holdfast.console.Arguments.check;
import static holdfast.console.Arguments.isNumber;
import static holdfast.console.Arguments.number;
import static holdfast.console.Arguments.numbers;
import static holdfast.console.Arguments.openConversation;
import static holdfast.console.Arguments.required;
import static holdfast.console.Arguments.roomOr;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.console.Arguments.BadLineException;
import holdfast.console.Arguments.Words;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// The commands that reply to, edit, delete and hide messages.
///
/// None of them can be undone, and the user may mean another message or conversation. They
/// therefore quote their target and ask, unless it is beyond doubt. Scripts are never asked.
final class MessageCommands {
  private MessageCommands() {}

  static void reply(Chat chat, String rest) {
    Words words = Words.of(required(rest));
    boolean numbered = isNumber(words.first());
    String text = required(numbered ? words.rest() : rest);
    String name = openConversation(chat);
    long seq = numbered ? number(words.first()) : Commands.newest(chat);
    if (chat.isScript() || !chat.hasShownOther) {
      chat.outbox.send(name, text, seq);
      return;
    }
    String target =
        chat.known(name, seq)
            .map(message -> message.quote(chat))
            .orElse("message " + seq + " in " + chat.label(name));
    chat.confirm(
        chat.lastLine,
        "Not sent yet. This replies to "
            + target
            + "\nTo answer elsewhere, first open that conversation with /query NAME or /room #ROOM.",
        () -> {
          chat.hasShownOther = false;
          chat.outbox.send(name, text, seq);
        });
  }

  static void edit(Chat chat, String rest) {
    Words words = Words.of(required(rest));
    boolean numbered = isNumber(words.first());
    String text = chat.outbox.sendable(required(numbered ? words.rest() : rest));
    String name = openConversation(chat);
    withTargets(
        chat,
        name,
        numbered ? List.of(number(words.first())) : List.of(),
        "Replace the text of this message with \"" + Chat.quoted(text) + "\"?",
        targets ->
            chat.outbox
                .withdraw(targets.getFirst())
                .ifPresentOrElse(
                    sent -> chat.change(new ClientRequest.Edit(PLAIN, name, sent.seq(), text), ""),
                    () -> chat.outbox.send(name, text, 0)));
  }

  static void delete(Chat chat, String rest) {
    List<Long> seqs = new ArrayList<>();
    Optional<String> reason = Optional.of(numbers(rest, seqs)).filter(text -> !text.isEmpty());
    check(reason.isEmpty() || !seqs.isEmpty());
    String name = reason.isEmpty() ? openConversation(chat) : roomOr(chat, "");
    Consumer<List<TargetMessage>> delete =
        targets -> {
          var sent = targets.stream().flatMap(one -> chat.outbox.withdraw(one).stream()).toList();
          if (!sent.isEmpty()) {
            List<Long> numbers = sent.stream().map(TargetMessage::seq).toList();
            var request = new ClientRequest.Delete(PLAIN, name, numbers, false, reason);
            chat.change(request, quotes(chat, "Deleted ", sent));
          } else if (!chat.isScript()) {
            chat.out.info(quotes(chat, "Deleted ", targets));
          }
          chat.outbox.forgetLastSent(last -> targets.stream().anyMatch(last::isSame));
        };
    withTargets(chat, name, seqs, "Delete for everyone? This cannot be undone.", delete);
  }

  static void hide(Chat chat, String rest) {
    List<Long> seqs = new ArrayList<>();
    check(numbers(required(rest), seqs).isEmpty());
    var request = new ClientRequest.Delete(PLAIN, openConversation(chat), seqs, true);
    fetchAndAsk(
        chat,
        request.conversation(),
        seqs,
        "Hide from you, on all your devices? This cannot be undone.",
        targets -> chat.change(request, quotes(chat, "Hid ", targets)));
  }

  /// Passes the messages `seqs`, or else the user's newest one, to `action`. Asks first, unless the
  /// only target is the last message that the user sent. That case needs no server.
  private static void withTargets(
      Chat chat,
      String name,
      List<Long> seqs,
      String question,
      Consumer<List<TargetMessage>> action) {
    Optional<TargetMessage> newest;
    Optional<TargetMessage> last;
    synchronized (chat) {
      newest = seqs.isEmpty() ? Optional.of(newestOwn(chat, name)) : Optional.empty();
      last = chat.outbox.lastSentIn(name);
    }
    if (newest.isEmpty()) {
      last.filter(one -> one.unsent().isEmpty() && seqs.equals(List.of(one.seq())))
          .ifPresentOrElse(
              one -> action.accept(List.of(chat.known(name, one.seq()).orElse(one))),
              () -> fetchAndAsk(chat, name, seqs, question, action));
    } else if (chat.isScript() || last.filter(newest.get()::isSame).isPresent()) {
      action.accept(List.of(newest.get()));
    } else if (newest.get().unsent().isPresent()) {
      ask(chat, chat.lastLine, List.of(newest.get()), question, action);
    } else {
      fetchAndAsk(chat, name, List.of(newest.get().seq()), question, action);
    }
  }

  /// Returns the user's newest message in the open conversation, whether or not it was delivered.
  /// The caller must hold the monitor of `chat`.
  private static TargetMessage newestOwn(Chat chat, String name) {
    if (chat.isLookingUp()) {
      throw new BadLineException("An earlier line still waits for a server. Try again later.");
    }
    Optional<HistoryMessage> shown = chat.newest(false);
    // On a terminal, an acknowledged message is not stored until its event arrives.
    Optional<TargetMessage> acknowledged =
        chat.outbox
            .lastSentIn(name)
            .filter(one -> one.seq() > 0)
            .filter(one -> chat.conversation(name).messages.ceilingKey(one.seq()) == null);
    return chat.outbox
        .newestUnsent(name, shown.map(HistoryMessage::time).orElse(0L))
        .map(one -> TargetMessage.of(chat.me, one))
        .or(() -> acknowledged)
        .or(() -> shown.map(one -> TargetMessage.of(name, one)))
        .orElseThrow(Commands::noMessage);
  }

  /// Asks about the messages `seqs`. Changes nothing unless all of them can be fetched.
  private static void fetchAndAsk(
      Chat chat,
      String name,
      List<Long> seqs,
      String question,
      Consumer<List<TargetMessage>> action) {
    if (chat.isScript()) {
      action.accept(
          seqs.stream()
              .map(seq -> new TargetMessage(name, seq, "", "", Optional.empty()))
              .toList());
      return;
    }
    // Validates the numbers, which bounds the requests below.
    var _ = new ClientRequest.Delete(PLAIN, name, seqs, true);
    InputLine line = chat.lastLine;
    chat.reportWaiting("the message to confirm, for up to a minute");
    var fetches = seqs.stream().distinct().map(seq -> fetch(chat, name, seq)).toList();
    chat.ask(
        CompletableFuture.allOf(fetches.toArray(CompletableFuture<?>[]::new))
            .thenApply(_ -> fetches.stream().map(CompletableFuture::join).toList()),
        targets -> ask(chat, line, targets, question, action),
        why -> chat.error("Nothing was changed. " + ConsoleTexts.failure(why)));
  }

  private static CompletableFuture<TargetMessage> fetch(Chat chat, String name, long seq) {
    String missing =
        "Nothing was changed: %s has no message %d. /numbers lists the numbers."
            .formatted(name, seq);
    return chat.fetch(name, seq)
        .thenApply(one -> one.orElseThrow(() -> new BadLineException(missing)))
        .thenApply(message -> TargetMessage.of(name, message));
  }

  private static void ask(
      Chat chat,
      InputLine line,
      List<TargetMessage> targets,
      String question,
      Consumer<List<TargetMessage>> action) {
    chat.confirm(line, question + "\n" + quotes(chat, "  ", targets), () -> action.accept(targets));
  }

  /// Returns one line per target, or an empty string for a script.
  private static String quotes(Chat chat, String prefix, List<TargetMessage> targets) {
    return chat.isScript()
        ? ""
        : targets.stream().map(one -> prefix + one.quote(chat)).collect(Collectors.joining("\n"));
  }
}
