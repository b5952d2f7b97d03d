package holdfast.operate;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.api.NoLink;
import holdfast.api.OkPayload;
import holdfast.api.ServerStatus;
import holdfast.api.TestPayloads;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests which server restarts next.
final class RestartOrderTest {
  private static final ClusterStatus SILENT =
      new ClusterStatus(List.of(), Set.of(), Set.of(), Set.of(), Optional.empty());

  private static Member member(int id) {
    return new Member(new ServerId(id), "127.0.0.1", id, 100 + id, true, Optional.empty());
  }

  private static List<Member> members(int count) {
    return IntStream.rangeClosed(1, count).mapToObj(RestartOrderTest::member).toList();
  }

  private static ServerStatus row(int id, String role, boolean up, long lagMs) {
    return new ServerStatus(
        Integer.toString(id),
        "127.0.0.1",
        id,
        100 + id,
        role,
        1,
        up,
        1,
        1,
        1,
        true,
        lagMs,
        0,
        "",
        Optional.empty(),
        up
            ? Optional.empty()
            : Optional.of(new NoLink(NoLink.Cause.MISCONFIGURED, "has another secret")),
        Optional.empty());
  }

  /// Returns server 1's status for itself and for servers with these lags. A negative lag means
  /// that the server is down.
  private static ClusterStatus status(boolean primary, int tolerated, long... lags) {
    List<ServerStatus> rows = new ArrayList<>();
    rows.add(row(1, primary ? "PRIMARY" : "CANDIDATE", true, 0));
    for (long lag : lags) {
      rows.add(row(rows.size() + 1, "BACKUP", lag >= 0, Math.abs(lag)));
    }
    OkPayload.Status status =
        TestPayloads.status(
            rows,
            primary ? Optional.of("1") : Optional.empty(),
            1,
            rows.size() / 2 + 1,
            tolerated,
            false,
            Optional.empty(),
            Optional.empty());
    return new ClusterStatus(
        List.of(new ClusterStatus.Response(member(1), status, "")),
        Set.of(),
        Set.of(),
        Set.of(),
        Optional.empty());
  }

  private static int next(List<Member> left, int count, ClusterStatus status) {
    return RestartOrder.next(left, members(count), status).map(one -> one.id().value()).orElse(0);
  }

  @Test
  void serverThatClusterDoesNotNeedRestartsFirst() {
    assertEquals(2, next(members(3), 3, status(true, 1, 0, 0)));
    assertEquals(1, next(List.of(member(1)), 3, status(true, 1, 0, 0)));
    assertEquals(3, next(members(3), 3, status(true, 0, 0, -9)), "it is down");
    assertEquals(3, next(members(3), 3, status(true, 0, 0, 60_000)), "its disk is full");
    assertEquals(0, next(List.of(member(2)), 3, status(true, 0, 0, -9)), "the others need it");
    assertEquals(
        "server 3 is down or has not caught up", RestartOrder.reason(status(true, 0, 0, -9)));
  }

  @Test
  void nextMachineWaitsUntilRestartedServerIsInSync() {
    Member second = member(2);
    assertEquals(Optional.empty(), RestartOrder.unfinished(second, 1, status(true, 1, 0, 0)));
    Optional<String> lacksData = Optional.of("server 2 is down or has not caught up");
    assertEquals(lacksData, RestartOrder.unfinished(second, 2, status(true, 1, 0, 0)));
    assertEquals(lacksData, RestartOrder.unfinished(second, 1, status(true, 0, -9, 0)));
    assertMentions(
        RestartOrder.unfinished(second, 1, status(true, 0, 0, -9)), "cannot tolerate", "server 3");
    assertEquals(
        Optional.empty(),
        RestartOrder.unfinished(second, 1, status(true, 0, 0)),
        "two servers never tolerate a failure");
  }

  @Test
  void aServerWhoseAbsenceStopsTheClusterRestartsAtOnce() {
    assertEquals(2, next(List.of(member(2)), 2, status(false, 0, -9)));
    assertEquals(0, next(List.of(member(1)), 2, status(false, 0, -9)));
  }

  @Test
  void singleServerRestartsWithoutStatus() {
    assertEquals(1, next(members(1), 1, SILENT));
    assertEquals(0, next(members(3), 3, SILENT));
    assertEquals("no server answers", RestartOrder.reason(SILENT));
  }
}
