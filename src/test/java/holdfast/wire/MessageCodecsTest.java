package holdfast.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerEvent;
import holdfast.chat.Command;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.LoginId;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.StoredFile;
import holdfast.replication.PeerMessage;
import holdfast.replication.log.ServerId;
import holdfast.util.RecordShape;
import holdfast.wire.peer.PeerCodec;
import holdfast.wire.peer.PeerFrame;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The streaming codecs must handle every component of their records. The samples are built by
/// reflection, so a test fails when a record gains a component that its codec lacks.
final class MessageCodecsTest {
  private static final ServerId SELF = new ServerId(2);

  /// Makes the numbers and strings of a sample distinct, so that swapped fields are noticed.
  private int counter;

  @Test
  void everyComponentOfTheRequestSurvivesARoundTrip() throws Exception {
    for (ClientRequest.Send send : samples(ClientRequest.Send.class)) {
      byte[] line = withoutNewline(ClientCodec.request(Optional.empty(), send));
      assertEquals(send, ClientCodec.parse(line).request());
    }
  }

  @Test
  void everyComponentOfTheCommandSurvivesARoundTrip() throws Exception {
    for (Command.Send send : samples(Command.Send.class)) {
      assertEquals(send, CommandCodec.decode(new CommandCodec().commandOf(send)));
    }
  }

  @Test
  void everyComponentOfAnImportedMessageSurvivesARoundTrip() throws Exception {
    for (Command.ImportMessage message : samples(Command.ImportMessage.class)) {
      assertEquals(message, CommandCodec.decode(new CommandCodec().commandOf(message)));
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {OkPayload.Sent.class, ServerEvent.Message.class})
  void everyComponentOfAResponseOrEventSurvivesARoundTrip(Class<?> type) throws Exception {
    for (Object sample : samples(type)) {
      assertEquals(sample, Json.read(type, Json.write(sample)));
    }
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        PeerMessage.Replicate.class,
        PeerMessage.ReplicateAck.class,
        PeerMessage.ReplicateConflict.class,
        PeerMessage.Commit.class
      })
  void everyComponentOfAReplicationMessageSurvivesARoundTrip(Class<? extends PeerMessage> type)
      throws Exception {
    for (PeerMessage message : samples(type)) {
      PeerFrame frame = new PeerFrame.Core(message);
      assertEquals(frame, roundTrip(frame));
    }
  }

  @Test
  void everyComponentOfAForwardedWriteSurvivesARoundTrip() throws Exception {
    for (PeerFrame.Forward forward : samples(PeerFrame.Forward.class)) {
      assertEquals(
          Arrays.deepToString(values(forward)), Arrays.deepToString(values(roundTrip(forward))));
    }
  }

  private static PeerFrame roundTrip(PeerFrame frame) throws FrameException {
    return PeerCodec.decode(withoutNewline(PeerCodec.encode(SELF, frame))).frame();
  }

  private static Object[] values(Object record) {
    return RecordShape.of(record.getClass()).components().stream().map(c -> c.of(record)).toArray();
  }

  /// Returns a record in which no component has its default value, plus one copy for each optional
  /// component in which only that component has its default.
  private <T> List<T> samples(Class<T> type) throws ReflectiveOperationException {
    RecordShape shape = RecordShape.of(type);
    Object[] full = arguments(shape);
    List<T> samples = new ArrayList<>(List.of(type.cast(shape.constructor().newInstance(full))));
    for (int i = 0; i < full.length; i++) {
      RecordShape.Component component = shape.components().get(i);
      assertFalse(component.isDefault(full[i]), component.name());
      // Other components may be valid only in a reply.
      if (component.absent().isPresent() && !component.name().equals("reply_to")) {
        Object[] values = full.clone();
        values[i] = component.absent().get();
        samples.add(type.cast(shape.constructor().newInstance(values)));
      }
      if (full[i] instanceof MessageContent) {
        for (MessageContent content : samples(MessageContent.class)) {
          Object[] values = full.clone();
          values[i] = content;
          samples.add(type.cast(shape.constructor().newInstance(values)));
        }
      }
    }
    return samples;
  }

  private Object[] arguments(RecordShape shape) throws ReflectiveOperationException {
    List<Object> values = new ArrayList<>();
    for (RecordShape.Component component : shape.components()) {
      values.add(value(component.name(), component.accessor().getGenericReturnType()));
    }
    return values.toArray();
  }

  private Object value(String name, Type type) throws ReflectiveOperationException {
    if (type instanceof ParameterizedType generic) {
      Object item = value(name, generic.getActualTypeArguments()[0]);
      return generic.getRawType() == Optional.class ? Optional.of(item) : List.of(item);
    }
    Class<?> raw = (Class<?>) type;
    int number = ++counter;
    String fileId = "%032x".formatted(number);
    return switch (raw.getSimpleName()) {
      case "boolean" -> true;
      case "int" -> number;
      case "long", "Long" -> (long) number;
      case "OptionalInt" -> OptionalInt.of(number);
      case "byte[]" -> ("{\"v\":" + number + "}").getBytes(StandardCharsets.UTF_8);
      case "String" -> name.equals("to") ? "#room" : fileId;
      case "RequestHeader" -> RequestHeader.of(fileId);
      case "RequestKey" ->
          new RequestKey(number, Optional.empty(), fileId, new Digest(1, 2), Optional.of(3L))
              .sentBy(new LoginId(4, number));
      case "ConversationId" -> ConversationId.room(number);
      case "StoredFile" -> new StoredFile(fileId, number, number, fileId + fileId);
      default ->
          raw.isEnum()
              ? raw.getEnumConstants()[raw.getEnumConstants().length - 1]
              : RecordShape.of(raw).constructor().newInstance(arguments(RecordShape.of(raw)));
    };
  }

  private static byte[] withoutNewline(byte[] line) {
    return Arrays.copyOf(line, line.length - 1);
  }
}
