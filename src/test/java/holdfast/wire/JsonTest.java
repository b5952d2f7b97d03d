package holdfast.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import holdfast.chat.Command;
import holdfast.util.RecordShape;
import holdfast.wire.peer.HandshakeCodec;
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.PeerCodec;
import holdfast.wire.peer.PeerFrame;
import java.util.List;
import org.junit.jupiter.api.Test;

final class JsonTest {
  /// Jackson finds a mistake in a record's definition only when the record is first used.
  @Test
  void everyRecordOfTheProtocolsCanBeBound() {
    for (Class<?> common :
        List.of(
            ClientRequest.class,
            OkPayload.class,
            ServerEvent.class,
            Command.class,
            PeerFrame.class,
            HandshakeFrame.class)) {
      Json.prepare(RecordShape.records(common));
    }
    PeerCodec.prepare();
  }

  /// Names that differ only in the order of their later four-byte groups have the same hash in
  /// Jackson's symbol table, regardless of its seed. Several hundred of them overflow it.
  @Test
  void collidingFieldNamesAreReadLikeAnyOthers() throws FrameException {
    String colliding = HostileFrames.collidingNames();
    byte[] request = "{\"type\":\"PING\",\"x\":%s}".formatted(colliding).getBytes(UTF_8);
    byte[] hello =
        "{\"type\":\"PEER_PROOF\",\"server_id\":\"1\",\"payload\":{\"x\":%s,\"proof\":\"ab\"}}"
            .formatted(colliding)
            .getBytes(UTF_8);
    assertInstanceOf(ClientRequest.Ping.class, ClientCodec.parse(request).request());
    assertInstanceOf(HandshakeFrame.Proof.class, HandshakeCodec.decode(hello).frame());
  }

  /// Jackson writes a long text in segments, and a surrogate pair may straddle a segment boundary.
  @Test
  void aLongTextIsWrittenAsPlainUtf8() {
    for (String begin : List.of("", "a")) {
      String text = begin + "🐙".repeat(8_192);
      assertEquals('"' + text + '"', new String(Json.write(text), UTF_8));
    }
  }

  @Test
  void anUnwrappedComponentMayBeAnyRecord() {
    record Inner(long count) {}
    record Middle(String name, @JsonUnwrapped Inner inner) {}
    record Line(String type, @JsonUnwrapped Object content) {}
    byte[] line = Json.write(new Line("x", new Middle("y", new Inner(7))));
    assertEquals("{\"type\":\"x\",\"name\":\"y\",\"count\":7}", new String(line, UTF_8));
  }
}
