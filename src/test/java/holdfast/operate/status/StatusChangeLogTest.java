package holdfast.operate.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.api.OkPayload;
import holdfast.api.ServerStatus;
import holdfast.api.TestPayloads;
import holdfast.operate.ClusterStatus;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class StatusChangeLogTest {
  private static final Instant START = Instant.parse("2026-12-22T00:59:37Z");

  private final StatusChangeLog changes = new StatusChangeLog();

  /// Returns the responses of the servers `up`. The first one is primary if there is a term.
  private static ClusterStatus responses(long term, Integer... up) {
    List<ServerStatus> rows = Arrays.stream(up).map(id -> row(id, id.equals(up[0]))).toList();
    Optional<String> primary = term == 0 ? Optional.empty() : Optional.of(up[0].toString());
    OkPayload.Status status =
        TestPayloads.status(rows, primary, term, 2, 1, false, Optional.empty(), Optional.empty());
    return new ClusterStatus(
        Arrays.stream(up).map(id -> new ClusterStatus.Response(member(id), status, "")).toList(),
        Set.of(),
        Set.of(),
        Set.of(),
        Optional.empty());
  }

  private static Member member(int id) {
    return new Member(new ServerId(id), "127.0.0.1", 1, 2, true, Optional.empty());
  }

  private static ServerStatus row(int id, boolean primary) {
    return new ServerStatus(
        Integer.toString(id),
        "127.0.0.1",
        1,
        2,
        primary ? "PRIMARY" : "BACKUP",
        1,
        true,
        1,
        1,
        1,
        true,
        0,
        0,
        "",
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  @Test
  void failuresElectionsAndRecoveriesAreReported() {
    assertEquals("", changes.update(responses(14, 2, 1, 3), START));
    assertEquals("", changes.update(responses(14, 2, 1, 3), START.plusSeconds(1)));
    assertEquals(
        "\n00:59:39 server 2 is gone; server 1 elected, term 15\n",
        changes.update(responses(15, 1, 3), START.plusSeconds(2)));
    assertEquals(
        """

        00:59:39 server 2 is gone; server 1 elected, term 15
        00:59:41 server 2 is back
        """,
        changes.update(responses(15, 1, 2, 3), START.plusSeconds(4)));
  }

  @Test
  void timeWithoutPrimaryIsReported() {
    changes.update(responses(14, 2, 1, 3), START);
    changes.update(responses(0, 1), START.plusSeconds(1));
    assertEquals(
        """

        00:59:38 server 2 is gone; server 3 is gone
        00:59:42 server 3 is back; server 1 elected, term 15, after 4 s without a primary
        """,
        changes.update(responses(15, 1, 3), START.plusSeconds(5)));
  }
}
