package holdfast.operate;

import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import holdfast.storage.sqlite.LockHolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Servers that systemd runs, as the package installs them.
public final class Systemd {
  /// The package's configuration.
  private static final Path PACKAGED = Path.of("/etc/holdfast");

  /// A server that has no primary by now waits for others, which may start after it.
  private static final Duration SERVING_MAX = Duration.ofSeconds(20);

  private static final Duration POLL = Duration.ofMillis(50);
  private static final Duration PROGRAM_MAX = Duration.ofSeconds(10);
  private static final Logger log = LoggerFactory.getLogger(Systemd.class);

  private Systemd() {}

  /// Whether the package's unit runs the servers of `config`.
  public static boolean runs(Path config) {
    return config.toAbsolutePath().startsWith(PACKAGED)
        && Files.isDirectory(Path.of("/run/systemd/system"));
  }

  /// The command, in backquotes, that starts these servers of this machine.
  public static String toStart(ServerConfig config, List<ServerId> servers) {
    return runs(config.file())
        ? "`sudo systemctl start %s`"
            .formatted(
                servers.stream().map(id -> unit(config, id)).collect(Collectors.joining(" ")))
        : "`up`";
  }

  /// The unit for a server of this machine: `holdfast` for the only one.
  private static String unit(ServerConfig config, ServerId id) {
    return LocalAddresses.here(config).size() <= 1 ? "holdfast" : "holdfast@" + id;
  }

  /// Starts a server of this machine, and returns when it serves or waits for others.
  public static void start(ServerConfig config, ServerId id)
      throws IOException, InterruptedException {
    run("start", unit(config, id));
  }

  /// How an operator stops or restarts a server that was not started by `up`.
  ///
  /// @param verb stop or restart
  public static String way(String verb, LockHolder server) {
    return unit(server)
        .map(unit -> "%s it: `sudo systemctl %1$s %s`".formatted(verb, unit))
        .orElse("%s it the way it was started".formatted(verb));
  }

  /// The unit that runs a server's process; empty if there is none.
  static Optional<String> unit(LockHolder server) {
    try {
      Path groups = Path.of("/proc", Long.toString(server.pid().orElse(0)), "cgroup");
      return Files.readString(groups)
          .lines()
          .map(group -> group.replaceFirst(".*/", ""))
          .filter(name -> name.startsWith("holdfast") && name.endsWith(".service"))
          .findFirst();
    } catch (IOException e) {
      // Not Linux, or the process has ended.
      return Optional.empty();
    }
  }

  /// Stops a unit, and with it its server.
  static void stop(String unit) throws IOException, InterruptedException {
    run("stop", unit);
  }

  private static void run(String verb, String unit) throws IOException, InterruptedException {
    if (new ProcessBuilder("systemctl", verb, unit).inheritIO().start().waitFor() != 0) {
      throw new IOException("systemctl %s %s failed".formatted(verb, unit));
    }
  }

  /// Tells systemd when the server serves (`Type=notify`), so that `systemctl restart` returns
  /// then, and a loop over several machines never stops two servers at once. Java cannot send to
  /// systemd's socket; `systemd-notify` can. Returns at once, and does nothing unless systemd
  /// started this process and waits for it.
  public static void whenServing(Server server) {
    if (System.getenv("NOTIFY_SOCKET") != null) {
      Thread.ofPlatform().name("service-notice").daemon().start(() -> run(server));
    }
  }

  private static void run(Server server) {
    try {
      long deadline = System.nanoTime() + SERVING_MAX.toNanos();
      while (!server.isServing() && System.nanoTime() - deadline < 0) {
        Thread.sleep(POLL);
      }
      Process program =
          new ProcessBuilder(List.of("systemd-notify", "--ready")).inheritIO().start();
      if (!program.waitFor(PROGRAM_MAX.toMillis(), TimeUnit.MILLISECONDS)
          || program.exitValue() != 0) {
        log.warn("systemd-notify failed: systemd goes on waiting for this server");
      }
    } catch (IOException e) {
      log.warn("systemd goes on waiting for this server: {}", e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
