package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import holdfast.protocol.RawClient;
import holdfast.tools.Crowd;
import holdfast.tools.Flood;
import holdfast.util.Cases;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Floods a server from other processes. The server runs with the launcher's JVM flags.
@Tag("slow")
@Tag("floods")
@Isolated
final class FloodIT {
  /// Messages that a signed-in user sends during each flood.
  private static final int MESSAGES = 400;

  private static final int LONG_MESSAGES = 60;
  private static final long PAUSE_MS = 20;
  private static final int CLIENTS = 10_000;

  @TempDir private Path folder;
  private LaunchedServer server;

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  private void flood(Flood.Kind kind) throws IOException {
    server.java(
        List.of("-Xmx1g"),
        Flood.class.getName(),
        kind.name(),
        kind.isForWeb() ? "127.0.0.1" : server.host(),
        Integer.toString(kind.isForWeb() ? server.webPort() : server.clientPort()));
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

  static List<Flood.Kind> kinds() {
    return Cases.sample(List.of(Flood.Kind.values()));
  }

  @ParameterizedTest
  @MethodSource("kinds")
  void floodDoesNotDisturbSignedInUsers(Flood.Kind kind) throws Exception {
    server = new LaunchedServer(folder);
    assumeTrue(!kind.needsTls() || server.encrypts(), "TLS needs a non-loopback address");
    try (RawClient ann = connect(kind, "127.0.0.1")) {
      ann.ok("REGISTER", Flood.ACCOUNT);
      ann.ok("LOGIN", Flood.ACCOUNT);
      if (kind == Flood.Kind.TRAILERS) {
        createWebhooks(ann);
      }
      for (int i = 0; i < (kind == Flood.Kind.PAGES ? LONG_MESSAGES : 0); i++) {
        ann.ok("SEND", "{'to':'@ann','text':'%s'}".formatted("😀".repeat(8_000)));
      }
      flood(kind);
      long[] nanos = new long[MESSAGES];
      for (int i = 0; i < MESSAGES; i++) {
        long begun = System.nanoTime();
        ann.ok("SEND", "{'to':'@ann','text':'still here'}");
        nanos[i] = System.nanoTime() - begun;
        ann.discardEvents();
        Thread.sleep(PAUSE_MS);
      }
      Arrays.sort(nanos);
      System.out.printf(
          "%s: response time %d ms (median), %d ms (p99), %d ms (max)%n",
          kind,
          TimeUnit.NANOSECONDS.toMillis(nanos[MESSAGES / 2]),
          TimeUnit.NANOSECONDS.toMillis(nanos[MESSAGES * 99 / 100]),
          TimeUnit.NANOSECONDS.toMillis(nanos[MESSAGES - 1]));
      ServerProcesses.await(
          "a new client signs in",
          () -> {
            try (RawClient newcomer = connect(kind, "127.0.0.2")) {
              newcomer.ok("LOGIN", Flood.ACCOUNT);
              return true;
            } catch (AssertionError e) {
              return false;
            }
          });
    }
    assertTrue(server.isAlive());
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
