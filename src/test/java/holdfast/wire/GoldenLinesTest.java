package holdfast.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.chat.Command;
import holdfast.chat.model.ConversationId;
import holdfast.replication.log.ServerId;
import holdfast.wire.peer.HandshakeCodec;
import holdfast.wire.peer.HandshakeCodecTest;
import holdfast.wire.peer.PeerCodec;
import holdfast.wire.peer.PeerCodecTest;
import holdfast.wire.peer.PeerFrame;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Checks every kind of frame byte for byte against released versions, because old and new servers
/// and clients must interoperate. Lines may be added to `golden-lines.txt`; changing one breaks
/// compatibility.
class GoldenLinesTest {
  private static final ServerId SELF = new ServerId(2);

  private static List<byte[]> lines() {
    List<byte[]> lines = new ArrayList<>();
    lines.addAll(SampleLines.all());
    Stream.of(
            ClientCodecTest.payloads(),
            ClientCodecTest.operatorsPayloads(),
            ClientCodecTest.guestsPayloads(),
            ClientCodecTest.threadsPayloads())
        .flatMap(payloads -> payloads)
        .forEach(payload -> lines.add(ClientCodec.ok(Optional.of("17"), payload)));
    lines.add(
        ClientCodec.ok(
            Optional.empty(), new OkPayload.HelpText("\b\f\n\r\t\u0001\u007f\"\\/é€🐙")));
    Stream.concat(ClientCodecTest.events(), ClientCodecTest.guestsEvents())
        .forEach(event -> lines.add(ClientCodec.event(event)));
    lines.add(ClientCodec.error(Optional.of("\"x\""), ErrorCode.BUSY, "why", OptionalLong.of(250)));
    lines.add(
        ClientCodec.error(Optional.empty(), ErrorCode.BAD_FRAME, "why", OptionalLong.empty()));
    PeerCodecTest.frames().forEach(frame -> lines.add(PeerCodec.encode(SELF, frame)));
    lines.add(
        PeerCodec.encode(
            SELF, new PeerFrame.Forward(7, 3, 9, "{\"v\":1}".getBytes(UTF_8), AckLevel.MAJORITY)));
    HandshakeCodecTest.frames().forEach(frame -> lines.add(HandshakeCodec.encode(7, frame)));
    return lines;
  }

  /// Normalizes escapes. Versions before 1.2 wrote backspace and form feed as four hex digits,
  /// which is equivalent JSON.
  static String withShortEscapes(String json) {
    return json.replace("\\u0008", "\\b").replace("\\u000c", "\\f");
  }

  @Test
  void everyFrameIsWrittenAsReleasedVersionsWriteIt() throws Exception {
    StringBuilder written = new StringBuilder();
    lines().forEach(line -> written.append(new String(line, UTF_8)));
    try (InputStream golden = GoldenLinesTest.class.getResourceAsStream("golden-lines.txt")) {
      assertEquals(withShortEscapes(new String(golden.readAllBytes(), UTF_8)), written.toString());
    }
  }

  /// Databases and logs of earlier versions contain these bytes, and digests are computed from
  /// them.
  @Test
  void everyCommandIsWrittenAsReleasedVersionsWriteIt() throws Exception {
    StringBuilder written = new StringBuilder();
    CommandCodecTest.writes()
        .forEach(write -> written.append(new String(CommandCodec.body(write), UTF_8)).append('\n'));
    for (Command command :
        List.of(
            new Command.Seen(0, List.of(1L, 2L)),
            new Command.Sessions(0, List.of(new Command.SeenSession(1, 2, 3, "x", 0))),
            new Command.Expire(0, List.of(8L, 9L)),
            new Command.Clear(0, 128),
            new Command.Purge(0, ConversationId.room(7), List.of(8L, 9L)))) {
      written.append(new String(CommandCodec.body(command), UTF_8)).append('\n');
    }
    try (InputStream golden = GoldenLinesTest.class.getResourceAsStream("golden-commands.txt")) {
      assertEquals(new String(golden.readAllBytes(), UTF_8), written.toString());
    }
  }
}
