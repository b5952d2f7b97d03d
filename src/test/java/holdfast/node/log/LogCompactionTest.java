package holdfast.node.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.dedup.DedupFreeze;
import holdfast.chat.model.ChatLimits;
import holdfast.replication.Replica;
import holdfast.replication.ReplicaSettings;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreFixture;
import holdfast.storage.StoreSettings;
import holdfast.wire.CommandCodec;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests which log files are deleted, and when.
final class LogCompactionTest {
  private static final ServerId SELF = new ServerId(1);
  private static final long START = 1_000_000;

  @TempDir Path temp;

  private SqliteStore store;
  private Replica replica;
  private LogCompaction compaction;
  private long nanos;
  private long appliedByAll = Long.MAX_VALUE;
  private long heldByVoters = Long.MAX_VALUE;

  /// Writes ten entries, each in a separate file.
  @BeforeEach
  void open() throws Exception {
    CommandCodec codec = new CommandCodec();
    store = SqliteStore.open(temp.resolve("data"), new StoreSettings(64, 0), codec, codec);
    StoreFixture.save(store, new HardState(1, Optional.of(SELF)));
    for (int index = 1; index <= 10; index++) {
      apply(index, START + index * LogCompaction.AGE_MS_MAX / 10);
      store.commit();
    }
    replica = replica();
    compaction = compaction(1 << 30);
  }

  private LogCompaction compaction(long keepBytes) {
    return new LogCompaction(store, keepBytes, () -> appliedByAll, () -> heldByVoters, () -> nanos);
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

  private void apply(long index, long time) {
    byte[] command = CommandCodec.stamp(CommandCodec.body(new Command.Seen(0, List.of())), time);
    StoreFixture.append(store, List.of(new LogEntry(index, 1, command)));
    store.begin();
    store.setApplied(index, index, new byte[32]);
  }

  private void makeFiveOld() {
    store.begin();
    store.chat().setTime(START + LogCompaction.AGE_MS_MAX * 3 / 2);
    store.commit();
  }

  /// Runs the next check, and returns the start of the log.
  private long check() {
    nanos += LogCompaction.AGE_CHECK_NANOS;
    compaction.onTime(nanos, replica);
    compaction.run(replica);
    return replica.compactedPosition().index();
  }

  @Test
  void oldEntriesThatEveryMemberHasAppliedAreDeletedFromAShortLog() {
    assertEquals(0, check());
    makeFiveOld();
    assertEquals(5, check());
  }

  /// Jumps to `time`, when the cluster has not run since `START`.
  private void jumpTo(long time) {
    store.begin();
    store.chat().setTime(time);
    store.chat().setDedupFreeze(new DedupFreeze(0, START, time + ChatLimits.DAY_MS));
    store.commit();
  }

  @Test
  void entriesThatAgedInAnOutageAreKeptForAMemberThatLacksThem() {
    jumpTo(START + LogCompaction.AGE_MS_MAX * 3 / 2);
    appliedByAll = 2;
    assertEquals(2, check());
    appliedByAll = 10;
    assertEquals(5, check());
  }

  @Test
  void aRestartDoesNotRenewTheGracePeriodOfAnAbsentMember() {
    makeFiveOld();
    appliedByAll = 2;
    assertEquals(5, check());
  }

  @Test
  void erasureIsOverdueWhileEntriesOfOverFourDaysAreKeptForAMember() {
    appliedByAll = 2;
    jumpTo(START + LogCompaction.ERASURE_MS);
    check();
    check();
    assertFalse(compaction.isErasureOverdue());
    jumpTo(START + 2 * LogCompaction.ERASURE_MS);
    check();
    assertFalse(compaction.isErasureOverdue());
    check();
    assertTrue(compaction.isErasureOverdue());
    appliedByAll = 10;
    check();
    assertFalse(compaction.isErasureOverdue());
  }

  /// Only whole files are deleted, so such a log stays slightly longer than its limit.
  @Test
  void oldEntriesAreDeletedFromALogThatHasReachedItsLimit() {
    long keepBytes = store.logBytes() * 3 / 4;
    compaction = compaction(keepBytes);
    assertEquals(2, check());
    assertTrue(store.logBytes() > keepBytes);
    makeFiveOld();
    assertEquals(5, check());
  }

  @Test
  void overlongLogRetainsItsLimitAndTheEntriesThatAVoterNeeds() {
    compaction = compaction(store.logBytes() * 9 / 20);
    heldByVoters = 3;
    assertEquals(3, check());
    heldByVoters = 10;
    assertEquals(5, check());
  }

  @Test
  void corruptFileOfAppliedEntriesIsDeleted() throws Exception {
    Files.write(temp.resolve("data/log/0000000002"), new byte[9_000]);
    assertEquals(1, check());
  }

  @Test
  void entriesThatARollbackWouldNeedAreKept() {
    apply(11, START + LogCompaction.AGE_MS_MAX);
    apply(12, START + LogCompaction.AGE_MS_MAX);
    replica = replica();
    compaction = compaction(1);
    assertEquals(10, check());
  }
}
