package holdfast.operate;

import holdfast.api.ServerStatus;
import holdfast.client.HostPort;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.server.JoinClient;
import holdfast.storage.sqlite.LockHolder;
import java.io.IOException;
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

/// Says why servers do not answer: those with another secret or version, and those of this machine.
/// A server opens its client port when its data is ready, which takes minutes after a restore.
public final class SilentServers {
  /// After an error that ends a server come two lines about its end, and some about its links.
  private static final int LAST_LINES = 3;

  /// Lines of systemd's journal in which the error is looked for: it may have a stack trace.
  private static final int JOURNAL_LINES = 100;

  /// A line that is not part of a stack trace.
  private static final Pattern LINE =
      Pattern.compile("\\S+Z [A-Z]+ +\\[.*|holdfast: .*|Terminating .*");

  /// The sentence that ends a server: at its start, of a thread that it needs, or of Java itself.
  private static final Pattern FATAL =
      Pattern.compile(
          "(?:\\S+ ERROR \\[[^\\]]*] (?:ProcessEnd|Server): |holdfast: |(?=Terminating ))(.*)");

  private SilentServers() {}

  /// Why servers do not answer.
  ///
  /// @param runs whether their processes run
  public record Cause(Collection<ServerId> servers, boolean runs, String sentence) {}

  /// Returns the causes that are known for servers of `members`: of those with another secret or
  /// version, and of those on this machine.
  public static List<Cause> causes(
      ServerConfig config, List<Member> members, ClusterStatus status) {
    List<Cause> causes = new ArrayList<>(strangers(config, status));
    for (Member member : members) {
      if (status.strangers().contains(member.id()) || status.of(member).isPresent()) {
        continue;
      }
      Path log = config.directory(member.id()).resolve("server.log");
      Optional<LockHolder> process = process(config, member);
      if (process.isPresent()) {
        String guess =
            "runs (%s) and does not answer at %s yet: it prepares its data, or waits for its disk%s"
                .formatted(
                    process.get(),
                    new HostPort(member.host(), member.clientPort()),
                    Files.isReadable(log) ? "; its log: " + log : "");
        causes.add(
            new Cause(
                List.of(member.id()),
                true,
                "server " + member.id() + " " + known(member, status).orElse(guess)));
      } else {
        lastError(config, member, log)
            .ifPresent(text ->
                causes.add(
                    new Cause(
                        List.of(member.id()),
                        false,
                        "server %s ended by itself: %s".formatted(member.id(), text))));
      }
    }
    return causes;
  }

  /// Why the others have no link to a server that runs, if they know.
  private static Optional<String> known(Member member, ClusterStatus status) {
    return status
        .view()
        .flatMap(view -> view.row(member))
        .flatMap(ServerStatus::why)
        .filter(why -> why.startsWith(ServerStatus.RUNS));
  }

  /// The process of a server of this machine; empty if there is none.
  private static Optional<LockHolder> process(ServerConfig config, Member member) {
    try {
      Optional<LockHolder> user = LockHolder.of(config.directory(member.id()));
      // One that has just begun does not use the directory yet.
      return user.isPresent()
          ? user
          : PidFile.of(config, member.id())
              .running()
              .map(begun -> new LockHolder(OptionalLong.of(begun.pid())));
    } catch (IOException e) {
      // Another user's server.
      return Optional.empty();
    }
  }

  /// Servers that show a key of another secret. Those of another version derive another key from
  /// the same secret.
  private static List<Cause> strangers(ServerConfig config, ClusterStatus status) {
    Map<String, Collection<ServerId>> causes = new LinkedHashMap<>();
    for (ServerId id : new TreeSet<>(status.strangers())) {
      String why =
          config.servers().stream()
              .filter(member -> member.id().equals(id))
              .findFirst()
              .flatMap(member -> JoinClient.difference(config, config.dialed(member)))
              .map(different -> "runs, but " + different)
              .orElseGet(() -> otherSecret(config, status, id));
      causes.computeIfAbsent(why, _ -> new TreeSet<>()).add(id);
    }
    return causes.entrySet().stream()
        .map(cause ->
            new Cause(cause.getValue(), true, names(cause.getValue()) + " " + cause.getKey()))
        .toList();
  }

  private static String otherSecret(ServerConfig config, ClusterStatus status, ServerId id) {
    String advice =
        status.outdated().contains(id)
            ? "it knows only the old one. Copy the new one there and restart it; until then keep the line `old:` here"
            : status.answers().isEmpty()
                ? "correct cluster.secret (or cluster.name) in the file, or end them with `down` before you start them with a new one"
                : "if its own file is right now, restart it";
    return "runs, but with another secret than %s has: %s".formatted(config.file(), advice);
  }

  /// Says which servers know only a secret that is being replaced; empty if there are none.
  public static Optional<String> withOldSecret(ClusterStatus status) {
    TreeSet<ServerId> servers = new TreeSet<>(status.outdated());
    servers.removeAll(status.strangers());
    return servers.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "only the old secret is known to "
                + names(servers)
                + ": copy the new one into the file that its own configuration names, and restart it. Until then keep the line `old:` everywhere");
  }

  private static String names(Collection<ServerId> servers) {
    return "server " + servers.stream().map(ServerId::toString).collect(Collectors.joining(", "));
  }

  /// The message of the error that ended a server, from its log or systemd's journal.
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
