package holdfast.command;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.client.DirectClient;
import holdfast.config.ConfigException;
import holdfast.config.LocalSecret;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.config.ServersFile;
import holdfast.operate.ClusterStatus;
import holdfast.operate.ExitStatus;
import holdfast.operate.OperatorClient;
import holdfast.operate.Poll;
import holdfast.operate.Systemd;
import holdfast.operate.status.ClusterAdvice;
import holdfast.operate.status.MemberAdvice;
import holdfast.operate.status.StatusTable;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import holdfast.replication.member.MemberChange;
import holdfast.server.JoinClient;
import holdfast.server.LeftoverDirectories;
import holdfast.util.FileOwner;
import holdfast.util.LocalHost;
import holdfast.util.StandardOutput;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The commands that change the cluster's members or their roles.
final class MemberCommands {
  private MemberCommands() {}

  /// Returns the DNS names under which browsers reach `server`: first the name that all servers
  /// share, and then the server's own name.
  static List<String> dnsNames(ServerConfig config, ServerId server) {
    return Stream.of(config.web().url(), config.web().urlOf(server))
        .flatMap(Optional::stream)
        .map(url -> url.replaceAll("^\\w+://|:\\d+$", ""))
        .filter(host -> !host.matches("[\\d.]+|\\[.*]|localhost"))
        .distinct()
        .toList();
  }

  /// Returns advice on updating the DNS records of `server`, or empty if the server has no DNS
  /// name.
  private static Optional<String> dnsAdvice(
      ServerConfig config, ServerId server, DnsChange change) {
    String names = String.join(" and ", dnsNames(config, server));
    String advice =
        switch (change) {
          case ADD ->
              "the address of server %s must be in %s before you start it".formatted(server, names);
          case MOVE -> "change the address of server %s in %s".formatted(server, names);
          case REMOVE -> "remove the old address of server %s from %s".formatted(server, names);
        };
    String place = config.web().isOpen() ? "DNS" : "DNS or your reverse proxy";
    return Optional.of("In %s, %s.".formatted(place, advice)).filter(_ -> !names.isEmpty());
  }

  private static String lineAdvice(ServerId removed) {
    return "If the config file on its machine still has the line server.%s, delete that line, or `up` keeps starting the server."
        .formatted(removed);
  }

  private enum DnsChange {
    ADD,
    MOVE,
    REMOVE
  }

  /// Base class of commands that report how a membership change affects fault tolerance.
  abstract static class MembershipChange extends ConfiguredCommand {
    /// How long to wait for an election to end, or for the number of tolerated failures to rise.
    private static final Duration STABLE_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /// Returns the most reliable status, after waiting briefly for it to be stable.
    static ClusterStatus.Response viewBefore(ServerConfig config)
        throws IOException, InterruptedException {
      ClusterStatus.Response first =
          OperatorClient.requireStatus(config).requireOwn().view().orElseThrow();
      return isStable(config, first)
          ? first
          : awaitStable(config, first.members(), _ -> true).requireOwn().view().orElse(first);
    }

    private static boolean isStable(ServerConfig config, ClusterStatus.Response view) {
      return view.isPrimary() && new MemberAdvice(config, view.status()).isToleranceFinal();
    }

    private static ClusterStatus awaitStable(
        ServerConfig config, List<Member> members, Predicate<OkPayload.Status> isCurrent)
        throws InterruptedException {
      return Poll.latest(
          STABLE_TIMEOUT,
          POLL_INTERVAL,
          () -> ClusterStatus.query(config, members, STATUS_TIMEOUT),
          status ->
              status
                  .view()
                  .filter(view -> isStable(config, view) && isCurrent.test(view.status()))
                  .isPresent());
    }

    /// Warns if removing `subject` lowers fault tolerance. Returns false if the operator cancels.
    boolean confirmRemoval(
        ServerConfig config, OkPayload.Status view, ServerId subject, boolean yes)
        throws IOException {
      Optional<String> warning =
          Optional.of(
              "there is no primary, so it is unknown how many servers may fail afterwards.");
      if (view.primary().isPresent()) {
        MemberAdvice advice = new MemberAdvice(config, view);
        view.row(subject)
            .filter(row -> !row.up())
            .flatMap(advice::onlyCopy)
            .ifPresent(text -> printLine(text + ". Keep its disk if it still exists."));
        warning = view.row(subject).flatMap(advice::removalWarning);
      }
      warning.ifPresent(text -> printLine("warning: " + text));
      return warning.isEmpty()
          || yes
          || !StandardOutput.isTerminal()
          || isConfirmed("remove server %s permanently".formatted(subject));
    }

    /// Prints how many servers may fail now that `subject` was added or removed, and the next
    /// steps.
    ///
    /// @param members the servers to query; the config file may list none that remains
    void printTolerance(
        ServerConfig config, List<Member> members, ServerId subject, boolean isMember)
        throws InterruptedException {
      Predicate<OkPayload.Status> isCurrent = view -> view.row(subject).isPresent() == isMember;
      List<Member> others =
          members.stream().filter(one -> isMember || !one.id().equals(subject)).toList();
      ClusterStatus status = awaitStable(config, others, isCurrent);
      Optional<OkPayload.Status> view =
          status
              .view()
              .map(ClusterStatus.Response::status)
              .filter(isCurrent)
              .filter(_ -> status.choice().conflict().isEmpty());
      printLine(view.map(StatusTable::summary).orElse("`status` shows how many servers may fail."));
      if (view.isPresent() && status.acceptsWrites()) {
        new ClusterAdvice(config, status, List.of())
            .memberSteps(row -> !row.member().id().equals(subject))
            .forEach(this::printLine);
        new MemberAdvice(config, view.get()).growth().ifPresent(this::printLine);
      }
    }
  }

  /// Base class of commands that assign an address to a server. They write the members to this
  /// machine's config file, and print the `join` command for the server's machine.
  abstract static class AddressChange extends MembershipChange {
    /// How long to wait until a server's status shows a change that has been committed.
    private static final Duration VIEW_TIMEOUT = Duration.ofSeconds(20);

    /// Prints how to start `added`.
    ///
    /// @param replaced the server that `added` replaces, if any
    void print(ServerConfig config, Member added, Optional<ServerId> replaced)
        throws ConfigException, IOException, InterruptedException {
      PrintWriter out = spec.commandLine().getOut();
      out.printf(
          "server %s is a member of the cluster, and can get a vote once it has caught up.%n",
          added.id());
      String file = write(config, added, replaced);
      replaced.flatMap(old -> dnsAdvice(config, old, DnsChange.REMOVE)).ifPresent(out::println);
      dnsAdvice(config, added.id(), DnsChange.ADD).ifPresent(out::println);
      if (!config.isLocal(added)) {
        printFilesToCopy(config);
      }
      printTolerance(config, ClusterStatus.queryCluster(config).members(config), added.id(), true);
      if (!config.isLocal(added)) {
        out.println(
            "Run this command on the machine of server %s. It contains the cluster secret, so keep it private."
                .formatted(added.id()));
        out.println("  " + JoinCommand.line(spec, config, added, file, false, clusterId(config)));
      } else {
        out.printf(
            "Start server %s:%n  %s%n", added.id(), PrintedCommand.of(spec, "up " + added.id()));
      }
      out.flush();
    }

    /// Returns the cluster's id, if a server that is running on this machine has it.
    static Optional<String> clusterId(ServerConfig config) throws InterruptedException {
      return ClusterStatus.queryCluster(config).responses().stream()
          .map(ClusterStatus.Response::member)
          .filter(config::isLocal)
          .flatMap(own -> LeftoverDirectories.clusterOf(config.directory(own.id())).stream())
          .findFirst();
    }

    /// Lists the files that the other machine needs, but that `join` does not write.
    void printFilesToCopy(ServerConfig config) {
      config
          .otherFiles()
          .forEach((key, path) ->
              printLine(
                  "Copy %s (%s) to its machine, readable by the server.".formatted(path, key)));
    }

    /// Writes the cluster's members to this machine's config file, and returns the new content. The
    /// file itself may be outdated, because a change that is made on another machine does not
    /// update it.
    String write(ServerConfig config, Member added, Optional<ServerId> replaced)
        throws IOException, InterruptedException {
      List<Member> known =
          Poll.until(
                  VIEW_TIMEOUT,
                  () ->
                      Optional.of(ClusterStatus.queryCluster(config))
                          .filter(status -> status.choice().conflict().isEmpty())
                          .flatMap(ClusterStatus::view)
                          .map(ClusterStatus.Response::members)
                          .filter(members -> members.stream().anyMatch(added::sameAddress)))
              .orElseThrow(() ->
                  new IOException(
                      "the change was made, but no server reports it; see `status`, then run this command again"));
      List<Member> members = new ArrayList<>(known);
      members.removeIf(one ->
          one.id().equals(added.id())
              || replaced.equals(Optional.of(one.id()))
              || one.collidesWith(added));
      members.add(added);
      String text = ServersFile.withServers(ServersFile.read(config.file()), members);
      try {
        ServersFile.write(config.file(), text);
        printLine(
            "%s now lists the cluster's %d servers.".formatted(config.file(), members.size()));
      } catch (IOException e) {
        printError(config.file() + " was not updated: " + FileOwner.describe(e));
      } catch (ConfigException e) {
        printError(config.file() + " was not updated: " + e.getMessage());
      }
      return text;
    }

    /// Returns false, and says what to do, if a new server at `address` could not reach `members`
    /// because they have loopback addresses.
    boolean canReach(ServerConfig config, String address, List<Member> members) {
      String host = address.replaceFirst(":[^:]*:[^:]*$", "").replaceAll("[\\[\\]]", "");
      List<Member> onLoopback =
          members.stream().filter(member -> MemberReader.isLoopback(member.host())).toList();
      if (MemberReader.isLoopback(host) || onLoopback.isEmpty()) {
        return true;
      }
      printLine(loopbackAdvice(config, onLoopback));
      return false;
    }

    /// Returns instructions for moving this machine's servers from loopback to a network address.
    private static String loopbackAdvice(ServerConfig config, List<Member> onLoopback) {
      List<String> lines = new ArrayList<>();
      lines.add(
          "not done: the existing servers are reachable only from this machine. To put a single server"
              + " on the network under a public name, use `init`. Otherwise replace HOST with this"
              + " machine's network address, and write these lines to "
              + config.file()
              + ":");
      for (Member member : onLoopback) {
        lines.add("  server.%s=%s".formatted(member.id(), addressTemplate(member)));
      }
      if (config.secret().isEmpty()) {
        lines.add("Copy the secret next to that file:");
        lines.add(
            "  %scp -p %s %s"
                .formatted(
                    Systemd.manages(config.file()) ? "sudo " : "",
                    LocalSecret.file(config.dataDir()),
                    config.secretFile()));
      }
      lines.add("Stop and start the servers, then run this command again.");
      return String.join("\n", lines);
    }

    private static String addressTemplate(Member member) {
      return "HOST:%d:%d".formatted(member.clientPort(), member.peerPort());
    }
  }

  /// The `add` command: makes a new server a member before it starts.
  @Command(
      name = "add",
      description = "Add a new server to the cluster, and print the command for its machine.",
      footer = {
        "",
        "The new server does not vote until it is running and has caught up, so the cluster is not "
            + "affected in the meantime. Run this on any machine of the cluster; no other file needs editing.",
        "Exit status: 0 added, 4 rejected, 1 result unknown or no server answers.",
        "Examples: add 4 10.0.0.4        add 4 10.0.0.4:8094:8084"
      },
      mixinStandardHelpOptions = true)
  static final class Add extends AddressChange {

    @Parameters(
        index = "0",
        paramLabel = "N",
        description = "Number of the new server; it must never have been used in this cluster.")
    private ServerId id = new ServerId(1);

    @Parameters(
        index = "1",
        paramLabel = "HOST[:CLIENT_PORT:PEER_PORT]",
        description = "Address of the new server (default: the first server's ports).")
    private String address = "";

    @Override
    public Integer call() throws Exception {
      ServerConfig config = options.load();
      Optional<ClusterStatus.Response> view =
          ClusterStatus.queryCluster(config).requireOwn().view();
      if (!canReach(config, address, view.map(ClusterStatus.Response::members).orElse(List.of()))) {
        return ExitStatus.REJECTED;
      }
      Member member = JoinClient.at(config, id, address);
      ask(
          new ServerAdmin.AddServer(RequestHeader.PLAIN, new MemberChange.Add(member)),
          OkPayload.Empty.class);
      print(config, member, Optional.empty());
      return 0;
    }
  }

  /// The `replace` command: replaces a server whose disk or machine is lost.
  @Command(
      name = "replace",
      description = "Replace server N with a new server.",
      footer = {
        "",
        "The old server is removed first, and permanently; if it still runs, use `add` and then `remove` instead. The new server does not vote until it is running and "
            + "has caught up. The output shows the command to run on its machine, and any DNS changes.",
        "Exit status: 0 replaced, 4 rejected, 1 cancelled, result unknown or no server answers. To resume an "
            + "interrupted replacement, run the command again.",
        "Example: replace 3 --by 6 10.0.0.6:8091:8081"
      },
      mixinStandardHelpOptions = true)
  static final class Replace extends AddressChange {
    @Parameters(index = "0", paramLabel = "N", description = "Number of the server to replace.")
    private ServerId subject = new ServerId(1);

    @Option(
        names = "--by",
        paramLabel = "M",
        required = true,
        description = "Number of the new server; it must never have been used in this cluster.")
    private ServerId successor = new ServerId(1);

    @Parameters(
        index = "1",
        paramLabel = "HOST[:CLIENT_PORT:PEER_PORT]",
        description = "Address of the new server (default: the first server's ports).")
    private String address = "";

    @Option(
        names = "--lose-files",
        description = "Proceed even if the server may have the last copy of a file.")
    private boolean loseFiles;

    @Option(names = "--yes", description = "Do not ask before lowering fault tolerance.")
    private boolean yes;

    @Override
    public Integer call() throws Exception {
      ServerConfig config = options.load();
      Member next = JoinClient.at(config, successor, address);
      ClusterStatus.Response view = viewBefore(config);
      if (!canReach(config, address, view.members())) {
        return ExitStatus.REJECTED;
      }
      if (!confirmRemoval(config, view.status(), subject, yes)) {
        return ExitStatus.FAILED;
      }
      MemberChange.Replace change = new MemberChange.Replace(subject, next);
      ask(
          new ServerAdmin.ReplaceServer(RequestHeader.PLAIN, change, loseFiles),
          OkPayload.Empty.class);
      printLine("server %s was removed from the cluster permanently.".formatted(subject));
      // `print` deletes the line on this machine.
      if (view.members().stream()
          .anyMatch(one -> one.id().equals(subject) && !config.isLocal(one))) {
        printLine(lineAdvice(subject));
      }
      print(config, next, Optional.of(subject));
      return 0;
    }
  }

  /// The `move` command: changes a server's address.
  @Command(
      name = "move",
      description = "Change the address of server N. It keeps its number, data and vote.",
      footer = {
        "",
        "Stop the server first: afterwards the other servers use only the new address. Move "
            + "its data directory there, and start it with the printed command.",
        "Exit status: 0 changed, 4 rejected, 1 result unknown or no server answers.",
        "Example: move 3 10.0.0.9:8091:8081"
      },
      mixinStandardHelpOptions = true)
  static final class Move extends AddressChange {
    @Parameters(index = "0", paramLabel = "N", description = "The server's number.")
    private ServerId subject = new ServerId(1);

    @Parameters(
        index = "1",
        paramLabel = "HOST[:CLIENT_PORT:PEER_PORT]",
        description = "The new address (default: the first server's ports).")
    private String address = "";

    @Override
    public Integer call() throws Exception {
      ServerConfig config = options.load();
      Member there = JoinClient.at(config, subject, address);
      MemberChange.Move change =
          new MemberChange.Move(subject, there.host(), there.clientPort(), there.peerPort());
      ask(new ServerAdmin.MoveServer(RequestHeader.PLAIN, change), OkPayload.Empty.class);
      printLine("server %s now has the address %s.".formatted(subject, MemberReader.text(there)));
      if (!hasRun(config)) {
        print(config, there, Optional.empty());
        return 0;
      }
      String file = write(config, there, Optional.empty());
      dnsAdvice(config, subject, DnsChange.MOVE).ifPresent(this::printLine);
      if (!LocalHost.matches(there.host())) {
        printFilesToCopy(config);
        printLine(
            "Move its data directory to %s on that machine, and delete the old copy. Then run this command there. It contains the cluster secret, so keep it private."
                .formatted(directoryElsewhere(config)));
        printLine("  " + JoinCommand.line(spec, config, there, file, true, clusterId(config)));
      } else {
        printLine("Start it there with its data directory, and delete the old copy:");
        printLine("  " + PrintedCommand.of(spec, "up " + subject));
      }
      return 0;
    }

    /// Returns false if the server has no data to move, as after a mistyped address in `add`. Only
    /// the stored members have keys; without them, a server that lacks a vote counts as new.
    private boolean hasRun(ServerConfig config) throws InterruptedException {
      return Stream.concat(
              ClusterStatus.queryCluster(config).members(config).stream(),
              ClusterStatus.storedMembers(config).orElse(List.of()).stream())
          .anyMatch(one -> one.id().equals(subject) && (one.voter() || one.key().isPresent()));
    }

    /// Returns the server's directory on a machine that is set up like this one. A directory next
    /// to the config file is shown relative to it, because a clone may be anywhere.
    private Path directoryElsewhere(ServerConfig config) {
      Path directory = config.directory(subject).toAbsolutePath();
      Path home = config.file().toAbsolutePath().getParent();
      return directory.startsWith(home) ? home.relativize(directory) : directory;
    }
  }

  /// The `remove` command: removes a server from the cluster permanently.
  @Command(
      name = "remove",
      description = "Remove server N from the cluster permanently.",
      footer = {
        "",
        "A running server shuts down automatically; a primary hands over first. The removal is rejected if too "
            + "few of the remaining servers are in sync. The command is safe to run twice. Afterwards, remove the server's address from DNS.",
        "Exit status: 0 removed, 4 rejected, 1 cancelled, result unknown or no server answers.",
        "Example: remove 3"
      },
      mixinStandardHelpOptions = true)
  static final class Remove extends MembershipChange {
    @Parameters(paramLabel = "N", description = "The server's number, which cannot be used again.")
    private ServerId subject = new ServerId(1);

    @Option(
        names = "--lose-files",
        description = "Proceed even if the server may have the last copy of a file.")
    private boolean loseFiles;

    @Option(names = "--yes", description = "Do not ask before lowering fault tolerance.")
    private boolean yes;

    @Override
    public Integer call() throws Exception {
      ServerConfig config = options.load();
      ClusterStatus.Response view = viewBefore(config);
      if (!confirmRemoval(config, view.status(), subject, yes)) {
        return ExitStatus.FAILED;
      }
      MemberChange.Remove change = new MemberChange.Remove(subject);
      ask(
          new ServerAdmin.RemoveServer(RequestHeader.PLAIN, change, loseFiles),
          OkPayload.Empty.class);
      printLine(
          "server %s was removed. If it is running, it shuts down automatically. Its number cannot be used again"
              .formatted(subject));
      printLine(lineAdvice(subject));
      dnsAdvice(config, subject, DnsChange.REMOVE).ifPresent(this::printLine);
      printTolerance(config, view.members(), subject, false);
      return 0;
    }
  }

  /// The `transfer` command: makes another server primary.
  @Command(
      name = "transfer",
      description = "Make server N primary. No write fails; a few may be slower.",
      footer = {"", "Exit status: 0 success, 1 failed.", "Example: transfer 2"},
      mixinStandardHelpOptions = true)
  static final class Transfer extends ConfiguredCommand {
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(20);

    @Parameters(paramLabel = "N", description = "The server's number.")
    private ServerId target = new ServerId(1);

    @Override
    public Integer call() throws Exception {
      ServerConfig config = options.load();
      PrintWriter out = spec.commandLine().getOut();
      ClusterStatus status = ClusterStatus.queryCluster(config).requireOwn();
      Optional<Member> primary = status.primary().map(ClusterStatus.Response::member);
      if (primary.isEmpty()) {
        out.println("not done: there is no primary; see " + PrintedCommand.of(spec, "status"));
        return ExitStatus.FAILED;
      }
      if (primary.get().id().equals(target)) {
        out.println("server " + target + " is already primary");
        return 0;
      }
      try (DirectClient link = OperatorClient.connect(config, primary.get(), status.choice())) {
        OkPayload.PrimaryMoved moved =
            link.ask(
                new ServerAdmin.TransferPrimary(RequestHeader.PLAIN, target),
                OkPayload.PrimaryMoved.class,
                TRANSFER_TIMEOUT);
        out.println(
            "server %s is now primary in term %s; the previous primary was server %s"
                .formatted(moved.primary(), Timeline.termText(moved.term()), primary.get().id()));
        return 0;
      }
    }
  }
}
