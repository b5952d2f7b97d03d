package holdfast.gateway.web;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.service.ClientChannel;
import holdfast.node.status.ServerHealth;
import holdfast.transport.budget.ConnectionBudget;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WebConnectionTest {
  private final StringBuilder sent = new StringBuilder();

  /// A connection that keeps what is sent.
  private ClientChannel channel(String origin, boolean isEncrypted) {
    return (ClientChannel)
        Proxy.newProxyInstance(
            ClientChannel.class.getClassLoader(),
            new Class<?>[] {ClientChannel.class},
            (_, method, arguments) ->
                switch (method.getName()) {
                  case "origin" -> origin;
                  case "memory" -> new ConnectionBudget(1 << 20, 1 << 20).open(origin);
                  case "isEncrypted" -> isEncrypted;
                  case "send", "closeAfterFlush" -> {
                    sent.append(new String((byte[]) arguments[0], UTF_8));
                    yield method.getName().equals("send") ? true : null;
                  }
                  default -> null;
                });
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1, false, evil.example, 421",
    "192.168.1.5, false, evil.example, 421",
    "192.168.1.5, false, 192.168.1.5:8191, 200",
    "192.168.1.5, true, chat.example.org, 200",
  })
  void withoutTlsOnlyOwnHostsAreAnsweredWhereverTheClientIs(
      String client, boolean isEncrypted, String host, int status) throws Exception {
    try (WebSite site = site()) {
      new WebConnection(channel(client, isEncrypted), new WebInput(), site)
          .onLine("GET /readyz HTTP/1.1\r\nHost: %s".formatted(host).getBytes(UTF_8));
      assertTrue(sent.toString().startsWith("HTTP/1.1 " + status + " "), sent::toString);
    }
  }

  private static WebSite site() throws IOException {
    return new WebSite(
        (_, _) -> {
          throw new AssertionError("nobody speaks the chat's protocol");
        },
        Optional.empty(),
        1,
        new HostCheck(Stream::of),
        new WebOrigins(
            () -> List.of("http://127.0.0.1:8191", "http://127.0.0.1:8192"),
            List.of(),
            () -> Optional.of("http://127.0.0.1:8191")),
        () -> new ServerHealth(true, "serves"));
  }

  @Test
  void aPhoneIsSentToTheEncryptedPageOfTheHostThatItAskedFor() throws Exception {
    try (WebSite site = site()) {
      new WebConnection(channel("192.168.1.7", false), new WebInput(), site)
          .onPlainRefused(
              "GET /cluster HTTP/1.1\r\nHost: 192.168.1.5:8190\r\n\r\n".getBytes(UTF_8));
    }
    assertTrue(sent.toString().startsWith("HTTP/1.1 307 "), sent::toString);
    assertTrue(
        sent.toString().contains("\r\nLocation: https://192.168.1.5:8190/cluster\r\n"),
        sent::toString);
  }

  @Test
  void aLongPathIsNotRepeatedInARedirect() throws Exception {
    try (WebSite site = site()) {
      new WebConnection(channel("192.168.1.7", false), new WebInput(), site)
          .onPlainRefused(
              "GET /%s HTTP/1.1\r\nHost: h\r\n\r\n".formatted("x".repeat(5_000)).getBytes(UTF_8));
    }
    assertTrue(sent.toString().contains("\r\nLocation: https://h/\r\n"), sent::toString);
  }

  /// With TLS any valid name is answered, and each server of this machine repeats it six times.
  @Test
  void theLongestHostNameKeepsThePolicyWithinAProxysBuffer() throws Exception {
    try (WebSite site = site()) {
      assertTrue(site.origins().policy("a".repeat(253) + ":8191").length() <= 3_000);
    }
  }

  /// The servers know each other as 127.0.0.1, a phone does not.
  @ParameterizedTest
  @CsvSource({
    "https://192.168.1.5:8192, true",
    "https://192.168.1.5:8193, false",
    "https://192.168.1.6:8192, false",
  })
  void pagesOfServersOfThisMachineAreKnownByTheHostThatWasAskedFor(String origin, boolean isKnown)
      throws Exception {
    try (WebSite site = site()) {
      new WebConnection(channel("192.168.1.7", true), new WebInput(), site)
          .onLine(
              "GET /readyz HTTP/1.1\r\nHost: 192.168.1.5:8191\r\nOrigin: %s"
                  .formatted(origin)
                  .getBytes(UTF_8));
    }
    assertEquals(isKnown, sent.toString().contains("Access-Control-Allow-Origin: " + origin));
  }

  /// The page asks with POST why its WebSocket was refused.
  @ParameterizedTest
  @CsvSource({
    "GET, https://192.168.1.5:8191, 426, a proxy",
    "POST, https://192.168.1.5:8191, 426, a proxy",
    "POST, https://chat.example.org, 403, pages from https://chat.example.org may not connect",
  })
  void theReasonForARefusedWebSocketIsTold(String method, String origin, int status, String reason)
      throws Exception {
    try (WebSite site = site()) {
      new WebConnection(channel("192.168.1.7", true), new WebInput(), site)
          .onLine(
              "%s /ws HTTP/1.1\r\nHost: 192.168.1.5:8191\r\nOrigin: %s"
                  .formatted(method, origin)
                  .getBytes(UTF_8));
    }
    assertTrue(sent.toString().startsWith("HTTP/1.1 " + status + " "), sent::toString);
    assertTrue(sent.toString().contains("\r\n\r\n" + reason), sent::toString);
  }
}
