package holdfast.operate;

import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.LockHolder;
import holdfast.util.FileOwner;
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

/// Integration with the systemd units that the package installs.
public final class Systemd {
  /// How long to wait for a primary before telling systemd that the server is ready anyway. The
  /// server cannot wait forever, because the other servers may be started much later.
  private static final Duration READY_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final Duration NOTIFY_TIMEOUT = Duration.ofSeconds(10);
  private static final Logger log = LoggerFactory.getLogger(Systemd.class);

  private Systemd() {}

  /// Returns true if the package's systemd unit runs the servers of `config`.
  public static boolean manages(Path config) {
    return config.toAbsolutePath().startsWith(FileOwner.PACKAGED)
        && Files.isDirectory(Path.of("/run/systemd/system"));
  }

  /// Returns the command, in backquotes, that starts these servers on this machine.
  public static String startCommand(ServerConfig config, List<ServerId> servers) {
    return manages(config.file())
        ? "`sudo systemctl start %s`"
            .formatted(
                servers.stream().map(id -> unit(config, id)).collect(Collectors.joining(" ")))
        : "`up`";
  }

  /// Returns the systemd unit of a server on this machine: `holdfast` if the machine runs only one
  /// server, and otherwise `holdfast@N`.
  private static String unit(ServerConfig config, ServerId id) {
    return LocalAddresses.localServers(config).size() <= 1 ? "holdfast" : "holdfast@" + id;
  }

  /// Starts a server on this machine, and returns when it is ready or is waiting for other servers.
  /// Its unit may still run another server, from before `data.dir` was changed.
  public static void start(ServerConfig config, ServerId id)
      throws IOException, InterruptedException {
    run(DataDirectory.isLocked(config.directory(id)) ? "start" : "restart", unit(config, id));
  }

  /// Returns instructions for stopping or restarting a server that was not started by `up`.
  ///
  /// @param verb `stop` or `restart`
  public static String instructions(String verb, LockHolder server) {
    return unit(server)
        .map(unit -> "%s it: `sudo systemctl %1$s %s`".formatted(verb, unit))
        .orElse("%s it the way it was started".formatted(verb));
  }

  /// Returns the unit that runs a server's process, or empty if there is none.
  static Optional<String> unit(LockHolder server) {
    try {
      Path groups = Path.of("/proc", Long.toString(server.pid().orElse(0)), "cgroup");
      return Files.readString(groups)
          .lines()
          .map(group -> group.replaceFirst(".*/", ""))
          .filter(name -> name.startsWith("holdfast") && name.endsWith(".service"))
          .findFirst();
    } catch (IOException e) {
      // This is not Linux, or the process has exited.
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

  /// Notifies systemd in the background once the server is ready (`Type=notify`). `systemctl
  /// restart` waits for this notification, so a rolling restart does not stop the next server
  /// before this one is back. Does nothing unless systemd is waiting for the notification.
  ///
  /// Uses `systemd-notify`, because Java cannot write to systemd's datagram socket.
  public static void notifyWhenReady(Server server) {
    if (System.getenv("NOTIFY_SOCKET") != null) {
      Thread.ofPlatform().name("service-notice").daemon().start(() -> run(server));
    }
  }

  private static void run(Server server) {
    try {
      long deadline = System.nanoTime() + READY_TIMEOUT.toNanos();
      while (!server.isServing() && System.nanoTime() - deadline < 0) {
        Thread.sleep(POLL_INTERVAL);
      }
      Process program =
          new ProcessBuilder(List.of("systemd-notify", "--ready")).inheritIO().start();
      if (!program.waitFor(NOTIFY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
          || program.exitValue() != 0) {
        log.warn("systemd-notify failed: systemd is still waiting for this server");
      }
    } catch (IOException e) {
      log.warn("cannot notify systemd that this server is ready: {}", e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
