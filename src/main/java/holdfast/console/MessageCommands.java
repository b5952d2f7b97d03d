package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;
import static holdfast.console.Arguments.check;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.console.Arguments.BadLineException;
import holdfast.util.Emoji;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// The commands that act on an existing message.
///
/// Editing, deleting and hiding cannot be undone, and the user may mean another message. These
/// commands therefore quote their target and ask, unless it is beyond doubt. Scripts are never
/// asked: a line whose target is in doubt is an error.
record MessageCommands(
    UserInterface ui,
    Requests requests,
    KnownNames names,
    Conversations conversations,
    LookupQueue lookups,
    Outbox outbox,
    LastSent lastSent,
    ScriptMessages written,
    Questions questions) {
  private static final String DELETE_QUESTION = "Delete for everyone? This cannot be undone.";

  void edit(List<Long> seqs, String typed) {
    String text = outbox.sendable(typed);
    String name = conversations.requireOpen();
    String question =
        "Replace the text of this message with \"" + ConsoleTexts.quoted(text) + "\"?";
    withTargets(name, seqs, question, targets -> replace(targets.getFirst(), text));
  }

  /// Edits a delivered message, or replaces a queued one, which stays in its thread.
  private void replace(TargetMessage target, String text) {
    String name = target.conversation();
    if (target.isUnsentFile()) {
      throw new BadLineException(
          "Nothing was changed: the file has not arrived yet. /delete withdraws it.");
    }
    Optional<TargetMessage> delivered = outbox.withdraw(target);
    delivered.ifPresentOrElse(
        sent -> sendEdit(sent, text),
        () -> outbox.send(name, text, target.unsent().orElseThrow().replyTo()));
    outbox.warnIfWithdrawn(target);
  }

  /// Replaces the text that the user has seen, or that of their edit in flight.
  private void sendEdit(TargetMessage target, String text) {
    String name = target.conversation();
    long seq = target.seq();
    Map<Long, String> edits = conversations.get(name).edits;
    Optional<TargetMessage> seen =
        ui.isScript() ? conversations.known(name, seq) : Optional.of(target);
    Optional<String> old =
        Optional.ofNullable(edits.get(seq)).or(() -> seen.map(TargetMessage::text));
    var request = new ClientRequest.Edit(PLAIN, name, seq, text, old);
    if (!old.equals(Optional.of(text))) {
      edits.put(seq, text);
    }
    requests.reportWaiting("this change, for up to a minute");
    requests.handle(
        requests.send(request, OkPayload.Written.class),
        _ -> {},
        why -> {
          edits.remove(seq, text);
          requests.error(ConsoleTexts.failure(why) + "\nYou wrote: /edit ^" + seq + " " + text);
        });
  }

  void delete(List<Long> seqs, String why) {
    Optional<String> reason = Optional.of(why).filter(text -> !text.isEmpty());
    check(reason.isEmpty() || !seqs.isEmpty());
    String name = reason.isEmpty() ? conversations.requireOpen() : conversations.roomOr("");
    Consumer<List<TargetMessage>> delete =
        targets -> {
          var sent = targets.stream().flatMap(one -> outbox.withdraw(one).stream()).toList();
          if (!sent.isEmpty()) {
            List<Long> numbers = sent.stream().map(TargetMessage::seq).toList();
            var request = new ClientRequest.Delete(PLAIN, name, numbers, false, reason);
            remove(request, quotes("Deleted ", sent));
          } else if (!ui.isScript()) {
            ui.info(quotes("Deleted ", targets));
          }
          targets.forEach(outbox::warnIfWithdrawn);
          lastSent.forgetIf(last -> targets.stream().anyMatch(last::isSame));
        };
    if (seqs.isEmpty()
        && !ui.isScript()
        && outbox.failedIn(name).stream().anyMatch(outbox::isRestored)) {
      // The hint at the start has promised that `/delete` removes a restored message. A newer
      // unsent one comes first, because it has no number and could not be stopped otherwise.
      var target =
          TargetMessage.of(
              ui.me(), outbox.newestUnsent(name).orElseGet(() -> outbox.failedIn(name).getLast()));
      ask(questions.line(), List.of(target), DELETE_QUESTION, delete);
    } else {
      withTargets(name, seqs, DELETE_QUESTION, delete);
    }
  }

  /// Deletes messages of a room that the user may have left, and then can no longer read.
  void deleteIn(String room, List<Long> seqs) {
    var request = new ClientRequest.Delete(PLAIN, room, seqs, false);
    String what =
        seqs.stream().map(seq -> "^" + seq).collect(Collectors.joining(" ")) + " in " + room;
    Runnable delete = () -> requests.change(request, ui.isScript() ? "" : "Deleted " + what + ".");
    // A script that has left the room gets no event to wait for.
    if (ui.isScript() && conversations.get(room).lacksAll(seqs)) {
      delete.run();
    } else if (ui.isScript() || conversations.unread(room).isOwn) {
      fetchAndAsk(
          room, seqs, DELETE_QUESTION, targets -> remove(request, quotes("Deleted ", targets)));
    } else {
      questions.confirm(questions.line(), DELETE_QUESTION + "\n  " + what, delete);
    }
  }

  void hide(List<Long> seqs) {
    var request = new ClientRequest.Delete(PLAIN, conversations.requireOpen(), seqs, true);
    fetchAndAsk(
        request.conversation(),
        seqs,
        "Hide from you, on all your devices? This cannot be undone.",
        targets -> remove(request, quotes("Hid ", targets)));
  }

  private void remove(ClientRequest.Delete request, String done) {
    BooleanSupplier isApplied =
        () -> conversations.get(request.conversation()).lacksAll(request.seqs());
    var removed =
        requests
            .send(request, OkPayload.Written.class)
            .thenRun(() -> {
              written.onRemoved(request.conversation(), request.seqs());
              requests.awaitEventInScript(isApplied);
            });
    requests.change(removed, done);
  }

  /// Passes the messages `seqs`, or else the user's newest one, to `action`. Asks first, unless the
  /// only target is the last message that the user sent, and no line has failed since. That case
  /// needs no server.
  private void withTargets(
      String name, List<Long> seqs, String question, Consumer<List<TargetMessage>> action) {
    if (ui.isScript()) {
      fetchAndAsk(name, seqs.isEmpty() ? List.of(newestOfScript(name)) : seqs, question, action);
      return;
    }
    Optional<TargetMessage> newest =
        seqs.isEmpty() ? Optional.of(newestOwn(name)) : Optional.empty();
    Optional<TargetMessage> last =
        lastSent.in(name).filter(_ -> !lastSent.hasFailedLine() && !lookups.isWaiting());
    if (newest.isEmpty()) {
      last.filter(one -> one.unsent().isEmpty() && seqs.equals(List.of(one.seq())))
          .ifPresentOrElse(
              one -> action.accept(List.of(conversations.known(name, one.seq()).orElse(one))),
              () -> fetchAndAsk(name, seqs, question, action));
    } else if (last.filter(newest.get()::isSame).isPresent()) {
      action.accept(List.of(newest.get()));
    } else if (newest.get().unsent().isPresent()) {
      ask(questions.line(), List.of(newest.get()), question, action);
    } else {
      fetchAndAsk(name, List.of(newest.get().seq()), question, action);
    }
  }

  private long newestOfScript(String name) {
    if (lastSent.isInterrupted()) {
      throw new BadLineException(
          "Nothing was changed: since the script last opened or wrote to %s, a message went elsewhere or a line was rejected. Give the message's number, like ^17, or open the conversation again."
              .formatted(name));
    }
    return written
        .newest(name)
        .orElseThrow(() ->
            new BadLineException(
                "Nothing was changed: this run has no message in %s. Give the message's number, like ^17; /numbers lists them."
                    .formatted(name)));
  }

  /// Returns the user's newest message in the open conversation, whether or not it was delivered.
  private TargetMessage newestOwn(String name) {
    Optional<HistoryMessage> shown = conversations.newest(false);
    // On a terminal, an acknowledged message is not stored until its event arrives.
    Optional<TargetMessage> acknowledged =
        lastSent
            .in(name)
            .filter(one -> one.seq() > 0)
            .filter(one -> conversations.get(name).messages.ceilingKey(one.seq()) == null);
    return outbox
        .newestUnsent(name)
        .map(one -> TargetMessage.of(ui.me(), one))
        .or(() -> acknowledged)
        .or(() -> shown.map(one -> TargetMessage.of(name, one)))
        .orElseThrow(Conversations::noMessage);
  }

  /// Asks about the messages `seqs`. Changes nothing unless all of them can be fetched.
  private void fetchAndAsk(
      String name, List<Long> seqs, String question, Consumer<List<TargetMessage>> action) {
    if (ui.isScript()) {
      action.accept(
          seqs.stream()
              .map(seq -> new TargetMessage(name, seq, "", "", Optional.empty()))
              .toList());
      return;
    }
    // Validates the numbers, which bounds the requests below.
    var _ = new ClientRequest.Delete(PLAIN, name, seqs, true);
    InputLine line = questions.line();
    lastSent.onLineFailed(); // The line is held from now on.

    requests.reportWaiting("the message to confirm, for up to a minute");
    var fetches = seqs.stream().distinct().map(seq -> fetch(name, seq)).toList();
    requests.handle(
        CompletableFuture.allOf(fetches.toArray(CompletableFuture<?>[]::new))
            .thenApply(_ -> fetches.stream().map(CompletableFuture::join).toList()),
        targets -> ask(line, targets, question, action),
        why -> requests.error("Nothing was changed. " + ConsoleTexts.failure(why)));
  }

  private CompletableFuture<TargetMessage> fetch(String name, long seq) {
    String missing =
        "Nothing was changed: %s has no message %d. /numbers lists the numbers."
            .formatted(name, seq);
    return requests
        .fetch(name, seq)
        .thenApply(one -> one.orElseThrow(() -> new BadLineException(missing)))
        .thenApply(message -> TargetMessage.of(name, message));
  }

  private void ask(
      InputLine line,
      List<TargetMessage> targets,
      String question,
      Consumer<List<TargetMessage>> action) {
    String read = "\nIt is from an earlier start, and others may already have read it.";
    String quoted = quotes("  ", targets) + (isRestored(targets.getFirst()) ? read : "");
    questions.confirm(line, question + "\n" + quoted, () -> action.accept(targets));
  }

  private boolean isRestored(TargetMessage target) {
    return target.unsent().filter(outbox::isRestored).isPresent();
  }

  /// Returns one line per target, or an empty string for a script.
  private String quotes(String prefix, List<TargetMessage> targets) {
    return ui.isScript()
        ? ""
        : targets.stream()
            .map(one -> prefix + one.quote(names, isRestored(one)))
            .collect(Collectors.joining("\n"));
  }

  void react(Optional<Long> number, String typed, boolean remove) {
    String known = typed.replace(":", "");
    String emoji = Emoji.expand(":" + known + ":");
    boolean isKnown = !emoji.startsWith(":");
    if (!isKnown && known.matches("[\\w+-]+")) {
      throw new BadLineException(
          "There is no emoji "
              + typed
              + CommandHelp.closest(known, Emoji.all().keySet())
                  .map(like -> ". Did you mean :" + like + ":?")
                  .orElse(". To see emoji names, type a colon and a few letters, then press Tab."));
    }
    String name = conversations.requireOpen();
    long seq = number.orElseGet(conversations::newestSeq);
    requests.change(new ClientRequest.React(PLAIN, name, seq, isKnown ? emoji : typed, remove), "");
  }

  void pin(Optional<Long> number) {
    String in = roomWithPins();
    long seq = number.orElseGet(conversations::newestSeq);
    requests.change(new ClientRequest.Pin(PLAIN, in, seq), "");
  }

  void unpin(long seq) {
    requests.change(new ClientRequest.Unpin(PLAIN, roomWithPins(), seq), "");
  }

  private String roomWithPins() {
    if (!conversations.requireOpen().startsWith("#")) {
      throw new BadLineException("Only rooms have pinned messages.");
    }
    return conversations.current();
  }

  void save(Optional<Long> number, boolean remove) {
    long seq = number.orElseGet(conversations::newestSeq);
    requests.change(
        new ClientRequest.Save(PLAIN, conversations.requireOpen(), seq, remove),
        remove ? "Removed." : "Saved. /saved lists it.");
  }
}
