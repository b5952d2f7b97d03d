package holdfast.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.toMap;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import holdfast.chat.model.Digest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.time.InstantSource;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jose4j.json.JsonUtil;
import org.jose4j.jwk.EcJwkGenerator;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.keys.EllipticCurves;
import org.jose4j.keys.HmacKey;
import org.jose4j.lang.JoseException;

/// A strict OpenID Connect provider for tests. It can also issue invalid tokens.
public final class FakeProvider implements AutoCloseable {
  public static final String CLIENT = "chat";
  public static final String SECRET = "a-client-secret-of-32-characters";

  enum Signature {
    VALID,
    OTHER_KEY,
    NONE,
    HMAC
  }

  enum Fault {
    NONE,
    DISCONNECTS,
    HUGE_BODY,
    ENDLESS_BODY
  }

  private record Grant(Map<String, String> request, String idToken, Map<String, Object> userinfo) {}

  /// Every code and token issued so far.
  final Set<String> secrets = ConcurrentHashMap.newKeySet();

  final AtomicInteger requests = new AtomicInteger();
  volatile Fault fault = Fault.NONE;

  private final HttpServer server;
  private final InstantSource clock;
  private final Map<String, Grant> byCode = new ConcurrentHashMap<>();
  private final Map<String, Grant> byBearer = new ConcurrentHashMap<>();
  private volatile PublicJsonWebKey key;

  public FakeProvider(InstantSource clock) throws IOException, JoseException {
    this(clock, 0);
  }

  /// Listens on a fixed port, for accounts that were linked to this issuer in an earlier run.
  public FakeProvider(InstantSource clock, int port) throws IOException, JoseException {
    this.clock = clock;
    rotateKey();
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/", this::handle);
    server.start();
  }

  public String issuer() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  void rotateKey() throws JoseException {
    PublicJsonWebKey next = EcJwkGenerator.generateJwk(EllipticCurves.P256);
    next.setKeyId(UUID.randomUUID().toString());
    key = next;
  }

  /// Signs a user in with a valid token, and returns the code.
  public String authorize(String url, Map<String, Object> claims) throws JoseException {
    return authorize(url, claims, Map.of(), Signature.VALID);
  }

  /// Signs a user in at an authorization URL, and returns the authorization code.
  ///
  /// @param claims claims to add to the ID token; they override the valid defaults
  String authorize(
      String url, Map<String, Object> claims, Map<String, Object> userinfo, Signature signature)
      throws JoseException {
    Map<String, String> request = fields(URI.create(url).getRawQuery());
    long now = clock.instant().getEpochSecond();
    Map<String, Object> token =
        new HashMap<>(Map.of("iss", issuer(), "aud", CLIENT, "iat", now, "exp", now + 300));
    token.put("nonce", request.get("nonce"));
    token.putAll(claims);
    Map<String, Object> info = new HashMap<>(Map.of("sub", claims.get("sub")));
    info.putAll(userinfo);
    String code = newSecret();
    Grant grant = new Grant(request, sign(token, signature), info);
    secrets.add(grant.idToken());
    byCode.put(code, grant);
    return code;
  }

  private String sign(Map<String, Object> claims, Signature signature) throws JoseException {
    JsonWebSignature jws = new JsonWebSignature();
    jws.setPayload(JsonUtil.toJson(claims));
    jws.setKeyIdHeaderValue(key.getKeyId());
    jws.setAlgorithmHeaderValue("ES256");
    switch (signature) {
      case VALID -> jws.setKey(key.getPrivateKey());
      case OTHER_KEY -> jws.setKey(EcJwkGenerator.generateJwk(EllipticCurves.P256).getPrivateKey());
      case HMAC -> {
        jws.setAlgorithmHeaderValue("HS256");
        jws.setKey(new HmacKey(SECRET.getBytes(UTF_8)));
      }
      case NONE -> {
        return base64Url("{\"alg\":\"none\"}".getBytes(UTF_8))
            + "."
            + jws.getEncodedPayload()
            + ".";
      }
    }
    return jws.getCompactSerialization();
  }

  private String newSecret() {
    String secret = UUID.randomUUID().toString();
    secrets.add(secret);
    return secret;
  }

  private void handle(HttpExchange exchange) throws IOException {
    requests.incrementAndGet();
    switch (fault) {
      case NONE -> respond(exchange);
      case DISCONNECTS -> exchange.close();
      case HUGE_BODY ->
          send(exchange, 400, Map.of("error", "invalid_grant", "more", "x".repeat(1 << 17)));
      case ENDLESS_BODY -> exchange.sendResponseHeaders(200, 0);
    }
  }

  private void respond(HttpExchange exchange) throws IOException {
    String authorization = exchange.getRequestHeaders().getFirst("Authorization");
    switch (exchange.getRequestURI().getPath()) {
      case "/.well-known/openid-configuration" ->
          send(
              exchange,
              200,
              Map.of(
                  "issuer", issuer(),
                  "authorization_endpoint", issuer() + "/auth",
                  "token_endpoint", issuer() + "/token",
                  "userinfo_endpoint", issuer() + "/userinfo",
                  "jwks_uri", issuer() + "/keys"));
      case "/keys" -> send(exchange, 200, new JsonWebKeySet(List.of(key)).toJson());
      case "/token" -> token(exchange, authorization);
      case "/userinfo" -> send(exchange, 200, byBearer.get(authorization).userinfo());
      default -> send(exchange, 404, Map.of());
    }
  }

  private void token(HttpExchange exchange, String authorization) throws IOException {
    byte[] client = (CLIENT + ":" + SECRET).getBytes(UTF_8);
    if (!("Basic " + Base64.getEncoder().encodeToString(client)).equals(authorization)) {
      send(exchange, 401, Map.of("error", "invalid_client"));
      return;
    }
    Map<String, String> form = fields(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
    String challenge = base64Url(Digest.sha256().digest(form.get("code_verifier").getBytes(UTF_8)));
    Optional<Grant> grant =
        Optional.ofNullable(byCode.remove(form.get("code")))
            .filter(found -> found.request().get("code_challenge").equals(challenge))
            .filter(found -> found.request().get("redirect_uri").equals(form.get("redirect_uri")));
    if (grant.isEmpty()) {
      send(exchange, 400, Map.of("error", "invalid_grant", "error_description", form.get("code")));
      return;
    }
    String access = newSecret();
    byBearer.put("Bearer " + access, grant.get());
    send(exchange, 200, Map.of("id_token", grant.get().idToken(), "access_token", access));
  }

  private static void send(HttpExchange exchange, int status, Map<String, ?> json)
      throws IOException {
    send(exchange, status, JsonUtil.toJson(json));
  }

  private static void send(HttpExchange exchange, int status, String json) throws IOException {
    try (exchange) {
      byte[] body = json.getBytes(UTF_8);
      exchange.sendResponseHeaders(status, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  private static Map<String, String> fields(String encoded) {
    return Stream.of(encoded.split("&"))
        .map(field -> field.split("=", 2))
        .collect(toMap(pair -> pair[0], pair -> URLDecoder.decode(pair[1], UTF_8)));
  }

  private static String base64Url(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
