package holdfast.node.status;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.OkPayload;
import holdfast.api.ServerStatus;
import holdfast.api.TestPayloads;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ServerHealthTest {
  private static final Member MEMBER =
      new Member(new ServerId(2), "10.0.0.2", 8091, 8081, true, Optional.empty());

  private static Optional<OkPayload.Status> status(Optional<String> primary, long lagMs) {
    ServerStatus own =
        new ServerStatus(
            "2",
            "10.0.0.2",
            8091,
            8081,
            "BACKUP",
            7,
            true,
            9,
            9,
            9,
            true,
            lagMs,
            0,
            "0.1",
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    Optional<String> why =
        primary.isPresent() ? Optional.empty() : Optional.of("no primary: start server 1");
    return Optional.of(
        TestPayloads.status(List.of(own), primary, 7, 2, 1, false, why, Optional.empty()));
  }

  @Test
  void serverThatKnowsPrimaryIsHealthy() {
    ServerHealth health = ServerHealth.of(MEMBER, status(Optional.of("1"), 3), false);
    assertTrue(health.healthy());
    assertMentions(health.message(), "server 2", "backup", "server 1 is primary");
  }

  @Test
  void unresponsiveServerIsNotHealthy() {
    ServerHealth health = ServerHealth.of(MEMBER, Optional.empty(), true);
    assertFalse(health.healthy());
    assertMentions(health.message(), "server 2", "no response", "10.0.0.2", "8091");
  }

  @Test
  void serverWithoutPrimaryIsLiveButNotHealthy() {
    ServerHealth health = ServerHealth.of(MEMBER, status(Optional.empty(), 3), false);
    assertFalse(health.healthy());
    assertTrue(health.message().endsWith("start server 1"), health::message);
    assertTrue(ServerHealth.of(MEMBER, status(Optional.empty(), 3), true).healthy());
  }

  @Test
  void avoidedServerWithoutWarningGivesItsLagAsTheReason() {
    OkPayload.Status avoided =
        new OkPayload.Status(
            status(Optional.of("1"), 3).orElseThrow().servers(),
            Optional.of("1"),
            7,
            2,
            1,
            false,
            Optional.empty(),
            Optional.empty(),
            true,
            0,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.of(List.of()),
            Optional.empty(),
            Optional.empty(),
            false);
    ServerHealth health = ServerHealth.of(MEMBER, Optional.of(avoided), false);
    assertFalse(health.healthy());
    assertMentions(health.message(), "server 2", "behind");
  }

  @Test
  void laggingServerIsNotHealthy() {
    long max = ServerHealth.LAG_MAX.toMillis();
    assertTrue(ServerHealth.of(MEMBER, status(Optional.of("1"), max), false).healthy());
    assertFalse(ServerHealth.of(MEMBER, status(Optional.of("1"), max + 1), false).healthy());
  }
}
