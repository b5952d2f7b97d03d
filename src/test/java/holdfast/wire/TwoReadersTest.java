package holdfast.wire;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.chat.Command;
import holdfast.replication.PeerMessage;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.ServerId;
import holdfast.util.Cases;
import holdfast.wire.CommandCodec.UnreadableCommandException;
import holdfast.wire.peer.PeerCodec;
import holdfast.wire.peer.PeerFrame;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Messages and the frames that carry them are read without a parser where they are as our own
/// writer makes them, and by the parser otherwise. Whatever bytes come, both ways must give the
/// same value or the same error: servers that take one text for two things part for good.
///
/// White space is what our own writer never makes, so a text with some before it goes to the
/// parser.
class TwoReadersTest {
  private static final int ROUNDS = Cases.of(60_000);
  private static final long TIME = 1_790_000_000_000L;
  private static final ServerId SELF = new ServerId(2);

  /// A string, a number, a word, or any other single byte; bytes stand as Latin-1 here, so that
  /// what is not UTF-8 can be put in, too.
  private static final Pattern TOKEN =
      Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|[0-9]++|[a-z]++|.", Pattern.DOTALL);

  /// Tokens of a field in the middle of an object: name, colon, value, comma.
  private static final int FIELD_TOKENS = 4;

  /// What stands for a token now and then: at or beyond some limit, or in another form than ours.
  private static final List<String> PIECES =
      List.of(
          "0",
          "00",
          "01",
          "1",
          "-0",
          "-1",
          "+1",
          "1.0",
          "1e0",
          "2147483647",
          "2147483648",
          "9007199254740991",
          "9007199254740992",
          "9223372036854775807",
          "9223372036854775808",
          "18446744073709551617",
          "1" + "0".repeat(1_001),
          "null",
          "true",
          "false",
          "tru",
          "{}",
          "{\"a\":{}}",
          "{\"a\":1,\"a\":2}",
          "[]",
          "[1,2]",
          "[2,1]",
          "[1,\"a\"]",
          "[".repeat(40) + "]".repeat(40),
          " ",
          "\t",
          "\r",
          "\n",
          "\0",
          ",",
          "\"",
          "\\",
          "\"\"",
          "\"x\"",
          "\"4095\"",
          "\"4096\"",
          "\"02\"",
          "\"all\"",
          "\"ALL\"",
          "\"code\"",
          "\"room\"",
          "\"reply_to\"",
          "\"username\"",
          "\"AAAAAAAAAAAAAAAAAAAAAA\"",
          "\"AAAAAAAAAAAAAAAAAAAA==\"",
          "\"AAAAAAAAAAAAAAAAAAAAA/\"",
          "\"" + "n".repeat(1_024) + "\"",
          "\"" + "n".repeat(1_025) + "\"",
          "\"" + "\\n".repeat(1_024) + "\"",
          "\"typ\\u0065\"",
          "\"\\\"\\\\\\n\\t\\r\"",
          "\"\\/\\b\\f\"",
          "\"\\x\"",
          "\"\\u00\"",
          "\"\\ud800\"",
          "\"\\ud83d\\ude00\"",
          "\"\u0001\"",
          "\"\t\"",
          "\"\u007f\"",
          latin("\"\u0080\u07ff\u0800\ufeff\uffff\ud83d\ude00\""),
          "\"\u00c0\u0080\"", // overlong
          "\"\u00c3\"", // cut short
          "\"\u00ed\u00a0\u0080\"", // a surrogate
          "\"\u00f4\u0090\u0080\u0080\""); // beyond U+10FFFF

  @FunctionalInterface
  private interface Reader {
    Object read(byte[] text) throws FrameException, UnreadableCommandException;
  }

  /// The text's UTF-8 bytes, each as one character.
  private static String latin(String text) {
    return new String(text.getBytes(UTF_8), ISO_8859_1);
  }

  private static List<String> tokens(byte[] text) {
    return TOKEN.matcher(new String(text, ISO_8859_1)).results().map(MatchResult::group).toList();
  }

  private static byte[] mutated(List<String> valid, SplittableRandom random) {
    List<String> tokens = new ArrayList<>(valid);
    for (int changes = random.nextInt(4); changes > 0 && !tokens.isEmpty(); changes--) {
      int at = random.nextInt(tokens.size());
      int other = random.nextInt(tokens.size());
      String piece = PIECES.get(random.nextInt(PIECES.size()));
      switch (random.nextInt(8)) {
        case 0, 1, 2 -> tokens.set(at, piece);
        case 3 -> tokens.add(at, piece);
        case 4 -> tokens.remove(at);
        case 5 -> tokens.set(at, tokens.get(other));
        case 6 -> moveField(tokens, at, other, true);
        default -> moveField(tokens, at, other, false);
      }
    }
    byte[] result = String.join("", tokens).getBytes(ISO_8859_1);
    return random.nextInt(8) == 0 ? HostileInputTest.mutated(result, random) : result;
  }

  /// Puts the first field from `at` on before the first one from `to` on; with `twice` it stays
  /// where it was, too.
  private static void moveField(List<String> tokens, int at, int to, boolean twice) {
    int from = nextField(tokens, at);
    if (from + FIELD_TOKENS > tokens.size()) {
      return;
    }
    List<String> range = tokens.subList(from, from + FIELD_TOKENS);
    List<String> field = List.copyOf(range);
    if (!twice) {
      range.clear();
    }
    tokens.addAll(Math.min(nextField(tokens, to), tokens.size()), field);
  }

  private static int nextField(List<String> tokens, int start) {
    int at = start;
    while (at + 1 < tokens.size() && !tokens.get(at + 1).equals(":")) {
      at++;
    }
    return at;
  }

  /// What a reader says of a text that it does not take.
  private record Refused(String why) {}

  /// How many of the texts were taken.
  private static int compare(List<byte[]> valid, Reader reader, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<List<String>> tokens = valid.stream().map(TwoReadersTest::tokens).toList();
    int taken = 0;
    for (int round = 0; round < ROUNDS; round++) {
      byte[] text = mutated(tokens.get(random.nextInt(tokens.size())), random);
      Object read = readOrRefused(text, reader);
      String where = "seed " + seed + " round " + round + ": ";
      assertEquals(
          readOrRefused(withSpaceBefore(text), reader),
          read,
          () -> where + new String(text, ISO_8859_1));
      taken += read instanceof Refused ? 0 : 1;
    }
    return taken;
  }

  private static byte[] withSpaceBefore(byte[] text) {
    byte[] spaced = new byte[text.length + 1];
    spaced[0] = ' ';
    System.arraycopy(text, 0, spaced, 1, text.length);
    return spaced;
  }

  private static Object readOrRefused(byte[] text, Reader reader) {
    try {
      return reader.read(text);
    } catch (FrameException e) {
      return new Refused(e.code() + ": " + withoutPlace(e));
    } catch (UnreadableCommandException e) {
      return new Refused(withoutPlace(e));
    }
  }

  /// The space before moves everything by one.
  private static String withoutPlace(Exception e) {
    return e.getMessage().replaceFirst(", see byte [0-9]+", "");
  }

  private static List<byte[]> commands() {
    List<byte[]> commands = new ArrayList<>();
    for (Command.Write write : CommandCodecTest.writes()) {
      commands.add(CommandCodec.stamp(CommandCodec.body(write), TIME));
    }
    return commands;
  }

  /// As text, since frames with bare bytes do not compare by value.
  private static String readAndWritten(byte[] line) throws FrameException {
    PeerCodec.PeerReceived received = PeerCodec.decode(line);
    return new String(PeerCodec.encode(received.from(), received.frame()), ISO_8859_1);
  }

  @Test
  void commandsMeanTheSameWhicheverWayTheyAreRead() {
    List<byte[]> sends = new ArrayList<>();
    for (byte[] command : commands()) {
      if (new String(command, UTF_8).contains("\"SEND\"")) {
        sends.add(command);
      }
    }
    int taken = compare(sends, CommandCodec::decode, 1);
    assertTrue(taken > ROUNDS / 4 && taken < ROUNDS * 3 / 4, "taken " + taken);
  }

  @Test
  void peerFramesMeanTheSameWhicheverWayTheyAreRead() {
    List<PeerFrame> frames = new ArrayList<>();
    for (byte[] command : commands()) {
      frames.add(replicate(List.of(new LogEntry(4, 7, command))));
    }
    byte[] send = CommandCodec.body(CommandCodecTest.plainSend());
    frames.add(replicate(List.of()));
    frames.add(replicate(List.of(new LogEntry(4, 6, send), new LogEntry(5, 7, send))));
    for (int i = 0; i < frames.size() / 3; i++) {
      frames.add(new PeerFrame.Forward(7, 3, 9, send, AckLevel.MAJORITY));
    }
    frames.add(new PeerFrame.Forwarded(7, 3, 9, 44, 7, 5));
    frames.add(new PeerFrame.ForwardRefused(7, 3, 9, "GAP", 8));
    List<byte[]> lines = new ArrayList<>();
    for (PeerFrame frame : frames) {
      byte[] line = PeerCodec.encode(SELF, frame);
      lines.add(Arrays.copyOf(line, line.length - 1));
    }
    int taken = compare(lines, TwoReadersTest::readAndWritten, 2);
    assertTrue(taken > ROUNDS / 4 && taken < ROUNDS * 3 / 4, "taken " + taken);
  }

  private static PeerFrame replicate(List<LogEntry> entries) {
    return new PeerFrame.Core(new PeerMessage.Replicate(7, new LogPosition(7, 3), entries, 2));
  }
}
