package holdfast.service.push;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.LoginSession.Subscription;
import holdfast.transport.tls.ClusterAuthority;
import holdfast.util.EnvironmentProxy;
import holdfast.util.TrustedHosts;
import holdfast.wire.Json;
import java.io.IOException;
import java.math.BigInteger;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPublicKeySpec;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.KDF;
import javax.crypto.KeyAgreement;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.HKDFParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/// A client of the browsers' push services (RFC 8030). It encrypts each message for its device (RFC
/// 8291) and signs the request with the cluster's VAPID key (RFC 8292). Thread-safe.
///
/// Browsers bind each subscription to the VAPID key, so the key must stay the same when
/// `cluster.secret` changes. It is therefore derived from the random key in the bootstrap entry.
/// That key changes only when an operator runs `restore`.
public final class WebPush implements AutoCloseable {
  /// How long a push service keeps a message for a device that is offline.
  static final Duration TTL = Duration.ofDays(1);

  private static final Pattern GOOGLE =
      Pattern.compile("fcm\\.googleapis\\.com|jmt17\\.google\\.com");

  /// The hosts to which notifications may be sent: the push services of Google, Mozilla, Apple and
  /// Microsoft. Users choose the endpoint URL. If any host were allowed, a user could make a server
  /// send requests into its internal network.
  private static final TrustedHosts SERVICES =
      new TrustedHosts(
          Pattern.compile(
              GOOGLE.pattern()
                  + "|[a-z0-9-]+\\.(push\\.services\\.mozilla|push\\.apple|notify\\.windows)\\.com"));

  /// Matches a URL that can serve as the contact address in a VAPID token. The contact must be a
  /// public URL, because Apple rejects a token whose contact is missing or has a local host name.
  private static final Pattern PUBLIC_URL =
      Pattern.compile("https://([a-z0-9-]+\\.)+(?!(local|localhost)$)[a-z][a-z0-9-]*");

  private static final String NO_CONTACT = "mailto:holdfast@example.org";

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(15);

  /// The lifetime of a VAPID token. RFC 8292 allows at most 24 hours. Using half of that leaves a
  /// margin in both directions, in case this server's clock is ahead of or behind the push
  /// service's clock.
  private static final Duration TOKEN_LIFETIME = Duration.ofHours(12);

  /// How long a VAPID token is reused. Apple asks for at most one new token per hour.
  private static final Duration TOKEN_REUSE = Duration.ofHours(2);

  /// Maximum number of cached VAPID tokens. Each host needs its own, and Microsoft has many hosts.
  private static final int TOKENS_MAX = 256;

  /// Maximum length of the reason for a rejection.
  private static final int REASON_CHARACTERS_MAX = 300;

  /// Matches what could identify a device in a reason that quotes the request.
  private static final Pattern IDENTIFIER = Pattern.compile("[\\w%+=-]{32,}");

  /// Messages are padded to this size, which hides the length of their text.
  private static final int PADDED_BYTES = 1_024;

  private static final int RECORD_BYTES = 4_096;
  private static final byte LAST_RECORD = 2;
  private static final byte UNCOMPRESSED = 4;
  private static final int COORDINATE_BYTES = 32;
  private static final int POINT_BYTES = 1 + 2 * COORDINATE_BYTES;
  private static final int KEY_SEED_BYTES = 48;
  private static final int AUTH_BYTES = 16;
  private static final int SALT_BYTES = 16;
  private static final int IKM_BYTES = 32;
  private static final int KEY_BYTES = 16;
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;

  /// The size of a topic's hash. It encodes to 32 base64 characters, the maximum length of the
  /// `Topic` header.
  private static final int TOPIC_BYTES = 24;

  private final Supplier<Optional<byte[]>> bootstrapKey;
  private final Predicate<URI> isService;
  private final String contact;
  private final SecureRandom random = new SecureRandom();

  // Both are created on first use, under this object's lock.
  private Optional<KeyPair> key = Optional.empty();
  private Optional<HttpClient> http = Optional.empty();

  /// The `Authorization` headers by host, least recently used first. Guarded by this object's lock.
  private final LinkedHashMap<String, Token> tokens = new LinkedHashMap<>();

  private record Token(String authorization, long issuedMs) {}

  /// The response of a push service.
  ///
  /// @param retryAfter its `Retry-After`, if given in seconds
  /// @param reason the service's explanation as one line of ASCII that is safe to log; may be empty
  record Response(int status, Optional<Duration> retryAfter, String reason) {}

  /// @param bootstrapKey empty until this server has applied the bootstrap entry
  /// @param isService tests whether requests may be sent to an endpoint
  /// @param url the URL of the web client, which identifies the sender to push services
  public WebPush(
      Supplier<Optional<byte[]>> bootstrapKey, Predicate<URI> isService, Optional<String> url) {
    this.bootstrapKey = bootstrapKey;
    this.isService = isService;
    this.contact = url.filter(PUBLIC_URL.asMatchPredicate()).orElse(NO_CONTACT);
  }

  /// Returns true if `endpoint` belongs to the push service of a browser vendor.
  public static boolean isKnownService(URI endpoint) {
    return SERVICES.allows(endpoint);
  }

  /// Returns the public VAPID key, which a browser needs in order to subscribe. The bootstrap entry
  /// must have been applied, which is always the case once a client is logged in.
  public String publicKey() {
    return text(bytes(key().getPublic()));
  }

  private synchronized KeyPair key() {
    if (key.isEmpty()) {
      byte[] seed =
          hkdf(new byte[SALT_BYTES], bootstrapKey.get().orElseThrow(), "VAPID", KEY_SEED_BYTES);
      key = Optional.of(ClusterAuthority.keyPair(seed));
    }
    return key.get();
  }

  /// Rejects a subscription to which no message can be sent.
  public void check(Subscription subscription) throws RequestRejectedException {
    if (endpoint(subscription).isEmpty()) {
      throw new RequestRejectedException(
          ErrorCode.FORBIDDEN,
          "notifications can be sent only to the push services of Google, Mozilla, Apple and Microsoft");
    }
    try {
      encrypt(subscription, new byte[0]);
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST,
          "`p256dh` must be an uncompressed P-256 point, and `auth` must be 16 bytes, both in base64url");
    }
  }

  private Optional<URI> endpoint(Subscription subscription) {
    try {
      return Optional.of(new URI(subscription.endpoint())).filter(isService);
    } catch (URISyntaxException e) {
      return Optional.empty();
    }
  }

  /// Sends a message and waits for the response. Does not follow redirects.
  ///
  /// @param topic the message may replace an undelivered message with the same topic
  /// @param nowMs the current time, in ms since the epoch
  Response send(Subscription to, String topic, byte[] message, long nowMs)
      throws IOException, InterruptedException {
    return exchange(request(to, topic, message, nowMs));
  }

  HttpRequest request(Subscription to, String topic, byte[] message, long nowMs)
      throws IOException {
    URI endpoint =
        endpoint(to).orElseThrow(() -> new IOException("the endpoint is not a known push service"));
    try {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(endpoint)
              .header("Authorization", authorization(endpoint, nowMs))
              .header("Content-Encoding", "aes128gcm")
              .header("Content-Type", "application/octet-stream")
              .header("TTL", Long.toString(TTL.toSeconds()))
              .header("Urgency", "high")
              .POST(HttpRequest.BodyPublishers.ofByteArray(encrypt(to, message)));
      // Google throttles messages with a topic: after 20 per device, it passes one every 3 minutes.
      // The service worker merges the notifications of a conversation in any case.
      if (!GOOGLE.matcher(endpoint.getHost()).matches()) {
        // Hash the topic with the device's keys, so that the push service cannot guess the
        // conversation.
        request.header(
            "Topic", text(hkdf(bytes(to.auth()), bytes(to.p256dh()), topic, TOPIC_BYTES)));
      }
      return request.build();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(
          "cannot sign or encrypt a push message for a subscription that passed validation", e);
    }
  }

  private Response exchange(HttpRequest request) throws IOException, InterruptedException {
    ByteBuffer body = ByteBuffer.allocate(REASON_CHARACTERS_MAX);
    CompletableFuture<HttpResponse<Void>> exchange;
    try {
      exchange = http().sendAsync(request, keepingStart(body));
    } catch (IllegalArgumentException invalidProxy) {
      throw new IOException(invalidProxy.getMessage(), invalidProxy);
    }
    try {
      HttpResponse<Void> response = exchange.get(REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      HttpHeaders headers = response.headers();
      return new Response(
          response.statusCode(),
          headers
              .firstValue("Retry-After")
              .filter(value -> value.matches("\\d{1,9}"))
              .map(seconds -> Duration.ofSeconds(Long.parseLong(seconds))),
          // Microsoft explains in a header, and the other services in the body.
          loggable(
              headers
                  .firstValue("X-WNS-Error-Description")
                  .orElseGet(() -> new String(body.array(), 0, body.position(), UTF_8))));
    } catch (ExecutionException e) {
      throw new IOException(e.getCause());
    } catch (TimeoutException e) {
      throw new IOException(
          "the push service did not respond within " + REQUEST_TIMEOUT.toSeconds() + " s", e);
    } finally {
      exchange.cancel(true);
    }
  }

  /// Returns a handler that fills `start` from the body, and discards the rest.
  private static HttpResponse.BodyHandler<Void> keepingStart(ByteBuffer start) {
    return HttpResponse.BodyHandlers.ofByteArrayConsumer(chunk ->
        chunk.ifPresent(bytes -> start.put(bytes, 0, Math.min(bytes.length, start.remaining()))));
  }

  private static String loggable(String reason) {
    String line = IDENTIFIER.matcher(reason).replaceAll("...").replaceAll("[^!-~]+", " ").strip();
    return line.substring(0, Math.min(line.length(), REASON_CHARACTERS_MAX));
  }

  /// Returns the HTTP client, creating it on first use. It is created on a platform thread, because
  /// reading the trust store would block a virtual thread's carrier.
  private synchronized HttpClient http() {
    if (http.isEmpty()) {
      http =
          Optional.of(
              CompletableFuture.supplyAsync(
                      WebPush::newClient, Thread.ofPlatform().name("push-client").daemon()::start)
                  .join());
    }
    return http.get();
  }

  private static HttpClient newClient() {
    return EnvironmentProxy.SYSTEM
        .newClient()
        .followRedirects(HttpClient.Redirect.NEVER)
        .connectTimeout(REQUEST_TIMEOUT)
        .build();
  }

  @Override
  public synchronized void close() {
    http.ifPresent(HttpClient::shutdownNow);
  }

  // ---- RFC 8292

  /// Returns the `Authorization` header for an endpoint, and reuses a recent one.
  private synchronized String authorization(URI endpoint, long nowMs)
      throws GeneralSecurityException {
    Token token = tokens.get(endpoint.getAuthority());
    if (token == null || Math.abs(nowMs - token.issuedMs()) >= TOKEN_REUSE.toMillis()) {
      long expiry = Duration.ofMillis(nowMs).plus(TOKEN_LIFETIME).toSeconds();
      token = new Token(authorization(key(), endpoint, contact, expiry), nowMs);
    }
    tokens.putLast(endpoint.getAuthority(), token);
    if (tokens.size() > TOKENS_MAX) {
      tokens.pollFirstEntry();
    }
    return token.authorization();
  }

  /// Returns the `Authorization` header: a JSON Web Token for the endpoint's origin, and the public
  /// key.
  ///
  /// @param expiry seconds since the epoch
  static String authorization(KeyPair key, URI endpoint, String contact, long expiry)
      throws GeneralSecurityException {
    String port =
        endpoint.getPort() == -1 || endpoint.getPort() == TrustedHosts.HTTPS_PORT
            ? ""
            : ":" + endpoint.getPort();
    record Claims(String aud, long exp, String sub) {}
    String audience = endpoint.getScheme() + "://" + endpoint.getHost() + port;
    byte[] claims = Json.write(new Claims(audience, expiry, contact));
    String signed =
        text("{\"typ\":\"JWT\",\"alg\":\"ES256\"}".getBytes(UTF_8)) + "." + text(claims);
    Signature signature = Signature.getInstance("SHA256withECDSAinP1363Format");
    signature.initSign(key.getPrivate());
    signature.update(signed.getBytes(UTF_8));
    return "vapid t=%s.%s, k=%s"
        .formatted(signed, text(signature.sign()), text(bytes(key.getPublic())));
  }

  // ---- RFC 8291

  private byte[] encrypt(Subscription to, byte[] message) throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"), random);
    byte[] salt = new byte[SALT_BYTES];
    random.nextBytes(salt);
    int padding = Math.max(0, PADDED_BYTES - message.length);
    return encrypt(to, message, padding, generator.generateKeyPair(), salt);
  }

  /// Encrypts a message as one `aes128gcm` record (RFC 8188).
  ///
  /// @param own an ephemeral key pair; neither it nor `salt` may be reused
  static byte[] encrypt(Subscription to, byte[] message, int padding, KeyPair own, byte[] salt)
      throws GeneralSecurityException {
    byte[] auth = bytes(to.auth());
    if (auth.length != AUTH_BYTES) {
      throw new InvalidKeyException(
          "the authentication secret has the wrong length: " + auth.length + " bytes");
    }
    byte[] devicePoint = bytes(to.p256dh());
    byte[] ownPoint = bytes(own.getPublic());
    KeyAgreement ecdh = KeyAgreement.getInstance("ECDH");
    ecdh.init(own.getPrivate());
    // `doPhase` rejects the device's public key if its point is not on the curve.
    ecdh.doPhase(publicKey(devicePoint, ((ECPublicKey) own.getPublic()).getParams()), true);
    byte[] label = "WebPush: info\0".getBytes(UTF_8);
    ByteBuffer info = ByteBuffer.allocate(label.length + 2 * POINT_BYTES);
    info.put(label).put(devicePoint).put(ownPoint);
    byte[] ikm = hkdf(auth, ecdh.generateSecret(), info.array(), IKM_BYTES);

    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        Cipher.ENCRYPT_MODE,
        new SecretKeySpec(hkdf(salt, ikm, "Content-Encoding: aes128gcm\0", KEY_BYTES), "AES"),
        new GCMParameterSpec(TAG_BITS, hkdf(salt, ikm, "Content-Encoding: nonce\0", NONCE_BYTES)));
    byte[] padded = Arrays.copyOf(message, message.length + 1 + padding);
    padded[message.length] = LAST_RECORD;
    byte[] encrypted = cipher.doFinal(padded);
    return ByteBuffer.allocate(SALT_BYTES + Integer.BYTES + 1 + POINT_BYTES + encrypted.length)
        .put(salt)
        .putInt(RECORD_BYTES)
        .put((byte) POINT_BYTES)
        .put(ownPoint)
        .put(encrypted)
        .array();
  }

  private static byte[] hkdf(byte[] salt, byte[] secret, String info, int length) {
    return hkdf(salt, secret, info.getBytes(UTF_8), length);
  }

  private static byte[] hkdf(byte[] salt, byte[] secret, byte[] info, int length) {
    try {
      return KDF.getInstance("HKDF-SHA256")
          .deriveData(
              HKDFParameterSpec.ofExtract().addSalt(salt).addIKM(secret).thenExpand(info, length));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java platform lacks HKDF", e);
    }
  }

  private static PublicKey publicKey(byte[] point, ECParameterSpec curve)
      throws GeneralSecurityException {
    if (point.length != POINT_BYTES || point[0] != UNCOMPRESSED) {
      throw new InvalidKeyException(
          "the device's public key is not an uncompressed point of P-256");
    }
    BigInteger x = new BigInteger(1, point, 1, COORDINATE_BYTES);
    BigInteger y = new BigInteger(1, point, 1 + COORDINATE_BYTES, COORDINATE_BYTES);
    return KeyFactory.getInstance("EC")
        .generatePublic(new ECPublicKeySpec(new ECPoint(x, y), curve));
  }

  /// Returns the key's uncompressed point, which is the end of its X.509 encoding.
  private static byte[] bytes(PublicKey key) {
    byte[] encoded = key.getEncoded();
    return Arrays.copyOfRange(encoded, encoded.length - POINT_BYTES, encoded.length);
  }

  private static byte[] bytes(String base64url) {
    return Base64.getUrlDecoder().decode(base64url);
  }

  private static String text(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
