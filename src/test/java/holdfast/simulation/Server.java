package holdfast.simulation;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.HandshakeFrame.Versions;
import holdfast.wire.peer.PeerIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// A simulated machine: a disk and a clock, which survive restarts, and at most one running
/// process. A lost disk is replaced with an empty one that has a new member key.
final class Server {
  /// The version of commands to which servers are upgraded. Raising it migrates the schema.
  static final int NEXT_VERSION = CommandCodec.VERSION;

  private final World world;
  private final ServerId id;
  private Membership configured;
  private final List<Disk> lost = new ArrayList<>();
  private Disk disk;

  /// The disk that an older copy has replaced, if any.
  private Optional<Disk> beforeRollback = Optional.empty();

  private long clockAheadMs;
  private Optional<ServerProcess> process = Optional.empty();
  private long slowUs;

  /// The value of the monotonic clock at `clockSinceUs`, when its speed last changed.
  private long clockNanos;

  private long clockSinceUs;

  /// The factor by which the monotonic clock runs slow.
  private double clockStretch = 1;

  private boolean diskFull;
  private boolean opening;

  /// The disk space available for snapshots and the log together.
  private long spaceBytes = Long.MAX_VALUE;

  /// The newest command version that the installed program can read.
  private int commandVersion;

  /// @param configured the members in its configuration file
  Server(World world, ServerId id, Membership configured, long clockAheadMs) {
    this.world = world;
    this.id = id;
    this.configured = configured;
    this.clockAheadMs = clockAheadMs;
    this.disk = world.newDisk(newKey(), this);
    this.commandVersion = world.plan().upgrades() ? NEXT_VERSION - 1 : NEXT_VERSION;
  }

  int commandVersion() {
    return commandVersion;
  }

  /// Returns the command versions that it announces.
  Versions commandVersions() {
    return PeerIdentity.commandsFor(disk.chat().commandVersion(), commandVersion);
  }

  /// Installs the next version, which takes effect at the next start.
  void upgrade() {
    commandVersion = NEXT_VERSION;
  }

  private String newKey() {
    return "key-" + id + "-" + lost.size();
  }

  Membership configured() {
    return configured;
  }

  /// Replaces the configuration file, which takes effect at the next start.
  void configure(Membership file) {
    configured = file;
  }

  /// Replaces the disk with an empty one.
  void loseDisk() {
    lost.add(disk);
    disk = world.newDisk(newKey(), this);
  }

  /// Replaces the disk with one that is restored from its current state, for a new cluster.
  void restoreDisk() {
    Disk before = disk;
    loseDisk();
    disk.restore(before);
  }

  /// Replaces the disk with an older copy of it.
  void rollBack(Disk copy) {
    beforeRollback = Optional.of(disk);
    disk = copy;
  }

  boolean wasRolledBack() {
    return beforeRollback.isPresent();
  }

  /// Releases resources at the end of the run.
  void discard() {
    lost.forEach(Disk::discard);
    disk.discard();
  }

  boolean hasLostDisk() {
    return !lost.isEmpty();
  }

  /// Returns whether the entry is durable on the current disk, or was durable on an earlier one.
  boolean heldDurably(LogPosition position) {
    return disk.holdsDurably(position)
        || Stream.concat(lost.stream(), beforeRollback.stream())
            .anyMatch(before -> before.holdsDurably(position));
  }

  ServerId id() {
    return id;
  }

  Disk disk() {
    return disk;
  }

  /// Returns how far the wall clock is ahead of the true time.
  long clockAheadMs() {
    return clockAheadMs;
  }

  void setClockAheadMs(long ms) {
    clockAheadMs = ms;
  }

  /// Returns whether the server is still opening its data, so that only its peer port responds.
  boolean isOpening() {
    return opening;
  }

  void setOpening(boolean now) {
    opening = now;
  }

  boolean isDiskFull() {
    return diskFull;
  }

  void setDiskFull(boolean full) {
    diskFull = full;
  }

  long spaceBytes() {
    return spaceBytes;
  }

  void setSpaceBytes(long bytes) {
    spaceBytes = bytes;
  }

  Optional<ServerProcess> process() {
    return process;
  }

  void runs(ServerProcess started) {
    opening = false;
    process = Optional.of(started);
  }

  void stopped() {
    process = Optional.empty();
    upgrade();
  }

  /// Returns the extra latency of each fsync.
  long slowUs() {
    return slowUs;
  }

  void setSlowUs(long us) {
    slowUs = us;
  }

  /// Returns the monotonic clock, like `System.nanoTime`.
  long nanos() {
    return clockNanos + (long) ((world.scheduler().now() - clockSinceUs) * 1_000 / clockStretch);
  }

  /// Returns the virtual time in which the monotonic clock advances by `nanos`.
  long untilUs(long nanos) {
    return 1 + (long) (nanos * clockStretch / 1_000);
  }

  void setClockStretch(double stretch) {
    clockNanos = nanos();
    clockSinceUs = world.scheduler().now();
    clockStretch = stretch;
  }
}
