package holdfast.service.webhook.format;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.RequestHeader;
import holdfast.api.service.RequestRejectedException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class WebhookBodyTest {
  private static final int LARGEST_BODY_BYTES = 256 << 10;
  private static final String FORM = "Content-Type: application/x-www-form-urlencoded";
  private static final String MULTIPART = "Content-Type: multipart/form-data; boundary=\"b\"";

  /// Reads a body with headers of the form `Name: value`.
  private static WebhookMessage read(byte[] body, String... headers)
      throws RequestRejectedException {
    return WebhookBody.read(WebhookHeaders.of(name -> header(name, headers)), body);
  }

  private static Optional<String> header(String name, String... headers) {
    return Stream.of(headers)
        .map(header -> header.split(": ", 2))
        .filter(header -> header[0].equalsIgnoreCase(name))
        .map(header -> header[1])
        .findFirst();
  }

  private static String text(String body, String... headers) throws RequestRejectedException {
    return read(body.getBytes(UTF_8), headers).text();
  }

  private static ErrorCode rejection(byte[] body, String... headers) {
    return assertThrows(RequestRejectedException.class, () -> read(body, headers)).code();
  }

  private static String part(String disposition, String content) {
    return "--b\r\nContent-Disposition: form-data; " + disposition + "\r\n\r\n" + content + "\r\n";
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
             - alertname = HighLoad
            Grafana v11.0.0\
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
            🔴 ops/site: pipeline failed on main by Anna
            https://git.example.org/ops/site/-/pipelines/31\
            """));
  }

  @ParameterizedTest
  @MethodSource("senders")
  void theBodyOfEachSenderBecomesText(String file, String expected) throws Exception {
    try (InputStream body = getClass().getResourceAsStream("/holdfast/webhooks/" + file)) {
      assertEquals(expected, read(body.readAllBytes()).text());
    }
  }

  static Stream<Arguments> events() throws IOException {
    try (InputStream in =
        WebhookBodyTest.class.getResourceAsStream("/holdfast/webhooks/events.txt")) {
      return Stream.of(new String(in.readAllBytes(), UTF_8).split("(?m)^== "))
          .skip(1)
          .map(example -> example.replaceFirst("\n", "\n--\n").split("\n--\n", 3))
          .map(parts -> Arguments.of(parts[0], parts[1], parts[2].strip()));
    }
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("events")
  void eventIsShownWithItsOutcome(String title, String body, String expected) throws Exception {
    assertEquals(expected, text(body, title.split(" \\| ", -1)));
  }

  @Test
  void typicalBodiesFromScriptsAreAccepted() throws Exception {
    for (String plain :
        List.of("100% done: a+b &lt; c", "[prod] disk full", "load=9", "disk=95%", "a=1 b=2")) {
      assertEquals(plain, text(plain + "\r\n", FORM));
      assertEquals(plain, text(plain, "Content-Type: application/json"));
    }
    assertEquals("{prod} is down", text("{prod} is down", "Content-Type: text/plain"));
    assertEquals("down", text("{\"text\":\"down\"}", "Content-Type: text/plain"));
    assertEquals("failed", text("\u001b[1;31mfailed\u001b[0m\u0000"));
    assertEquals("two\nlines", text("{\"text\":\"two\nlines\\ud800\"}"));
    assertEquals("100% & more", text("payload={\"text\":\"100% & more\"}"));
    assertEquals("one\ntwo", text("{\"text\":\"one\"}\n{\"text\":\"two\"}"));
  }

  @Test
  void theCharsetIsHonoured() throws Exception {
    byte[] latin = "Tür".getBytes(ISO_8859_1);
    assertEquals("Tür", read(latin, "Content-Type: Text/Plain; Charset=\"iso-8859-1\"").text());
    assertEquals("Tür", text("text=T%FCr", FORM + "; charset=iso-8859-1"));
    assertEquals("Tür", text("\ufeff{\"text\":\"Tür\"}"));
    assertEquals("Tür", read("\ufeff{\"text\":\"Tür\"}".getBytes(UTF_16LE)).text());
    assertEquals(ErrorCode.BAD_REQUEST, rejection(latin));
    assertEquals(ErrorCode.BAD_REQUEST, rejection("text=T%FCr".getBytes(UTF_8), FORM));
    assertEquals("アア", text("text=%83A%83%41", FORM + "; charset=shift_jis"));
    assertEquals(
        ErrorCode.BAD_REQUEST,
        rejection("text=T%FCr".getBytes(UTF_8), FORM + "; charset=shift_jis"));
  }

  @Test
  void contentTypeWithoutMediaTypeCountsAsMissing() throws Exception {
    assertEquals("down", text("payload={\"text\":\"down\"}", "Content-Type: ;"));
    assertEquals("down", text(part("name=text\r\nContent-Type: ;", "down") + "--b--", MULTIPART));
  }

  @Test
  void formsAreDecoded() throws Exception {
    assertEquals("🔴 a & b\nstatus: failed", text("token=s&text=a+%26+b&status=failed", FORM));
    assertEquals("down", text("token=s&payload=%7B%22text%22:%22down%22%7D", FORM));
    String file = part("name=\"f\"; filename=\"graph.png\"", "PNG");
    assertEquals(
        "Tür\nFiles not shown: graph.png",
        text(part("name=\"data\"", "{\"msg\":\"Tür\"}") + file + "--b--\r\n", MULTIPART));
    assertEquals("down", text(part("name=text", "down") + "--b--", MULTIPART));
    assertEquals(ErrorCode.UNKNOWN_TYPE, rejection((file + "--b--").getBytes(UTF_8), MULTIPART));
    byte[] incomplete = part("name=text", "down").getBytes(UTF_8);
    assertEquals(ErrorCode.BAD_REQUEST, rejection(incomplete, MULTIPART));
    assertEquals(ErrorCode.BAD_REQUEST, rejection(incomplete, "Content-Type: multipart/form-data"));
  }

  @Test
  void nonTextBodyIsUnsupportedType() {
    for (String header :
        List.of(
            "Content-Type: image/png",
            "Content-Type: application/xml",
            "Content-Type: text/html",
            "Content-Type: text/plain; charset=runes",
            "Content-Type: text/plain; charset=\"",
            "Content-Encoding: gzip")) {
      assertEquals(ErrorCode.UNKNOWN_TYPE, rejection("down".getBytes(UTF_8), header), header);
    }
  }

  @Test
  void bodyWithoutUsableTextIsRejected() {
    for (String body :
        List.of(
            " ",
            "{",
            "{\"text\":",
            "{\"a\":[1",
            "{\"text\":[]}",
            "{\"text\":\"up\"} down",
            "{\"name\":\"backup\",\"left\":1}",
            "[{\"text\":\"up\"},{\"rc\":1}]",
            "payload=%",
            "{\"a\":".repeat(9_999),
            "{\"alerts\":[" + "0,".repeat(100_000) + "0]}")) {
      assertEquals(ErrorCode.BAD_REQUEST, rejection(body.getBytes(UTF_8)), body);
    }
  }

  @Test
  void onlySlacksMarkupNotifiesTheRoom() throws Exception {
    for (String body :
        List.of(
            "{'text':'<!channel> down'}",
            "{'attachments':[{'pretext':'<!here|here>'}]}",
            "{'blocks':[{'type':'section','fields':[{'type':'mrkdwn','text':'<!everyone>'}]}]}",
            "{'blocks':[{'type':'rich_text_section','elements':[{'type':'broadcast'}]}]}")) {
      assertTrue(read(body.replace('\'', '"').getBytes(UTF_8)).notifiesRoom(), body);
    }
    for (String body :
        List.of(
            "<!channel> in a log",
            "{'text':'@all @channel &lt;!channel&gt; <!subteam^S1|@ops>'}",
            "{'blocks':[{'type':'header','text':{'type':'plain_text','text':'<!channel>'}}]}",
            "{'message':'<!channel>'}",
            "{'object_kind':'note','object_attributes':{'note':'<!channel>'}}")) {
      assertFalse(read(body.replace('\'', '"').getBytes(UTF_8)).notifiesRoom(), body);
    }
  }

  @Test
  void shorteningKeepsTheFailure() throws Exception {
    assertTrue(text("copied a file\n".repeat(5_000) + "FAILED").endsWith("\nFAILED"));
    String alert = "{\"status\":\"%s\",\"labels\":{\"alertname\":\"DiskFull\"}}";
    String resolved = (alert.formatted("resolved") + ",").repeat(500);
    String all =
        resolved + alert.formatted("firing") + "," + resolved + alert.formatted("resolved");
    assertTrue(text("{\"alerts\":[" + all + "]}").startsWith("1 firing, 1001 resolved\n🔴 FIRING"));
  }

  @Test
  void bodyThatIsCutAnywhereShowsItsStartAndIsMarked() throws Exception {
    String json =
        """
        {"text":"disk full","n":[-1.5e3,true,null,{},[]],"more":"Grüße 🎉 \\\\ \\n \\u00e4\\"","z":{"a":0}}\
        """;
    assertEveryCutShows(json, "disk full", "Content-Type: application/json");
    assertEveryCutShows(json + "\n" + json, "disk full", "Content-Type: text/plain");
    assertEveryCutShows("payload=" + URLEncoder.encode(json, UTF_8), "full", FORM);
    assertEveryCutShows("text=disk+full+%D0%B6%F0%9F%8E%89&title=x", "full", FORM);
    assertEveryCutShows("disk full: Grüße 🎉 {", "disk full", "Content-Type: text/plain");
    assertEveryCutShows(
        part("name=\"payload_json\"", json) + part("name=\"f\"; filename=\"log\"", "🎉"),
        "disk full",
        MULTIPART);
  }

  private static void assertEveryCutShows(String body, String known, String type) throws Exception {
    byte[] bytes = body.getBytes(UTF_8);
    for (int end = body.indexOf(known) + known.length(); end <= bytes.length; end++) {
      String text = start(Arrays.copyOf(bytes, end), type);
      assertTrue(text.contains("disk full") && text.contains("shortened"), end + ": " + text);
      assertFalse(text.contains("text") || text.contains("%"), end + ": " + text);
    }
  }

  private static String start(byte[] start, String... headers) throws RequestRejectedException {
    return WebhookBody.readStart(WebhookHeaders.of(name -> header(name, headers)), start).text();
  }

  @Test
  void cutBodyClaimsNoMoreThanIsKnown() throws Exception {
    String alert = "{\"labels\":{\"alertname\":\"DiskFull\"},\"status\":\"resolved\"},";
    String alerts = "{\"alerts\":[" + alert.repeat(2) + "{\"status\":\"resol";
    assertTrue(start(alerts.getBytes(UTF_8)).startsWith("At least 0 firing, 2 resolved\n"));
    String manyTokens = "{\"text\":\"first\",\"ids\":[" + "1,".repeat(100_000);
    assertTrue(start(manyTokens.getBytes(UTF_8)).startsWith("first\n"));
    String log = "{not json} " + "line\n".repeat(20);
    assertTrue(start(log.getBytes(UTF_8), "Content-Type: text/plain").startsWith(log));
  }

  @Test
  void discordBodyWithoutEmbedsShowsItsSenderAndTimes() throws Exception {
    assertEquals(
        "Kuma: down since 2023-11-14 22:13:20 UTC",
        text("{\"username\":\"Kuma\",\"tts\":false,\"content\":\"down since <t:1700000000:F>\"}"));
  }

  @Test
  void bracketsThatAreNoMarkupStay() throws Exception {
    assertEquals("got <!DOCTYPE html>", text("{\"text\":\"got <!DOCTYPE html>\"}"));
  }

  /// A pattern that backtracks would take minutes for these.
  @Test
  void theLongestBodiesAreShortenedToAValidMessage() throws Exception {
    for (String part :
        List.of("<", "<!", "<@|", "<http://", "&", " :a", "a=", "\u001b[1", "🇩🇪", "e\u0301")) {
      String all = part.repeat(LARGEST_BODY_BYTES / part.getBytes(UTF_8).length);
      for (String text : List.of(text(all), text("{\"text\":\"" + all + "\"}"))) {
        assertTrue(text.contains("…"), part);
        assertEquals(
            text,
            new ClientRequest.PostWebhook(RequestHeader.PLAIN, "a".repeat(32), text, false).text());
      }
    }
  }
}
