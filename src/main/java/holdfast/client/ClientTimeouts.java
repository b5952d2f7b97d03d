package holdfast.client;

import holdfast.api.ClientRequest;
import holdfast.util.Check;
import java.time.Duration;

/// Timeouts of a client, on the monotonic clock. Where a round trip to the server takes long, the
/// client waits longer than `replyPatience` and `pingPatience` by itself.
///
/// @param replyPatience time without a reply after which PING is sent
/// @param pingPatience time without any frame after PING before another server is searched for
/// @param helloPatience the same on a new connection, whose round trip is not known yet
/// @param idlePing time without any frame on an idle connection after which PING is sent
/// @param replyMax time without a reply, on a server that does send frames, before another one is
///   searched for
/// @param connectTimeout timeout of one connection attempt
/// @param stagger time between the first attempts at two servers, plus a random part of up to the
///   same length, so that many clients of a dead server do not all connect to the same one
/// @param grace how long a server without a known primary waits for a better candidate
/// @param backoffMin pause before a second attempt at a server, or before a refused request is
///   repeated; doubles each time
/// @param backoffMax upper limit of that pause
/// @param provenAfter age of a connection after which earlier failures of its server no longer
///   count
/// @param searchNotice time without a server after which the user is told
/// @param repeatFor time after which an unanswered request fails
public record ClientTimeouts(
    Duration replyPatience,
    Duration pingPatience,
    Duration helloPatience,
    Duration idlePing,
    Duration replyMax,
    Duration connectTimeout,
    Duration stagger,
    Duration grace,
    Duration backoffMin,
    Duration backoffMax,
    Duration provenAfter,
    Duration searchNotice,
    Duration repeatFor) {

  /// The number of PINGs that may be late or lost before a server considers the client gone.
  private static final int PINGS_LOST_MAX = 4;

  /// Timeouts for servers with default settings.
  public static final ClientTimeouts STANDARD =
      new ClientTimeouts(
          Duration.ofMillis(400),
          Duration.ofMillis(300),
          Duration.ofSeconds(5),
          Duration.ofSeconds(10),
          Duration.ofSeconds(10),
          // TCP sends its first packet again after one second, so a longer timeout delays nothing.
          Duration.ofMillis(2_900),
          Duration.ofMillis(15),
          Duration.ofMillis(50),
          Duration.ofMillis(25),
          Duration.ofSeconds(1),
          Duration.ofSeconds(5),
          Duration.ofSeconds(1),
          Duration.ofSeconds(60));

  public ClientTimeouts {
    Check.that(backoffMin.isPositive(), "the minimum back-off must be positive");
    Check.that(backoffMax.compareTo(backoffMin) >= 0, "the maximum back-off is below the minimum");
    Check.that(
        stagger.isPositive() && connectTimeout.isPositive(),
        "stagger and connect timeout must be positive");
  }

  /// Returns the longest silence that a server should expect, ms: an idle client sends PING more
  /// often.
  long silenceMaxMs() {
    return Math.max(ClientRequest.SILENCE_MS_MIN, idlePing.multipliedBy(PINGS_LOST_MAX).toMillis());
  }

  /// Returns the pause after `failures` consecutive failures (at least 1), without jitter.
  Duration backoff(int failures) {
    int doublings = Math.min(failures - 1, 16);
    Duration wait = backoffMin.multipliedBy(1L << Math.max(0, doublings));
    return wait.compareTo(backoffMax) < 0 ? wait : backoffMax;
  }

  /// Returns these timeouts with another time after which an unanswered request fails.
  public ClientTimeouts repeatingFor(Duration time) {
    return new ClientTimeouts(
        replyPatience,
        pingPatience,
        helloPatience,
        idlePing,
        replyMax,
        connectTimeout,
        stagger,
        grace,
        backoffMin,
        backoffMax,
        provenAfter,
        searchNotice,
        time);
  }
}
