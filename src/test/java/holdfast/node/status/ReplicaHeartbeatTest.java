package holdfast.node.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ConditionCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerStatus;
import holdfast.chat.model.Registration;
import holdfast.replication.Role;
import holdfast.replication.log.JointMembership;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ReplicaHeartbeatTest {
  private static final Membership MEMBERS = new Membership(0, List.of());

  private long nanos = Long.MAX_VALUE - 5;
  private final ReplicaHeartbeat heartbeat = new ReplicaHeartbeat(() -> nanos);

  @Test
  void aPassLongerThanItsLimitIsOverdue() {
    nanos += ReplicaHeartbeat.PASS_NANOS_MAX;
    assertEquals(ReplicaHeartbeat.PASS_NANOS_MAX, heartbeat.ageNanos());
    assertFalse(heartbeat.isOverdue());
    nanos++;
    assertTrue(heartbeat.isOverdue());
    heartbeat.passed();
    assertEquals(0, heartbeat.ageNanos());
    assertFalse(heartbeat.isOverdue());
  }

  @Test
  void blockedReplicaThreadMakesTheServerNotUpAndWithoutPrimary() {
    ServerStatus own =
        new ServerStatus(
            "2",
            "::1",
            8092,
            8082,
            "PRIMARY",
            7,
            true,
            9,
            9,
            9,
            true,
            0,
            3,
            "1",
            Optional.empty(),
            Optional.empty(),
            Optional.empty());
    ClusterView view =
        new ClusterView(
            Role.PRIMARY,
            7,
            Optional.of(new ServerId(2)),
            MEMBERS,
            new JointMembership(MEMBERS, MEMBERS),
            List.of(),
            Optional.of("c"),
            List.of(own),
            2,
            0,
            false,
            List.of(),
            Optional.empty(),
            false,
            List.of(),
            Map.of(),
            Optional.empty(),
            Registration.OPEN,
            false,
            7);
    ClusterView stalled = view.stalled(new ServerId(7), 12_900_000_000L);
    assertEquals(Optional.empty(), stalled.primary());
    assertEquals(List.of(own.asUnreachable()), stalled.servers());
    assertFalse(stalled.servers().getFirst().up());
    assertEquals(0, stalled.failuresTolerated());
    OkPayload.Status status = stalled.status(List.of());
    assertTrue(status.why().orElseThrow().contains("server 7 has been blocked for 12 s"));
    assertTrue(status.has(ConditionCode.REPLICA_STALLED, new ServerId(7)));
  }
}
