package holdfast.operate;

import holdfast.config.ServerConfig;
import holdfast.operate.BackgroundProcess.Started;
import holdfast.operate.SupervisorSocket.Request;
import holdfast.operate.SupervisorSocket.Response;
import holdfast.operate.SupervisorSocket.Row;
import holdfast.operate.SupervisorSocket.Run;
import holdfast.operate.SupervisorSocket.Start;
import holdfast.operate.SupervisorSocket.Verb;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.util.RootSafe;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Starts and stops the servers on this machine for a command. A server has one owner: if it
/// belongs to a supervisor, that supervisor is asked, and otherwise the command acts itself.
public final class LocalServers {
  private static final long PID = ProcessHandle.current().pid();

  private LocalServers() {}

  /// Starts a server with the build of this command, after stopping it if it runs.
  public static Started start(
      ServerConfig config, Member member, List<String> sets, Consumer<String> printer)
      throws IOException, InterruptedException {
    ServerId id = member.id();
    for (Path socket : SupervisorSocket.list(config.dataDir())) {
      // Root's environment is not for other users.
      boolean isOwn = !RootSafe.isRoot() || Files.getOwner(socket).getName().equals("root");
      Start start = new Start(member, Launch.of(config, sets, isOwn ? System.getenv() : Map.of()));
      Request request = new Request(Verb.START, PID, List.of(), Optional.of(start));
      List<Response> response = SupervisorSocket.ask(socket, request).stream().toList();
      print(response, printer);
      Optional<Run> run = requested(response, id);
      if (run.isPresent()) {
        long pid = run.get().pid();
        Path log = BackgroundProcess.log(config, id);
        return new Started(id, pid, log, run.get().logStart(), () -> exitStatus(config, id, pid));
      }
    }
    Optional<ProcessHandle> running = PidFile.of(config, id).running();
    if (running.isPresent()) {
      BackgroundProcess.stop(config, Map.of(id, running.get()), printer);
    }
    return BackgroundProcess.start(config, id, Launch.of(config, sets, Map.of()));
  }

  private static Optional<Integer> exitStatus(ServerConfig config, ServerId id, long pid)
      throws IOException {
    return ProcessHandle.of(pid).filter(ProcessState::isRunning).isPresent()
        ? Optional.empty()
        : requested(askAll(config, Verb.STATUS, List.of()), id)
            .orElseThrow(
                () -> new IOException("the supervisor has exited, and so has server " + id))
            .exitStatus();
  }

  private static Optional<Run> requested(List<Response> responses, ServerId id) {
    return responses.stream()
        .flatMap(response -> response.servers().stream())
        .filter(row -> row.id().equals(id))
        .flatMap(row -> row.requested().stream())
        .findFirst();
  }

  /// Stops those of `members` that run on this machine, even if systemd has started them.
  public static void stop(ServerConfig config, List<Member> members, Consumer<String> printer)
      throws IOException, InterruptedException {
    if (!members.isEmpty()) {
      stopSupervised(config, members.stream().map(Member::id).toList(), printer);
    }
    Map<ServerId, ProcessHandle> running = new TreeMap<>();
    for (Member member : members) {
      PidFile file = PidFile.of(config, member.id());
      file.running().ifPresent(process -> running.put(member.id(), process));
      Optional<String> unit = file.startedElsewhere().flatMap(Systemd::unit);
      if (unit.isPresent()) {
        Systemd.stop(unit.get());
        printer.accept("server %s stopped (%s)".formatted(member.id(), unit.get()));
      }
    }
    BackgroundProcess.stop(config, running, printer);
  }

  /// Asks the supervisors to stop `ids`, or all their servers if it is empty. Returns true if none
  /// had to be killed.
  public static boolean stopSupervised(
      ServerConfig config, List<ServerId> ids, Consumer<String> printer) throws IOException {
    try {
      List<Response> responses = askAll(config, Verb.STOP, ids);
      print(responses, printer);
      return responses.stream().allMatch(Response::isGraceful);
    } catch (SocketTimeoutException e) {
      // It reads the request before it restarts anything, so the caller can stop the processes.
      printer.accept("warning: " + e.getMessage());
      return true;
    }
  }

  /// Returns the servers that belong to a supervisor.
  public static List<Row> supervised(ServerConfig config) throws IOException {
    return askAll(config, Verb.STATUS, List.of()).stream()
        .flatMap(response -> response.servers().stream())
        .toList();
  }

  /// Returns the servers that a supervisor runs, or is about to restart.
  public static List<ServerId> active(ServerConfig config) throws IOException {
    return supervised(config).stream().filter(Row::isActive).map(Row::id).toList();
  }

  /// Checks that this user may start `members`, before a restart stops any. A supervisor checks its
  /// own servers.
  public static void checkRestart(ServerConfig config, List<Member> members) throws IOException {
    List<ServerId> active = active(config);
    for (Member member : members) {
      if (!active.contains(member.id())) {
        BackgroundProcess.checkRestart(config, member.id());
      }
    }
  }

  /// Keeps the supervisors running until this command exits, even if it stops all their servers.
  public static void holdSupervisors(ServerConfig config) throws IOException {
    var _ = askAll(config, Verb.HOLD, List.of());
  }

  /// Tells the supervisors that this server exits on purpose. One that has adopted it cannot read
  /// its exit status.
  public static void announceExit(ServerConfig config) {
    try {
      var _ = askAll(config, Verb.EXITING, List.of());
    } catch (IOException e) {
      // At worst, the exit counts as a crash.
    }
  }

  /// Asks every supervisor, even after one has failed, and then throws the first failure.
  private static List<Response> askAll(ServerConfig config, Verb verb, List<ServerId> ids)
      throws IOException {
    List<Response> responses = new ArrayList<>();
    List<IOException> failures = new ArrayList<>();
    for (Path socket : SupervisorSocket.list(config.dataDir())) {
      try {
        SupervisorSocket.ask(socket, new Request(verb, PID, ids, Optional.empty()))
            .ifPresent(responses::add);
      } catch (IOException e) {
        if (Files.exists(socket)) { // Otherwise it has stopped its servers, and exited.
          failures.add(e);
        }
      }
    }
    if (!failures.isEmpty()) {
      throw failures.getFirst();
    }
    return responses;
  }

  /// Prints the lines of `responses`, and throws the first error.
  private static void print(List<Response> responses, Consumer<String> printer) throws IOException {
    for (Response response : responses) {
      response.lines().forEach(printer);
      if (response.error().isPresent()) {
        throw new IOException(response.error().get());
      }
    }
  }
}
