package holdfast.service.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.RequestHeader;
import holdfast.gateway.web.WebInput;
import holdfast.service.webhook.WebhookText.UnreadableException;
import java.io.InputStream;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class WebhookTextTest {
  private static String text(String body) throws UnreadableException {
    return WebhookText.of(body.getBytes(UTF_8));
  }

  /// Alertmanager's bodies were recorded from version 0.25. The others were written by hand, in the
  /// formats of their senders.
  static Stream<Arguments> senders() {
    return Stream.of(
        Arguments.of(
            "alertmanager.json",
            """
            🔴 FIRING DiskFull (instance=db1, severity=page)
            db1 <90%> & full
            http://prometheus.example.org/graph\
            """),
        Arguments.of(
            "alertmanager-slack.json",
            "Alertmanager: 🔴 [FIRING:1] DiskFull (db1 page) (http://alerts.example.org/#/alerts?receiver=r)"),
        Arguments.of(
            "grafana-slack.json",
            """
            Grafana: @here
            🔴 [FIRING:1] HighLoad ops (http://grafana.example.org/alerting/list)
            **Firing**

            Value: B=22
            Labels:
             - alertname = HighLoad\
            """),
        Arguments.of(
            "gitlab-slack.form",
            """
            Anna pushed to branch main (https://git.example.org/ops/site/-/commits/main) \
            of ops/site (https://git.example.org/ops/site)
            1a2b (https://git.example.org/ops/site/-/commit/1a2b): Fix a < b - Anna\
            """),
        Arguments.of(
            "gitlab.json",
            """
            ops/site: pipeline failed main by Anna
            https://git.example.org/ops/site/-/pipelines/31\
            """));
  }

  @ParameterizedTest
  @MethodSource("senders")
  void theBodyOfEachSenderBecomesText(String file, String expected) throws Exception {
    try (InputStream body = getClass().getResourceAsStream("/holdfast/webhooks/" + file)) {
      assertEquals(expected, WebhookText.of(body.readAllBytes()));
    }
  }

  @Test
  void typicalBodiesFromScriptsAreAccepted() throws Exception {
    assertEquals("100% done: a+b &lt; c", text("100% done: a+b &lt; c\r\n"));
    assertEquals("failed", text("\u001b[1;31mfailed\u001b[0m\u0000"));
    assertEquals("two\nlines", text("{\"text\":\"two\nlines\\ud800\"}"));
    assertEquals("100% & more", text("payload={\"text\":\"100% & more\"}"));
    assertEquals(
        "🟢 up\nhosts: 3",
        text(
            """
            {"attachments":[{"color":"#36a64f","blocks":[{"text":{"text":"up"}}],
             "fields":[{"title":"hosts","value":3}]}]}\
            """));
  }

  @Test
  void aBodyWithoutTextIsRefused() {
    for (String body :
        List.of(
            " ",
            "{",
            "{\"text\":",
            "{\"a\":[1",
            "{\"text\":[]}",
            "payload=%",
            "{\"a\":".repeat(9_999))) {
      assertThrows(UnreadableException.class, () -> text(body), body);
    }
  }

  /// A pattern that backtracks would take minutes for these.
  @Test
  void theLongestBodiesAreCutToAValidMessage() throws Exception {
    for (String part : List.of("<", "<!", "<@|", "<http://", "&", "\u001b[1", "🇩🇪", "e\u0301")) {
      String all = part.repeat(WebInput.BODY_BYTES_MAX / part.getBytes(UTF_8).length);
      String text = text("{\"text\":\"" + all + "\"}");
      assertTrue(text.endsWith("…"), part);
      assertEquals(
          text, new ClientRequest.PostWebhook(RequestHeader.PLAIN, "a".repeat(32), text).text());
    }
  }

  @Test
  void aBodyOfCountlessValuesIsRefused() {
    String body = "{\"alerts\":[" + "0,".repeat(100_000) + "0]}";
    assertThrows(UnreadableException.class, () -> text(body));
  }
}
