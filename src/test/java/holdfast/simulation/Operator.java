package holdfast.simulation;

import holdfast.node.members.ChangeResult;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.member.MemberChange;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/// A simulated operator who adds, removes, replaces and moves servers, one change at a time. Each
/// change is retried until it is done or rejected. A member that has lost its disk is replaced.
final class Operator {
  private static final long ASK_EVERY_US = 150 * Scheduler.MS;
  private static final int PORTS = 1_000;

  /// The number of spare machines, so that every member that loses its disk can be replaced.
  private static final int MACHINES_KEPT = 3;

  /// @param newcomer the machine to start once the change is done
  private record Wanted(MemberChange change, Optional<Server> newcomer) {}

  private final World world;
  private final RandomGenerator random;
  private Optional<Wanted> current = Optional.empty();

  /// The machine that will replace a member that has lost its disk.
  private Optional<Server> replacement = Optional.empty();

  private int moves;

  /// The process that is handling `current`.
  private Optional<ServerProcess> asked = Optional.empty();

  Operator(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
  }

  /// Returns whether there is no work left.
  boolean idle() {
    return current.isEmpty() && lost().isEmpty();
  }

  /// Returns the members that have lost their disks.
  private List<Server> lost() {
    return world.machines().stream()
        .filter(Server::hasLostDisk)
        .filter(s -> world.invariants().membership().member(s.id()).isPresent())
        .toList();
  }

  void begin() {
    ask();
  }

  private void ask() {
    reconcileMachines();
    if (current.isEmpty() && !lost().isEmpty()) {
      // If the replacement is rejected, retry later with the same machine.
      Server newcomer = replacement.orElseGet(() -> world.newMachine().orElseThrow());
      replacement = Optional.of(newcomer);
      want(new MemberChange.Replace(lost().getFirst().id(), memberOf(newcomer)), replacement);
    }
    if (current.isPresent() && asked.filter(ServerProcess::alive).isEmpty()) {
      askAnyServer(current.get());
    }
    world.scheduler().after(ASK_EVERY_US, this::ask);
  }

  /// Starts and stops machines to match the membership. A change that one primary rejected may have
  /// been committed by another, so its new member must be started. A removed server learns of its
  /// removal from the servers that it knows; if they have all left, it must be stopped manually.
  private void reconcileMachines() {
    Membership membership = world.invariants().membership();
    for (Server machine : world.machines()) {
      boolean member = membership.member(machine.id()).isPresent();
      if (member && current.isEmpty() && !world.isInService(machine)) {
        world.join(machine);
      } else if (membership.isRetired(machine.id())
          && world.isInService(machine)
          && machine.process().isPresent()
          && knownTo(machine).stream().noneMatch(world::isInService)) {
        world.leaves(machine);
      }
    }
  }

  private List<Server> knownTo(Server server) {
    return server.disk().log().membership(server.configured()).members().stream()
        .map(member -> world.server(member.id()))
        .filter(other -> other != server)
        .toList();
  }

  /// Sends the change to a random server, which forwards it to the primary.
  private void askAnyServer(Wanted wanted) {
    List<ServerProcess> running =
        world.servers().stream().flatMap(server -> server.process().stream()).toList();
    if (running.isEmpty()) {
      return;
    }
    ServerProcess process = running.get(random.nextInt(running.size()));
    asked = Optional.of(process);
    CompletableFuture<ChangeResult> result = new CompletableFuture<>();
    CompletableFuture<Void> _ =
        result.thenAccept(made -> world.scheduler().after(0, () -> onResult(wanted, made)));
    process.arrive(() -> process.driver().changeMembers(wanted.change(), result));
  }

  private void onResult(Wanted wanted, ChangeResult result) {
    if (!current.equals(Optional.of(wanted))) {
      return;
    }
    asked = Optional.empty();
    switch (result) {
      case ChangeResult.Done _ -> {
        current = Optional.empty();
        replacement = replacement.filter(kept -> !wanted.newcomer().equals(Optional.of(kept)));
        world.invariants().changed(wanted.change());
        wanted.newcomer().ifPresent(world::join);
      }
      case ChangeResult.Rejected _ -> current = Optional.empty();
      case ChangeResult.Unknown _ -> {}
    }
  }

  private void want(MemberChange change, Optional<Server> newcomer) {
    world.trace().line(world.scheduler().now(), "operator requests %s", change);
    current = Optional.of(new Wanted(change, newcomer));
  }

  // ---- the changes

  void addServer() {
    if (idle() && world.machinesLeft() > MACHINES_KEPT) {
      world
          .newMachine()
          .ifPresent(
              newcomer -> want(new MemberChange.Add(memberOf(newcomer)), Optional.of(newcomer)));
    }
  }

  /// Returns the member to add: with a key, as when a server joins, or without one, as when an
  /// operator announces it.
  private Member memberOf(Server newcomer) {
    Member member = World.member(newcomer.id()).withVote(random.nextBoolean());
    return random.nextBoolean() ? member.withKey(newcomer.disk().memberKey()) : member;
  }

  void remove(Server server) {
    if (idle()) {
      want(new MemberChange.Remove(server.id()), Optional.empty());
    }
  }

  void replace(Server server) {
    if (idle() && world.machinesLeft() > MACHINES_KEPT) {
      world
          .newMachine()
          .ifPresent(newcomer ->
              want(
                  new MemberChange.Replace(server.id(), memberOf(newcomer)),
                  Optional.of(newcomer)));
    }
  }

  void move(Server server) {
    if (idle()) {
      int port = PORTS + 2 * ++moves;
      want(new MemberChange.Move(server.id(), "elsewhere", port, port + 1), Optional.empty());
    }
  }

  /// Destroys a member's disk, if no membership change is pending and the remaining disks are a
  /// majority of both the current and the initial voters.
  void loseDisk(Server server) {
    Membership membership = world.invariants().membership();
    boolean settled =
        world.machines().stream()
            .filter(world::isInService)
            .allMatch(s ->
                s.disk()
                    .log()
                    .membershipsNeededAfter(membership.index(), world.configured())
                    .equals(List.of(membership)));
    long intact =
        membership.voters().stream()
            .filter(membership::counts)
            .filter(id -> !id.equals(server.id()) && !world.server(id).hasLostDisk())
            .count();
    long emptyAtFirst =
        1
            + world.configured().voters().stream()
                .filter(id -> world.server(id).hasLostDisk())
                .count();
    if (idle()
        && settled
        && world.machinesLeft() > MACHINES_KEPT
        && membership.isBootstrapped()
        && membership.counts(server.id())
        && !server.hasLostDisk()
        && intact >= membership.quorum()
        && emptyAtFirst < world.configured().quorum()) {
      world.losesDisk(server);
    }
  }
}
