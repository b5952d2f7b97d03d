package holdfast.chat;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Id;
import holdfast.chat.model.RequestKey;
import holdfast.util.RecordShape;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;

/// Rewrites a client's write from a lost timeline, so that it can be replayed in the current one.
/// Ids are log positions, so the same account, room or message may have a different id in each
/// timeline. The request id and the payload digest are unchanged. The login is left out: the write
/// may have been acknowledged, so a later sign-out must not undo it.
public final class IdTranslation {
  private final LongFunction<Optional<Long>> ids;
  private final Optional<Long> since;

  private IdTranslation(LongFunction<Optional<Long>> ids, Optional<Long> since) {
    this.ids = ids;
    this.since = since;
  }

  /// Returns `command` with each [Id] translated by the function `ids`. Returns empty if a required
  /// id has no translation, or if the command must not be replayed.
  ///
  /// @param since the last command that both timelines have in common. It replaces the write's own
  ///   `since`, unless that is earlier: the write may be a retry whose first attempt they share
  public static Optional<Command.Write> of(
      Command.Write command, LongFunction<Optional<Long>> ids, Optional<Long> since) {
    if (!command.policy().isReplayed()) {
      return Optional.empty();
    }
    return new IdTranslation(ids, since)
        .fields((Record) command)
        .map(write ->
            write instanceof Command.Send send ? withNothingSeen(send) : (Command.Write) write);
  }

  /// Translates the account of a request key. Returns empty if it has no translation.
  public static Optional<RequestKey> of(RequestKey request, LongFunction<Optional<Long>> ids) {
    return new IdTranslation(ids, Optional.empty()).request(request);
  }

  private Optional<RequestKey> request(RequestKey key) {
    Optional<Long> earliest = since.map(common -> Math.min(common, key.since().orElse(common)));
    return (key.username().isPresent() || key.account() == 0
            ? Optional.of(key.account())
            : ids.apply(key.account()))
        .map(account ->
            new RequestKey(account, key.username(), key.requestId(), key.payload(), earliest));
  }

  /// Resets `seen`, which is a seq of the lost timeline. In this one, only the read position is
  /// known.
  private static Command.Send withNothingSeen(Command.Send c) {
    return new Command.Send(
        c.time(),
        c.request(),
        c.conversation(),
        c.content(),
        c.replyTo(),
        c.audience(),
        c.seen().map(_ -> 0L));
  }

  /// Returns a copy of a record with its fields translated, or empty if one has no translation.
  private Optional<Object> fields(Record source) {
    RecordShape shape = RecordShape.of(source.getClass());
    List<Object> values = new ArrayList<>();
    for (RecordShape.Component field : shape.components()) {
      Optional<?> value =
          field(field.of(source), Optional.ofNullable(field.accessor().getAnnotation(Id.class)));
      if (value.isEmpty()) {
        return Optional.empty();
      }
      values.add(value.get());
    }
    try {
      return Optional.of(shape.constructor().newInstance(values.toArray()));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot translate " + shape.typeName(), e);
    }
  }

  /// Translates the value of a field. What has no translation is left out, unless it is required.
  private Optional<?> field(Object value, Optional<Id> id) {
    boolean isId = id.isPresent();
    boolean isRequired = id.map(Id::required).orElse(true);
    return switch (value) {
      case List<?> all ->
          Optional.of(all.stream().flatMap(one -> element(one, isId).stream()).toList())
              .filter(kept -> !isRequired || kept.size() == all.size());
      case Optional<?> one ->
          Optional.of(one.flatMap(present -> element(present, isId)))
              .filter(kept -> !isRequired || kept.isPresent() == one.isPresent());
      case Long number when !isRequired -> Optional.of(id(number).orElse(0L));
      default -> element(value, isId);
    };
  }

  private Optional<?> element(Object value, boolean isId) {
    return switch (value) {
      case Long number when isId -> id(number);
      case RequestKey key -> request(key);
      case ConversationId room when room.isRoom() -> id(room.roomId()).map(ConversationId::room);
      case ConversationId(long low, long high) ->
          id(low).flatMap(one -> id(high).map(other -> ConversationId.direct(one, other)));
      case Record nested -> fields(nested);
      default -> Optional.of(value);
    };
  }

  private Optional<Long> id(long id) {
    return id == 0 ? Optional.of(0L) : ids.apply(id);
  }
}
