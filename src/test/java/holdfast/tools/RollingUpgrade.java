package holdfast.tools;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.cluster.Commands;
import holdfast.cluster.RoomFollower;
import holdfast.cluster.ServerProcesses;
import holdfast.cluster.Writers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.StreamSupport;

/// Upgrades a cluster from an older version to the current one, server by server and under load,
/// once for each `Fault`. Then downgrades one server, and runs `RandomWrites`.
///
/// Arguments: the older version's jar, and the seed of the random writes. Exits with status 1 if a
/// check fails.
public final class RollingUpgrade {
  private static final String ROOM = "#ledger";
  private static final int SERVERS = 3;
  private static final int WRITERS = 4;

  /// The number of messages that each writer must get acknowledged at each stage.
  private static final int MESSAGES = 30;

  private enum Fault {
    NONE("Servers stop gracefully:"),
    KILLS("The primary is killed between the steps:"),
    MEMBER_DOWN("One member is down while the others are upgraded:");

    private final String heading;

    Fault(String heading) {
      this.heading = heading;
    }
  }

  private final Fault fault;
  private final ServerProcesses servers;
  private final MixedVersions versions;
  private final Writers writers;
  private final RoomFollower follower;

  private RollingUpgrade(
      Fault fault,
      ServerProcesses servers,
      MixedVersions versions,
      Writers writers,
      RoomFollower follower) {
    this.fault = fault;
    this.servers = servers;
    this.versions = versions;
    this.writers = writers;
    this.follower = follower;
  }

  public static void main(String[] arguments) throws Exception {
    Path oldJar = Path.of(arguments[0]).toAbsolutePath();
    try {
      for (Fault fault : Fault.values()) {
        run(oldJar, fault);
      }
      RandomWrites.run(oldJar, Long.parseLong(arguments[1]));
    } catch (AssertionError | IllegalStateException e) {
      System.out.println("FAILED: " + e);
      e.printStackTrace(System.out);
      System.exit(1);
    }
    System.exit(0);
  }

  private static void run(Path oldJar, Fault fault) throws Exception {
    System.out.println(fault.heading);
    try (ServerProcesses servers = ServerProcesses.create(SERVERS)) {
      MixedVersions versions = MixedVersions.start(servers, oldJar);
      try (Writers writers = Writers.start(WRITERS, ROOM, servers.clientPorts());
          RoomFollower follower = RoomFollower.start(ROOM, servers.clientPorts())) {
        new RollingUpgrade(fault, servers, versions, writers, follower).run();
      }
      servers.passed();
    }
  }

  private void run() throws IOException, InterruptedException {
    ChangedRules rules = new ChangedRules(servers);
    writers.replyAndMention();
    writers.awaitMore(MESSAGES);
    List<Integer> order = order();
    if (fault == Fault.MEMBER_DOWN) {
      upgradeAllBut(order.getLast(), rules);
      order = List.of(order.getLast());
    }
    for (int number : order) {
      if (fault == Fault.KILLS) {
        killPrimary();
      }
      rules.checkOld(servers.all());
      versions.stop(number);
      rules.checkOld(servers.allBut(number));
      versions.upgrade(number);
      servers.awaitPrimary();
      if (number == order.getLast()) {
        rules.checkNew();
      }
      follower.addWeb(servers.clientPort(number), versions.web(number));
      versions.exercise();
      versions.exerciseClients(number);
      writers.awaitMore(MESSAGES);
      System.out.println("  server " + number + " runs the current version");
      checkDatabases();
    }
    awaitWebAddresses();
    versions.checkFullyUpgraded();
    downgrade(servers.all().getLast());
    writers.stop();
    follower.awaitMessage(writers.lastSeq());
    writers.check(servers, servers.all());
    checkDatabases();
    assertTrue(follower.webConnections() > 0, "the follower never used a WebSocket");
    System.out.printf(
        "  %d acknowledged messages are on each server exactly once; longest gap %d ms%n",
        writers.acknowledged(), writers.longestGapMs());
  }

  /// Kills server `absent` and upgrades the others, which must keep the old rules. Then restarts it
  /// with the older version, when it needs a snapshot from the current one.
  private void upgradeAllBut(int absent, ChangedRules rules)
      throws IOException, InterruptedException {
    List<Integer> others = servers.allBut(absent);
    servers.kill(absent);
    for (int number : others) {
      versions.upgrade(number);
      servers.awaitPrimary(others);
      writers.awaitMore(MESSAGES);
      rules.checkOld(others);
    }
    versions.outgrowLog(servers.awaitPrimary(others));
    versions.start(absent);
    ServerProcesses.await(
        "a snapshot at server " + absent,
        () -> servers.logText(absent).contains("installed the snapshot"));
    servers.awaitPrimary();
    versions.exercise();
    versions.exerciseClients(absent);
    System.out.println("  server " + absent + " has caught up with the older version");
    checkDatabases();
  }

  private void checkDatabases() throws IOException, InterruptedException {
    System.out.print(Commands.ok(servers, "check").indent(4));
  }

  /// Returns the order of the upgrades. The primary comes last, as with `restart`.
  private List<Integer> order() throws InterruptedException {
    int primary = servers.awaitPrimary();
    List<Integer> order = new ArrayList<>(servers.allBut(primary));
    order.add(primary);
    return order;
  }

  private void killPrimary() throws IOException, InterruptedException {
    int primary = servers.awaitPrimary();
    servers.kill(primary);
    writers.awaitMore(MESSAGES);
    versions.start(primary);
    servers.awaitPrimary();
  }

  /// Waits until every server knows the web addresses of all servers.
  private void awaitWebAddresses() throws InterruptedException {
    for (int number : servers.all()) {
      ServerProcesses.await(
          "the web addresses of all servers at server " + number,
          () ->
              StreamSupport.stream(servers.status(number).path("servers").spliterator(), false)
                      .filter(row -> row.has("web"))
                      .count()
                  == SERVERS);
    }
  }

  private void downgrade(int number) throws IOException, InterruptedException {
    follower.removeWeb(servers.clientPort(number));
    if (versions.downgrade(number)) {
      servers.awaitPrimary();
      versions.exercise();
      writers.awaitMore(MESSAGES);
      System.out.println("  server " + number + " runs the older version again and serves clients");
    } else {
      String last = servers.logText(number).lines().toList().getLast();
      System.out.println("  server " + number + " cannot be downgraded: " + last);
      if (!servers.isAlive(number)) {
        assertNotEquals(0, servers.awaitExit(number), "exit status of the older version");
      }
    }
    versions.upgrade(number);
    servers.awaitPrimary();
    writers.awaitMore(MESSAGES);
  }
}
