package holdfast.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import holdfast.api.PayloadDigest;
import holdfast.chat.ChatMachine;
import holdfast.chat.Command;
import holdfast.chat.MemoryChatState;
import holdfast.chat.RunningDigest;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.EntryId;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.Membership;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Digests that released versions have computed. Servers of all versions compare them, so they must
/// never change: a changed rule needs a new command version. Each line of a file is a digest and
/// its input. `GoldenLogWriter` extends the log.
final class GoldenDigestsTest {
  private record Golden(String digest, String json) {
    byte[] bytes() {
      return json.getBytes(UTF_8);
    }
  }

  private static List<String> lines(String file) throws IOException {
    try (InputStream golden = GoldenDigestsTest.class.getResourceAsStream(file)) {
      return new String(golden.readAllBytes(), UTF_8).lines().toList();
    }
  }

  private static List<Golden> read(String file) throws IOException {
    return lines(file).stream()
        .map(line -> line.split(" ", 2))
        .map(parts -> new Golden(parts[0], parts[1]))
        .toList();
  }

  /// If this fails after a field was added to a request, the field lacks `@Since`.
  @Test
  void aRequestHasTheDigestThatReleasedVersionsGiveIt() throws Exception {
    for (Golden request : read("golden-request-digests.txt")) {
      byte[] digest = PayloadDigest.of(ClientCodec.parse(request.bytes()).request()).toBytes();
      assertEquals(request.digest(), HexFormat.of().formatHex(digest), request.json());
    }
  }

  @Test
  void aLogHasTheRunningDigestsThatReleasedVersionsGiveIt() throws Exception {
    ChatMachine machine = new ChatMachine(new MemoryChatState(), ChatLimits.defaults());
    RunningDigest digest = new RunningDigest();
    long index = 0;
    for (Golden entry : read("golden-log.txt")) {
      index++;
      Command command = CommandCodec.decode(entry.bytes());
      digest.add(index, entry.bytes(), machine.apply(EntryId.of(1, index), command).outcome());
      assertEquals(entry.digest(), HexFormat.of().formatHex(digest.value(), 0, 8), entry.json());
    }
  }

  /// A rule may store other rows without changing an outcome. Checksum voting would then replace
  /// databases during an upgrade.
  @Test
  void aLogLeavesTheRowsThatReleasedVersionsStore(@TempDir Path directory) throws Exception {
    Map<String, List<String>> tablesByIndex =
        lines("golden-tables.txt").stream().collect(groupingBy(line -> line.split(" ", 2)[0]));
    try (GoldenLog log = new GoldenLog(directory)) {
      long index = 0;
      for (Golden entry : read("golden-log.txt")) {
        assertEquals(entry.digest(), log.apply(entry.bytes()), entry.json());
        List<String> tables = tablesByIndex.remove(Long.toString(++index));
        if (tables != null) {
          assertIterableEquals(tables, log.tables());
        }
      }
    }
    assertEquals(Map.of(), tablesByIndex);
  }

  @Test
  void everyCommandOfThatLogIsWrittenAgainAsItWas() throws Exception {
    CommandCodec codec = new CommandCodec();
    for (Golden entry : read("golden-log.txt")) {
      Optional<Membership> members = codec.membershipOf(new LogEntry(1, 1, entry.bytes()));
      byte[] again =
          switch (CommandCodec.decode(entry.bytes())) {
            case Command.Write write -> codec.commandOf(write);
            case Command.Found f ->
                CommandCodec.bootstrap(
                    f.time(),
                    f.clusterId(),
                    f.tokenKey(),
                    members.orElseThrow().members(),
                    f.commandVersion());
            case Command.Members m ->
                CommandCodec.members(
                    m.time(), members.orElseThrow(), m.outside(), m.commandVersion());
            case Command.Seen seen -> CommandCodec.stamp(CommandCodec.body(seen), seen.time());
            case Command.Sessions seen -> CommandCodec.stamp(CommandCodec.body(seen), seen.time());
            case Command.Purge purge -> CommandCodec.stamp(CommandCodec.body(purge), purge.time());
            case Command.Expire step -> CommandCodec.stamp(CommandCodec.body(step), step.time());
            case Command.Clear step -> CommandCodec.stamp(CommandCodec.body(step), step.time());
            case Command other -> CommandCodec.body(other);
          };
      assertEquals(GoldenLinesTest.withShortEscapes(entry.json()), new String(again, UTF_8));
    }
  }
}
