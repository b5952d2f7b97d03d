package holdfast.service.backup;

import static holdfast.service.backup.BackupSchedule.DAY_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ServerStats;
import holdfast.replication.log.ServerId;
import holdfast.service.backup.BackupDirectory.Backup;
import holdfast.service.backup.BackupExpiry.Elsewhere;
import holdfast.service.backup.BackupExpiry.Stored;
import holdfast.storage.BackupFiles.Origin;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests which daily backups expire, in random histories of a cluster.
final class BackupExpiryTest {
  private static final String CLUSTER = "this";
  private static final long START = 20_000 * DAY_MS;

  private static BackupExpiry expiry(int keep) {
    return new BackupExpiry(CLUSTER, keep, new BackupSchedule(new ServerId(1), 0, 0));
  }

  private static Stored stored(String cluster, long time, boolean isComplete, boolean isReadable) {
    Backup backup = new Backup(Path.of(cluster + time), Instant.ofEpochMilli(time), isComplete);
    return new Stored(backup, isReadable, Optional.of(new Origin(cluster, true)));
  }

  private static Stored onDay(long day) {
    return stored(CLUSTER, START + day * DAY_MS, true, true);
  }

  @Test
  void aFullDiskLosesOneOutdatedBackupPerDayButNeverTheLast() {
    List<Stored> all = List.of(onDay(0), onDay(1), onDay(2));
    Elsewhere none = new Elsewhere(Set.of(), 0);
    assertEquals(List.of(), expiry(7).expired(all, none, START + 6 * DAY_MS, true));
    assertEquals(
        List.of(onDay(0).backup()), expiry(7).expired(all, none, START + 7 * DAY_MS, true));
    long later = START + 400 * DAY_MS;
    assertEquals(List.of(onDay(0).backup()), expiry(7).expired(all, none, later, true));
    assertEquals(List.of(), expiry(7).expired(all, none, later, false));
    assertEquals(List.of(), expiry(7).expired(List.of(onDay(2)), none, later, true));
  }

  @Test
  void backupsOfAServerThatIsDownDoNotDisplaceTheLastOneWithinReach() {
    Elsewhere down = new Elsewhere(Set.of(onDay(2).time(), onDay(3).time()), 0);
    assertEquals(
        List.of(onDay(0).backup()),
        expiry(2).expired(List.of(onDay(0), onDay(1)), down, onDay(4).time(), false));
  }

  @Test
  void backupsExpireEvenIfMoreAreKeptThanServersReport() {
    long now = onDay(100).time();
    Set<Long> reported =
        LongStream.range(0, ServerStats.BACKUPS_MAX)
            .mapToObj(age -> now - age * DAY_MS)
            .collect(Collectors.toSet());
    assertEquals(
        List.of(onDay(0).backup()),
        expiry(100).expired(List.of(onDay(0), onDay(1)), new Elsewhere(reported, now), now, false));
  }

  @Test
  void randomHistoriesKeepWhatMustStayAndNothingElse() {
    for (int seed = 0; seed < 300; seed++) {
      History history = new History(seed);
      for (int day = 0; day < 60; day++) {
        history.passDay();
      }
    }
  }

  /// Servers with a directory each. Clocks jump and return, turns pass, and disks fill up.
  private static final class History {
    private final int seed;
    private final Random random;
    private final int keep;
    private final List<List<Stored>> directories = new ArrayList<>();

    /// The unreadable backups, and the last ones of earlier clusters.
    private final List<Stored> exempt = new ArrayList<>();

    private long realTime = START;
    private long aheadMs;
    private int writer;

    History(int seed) {
      this.seed = seed;
      random = new Random(seed);
      keep = 1 + random.nextInt(8);
      for (int server = random.nextInt(3); server >= 0; server--) {
        List<Stored> directory = new ArrayList<>();
        long time = START - (100 + server * 10) * DAY_MS;
        if (random.nextBoolean()) {
          directory.add(stored("earlier", time, true, true));
          directory.add(stored("earlier", time + DAY_MS, true, true));
          exempt.add(directory.getLast());
        }
        if (random.nextInt(4) == 0) {
          directory.add(stored(CLUSTER, time + 2 * DAY_MS, true, false));
          exempt.add(directory.getLast());
        }
        directories.add(directory);
      }
    }

    private long now() {
      return realTime + aheadMs;
    }

    /// Returns the backups that can expire.
    private Stream<Stored> ordinary(List<Stored> directory) {
      return directory.stream()
          .filter(one -> !exempt.contains(one) && !BackupSchedule.isFuture(one.time(), now()));
    }

    private Stream<Long> completeTimes(List<Stored> directory) {
      return ordinary(directory)
          .filter(one -> one.backup().isComplete())
          .filter(one -> one.origin().orElseThrow().clusterId().equals(CLUSTER))
          .map(Stored::time);
    }

    private List<Stored> all() {
      return directories.stream().flatMap(List::stream).toList();
    }

    void passDay() {
      // The extra millisecond keeps the times distinct.
      realTime += DAY_MS + 1;
      switch (random.nextInt(15)) {
        case 0 -> aheadMs = random.nextLong(2, 400) * DAY_MS;
        case 1, 2 -> aheadMs = 0;
        case 3 -> realTime += random.nextLong(2, 30) * DAY_MS;
        case 4, 5 -> writer = random.nextInt(directories.size());
        default -> {}
      }
      boolean isFull = random.nextInt(6) == 0;
      if (!isFull) {
        directories.get(writer).add(stored(CLUSTER, now(), random.nextInt(8) > 0, true));
      }
      Optional<Long> newest = completeTimes(all()).max(Long::compare);
      for (int server = 0; server < directories.size(); server++) {
        prune(directories.get(server), isFull && server == writer);
      }
      String where = "seed %d at %d".formatted(seed, now());
      assertEquals(newest, completeTimes(all()).max(Long::compare), where);
      assertTrue(all().containsAll(exempt), where);
      for (Stored one : ordinary(all()).toList()) {
        assertTrue(completeTimes(all()).filter(time -> time > one.time()).count() < keep, where);
      }
    }

    private void prune(List<Stored> directory, boolean isSkipped) {
      Set<Long> remote =
          directories.stream()
              .flatMap(this::completeTimes)
              .filter(time -> completeTimes(directory).noneMatch(time::equals))
              .collect(Collectors.toSet());
      Elsewhere elsewhere = new Elsewhere(remote, remote.stream().max(Long::compare).orElse(0L));
      List<Backup> expired = expiry(keep).expired(directory, elsewhere, now(), isSkipped);
      String where = "seed %d at %d".formatted(seed, now());
      for (Backup backup : expired) {
        long time = backup.startTime().toEpochMilli();
        assertFalse(BackupSchedule.isFuture(time, now()), where);
        List<Long> newer =
            ordinary(all())
                .map(Stored::time)
                .filter(other -> other > time)
                .sorted(Comparator.naturalOrder())
                .toList();
        boolean isSuperseded =
            !backup.isComplete() && !newer.isEmpty() && newer.getFirst() / DAY_MS == time / DAY_MS;
        boolean makesRoom =
            isSkipped && expired.size() == 1 && now() / DAY_MS - time / DAY_MS >= keep;
        assertTrue(newer.size() >= keep || isSuperseded || makesRoom, where);
      }
      directory.removeIf(one -> expired.contains(one.backup()));
      assertEquals(List.of(), expiry(keep).expired(directory, elsewhere, now(), false), where);
    }
  }
}
