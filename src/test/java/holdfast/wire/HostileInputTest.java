package holdfast.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import holdfast.api.OkPayload;
import holdfast.replication.PeerMessage;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.ServerId;
import holdfast.util.Cases;
import holdfast.wire.ClientCodec.RequestFrame;
import holdfast.wire.CommandCodec.UnreadableCommandException;
import holdfast.wire.peer.HandshakeCodec;
import holdfast.wire.peer.HandshakeCodecTest;
import holdfast.wire.peer.PeerCodec;
import holdfast.wire.peer.PeerCodecTest;
import holdfast.wire.peer.PeerFrame;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// For any input, a parser must either return or throw its declared exception.
class HostileInputTest {
  private static final int ROUNDS = Cases.of(5_000);
  private static final ServerId SELF = new ServerId(2);

  @FunctionalInterface
  private interface Parser {
    Object parse(byte[] line) throws Exception;
  }

  /// Pieces that turn valid frames into nearly valid ones.
  private static final List<byte[]> PIECES =
      List.of(
          bytes("{"),
          bytes("}"),
          bytes("["),
          bytes("\""),
          bytes("\\"),
          bytes("\\ud800"),
          bytes("null"),
          bytes("-0"),
          bytes("1e400"),
          bytes("9223372036854775808"),
          bytes("\"id\":5,"),
          bytes("\"payload\":{},"),
          new byte[] {(byte) 0xed, (byte) 0xa0, (byte) 0x80},
          new byte[] {(byte) 0xf0, (byte) 0x9f},
          new byte[] {0});

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  static byte[] mutated(byte[] line, SplittableRandom random) {
    byte[] result = line;
    int changes = random.nextInt(1, 4);
    for (int i = 0; i < changes && result.length > 0; i++) {
      int at = random.nextInt(result.length);
      result =
          switch (random.nextInt(5)) {
            case 0 -> {
              byte[] flipped = result.clone();
              flipped[at] ^= (byte) (1 << random.nextInt(8));
              yield flipped;
            }
            case 1 -> Arrays.copyOf(result, at);
            case 2 -> spliced(result, at, at, PIECES.get(random.nextInt(PIECES.size())));
            case 3 -> spliced(result, at, random.nextInt(at, result.length + 1), new byte[0]);
            default -> {
              int end = random.nextInt(at, result.length + 1);
              yield spliced(result, end, end, Arrays.copyOfRange(result, at, end));
            }
          };
    }
    return result;
  }

  private static byte[] spliced(byte[] line, int from, int to, byte[] piece) {
    byte[] result = new byte[from + piece.length + line.length - to];
    System.arraycopy(line, 0, result, 0, from);
    System.arraycopy(piece, 0, result, from, piece.length);
    System.arraycopy(line, to, result, from + piece.length, line.length - to);
    return result;
  }

  private static byte[] random(SplittableRandom random) {
    byte[] bytes = new byte[random.nextInt(200)];
    random.nextBytes(bytes);
    return bytes;
  }

  /// Parses mutated lines, and returns how many were accepted.
  private static int attack(
      List<byte[]> valid, Parser parser, Class<? extends Exception> allowed, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    int accepted = 0;
    for (int round = 0; round < ROUNDS; round++) {
      byte[] line =
          random.nextInt(20) == 0
              ? random(random)
              : mutated(valid.get(random.nextInt(valid.size())), random);
      try {
        parser.parse(line);
        accepted++;
      } catch (Exception e) {
        if (!allowed.isInstance(e)) {
          fail("seed " + seed + " round " + round + ": " + new String(line, UTF_8), e);
        }
      }
    }
    return accepted;
  }

  private static List<byte[]> withoutNewlines(List<byte[]> lines) {
    return lines.stream().map(line -> Arrays.copyOf(line, line.length - 1)).toList();
  }

  @Test
  void requestsNeverBreakTheParser() {
    List<byte[]> valid = withoutNewlines(SampleLines.all());
    int accepted = attack(valid, ClientCodec::parse, FrameException.class, 1);
    // Some mutations change only a text, so this detects a parser that rejects everything.
    assertTrue(accepted > ROUNDS / 100, "accepted " + accepted);
  }

  @Test
  void acceptedInputSurvivesARoundTrip() {
    List<byte[]> valid = withoutNewlines(SampleLines.all());
    attack(
        valid,
        line -> {
          RequestFrame frame = ClientCodec.parse(line);
          byte[] again = ClientCodec.request(frame.id(), frame.request());
          assertEquals(frame, ClientCodec.parse(Arrays.copyOf(again, again.length - 1)));
          return frame;
        },
        FrameException.class,
        2);
  }

  @Test
  void serverFramesNeverBreakTheClient() {
    List<byte[]> lines = new ArrayList<>();
    ClientCodecTest.events().forEach(event -> lines.add(ClientCodec.event(event)));
    ClientCodecTest.payloads()
        .forEach(payload -> lines.add(ClientCodec.ok(java.util.Optional.of("1"), payload)));
    List<Class<? extends OkPayload>> kinds = new ArrayList<>();
    ClientCodecTest.payloads().forEach(payload -> kinds.add(payload.getClass()));
    attack(
        withoutNewlines(lines),
        line -> {
          ServerFrame frame = ClientCodec.parseServer(line);
          if (frame instanceof ServerFrame.Ok ok) {
            Class<? extends OkPayload> kind = kinds.get(line.length % kinds.size());
            ClientCodec.payload(kind, ok.payload());
          }
          return frame;
        },
        FrameException.class,
        3);
  }

  @Test
  void peerFramesNeverBreakTheParser() {
    List<byte[]> valid =
        withoutNewlines(
            PeerCodecTest.frames().stream().map(frame -> PeerCodec.encode(SELF, frame)).toList());
    int accepted = attack(valid, PeerCodec::decode, FrameException.class, 4);
    assertTrue(accepted > 0, "taken " + accepted);
  }

  @Test
  void handshakesNeverBreakTheParser() {
    List<byte[]> valid =
        withoutNewlines(
            HandshakeCodecTest.frames().stream()
                .map(frame -> HandshakeCodec.encode(2, frame))
                .toList());
    int accepted = attack(valid, HandshakeCodec::decode, FrameException.class, 5);
    assertTrue(accepted > 0, "taken " + accepted);
  }

  @Test
  void commandsNeverBreakTheReader() {
    List<byte[]> valid =
        CommandCodecTest.writes().stream()
            .map(write -> CommandCodec.stamp(CommandCodec.body(write), 1_790_000_000_000L))
            .toList();
    int accepted = attack(valid, CommandCodec::decode, UnreadableCommandException.class, 6);
    assertTrue(accepted > 0, "taken " + accepted);
    attack(valid, CommandCodec::timeOf, UnreadableCommandException.class, 7);
  }

  /// Otherwise a backup could apply a different command than the primary, or than it would after a
  /// restart.
  @Test
  void aCommandIsReadInAFrameExactlyAsItIsReadAlone() {
    List<byte[]> valid =
        CommandCodecTest.writes().stream()
            .map(write -> CommandCodec.stamp(CommandCodec.body(write), 1_790_000_000_000L))
            .toList();
    int accepted = attack(valid, HostileInputTest::compareWithEmbedded, FrameException.class, 8);
    assertTrue(accepted > ROUNDS / 100, "taken " + accepted);
  }

  private static Object compareWithEmbedded(byte[] command) throws FrameException {
    List<LogEntry> sent = List.of(new LogEntry(1, 1, command));
    byte[] line =
        PeerCodec.encode(
            SELF, new PeerFrame.Core(new PeerMessage.Replicate(1, LogPosition.NONE, sent, 0)));
    PeerCodec.PeerReceived received = PeerCodec.decode(Arrays.copyOf(line, line.length - 1));
    PeerMessage message = ((PeerFrame.Core) received.frame()).message();
    List<PeerCodec.DecodedEntry> expected = new ArrayList<>();
    for (LogEntry entry : ((PeerMessage.Replicate) message).entries()) {
      try {
        expected.add(new PeerCodec.DecodedEntry(entry, CommandCodec.decode(entry.command())));
      } catch (UnreadableCommandException _) {
        // It must not be decoded in the frame either.
      }
    }
    assertEquals(expected, received.decoded(), new String(command, UTF_8));
    return received;
  }
}
