package holdfast.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.interfaces.ECPublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// A fake push service on the loopback interface. Its devices verify and decrypt the notifications
/// that they receive. It shares no code with the sender.
public final class PushService implements AutoCloseable {
  /// A pseudo status that makes the service never respond to the request.
  static final int HANG = 0;

  private static final int CREATED = 201;
  private static final JsonMapper JSON = new JsonMapper();
  private static final Pattern VAPID = Pattern.compile("vapid t=(.+\\.(.+))\\.(.+), k=(.+)");

  /// The bytes that precede the curve point in the X.509 encoding of a P-256 key.
  private static final byte[] KEY_PREFIX =
      HexFormat.of().parseHex("3059301306072a8648ce3d020106082a8648ce3d030107034200");

  private final HttpServer server;

  PushService() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.start();
  }

  private String origin() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  private record Request(Headers headers, byte[] body) {}

  /// A browser's subscription.
  final class Device {
    final String endpoint;

    /// The status codes of the next responses. When the queue is empty, the status is 201.
    final Queue<Integer> statuses = new ConcurrentLinkedQueue<>();

    /// The `Location` header of every response.
    volatile String location = "/";

    private final String serverKey;
    private final KeyPair keys;
    private final byte[] auth = new byte[16];
    private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();
    private final Set<JsonNode> seen = new HashSet<>();

    /// Creates a device that accepts only requests signed with `serverKey`.
    Device(String serverKey) throws GeneralSecurityException {
      this.serverKey = serverKey;
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(256);
      keys = generator.generateKeyPair();
      new SecureRandom().nextBytes(auth);
      String path = "/" + UUID.randomUUID();
      endpoint = origin() + path;
      server.createContext(
          path,
          exchange -> {
            byte[] body = exchange.getRequestBody().readAllBytes();
            int status = statuses.isEmpty() ? CREATED : statuses.remove();
            requests.add(new Request(exchange.getRequestHeaders(), body));
            if (status != HANG) {
              exchange.getResponseHeaders().add("Retry-After", "0");
              exchange.getResponseHeaders().add("Location", location);
              exchange.sendResponseHeaders(status, -1);
              exchange.close();
            }
          });
    }

    /// Returns the payload of SET_PUSH for this device.
    String subscription() {
      Base64.Encoder base64 = Base64.getUrlEncoder().withoutPadding();
      return "{'endpoint':'%s','p256dh':'%s','auth':'%s'}"
          .formatted(endpoint, base64.encodeToString(point(keys)), base64.encodeToString(auth));
    }

    boolean hasRequests() {
      return !requests.isEmpty();
    }

    void discardRequests() {
      requests.clear();
    }

    /// Waits for the next request, and returns its message.
    JsonNode nextRequest() throws Exception {
      Request request = requests.poll(RawClient.TIMEOUT_MS, TimeUnit.MILLISECONDS);
      assertNotNull(request, "no push message arrived");
      String authorization = request.headers().getFirst("Authorization");
      assertTrue(authorization.endsWith("k=" + serverKey), authorization);
      JsonNode claims = verifiedClaims(authorization);
      assertEquals(origin(), claims.path("aud").asString());
      assertTrue(claims.path("sub").asString().matches("(mailto|https):.+"), claims::toString);
      Duration left =
          Duration.between(Instant.now(), Instant.ofEpochSecond(claims.path("exp").asLong()));
      assertTrue(left.isPositive() && left.toHours() < 24, left::toString);
      assertEquals("aes128gcm", request.headers().getFirst("Content-Encoding"));
      assertEquals("86400", request.headers().getFirst("TTL"));
      assertTrue(request.headers().getFirst("Topic").matches("[\\w-]{32}"));
      assertEquals(86 + 1_024 + 1 + 16, request.body().length, "the size reveals nothing");
      return JSON.readTree(decrypt(request.body(), keys, auth));
    }

    /// Waits for the next message, skipping duplicates as the service worker does.
    JsonNode next() throws Exception {
      JsonNode message = nextRequest();
      return seen.add(message) ? message : next();
    }
  }

  public static ECPublicKey publicKey(byte[] point) throws GeneralSecurityException {
    return (ECPublicKey)
        KeyFactory.getInstance("EC")
            .generatePublic(new X509EncodedKeySpec(joined(KEY_PREFIX, point)));
  }

  private static byte[] point(KeyPair keys) {
    byte[] encoded = keys.getPublic().getEncoded();
    return Arrays.copyOfRange(encoded, KEY_PREFIX.length, encoded.length);
  }

  /// Verifies the signature of an `Authorization` header (RFC 8292), and returns its claims.
  public static JsonNode verifiedClaims(String authorization) throws GeneralSecurityException {
    Matcher parts = VAPID.matcher(authorization);
    assertTrue(parts.matches(), authorization);
    Base64.Decoder base64 = Base64.getUrlDecoder();
    Signature signature = Signature.getInstance("SHA256withECDSAinP1363Format");
    signature.initVerify(publicKey(base64.decode(parts.group(4))));
    signature.update(parts.group(1).getBytes(UTF_8));
    assertTrue(signature.verify(base64.decode(parts.group(3))), authorization);
    return JSON.readTree(base64.decode(parts.group(2)));
  }

  /// Decrypts a push message as specified in RFC 8291, section 3.4.
  public static String decrypt(byte[] body, KeyPair keys, byte[] auth)
      throws GeneralSecurityException {
    byte[] sender = Arrays.copyOfRange(body, 21, 86);
    KeyAgreement ecdh = KeyAgreement.getInstance("ECDH");
    ecdh.init(keys.getPrivate());
    ecdh.doPhase(publicKey(sender), true);
    byte[] info = joined("WebPush: info\0".getBytes(UTF_8), point(keys), sender, new byte[] {1});
    byte[] prk = hmac(Arrays.copyOf(body, 16), hmac(hmac(auth, ecdh.generateSecret()), info));
    byte[] key = hmac(prk, "Content-Encoding: aes128gcm\0\1".getBytes(UTF_8));
    byte[] nonce = hmac(prk, "Content-Encoding: nonce\0\1".getBytes(UTF_8));
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        Cipher.DECRYPT_MODE,
        new SecretKeySpec(key, 0, 16, "AES"),
        new GCMParameterSpec(128, nonce, 0, 12));
    String padded = new String(cipher.doFinal(body, 86, body.length - 86), UTF_8);
    assertTrue(padded.matches("(?s).*\2\0*"), "the last record ends with 2 and padding");
    return padded.substring(0, padded.lastIndexOf(2));
  }

  private static byte[] hmac(byte[] key, byte[] data) throws GeneralSecurityException {
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(key, "HmacSHA256"));
    return mac.doFinal(data);
  }

  private static byte[] joined(byte[]... parts) {
    ByteBuffer all = ByteBuffer.allocate(Arrays.stream(parts).mapToInt(part -> part.length).sum());
    Arrays.stream(parts).forEach(all::put);
    return all.array();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
