package holdfast.tools;

import holdfast.config.ServerConfig;
import holdfast.demo.DrillException;
import holdfast.demo.LossCheck;
import holdfast.demo.Narrator;
import holdfast.demo.SteadyLoad;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// Writes to a running cluster until standard input is closed, and then verifies the servers'
/// databases. Scripts use it while they inject faults.
public final class WriteVerifier {
  /// Time between two messages of a writer.
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(20);

  /// Timeout for the databases to converge at the end.
  private static final Duration CONVERGENCE_TIMEOUT = Duration.ofSeconds(60);

  private static final int WRITERS = 6;

  private WriteVerifier() {}

  /// Takes the servers' configuration file as its argument.
  public static void main(String[] arguments) throws Exception {
    ServerConfig config = ServerConfig.load(Path.of(arguments[0]), Map.of(), List.of());
    System.exit(run(config, WRITERS, System.in, CheckProgram.narrator()) ? 0 : 1);
  }

  /// Writes until `end` reaches end of stream. Returns true if every acknowledged message is on the
  /// disk of each server exactly once and in order, and all databases are equal. The data
  /// directories must be on this machine, and the accounts must not exist yet.
  private static boolean run(ServerConfig config, int writers, InputStream end, Narrator narrator)
      throws IOException, InterruptedException, SQLException {
    LossCheck acknowledged = new LossCheck();
    long startNanos = System.nanoTime();
    try (SteadyLoad load =
        SteadyLoad.start(writers, WRITE_INTERVAL, acknowledged, config.servers())) {
      load.resume();
      load.awaitProgressSince(startNanos);
      narrator.say("%d writers are running".formatted(writers));
      end.transferTo(OutputStream.nullOutputStream());
      load.awaitProgressSince(System.nanoTime());
      load.pause();
      narrator.say(
          String.format(
              Locale.ROOT,
              "%,d messages acknowledged; longest time without an acknowledgement: %d ms",
              acknowledged.count(),
              load.longestWaitsSince(startNanos).stream()
                  .mapToLong(Duration::toMillis)
                  .max()
                  .orElse(0)));
    } catch (DrillException e) {
      narrator.bad("FAILED: " + e.getMessage());
      return false;
    }
    return compare(config, acknowledged, narrator);
  }

  private static boolean compare(ServerConfig config, LossCheck acknowledged, Narrator narrator)
      throws SQLException, InterruptedException {
    SortedMap<ServerId, Path> files = new TreeMap<>();
    for (Member member : config.servers()) {
      files.put(member.id(), config.directory(member.id()).resolve("holdfast.db"));
    }
    LossCheck.Report report =
        LossCheck.compareSettled(files, acknowledged.entries(), CONVERGENCE_TIMEOUT);
    report
        .digests()
        .forEach((id, digest) ->
            narrator.say(
                "server %s: %,d messages, digest %s".formatted(id, report.messages(), digest)));
    report.faults().forEach(narrator::bad);
    if (report.faults().isEmpty()) {
      narrator.good(
          "no acknowledged message lost, duplicated or reordered; all databases are equal");
    }
    return report.faults().isEmpty();
  }
}
