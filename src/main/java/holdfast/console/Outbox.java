package holdfast.console;

import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.api.RequestHeader;
import holdfast.client.ChatException;
import holdfast.client.FileSender;
import holdfast.console.Arguments.BadLineException;
import holdfast.console.SavedSessions.Unsent;
import holdfast.console.SavedSessions.Unsent.Kind;
import holdfast.console.SavedSessions.Withdrawn;
import holdfast.util.Emoji;
import holdfast.wire.ErrorMessages;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Holds outgoing messages until a server acknowledges them. The client library retries each
/// message across failovers with the same `request_id`. Only a script's messages time out. The user
/// can resend a message that was rejected, or that was still waiting when the console ended.
final class Outbox {
  /// Maximum number of unacknowledged messages. Further ones are rejected.
  private static final int IN_FLIGHT_MAX = 500;

  /// Maximum number of files that are sent at the same time.
  private static final int UPLOADS_MAX = 8;

  /// Maximum number of delivered messages whose seq is remembered.
  private static final int DELIVERED_MAX = 2 * IN_FLIGHT_MAX;

  private final UserInterface ui;
  private final SessionLock lock;
  private final Requests requests;
  private final LookupQueue lookups;
  private final Conversations conversations;
  private final MessagePrinter printer;
  private final LastSent lastSent;
  private final Withdrawals withdrawals;
  private final ScriptMessages written;
  private final AllMentionCheck allMentions;

  /// The messages in flight, by `request_id`.
  private final Map<String, Unsent> sending = new LinkedHashMap<>();

  private final Map<String, CompletableFuture<OkPayload.Sent>> replies = new HashMap<>();

  /// The messages that were rejected or timed out.
  private final List<Unsent> failed = new ArrayList<>();

  /// The conversations in which a message has failed since the user last wrote there.
  private final Set<String> failedLast = new HashSet<>();

  /// The seqs of delivered messages, by `request_id`. A queued message may be delivered while the
  /// user is asked about it.
  private final SequencedMap<String, Long> delivered = new LinkedHashMap<>();

  private long lastNumber;

  Outbox(
      UserInterface ui,
      SessionLock lock,
      Requests requests,
      LookupQueue lookups,
      Conversations conversations,
      MessagePrinter printer,
      LastSent lastSent,
      Withdrawals withdrawals,
      ScriptMessages written,
      AllMentionCheck allMentions) {
    this.ui = ui;
    this.lock = lock;
    this.requests = requests;
    this.lookups = lookups;
    this.conversations = conversations;
    this.printer = printer;
    this.lastSent = lastSent;
    this.withdrawals = withdrawals;
    this.written = written;
    this.allMentions = allMentions;
  }

  /// Sends a message without blocking.
  ///
  /// @param replyTo the seq of the message that this one replies to, or 0 if there is none
  void send(String to, String text, long replyTo) {
    Unsent message = new Unsent(to, sendable(text), replyTo, ui.now(), "", "", Kind.TEXT);
    checkCapacity();
    if (allMentions.isNeeded(message)) {
      lastSent.onEntered();
      lastSent.onAddressed(to);
      release(
          hold(new Unsent(to, message.text(), replyTo, message.time(), "", "", Kind.UNCHECKED)),
          false);
    } else {
      requests.reportWaiting(ConsoleTexts.quoted(message.text()));
      post(message);
    }
  }

  private void checkCapacity() {
    if (sending() >= IN_FLIGHT_MAX) {
      throw new BadLineException(
          "Not sent: %d earlier messages are still waiting for a server, which is the limit. Press Up to restore the text."
              .formatted(IN_FLIGHT_MAX));
    }
  }

  /// Uploads and sends a file. Messages typed in the meantime may overtake it.
  void sendFile(String to, Path file) {
    if (sending.values().stream().filter(one -> one.kind() == Kind.FILE).count() >= UPLOADS_MAX) {
      throw new BadLineException(
          "Not sent: %d other files are still being sent. Try again when they have arrived."
              .formatted(UPLOADS_MAX));
    }
    requests.reportWaiting(file.toString());
    post(new Unsent(to, file.toAbsolutePath().toString(), 0, ui.now(), "", "", Kind.FILE));
  }

  /// Keeps a new message while its recipient is checked. The caller then calls `release` or `drop`.
  Unsent hold(String to, String text) {
    checkCapacity();
    return hold(new Unsent(to, sendable(text), 0, ui.now(), "", "", Kind.UNCHECKED));
  }

  /// Counts a message as in flight, and returns it with its request ID.
  Unsent hold(Unsent given) {
    Unsent message = given;
    if (given.requestId().isEmpty()) {
      message =
          given.withRequestId(
              requests.client().requestPrefix() + "c" + ++lastNumber,
              requests.client().sinceFor(given.conversation()).orElse(""));
    }
    sending.put(message.requestId(), message);
    return message;
  }

  /// Sends a held message, unless it was withdrawn, or the user does not confirm its `@all`.
  ///
  /// @param isRetry whether the message has failed before. It is then kept until the user confirms
  void release(Unsent held, boolean isRetry) {
    Runnable send =
        () ->
            Optional.ofNullable(sending.get(held.requestId()))
                .map(Unsent::checked)
                .ifPresent(this::post);
    if (allMentions.isNeeded(held)) {
      allMentions.run(
          held,
          send,
          () ->
              Optional.ofNullable(sending.remove(held.requestId()))
                  .map(aside -> putAside(aside, isRetry)),
          () -> Optional.ofNullable(sending.remove(held.requestId())).ifPresent(this::onUnasked));
    } else {
      send.run();
    }
  }

  /// Returns what to do if the user confirms `message`.
  private Runnable putAside(Unsent message, boolean isRetry) {
    if (!isRetry) {
      return () -> post(message.checked());
    }
    keep(message);
    return () -> {
      failed.remove(message);
      post(message.checked());
      if (!failedIn(message.conversation()).isEmpty()) {
        // A `/delete` may be meant for another kept message, so it has to ask.
        failedLast.add(message.conversation());
        lastSent.onLineFailed();
      }
    };
  }

  private void keep(Unsent message) {
    failed.add(message);
    failedLast.add(message.conversation());
  }

  /// Keeps a message whose `@all` the user has had no chance to confirm.
  private void onUnasked(Unsent message) {
    keep(message);
    lastSent.onRejected();
    ui.error(
        "Not sent to %s: %s\nIts @all needs your confirmation. In that room, /retry asks for it, and /delete removes the message."
            .formatted(message.conversation(), ConsoleTexts.quoted(message.text())));
  }

  void drop(Unsent held) {
    if (!requests.isClosed()) {
      sending.remove(held.requestId());
    }
  }

  private void awaitEventInScript(String to, long seq) {
    requests.awaitEventInScript(() -> conversations.unread(to).lastSeq >= seq);
  }

  /// Returns the text to send: at a terminal, emoji names are expanded.
  String sendable(String text) {
    String expanded = ui.isTerminal() ? Emoji.expand(text) : text;
    int characters = expanded.codePointCount(0, expanded.length());
    if (characters > ClientRequest.TEXT_CHARACTERS_MAX) {
      throw new BadLineException(
          String.format(
              Locale.ROOT,
              "Not sent: the text has %,d characters, but the limit for a message is %,d.",
              characters,
              ClientRequest.TEXT_CHARACTERS_MAX));
    }
    return expanded;
  }

  /// Sends or resends a message.
  void post(Unsent given) {
    Unsent message = hold(given);
    // Reject invalid input now, while its line is being executed.
    try {
      var _ = request(message);
    } catch (InvalidRequestException e) {
      drop(message);
      throw e;
    }
    failedLast.remove(message.conversation());
    lastSent.onWriting(message.conversation());
    if (lookups.isNewestLine()) {
      lastSent.onEntered();
      lastSent.onAddressed(message.conversation());
    }
    lookups.inOrder(() -> transmit(message.requestId()));
  }

  private static ClientRequest.Send request(Unsent message) {
    RequestHeader header =
        RequestHeader.of(
            message.requestId(), Optional.of(message.since()).filter(index -> !index.isEmpty()));
    Optional<Long> replyTo = Optional.of(message.replyTo()).filter(seq -> seq > 0);
    return new ClientRequest.Send(header, message.conversation(), message.text(), replyTo);
  }

  /// Passes a message to the client library, unless it was withdrawn.
  private void transmit(String requestId) {
    if (sending.containsKey(requestId) && !requests.isClosed()) {
      Unsent message = sending.get(requestId);
      Unread unread = conversations.unread(message.conversation());
      long seen = unread.onSending();
      ClientRequest.Send request = request(message).withSeen(Optional.of(seen));
      // Only the library's own future can cancel the retries.
      var reply =
          message.kind() == Kind.FILE
              ? FileSender.send(requests.client(), request, Path.of(message.text()), ui.isScript())
              : requests.client().ask(request, OkPayload.Sent.class, ui.isScript());
      replies.put(requestId, reply);
      TargetMessage queued = TargetMessage.of(ui.me(), message);
      lastSent.onQueued(queued);
      var _ =
          reply.whenComplete((done, failure) ->
              lock.run(() -> {
                unread.onSendEnded(failure == null ? done.seq() : 0);
                onOutcome(queued, done, failure);
              }));
    }
  }

  private void onOutcome(TargetMessage queued, OkPayload.Sent done, Throwable failure) {
    if (failure != null && requests.isClosed()) {
      return; // `describeUnconfirmed` reports the message.
    }
    String requestId = queued.unsent().orElseThrow().requestId();
    Unsent message = sending.remove(requestId);
    replies.remove(requestId);
    switch (Requests.cause(failure)) {
      case null -> {
        written.onSent(message.conversation(), done.seq(), message.replyTo() > 0);
        onSent(message, done);
        confirm(requestId, done.seq());
        lastSent.onAcknowledged(queued, done);
      }
      case ChatException.Rejected why when why.code() == ErrorCode.WITHDRAWN ->
          ui.info(
              "Not sent, because you have deleted it in another console: "
                  + ConsoleTexts.quoted(message.text()));
      case ChatException why -> onNotSent(message, why);
      case CancellationException _ -> {}
      case InvalidRequestException e ->
          requests.error("Cannot send " + label(message) + ". " + ErrorMessages.of(e));
      case Throwable e -> requests.error("Cannot send " + label(message) + ": " + e.getMessage());
    }
  }

  private static String label(Unsent file) {
    return Path.of(file.text()).getFileName() + " to " + file.conversation();
  }

  /// Handles the acknowledgement of a message sent from this console.
  private void onSent(Unsent message, OkPayload.Sent done) {
    ui.response("SEND", done);
    if (message.kind() == Kind.FILE) {
      awaitEventInScript(message.conversation(), done.seq());
      if (!ui.isTerminal()) {
        ui.info("Sent " + label(message) + ".");
      }
      return;
    }
    if (message.replyTo() > 0) {
      // Only the event names the thread of a reply.
      awaitEventInScript(message.conversation(), done.seq());
    }
    // On a terminal, the message is not printed here, but when its event arrives. That puts it in
    // the right place among the other messages of the conversation.
    if (ui.terminal().isEmpty()) {
      HistoryMessage text =
          new HistoryMessage(
              done.seq(),
              ui.me(),
              message.text(),
              done.time(),
              Optional.of(message.replyTo()),
              Map.of(),
              Optional.empty(),
              false);
      if (conversations.add(message.conversation(), text) && ui.isScript()) {
        printer.print(message.conversation(), text, conversations.current(), false);
      }
    }
    if (ui.isScript()) {
      conversations.unread(message.conversation()).onRead(done.seq());
    } else {
      reportUnreached(message, done.seq());
    }
  }

  /// Tells the user which recipients of a sent message were not notified.
  private void reportUnreached(Unsent message, long seq) {
    String name = message.conversation();
    // Ask the server about notifications only when needed. For a room, ask if the message is a
    // reply or may contain a mention. For several direct messages in a row, ask only about the last
    // one.
    boolean mayMiss =
        name.startsWith("#")
            ? message.replyTo() > 0 || message.text().contains("@")
            : sending() == 0;
    if (!mayMiss) {
      return;
    }
    requests.handle(
        requests.sendAsync(
            new ClientRequest.Unreached(PLAIN, name, seq), OkPayload.Unreached.class),
        found -> found.accounts().forEach(account -> ui.info(unreached(name, account))),
        _ -> {});
  }

  private static String unreached(String conversation, OkPayload.UnreachedAccount account) {
    String who = account.username();
    return switch (account.reason()) {
      case "not_member" ->
          "%s is not in %s and was not notified. A moderator can invite them there: /invite %s"
              .formatted(who, conversation, who);
      case "pending" -> who + " has not signed in yet, and cannot read this until then.";
      default -> "%s was not notified: the account is %s.".formatted(who, account.reason());
    };
  }

  /// Records the `since` of the messages that were written without a server, for a retry after a
  /// restart.
  void onConnected() {
    String since = requests.client().applied().orElse("");
    sending.replaceAll((id, one) -> one.since().isEmpty() ? one.withRequestId(id, since) : one);
  }

  private void onNotSent(Unsent message, ChatException why) {
    boolean forgotten =
        why instanceof ChatException.Rejected rejected && rejected.code() == ErrorCode.FORGOTTEN;
    boolean unknown = why.outcomeUnknown() && !forgotten;
    String to = message.conversation();
    keep(unknown ? message : message.withRequestId("", ""));
    boolean kept = to.equals(conversations.current()) || !forgetIfEmpty(to);
    if (!unknown) {
      lastSent.onRejected();
    }
    ui.error(
        (unknown || forgotten ? "Maybe not sent to " : "Not sent to ")
            + to
            + ": "
            + ConsoleTexts.quoted(message.text())
            + "\n"
            + ConsoleTexts.failure(why)
            + (!ui.isScript() && kept ? "\n/retry sends it again, /delete removes it." : ""));
  }

  /// Removes and returns the messages to `conversation` that were rejected or timed out.
  List<Unsent> takeFailed(String conversation) {
    List<Unsent> taken = failedIn(conversation);
    failed.removeAll(taken);
    return taken;
  }

  /// Returns the messages to `conversation` that were rejected or timed out.
  List<Unsent> failedIn(String conversation) {
    return failed.stream().filter(one -> one.conversation().equals(conversation)).toList();
  }

  /// Handles the event of a message of the user's. Records it as the last one, unless it was
  /// withdrawn or a later one is in flight.
  void onOwnMessage(String conversation, OkPayload.HistoryMessage message) {
    boolean wasWithdrawn = message.requestId().filter(withdrawals::contains).isPresent();
    if (sending.isEmpty() && !wasWithdrawn) {
      lastSent.onOwnMessage(conversation, message);
    }
  }

  /// Returns the newest message in flight to `conversation`, or else one that has failed since the
  /// user last wrote there.
  Optional<Unsent> newestUnsent(String conversation) {
    if (lookups.isWaitingForName()) {
      throw new BadLineException("An earlier line still waits for a server. Try again later.");
    }
    Optional<Unsent> lastFailed = failedIn(conversation).stream().reduce((_, later) -> later);
    return sending.values().stream()
        .filter(one -> one.conversation().equals(conversation))
        .reduce((_, later) -> later)
        .or(() -> lastFailed.filter(_ -> failedLast.contains(conversation)));
  }

  /// Returns true if an earlier start sent `message`, so that it may have been delivered long ago.
  boolean isRestored(Unsent message) {
    return !message.requestId().isEmpty() && !requests.client().isOwn(message.requestId());
  }

  /// Withdraws a message, unless it is known to be delivered. In that case, returns it with its
  /// seq.
  Optional<TargetMessage> withdraw(TargetMessage target) {
    if (target.unsent().isEmpty()) {
      return Optional.of(target);
    }
    String requestId = target.unsent().get().requestId();

    if (delivered.containsKey(requestId)) {
      return Optional.of(target.deliveredAs(delivered.get(requestId)));
    }
    String since = sending.getOrDefault(requestId, target.unsent().get()).since();
    failed.removeIf(target.unsent().get()::isSame);
    if (replies.containsKey(requestId)) {
      replies.get(requestId).cancel(false);
    } else {
      sending.remove(requestId);
    }
    if (!requestId.isEmpty()) {
      withdrawals.add(new Withdrawn(target.conversation(), requestId, since));
    }
    return Optional.empty();
  }

  /// Tells the user if `target` was withdrawn before its outcome was known.
  void warnIfWithdrawn(TargetMessage target) {
    if (target.unsent().map(Unsent::requestId).filter(withdrawals::contains).isPresent()) {
      ui.info(
          "If the servers already have the text, others may see it until they get the withdrawal.");
    }
  }

  /// Records that the message with this request ID was delivered, even if it seemed to have failed.
  void confirm(String requestId, long seq) {
    delivered.putLast(requestId, seq);
    if (delivered.size() > DELIVERED_MAX) {
      delivered.pollFirstEntry();
    }
    failed.removeIf(one -> one.requestId().equals(requestId));
  }

  /// Discards the rejected messages to `conversation`, unless another message to that conversation
  /// may still be delivered. Returns false if there is such a message, and true otherwise.
  boolean forget(String conversation) {
    boolean waits = all().stream().anyMatch(message -> message.conversation().equals(conversation));
    if (!waits) {
      failed.removeAll(failedIn(conversation));
    }
    return !waits;
  }

  /// Removes a conversation if it has no history, no draft and no outgoing message that may still
  /// be delivered. This cleans up after a message to a recipient that does not exist. Returns true
  /// if the conversation was removed.
  boolean forgetIfEmpty(String name) {
    boolean isEmpty = conversations.get(name).isEmpty() && forget(name);
    if (isEmpty) {
      conversations.forget(name);
    }
    return isEmpty;
  }

  /// Returns the messages whose outcome is unknown, oldest first.
  List<Unsent> all() {
    return Stream.concat(failed.stream(), sending.values().stream())
        .filter(message -> !message.requestId().isEmpty())
        .sorted(Comparator.comparingLong(Unsent::time))
        .toList();
  }

  /// Stops the retries when the console has ended. Signing out waits for a server, which would
  /// otherwise get the messages that were reported as not sent.
  void cancel() {
    List.copyOf(replies.values()).forEach(reply -> reply.cancel(false));
  }

  /// Returns lines that list the unconfirmed messages, so that the user does not assume they were
  /// sent.
  ///
  /// @param kept whether the messages are saved for the next start
  List<String> describeUnconfirmed(Connection connection, boolean kept) {
    List<String> lines = new ArrayList<>();
    for (Unsent message : all()) {
      boolean isUnsent =
          message.kind() == Kind.UNCHECKED
              || (connection.isLostSince(message.time()) && requests.client().server().isEmpty());
      lines.add(
          (isUnsent ? "Not sent to " : "Maybe not sent to ")
              + message.conversation()
              + ": "
              + message.text());
    }
    if (kept && !lines.isEmpty()) {
      lines.add("You can resend or delete these messages at the next start.");
    }
    lines.addAll(withdrawals.describe(kept));
    return lines;
  }

  int sending() {
    return sending.size();
  }

  /// Restores messages that an earlier run may not have sent. They may be stale, so the user
  /// decides whether to send them.
  void restore(List<Unsent> unsent) {
    if (unsent.isEmpty()) {
      return;
    }
    failed.addAll(unsent);
    Map<String, Long> counts =
        unsent.stream()
            .collect(
                Collectors.groupingBy(
                    Unsent::conversation, LinkedHashMap::new, Collectors.counting()));
    ui.info(
        TextTable.count(unsent.size(), "message")
            + " may not have been sent when you left: "
            + counts.entrySet().stream()
                .map(entry -> entry.getKey() + " " + entry.getValue())
                .collect(Collectors.joining(", "))
            + ".\nIn the conversation, /retry resends them and /delete removes the last one.");
  }

  /// Waits up to `timeoutMs` for all messages in flight to be acknowledged.
  void await(long timeoutMs) {

    if (sending() > 0) {
      ui.info("Waiting for a server to accept " + TextTable.count(sending(), "message") + " …");
    }
    lock.await(() -> sending() == 0, timeoutMs);
    if (sending() > 0) {
      ui.error("Not every message was acknowledged.");
    }
  }
}
