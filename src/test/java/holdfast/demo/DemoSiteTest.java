package holdfast.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests the web demo's page and actions over HTTP, without servers.
final class DemoSiteTest {
  private final HttpClient browser = HttpClient.newHttpClient();
  private final List<String> done = new CopyOnWriteArrayList<>();
  private DemoSite site;

  @BeforeEach
  void open() throws IOException {
    site =
        DemoSite.open(
            new DemoSite.Actions() {
              @Override
              public String state(long sinceMs) {
                return "{\"since\":" + sinceMs + "}";
              }

              @Override
              public boolean act(String server, String action) throws IOException {
                if (action.equals("fail")) {
                  throw new IOException("no such process");
                }
                done.add(action + " " + server);
                return server.equals("3");
              }
            });
  }

  @AfterEach
  void close() {
    site.close();
    browser.close();
  }

  private String key() {
    return site.address().getFragment();
  }

  private HttpResponse<String> ask(String method, String path, String key)
      throws IOException, InterruptedException {
    URI address = site.address().resolve(path);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(address).method(method, HttpRequest.BodyPublishers.noBody());
    if (!key.isEmpty()) {
      request.header("X-Key", key);
    }
    return browser.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  @Test
  void actionsRequireTheKeyFromTheUrl() throws Exception {
    for (String key : List.of("", "wrong", key().substring(1))) {
      assertEquals(403, ask("POST", "/servers/3/kill", key).statusCode());
      assertEquals(403, ask("GET", "/state", key).statusCode());
    }
    assertEquals(List.of(), done);
    assertEquals(200, ask("POST", "/servers/3/kill", key()).statusCode());
    assertEquals(List.of("kill 3"), done);
  }

  @Test
  void actionsRequirePost() throws Exception {
    assertEquals(405, ask("GET", "/servers/3/kill", key()).statusCode());
    assertEquals(List.of(), done);
  }

  @Test
  void failuresAreReported() throws Exception {
    assertEquals(404, ask("POST", "/servers/9/kill", key()).statusCode());
    HttpResponse<String> failed = ask("POST", "/servers/3/fail", key());
    assertEquals(500, failed.statusCode());
    assertEquals("no such process", failed.body());
  }

  @Test
  void stateRequestPassesSinceParameter() throws Exception {
    assertEquals("{\"since\":0}", ask("GET", "/state", key()).body());
    assertEquals("{\"since\":17}", ask("GET", "/state?since=17", key()).body());
  }

  @Test
  void pageAndItsFilesAreServedAndNothingElse() throws Exception {
    HttpResponse<String> page = ask("GET", "/", "");
    assertEquals(200, page.statusCode());
    assertTrue(page.headers().firstValue("Content-Security-Policy").isPresent());
    assertFalse(page.body().contains(key()), "the key stays in the address");
    try (Stream<Path> files = Files.list(Path.of("src/main/resources/holdfast/demo"))) {
      for (Path file : files.toList()) {
        assertEquals(200, ask("GET", "/" + file.getFileName(), "").statusCode(), file.toString());
      }
    }
    for (String path : List.of("/cluster/view.js", "/cluster.css")) {
      assertEquals(200, ask("GET", path, "").statusCode(), path);
    }
    for (String path : List.of("/logback.xml", "/../../logback.xml", "/x/", "/none.js")) {
      assertEquals(404, ask("GET", path, "").statusCode(), path);
    }
  }
}
