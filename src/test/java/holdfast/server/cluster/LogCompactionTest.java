package holdfast.server.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.replication.Replica;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreSettings;
import holdfast.wire.CommandCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compaction runs in a transaction that may be rolled back.
final class LogCompactionTest {
  private static final ServerId SELF = new ServerId(1);

  /// More rows than three deletions remove.
  private static final int ENTRIES = 900;

  private static final long KEEP_BYTES = 64;

  @TempDir Path temp;

  private SqliteStore store;
  private Replica replica;
  private LogCompaction compaction;
  private long nanos;
  private long appliedByAll = Long.MAX_VALUE;

  @BeforeEach
  void openAStoreWithManyLogEntries() throws Exception {
    CommandCodec codec = new CommandCodec();
    store =
        SqliteStore.open(
            temp.resolve("data"),
            StoreSettings.defaults().settling(Duration.ofHours(1)),
            codec,
            codec);
    for (int index = 1; index <= ENTRIES; index++) {
      store.beginStep(true);
      store.saveHardState(new HardState(1, Optional.of(SELF)));
      store.append(List.of(new LogEntry(index, 1, CommandCodec.noop())));
      store.setApplied(index, index, new byte[32]);
      store.endStep();
      store.commit();
    }
    replica = replica();
    compaction = compaction(KEEP_BYTES);
  }

  private LogCompaction compaction(long keepBytes) {
    return new LogCompaction(store, keepBytes, () -> appliedByAll, () -> nanos);
  }

  private Replica replica() {
    CommandCodec codec = new CommandCodec();
    Member self = new Member(SELF, "localhost", 1, 2, true, Optional.empty());
    return new Replica(
        SELF,
        ReplicaSettings.defaults(),
        store.storedLog(new Membership(0, List.of(self))),
        store,
        codec,
        CommandCodec.noop(),
        new SplittableRandom(1));
  }

  @AfterEach
  void close() {
    store.close();
  }

  /// A pass in a transaction of its own, in time.
  private void step() {
    nanos += LogCompaction.OLD_PAUSE_NANOS;
    store.beginStep(false);
    compaction.run(replica, store.appliedIndex());
    store.endStep();
  }

  /// Looks for old entries, then runs a pass.
  private void check() {
    nanos += LogCompaction.AGE_CHECK_NANOS;
    compaction.onTime(nanos, replica, store.appliedIndex());
    step();
    store.commit();
  }

  @Test
  void entriesRestoredByARollbackAreDeletedAgain() {
    step();
    long first = replica.compacted().index();
    step();
    long second = replica.compacted().index();
    assertTrue(0 < first && first < second, first + " and " + second);
    // As on a full disk.
    store.rollback();
    step();
    assertEquals(second, replica.compacted().index());
    for (int i = 0; i < 5; i++) {
      step();
    }
    store.commit();
    assertTrue(replica.compacted().index() > second);
    assertTrue(store.logBytes() <= 2 * KEEP_BYTES, "left " + store.logBytes());
  }

  /// Ten entries, each in a row of its own, of which the first five are too old.
  private void tenEntriesOfWhichFiveAreOld(int bytes) {
    for (int i = 0; i < 5; i++) {
      step();
      store.commit();
    }
    long begun = 1_000_000;
    for (int i = 1; i <= 10; i++) {
      append(ENTRIES + i, begun + i * LogCompaction.AGE_MS_MAX / 10, bytes);
    }
    replica = replica();
    store.beginStep(false);
    store.chat().setTime(begun + LogCompaction.AGE_MS_MAX * 3 / 2);
    store.endStep();
    store.commit();
    compaction = compaction(1 << 30);
  }

  @Test
  void oldEntriesThatEveryMemberHasAppliedAreDeletedFromAShortLog() {
    tenEntriesOfWhichFiveAreOld(0);
    for (int i = 0; i < 3; i++) {
      check();
    }
    assertEquals(ENTRIES + 5, replica.compacted().index());
  }

  @Test
  void oldEntriesAreKeptForAMemberThatLacksThem() {
    tenEntriesOfWhichFiveAreOld(0);
    appliedByAll = ENTRIES + 2;
    for (int i = 0; i < 3; i++) {
      check();
    }
    assertEquals(ENTRIES + 2, replica.compacted().index());
    appliedByAll = ENTRIES + 10;
    check();
    assertEquals(ENTRIES + 5, replica.compacted().index());
  }

  @Test
  void aPassDeletesALimitedNumberOfBytesAndTheNextFollowsByItself() {
    int bytes = (int) LogCompaction.PASS_BYTES / 2;
    tenEntriesOfWhichFiveAreOld(bytes);
    List<Long> deleted = new ArrayList<>();
    long before = store.logBytes();
    check();
    deleted.add(before - store.logBytes());
    for (int i = 0; i < 5 && replica.compacted().index() < ENTRIES + 5; i++) {
      assertFalse(compaction.isDue());
      nanos += LogCompaction.OLD_PAUSE_NANOS;
      assertTrue(compaction.isDue());
      before = store.logBytes();
      step();
      deleted.add(before - store.logBytes());
    }
    assertEquals(ENTRIES + 5, replica.compacted().index());
    assertTrue(
        deleted.stream().allMatch(d -> d > 0 && d <= LogCompaction.PASS_BYTES), "" + deleted);
  }

  @Test
  void aLowerLimitDeletesTheRestOfTheLogInSmallPasses() {
    int bytes = (int) LogCompaction.PASS_BYTES / 2;
    tenEntriesOfWhichFiveAreOld(bytes);
    compaction = compaction(3L * bytes);
    for (int i = 0; i < 10 && store.logBytes() > 4L * bytes; i++) {
      long before = store.logBytes();
      step();
      store.commit();
      assertTrue(before - store.logBytes() <= LogCompaction.PASS_BYTES);
    }
    assertTrue(store.logBytes() <= 4L * bytes, "left " + store.logBytes());
  }

  @Test
  void aFastGrowingLogIsDeletedFaster() {
    int bytes = 2 * (int) LogCompaction.PASS_BYTES;
    tenEntriesOfWhichFiveAreOld(bytes);
    compaction = compaction(3L * bytes);
    long index = store.lastIndex();
    for (int i = 1; i <= 20; i++) {
      append(index + i, 2_000_000, bytes);
      replica = replica();
      store.beginStep(false);
      compaction.run(replica, store.appliedIndex());
      store.endStep();
      store.commit();
    }
    assertTrue(store.logBytes() <= 5L * bytes, "left " + store.logBytes());
  }

  /// Appends an entry with a time, of at least `bytes`.
  private void append(long index, long time, int bytes) {
    store.beginStep(true);
    byte[] command = CommandCodec.stamp(CommandCodec.body(new Command.Seen(0, List.of())), time);
    byte[] padded = Arrays.copyOf(command, Math.max(command.length, bytes));
    Arrays.fill(padded, command.length, padded.length, (byte) ' ');
    store.append(List.of(new LogEntry(index, 1, padded)));
    store.setApplied(index, index, new byte[32]);
    store.endStep();
    store.commit();
  }

  @Test
  void uncommittedEntriesAreKept() {
    long index = ENTRIES + 1;
    store.beginStep(true);
    store.append(List.of(new LogEntry(index, 1, new byte[(int) KEEP_BYTES])));
    store.setApplied(index, index, new byte[32]);
    store.endStep();
    for (int i = 0; i < 5; i++) {
      step();
    }
    long start = replica.compacted().index();
    assertTrue(0 < start && start <= ENTRIES, "compacted to " + start);
    assertEquals(index, store.read(index, 1, 1).getFirst().index());
  }
}
