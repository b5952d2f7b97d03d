package holdfast.console;

import static holdfast.api.RequestHeader.LINEARIZABLE;
import static holdfast.api.RequestHeader.PLAIN;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.client.Availability;
import holdfast.client.ChatException;
import holdfast.console.SavedSessions.Withdrawn;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;

/// The messages that the user deleted or replaced before their outcome was known. A server may have
/// such a message in its log, and commit it later. It is then deleted: when its event arrives, or
/// when a search of the history finds it. It is never resent.
final class Withdrawals {
  /// Maximum number of withdrawn messages that are remembered.
  private static final int WITHDRAWN_MAX = 100;

  /// Maximum number of a conversation's newest messages that are searched.
  private static final int SEARCHED_MAX = 20_000;

  private enum State {
    /// The message may have arrived while this console received no events.
    UNSEARCHED,
    /// A search is in flight.
    SEARCHING,
    /// The deletion is in flight. A search that ends meanwhile changes nothing.
    DELETING,
    /// The message has not arrived. If it does, an event reports it.
    AWAITED,
    /// The message was deleted, a later one has overtaken it, or the user was told of a failure.
    DONE
  }

  private final UserInterface ui;
  private final Requests requests;
  private final SequencedMap<Withdrawn, State> states = new LinkedHashMap<>();

  /// The request ID of a message that was first sent after all withdrawals. Its arrival ends the
  /// wait for those of earlier starts: the log is applied in order, so they are in no log. This
  /// console's own are kept, because a stalled server may yet read one from its socket.
  private Optional<String> later = Optional.empty();

  /// Whether events were missed since the start, so that any message may have arrived unseen.
  private boolean hasMissedEvents;

  Withdrawals(UserInterface ui, Requests requests) {
    this.ui = ui;
    this.requests = requests;
  }

  /// Adds a message that was withdrawn just now, or before the console started.
  void add(Withdrawn message) {
    states.putLast(
        message, isSentHere(message) && !hasMissedEvents ? State.AWAITED : State.UNSEARCHED);
    if (states.size() > WITHDRAWN_MAX) {
      states.pollFirstEntry();
    }
    later = Optional.empty();
  }

  private boolean isSentHere(Withdrawn message) {
    return requests.client().isOwn(message.requestId());
  }

  /// Returns true if the message with this request ID was withdrawn.
  boolean contains(String requestId) {
    return find(requestId).isPresent();
  }

  private Optional<Withdrawn> find(String requestId) {
    return states.keySet().stream().filter(one -> one.requestId().equals(requestId)).findFirst();
  }

  /// Returns the messages that may still arrive, or may have arrived and are not deleted yet.
  List<Withdrawn> unresolved() {
    return states.keySet().stream().filter(one -> states.get(one) != State.DONE).toList();
  }

  boolean isIdle() {
    return !states.containsValue(State.SEARCHING) && !states.containsValue(State.DELETING);
  }

  /// Records that a new message is being sent.
  void onSending(String requestId) {
    later = Optional.of(requestId);
  }

  /// Handles the event of one of the user's messages.
  void onArrived(String requestId, HistoryMessage message) {
    find(requestId).ifPresent(withdrawn -> delete(withdrawn, message));
    if (later.equals(Optional.of(requestId))) {
      states.replaceAll(
          (one, state) -> state == State.AWAITED && !isSentHere(one) ? State.DONE : state);
    }
  }

  void onEventsMissed() {
    hasMissedEvents = true;
    states.replaceAll((_, state) -> state == State.AWAITED ? State.UNSEARCHED : state);
  }

  /// Starts the searches that are due, if there is a primary.
  void search() {
    for (Withdrawn message : unresolved()) {
      if (requests.client().availability() == Availability.AVAILABLE
          && states.replace(message, State.UNSEARCHED, State.SEARCHING)) {
        search(message, Optional.empty(), SEARCHED_MAX / Requests.ROWS);
      }
    }
  }

  /// Pages backwards. The read is linearizable, because a backup may lack a message whose event
  /// this console will not get.
  private void search(Withdrawn message, Optional<Long> before, int pages) {
    var request =
        new ClientRequest.History(
            LINEARIZABLE, message.conversation(), before, Optional.empty(), Requests.ROWS);
    requests.handle(
        requests.sendAsync(request, OkPayload.History.class),
        page -> onPage(message, page, pages - 1),
        why -> onFailure(message, State.SEARCHING, why));
  }

  private void onPage(Withdrawn message, OkPayload.History page, int pagesLeft) {
    Optional<HistoryMessage> found =
        page.messages().stream()
            .filter(one -> one.requestId().equals(Optional.of(message.requestId())))
            .findFirst();
    if (found.isPresent()) {
      delete(message, found.get());
    } else if (!page.more() || page.messages().isEmpty()) {
      states.replace(message, State.SEARCHING, State.AWAITED);
    } else if (pagesLeft > 0) {
      search(message, Optional.of(page.messages().getFirst().seq()), pagesLeft);
    } else {
      giveUp(
          message,
          State.SEARCHING,
          "It is not among the newest messages, and older ones were not searched.");
    }
  }

  private void delete(Withdrawn message, HistoryMessage found) {
    states.replace(message, found.deleted() ? State.DONE : State.DELETING);
    if (found.deleted()) {
      return;
    }
    String name = message.conversation();
    var request = new ClientRequest.Delete(PLAIN, name, List.of(found.seq()), false);
    requests.handle(
        requests.send(request, OkPayload.Written.class),
        _ -> {
          states.replace(message, State.DONE);
          ui.info("A message that you had withdrawn arrived in " + name + ", and is now deleted.");
        },
        why -> onFailure(message, State.DELETING, why));
  }

  private void onFailure(Withdrawn message, State step, ChatException why) {
    ErrorCode code = why instanceof ChatException.Rejected error ? error.code() : ErrorCode.TIMEOUT;
    if (code.retry() || code == ErrorCode.NOT_LOGGED_IN) {
      states.replace(message, step, State.UNSEARCHED);
    } else if (code == ErrorCode.NO_SUCH_MESSAGE || code == ErrorCode.NO_SUCH_USER) {
      // Another console has deleted the message, or its recipient was mistyped.
      states.replace(message, State.DONE);
    } else {
      giveUp(message, step, ConsoleTexts.failure(why));
    }
  }

  private void giveUp(Withdrawn message, State step, String why) {
    if (states.replace(message, step, State.DONE)) {
      ui.error(
          "A message that you withdrew may still be in " + message.conversation() + ". " + why);
    }
  }

  /// Returns one line per conversation with an unresolved message, for the end of the session.
  ///
  /// @param kept whether the messages are saved for the next start
  List<String> describe(boolean kept) {
    String then = kept ? "The console then deletes it at its next start." : "Check /history later.";
    return unresolved().stream()
        .map(Withdrawn::conversation)
        .distinct()
        .map(name -> "A message that you withdrew may still arrive in " + name + ". " + then)
        .toList();
  }
}
