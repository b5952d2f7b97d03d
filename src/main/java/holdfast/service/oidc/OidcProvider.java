package holdfast.service.oidc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.Digest;
import holdfast.config.OidcConfig;
import holdfast.node.host.Workers;
import holdfast.service.oidc.Discovery.Metadata;
import holdfast.service.oidc.IdTokenVerifier.InvalidTokenException;
import holdfast.session.limits.WorkerPool;
import holdfast.util.FileOwner;
import holdfast.util.LogThrottle;
import holdfast.util.TextFile;
import holdfast.wire.Json;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The client for the configured OpenID provider. Implements the authorization code flow with PKCE
/// (RFC 7636).
///
/// A sign-in in progress needs no state on the server: the browser holds the code verifier, and the
/// challenge and the nonce are derived from the verifier. Any server can therefore finish a sign-in
/// that another server began.
///
/// This class also polls the provider in the background, so that STATUS can report a failing
/// provider before a user tries to sign in. Thread-safe; blocks the calling virtual thread.
public final class OidcProvider implements Workers.Work {
  private static final Duration METADATA_LIFETIME = Duration.ofMinutes(5);

  /// Interval between polls while the provider is failing.
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(30);

  /// Maximum number of authorization codes that this server redeems at the same time.
  private static final int CONCURRENT_MAX = 8;

  /// Maximum number of further sign-ins that wait.
  private static final int WAITING_MAX = 1_024;

  /// Time allowed for a sign-in, including its wait.
  private static final Duration REDEEM_TIMEOUT = Duration.ofSeconds(30);

  /// The `max_age` parameter that makes the provider ask for credentials again. Authentik and
  /// GitLab check it again after the password, so a value of seconds would ask in a loop.
  private static final Duration AUTHENTICATION_AGE_MAX = Duration.ofMinutes(1);

  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  /// Maximum number of rejected sign-ins that are logged per `LOG_INTERVAL`.
  private static final int REJECTIONS_LOGGED_MAX = 20;

  private static final int LOGGED_CLAIM_CHARACTERS_MAX = 1_000;

  /// Matches an access token that is valid in an HTTP header (RFC 6749, appendix A.12).
  private static final Pattern ACCESS_TOKEN = Pattern.compile("[ -~]+");

  private static final Logger log = LoggerFactory.getLogger(OidcProvider.class);

  private final OidcConfig config;
  private final ProviderHttp http = new ProviderHttp();
  private final Discovery discovery;
  private final IdTokenVerifier idTokens;
  private final WorkerPool redeemers =
      new WorkerPool("single-sign-on", CONCURRENT_MAX, WAITING_MAX, REDEEM_TIMEOUT);
  private final LogThrottle failureLog = new LogThrottle(LOG_INTERVAL);
  private final LogThrottle rejectionLog = new LogThrottle(LOG_INTERVAL, REJECTIONS_LOGGED_MAX, 1);

  /// The STATUS warning about the provider's last failure. It is cleared when a poll or a sign-in
  /// succeeds.
  private volatile Optional<String> warning = Optional.empty();

  /// The response of the token endpoint.
  private record Tokens(String id, String access) {}

  public OidcProvider(OidcConfig config, InstantSource wallClock) {
    this.config = config;
    this.discovery = new Discovery(config.issuer(), http);
    this.idTokens = new IdTokenVerifier(config, wallClock);
  }

  /// Returns the provider's host name.
  public String host() {
    return config.host();
  }

  /// Returns the warning for STATUS while the provider is failing.
  public Optional<String> warning() {
    return warning;
  }

  /// Returns the URL at which a browser signs in.
  public String authorizationUrl(ClientRequest.SsoUrl request)
      throws RequestRejectedException, InterruptedException {
    Metadata metadata;
    try {
      metadata = discovery.metadata(METADATA_LIFETIME);
    } catch (ProviderException e) {
      throw onFailure(e);
    }
    boolean needsGroups =
        config.allow().claims().contains("groups") && metadata.scopes().contains("groups");
    Map<String, String> query = new LinkedHashMap<>();
    query.put("response_type", "code");
    // Have the provider return the authorization code in the URL fragment. Browsers do not send
    // fragments to servers, so the code stays out of the access logs of proxies.
    query.put("response_mode", "fragment");
    query.put("client_id", config.clientId());
    query.put("redirect_uri", request.redirectUri());
    query.put("scope", "openid profile email" + (needsGroups ? " groups" : ""));
    query.put("state", request.state());
    query.put("nonce", nonce(request.verifier(), request.reauthenticate()));
    query.put("code_challenge", sha256(request.verifier()));
    query.put("code_challenge_method", "S256");
    if (request.reauthenticate()) {
      query.put("max_age", Long.toString(AUTHENTICATION_AGE_MAX.toSeconds()));
    }
    URI endpoint = metadata.authorization();
    return endpoint + (endpoint.getRawQuery() == null ? "?" : "&") + encode(query);
  }

  /// Redeems an authorization code, and returns the user to whom it was issued. Failures are not
  /// counted, because a whole team may share the address of an attacker. Attempts wait instead,
  /// round-robin by address.
  ///
  /// @param origin the client's address; see `Origin`
  /// @throws RequestRejectedException BAD_CREDENTIALS for an invalid code or ID token, FORBIDDEN if
  ///   `oidc.allow` excludes the user, PROVIDER_FAILED, or BUSY
  public Person redeem(ClientRequest.SsoToken request, String origin)
      throws RequestRejectedException, InterruptedException {
    return redeemers.call(origin, () -> redeem(request));
  }

  private Person redeem(ClientRequest.SsoToken request)
      throws RequestRejectedException, InterruptedException {
    try {
      Metadata metadata = discovery.metadata(METADATA_LIFETIME);
      Tokens tokens = exchange(metadata.token(), request);
      String reauthentication = nonce(request.verifier(), true);
      Map<String, Object> claims =
          verify(
              tokens.id(), List.of(nonce(request.verifier(), false), reauthentication), metadata);
      Person person =
          Person.of(
              config.issuer(),
              admit(claims, metadata, tokens.access()),
              reauthentication.equals(claims.get("nonce")));
      warning = Optional.empty();
      return person;
    } catch (ProviderException e) {
      throw onFailure(e);
    } catch (InvalidTokenException e) {
      logRejection("invalid ID token: " + e.getMessage());
      throw new RequestRejectedException(
          ErrorCode.BAD_CREDENTIALS, "the provider's ID token is invalid: " + e.getMessage());
    }
  }

  private Tokens exchange(URI endpoint, ClientRequest.SsoToken request)
      throws RequestRejectedException, ProviderException, InterruptedException {
    Map<String, String> form = new LinkedHashMap<>();
    form.put("grant_type", "authorization_code");
    form.put("code", request.code());
    form.put("code_verifier", request.verifier());
    form.put("redirect_uri", request.redirectUri());
    HttpRequest.Builder post =
        HttpRequest.newBuilder(endpoint)
            .header("Content-Type", "application/x-www-form-urlencoded");
    clientAuthorization()
        .ifPresentOrElse(
            value -> post.header("Authorization", value),
            () -> form.put("client_id", config.clientId()));
    ProviderHttp.Response response =
        http.send(post.POST(HttpRequest.BodyPublishers.ofString(encode(form))));
    if (response.isError("invalid_client") || response.isError("unauthorized_client")) {
      throw new ProviderException(
          "the provider rejects this server's credentials; check oidc.client and the secret in oidc.secret.file");
    }
    // Report these errors as the client's fault, not the provider's. Otherwise, anyone could
    // trigger the STATUS warning by sending a malformed code.
    if (response.isError("invalid_grant") || response.isError("invalid_request")) {
      throw new RequestRejectedException(
          ErrorCode.BAD_CREDENTIALS,
          "the provider's authorization code is invalid or was already used; sign in again");
    }
    Map<String, Object> json = response.json();
    if (json.get("id_token") instanceof String id
        && json.get("access_token") instanceof String access
        && ACCESS_TOKEN.matcher(access).matches()) {
      return new Tokens(id, access);
    }
    throw new ProviderException(endpoint + " did not return an ID token and an access token");
  }

  /// Returns the `Authorization` header with the client secret (RFC 6749, §2.3.1), or empty if no
  /// secret is configured.
  private Optional<String> clientAuthorization() throws ProviderException {
    if (config.secretFile().isEmpty()) {
      return Optional.empty();
    }
    try {
      String secret = TextFile.read(config.secretFile().get()).strip();
      byte[] pair = (encode(config.clientId()) + ":" + encode(secret)).getBytes(UTF_8);
      return Optional.of("Basic " + Base64.getEncoder().encodeToString(pair));
    } catch (IOException e) {
      throw new ProviderException("oidc.secret.file cannot be read: " + FileOwner.describe(e));
    }
  }

  /// Verifies an ID token. If no cached key matches its signature, fetches the keys again, because
  /// the provider may have rotated them. Clients cannot abuse this to force fetches, because the
  /// token comes directly from the provider.
  private Map<String, Object> verify(String idToken, List<String> nonces, Metadata metadata)
      throws InvalidTokenException, ProviderException, InterruptedException {
    try {
      return idTokens.verify(idToken, nonces, metadata.keys());
    } catch (InvalidTokenException e) {
      if (!e.isBadSignature()) {
        throw e;
      }
      return idTokens.verify(idToken, nonces, discovery.metadata(Duration.ZERO).keys());
    }
  }

  /// Returns the user's claims if `oidc.allow` admits them, and throws otherwise. Also queries the
  /// UserInfo endpoint if necessary, because some providers leave names and groups out of the ID
  /// token.
  private Map<String, Object> admit(
      Map<String, Object> idClaims, Metadata metadata, String accessToken)
      throws RequestRejectedException, ProviderException, InterruptedException {
    Map<String, Object> claims = new HashMap<>();
    boolean isAllowed = config.allow().admits(idClaims);
    boolean isComplete = isAllowed && idClaims.containsKey("name");
    boolean lacksEmail = !idClaims.containsKey("email");
    if (metadata.userinfo().isPresent() && (!isComplete || lacksEmail)) {
      try {
        claims.putAll(userInfo(metadata.userinfo().get(), accessToken, idClaims.get("sub")));
      } catch (ProviderException e) {
        // A sign-in does not need the address, which only claims an imported account.
        if (!isComplete) {
          throw e;
        }
      }
      isAllowed |= config.allow().admits(claims);
    }
    Object email = claims.get("email");
    claims.putAll(idClaims);
    // One source's `email_verified` says nothing about the other's address.
    boolean isMixed =
        idClaims.containsKey("email_verified")
            ? lacksEmail
            : !Objects.equals(email, claims.get("email"));
    if (isMixed) {
      claims.remove("email_verified");
    }
    if (!isAllowed) {
      logRejection(
          "oidc.allow does not admit subject %s, who has %s; the provider sent the claims %s"
              .formatted(
                  loggable(claims.get("sub")),
                  describe(claims),
                  loggable(List.copyOf(claims.keySet()))));
      List<String> missing = config.allow().missingClaims(claims);
      throw new RequestRejectedException(
          ErrorCode.FORBIDDEN,
          "your account at %s has no access to this chat%s; ask its operator"
              .formatted(
                  host(),
                  missing.isEmpty()
                      ? ""
                      : " (claims that the provider did not send: %s)"
                          .formatted(String.join(", ", missing))));
    }
    return claims;
  }

  private Map<String, Object> userInfo(URI endpoint, String accessToken, Object subject)
      throws ProviderException, InterruptedException {
    HttpRequest.Builder get = HttpRequest.newBuilder(endpoint);
    Map<String, Object> claims =
        http.send(get.header("Authorization", "Bearer " + accessToken)).json();
    if (!subject.equals(claims.get("sub"))) {
      throw new ProviderException(
          "the provider's UserInfo response and ID token have different subjects");
    }
    return claims;
  }

  /// Returns the values of the claims that `oidc.allow` names, such as `groups=["/staff"]`.
  private String describe(Map<String, Object> claims) {
    return config.allow().claims().stream()
        .map(name ->
            claims.get(name) != null ? name + "=" + loggable(claims.get(name)) : "no claim " + name)
        .collect(joining(", "));
  }

  /// Returns a claim's value as JSON of bounded length. Users choose some of their claims.
  private static String loggable(Object value) {
    String json = new String(Json.write(value), UTF_8);
    return json.length() <= LOGGED_CLAIM_CHARACTERS_MAX
        ? json
        : json.substring(0, LOGGED_CLAIM_CHARACTERS_MAX) + "…";
  }

  private void logRejection(String reason) {
    rejectionLog
        .next(System.nanoTime())
        .ifPresent(more -> log.warn("single sign-on rejected: {}{}", reason, more));
  }

  private RequestRejectedException onFailure(ProviderException failure) {
    warn(failure);
    return new RequestRejectedException(
        ErrorCode.PROVIDER_FAILED,
        "signing in with %s is not possible right now; try again later".formatted(host()));
  }

  private void warn(ProviderException failure) {
    String text = "single sign-on with %s fails: %s".formatted(host(), failure.getMessage());
    warning = Optional.of(text);
    failureLog.next(System.nanoTime()).ifPresent(more -> log.warn("{}{}", text, more));
  }

  @Override
  public long step() throws InterruptedException {
    try {
      clientAuthorization();
      discovery.metadata(RETRY_INTERVAL);
      warning = Optional.empty();
      return METADATA_LIFETIME.toNanos();
    } catch (ProviderException e) {
      warn(e);
      return RETRY_INTERVAL.toNanos();
    }
  }

  @Override
  public void close() {
    http.close();
  }

  /// Derives the nonce. It returns in the ID token, and tells any server what was asked for.
  private static String nonce(String verifier, boolean isReauthentication) {
    return sha256((isReauthentication ? "reauthenticate " : "nonce ") + verifier);
  }

  private static String sha256(String text) {
    byte[] digest = Digest.sha256().digest(text.getBytes(UTF_8));
    return Base64.getUrlEncoder().withoutPadding().encodeToString(digest);
  }

  private static String encode(Map<String, String> fields) {
    return fields.entrySet().stream()
        .map(field -> field.getKey() + "=" + encode(field.getValue()))
        .collect(joining("&"));
  }

  private static String encode(String value) {
    return URLEncoder.encode(value, UTF_8);
  }
}
