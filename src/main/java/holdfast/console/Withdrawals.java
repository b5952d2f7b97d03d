package holdfast.console;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ChatException;
import holdfast.console.SavedSessions.Withdrawn;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The messages that the user deleted or replaced before their outcome was known. Each is kept,
/// also across restarts, until its WITHDRAW has succeeded or is rejected for good.
final class Withdrawals {
  private static final long BACKOFF_MIN_MS = 5_000;
  private static final long BACKOFF_MAX_MS = 60_000;

  private final UserInterface ui;
  private final SessionLock lock;
  private final Requests requests;
  private final List<Withdrawn> unresolved = new ArrayList<>();

  /// Those that the servers cannot withdraw until their upgrade is complete, writes are allowed
  /// again, or a hold is lifted.
  private final Set<Withdrawn> postponed = new HashSet<>();

  private long postponedAt;
  private long backoffMs = BACKOFF_MIN_MS;

  /// Those whose postponement the user has been told of.
  private final Set<Withdrawn> reported = new HashSet<>();

  Withdrawals(UserInterface ui, SessionLock lock, Requests requests) {
    this.ui = ui;
    this.lock = lock;
    this.requests = requests;
  }

  /// Withdraws a message that the user deleted just now, or before the console started.
  void add(Withdrawn message) {
    unresolved.add(message);
    backoffMs = BACKOFF_MIN_MS;
    send(message);
  }

  /// Sends the postponed withdrawals again, if that is due. No event reports that they can succeed.
  void retryPostponed() {
    if (!postponed.isEmpty() && Math.abs(ui.now() - postponedAt) >= backoffMs) {
      backoffMs = Math.min(2 * backoffMs, BACKOFF_MAX_MS);
      List<Withdrawn> again = unresolved.stream().filter(postponed::contains).toList();
      postponed.clear();
      again.forEach(this::send);
    }
  }

  private void send(Withdrawn message) {
    Optional<String> since = Optional.of(message.since()).filter(index -> !index.isEmpty());
    var request = new ClientRequest.Withdraw(RequestHeader.of(message.requestId(), since));
    var _ =
        requests
            .client()
            .ask(request, OkPayload.Written.class, /* expires= */ false)
            .whenComplete((_, failure) -> lock.run(() -> onOutcome(message, failure)));
  }

  private void onOutcome(Withdrawn message, Throwable failure) {
    if (failure == null) {
      unresolved.remove(message);
    } else if (Requests.cause(failure) instanceof ChatException.Rejected why
        && why.code() != ErrorCode.NOT_LOGGED_IN) {
      String reason = ConsoleTexts.failure(why);
      if (why.code() == ErrorCode.UNKNOWN_TYPE || why.code() == ErrorCode.FORBIDDEN) {
        postponed.add(message);
        postponedAt = ui.now();
        if (!reported.add(message)) {
          return;
        }
        reason =
            why.code() == ErrorCode.FORBIDDEN
                ? reason + " It is withdrawn once the servers allow that."
                : "It is withdrawn once the servers' upgrade is complete. If it arrives sooner, /delete it.";
      } else {
        unresolved.remove(message);
      }
      ui.error(
          "A message that you withdrew may still be in " + message.conversation() + ". " + reason);
    }
  }

  /// Returns true if the message with this request ID is being withdrawn.
  boolean contains(String requestId) {
    return unresolved.stream().anyMatch(one -> one.requestId().equals(requestId));
  }

  List<Withdrawn> unresolved() {
    return List.copyOf(unresolved);
  }

  boolean isIdle() {
    return postponed.containsAll(unresolved);
  }

  /// Returns one line per conversation with an unresolved message, for the end of the session.
  ///
  /// @param kept whether the messages are saved for the next start
  List<String> describe(boolean kept) {
    String then = kept ? "The console then deletes it at its next start." : "Check /history later.";
    return unresolved.stream()
        .map(Withdrawn::conversation)
        .distinct()
        .map(name -> "A message that you withdrew may still arrive in " + name + ". " + then)
        .toList();
  }
}
