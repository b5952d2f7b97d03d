package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import holdfast.protocol.FakeProvider;
import holdfast.protocol.RawClient;
import holdfast.tools.Crowd;
import holdfast.tools.Flood;
import holdfast.util.Cases;
import holdfast.util.Facts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Floods a server from other processes. The server runs with the launcher's JVM flags. These are
/// the floods for which SECURITY states its target, so the full run also judges durations.
@Tag("slow")
@Tag("floods")
@Isolated
final class FloodIT {
  /// Messages that a signed-in user sends during each flood.
  private static final int MESSAGES = 400;

  private static final Duration WAIT_MAX = Duration.ofSeconds(1);
  private static final Duration DISABLE_MAX = Duration.ofSeconds(10);

  /// A server that uses less CPU time than this per second has no load.
  private static final Duration IDLE_CPU_MAX = Duration.ofMillis(200);

  private static final String BYSTANDER = "{'username':'bea','password':'12345678'}";
  private static final int LONG_MESSAGES = 60;
  private static final long PAUSE_MS = 20;
  private static final int CLIENTS = 10_000;

  @TempDir private Path folder;
  private LaunchedServer server;

  /// The tokens of the flood's accounts, by name.
  private final Map<String, String> attackers = new LinkedHashMap<>();

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  private void flood(Flood.Kind kind) throws IOException {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                kind.name(),
                kind.isForWeb() ? "127.0.0.1" : server.host(),
                Integer.toString(kind.isForWeb() ? server.webPort() : server.clientPort()),
                Integer.toString(server.ircPort())));
    attackers.forEach((name, token) -> arguments.add(name + ":" + token));
    server.java(List.of("-Xmx1g"), Flood.class.getName(), arguments.toArray(String[]::new));
  }

  /// Connects to the flooded port.
  ///
  /// @param from the client's source address, if it connects to the web port; the flood comes from
  ///   127.0.0.1
  private RawClient connect(Flood.Kind kind, String from) throws IOException {
    return kind.isForWeb()
        ? RawClient.connectByWebFrom(from, "http://127.0.0.1:" + server.webPort())
        : server.connect();
  }

  private static void createWebhooks(RawClient owner) throws IOException {
    owner.ok("CREATE_ROOM", "{'room':'#ci'}");
    for (String secret : Flood.WEBHOOKS) {
      owner.ok(
          "CREATE_WEBHOOK",
          "{'room':'#ci','secret':'%s','name':'ci%s'}".formatted(secret, secret.charAt(0)));
    }
  }

  /// Creates the accounts and the data that the flood needs.
  private void prepare(Flood.Kind kind) throws IOException, InterruptedException {
    try (RawClient ann = server.connect()) {
      for (int i = Math.max(1, kind.accounts()) - 1; i >= 0; i--) {
        String name = i == 0 ? "ann" : "ann" + i;
        String account = Flood.ACCOUNT.replace("ann", name);
        ann.ok("REGISTER", account);
        attackers.put(name, ann.ok("LOGIN", account).path("token").asString());
        ann.ok(
            attackers.size() == 1 ? "CREATE_ROOM" : "JOIN_ROOM",
            "{'room':'%s'}".formatted(Flood.ROOM));
      }
      switch (kind) {
        case TRAILERS -> createWebhooks(ann);
        case PAGES -> {
          for (int i = 0; i < LONG_MESSAGES; i++) {
            ann.ok("SEND", "{'to':'@ann','text':'%s'}".formatted("😀".repeat(8_000)));
          }
        }
        case REPLIES -> createThread(ann);
        // As if invited, so that no disk budget applies.
        case MESSAGES -> server.command("user", "enable", "ann");
        default -> {}
      }
    }
  }

  /// Writes the longest texts, with the most mentions of unknown names and unclosed code spans.
  /// Then closes the room, so that the flood's replies do not displace them.
  private void createThread(RawClient member) throws IOException {
    for (int i = 0; i < 9; i++) {
      StringBuilder text = new StringBuilder();
      for (int name = 0; name < 32; name++) {
        text.append("@n%d%dx. ".formatted(i, name));
      }
      for (int length = 8; length > 0; length--) {
        text.append("`".repeat(length)).append(' ');
      }
      text.append("Ж".repeat(8_192 - text.length()));
      String replyTo = i == 0 ? "" : ",'reply_to':1";
      member.ok("SEND", "{'to':'%s','text':'%s'%s}".formatted(Flood.ROOM, text, replyTo));
    }
    member.ok("LOGIN", "{'token':'%s'}".formatted(attackers.values().iterator().next()));
    member.ok("SET_ROOM", "{'room':'%s','posting':'nobody'}".formatted(Flood.ROOM));
  }

  static List<Flood.Kind> kinds() {
    return Optional.ofNullable(System.getProperty("flood.kinds"))
        .map(names -> Stream.of(names.split(",", -1)).map(Flood.Kind::valueOf).toList())
        .orElseGet(() -> Cases.sample(List.of(Flood.Kind.values())));
  }

  /// `-Dflood.kinds=A,B` selects the floods.
  @ParameterizedTest
  @MethodSource("kinds")
  void floodDoesNotDisturbSignedInUsers(Flood.Kind kind) throws Exception {
    try (FakeProvider provider = new FakeProvider(InstantSource.system())) {
      Path secret = Files.writeString(folder.resolve("oidc.secret"), FakeProvider.SECRET);
      String sso =
          "oidc.issuer=%s\noidc.client=%s\noidc.secret.file=%s\noidc.allow=any"
              .formatted(provider.issuer(), FakeProvider.CLIENT, secret);
      server =
          kind == Flood.Kind.CODES
              ? new LaunchedServer(folder, "-Xmx240m", sso)
              : new LaunchedServer(folder);
      assumeTrue(!kind.needsTls() || server.encrypts(), "TLS needs a non-loopback address");
      prepare(kind);
      try (RawClient bea = connect(kind, "127.0.0.1")) {
        bea.ok("REGISTER", BYSTANDER);
        bea.ok("LOGIN", BYSTANDER);
        bea.ok("CREATE_ROOM", "{'room':'#own'}");
        bea.ok("SEND", "{'to':'#own','text':'root'}");
        flood(kind);
        assertMessagesAreNotDelayed(kind, bea);
      }
      ServerProcesses.await("a new client signs in", () -> signsIn(kind));
      if (kind == Flood.Kind.CODES) {
        signOnFromTheSameAddress(provider);
      }
    }
    if (kind == Flood.Kind.MESSAGES) {
      Facts.assertMentions(server.logText(), "account ann", "quota");
    }
    if (kind.accounts() > 0) {
      assertDisablingEndsTheLoad(kind);
    }
    assertTrue(server.isAlive());
  }

  /// Sends messages, of which every fourth is a reply, and so reads the database.
  private static void assertMessagesAreNotDelayed(Flood.Kind kind, RawClient bea)
      throws IOException, InterruptedException {
    long[] nanos = new long[MESSAGES];
    for (int i = 0; i < MESSAGES; i++) {
      long begun = System.nanoTime();
      bea.ok(
          "SEND",
          "{'to':'#own','text':'still here'%s}".formatted(i % 4 == 0 ? ",'reply_to':1" : ""));
      nanos[i] = System.nanoTime() - begun;
      bea.discardEvents();
      Thread.sleep(PAUSE_MS);
    }
    Arrays.sort(nanos);
    System.out.printf(
        "%s: response time %d ms (median), %d ms (p99), %d ms (max)%n",
        kind,
        TimeUnit.NANOSECONDS.toMillis(nanos[MESSAGES / 2]),
        TimeUnit.NANOSECONDS.toMillis(nanos[MESSAGES * 99 / 100]),
        TimeUnit.NANOSECONDS.toMillis(nanos[MESSAGES - 1]));
    assertAtMost(WAIT_MAX, Duration.ofNanos(nanos[MESSAGES - 1]));
  }

  private boolean signsIn(Flood.Kind kind) throws IOException {
    try (RawClient newcomer = connect(kind, "127.0.0.2")) {
      newcomer.ok("LOGIN", BYSTANDER);
      return true;
    } catch (AssertionError e) {
      return false;
    }
  }

  private void signOnFromTheSameAddress(FakeProvider provider) throws Exception {
    try (RawClient sara = server.connect()) {
      String url =
          sara.ok("SSO_URL", "{'state':'s',%s}".formatted(Flood.SSO_FLOW)).path("url").asString();
      String code = provider.authorize(url, Map.of("sub", "1", "preferred_username", "sara"));
      sara.ok("SSO_TOKEN", "{'code':'%s',%s}".formatted(code, Flood.SSO_FLOW));
    }
  }

  private void assertDisablingEndsTheLoad(Flood.Kind kind)
      throws IOException, InterruptedException {
    for (String name : attackers.keySet()) {
      server.command("user", "disable", name);
    }
    int seconds = 0;
    for (Duration before = server.cpuTime(); ; before = server.cpuTime(), seconds++) {
      Thread.sleep(Duration.ofSeconds(1));
      if (server.cpuTime().minus(before).compareTo(IDLE_CPU_MAX) < 0) {
        break;
      }
      assertTrue(seconds < 60, "the load has not ended after a minute");
    }
    System.out.printf("%s: idle %d s after user disable%n", kind, seconds);
    assertAtMost(DISABLE_MAX, Duration.ofSeconds(seconds));
  }

  private static void assertAtMost(Duration max, Duration took) {
    assertTrue(!Cases.isAll() || took.compareTo(max) <= 0, () -> "took " + took + ", not " + max);
  }

  @Tag("nightly")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Timeout(value = 11, unit = TimeUnit.MINUTES)
  void tenThousandClientsBehindOneRouterSignInAtOnce(boolean isForWeb) throws Exception {
    // What the launcher gives the only server of a machine with 4 GiB.
    server = new LaunchedServer(folder, "-Xmx2g");
    assumeTrue(server.encrypts(), "no TLS here");
    String token;
    try (RawClient ann = server.connect()) {
      ann.ok("REGISTER", Flood.ACCOUNT);
      token = ann.ok("LOGIN", Flood.ACCOUNT).path("token").asString();
    }
    Process crowd =
        server.java(
            List.of("-Xmx3g"),
            Crowd.class.getName(),
            isForWeb ? "127.0.0.1" : server.host(),
            Integer.toString(isForWeb ? server.webPort() : server.clientPort()),
            token,
            Integer.toString(CLIENTS),
            Boolean.toString(isForWeb));
    assertTrue(crowd.waitFor(10, TimeUnit.MINUTES), "not all are in");
    assertEquals(0, crowd.exitValue());
    assertTrue(server.isAlive());
  }
}
