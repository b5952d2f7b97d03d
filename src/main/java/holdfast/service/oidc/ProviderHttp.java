package holdfast.service.oidc;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.util.EnvironmentProxy;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
import org.jose4j.json.JsonUtil;
import org.jose4j.lang.JoseException;

/// HTTP requests to the provider, bounded in size and time. Redirects are not followed.
/// Thread-safe.
final class ProviderHttp implements AutoCloseable {
  private static final int RESPONSE_BYTES_MAX = 64 << 10;

  /// Timeout of a request, from connecting to the last byte of the response.
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

  private final HttpClient client =
      EnvironmentProxy.SYSTEM
          .newClient()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(REQUEST_TIMEOUT)
          .build();

  /// A complete response. Its body may contain tokens.
  record Response(URI uri, int status, String body) {
    /// Returns the JSON object of a successful response.
    Map<String, Object> json() throws ProviderException {
      if (status != HttpURLConnection.HTTP_OK) {
        throw new ProviderException("%s returned HTTP status %d".formatted(uri, status));
      }
      try {
        return JsonUtil.parseJson(body);
      } catch (JoseException e) {
        throw new ProviderException(uri + " did not return a JSON object");
      }
    }

    /// Returns true if this response is the OAuth error `code` (RFC 6749, §5.2).
    boolean isError(String code) {
      try {
        return code.equals(JsonUtil.parseJson(body).get("error"));
      } catch (JoseException e) {
        return false;
      }
    }
  }

  Response get(URI uri) throws ProviderException, InterruptedException {
    return send(HttpRequest.newBuilder(uri));
  }

  Response send(HttpRequest.Builder builder) throws ProviderException, InterruptedException {
    HttpRequest request = builder.header("Accept", "application/json").build();
    // Send asynchronously and time out on the future. `HttpRequest.timeout` would not cover a body
    // that arrives slowly.
    CompletableFuture<HttpResponse<String>> pending;
    try {
      pending =
          client.sendAsync(
              request, BodyHandlers.limiting(BodyHandlers.ofString(UTF_8), RESPONSE_BYTES_MAX));
    } catch (IllegalArgumentException invalidProxy) {
      throw new ProviderException(invalidProxy.getMessage());
    }
    try {
      HttpResponse<String> response =
          pending.get(REQUEST_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      return new Response(request.uri(), response.statusCode(), response.body());
    } catch (TimeoutException e) {
      throw new ProviderException(
          "%s did not respond within %d s".formatted(request.uri(), REQUEST_TIMEOUT.toSeconds()));
    } catch (ExecutionException e) {
      throw new ProviderException(request.uri() + ": " + describe(e.getCause()));
    } finally {
      pending.cancel(true);
    }
  }

  private static String describe(Throwable failure) {
    return switch (failure) {
      case ConnectException _ -> "cannot connect";
      case SSLException tls -> "TLS failed: " + tls.getMessage();
      default -> failure.toString();
    };
  }

  @Override
  public void close() {
    client.shutdownNow();
  }
}
