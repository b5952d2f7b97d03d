package holdfast.cluster;

import holdfast.util.Processes;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/// A `kill -9` in the middle of an operator's command. Afterwards the command is repeated until it
/// succeeds, which the documents call safe.
///
/// @param afterMs time from the start of the command
record Interruption(Victim victim, int afterMs) {
  /// Commands take longer than this on a busy machine, and at least a third of it on a quiet one.
  private static final int AFTER_MS_MAX = 2_000;

  private static final int UNKNOWN = 1;
  private static final long PAUSE_MS = 200;

  static final Interruption NONE = new Interruption(Victim.NOTHING, 0);

  /// What is killed.
  enum Victim {
    NOTHING,
    COMMAND,
    SERVER
  }

  static Interruption draw(SplittableRandom random) {
    return new Interruption(
        Victim.values()[random.nextInt(Victim.values().length)], random.nextInt(AFTER_MS_MAX));
  }

  boolean happens() {
    return victim != Victim.NOTHING;
  }

  /// Runs a command of a running cluster.
  ///
  /// @param subject the server that the command is about, which is not killed
  void run(TortureCluster cluster, int subject, String... command)
      throws IOException, InterruptedException {
    if (happens()) {
      interrupt(cluster, subject, command);
    }
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(ServerProcesses.PATIENCE_SECONDS);
    Commands.Said said = Commands.run(cluster.servers, command);
    // Without an interruption there is no reason for a refusal.
    while (said.status() != 0
        && (happens() || said.status() == UNKNOWN)
        && System.nanoTime() - end < 0) {
      Thread.sleep(PAUSE_MS);
      said = Commands.run(cluster.servers, command);
    }
    if (said.status() != 0) {
      throw new AssertionError(
          "%s ends with status %d: %s"
              .formatted(String.join(" ", command), said.status(), said.text()));
    }
  }

  /// Starts a command and kills the victim. Returns when both have ended; a server runs again.
  void interrupt(TortureCluster cluster, int subject, String... command)
      throws IOException, InterruptedException {
    Process process =
        Processes.start(
            Commands.start(cluster.servers, command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD));
    Thread.sleep(afterMs);
    List<Integer> others = cluster.up().stream().filter(number -> number != subject).toList();
    if (victim == Victim.SERVER && !others.isEmpty()) {
      int server = others.get(afterMs % others.size());
      cluster.end(server, false);
      cluster.start(server);
    } else {
      process.destroyForcibly();
    }
    if (!process.waitFor(ServerProcesses.PATIENCE_SECONDS, TimeUnit.SECONDS)) {
      throw new AssertionError(Arrays.toString(command) + " does not end");
    }
  }

  @Override
  public String toString() {
    return happens()
        ? ", kill -9 of the %s after %d ms"
            .formatted(victim, afterMs)
            .toLowerCase(java.util.Locale.ROOT)
        : "";
  }
}
