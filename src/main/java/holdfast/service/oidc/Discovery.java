package holdfast.service.oidc;

import holdfast.config.OidcConfig;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.jose4j.json.JsonUtil;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.lang.JoseException;

/// Fetches and caches the provider's endpoints and keys (OpenID Connect Discovery). Concurrent
/// callers share one fetch, and a failure is cached, too. Thread-safe.
final class Discovery {
  /// How long a failed fetch is cached. Without this, unauthenticated clients could make this
  /// server flood a failing provider with requests.
  private static final Duration FAILURE_LIFETIME = Duration.ofSeconds(1);

  private final String issuer;
  private final ProviderHttp http;

  // The latest fetch and its start time. Guarded by this object's lock.
  private Optional<Future<Metadata>> latest = Optional.empty();
  private long startedNanos;

  /// The endpoints, scopes and keys that the provider publishes.
  record Metadata(
      URI authorization,
      URI token,
      Optional<URI> userinfo,
      List<?> scopes,
      List<JsonWebKey> keys) {}

  Discovery(String issuer, ProviderHttp http) {
    this.issuer = issuer;
    this.http = http;
  }

  /// Returns the provider's metadata. Fetches it again if the cached copy is older than `ageMax`.
  Metadata metadata(Duration ageMax) throws ProviderException, InterruptedException {
    try {
      return fetchOrReuse(ageMax).get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof ProviderException failure
          ? failure
          : new ProviderException("the provider's metadata is unusable: " + e.getCause());
    }
  }

  private synchronized Future<Metadata> fetchOrReuse(Duration ageMax) {
    long now = System.nanoTime();
    Duration age = Duration.ofNanos(now - startedNanos);
    if (latest.filter(fetch -> isReusable(fetch, age, ageMax)).isEmpty()) {
      FutureTask<Metadata> fetch = new FutureTask<>(this::fetch);
      Thread.ofVirtual().name("oidc-discovery").start(fetch);
      latest = Optional.of(fetch);
      startedNanos = now;
    }
    return latest.orElseThrow();
  }

  private static boolean isReusable(Future<?> fetch, Duration age, Duration ageMax) {
    return switch (fetch.state()) {
      case RUNNING -> true;
      case SUCCESS -> age.compareTo(ageMax) < 0;
      case FAILED, CANCELLED -> age.compareTo(FAILURE_LIFETIME) < 0;
    };
  }

  private Metadata fetch() throws ProviderException, InterruptedException {
    URI uri = URI.create(issuer.replaceFirst("/$", "") + "/.well-known/openid-configuration");
    Map<String, Object> document = http.get(uri).json();
    if (!issuer.equals(document.get("issuer"))) {
      throw new ProviderException(
          "the provider's issuer is %s, which differs from oidc.issuer; set oidc.issuer to exactly that value"
              .formatted(document.get("issuer")));
    }
    return new Metadata(
        endpoint(document, "authorization_endpoint"),
        endpoint(document, "token_endpoint"),
        document.containsKey("userinfo_endpoint")
            ? Optional.of(endpoint(document, "userinfo_endpoint"))
            : Optional.empty(),
        document.get("scopes_supported") instanceof List<?> scopes ? scopes : List.of(),
        keys(endpoint(document, "jwks_uri")));
  }

  private List<JsonWebKey> keys(URI uri) throws ProviderException, InterruptedException {
    try {
      return new JsonWebKeySet(JsonUtil.toJson(http.get(uri).json())).getJsonWebKeys();
    } catch (JoseException e) {
      throw new ProviderException(uri + " did not return a key set");
    }
  }

  private static URI endpoint(Map<String, Object> document, String name) throws ProviderException {
    if (document.get(name) instanceof String url && OidcConfig.isSecureUrl(url)) {
      return URI.create(url);
    }
    throw new ProviderException(
        "the provider's %s is missing, or does not use HTTPS".formatted(name));
  }
}
