package holdfast.demo;

import holdfast.api.OkPayload;
import holdfast.api.ServerAddress;
import holdfast.api.ServerEvent;
import holdfast.api.ServerStatus;
import holdfast.client.ChatClient;
import holdfast.client.Notice;
import holdfast.config.ConfigException;
import holdfast.demo.ClusterDrill.Failover;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/// The scripted demo: two users chat on five servers while two servers are killed, and a final
/// check shows that nothing was lost. Takes about a minute.
public final class Demo {
  private static final int SERVERS = 5;
  private static final int WRITERS = 4;

  /// Interval between the messages of one writer.
  private static final Duration MESSAGE_INTERVAL = Duration.ofMillis(20);

  /// Gives the viewer time to read a line.
  private static final Duration PAUSE = Duration.ofMillis(1500);

  private final ClusterDrill drill;
  private final Narrator narrator;
  private final Cue cue;

  /// Lets the viewer decide when the demo continues.
  public interface Cue {
    /// Blocks until the viewer is ready for the next step.
    ///
    /// @param next describes that step, such as "restarts both"
    void await(String next) throws IOException;
  }

  private Demo(ClusterDrill drill, Narrator narrator, Cue cue) {
    this.drill = drill;
    this.narrator = narrator;
    this.cue = cue;
  }

  /// Runs the demo. Returns true if writes continued after each failure and no message was lost,
  /// duplicated or reordered.
  ///
  /// @param cue is awaited before servers are killed or restarted
  public static boolean run(List<String> sets, Narrator narrator, Cue cue)
      throws IOException, ConfigException, InterruptedException, SQLException {
    try (ClusterDrill drill = ClusterDrill.of(SERVERS, sets);
        var _ = drill.cluster().closeOnSignal(narrator)) {
      Demo demo = new Demo(drill, narrator, cue);
      try {
        return demo.play();
      } catch (DrillException e) {
        narrator.bad("FAILED: " + e.getMessage());
        narrator.say("Logs and databases are kept in " + drill.cluster().directory());
        drill.cluster().keepFiles();
        return false;
      }
    }
  }

  private boolean play() throws IOException, InterruptedException, DrillException, SQLException {
    narrator.chapter("1. Five servers");
    narrator.say("Each server is a separate process with its own database, all on this machine.");
    drill.startAll();
    drill.awaitAllUp();
    Member primary = drill.primary();
    narrator.say(
        "They elected server %s primary. It puts all messages in order; the other four keep"
            .formatted(primary.id()));
    narrator.say("copies. A message counts once three of the five have it on disk.");
    printPage();
    pause();

    narrator.chapter("2. Two users on different servers, and background traffic");
    Member other =
        drill.cluster().members().stream()
            .filter(member -> !member.id().equals(primary.id()))
            .findFirst()
            .orElseThrow();
    try (DemoUser alice = new DemoUser("alice", primary);
        DemoUser bob = new DemoUser("bob", other)) {
      drill.startLoad(WRITERS, MESSAGE_INTERVAL);
      narrator.say(
          "In the background, %d writers each send a numbered message every %d ms."
              .formatted(WRITERS, MESSAGE_INTERVAL.toMillis()));
      alice.send(bob, "Hi Bob! I'm on server " + describeServer(alice) + ". You?");
      pause();
      bob.send(alice, "On server " + describeServer(bob) + ". We still see the same messages.");
      pause();

      narrator.chapter("3. The primary crashes");
      String before = alice.server();
      Failover first = kill(alice, bob, "Can you still read this?");
      bob.send(alice, "Every word. Where are you now?");
      pause();
      alice.send(
          bob,
          before.equals(alice.server())
              ? "Still on server " + before + ": a different one crashed."
              : "On server " + alice.server() + ". I just kept typing.");
      pause();

      narrator.chapter("4. The new primary crashes, too");
      Failover second = kill(bob, alice, "There goes the next one. Still there, Alice?");
      alice.send(bob, "Still here, on server " + alice.server() + ".");
      pause();
      printServersUp();
      bob.send(alice, "Two of five are down, and we are still talking.");
      pause();

      narrator.chapter("5. Both servers restart");
      cue.await("restarts both");
      drill.restart(List.of(first.killed(), second.killed()));
      drill.awaitAllUp();
      narrator.say(
          "Servers %s and %s are back, and catch up while the traffic continues."
              .formatted(first.killed(), second.killed()));
      pause();
      alice.send(bob, "Welcome back, you two.");
      return verify(List.of(first, second));
    }
  }

  /// Describes the server that `user` is connected to, with its current role.
  private String describeServer(DemoUser user) throws InterruptedException, DrillException {
    boolean isPrimary = drill.primary().id().toString().equals(user.server());
    return user.server() + (isPrimary ? ", the primary" : ", a backup");
  }

  /// Pauses so that a viewer can read along.
  private static void pause() throws InterruptedException {
    Thread.sleep(PAUSE);
  }

  /// Kills the primary while `speaker` sends `words`.
  private Failover kill(DemoUser speaker, DemoUser listener, String words)
      throws IOException, InterruptedException, DrillException {
    cue.await("kills the primary, server " + drill.primary().id());
    narrator.say("Killing the primary with kill -9 in the middle of the traffic.");
    ClusterDrill.Crash crash = drill.killPrimary();
    narrator.say("Server " + crash.id() + " is down.");
    speaker.send(listener, words);
    Failover failover = drill.awaitFailover(crash);
    narrator.good(
        String.format(
            Locale.ROOT,
            "Server %s took over. The writers waited %d ms (median of %d;" + " longest %d ms).",
            failover.successor(),
            failover.median().toMillis(),
            WRITERS,
            failover.longest().toMillis()));
    pause();
    return failover;
  }

  private void printPage() throws InterruptedException {
    drill.status().primary().stream()
        .flatMap(primary -> primary.status().servers().stream())
        .flatMap(server -> server.web().stream())
        .findFirst()
        .ifPresent(address -> narrator.say("Watch them in a browser: " + address + "/cluster"));
  }

  private void printServersUp() throws InterruptedException {
    drill
        .status()
        .primary()
        .ifPresent(primary ->
            narrator.say(
                "Up: servers "
                    + primary.status().servers().stream()
                        .filter(ServerStatus::up)
                        .map(ServerStatus::serverId)
                        .collect(Collectors.joining(", "))
                    + ", primary "
                    + primary.member().id()
                    + ". Three of five is a majority: everything still works, but another failure would stop writes."));
  }

  private boolean verify(List<Failover> failovers)
      throws InterruptedException, DrillException, SQLException {
    narrator.chapter("6. Was anything lost?");
    LossCheck.Report report = drill.compare();
    for (Map.Entry<ServerId, String> digest : report.digests().entrySet()) {
      narrator.say(
          "server %s: %,d messages on disk, digest %s"
              .formatted(digest.getKey(), report.messages(), digest.getValue()));
    }
    boolean passed = report.faults().isEmpty();
    if (passed) {
      narrator.good(
          "All five hold the same messages in the same order. Each of the %,d acknowledged messages is"
              .formatted(drill.acknowledged().count()));
      narrator.good("there exactly once, in its sender's order.");
    } else {
      report.faults().forEach(narrator::bad);
      narrator.bad("FAILED");
      drill.cluster().keepFiles();
      narrator.say("Logs and databases are kept in " + drill.cluster().directory());
    }
    narrator.chapter("7. How long did each failover take?");
    narrator.say(
        "Time without writes after kill -9, as seen by the writers (target: median %d ms, none over %d ms):"
            .formatted(Failover.MEDIAN_TARGET.toMillis(), Failover.LONGEST_TARGET.toMillis()));
    for (Failover failover : failovers) {
      narrator.say(
          String.format(
              Locale.ROOT,
              "server %s -> %s: median %4d ms, longest %4d ms",
              failover.killed(),
              failover.successor(),
              failover.median().toMillis(),
              failover.longest().toMillis()));
    }
    return passed;
  }

  /// One of the two chatting users.
  private final class DemoUser implements ChatClient.Listener, AutoCloseable {
    private static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(30);
    private static final int RECEIVED_MAX = 1_024;

    private final String name;

    private final ChatClient client;

    /// Received texts in order.
    private final BlockingQueue<String> received = new ArrayBlockingQueue<>(RECEIVED_MAX);

    /// Registers an account through `server` and logs in.
    DemoUser(String name, Member server) throws InterruptedException, DrillException {
      this.name = name;
      this.client = SteadyLoad.signUp(name, name + " likes dolphins", server, this);
    }

    /// Returns the ID of the server that this client is connected to.
    String server() {
      return client.server().map(ServerAddress::serverId).orElse("?");
    }

    /// Sends a message and waits until the other user has received it.
    void send(DemoUser other, String text) throws DrillException, InterruptedException {
      long begun = System.nanoTime();
      OkPayload.Sent sent =
          SteadyLoad.await(
              client.send("@" + other.name, text), name + " could not send '" + text + "'");
      drill.acknowledged().add(name, text, sent.seq());
      String actual = other.received.poll(DELIVERY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      if (!text.equals(actual)) {
        throw new DrillException(
            name
                + " sent '"
                + text
                + "', and "
                + other.name
                + (actual == null ? " received nothing" : " received '" + actual + "'"));
      }
      narrator.chat(name, server(), text, Duration.ofNanos(System.nanoTime() - begun));
    }

    @Override
    public void onEvent(ServerEvent event) {
      if (event instanceof ServerEvent.Message message && !message.sender().equals(name)) {
        received.add(message.text());
      }
    }

    @Override
    public void onNotice(Notice notice) {
      if (notice instanceof Notice.FailedOver over) {
        narrator.aside(
            String.format(
                Locale.ROOT,
                "%s's client: server %s is gone; on server %s after %.1f s; nothing lost",
                name,
                over.from().serverId(),
                over.to().serverId(),
                over.took().toMillis() / 1000.0));
      }
    }

    @Override
    public void close() {
      client.close();
    }
  }
}
