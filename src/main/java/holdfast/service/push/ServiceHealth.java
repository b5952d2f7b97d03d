package holdfast.service.push;

import holdfast.util.LogThrottle;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tells the operator which push services fail. Each service is judged separately, so that
/// Android's notifications do not hide that no iPhone gets any. Thread-safe.
///
/// Users choose their endpoints, and a service may quote one. A service's own words therefore go
/// only to the log, and never into a warning.
final class ServiceHealth {
  /// The number of consecutive failed attempts from which a lost notification raises a warning. An
  /// occasional rejection is usually the fault of one subscription.
  private static final int FAILURES_MIN = 3;

  /// How long STATUS warns after a notification was lost.
  private static final Duration WARNING_LIFETIME = Duration.ofHours(1);

  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  private static final Logger log = LoggerFactory.getLogger(ServiceHealth.class);

  /// By [#name]. There are only as many names as known services.
  private final Map<String, Service> services = new TreeMap<>();

  private static final class Service {
    final LogThrottle throttle = new LogThrottle(LOG_INTERVAL);

    /// The number of failed attempts since the service last accepted a notification.
    long failures;

    Optional<Loss> loss = Optional.empty();
  }

  private record Loss(String advice, long time) {}

  synchronized void onAccepted(URI endpoint) {
    Service service = service(endpoint);
    service.failures = 0;
    service.loss = Optional.empty();
  }

  /// @param isLost whether the notification will not be sent again
  /// @param now the time in ms since the epoch
  void onRejected(URI endpoint, WebPush.Response response, boolean isLost, long now) {
    onFailure(
        endpoint,
        ("HTTP status " + response.status() + " " + response.reason()).strip(),
        "%s rejects them with HTTP status %d; the primary's log has the reason"
            .formatted(name(endpoint), response.status()),
        isLost,
        now);
  }

  /// Like [#onRejected], for an attempt that got no response.
  void onUnreachable(URI endpoint, String reason, boolean isLost, long now) {
    onFailure(
        endpoint,
        reason,
        "the primary cannot reach %s; allow outgoing HTTPS, or check https_proxy"
            .formatted(name(endpoint)),
        isLost,
        now);
  }

  private synchronized void onFailure(
      URI endpoint, String reason, String advice, boolean isLost, long now) {
    Service service = service(endpoint);
    if (++service.failures >= FAILURES_MIN && isLost) {
      service.loss = Optional.of(new Loss(advice, now));
    }
    // The rest of the URL identifies a device, and must not be logged.
    String host = endpoint.getHost();
    service
        .throttle
        .next(System.nanoTime())
        .ifPresent(
            more -> log.warn("cannot send a push notification to {}: {}{}", host, reason, more));
  }

  /// Returns the warning for STATUS if a service has recently lost a notification, and has accepted
  /// none since.
  synchronized Optional<String> warning(long now) {
    String advice =
        services.values().stream()
            .flatMap(service -> service.loss.stream())
            .filter(loss -> now - loss.time() < WARNING_LIFETIME.toMillis())
            .map(Loss::advice)
            .collect(Collectors.joining("; "));
    return advice.isEmpty()
        ? Optional.empty()
        : Optional.of("push notifications were lost: " + advice);
  }

  private Service service(URI endpoint) {
    return services.computeIfAbsent(name(endpoint), _ -> new Service());
  }

  /// Returns the endpoint's host, with the first label masked where users can choose it.
  private static String name(URI endpoint) {
    return endpoint.getHost().replaceFirst("^[^.]+(?=\\.(push|notify)\\.)", "*");
  }
}
