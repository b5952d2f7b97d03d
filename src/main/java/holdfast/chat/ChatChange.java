package holdfast.chat;

import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/// The command that is being applied: its id, its time, and the events emitted so far, numbered in
/// order.
final class ChatChange {
  private final long id;
  private final long time;
  private final List<ChatEvent> events = new ArrayList<>();
  private boolean hasEffect = true;

  ChatChange(long id, long time) {
    this.id = id;
    this.time = time;
  }

  long id() {
    return id;
  }

  long time() {
    return time;
  }

  List<ChatEvent> events() {
    return events;
  }

  /// Adds the event that `factory` creates for the next part number.
  <E extends ChatEvent> E emit(IntFunction<E> factory) {
    E event = factory.apply(events.size());
    events.add(event);
    return event;
  }

  Outcome done() {
    return new Outcome.Done(id);
  }

  /// Succeeds although the command asked for what is already so. The audit log omits it.
  Outcome doneWithoutEffect() {
    hasEffect = false;
    return done();
  }

  boolean hasEffect() {
    return hasEffect;
  }

  Outcome reject(RejectionCode code, String message) {
    return new Outcome.Rejected(id, code, message);
  }
}
