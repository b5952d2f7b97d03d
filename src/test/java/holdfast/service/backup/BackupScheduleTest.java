package holdfast.service.backup;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ServerStatus;
import holdfast.api.TestPayloads;
import holdfast.node.status.Condition;
import holdfast.replication.log.ServerId;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Server 1 is primary; all three make backups at 03:00 UTC.
final class BackupScheduleTest {
  private static final Optional<String> PRIMARY = Optional.of("1");
  private static final long YESTERDAY = at("2026-12-21T03:00:01Z");

  private static long at(String time) {
    return Instant.parse(time).toEpochMilli();
  }

  private static BackupSchedule of(int server) {
    return new BackupSchedule(new ServerId(server), 3, at("2026-12-01T00:00:00Z"));
  }

  private static ServerStatus row(int server, boolean up, Optional<Long> lastBackup) {
    return new ServerStatus(
        Integer.toString(server),
        "127.0.0.1",
        1,
        2,
        server == 1 ? "PRIMARY" : "BACKUP",
        1,
        up,
        1,
        1,
        1,
        true,
        0,
        0,
        "",
        Optional.of(TestPayloads.stats(0, 1, 1, lastBackup)),
        Optional.empty(),
        Optional.empty());
  }

  private static List<ServerStatus> allWith(long last) {
    Optional<Long> none = Optional.of(0L);
    return List.of(row(1, true, none), row(2, true, Optional.of(last)), row(3, true, none));
  }

  @Test
  void backupThatAnotherServerDatedInTheFutureDoesNotStopTheSchedule() {
    long now = at("2026-12-22T12:00:00Z");
    List<ServerStatus> servers = allWith(at("2027-06-01T03:00:00Z"));
    assertTrue(of(3).isOurTurn(now, YESTERDAY, PRIMARY, servers, List.of()));
    assertTrue(of(3).warning(now, YESTERDAY, servers).isPresent());
  }

  @Test
  void serverThatHasJustStartedWaitsBrieflyForTheOtherMembers() {
    long start = at("2026-12-22T12:00:00Z");
    BackupSchedule primary = new BackupSchedule(new ServerId(1), 3, start);
    Optional<Long> none = Optional.of(0L);
    List<ServerStatus> servers =
        List.of(row(1, true, none), row(2, false, none), row(3, false, none));
    assertFalse(primary.isOurTurn(start + 200, 0, PRIMARY, servers, List.of()));
    assertTrue(
        primary.isOurTurn(start + BackupSchedule.CONNECT_WAIT_MS, 0, PRIMARY, servers, List.of()));
  }

  @Test
  void firstNonPrimaryServerStartsAtTheConfiguredHour() {
    List<ServerStatus> servers = allWith(YESTERDAY);
    assertFalse(
        of(2).isOurTurn(at("2026-12-22T02:59:59Z"), YESTERDAY, PRIMARY, servers, List.of()));
    assertTrue(of(2).isOurTurn(at("2026-12-22T03:00:00Z"), YESTERDAY, PRIMARY, servers, List.of()));
    assertFalse(of(3).isOurTurn(at("2026-12-22T03:00:00Z"), 0, PRIMARY, servers, List.of()));
    assertFalse(of(1).isOurTurn(at("2026-12-22T03:00:00Z"), 0, PRIMARY, servers, List.of()));
  }

  @Test
  void otherServersTakeTheirTurnsWhileThereIsNoBackup() {
    List<ServerStatus> servers = allWith(YESTERDAY);
    assertTrue(of(3).isOurTurn(at("2026-12-22T05:00:00Z"), 0, PRIMARY, servers, List.of()));
    assertFalse(of(1).isOurTurn(at("2026-12-22T06:59:59Z"), 0, PRIMARY, servers, List.of()));
    assertTrue(of(1).isOurTurn(at("2026-12-22T07:00:00Z"), 0, PRIMARY, servers, List.of()));
    List<ServerStatus> done = allWith(at("2026-12-22T03:00:02Z"));
    assertFalse(of(3).isOurTurn(at("2026-12-22T05:00:00Z"), 0, PRIMARY, done, List.of()));
  }

  @Test
  void incompleteBackupIsRedoneAfterATurnOrWhenTheNextIsDue() {
    long started = at("2026-12-22T03:00:00Z");
    assertTrue(of(2).waitsForFiles(at("2026-12-22T04:59:59Z"), started));
    assertFalse(of(2).waitsForFiles(at("2026-12-22T05:00:00Z"), started));
    assertFalse(of(2).waitsForFiles(started, at("2026-12-22T02:30:00Z")));
  }

  @Test
  void serverWhoseRowsDifferComesLast() {
    List<ServerStatus> servers = allWith(YESTERDAY);
    List<ServerId> suspects = List.of(new ServerId(2));
    assertTrue(of(3).isOurTurn(at("2026-12-22T03:00:00Z"), 0, PRIMARY, servers, suspects));
    assertTrue(of(1).isOurTurn(at("2026-12-22T05:00:00Z"), 0, PRIMARY, servers, suspects));
    assertFalse(of(2).isOurTurn(at("2026-12-22T06:59:59Z"), 0, PRIMARY, servers, suspects));
  }

  @Test
  void primaryMakesTheBackupIfItIsAlone() {
    List<ServerStatus> servers =
        List.of(row(1, true, Optional.of(0L)), row(2, false, Optional.of(YESTERDAY)));
    assertTrue(of(1).isOurTurn(at("2026-12-22T03:00:00Z"), 0, PRIMARY, servers, List.of()));
    assertFalse(
        of(1).isOurTurn(at("2026-12-22T03:00:00Z"), 0, Optional.empty(), servers, List.of()));
  }

  @Test
  void statusWarnsWhenTheLastBackupIsOld() {
    List<ServerStatus> servers = allWith(YESTERDAY);
    assertEquals(Optional.empty(), of(1).warning(at("2026-12-22T05:00:00Z"), 0, servers));
    assertMentions(
        of(1).warning(at("2026-12-22T09:30:00Z"), 0, servers).map(Condition::text),
        "30 h",
        "03:00 UTC");
    assertMentions(
        of(1).warning(at("2026-12-22T09:30:00Z"), 0, allWith(0)).map(Condition::text),
        "no complete backup",
        "03:00 UTC");
  }
}
