package holdfast.service.webhook.format;

import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/// The HTTP headers that decide how a body is read. A missing header is the empty string.
///
/// @param gitHubEvent the event name that GitHub, Gitea, Forgejo or Gogs sent
/// @param gitLabEvent the event name that GitLab sent
public record WebhookHeaders(
    String contentType, String contentEncoding, String gitHubEvent, String gitLabEvent) {
  /// Maximum length of a header value. Longer values are truncated, because they are held in memory
  /// before the secret is checked.
  private static final int VALUE_CHARACTERS_MAX = 200;

  /// Extracts the headers from a request.
  ///
  /// @param request returns the value of a header, given its name in lower case
  public static WebhookHeaders of(Function<String, Optional<String>> request) {
    return new WebhookHeaders(
        first(request, "content-type"),
        first(request, "content-encoding"),
        first(request, "x-github-event", "x-gitea-event", "x-forgejo-event", "x-gogs-event"),
        first(request, "x-gitlab-event"));
  }

  private static String first(Function<String, Optional<String>> request, String... names) {
    String value =
        Stream.of(names).flatMap(name -> request.apply(name).stream()).findFirst().orElse("");
    return value.substring(0, Math.min(value.length(), VALUE_CHARACTERS_MAX)).strip();
  }
}
