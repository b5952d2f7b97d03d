package holdfast.tools;

import holdfast.client.ChatClient;
import holdfast.config.ConfigException;
import holdfast.demo.ClusterDrill;
import holdfast.demo.DrillException;
import holdfast.demo.LocalCluster;
import holdfast.demo.LossCheck;
import holdfast.demo.Narrator;
import holdfast.demo.SteadyLoad;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/// The check behind test-scripts/irc-clients.sh. Five users write numbered lines in one room, with
/// WeeChat, irssi, a plain IRC client, the console and the JSON protocol. One user's server is
/// killed, and another's is paused and later resumed. Then every log and screen is compared with
/// the databases.
public final class IrcClients implements AutoCloseable {
  private static final int SERVERS = 5;
  private static final String ROOM = "#town";

  /// WeeChat and irssi throttle lines that are typed faster than this.
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(2_500);

  /// The interval of the reference writer. Its first line after a failure shows which clients have
  /// reconnected.
  private static final Duration REFERENCE_INTERVAL = Duration.ofMillis(400);

  /// Time of undisturbed chat between two failures.
  private static final Duration QUIET_PERIOD = Duration.ofSeconds(10);

  /// Timeout for reconnecting. Clients notice an unresponsive server after 10 to 45 s.
  private static final Duration RECONNECT_TIMEOUT = Duration.ofMinutes(2);

  private static final int COLUMNS = 130;
  private static final int ROWS = 40;

  /// Large enough for all lines, since the console's screen serves as its log.
  private static final int CONSOLE_ROWS = 1_000;

  private final ClusterDrill drill;
  private final Narrator narrator;
  private final List<RoomWriter> writers = new ArrayList<>();

  private IrcClients(ClusterDrill drill, Narrator narrator) {
    this.drill = drill;
    this.narrator = narrator;
  }

  /// `[ROUNDS] [--set KEY=VALUE]...`
  public static void main(String[] arguments) throws Exception {
    CheckProgram.run(
        arguments,
        1,
        "",
        0,
        (rounds, _, sets, narrator) -> {
          for (int round = 1; round <= rounds; round++) {
            narrator.chapter("Round " + round + " of " + rounds);
            if (!run(sets, narrator)) {
              return false;
            }
          }
          return true;
        });
  }

  private static boolean run(List<String> sets, Narrator narrator)
      throws IOException, ConfigException, InterruptedException, SQLException {
    List<String> all = new ArrayList<>(IrcUsers.servers(SERVERS));
    all.addAll(sets);
    try (ClusterDrill drill = ClusterDrill.of(SERVERS, all);
        var _ = drill.cluster().closeOnSignal(narrator);
        IrcClients clients = new IrcClients(drill, narrator)) {
      boolean passed;
      try {
        drill.startAll();
        drill.awaitAllUp();
        clients.enter(all);
        clients.failures();
        passed = clients.check();
      } catch (DrillException e) {
        narrator.bad("FAILED: " + e.getMessage());
        passed = false;
      }
      if (!passed) {
        narrator.say("Logs and databases are kept in " + drill.cluster().directory());
        drill.cluster().keepFiles();
      }
      return passed;
    }
  }

  // ---- users

  private void enter(List<String> sets) throws IOException, InterruptedException, DrillException {
    LocalCluster cluster = drill.cluster();
    List<Member> members = cluster.members();
    List<String> names = List.of("dora", "wanda", "ivan", "paul", "carla");
    for (String name : names) {
      SteadyLoad.signUp(name, IrcUsers.PASSWORD, members.getFirst(), new ChatClient.Listener() {})
          .close();
    }
    List<String> options = new ArrayList<>(List.of("--config", cluster.config().file().toString()));
    sets.forEach(set -> options.addAll(List.of("--set", set)));
    IrcUsers programs = new IrcUsers(cluster.directory(), cluster.config(), options, ROOM);
    RoomUser dora = LibraryUser.open(names.get(0), ROOM, members.getLast(), drill.acknowledged());
    List<RoomUser> others =
        List.of(
            programs.weechat(names.get(1), COLUMNS, ROWS),
            programs.irssi(names.get(2), COLUMNS, ROWS),
            PlainIrcUser.start(names.get(3), ROOM, cluster.config(), 2),
            programs.console(names.get(4), COLUMNS, CONSOLE_ROWS));
    writers.add(RoomWriter.start(dora, REFERENCE_INTERVAL));
    for (RoomUser user : others) {
      writers.add(RoomWriter.start(user, WRITE_INTERVAL));
    }
    awaitAll(nextLine(System.nanoTime()));
    narrator.say("Five users in " + ROOM + ": " + places());
    Thread.sleep(QUIET_PERIOD);
  }

  private String places() throws IOException, InterruptedException {
    List<String> places = new ArrayList<>();
    for (RoomWriter writer : writers) {
      RoomUser user = writer.user();
      places.add(
          "%s (%s) on server %s".formatted(user.name(), user.program(), user.server().orElse("?")));
    }
    return String.join(", ", places);
  }

  /// Waits for and returns the reference writer's first line after `instant`.
  private String nextLine(long instant) throws InterruptedException {
    RoomWriter steady = writers.getFirst();
    while (true) {
      Optional<String> next = steady.firstAfter(instant);
      if (next.isPresent()) {
        return next.get();
      }
      Thread.sleep(REFERENCE_INTERVAL);
    }
  }

  private void awaitAll(String line) throws InterruptedException, DrillException {
    for (RoomWriter writer : writers) {
      writer.awaitShown(line, RECONNECT_TIMEOUT);
    }
  }

  // ---- failures

  private interface Failure {
    long inject(ServerId server) throws IOException, InterruptedException;
  }

  private void failures() throws IOException, InterruptedException, DrillException {
    LocalCluster cluster = drill.cluster();
    ServerId killed = fail("kill -9", writers.get(1), cluster::kill);
    ServerId stopped = fail("SIGSTOP", writers.get(2), cluster::pause);
    cluster.resume(stopped);
    drill.restart(List.of(killed));
    drill.awaitAllUp();
    narrator.say("Server %s is resumed, server %s is restarted.".formatted(stopped, killed));
    Thread.sleep(QUIET_PERIOD);
    // The resumed server must not have moved its former client's cursor backwards.
    fail("kill -9", writers.get(2), cluster::kill);
  }

  /// Makes the server of `victim` fail, and waits until all users see new lines again.
  private ServerId fail(String how, RoomWriter victim, Failure failure)
      throws IOException, InterruptedException, DrillException {
    String number =
        victim
            .user()
            .server()
            .orElseThrow(() -> new DrillException(victim.user().name() + " is not connected"));
    List<RoomWriter> affected = new ArrayList<>();
    for (RoomWriter writer : writers) {
      if (writer.user().server().equals(Optional.of(number))) {
        affected.add(writer);
      }
    }
    ServerId server = new ServerId(Integer.parseInt(number));
    long instant = failure.inject(server);
    narrator.chapter("%s for server %s".formatted(how, number));
    String line = nextLine(instant);
    for (RoomWriter writer : writers) {
      long back = writer.awaitShown(line, RECONNECT_TIMEOUT);
      boolean isAffected = affected.contains(writer);
      if (isAffected) {
        writer.add(new RoomWriter.Outage(instant, back));
      }
      narrator.say(
          String.format(
              Locale.ROOT,
              "%-6s %-10s %s  new lines after %5.1f s%s",
              writer.user().name(),
              writer.user().program(),
              isAffected ? "affected  " : "unaffected",
              (back - instant) / 1e9,
              isAffected ? ", on server " + writer.user().server().orElse("?") : ""));
    }
    Thread.sleep(QUIET_PERIOD);
    return server;
  }

  // ---- the comparison

  private boolean check() throws IOException, InterruptedException, DrillException, SQLException {
    for (RoomWriter writer : writers) {
      writer.stopWriting();
    }
    drill.restart(
        drill.cluster().members().stream()
            .filter(member -> !drill.cluster().running().contains(member))
            .map(Member::id)
            .toList());
    drill.awaitAllUp();
    LossCheck.Report report = drill.compare();
    List<String> stored = stored();
    awaitAll(stored.getLast());
    narrator.chapter("%d lines in the database of each server".formatted(stored.size()));
    RoomCheck check = new RoomCheck(stored);
    for (RoomWriter writer : writers) {
      check(writer, check);
    }
    List<String> faults = new ArrayList<>(report.faults());
    faults.addAll(check.faults());
    if (faults.isEmpty()) {
      narrator.good("Every line sent to a healthy server is stored exactly once, and every user");
      narrator.good("saw all lines in the same order.");
    }
    faults.forEach(narrator::bad);
    return faults.isEmpty();
  }

  private void check(RoomWriter writer, RoomCheck check) throws IOException, InterruptedException {
    RoomUser user = writer.user();
    boolean isIrc = !(user instanceof LibraryUser) && !user.program().equals("console");
    List<RoomCheck.Written> written = writer.written(isIrc);
    int lost = check.checkWriter(user.name(), written);
    String again = "";
    if (isIrc) {
      List<String> replayed =
          check.checkLog(
              user.name(),
              writer.shown(),
              written.stream().map(RoomCheck.Written::text).collect(Collectors.toSet()));
      again = ", %d shown again%s".formatted(replayed.size(), age(writer, replayed));
    } else {
      check.checkScreen(user.name(), writer.shown());
    }
    narrator.say(
        "%-6s %-10s wrote %d lines, %d of them lost with a server%s"
            .formatted(user.name(), user.program(), written.size(), lost, again));
  }

  /// Describes how long before a failure the oldest of the replayed lines was written.
  private String age(RoomWriter reader, List<String> replayed) {
    long oldest = 0;
    for (String text : new HashSet<>(replayed)) {
      for (RoomWriter writer : writers) {
        long at = writer.writtenAt(text).orElse(Long.MAX_VALUE);
        oldest =
            Math.max(
                oldest,
                reader.outages().stream()
                    .mapToLong(outage -> outage.from() - at)
                    .filter(nanos -> nanos > 0)
                    .min()
                    .orElse(0));
      }
    }
    return replayed.isEmpty()
        ? ""
        : String.format(Locale.ROOT, ", of the last %.1f s before a failure", oldest / 1e9);
  }

  /// Returns the numbered lines in the first server's database.
  private List<String> stored() throws SQLException {
    List<String> texts = new ArrayList<>();
    try (Connection database = LossCheck.open(drill.cluster().databases().firstEntry().getValue());
        Statement statement = database.createStatement();
        ResultSet row = statement.executeQuery("SELECT text FROM message ORDER BY id")) {
      while (row.next()) {
        texts.add(row.getString(1));
      }
    }
    return texts;
  }

  @Override
  public void close() {
    writers.forEach(RoomWriter::close);
  }
}
