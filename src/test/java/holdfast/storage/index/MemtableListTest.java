package holdfast.storage.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.timeout;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import holdfast.chat.model.ConversationId;
import holdfast.storage.index.Memtable.MemtableRow;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The rows between the main file and the index, and the threads that wait for them.
final class MemtableListTest {
  private static final ConversationId TALK = ConversationId.direct(1, 2);
  private static final int MAX = 16;

  private final MemtableList memtableList = new MemtableList(MAX * Memtable.FIRST_WEIGHT);
  private long last;

  /// Adds this many messages, each of another account.
  private void add(int count, boolean durable) {
    List<MemtableRow> rows = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      last++;
      rows.add(new MemtableRow.Sent(100 + last, TALK, last, last));
    }
    memtableList.add(rows);
    if (durable) {
      memtableList.durable(memtableList.rowsEver());
    }
  }

  /// A thread that waits for space; returns once it waits.
  private Thread waiting() {
    Thread writer = new Thread(memtableList::awaitRoom);
    writer.start();
    while (writer.getState() != Thread.State.WAITING) {
      assertTrue(writer.isAlive(), "it did not wait");
      Thread.onSpinWait();
    }
    return writer;
  }

  @Test
  void theWriterWaitsAtTheLimitUntilATableIsMerged() throws InterruptedException {
    add(MAX - 1, true);
    memtableList.awaitRoom();
    add(1, true);
    Thread writer = waiting();
    assertEquals(MAX * Memtable.FIRST_WEIGHT, memtableList.weight());
    memtableList.merged();
    writer.join();
    assertEquals(Memtable.FIRST_WEIGHT, memtableList.weight());
  }

  @Test
  void furtherRowsOfAnAccountInAConversationWeighLess() {
    int table = MAX / 4 * Memtable.FIRST_WEIGHT;
    List<MemtableRow> rows = new ArrayList<>();
    for (int seq = 1; seq <= table - Memtable.FIRST_WEIGHT; seq++) {
      rows.add(new MemtableRow.Sent(100 + seq, TALK, seq, 1));
    }
    memtableList.add(rows);
    assertEquals(table - 1, memtableList.weight());
    assertEquals(1, memtableList.tables().size());
    memtableList.add(List.of(new MemtableRow.Read(200, TALK, 3, 1)));
    assertEquals(table, memtableList.weight());
    assertEquals(2, memtableList.tables().size());
    assertEquals(
        OptionalLong.of(table - Memtable.FIRST_WEIGHT),
        Memtable.readSeq(memtableList.tables(), 1, TALK));
  }

  @Test
  void onlyDurableRowsAreMerged() throws InterruptedException {
    add(MAX / 2, false);
    add(MAX / 2, false);
    assertEquals(Optional.empty(), memtableList.awaitFull(0, true));
    memtableList.durable(MAX / 2 - 1);
    assertEquals(Optional.empty(), memtableList.awaitFull(0, true));
    memtableList.durable(MAX / 2);
    Memtable full = memtableList.awaitFull(0, true).orElseThrow();
    assertEquals(MAX / 2, full.size());
    memtableList.merged();
    assertEquals(Optional.empty(), memtableList.awaitFull(0, true));
    memtableList.durable(MAX);
    assertEquals(100 + last, memtableList.awaitFull(0, true).orElseThrow().lastId());
  }

  @Test
  void aFailedMergeFailsTheWriterInsteadOfBlockingIt() {
    add(MAX, true);
    DiskFullException full = new DiskFullException("full", new SQLException());
    memtableList.failed(full);
    assertSame(full, assertThrows(DiskFullException.class, memtableList::awaitRoom));
    memtableList.merged();
    memtableList.awaitRoom();
  }

  @Test
  void aTableStaysVisibleUntilItIsMergedAndToEarlierReaders() {
    add(5, true);
    add(2, true);
    List<Memtable> before = memtableList.tables();
    assertEquals(7, Memtable.newestRun(before, TALK).orElseThrow().lastSeq());
    assertEquals(OptionalLong.of(103), Memtable.idOf(before, TALK, 3));
    memtableList.merged();
    assertEquals(OptionalLong.empty(), Memtable.idOf(memtableList.tables(), TALK, 3));
    assertEquals(OptionalLong.of(106), Memtable.idOf(memtableList.tables(), TALK, 6));
    assertEquals(OptionalLong.of(103), Memtable.idOf(before, TALK, 3));
    assertEquals(OptionalLong.of(7), Memtable.readSeq(before, 7, TALK));
    assertEquals(OptionalLong.empty(), Memtable.readSeq(before, 8, TALK));
  }

  @Test
  void pausesEndWhenATableOrTheNextOneIsFull() {
    int table = MAX / 4;
    assertTrue(memtableList.restUnlessFull(1));
    add(table, false);
    assertTrue(memtableList.restUnlessFull(1), "not on disk");
    memtableList.durable(memtableList.rowsEver());
    assertFalse(memtableList.restUnlessFull(Long.MAX_VALUE));
    assertTrue(memtableList.restUnlessCrowded(1));
    add(table, false);
    assertTrue(memtableList.restUnlessCrowded(1), "the second is not on disk");
    memtableList.durable(memtableList.rowsEver());
    assertFalse(memtableList.restUnlessCrowded(Long.MAX_VALUE));
    memtableList.merged();
    assertTrue(memtableList.restUnlessCrowded(1));
  }

  @Test
  void thereAreNoPausesWithoutSpace() {
    add(MAX, true);
    assertEquals(2, memtableList.tables().size());
    assertFalse(memtableList.restUnlessCrowded(Long.MAX_VALUE));
  }

  @Test
  void anInterruptedThreadDoesNotPause() {
    Thread.currentThread().interrupt();
    assertFalse(memtableList.restUnlessFull(Long.MAX_VALUE));
    assertTrue(Thread.interrupted());
  }

  /// The maximum time to wait for another thread.
  private static final int PATIENCE_MS = 30_000;

  /// Makes the indexer find nothing to do.
  private final SearchIndexer idle = mock(SearchIndexer.class);

  private final RequestBackfill nothingMissing = mock(RequestBackfill.class);

  @BeforeEach
  void markEverythingSearchable() {
    when(nothingMissing.restNanos()).thenReturn(Long.MAX_VALUE);
  }

  @Test
  void theMergeIsRetriedWhileTheDiskIsFull() throws InterruptedException {
    // A single file cannot be given a full disk.
    IndexFile index = mock(IndexFile.class);
    DiskFullException full = new DiskFullException("full", new SQLException());
    doThrow(full).doNothing().when(index).merge(any(Memtable.class), anyLong(), any());
    add(MAX, true);
    try (MemtableFlusher flusher = new MemtableFlusher(index, memtableList, idle, nothingMissing)) {
      flusher.start();
      assertTrue(flusher.isAlive());
      // The writer waits until the first attempt has failed, and then gets the exception.
      assertSame(full, assertThrows(DiskFullException.class, memtableList::awaitRoom));
      while (memtableList.weight() > 0) {
        Thread.onSpinWait();
      }
      memtableList.awaitRoom();
    }
  }

  @Test
  void afterAFullDiskMergingAndIndexingContinue() {
    IndexFile index = mock(IndexFile.class);
    DiskFullException full = new DiskFullException("full", new SQLException());
    doThrow(full).doNothing().when(idle).step();
    try (MemtableFlusher flusher = new MemtableFlusher(index, memtableList, idle, nothingMissing)) {
      flusher.start();
      verify(idle, timeout(PATIENCE_MS).atLeast(2)).step();
      add(MAX, true);
      while (memtableList.weight() > 0) {
        Thread.onSpinWait();
      }
      assertTrue(flusher.isAlive());
    }
  }

  @Test
  void aDamagedIndexEndsMergingForGood() {
    IndexFile index = mock(IndexFile.class);
    DiskFailedException broken = new DiskFailedException("broken", new SQLException());
    doThrow(broken).when(index).merge(any(Memtable.class), anyLong(), any());
    when(index.file()).thenReturn(Path.of("index.db"));
    add(MAX, true);
    try (MemtableFlusher flusher = new MemtableFlusher(index, memtableList, idle, nothingMissing)) {
      flusher.start();
      assertSame(broken, assertThrows(DiskFailedException.class, memtableList::awaitRoom));
      while (flusher.isAlive()) {
        Thread.onSpinWait();
      }
    }
    assertThrows(DiskFailedException.class, memtableList::awaitRoom);
  }
}
