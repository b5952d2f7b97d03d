package holdfast.wire;

import holdfast.api.InvalidRequestException;
import holdfast.chat.Command;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.Audience;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.util.As;
import holdfast.util.RecordShape.Component;
import java.util.List;
import java.util.Optional;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;

/// The values that are several fields of a command: its request key and its conversation.
final class CommandFields {
  private CommandFields() {}

  /// A record that has the fields of such a value, and is read in its place.
  interface StandIn {
    Object value();
  }

  /// Returns the record that is read in place of the component, if there is one.
  static Optional<Class<? extends StandIn>> standIn(Component component) {
    if (component.type() == RequestKey.class) {
      return Optional.of(KeyFields.class);
    }
    return component.type() == ConversationId.class && component.form() != As.Form.FLAT
        ? Optional.of(ConversationFields.class)
        : Optional.empty();
  }

  private record KeyFields(
      Optional<Long> account,
      Optional<String> username,
      String requestId,
      Digest digest,
      Optional<Long> since)
      implements StandIn {
    @Override
    public RequestKey value() {
      if (account.isEmpty() && username.isEmpty()) {
        throw new InvalidRequestException("`username` is missing");
      }
      return new RequestKey(
          account.orElse(0L), username.filter(_ -> account.isEmpty()), requestId, digest, since);
    }
  }

  private record ConversationFields(Optional<Long> room, @As(As.Form.UNLESS_ZERO) List<Long> direct)
      implements StandIn {
    @Override
    public ConversationId value() {
      if (room.equals(Optional.of(0L))) {
        throw new InvalidRequestException("`room` must be the id of a room");
      }
      if (room.isPresent()) {
        return ConversationId.room(room.get());
      }
      if (direct.size() != 2 || direct.getFirst() < 1 || direct.getLast() < direct.getFirst()) {
        throw new InvalidRequestException("`direct` must be two accounts, the lower one first");
      }
      return new ConversationId(direct.getFirst(), direct.getLast());
    }
  }

  /// The fields of SEND, the most frequent command. Jackson binds them faster than those of a
  /// record with stand-ins, which it has to buffer.
  record SendFields(
      Optional<Long> account,
      Optional<String> username,
      String requestId,
      Digest digest,
      Optional<Long> since,
      Optional<Long> room,
      @As(As.Form.UNLESS_ZERO) List<Long> direct,
      String text,
      Optional<Long> replyTo,
      @As(As.Form.UNLESS_ZERO) boolean notice,
      @As(As.Form.UNLESS_ZERO) List<Attachment> files,
      Optional<Audience> audience) {
    Command.Send command(long time) throws FrameException {
      try {
        RequestKey request = new KeyFields(account, username, requestId, digest, since).value();
        ConversationId conversation = new ConversationFields(room, direct).value();
        return new Command.Send(
            time, request, conversation, text, replyTo, notice, files, audience);
      } catch (RuntimeException e) {
        throw FrameException.badRequest(e.getMessage());
      }
    }
  }

  /// Writes either value into the enclosing object.
  static final class Serializer extends ValueSerializer<Object> {
    @Override
    public boolean isUnwrappingSerializer() {
      return true;
    }

    @Override
    public void serialize(Object value, JsonGenerator json, SerializationContext context) {
      if (value instanceof RequestKey request) {
        write(request, json);
      } else {
        write((ConversationId) value, json);
      }
    }

    private static void write(RequestKey request, JsonGenerator json) {
      if (request.username().isPresent()) {
        json.writeStringProperty("username", request.username().get());
      } else {
        json.writeNumberProperty("account", request.account());
      }
      json.writeStringProperty("request_id", request.requestId());
      json.writeStringProperty("digest", ScalarTypes.text(request.payload()));
      request.since().ifPresent(since -> json.writeNumberProperty("since", since));
    }

    private static void write(ConversationId conversation, JsonGenerator json) {
      if (conversation.isRoom()) {
        json.writeNumberProperty("room", conversation.roomId());
      } else {
        json.writeName("direct")
            .writeArray(new long[] {conversation.low(), conversation.high()}, 0, 2);
      }
    }
  }
}
