package holdfast.importexport;

import holdfast.chat.model.StoredFile;
import holdfast.util.EnvironmentProxy;
import holdfast.util.TrustedHosts;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/// Downloads the files for which an export contains only a link. Links are untrusted input, so
/// requests and redirects may go only to Slack and to the origins allowed by the operator. A link
/// may contain an access token, so it is never printed.
final class Downloader implements AutoCloseable {
  private static final TrustedHosts SLACK =
      new TrustedHosts(Pattern.compile("([a-z0-9-]+\\.)*slack(-edge|-files|-gov)?\\.com"));

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration DOWNLOAD_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration RETRY_BACKOFF = Duration.ofSeconds(2);
  private static final int ATTEMPTS_MAX = 3;
  private static final int REDIRECTS_MAX = 5;
  private static final int BLOCKED_ORIGINS_MAX = 10;
  private static final int TOO_MANY_REQUESTS = 429;
  private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);

  private final List<String> origins;
  private final Set<String> blockedOrigins = new TreeSet<>();
  private final HttpClient http =
      EnvironmentProxy.SYSTEM
          .newClient()
          .connectTimeout(CONNECT_TIMEOUT)
          .followRedirects(HttpClient.Redirect.NEVER)
          .build();

  /// @param origins allowed origins in addition to Slack's, such as `https://files.example.org`
  Downloader(List<URI> origins) {
    this.origins = origins.stream().map(Downloader::origin).toList();
  }

  private static String origin(URI url) {
    return url.getScheme() + "://" + url.getHost() + (url.getPort() < 0 ? "" : ":" + url.getPort());
  }

  /// Returns the first few origins that were not contacted because they are not allowed.
  Set<String> blockedOrigins() {
    return blockedOrigins;
  }

  /// Downloads a link to `target`. Returns false on failure, which leaves `target` in an undefined
  /// state.
  boolean download(String link, Path target) throws IOException, InterruptedException {
    for (int attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
      int status;
      try {
        status = follow(URI.create(link), target);
      } catch (ExecutionException | TimeoutException | IllegalArgumentException e) {
        // `Importer.plan` will report the file as not downloaded. The exception is not shown,
        // because it may contain the link's access token.
        return false;
      }
      if (status != TOO_MANY_REQUESTS && status < HttpURLConnection.HTTP_INTERNAL_ERROR) {
        return status == HttpURLConnection.HTTP_OK;
      }
      Thread.sleep(RETRY_BACKOFF.multipliedBy(attempt));
    }
    return false;
  }

  /// Follows redirects, and returns the final status. Returns 403 if a URL is not allowed or there
  /// are too many redirects.
  private int follow(URI first, Path target)
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    URI url = first;
    for (int redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
      if (!SLACK.allows(url) && !origins.contains(origin(url))) {
        if (url.getHost() != null && blockedOrigins.size() < BLOCKED_ORIGINS_MAX) {
          blockedOrigins.add(origin(url));
        }
        break;
      }
      HttpResponse<Path> response = get(url, target);
      Optional<String> location = response.headers().firstValue("Location");
      if (!REDIRECTS.contains(response.statusCode()) || location.isEmpty()) {
        return response.statusCode();
      }
      url = url.resolve(location.get());
    }
    return HttpURLConnection.HTTP_FORBIDDEN;
  }

  private HttpResponse<Path> get(URI url, Path target)
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    Files.deleteIfExists(target);
    Future<HttpResponse<Path>> response =
        http.sendAsync(
            HttpRequest.newBuilder(url).build(),
            BodyHandlers.limiting(BodyHandlers.ofFile(target), StoredFile.BYTES_MAX));
    try {
      return response.get(DOWNLOAD_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } finally {
      // A download that timed out would otherwise continue, and `close` would wait for it.
      response.cancel(true);
    }
  }

  @Override
  public void close() {
    http.close();
  }
}
