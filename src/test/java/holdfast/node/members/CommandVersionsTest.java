package holdfast.node.members;

import static holdfast.util.Facts.assertMentions;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.TestCommands;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerIdentity;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests server 1 during a rolling upgrade from the last release.
final class CommandVersionsTest {
  private static final int OLD = PeerIdentity.COMMAND_VERSION_MIN;
  private static final int NEW = OLD + 1;
  private static final RequestKey KEY =
      new RequestKey(1, Optional.empty(), "r", Digest.of(new byte[0]));
  private static final byte[] KICK = CommandCodec.body(TestCommands.kick(0, KEY, 2, 3));
  private static final byte[] TELEPORT = teleport(NEW);

  private int inUse = OLD;
  private Membership membership = members(3);
  private final CommandVersions versions =
      new CommandVersions(new ServerId(1), NEW, () -> inUse, () -> membership);

  private static byte[] teleport(int version) {
    return ("{\"v\":" + version + ",\"type\":\"TELEPORT\"}").getBytes(UTF_8);
  }

  private static Membership members(int withKeys) {
    return new Membership(
        0,
        IntStream.rangeClosed(1, 3)
            .mapToObj(id ->
                new Member(
                    new ServerId(id),
                    "host",
                    1,
                    2,
                    id != 2,
                    id <= withKeys ? Optional.of("key-" + id) : Optional.empty()))
            .toList());
  }

  private Optional<String> rejection(byte[] command) {
    return versions.rejection(command).map(RequestRejectedException::getMessage);
  }

  @Test
  void aNewCommandWaitsForEveryMemberThatEverRan() {
    versions.onHandshake(new ServerId(2), OLD);
    assertEquals(OLD, versions.common(membership));
    assertEquals(Optional.empty(), rejection(KICK));
    assertMentions(rejection(TELEPORT), "server 2", "older version", "server 3", "not been seen");
    versions.onHandshake(new ServerId(2), NEW);
    versions.onHandshake(new ServerId(3), NEW);
    assertEquals(NEW, versions.common(membership));
    assertEquals(ErrorCode.UNKNOWN_TYPE, versions.rejection(TELEPORT).orElseThrow().code());
    inUse = NEW;
    assertEquals(Optional.empty(), rejection(TELEPORT));
  }

  @Test
  void aMemberThatIsDownMakesTheRejectionFinal() {
    versions.onHandshake(new ServerId(2), NEW);
    assertEquals(ErrorCode.UNKNOWN_TYPE, versions.rejection(TELEPORT).orElseThrow().code());
  }

  @Test
  void aMemberThatIsDownDoesNotDelayTheMigrationOfOlderData() {
    inUse = 1;
    assertEquals(OLD, versions.common(membership));
    assertEquals(ErrorCode.BUSY, versions.rejection(teleport(OLD)).orElseThrow().code());
  }

  @Test
  void everyWriteWaitsWhileTheLogHasTheRulesOfAnUnsupportedRelease() {
    versions.onHandshake(new ServerId(2), OLD);
    for (inUse = 1; inUse < OLD; inUse++) {
      assertEquals(ErrorCode.BUSY, versions.rejection(KICK).orElseThrow().code());
      assertEquals(List.of(new ServerId(3)), versions.delayingWrites());
    }
    assertEquals(Optional.empty(), rejection(KICK));
    assertEquals(List.of(), versions.delayingWrites());
  }

  @Test
  void aMemberThatNeverRanIsNotWaitedFor() {
    membership = members(2);
    versions.onHandshake(new ServerId(2), NEW);
    assertEquals(NEW, versions.common(membership));
  }

  @Test
  void theVersionInUseNeverDecreases() {
    inUse = NEW;
    versions.onHandshake(new ServerId(2), OLD);
    assertEquals(NEW, versions.common(membership));
    assertEquals(List.of(), rejection(TELEPORT).stream().toList());
  }
}
