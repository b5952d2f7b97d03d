package holdfast.simulation;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.HandshakeFrame.Versions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A machine: a disk and a clock that stay, and the process that runs on it, or none. It may lose
/// the disk; then it has another, empty one with another key.
final class Server {
  /// The version of commands to which servers are upgraded. Raising it migrates the schema.
  static final int NEXT_VERSION = CommandCodec.VERSION;

  private final World world;
  private final ServerId id;
  private Membership configured;
  private final List<Disk> lost = new ArrayList<>();
  private Disk disk;
  private long clockAheadMs;
  private Optional<ServerProcess> process = Optional.empty();
  private long slowUs;

  /// What the monotonic clock showed at a time of the agenda's, from which on it runs as it does.
  private long clockNanos;

  private long clockSinceUs;

  /// How long its seconds are, compared with what they should be.
  private double clockStretch = 1;

  private boolean diskFull;
  private boolean opening;

  /// What snapshots and the log may take on the disk together.
  private long roomBytes = Long.MAX_VALUE;

  /// The newest version of commands that its program can read.
  private int commandVersion;

  /// @param configured the members that its file names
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

  /// Those that it can read, from the one that its cluster uses.
  Versions commandVersions() {
    return new Versions(disk.chat().commandVersion(), commandVersion);
  }

  /// From the next start on it runs the next version.
  void upgrade() {
    commandVersion = NEXT_VERSION;
  }

  private String newKey() {
    return "key-" + id + "-" + lost.size();
  }

  Membership configured() {
    return configured;
  }

  /// An operator writes another file, which counts from the next start on.
  void configure(Membership file) {
    configured = file;
  }

  /// Its disk is gone, and an empty one is in its place.
  void loseDisk() {
    lost.add(disk);
    disk = world.newDisk(newKey(), this);
  }

  /// It has the state of its disk as that of a restored cluster.
  void restoreDisk() {
    Disk before = disk;
    loseDisk();
    disk.restore(before);
  }

  /// The run is over.
  void discard() {
    lost.forEach(Disk::discard);
    disk.discard();
  }

  boolean hasLostDisk() {
    return !lost.isEmpty();
  }

  /// Whether it has, or had before its disk was lost, the entry for sure.
  boolean heldForSure(LogPosition position) {
    return disk.holdsForSure(position)
        || lost.stream().anyMatch(before -> before.holdsForSure(position));
  }

  ServerId id() {
    return id;
  }

  Disk disk() {
    return disk;
  }

  /// By how much its clock is ahead of the truth.
  long clockAheadMs() {
    return clockAheadMs;
  }

  void setClockAheadMs(long ms) {
    clockAheadMs = ms;
  }

  /// Whether it is opening its data: only its peer port answers.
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

  long roomBytes() {
    return roomBytes;
  }

  void setRoomBytes(long bytes) {
    roomBytes = bytes;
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

  /// By how much every sync is slower than usual.
  long slowUs() {
    return slowUs;
  }

  void setSlowUs(long us) {
    slowUs = us;
  }

  /// The monotonic clock, as `System.nanoTime`.
  long nanos() {
    return clockNanos + (long) ((world.agenda().now() - clockSinceUs) * 1_000 / clockStretch);
  }

  /// In how many microseconds the monotonic clock will have gone on by `nanos`.
  long untilUs(long nanos) {
    return 1 + (long) (nanos * clockStretch / 1_000);
  }

  void setClockStretch(double stretch) {
    clockNanos = nanos();
    clockSinceUs = world.agenda().now();
    clockStretch = stretch;
  }
}
