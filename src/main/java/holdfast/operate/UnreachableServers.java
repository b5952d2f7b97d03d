package holdfast.operate;

import holdfast.api.NoLink;
import holdfast.api.ServerStatus;
import holdfast.client.HostPort;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.server.JoinClient;
import holdfast.storage.sqlite.LockHolder;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Diagnoses why servers are unreachable. For any server, this class can detect a different secret
/// or an incompatible release. For a server on this machine, it also inspects the process and the
/// log.
///
/// A server can be unreachable although its process is running. After a restore, this may last for
/// minutes, because the server opens its client port only when its data is ready.
public final class UnreachableServers {
  /// How many lines at the end of a log are searched for a fatal error. Three are enough, because
  /// only two lines about the shutdown follow the error. Lines about peer links are skipped and do
  /// not count.
  private static final int LAST_LINES = 3;

  /// How many lines to read from the end of the systemd journal. The number is large because a
  /// stack trace may follow the error.
  private static final int JOURNAL_LINES = 100;

  private static final int CONNECT_TIMEOUT_MS = 2_000;

  /// Matches a log line that is not part of a stack trace.
  private static final Pattern LINE =
      Pattern.compile("\\S+Z [A-Z]+ +\\[.*|holdfast: .*|Terminating .*");

  /// Matches the message of a fatal error: during startup, in a vital thread, or in the JVM itself.
  private static final Pattern FATAL =
      Pattern.compile(
          "(?:\\S+ ERROR \\[[^\\]]*] (?:ProcessEnd|Server): |holdfast: |(?=Terminating ))(.*)");

  private UnreachableServers() {}

  /// Why some servers are unreachable.
  ///
  /// @param runs whether their processes are running
  public record Cause(Collection<ServerId> servers, boolean runs, String sentence) {}

  /// Returns the known reasons why servers among `members` are unreachable.
  public static List<Cause> causes(
      ServerConfig config, List<Member> members, ClusterStatus status) {
    List<Cause> causes = new ArrayList<>(mismatched(config, status));
    for (Member member : members) {
      if (status.mismatched().contains(member.id()) || status.of(member).isPresent()) {
        continue;
      }
      if (status.busy().contains(member.id())) {
        causes.add(
            new Cause(
                List.of(member.id()),
                true,
                "server %s is running, but is too busy to answer: it has reached connections.max, or is short of memory"
                    .formatted(member.id())));
        continue;
      }
      Path log = config.directory(member.id()).resolve("server.log");
      Optional<LockHolder> process = process(config, member);
      if (process.isPresent()) {
        String guess =
            "is running (%s) but does not answer at %s yet: it may be preparing its data, waiting for its disk, or overloaded%s"
                .formatted(
                    process.get(),
                    new HostPort(member.host(), member.clientPort()),
                    Files.isReadable(log) ? "; its log: " + log : "");
        causes.add(
            new Cause(
                List.of(member.id()),
                true,
                "server " + member.id() + " " + reportedReason(member, status).orElse(guess)));
      } else {
        lastError(config, member, log)
            .ifPresent(text ->
                causes.add(
                    new Cause(
                        List.of(member.id()),
                        false,
                        "server %s exited: %s".formatted(member.id(), text))));
      }
    }
    return causes;
  }

  /// Returns whether a server on this machine is still starting: its process is running, but it has
  /// not opened its client port yet. A server that has stalled later is not mistaken for a starting
  /// one, because the operating system still accepts connections on its port.
  public static boolean isStarting(ServerConfig config, Member member) {
    if (process(config, member).isEmpty()) {
      return false;
    }
    Member dialed = config.dialed(member);
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(dialed.host(), dialed.clientPort()), CONNECT_TIMEOUT_MS);
      return false;
    } catch (ConnectException e) {
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /// Returns why the other servers cannot connect to a running server, if they know.
  private static Optional<String> reportedReason(Member member, ClusterStatus status) {
    return status
        .view()
        .flatMap(view -> view.row(member))
        .flatMap(ServerStatus::why)
        .filter(why -> why.is(NoLink.Cause.MISCONFIGURED))
        .map(NoLink::text);
  }

  /// Returns the process of a server on this machine, or empty if there is none.
  private static Optional<LockHolder> process(ServerConfig config, Member member) {
    try {
      Optional<LockHolder> user = LockHolder.of(config.directory(member.id()));
      // A process that has just started has not locked the directory yet.
      return user.isPresent()
          ? user
          : PidFile.of(config, member.id())
              .running()
              .map(started -> new LockHolder(OptionalLong.of(started.pid())));
    } catch (IOException e) {
      // The server's files cannot be read, typically because they belong to another user.
      return Optional.empty();
    }
  }

  /// Explains why some servers present an unexpected key. Either their secret differs, or they run
  /// a release that derives a different key from the same secret.
  private static List<Cause> mismatched(ServerConfig config, ClusterStatus status) {
    Map<String, Collection<ServerId>> causes = new LinkedHashMap<>();
    for (ServerId id : new TreeSet<>(status.mismatched())) {
      String why =
          config.servers().stream()
              .filter(member -> member.id().equals(id))
              .findFirst()
              .flatMap(member -> JoinClient.difference(config, config.dialed(member)))
              .map(different -> "is running, but the handshake failed: " + different)
              .orElseGet(() -> secretMismatch(config, status, id));
      causes.computeIfAbsent(why, _ -> new TreeSet<>()).add(id);
    }
    return causes.entrySet().stream()
        .map(cause ->
            new Cause(cause.getValue(), true, names(cause.getValue()) + " " + cause.getKey()))
        .toList();
  }

  private static String secretMismatch(ServerConfig config, ClusterStatus status, ServerId id) {
    String advice =
        status.outdated().contains(id)
            ? "it knows only the old secret. Copy the new secret to that server and restart the server; until then, keep the `old:` line in this machine's secret file"
            : status.responses().isEmpty()
                ? "correct cluster.secret (or cluster.name) in the config file, or stop the servers with `down` before starting them with a new secret"
                : "correct that server's own config file, then restart the server";
    return "is running, but its secret differs from the secret configured for %s: %s"
        .formatted(config.file(), advice);
  }

  /// Returns a message that lists the servers that have not yet been given the new secret during a
  /// secret rotation, or empty if there are none.
  public static Optional<String> withOldSecret(ClusterStatus status) {
    TreeSet<ServerId> servers = new TreeSet<>(status.outdated());
    servers.removeAll(status.mismatched());
    return servers.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "the new secret is missing on "
                + names(servers)
                + "; copy it into the secret file on each affected machine, and restart the servers there. Until then, keep the `old:` line on all machines");
  }

  private static String names(Collection<ServerId> servers) {
    return "server " + servers.stream().map(ServerId::toString).collect(Collectors.joining(", "));
  }

  /// Returns the error that made a server exit, from its log or the systemd journal.
  private static Optional<String> lastError(ServerConfig config, Member member, Path log) {
    try {
      List<String> lines =
          Files.exists(log) || !config.isLocal(member)
              ? BackgroundProcess.tail(log, 0)
              : journal(member.id());
      return lines.reversed().stream()
          .filter(line -> LINE.matcher(line).matches())
          .filter(line -> !line.contains("-dialer] "))
          .limit(LAST_LINES)
          .map(FATAL::matcher)
          .filter(Matcher::matches)
          .map(line -> line.group(1))
          .findFirst();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static List<String> journal(ServerId id) throws IOException {
    Process journal =
        new ProcessBuilder(
                "journalctl",
                "--quiet",
                "--no-pager",
                "--output=cat",
                "--lines=" + JOURNAL_LINES,
                "--unit=holdfast.service",
                "--unit=holdfast@" + id + ".service")
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    try (var out = journal.getInputStream()) {
      return new String(out.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
    }
  }
}
