package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.protocol.FreePorts;
import holdfast.protocol.RawClient;
import holdfast.util.Processes;
import holdfast.util.Programs;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests the alert rules with a real Prometheus that monitors five servers. One server is killed,
/// one gets a full disk and one a slow disk. The rules run 60 times faster: minutes become seconds.
@Tag("nightly")
final class AlertsIT {
  private static final int SERVERS = 5;
  private static final JsonMapper JSON = new JsonMapper();

  /// Matches durations in minutes or hours, and the constant 3600 (seconds per hour).
  private static final Pattern TIME = Pattern.compile("\\b(\\d+)([mh])\\b|\\b3600\\b");

  private static final Map<String, String> FASTER = Map.of("m", "s", "h", "m");

  private final HttpClient client = HttpClient.newHttpClient();
  private final List<Integer> ports = FreePorts.take(SERVERS + 1);

  @Test
  void eachFaultFiresItsAlert() throws Exception {
    String program = Programs.require("prometheus").toString();
    try (ServerProcesses servers =
        ServerProcesses.create(SERVERS, ServerProcesses.LONG_ELECTION_TIMEOUT)) {
      FaultShim shim = servers.withFaults();
      for (int number : servers.all()) {
        servers.configure(
            number, ServerProcesses.LONG_ELECTION_TIMEOUT, "http.address=" + address(number));
      }
      servers.startAll();
      int primary = servers.awaitPrimary();
      Process prometheus = start(program, servers.workDirectory());
      try (Writers writers =
          Writers.start(
              2, "#watched", servers.clientPorts(), List.of(servers.clientPort(primary)))) {
        ServerProcesses.await(
            "all servers are scraped",
            () -> callApi("query", "sum(up) == " + SERVERS).path("result").size() == 1);
        writers.awaitMore(100);
        assertEquals(Set.of(), firing());
        List<Integer> others = servers.allBut(primary);
        servers.kill(others.get(0));
        shim.set(others.get(1), "full 1");
        shim.set(others.get(2), "sync 200");
        Set<String> expected =
            Set.of(
                "HoldfastMemberDown " + others.get(0),
                "HoldfastDiskFillsUp " + address(others.get(1)),
                "HoldfastDiskSlow " + address(others.get(2)));
        ServerProcesses.await("alerts " + expected, () -> firing().containsAll(expected));
        assertDashboardShows(servers.clientPort(primary));
      } finally {
        prometheus.destroyForcibly().waitFor();
      }
      servers.passed();
    }
  }

  private String address(int server) {
    return "127.0.0.1:" + ports.get(server);
  }

  private Process start(String program, Path directory) throws IOException {
    String rules =
        TIME.matcher(Files.readString(Path.of("docs/deploy/alerts.yml")))
            .replaceAll(
                time -> time.group(1) == null ? "60" : time.group(1) + FASTER.get(time.group(2)));
    Files.writeString(directory.resolve("alerts.yml"), rules);
    String targets =
        ports.stream().skip(1).map(port -> "127.0.0.1:" + port).collect(Collectors.joining(", "));
    Path config =
        Files.writeString(
            directory.resolve("prometheus.yml"),
            """
            global: {scrape_interval: 500ms, scrape_timeout: 500ms, evaluation_interval: 500ms}
            rule_files: [alerts.yml]
            scrape_configs:
              - job_name: holdfast
                static_configs:
                  - targets: [%s]
            """
                .formatted(targets));
    return Processes.start(
        new ProcessBuilder(
                program,
                "--config.file=" + config,
                "--storage.tsdb.path=" + directory.resolve("prometheus"),
                "--web.listen-address=" + address(0))
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("prometheus.log").toFile()));
  }

  /// Calls Prometheus' HTTP API and returns the `data` field of the response.
  private JsonNode callApi(String endpoint, String query) throws IOException, InterruptedException {
    URI uri =
        URI.create(
            "http://%s/api/v1/%s?query=%s"
                .formatted(address(0), endpoint, URLEncoder.encode(query, StandardCharsets.UTF_8)));
    String reply =
        client
            .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
            .body();
    JsonNode response = JSON.readTree(reply);
    assertEquals("success", response.path("status").asString(), reply);
    return response.path("data");
  }

  /// Returns the firing alerts, each as its name followed by the affected server.
  private Set<String> firing() throws IOException, InterruptedException {
    Set<String> firing = new TreeSet<>();
    for (JsonNode alert : callApi("alerts", "").path("alerts")) {
      if (alert.path("state").asString().equals("firing")) {
        JsonNode labels = alert.path("labels");
        String about = labels.path("instance").asString(labels.path("server").asString(""));
        firing.add((labels.path("alertname").asString() + " " + about).strip());
      }
    }
    return firing;
  }

  /// Asserts that every query of the dashboard returns data.
  private void assertDashboardShows(int clientPort) throws IOException, InterruptedException {
    JsonNode dashboard = JSON.readTree(Files.readString(Path.of("docs/deploy/grafana.json")));
    for (JsonNode panel : dashboard.path("panels")) {
      for (JsonNode target : panel.path("targets")) {
        String query =
            target
                .path("expr")
                .asString()
                .replace("$job", "holdfast")
                .replace("$__rate_interval", "10s");
        ServerProcesses.await(
            panel.path("title").asString() + ": " + query,
            () -> {
              // The error panel needs at least one rejected request.
              try (RawClient anonymous = RawClient.connect(clientPort)) {
                anonymous.error("NOT_LOGGED_IN", "ROOMS", "{}");
              }
              return !callApi("query", query).path("result").isEmpty();
            });
      }
    }
  }
}
