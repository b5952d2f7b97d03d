package holdfast.service.push;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.LoginSession.Subscription;
import holdfast.protocol.PushService;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECPrivateKeySpec;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The examples of RFC 8291, appendix A, and of RFC 8292, section 2.4. They also check
/// `PushService`, on which other tests rely.
final class WebPushTest {
  private static final String PLAINTEXT = "When I grow up, I want to be a watermelon";
  private static final String AS_PUBLIC =
      "BP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A8";
  private static final String AS_PRIVATE = "yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw";
  private static final String UA_PUBLIC =
      "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4";
  private static final String UA_PRIVATE = "q1dXpw3UpT5VOmu_cf_v6ih07Aems3njxI-JWgLcM94";
  private static final String SALT = "DGv6ra1nlYgDCS1FRnbzlw";
  private static final String AUTH = "BTBZMqHH6r4Tts7J_aSIgg";
  private static final String BODY =
      "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27ml"
          + "mlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPT"
          + "pK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN";

  private static final String SIGNED =
      "vapid t=eyJ0eXAiOiJKV1QiLCJhbGciOiJFUzI1NiJ9.eyJhdWQiOiJodHRwczovL3B1c2guZXhhbXBsZS5uZXQiLCJleHAiOjE0NTM1MjM3NjgsInN1YiI6Im1haWx0bzpwdXNoQGV4YW1wbGUuY29tIn0.";
  private static final String AUTHORIZATION =
      SIGNED
          + "i3CYb7t4xfxCDquptFOepC9GAu_HLGkMlMuCGSK2rpiUfnK9ojFwDXb1JrErtmysazNjjvW2L9OkSSHzvoD1oA,"
          + " k=BA1Hxzyi1RUM1b5wjxsn7nGxAszw2u61m164i3MrAIxHF6YK5h4SDYic-dRuU_RCPCfA5aq9ojSwk5Y2EmClBPs";

  private final WebPush webPush =
      new WebPush(() -> Optional.of(new byte[32]), WebPush::isKnownService, Optional.empty());

  private static byte[] bytes(String text) {
    return Base64.getUrlDecoder().decode(text);
  }

  private static KeyPair keys(String point, String scalar) throws Exception {
    ECPublicKey key = PushService.publicKey(bytes(point));
    var spec = new ECPrivateKeySpec(new BigInteger(1, bytes(scalar)), key.getParams());
    return new KeyPair(key, KeyFactory.getInstance("EC").generatePrivate(spec));
  }

  @Test
  void messageIsEncryptedAsInRfc8291() throws Exception {
    byte[] body =
        WebPush.encrypt(
            new Subscription("", UA_PUBLIC, AUTH),
            PLAINTEXT.getBytes(UTF_8),
            0,
            keys(AS_PUBLIC, AS_PRIVATE),
            bytes(SALT));
    assertArrayEquals(bytes(BODY), body);
    assertEquals(PLAINTEXT, PushService.decrypt(body, keys(UA_PUBLIC, UA_PRIVATE), bytes(AUTH)));
  }

  /// Signatures are randomized, so the example's signature is verified instead of compared.
  @Test
  void requestIsSignedAsInRfc8292() throws Exception {
    String own =
        WebPush.authorization(
            keys(AS_PUBLIC, AS_PRIVATE),
            URI.create("https://push.example.net:443/p/a"),
            "mailto:push@example.com",
            1_453_523_768);
    assertTrue(own.startsWith(SIGNED) && own.endsWith(", k=" + AS_PUBLIC), own);
    assertEquals(PushService.verifiedClaims(AUTHORIZATION), PushService.verifiedClaims(own));
    assertThrows(
        AssertionError.class,
        () -> PushService.verifiedClaims(AUTHORIZATION.replace("i3CY", "i3CZ")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "https://fcm.googleapis.com/fcm/send/a:b",
        "https://updates.push.services.mozilla.com/wpush/v2/a",
        "https://web.push.apple.com:443/a",
        "https://wns2-par02p.notify.windows.com/w/?token=a%2b"
      })
  void pushServicesOfBrowsersAreAllowed(String endpoint) throws Exception {
    webPush.check(new Subscription(endpoint, UA_PUBLIC, AUTH));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "https://127.0.0.1/a",
        "https://10.0.0.1/a",
        "https://localhost/a",
        "http://fcm.googleapis.com/a",
        "https://fcm.googleapis.com:8443/a",
        "https://fcm.googleapis.com.example.org/a",
        "https://fcm.googleapis.com@example.org/a",
        "https://example.org\\@fcm.googleapis.com/a",
        "https://example.org/.push.apple.com",
        "https://notpush.apple.com/a",
        "https://storage.googleapis.com/a",
        "https:fcm.googleapis.com",
        "no URL"
      })
  void otherEndpointsAreRejected(String endpoint) {
    assertEquals(ErrorCode.FORBIDDEN, rejection(new Subscription(endpoint, UA_PUBLIC, AUTH)));
  }

  private Optional<String> header(String name, String host, Duration time) throws IOException {
    Subscription device = new Subscription("https://" + host + "/a", UA_PUBLIC, AUTH);
    return webPush.request(device, "1 2", new byte[0], time.toMillis()).headers().firstValue(name);
  }

  @Test
  void onlyGoogleGetsNoTopicBecauseItWouldThrottleTheDevice() throws Exception {
    assertEquals(Optional.empty(), header("Topic", "fcm.googleapis.com", Duration.ZERO));
    assertEquals(Optional.empty(), header("Topic", "jmt17.google.com", Duration.ZERO));
    assertTrue(header("Topic", "updates.push.services.mozilla.com", Duration.ZERO).isPresent());
  }

  @Test
  void tokenIsReusedForMoreThanAnHourAndOnlyForItsHost() throws Exception {
    String apple = "web.push.apple.com";
    Optional<String> first = header("Authorization", apple, Duration.ZERO);
    assertNotEquals(first, header("Authorization", "fcm.googleapis.com", Duration.ZERO));
    assertEquals(first, header("Authorization", apple, Duration.ofMinutes(61)));
    for (int hours : new int[] {13, 1}) {
      String token = header("Authorization", apple, Duration.ofHours(hours)).orElseThrow();
      assertEquals(
          Duration.ofHours(hours + 12).toSeconds(),
          PushService.verifiedClaims(token).path("exp").asLong());
    }
  }

  @Test
  void rejectionHasAReasonThatIsSafeToLog() throws Exception {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            String path = exchange.getRequestURI().getPath();
            if (path.equals("/windows")) {
              exchange.getResponseHeaders().add("X-WNS-Error-Description", "Ttl is invalid");
            }
            exchange.sendResponseHeaders(403, 0);
            String body = "BadJwtToken\n\u001b" + path + " ".repeat(100_000) + "end";
            exchange.getResponseBody().write(body.getBytes(UTF_8));
          }
        });
    server.start();
    String origin = "http://127.0.0.1:" + server.getAddress().getPort() + "/";
    try (WebPush local =
        new WebPush(() -> Optional.of(new byte[32]), _ -> true, Optional.empty())) {
      for (var expected :
          Map.of("windows", "Ttl is invalid", "d".repeat(64), "BadJwtToken /...").entrySet()) {
        Subscription device = new Subscription(origin + expected.getKey(), UA_PUBLIC, AUTH);
        assertEquals(
            new WebPush.Response(403, Optional.empty(), expected.getValue()),
            local.send(device, "1 2", new byte[0], 0));
      }
    } finally {
      server.stop(0);
    }
  }

  @Test
  void invalidKeysAreRejected() {
    String endpoint = "https://web.push.apple.com/a";
    String offTheCurve = UA_PUBLIC.replace("sr7N", "sr7M");
    assertEquals(ErrorCode.BAD_REQUEST, rejection(new Subscription(endpoint, offTheCurve, AUTH)));
    assertEquals(ErrorCode.BAD_REQUEST, rejection(new Subscription(endpoint, AUTH, AUTH)));
    assertEquals(ErrorCode.BAD_REQUEST, rejection(new Subscription(endpoint, UA_PUBLIC, "AAAA")));
    assertEquals(ErrorCode.BAD_REQUEST, rejection(new Subscription(endpoint, UA_PUBLIC, "?")));
  }

  private ErrorCode rejection(Subscription subscription) {
    return assertThrows(RequestRejectedException.class, () -> webPush.check(subscription)).code();
  }
}
