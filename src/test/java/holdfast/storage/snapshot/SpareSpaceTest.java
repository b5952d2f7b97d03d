package holdfast.storage.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.log.SnapshotPart;
import holdfast.storage.RandomChat;
import holdfast.storage.SnapshotTransfer;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreFixture;
import holdfast.storage.StoreSettings;
import holdfast.storage.chat.ChatModel;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.SpareSpace;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.Directories;
import holdfast.wire.CommandCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Snapshots never use the disk space that is reserved for the log.
final class SpareSpaceTest {
  @TempDir Path temp;

  private StoreFixture source() {
    StoreFixture fixture = new StoreFixture(temp, new StoreSettings(32, 1 << 20));
    RandomChat chat = new RandomChat(new SplittableRandom(11), new ChatModel());
    for (int i = 0; i < 40; i++) {
      fixture.write(Stream.generate(chat::next).limit(100).toList());
    }
    return fixture;
  }

  private static void setSpareSpace(SqliteStore store, long bytes) {
    store.snapshots().space.measureWith(() -> SpareSpace.RESERVE_BYTES + bytes);
  }

  private List<String> filesOnTheSide() throws IOException {
    try (Stream<Path> files = Files.list(temp)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.matches("(snapshot-|backup-).*"))
          .toList();
    }
  }

  @Test
  void aSnapshotThatWouldTakeTheReserveIsNotReceived() throws Exception {
    try (StoreFixture source = source()) {
      Snapshots snapshots = source.store.snapshots();
      SnapshotPart first = SnapshotTransfer.snapshotOf(source.store).getFirst();
      setSpareSpace(source.store, 100_000);
      DiskFullException full = assertThrows(DiskFullException.class, () -> snapshots.add(first));
      assertTrue(full.getMessage().contains("it needs 1 MiB more"), full::getMessage);
    }
  }

  @Test
  void anIncomingSnapshotIsDeletedWhenSpaceRunsLow() throws Exception {
    try (StoreFixture source = source()) {
      Snapshots snapshots = source.store.snapshots();
      snapshots.tableBytes = 1_000;
      List<SnapshotPart> parts = SnapshotTransfer.snapshotOf(source.store);
      snapshots.add(parts.getFirst());
      snapshots.releaseSpace();
      assertEquals(parts.getFirst().to(), snapshots.reached());
      setSpareSpace(source.store, -1);
      assertThrows(DiskFullException.class, snapshots::releaseSpace);
      assertEquals(List.of(), filesOnTheSide());
      assertEquals("", snapshots.reached());
      snapshots.releaseSpace();
    }
  }

  /// A small tail stays in memory.
  @Test
  void aLargeTailIsDeletedWhenSpaceRunsLow() throws Exception {
    SpareSpace room = new SpareSpace(temp);
    try (SnapshotTail tail = new SnapshotTail(temp, room)) {
      byte[] chunk = new byte[1 << 20];
      while (!tail.isOnDisk()) {
        chunk[0]++;
        tail.add(chunk.clone());
      }
      tail.add(new byte[] {77});
      assertEquals(SnapshotTail.MEMORY_BYTES_MAX / chunk.length + 2, tail.size());
      for (int i = 0; i < tail.size() - 1; i++) {
        assertEquals(i + 1, tail.chunk(i)[0]);
      }
      assertEquals(77, tail.chunk(tail.size() - 1)[0]);
      assertEquals(List.of(), filesOnTheSide(), "the file is unlinked");
      room.measureWith(() -> SpareSpace.RESERVE_BYTES);
      assertThrows(DiskFullException.class, () -> tail.add(chunk));
    }
  }

  /// The leftovers may have filled the disk, so nothing may be written before they are gone.
  @Test
  void startupDeletesLeftoverCopiesFirst() throws Exception {
    source().close();
    Directories.deleteRecursively(temp.resolve(DataDirectory.LOG));
    Files.writeString(temp.resolve("snapshot-tail-7"), "left over");
    CommandCodec codec = new CommandCodec();
    assertThrows(
        StoreException.class,
        () -> SqliteStore.open(temp, StoreSettings.defaults(), codec, codec).close());
    assertEquals(List.of(), filesOnTheSide());
  }
}
