package holdfast.cluster;

import holdfast.util.Cases;
import org.junit.jupiter.api.Test;

/// Starts three servers from the jar and kills the primary under load. `mvn verify` runs one round,
/// as its only test with real servers. The full test run has several rounds.
final class KillPrimaryIT {
  private static final String ROOM = "#ledger";
  private static final int ROUNDS = Integer.getInteger("holdfast.rounds", Cases.of(2));

  @Test
  void killingThePrimaryOfThreeLosesNoMessage() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(3)) {
      servers.startAll();
      long term = servers.term(servers.awaitPrimary());
      try (Writers writers = Writers.start(4, ROOM, servers.clientPorts())) {
        for (int round = 0; round < ROUNDS; round++) {
          writers.awaitMore(20);
          int primary = servers.awaitPrimary();
          servers.kill(primary);
          writers.awaitMore(20);
          servers.start(primary);
        }
        int primary = servers.awaitPrimary();
        writers.stop();
        writers.check(servers, servers.all());
        System.out.println(
            "killed primaries of 3: longest gap "
                + writers.longestGapMs()
                + " ms, "
                + (servers.term(primary) - term)
                + " terms");
        servers.passed();
      }
    }
  }
}
