package holdfast.simulation;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.SnapshotPart;
import holdfast.simulation.Disk.Snapshot;
import holdfast.storage.snapshot.SnapshotCursor;
import holdfast.storage.snapshot.SnapshotStore;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.Schema;
import holdfast.util.Check;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// Snapshot transfers for an in-memory disk. Parts carry only a cursor and filler bytes. The last
/// part carries the name under which the receiver looks up the content. The ids in cursors are log
/// indexes.
final class SnapshotTransfers implements SnapshotStore {
  /// The disk space that incoming snapshots leave free for the log.
  static final long RESERVE_BYTES = 400_000;

  private static final long PART_BYTES = 50_000;

  /// The number of log entries that one part covers.
  private static final long PART_ENTRIES = 12;

  /// The filler that replaces the rows in all parts except the last.
  private static final byte[] ROWS = new byte[(int) PART_BYTES / 4];

  private final World world;
  private final Server server;
  private final Disk disk;

  /// The parts received so far, oldest first.
  private final List<SnapshotPart> arrived = new ArrayList<>();

  private boolean ready;

  SnapshotTransfers(World world, Server server, Disk disk) {
    this.world = world;
    this.server = server;
    this.disk = disk;
  }

  // ---- sending

  @Override
  public Source source(long term, boolean withLog) {
    return new Source() {
      private Optional<LogPosition> position = Optional.empty();

      @Override
      public Optional<SnapshotPart> next(String reached, boolean continues, long bytes) {
        SnapshotCursor cursor = continues ? SnapshotCursor.parse(reached) : SnapshotCursor.START;
        long applied = disk.appliedIndex();
        if (applied < cursor.readIndex()) {
          return Optional.empty();
        }
        long upTo = Math.min(applied, cursor.id() + PART_ENTRIES);
        boolean last = upTo == applied;
        byte[] rows = ROWS;
        if (last) {
          Snapshot snapshot = disk.snapshot("snapshot-" + world.snapshots().size(), withLog);
          world.snapshots().put(snapshot.name(), snapshot);
          position = Optional.of(snapshot.position());
          rows = snapshot.name().getBytes(StandardCharsets.UTF_8);
        }
        String digest = HexFormat.of().formatHex(disk.runningDigest());
        int schema = Schema.MAIN.version();
        return Optional.of(
            new SnapshotPart(
                reached,
                new SnapshotCursor(
                        disk.memberKey(), term, schema, 0, upTo, applied, digest, withLog, 0, 0)
                    .toString(),
                cursor.equals(SnapshotCursor.START) ? schema : 0,
                last,
                PART_BYTES,
                rows));
      }

      @Override
      public Optional<LogPosition> position() {
        return position;
      }

      @Override
      public void close() {}
    };
  }

  // ---- receiving

  @Override
  public String reached() {
    return arrived.isEmpty() ? "" : arrived.getLast().to();
  }

  @Override
  public boolean add(SnapshotPart part) {
    Check.that(part.from().equals(reached()), "a part is out of sequence");
    if (part.schema() > 0) {
      arrived.clear();
    }
    requireRoom(PART_BYTES);
    arrived.add(part);
    return part.last();
  }

  /// Checks that all parts came from servers with the same history.
  @Override
  public LogPosition prepare(Optional<String> clusterId) {
    Snapshot snapshot = arriving();
    for (SnapshotPart part : arrived) {
      SnapshotCursor read = SnapshotCursor.parse(part.to());
      world.invariants().copied(server, snapshot, read.readIndex(), read.digest());
    }
    return snapshot.position();
  }

  private Snapshot arriving() {
    return world.snapshots().get(new String(arrived.getLast().rows(), StandardCharsets.UTF_8));
  }

  @Override
  public void installAtNextStart() {
    ready = true;
  }

  @Override
  public void drop() {
    arrived.clear();
  }

  @Override
  public void pause() {}

  // ---- disk space

  /// Returns the disk space that the received parts use.
  long bytes() {
    return arrived.size() * PART_BYTES;
  }

  private void requireRoom(long more) {
    if (server.spaceBytes() - bytes() - more < RESERVE_BYTES) {
      throw new DiskFullException("no room for a snapshot on server " + server.id(), null);
    }
  }

  @Override
  public void releaseSpace() {
    if (!arrived.isEmpty()) {
      try {
        requireRoom(0);
      } catch (DiskFullException e) {
        arrived.clear();
        throw e;
      }
    }
  }

  // ---- called by the disk

  /// Deletes the received parts at startup if disk space is low.
  void tidy() {
    if (server.spaceBytes() - bytes() < (ready ? RESERVE_BYTES / 2 : RESERVE_BYTES)) {
      arrived.clear();
      ready = false;
    }
  }

  /// Returns the snapshot that the next start will install.
  Optional<Snapshot> ready() {
    return ready ? Optional.of(arriving()) : Optional.empty();
  }

  /// Removes and returns the snapshot that is ready to be installed.
  Snapshot takeReady() {
    Snapshot snapshot = ready().orElseThrow();
    arrived.clear();
    ready = false;
    return snapshot;
  }

  /// Simulates a crash. A complete snapshot is synced, but an incomplete one may lose its last
  /// parts.
  void crash(RandomGenerator random) {
    if (!ready && random.nextInt(4) == 0) {
      arrived.subList(random.nextInt(arrived.size() + 1), arrived.size()).clear();
    }
  }
}
