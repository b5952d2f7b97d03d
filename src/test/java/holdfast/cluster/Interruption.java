package holdfast.cluster;

import holdfast.util.Processes;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/// A `kill -9` in the middle of a CLI command. The command is then retried until it succeeds, which
/// is documented to be safe.
///
/// @param afterMs the delay from the start of the command to the kill
record Interruption(Victim victim, int afterMs) {
  /// Commands take longer than this on a busy machine, and at least a third as long on an idle one.
  private static final int AFTER_MS_MAX = 2_000;

  private static final int UNKNOWN = 1;
  private static final long PAUSE_MS = 200;

  static final Interruption NONE = new Interruption(Victim.NOTHING, 0);

  /// The process to kill.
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

  /// Runs a command against a running cluster, interrupts it, and retries it until it succeeds.
  ///
  /// @param subject the server that the command applies to; it is never killed
  void run(TortureCluster cluster, int subject, String... command)
      throws IOException, InterruptedException {
    if (happens()) {
      interrupt(cluster, subject, command);
    }
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(ServerProcesses.TIMEOUT_SECONDS);
    Commands.Result result = Commands.run(cluster.servers, command);
    // Without an interruption, retry only if the outcome is unknown: a rejection is a failure.
    while (result.status() != 0
        && (happens() || result.status() == UNKNOWN)
        && System.nanoTime() - deadline < 0) {
      Thread.sleep(PAUSE_MS);
      result = Commands.run(cluster.servers, command);
    }
    if (result.status() != 0) {
      throw new AssertionError(
          "%s exited with status %d: %s"
              .formatted(String.join(" ", command), result.status(), result.text()));
    }
  }

  /// Starts a command and kills the victim. Returns once the command has exited. A killed server is
  /// restarted.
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
      cluster.stop(server, false);
      cluster.start(server);
    } else {
      process.destroyForcibly();
    }
    if (!process.waitFor(ServerProcesses.TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new AssertionError(Arrays.toString(command) + " did not exit");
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
