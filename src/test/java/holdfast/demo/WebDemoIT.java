package holdfast.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.operate.Poll;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// The buttons of `demo --web`, pressed over HTTP, on three real servers.
@Tag("nightly")
final class WebDemoIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final JsonMapper JSON = new JsonMapper();

  private final HttpClient browser = HttpClient.newHttpClient();

  private JsonNode ask(URI page, String method, String path) throws InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(page.resolve(path))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .header("X-Key", page.getFragment())
            .build();
    try {
      HttpResponse<String> response = browser.send(request, HttpResponse.BodyHandlers.ofString());
      assertEquals(200, response.statusCode(), response::body);
      return path.startsWith("/state") ? JSON.readTree(response.body()) : JSON.nullNode();
    } catch (IOException e) {
      throw new AssertionError("the page does not answer", e);
    }
  }

  private JsonNode await(URI page, String what, Predicate<JsonNode> condition)
      throws InterruptedException {
    Optional<JsonNode> state =
        Poll.until(
            TIMEOUT, () -> Optional.of(ask(page, "GET", "/state?since=0")).filter(condition));
    assertTrue(state.isPresent(), () -> "never: " + what);
    return state.get();
  }

  /// Returns the primary according to `server`, if it knows one.
  private static String primary(JsonNode state, String server) {
    return state.path("status").path(server).path("reply").path("primary").asString("");
  }

  @Test
  void serversAreBrokenAndStartedAndNothingIsLost() throws Exception {
    try (ClusterDrill drill = ClusterDrill.of(3, List.of());
        WebDemo demo = WebDemo.start(drill);
        browser) {
      URI page = demo.address();
      for (String action : List.of("kill", "pause", "cut")) {
        JsonNode before =
            await(page, "a primary", state -> !primary(state, "1").isEmpty() && agree(state));
        String old = primary(before, "1");
        String other = old.equals("1") ? "2" : "1";
        ask(page, "POST", "/servers/" + old + "/" + action);
        await(
            page,
            "another primary after " + action,
            state -> !List.of("", old).contains(primary(state, other)));
        int count = before.path("acknowledged").asInt();
        await(page, "further writes", state -> state.path("acknowledged").asInt() > count + 10);
        ask(page, "POST", "/servers/" + old + "/start");
      }
      JsonNode end =
          await(
              page,
              "every message read back",
              state -> agree(state) && state.path("checked").asInt() > 50);
      assertEquals(0, end.path("lost").asInt());
      assertEquals(6, end.path("actions").size());
      drill.acknowledged().add("reader", "never sent", 1);
      await(page, "a loss to be noticed", state -> state.path("lost").asInt() == 1);
    }
  }

  private static boolean agree(JsonNode state) {
    return primary(state, "1").equals(primary(state, "2"))
        && primary(state, "2").equals(primary(state, "3"));
  }
}
