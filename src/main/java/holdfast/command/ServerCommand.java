package holdfast.command;

import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.operate.ExitStatus;
import holdfast.operate.LocalAddresses;
import holdfast.operate.LocalServers;
import holdfast.operate.Systemd;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.server.JoinClient;
import holdfast.server.Server;
import holdfast.server.StartException;
import holdfast.util.LogEncoder;
import holdfast.util.LogQueue;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The `server` command: runs one server in the foreground.
@Command(
    name = "server",
    description = "Run one server from the config file in the foreground.",
    footer = {
      "",
      "Without N, runs the server whose address belongs to this machine, or the one in local.server.",
      "On SIGTERM or Ctrl-C, the server hands over the primary role, completes pending requests, and exits.",
      "With --address, the server runs at an address that the cluster does not know yet.",
      "Exit status 4: the cluster rejected the server, or its data directory is unusable.",
      "Example: server 3 --set election.timeout=1500ms-3000ms"
    },
    mixinStandardHelpOptions = true)
final class ServerCommand extends ConfiguredCommand {
  private static final Logger log = LoggerFactory.getLogger(ServerCommand.class);

  private final AtomicReference<Optional<Server>> running = new AtomicReference<>(Optional.empty());

  @Parameters(
      arity = "0..1",
      paramLabel = "N",
      description = "Number of the server: the N of server.N in the config file.")
  private Optional<ServerId> id = Optional.empty();

  @Option(
      names = "--address",
      paramLabel = "HOST:CLIENT_PORT:PEER_PORT",
      description = "The server's address, if the cluster does not know it yet.")
  private Optional<String> address = Optional.empty();

  @Option(
      names = "--seed",
      paramLabel = "HOST:PEER_PORT",
      description = "Any other server of the cluster; needed with --address.")
  private String seed = "";

  @Override
  public Integer call() throws Exception {
    ServerConfig config = options.load();
    ServerId own = id.isPresent() ? id.get() : onThisMachine(config);
    LogEncoder.useJson(config.jsonLog());
    if (address.isEmpty()) {
      LoopbackData.check(config, own)
          .ifPresent(notice -> log.warn(PrintedCommand.in(spec, notice)));
      return run(config, () -> Server.start(config, own));
    }
    JoinClient client = JoinClient.of(config, own, address.get(), seed);
    return run(config, () -> Server.join(config, client));
  }

  /// Returns the only configured server that runs on this machine.
  ///
  /// @throws StartException if no configured server has an address of this machine. This can be
  ///   temporary, because the network may still be down at boot.
  private static ServerId onThisMachine(ServerConfig config)
      throws ConfigException, StartException {
    List<Member> here = LocalAddresses.localServers(config);
    if (here.isEmpty()) {
      throw new StartException(
          ExitStatus.IN_USE,
          config.file() + ": " + LocalAddresses.whyNotLocal(config, config.servers()));
    }
    if (here.size() > 1) {
      throw new ConfigException(
          "%s: %d servers run on this machine; specify one, or start all with `up`"
              .formatted(config.file(), here.size()));
    }
    return here.getFirst().id();
  }

  /// Starts the server.
  private interface Start {
    Server start() throws StartException;
  }

  /// Runs the server until SIGTERM, SIGINT or a fatal error, and restarts it whenever it requests a
  /// restart. Returns the exit status.
  private int run(ServerConfig config, Start start) throws StartException, InterruptedException {
    // Send uncaught exceptions to the log queue. The JVM's default handler writes directly to the
    // terminal, and a virtual thread that blocks in that write also blocks its carrier thread.
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) ->
        log.error("uncaught exception in thread {}", thread.getName(), failure));
    try (ShutdownOnSignal _ = new ShutdownOnSignal(status -> shutDown(config, status))) {
      int status = Server.RESTART;
      while (status == Server.RESTART) {
        status = runOnce(start);
      }
      return status == Server.REMOVED ? ExitStatus.REJECTED : status;
    } catch (Error e) {
      log.error("this server failed", e);
      throw e;
    } finally {
      // Flush queued log lines before an exception is printed.
      LogQueue.flush();
    }
  }

  private void shutDown(ServerConfig config, int status) {
    if (status == 0) {
      LocalServers.announceExit(config);
    }
    running.get().ifPresent(Server::stop);
  }

  private int runOnce(Start start) throws StartException, InterruptedException {
    try (Server server = start.start()) {
      running.set(Optional.of(server));
      Systemd.notifyWhenReady(server);
      int status = server.awaitExit();
      if (status == Server.RESTART || status == Server.REMOVED) {
        server.stop();
      }
      return status;
    } catch (StartException e) {
      if (e.exitCode() != Server.RESTART) {
        throw e;
      }
      return Server.RESTART;
    }
  }
}
