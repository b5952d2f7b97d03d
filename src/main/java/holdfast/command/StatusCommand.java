package holdfast.command;

import holdfast.api.ServerStatus;
import holdfast.config.ServerConfig;
import holdfast.console.TerminalSanitizer;
import holdfast.operate.ClusterStatus;
import holdfast.operate.SilentServers;
import holdfast.replication.log.Timeline;
import holdfast.util.StandardOutput;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jline.terminal.Attributes;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jline.utils.NonBlockingReader;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/// The `status` command: prints the cluster's status. Exit status 0 if there is a primary,
/// otherwise 1.
@Command(
    name = "status",
    description = "Show the servers, the primary, and how many more servers may fail.",
    footer = {
      "",
      "Exit status: 0 if there is a primary, otherwise 1; with --watch, of the last update.",
      "Columns: up is the uptime; applied is the index of the last applied log entry; lag is the "
          + "time since the server was last up to date; clients are client connections; free is the "
          + "space left on its disk. --json shows more.",
      "Examples: status        status --watch        status --json"
    },
    mixinStandardHelpOptions = true)
final class StatusCommand extends ConfiguredCommand {

  @Option(
      names = "--json",
      description =
          "Print the STATUS payload of the primary, or of another server if there is none.")
  private boolean json;

  @Option(
      names = "--watch",
      description = {"Update every second until q or Ctrl-C, and tell what happened meanwhile."})
  private boolean watch;

  @Override
  public Integer call() throws Exception {
    ServerConfig config = options.load();
    if (watch) {
      return watch(config);
    }
    ClusterStatus status = ClusterStatus.askCluster(config);
    PrintWriter out = spec.commandLine().getOut();
    out.print(text(config, status));
    if (!json) {
      status
          .key()
          .ifPresent(key -> out.println("connections are encrypted; the cluster's key is " + key));
    }
    out.flush();
    return exitStatus(status);
  }

  private int watch(ServerConfig config) throws IOException, InterruptedException {
    StandardOutput.endWhenCut();
    try (RefreshingOutput screen = RefreshingOutput.open(spec.commandLine().getOut(), json)) {
      StatusStory story = new StatusStory();
      while (true) {
        ClusterStatus status = ClusterStatus.askCluster(config);
        String below = json ? "" : story.after(status, Instant.now());
        if (!screen.show(text(config, status) + below)) {
          return exitStatus(status);
        }
      }
    }
  }

  private String text(ServerConfig config, ClusterStatus status) {
    if (!json) {
      return text(spec, config, status);
    }
    return status
            .view()
            .map(ClusterStatus.Answer::json)
            .orElse("{\"servers\":[],\"primary\":null,\"why\":\"no server answers\"}")
        + System.lineSeparator();
  }

  /// The table, and what is known of servers of this machine that do not answer.
  static String text(CommandSpec spec, ServerConfig config, ClusterStatus status) {
    List<SilentServers.Cause> causes = SilentServers.causes(config, config.servers(), status);
    StringBuilder text =
        new StringBuilder(StatusTable.of(config, status, causes, System.currentTimeMillis()));
    causes.forEach(cause -> text.append(cause.sentence()).append('\n'));
    SilentServers.withOldSecret(status).ifPresent(line -> text.append(line).append('\n'));
    if (status.answers().isEmpty() && causes.isEmpty()) {
      text.append("start the servers on their machines (`up`), or repair the network to them\n");
    }
    return PrintedCommand.in(spec, text.toString());
  }

  private static int exitStatus(ClusterStatus status) {
    return status.primary().isPresent() ? 0 : ExitStatus.FAILED;
  }

  /// Tells what happened in the cluster while somebody watches: servers that go and come, and each
  /// new primary.
  static final class StatusStory {
    /// The lines that are shown.
    private static final int LINES = 8;

    private static final DateTimeFormatter TIME =
        DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final Deque<String> lines = new ArrayDeque<>();
    private TreeSet<String> up = new TreeSet<>();
    private long term;

    /// When no server knew a primary any more; empty while there is one.
    private Optional<Instant> lost = Optional.empty();

    private boolean hasBegun;

    /// Takes the answers of `now`, and returns the story so far.
    String after(ClusterStatus status, Instant now) {
      Optional<ClusterStatus.Answer> primary = status.primary();
      TreeSet<String> present = new TreeSet<>();
      status.answers().forEach(answer -> present.add(answer.member().id().toString()));
      primary.ifPresent(answer ->
          answer.status().servers().stream()
              .filter(ServerStatus::up)
              .forEach(row -> present.add(row.serverId())));
      List<String> events = new ArrayList<>();
      if (hasBegun) {
        up.stream().filter(id -> !present.contains(id)).forEach(id -> events.add(id + " is gone"));
        present.stream().filter(id -> !up.contains(id)).forEach(id -> events.add(id + " is back"));
      }
      primary.ifPresent(answer -> elected(answer, now, events));
      if (primary.isEmpty() && lost.isEmpty()) {
        lost = Optional.of(now);
      }
      if (!events.isEmpty()) {
        lines.add(TIME.format(now) + " server " + String.join("; server ", events));
      }
      if (lines.size() > LINES) {
        lines.removeFirst();
      }
      up = present;
      hasBegun = true;
      return lines.isEmpty() ? "" : "\n" + String.join("\n", lines) + "\n";
    }

    private void elected(ClusterStatus.Answer primary, Instant now, List<String> events) {
      if (hasBegun && primary.status().term() != term) {
        String without =
            lost.map(since -> ", after " + Duration.between(since, now).toSeconds() + " s without")
                .orElse("");
        events.add(
            "%s elected, term %s%s"
                .formatted(
                    primary.member().id(), Timeline.termText(primary.status().term()), without));
      }
      term = primary.status().term();
      lost = Optional.empty();
    }
  }

  /// Prints a text that is updated every second. On a terminal it replaces the previous one, until
  /// q or Ctrl-C. Otherwise the texts follow each other, until the output is closed.
  private static final class RefreshingOutput implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofSeconds(1);
    private static final String HOME_AND_CLEAR = "\u001b[H\u001b[2J";

    private final PrintWriter out;
    private final Optional<Terminal> terminal;
    private final Optional<Attributes> before;
    private final CountDownLatch interrupted = new CountDownLatch(1);

    private RefreshingOutput(PrintWriter out, Optional<Terminal> terminal) {
      this.out = out;
      this.terminal = terminal;
      this.before = terminal.map(Terminal::enterRawMode);
      terminal.ifPresent(
          screen -> screen.handle(Terminal.Signal.INT, _ -> interrupted.countDown()));
    }

    /// Opens the output, which refreshes in place on a terminal.
    ///
    /// @param plain print one text after another even on a terminal
    static RefreshingOutput open(PrintWriter out, boolean plain) throws IOException {
      boolean isTerminal = StandardOutput.isTerminal();
      return new RefreshingOutput(
          out,
          isTerminal && !plain
              ? Optional.of(TerminalBuilder.builder().system(true).build())
              : Optional.empty());
    }

    /// Shows `text` for a second. Returns false if the user or reader has quit.
    boolean show(String text) throws IOException, InterruptedException {
      if (terminal.isEmpty()) {
        out.print(text);
        // checkError also flushes.
        boolean isRead = !out.checkError();
        return isRead && !interrupted.await(PAUSE.toMillis(), TimeUnit.MILLISECONDS);
      }
      Terminal screen = terminal.get();
      screen
          .writer()
          .print(HOME_AND_CLEAR + TerminalSanitizer.text(text) + "\nq or Ctrl-C quits\n");
      screen.flush();
      return !quits(screen.reader());
    }

    private boolean quits(NonBlockingReader keys) throws IOException {
      long deadline = System.nanoTime() + PAUSE.toNanos();
      while (interrupted.getCount() > 0) {
        long left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
        if (left <= 0) {
          return false;
        }
        int key = keys.read(left);
        if (key == 'q' || key == 'Q' || key == NonBlockingReader.EOF) {
          return true;
        }
      }
      return true;
    }

    @Override
    public void close() throws IOException {
      if (terminal.isPresent()) {
        before.ifPresent(terminal.get()::setAttributes);
        terminal.get().close();
      }
    }
  }
}
