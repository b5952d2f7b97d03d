package holdfast.simulation;

import holdfast.replication.log.LogPosition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/// Rolls machines back to older copies of their disks. Each copy is from another time, and all
/// servers have seen its machine outgrow it, because nothing else can reveal a rollback. The
/// cluster must be healthy at the start, and the caller heals it afterwards.
final class RollbackFaults {
  /// Long enough for several elections.
  private static final long WITHOUT_NEWEST_US = 3 * Scheduler.SECOND;

  private final World world;
  private final RandomGenerator random;
  private final List<Server> servers;
  private final Map<Server, Disk> copies = new LinkedHashMap<>();

  RollbackFaults(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
    this.servers = new ArrayList<>(world.servers());
    Collections.shuffle(servers, random);
  }

  /// Rolls back less than a quorum, after a write that only a bare quorum with these servers has.
  /// Then starts only the servers that lack the write. No committed entry may be lost.
  void rollBackSome() {
    int quorum = world.invariants().membership().quorum();
    List<Server> rolledBack = servers.subList(0, 1 + random.nextInt(quorum - 1));
    List<Server> lagging = servers.subList(quorum, servers.size());
    rolledBack.forEach(this::copyAndOutgrow);
    lagging.forEach(this::crash);
    write();
    rollBack();
    rolledBack.forEach(world::start);
    lagging.forEach(world::start);
    world.scheduler().runUntil(world.scheduler().now() + WITHOUT_NEWEST_US);
  }

  /// Rolls back all servers, and starts all but the one with the newest copy. No entry of that copy
  /// may be lost.
  void rollBackAll() {
    List<Server> older = servers.subList(0, servers.size() - 1);
    older.forEach(this::copyAndOutgrow);
    Server newest = servers.getLast();
    await("the newest server has every entry", () -> isComplete(newest));
    copy(newest);
    // Only elections follow the newest copy, so that no client has seen what is lost.
    long copied = world.invariants().committedLength();
    servers.forEach(this::crash);
    servers.forEach(world::start);
    await("a new primary commits", () -> world.invariants().committedLength() > copied);
    rollBack();
    ((SingleLogInvariants) world.invariants()).forgetAfter(copied);
    older.forEach(world::start);
    world.scheduler().runUntil(world.scheduler().now() + WITHOUT_NEWEST_US);
  }

  private boolean isComplete(Server server) {
    long committed = world.invariants().committedLength();
    return server.disk().committedIndex() == committed
        && servers.stream().allMatch(one -> one.disk().lastIndex() == committed);
  }

  private void copyAndOutgrow(Server server) {
    LogPosition last = copy(server);
    write();
    await(
        "all servers have seen server " + server.id() + " advance",
        () -> servers.stream().allMatch(peer -> peer == server || hasSeen(peer, server, last)));
  }

  private static boolean hasSeen(Server peer, Server server, LogPosition after) {
    return peer.disk().seenPositions().getOrDefault(server.id(), after).compareTo(after) > 0;
  }

  private LogPosition copy(Server server) {
    crash(server);
    copies.put(server, server.disk().copy());
    world.start(server);
    return copies.get(server).last();
  }

  private void write() {
    Client client = world.newClient();
    await("a new client signs up", client::registered);
    client.stop();
    await("its requests complete", client::isIdle);
  }

  private void rollBack() {
    servers.forEach(this::crash);
    copies.forEach(world::rollBack);
  }

  private void crash(Server server) {
    if (server.process().isPresent()) {
      world.crash(server);
    }
  }

  private void await(String what, BooleanSupplier done) {
    ViolationException.unless(world.timeBounds().awaitProgress(done), "not in time: %s", what);
  }
}
