package holdfast.demo;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ChatClient;
import holdfast.client.ChatException;
import holdfast.client.DirectClient;
import holdfast.config.ConfigException;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.wire.ClientCodec;
import holdfast.wire.FrameException;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/// The `demo --web` mode: five servers under load, and a web page with buttons that kill, pause,
/// disconnect and start them.
public final class WebDemo implements AutoCloseable {
  private static final int SERVERS = 5;
  private static final int WRITERS = 4;

  /// Interval between the messages of one writer.
  private static final Duration MESSAGE_INTERVAL = Duration.ofMillis(40);

  /// Maximum number of past actions reported to the page.
  private static final int ACTIONS_MAX = 100;

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  /// The state of a server, as set by the last button that the viewer pressed for it.
  private enum Condition {
    RUNNING,
    DEAD,
    PAUSED,
    CUT_OFF
  }

  private record PastAction(long timeMs, ServerId server, String action) {}

  private final ClusterDrill drill;
  private final ProxyNetwork network;
  private final DemoSite site;
  private final List<Thread> threads = new ArrayList<>();
  private final List<ServerWatch> watches;
  private Optional<ChatClient> reader = Optional.empty();

  /// Wall-clock time minus System.nanoTime, in milliseconds.
  private final long clockMs =
      System.currentTimeMillis() - TimeUnit.NANOSECONDS.toMillis(System.nanoTime());

  private final Map<ServerId, Condition> conditions = new TreeMap<>();
  private final List<PastAction> pastActions = new ArrayList<>();

  private WebDemo(ClusterDrill drill, ProxyNetwork network) throws IOException {
    this.drill = drill;
    this.network = network;
    List<Member> members = drill.cluster().members();
    watches = members.stream().map(ServerWatch::new).toList();

    members.forEach(member -> conditions.put(member.id(), Condition.RUNNING));
    site = DemoSite.open(new Buttons());
  }

  /// Runs the demo until this process is interrupted.
  ///
  /// @param onReady receives the page's URL
  /// @return false if the load failed, which indicates a bug
  public static boolean run(List<String> sets, Narrator narrator, Consumer<URI> onReady)
      throws IOException, ConfigException, InterruptedException {
    try (ClusterDrill drill = ClusterDrill.of(SERVERS, sets);
        var _ = drill.cluster().closeOnSignal(narrator);
        WebDemo demo = start(drill)) {
      onReady.accept(demo.address());
      while (true) {
        Thread.sleep(CHECK_INTERVAL);
        drill.checkLoad();
      }
    } catch (DrillException e) {
      narrator.bad("FAILED: " + e.getMessage());
      return false;
    }
  }

  /// Starts the servers, the load and the web page.
  static WebDemo start(ClusterDrill drill)
      throws IOException, InterruptedException, DrillException {
    LocalCluster cluster = drill.cluster();
    List<String> webAddresses =
        LocalCluster.freePorts(cluster.members().size()).stream()
            .map(port -> "127.0.0.1:" + port)
            .toList();
    WebDemo demo = new WebDemo(drill, ProxyNetwork.create(cluster, webAddresses));
    try {
      for (Member member : drill.cluster().members()) {
        demo.network.start(member.id());
      }
      drill.awaitAllUp();
      drill.startLoad(WRITERS, MESSAGE_INTERVAL);
      for (ServerWatch watch : demo.watches) {
        demo.threads.add(Thread.ofVirtual().name("watch-" + watch.server.id()).start(watch));
      }
      ChatClient reader = SteadyLoad.reader(cluster.members().getFirst());
      demo.reader = Optional.of(reader);
      demo.threads.add(
          Thread.ofVirtual()
              .name("loss-check")
              .start(() -> drill.acknowledged().keepReadingBack(reader, demo::term)));
      return demo;
    } catch (IOException | InterruptedException | DrillException e) {
      demo.close();
      throw e;
    }
  }

  private long term() {
    return watches.stream().mapToLong(watch -> watch.term).max().orElse(0);
  }

  URI address() {
    return site.address();
  }

  /// Handles the page's requests.
  private final class Buttons implements DemoSite.Actions {
    @Override
    public String state(long sinceMs) {
      return WebDemo.this.state(sinceMs);
    }

    @Override
    public boolean act(String server, String action) throws IOException, InterruptedException {
      return WebDemo.this.act(server, action);
    }
  }

  // ---- the buttons

  private synchronized boolean act(String server, String action)
      throws IOException, InterruptedException {
    Optional<ServerId> id =
        conditions.keySet().stream().filter(known -> known.toString().equals(server)).findFirst();
    if (id.isEmpty()) {
      return false;
    }
    Optional<Condition> next =
        switch (action) {
          case "kill" -> Optional.of(Condition.DEAD);
          case "pause" -> Optional.of(Condition.PAUSED);
          case "cut" -> Optional.of(Condition.CUT_OFF);
          case "start" -> Optional.of(Condition.RUNNING);
          default -> Optional.empty();
        };
    if (next.isPresent() && next.get() != conditions.get(id.get())) {
      long instant = change(id.get(), next.get());
      if (pastActions.size() == ACTIONS_MAX) {
        pastActions.removeFirst();
      }
      pastActions.add(
          new PastAction(clockMs + TimeUnit.NANOSECONDS.toMillis(instant), id.get(), action));
    }
    return next.isPresent();
  }

  /// Puts a server into the state `next`. Returns the System.nanoTime just before the change.
  private long change(ServerId id, Condition next) throws IOException, InterruptedException {
    Condition before = conditions.put(id, next);
    if (before == Condition.DEAD) {
      network.start(id);
    }
    long now = System.nanoTime();
    long instant =
        switch (next) {
          case RUNNING -> now;
          case DEAD -> network.kill(id);
          case PAUSED -> drill.cluster().pause(id);
          case CUT_OFF -> {
            network.cutOff(id, true);
            yield now;
          }
        };
    if (before == Condition.CUT_OFF) {
      network.cutOff(id, false);
    } else if (before == Condition.PAUSED && next != Condition.DEAD) {
      drill.cluster().resume(id);
    }
    return instant;
  }

  // ---- what the page shows

  private synchronized String state(long sinceMs) {
    LossCheck.ReadBack checked = drill.acknowledged().readBack();
    return """
    {"now":%d,"acknowledged":%d,"checked":%d,"lost":%d,\
    "conditions":{%s},"status":{%s},"elections":{%s},"actions":[%s],"writes":[%s]}\
    """
        .formatted(
            System.currentTimeMillis(),
            drill.acknowledged().count(),
            checked.checked(),
            checked.lost(),
            conditions.entrySet().stream()
                .map(entry -> "\"%s\":\"%s\"".formatted(entry.getKey(), entry.getValue()))
                .collect(Collectors.joining(",")),
            replies(watch -> watch.status),
            replies(watch -> watch.elections),
            pastActions.stream()
                .map(action ->
                    "{\"time\":%d,\"server\":\"%s\",\"action\":\"%s\"}"
                        .formatted(action.timeMs(), action.server(), action.action()))
                .collect(Collectors.joining(",")),
            writes(sinceMs));
  }

  private String replies(Function<ServerWatch, Optional<ServerWatch.Reply>> which) {
    return watches.stream()
        .flatMap(watch ->
            which
                .apply(watch)
                .map(reply ->
                    "\"%s\":{\"time\":%d,\"reply\":%s}"
                        .formatted(watch.server.id(), reply.timeMs(), reply.json()))
                .stream())
        .collect(Collectors.joining(","));
  }

  /// Formats each write as a pair of its acknowledgement time and its latency, both in
  /// milliseconds.
  private String writes(long sinceMs) {
    long instant = TimeUnit.MILLISECONDS.toNanos(sinceMs - clockMs);
    return drill.writesSince(instant).stream()
        .map(write ->
            "[%d,%d]"
                .formatted(
                    clockMs + TimeUnit.NANOSECONDS.toMillis(write.acknowledged()),
                    TimeUnit.NANOSECONDS.toMillis(write.acknowledged() - write.begun())))
        .collect(Collectors.joining(","));
  }

  @Override
  public void close() throws IOException {
    site.close();
    threads.forEach(Thread::interrupt);
    reader.ifPresent(ChatClient::close);
    network.close();
  }

  /// Polls one server for STATUS several times per second, and for ELECTIONS after each change of
  /// primary. Runs until its thread is interrupted. Any thread may read the latest responses.
  private static final class ServerWatch implements Runnable {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /// A server that takes longer to respond counts as unreachable.
    private static final Duration RESPONSE_TIMEOUT = Duration.ofMillis(800);

    /// A response as it was received.
    ///
    /// @param timeMs the time of receipt, in milliseconds since the epoch
    /// @param json the payload
    record Reply(long timeMs, String json) {}

    private final Member server;
    private volatile Optional<Reply> status = Optional.empty();
    private volatile Optional<Reply> elections = Optional.empty();

    /// The term in the latest response, or 0 before the first one.
    private volatile long term;

    ServerWatch(Member server) {
      this.server = server;
    }

    @Override
    public void run() {
      try {
        while (true) {
          try (DirectClient socket =
              DirectClient.open(server.host(), server.clientPort(), RESPONSE_TIMEOUT)) {
            watch(socket);
          } catch (ChatException | IOException | FrameException e) {
            // The server is down, paused or starting, so retry.
          }
          Thread.sleep(POLL_INTERVAL);
        }
      } catch (InterruptedException e) {
        // The demo is shutting down.
      }
    }

    private void watch(DirectClient socket)
        throws IOException, FrameException, InterruptedException {
      String known = "";
      while (true) {
        byte[] response =
            socket.askJson(new ClientRequest.Status(RequestHeader.PLAIN), RESPONSE_TIMEOUT);
        status = Optional.of(reply(response));
        OkPayload.Status now = ClientCodec.payload(OkPayload.Status.class, response);
        term = now.term();
        String primary = now.primary().orElse("") + "/" + now.term();
        if (!primary.equals(known)) {
          elections =
              Optional.of(
                  reply(
                      socket.askJson(
                          new ClientRequest.Elections(RequestHeader.PLAIN), RESPONSE_TIMEOUT)));
          known = primary;
        }
        Thread.sleep(POLL_INTERVAL);
      }
    }

    private static Reply reply(byte[] payload) {
      return new Reply(System.currentTimeMillis(), new String(payload, StandardCharsets.UTF_8));
    }
  }
}
