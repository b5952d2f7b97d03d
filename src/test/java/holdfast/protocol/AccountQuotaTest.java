package holdfast.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the quota of processing time through the protocols, on servers that allow very little.
@Tag("slow")
final class AccountQuotaTest {
  /// The only label of the series, because the metrics must not name users.
  private static final String ACCOUNTS = "{owner=\"account\"}";

  private static final int BATCH = 200;

  private static TestServers servers;
  private static int irc;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    irc = FreePorts.take(3).getFirst();
    servers =
        TestServers.start(
            directory,
            3,
            "quota.time=20ms",
            "http.address=127.0.0.1:0",
            "web.address=127.0.0.1:0",
            "irc.port=" + irc);
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  /// Returns how often server `number` has throttled the owners with this label.
  private static long throttled(TestServers in, int number, String label) throws IOException {
    try (InputStream metrics = in.server(number).metrics().orElseThrow().toURL().openStream()) {
      return new String(metrics.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> line.startsWith("holdfast_throttled_total{") && line.contains(label))
          .mapToLong(line -> (long) Double.parseDouble(line.substring(line.indexOf("} ") + 2)))
          .sum();
    }
  }

  /// Repeats `load` until server `number` throttles the owners with this label.
  private static void awaitThrottled(int number, String label, Callable<?> load) throws Exception {
    long before = throttled(servers, number, label);
    await(label + " is throttled")
        .pollInterval(Duration.ofMillis(1))
        .atMost(Duration.ofMinutes(2))
        .until(() -> {
          load.call();
          return throttled(servers, number, label) > before;
        });
  }

  /// Pipelines `count` requests, all of which must succeed.
  private static int pipeline(RawClient client, int count, String type, String payload)
      throws IOException {
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ids.add(client.send(type, payload));
    }
    for (String id : ids) {
      RawClient.okPayload(client.reply(id));
    }
    client.discardEvents();
    return count;
  }

  @Test
  void accountOverItsQuotaIsSlowedDownOnEveryProtocolAndNeverRejected() throws Exception {
    TestUser json = servers.newUser("json");
    try (RawClient client = servers.as(json, 1)) {
      awaitThrottled(1, ACCOUNTS, () -> pipeline(client, BATCH, "ROOMS", "{}"));
    }
    TestUser web = servers.newUser("web");
    try (RawClient client = RawClient.connectByWeb(servers.server(1).web().orElseThrow(), 0)) {
      client.ok("LOGIN", "{'token':'%s'}".formatted(web.token()));
      awaitThrottled(1, ACCOUNTS, () -> pipeline(client, BATCH, "STATUS", "{}"));
    }
    TestUser chatter = servers.newUser("irc");
    try (IrcSocket client = IrcSocket.signIn(irc, chatter.name(), "")) {
      awaitThrottled(
          1,
          ACCOUNTS,
          () -> {
            client.send("VERSION\r\n".repeat(10 * BATCH));
            return client.all();
          });
    }
  }

  @Test
  void commandsAreChargedOnServersThatOnlyApplyThem() throws Exception {
    TestUser user = servers.newUser("spread");
    String message = "{'to':'@%s','text':'%s'}".formatted(user.name(), "hello");
    try (RawClient writer = servers.operator(1);
        RawClient idle = servers.as(user, 2)) {
      // Server 1 does not slow this connection down, because it belongs to an operator.
      writer.ok("LOGIN", "{'token':'%s'}".formatted(user.token()));
      awaitThrottled(
          2,
          ACCOUNTS,
          () -> {
            pipeline(writer, BATCH, "SEND", message);
            return pipeline(idle, 1, "PING", "{}");
          });
    }
  }

  @Test
  void webhookIsChargedToItsCreator() throws Exception {
    TestUser creator = servers.newUser("creator");
    List<String> posts = new ArrayList<>();
    try (RawClient client = servers.as(creator, 1)) {
      client.ok("CREATE_ROOM", "{'room':'#hooks'}");
      for (int i = 10; i < 30; i++) {
        String secret = i + "x7Kq".repeat(9);
        client.ok(
            "CREATE_WEBHOOK", "{'room':'#hooks','secret':'%s','name':'ci'}".formatted(secret));
        posts.add("{'secret':'%s','text':'%s'}".formatted(secret, "@word ".repeat(1_000)));
      }
    }
    try (RawClient operator = servers.operator(1)) {
      awaitThrottled(
          1,
          ACCOUNTS,
          () -> {
            for (String post : posts) {
              pipeline(operator, 1, "POST_WEBHOOK", post);
            }
            return posts;
          });
    }
  }

  @Test
  void addressHasTheQuotaBeforeSignInExceptForTheFirstRequestsOfAConnection() throws Exception {
    String label = "{owner=\"address\"}";
    TestUser user = servers.newUser("behind-the-proxy");
    try (RawClient flooder = servers.client(2)) {
      awaitThrottled(2, label, () -> pipeline(flooder, BATCH, "STATUS", "{}"));
      // Its reader may be throttled again after the last response, unless the account pays.
      flooder.ok("LOGIN", "{'token':'%s'}".formatted(user.token()));
      flooder.ok("STATUS", "{}");
    }
    long before = throttled(servers, 2, label);
    for (int i = 0; i < BATCH; i++) {
      try (RawClient newcomer = servers.client(2)) {
        pipeline(newcomer, 9, "STATUS", "{}");
        if (i % 20 == 0) {
          newcomer.ok("LOGIN", "{'token':'%s'}".formatted(user.token()));
        }
      }
    }
    assertEquals(before, throttled(servers, 2, label));
  }

  @Test
  void bytesAreLimitedOverAllServersTogetherAndNoWriteIsRejected(@TempDir Path directory)
      throws Exception {
    int messagesEach = 32;
    try (TestServers three = TestServers.start(directory, 3, "quota.bytes=1MiB");
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      TestUser bot = three.newUser("bot");
      String message =
          "{'to':'@%s','text':'%s'}".formatted(three.newUser("away").name(), "😀".repeat(8_192));
      List<Callable<Integer>> writers = new ArrayList<>();
      for (int number = 1; number <= 3; number++) {
        RawClient client = three.as(bot, number);
        writers.add(() -> {
          try (client) {
            return pipeline(client, messagesEach, "SEND", message);
          }
        });
      }
      long startNanos = System.nanoTime();
      for (Future<Integer> written : threads.invokeAll(writers)) {
        written.get();
      }
      // 3 MiB, less a burst of at most 1 MiB. A busy machine can only make this take longer.
      Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
      assertTrue(took.compareTo(Duration.ofSeconds(2)) >= 0, took::toString);
    }
  }

  /// Each post would otherwise enter the log as a rejected command.
  @Test
  void disablingAnAccountDropsItsWaitingWebhookPosts(@TempDir Path directory) throws Exception {
    int posts = 150;
    try (TestServers alone =
            TestServers.start(
                directory,
                1,
                "quota.bytes=64KiB",
                "http.address=127.0.0.1:0",
                "web.address=127.0.0.1:0");
        HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        RawClient operator = alone.operator(1)) {
      TestUser owner = alone.newUser("owner");
      String secret = "s".repeat(32);
      try (RawClient client = alone.as(owner, 1)) {
        client.ok("CREATE_ROOM", "{'room':'#ci'}");
        client.ok("CREATE_WEBHOOK", "{'room':'#ci','secret':'%s','name':'ci'}".formatted(secret));
      }
      HttpRequest post =
          HttpRequest.newBuilder(
                  URI.create(alone.server(1).web().orElseThrow()).resolve("/hooks/" + secret))
              .POST(HttpRequest.BodyPublishers.ofString("😀".repeat(8_192)))
              .build();
      var responses =
          IntStream.range(0, posts)
              .mapToObj(_ -> http.sendAsync(post, HttpResponse.BodyHandlers.discarding()))
              .toList();
      await().until(() -> responses.stream().filter(Future::isDone).count() > 6);
      operator.ok("DISABLE_ACCOUNT", "{'username':'%s'}".formatted(owner.name()));
      long disabledIndex = operator.ok("STATUS", "{}").at("/servers/0/last_index").asLong();
      assertTrue(responses.stream().anyMatch(one -> one.join().statusCode() == 404));
      responses.forEach(CompletableFuture::join);
      long added = operator.ok("STATUS", "{}").at("/servers/0/last_index").asLong() - disabledIndex;
      assertTrue(disabledIndex > 0 && added < 10, () -> added + " entries after " + disabledIndex);
    }
  }

  /// No other test may use server 3: all accounts share the counter, and a throttled connection
  /// raises it even after its client has gone.
  @Test
  void operatorsAreExempt() throws Exception {
    TestUser user = servers.newUser("operator-too");
    try (RawClient operator = servers.operator(3)) {
      operator.ok("LOGIN", "{'token':'%s'}".formatted(user.token()));
      long before = throttled(servers, 3, ACCOUNTS);
      for (int i = 0; i < 10; i++) {
        pipeline(operator, BATCH, "ROOMS", "{}");
      }
      assertEquals(before, throttled(servers, 3, ACCOUNTS));
    }
  }

  @Test
  void waitingForTheQuotaIsNoReasonForAnIdleTimeout(@TempDir Path directory) throws Exception {
    try (TestServers alone =
        TestServers.start(
            directory,
            1,
            "quota.time=10ms",
            "idle.timeout=3s",
            "http.address=127.0.0.1:0",
            "web.address=127.0.0.1:0")) {
      for (boolean isWeb : List.of(false, true)) {
        TestUser user = alone.newUser("throttled");
        try (RawClient client =
            isWeb
                ? RawClient.connectByWeb(alone.server(1).web().orElseThrow(), 0)
                : alone.client(1)) {
          client.ok("LOGIN", "{'token':'%s'}".formatted(user.token()));
          String large = "{'text':'%s'}".formatted("x".repeat(500));
          // Use up the burst first: on a fast machine, it covers all the requests below.
          while (throttled(alone, 1, ACCOUNTS) == 0) {
            client.ok("QR_CODE", large);
          }
          var before = throttled(alone, 1, ACCOUNTS);
          // Work is charged afterwards, so concurrent large QR codes cause waits of many seconds.
          // The quota refills while this thread is delayed, so one batch may not exceed it.
          while (throttled(alone, 1, ACCOUNTS) == before) {
            for (int i = 0; i < 8; i++) {
              client.send("QR_CODE", large);
            }
            client.ok("PING", "{}");
          }
          // The server keeps reading while a query runs, so a silent client would really be idle.
          await()
              .during(Duration.ofSeconds(6))
              .until(() -> RawClient.isOk(client.ask("PING", "{}")));
          assertTrue(throttled(alone, 1, ACCOUNTS) > before);
        }
      }
    }
  }

  /// The burst exceeds what is pushed to the further connections of one account, so they alternate
  /// between catching up and receiving events as they happen.
  @Test
  void manyConnectionsOfOneAccountGetEveryEventOnceAndInOrder(@TempDir Path directory)
      throws Exception {
    int messages = 400;
    List<RawClient> listeners = new ArrayList<>();
    try (TestServers alone = TestServers.start(directory, 1)) {
      TestUser crowd = alone.newUser("crowd");
      for (int i = 0; i < 250; i++) {
        listeners.add(alone.client(1));
        listeners.getLast().ok("LOGIN", "{'token':'%s'}".formatted(crowd.token()));
      }
      String message = "{'to':'@%s','text':'hello'}".formatted(crowd.name());
      try (RawClient writer = alone.as(alone.newUser("writer"), 1)) {
        pipeline(writer, messages - 1, "SEND", message);
        pipeline(writer, 1, "SEND", message);
      }
      for (RawClient listener : listeners) {
        for (int seq = 1; seq <= messages; seq++) {
          assertEquals(seq, listener.event("MESSAGE").path("seq").asInt());
        }
      }
    } finally {
      for (RawClient listener : listeners) {
        listener.close();
      }
    }
  }

  @Test
  void fullWindowOfWritesIsReadAndGetsItsErrorsWithoutAPrimary(@TempDir Path directory)
      throws Exception {
    try (TestServers three = TestServers.start(directory, 3)) {
      TestUser user = three.newUser("patient");
      int left = three.backup();
      try (RawClient client = three.as(user, left)) {
        String message = "{'to':'@%s','text':'hello'}".formatted(user.name());
        client.ok("SEND", message);
        IntStream.rangeClosed(1, 3)
            .filter(number -> number != left)
            .forEach(number -> three.server(number).close());
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < 1_023; i++) {
          ids.add(client.send("SEND", message));
        }
        client.ok("PING", "{}");
        for (String id : ids) {
          assertTrue(client.reply(id).path("payload").path("retry").asBoolean());
        }
      }
    }
  }

  /// Only a write reveals that a client has gone while its connection is not read.
  @Test
  void connectionsOfAThrottledAccountAreProbed(@TempDir Path directory) throws Exception {
    try (TestServers alone =
        TestServers.start(directory, 1, "quota.time=10ms", "web.address=127.0.0.1:0")) {
      TestUser user = alone.newUser("ghost");
      try (RawClient busy = alone.as(user, 1);
          RawClient json = alone.as(user, 1);
          RawClient web = RawClient.connectByWeb(alone.server(1).web().orElseThrow(), 0)) {
        web.ok("LOGIN", "{'token':'%s'}".formatted(user.token()));
        for (int i = 0; i < 1_000; i++) {
          busy.send("QR_CODE", "{'text':'%s'}".formatted("x".repeat(200)));
        }
        for (RawClient idle : List.of(json, web)) {
          // The first one could be from the election.
          for (int left = 2; left > 0; ) {
            left -= idle.next().path("type").asString().equals("CLUSTER") ? 1 : 0;
          }
        }
      }
    }
  }
}
