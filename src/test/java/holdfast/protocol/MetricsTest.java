package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.tidy.GeneratedTable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the health checks and metrics of the HTTP port.
final class MetricsTest {
  private static final String ANY_PORT = "http.address=127.0.0.1:0";

  private static final Pattern DECLARED = Pattern.compile("(?m)^# TYPE (\\w+) (\\w+)$");

  /// Matches a metric name in a query.
  private static final Pattern NAMED =
      Pattern.compile("\\b(?:holdfast|jvm|process)_[a-z_]*[a-z]\\b");

  private static final Pattern HELP = Pattern.compile("(?m)^# HELP (holdfast_\\w+) (.+)$");

  @TempDir private Path tempDir;

  private final HttpClient client = HttpClient.newHttpClient();

  private HttpResponse<String> get(TestServers servers, int number, String path)
      throws IOException, InterruptedException {
    return client.send(
        HttpRequest.newBuilder(servers.server(number).metrics().orElseThrow().resolve(path))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static Set<String> all(Pattern pattern, String text) {
    Set<String> found = new TreeSet<>();
    Matcher matcher = pattern.matcher(text);
    while (matcher.find()) {
      found.add(matcher.group(matcher.groupCount() == 0 ? 0 : 1));
    }
    return found;
  }

  private static double value(String metrics, String series) {
    Matcher line = Pattern.compile("(?m)^" + Pattern.quote(series) + " (.+)$").matcher(metrics);
    assertTrue(line.find(), () -> series + " is missing in\n" + metrics);
    return Double.parseDouble(line.group(1));
  }

  @Test
  void metricsAreWellFormedAndMatchTheDocumentation() throws Exception {
    try (TestServers servers =
        TestServers.start(
            tempDir, 1, ANY_PORT, "backup.dir=backups", "cluster.secret=for the certificate")) {
      String metrics = get(servers, 1, "/metrics").body();
      List<List<String>> rows = new ArrayList<>();
      HELP.matcher(metrics)
          .results()
          .forEach(help -> rows.add(List.of("`" + help.group(1) + "`", help.group(2))));
      GeneratedTable.update("docs/REFERENCE.md", "metrics", rows);
      Set<String> declared = all(DECLARED, metrics);
      for (String file : new String[] {"alerts.yml", "grafana.json"}) {
        Set<String> named = all(NAMED, Files.readString(Path.of("docs/deploy", file)));
        named.removeIf(name -> declared.contains(name.replaceFirst("_(bucket|sum|count)$", "")));
        assertEquals(Set.of(), named, file);
      }
      assertEquals("", Promtool.run(metrics, "check", "metrics"));
    }
  }

  @Test
  void metricsCountClientActivity() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 1, ANY_PORT)) {
      TestServers.TestUser alice = servers.newUser("alice");
      try (RawClient user = servers.as(alice, 1)) {
        String rejected = "holdfast_logins_total{result=\"BAD_CREDENTIALS\"}";
        double before = value(get(servers, 1, "/metrics").body(), rejected);
        user.ok("SEND", "{'to':'@%s','text':'hello'}".formatted(alice.name()));
        user.error("BAD_CREDENTIALS", "LOGIN", TestServers.credentials("nobody"));
        String metrics = get(servers, 1, "/metrics").body();
        assertEquals(1, value(metrics, "holdfast_is_primary"));
        assertEquals(1, value(metrics, "holdfast_member_up{server=\"1\"}"));
        assertEquals(before + 1, value(metrics, rejected));
        assertEquals(before + 1, value(metrics, rejected.replace("logins", "replies")));
        assertEquals(0, value(metrics, "holdfast_replies_total{result=\"BUSY\"}"));
        // The two writes are REGISTER and SEND.
        assertEquals(2, value(metrics, "holdfast_write_seconds_count"));
        assertEquals(2, value(metrics, "holdfast_write_queue_seconds_bucket{le=\"+Inf\"}"));
        assertTrue(value(metrics, "holdfast_log_sync_seconds_count") >= 2);
        assertTrue(value(metrics, "holdfast_log_commit_seconds_count") >= 2);
        assertTrue(value(metrics, "holdfast_log_apply_seconds_sum") > 0);
        assertTrue(value(metrics, "holdfast_disk_free_bytes") > 0);
      }
    }
  }

  @Test
  void serverWithoutPrimaryIsAliveButNotReady() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 2, ANY_PORT)) {
      await().until(() -> get(servers, 1, "/readyz").statusCode(), status -> status == 200);
      servers.server(2).close();
      HttpResponse<String> ready =
          await().until(() -> get(servers, 1, "/readyz"), response -> response.statusCode() != 200);
      assertEquals(503, ready.statusCode());
      assertTrue(
          ready.body().startsWith("server 1 responds but accepts no writes: "), ready.body());
      HttpResponse<String> alive = get(servers, 1, "/healthz");
      assertEquals(200, alive.statusCode());
      assertTrue(alive.body().startsWith("server 1 responds, as "), alive.body());
      await()
          .until(
              () -> get(servers, 1, "/metrics").body(),
              text -> text.contains("holdfast_condition{code=\"NO_QUORUM\",level=\"error\"} 1"));
    }
  }

  @Test
  void serverStartsWithoutHttpIfItsPortIsInUse() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        TestServers servers =
            TestServers.start(tempDir, 1, "http.address=127.0.0.1:" + taken.getLocalPort())) {
      assertTrue(servers.server(1).metrics().isEmpty());
      servers.newUser("alice");
    }
  }
}
