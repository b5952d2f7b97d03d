package holdfast.client;

import holdfast.api.ClientRequest;
import holdfast.util.Backoff;
import holdfast.util.Check;
import java.time.Duration;

/// Timeouts of a client, measured on the monotonic clock. On a connection with a long round-trip
/// time, the client extends `pingAfter` and `pingTimeout` automatically.
///
/// @param pingAfter how long to wait for a response before sending PING
/// @param pingTimeout how long to wait for any frame after PING before searching for another server
/// @param helloTimeout replaces `pingTimeout` on a new connection, whose round-trip time is unknown
/// @param idlePing the interval between PINGs on an idle connection
/// @param responseTimeout how long to wait for a response while the server keeps sending other
///   frames. After that, the client searches for another server.
/// @param connectTimeout the timeout of one connection attempt
/// @param stagger the delay between the first connection attempts to successive servers during a
///   search. Random jitter of up to the same length is added, so that the clients of a failed
///   server do not all choose the same replacement.
/// @param grace how long a search waits for a server that knows the primary. After that, the client
///   accepts any server that has responded.
/// @param backoff the delay before reconnecting to a server or retrying a rejected request
/// @param stableAfter how long a connection must last for the back-off of its server to be reset
/// @param searchNotice how long to search for a server before notifying the user
/// @param requestTimeout how long a request is retried before it fails
public record ClientTimeouts(
    Duration pingAfter,
    Duration pingTimeout,
    Duration helloTimeout,
    Duration idlePing,
    Duration responseTimeout,
    Duration connectTimeout,
    Duration stagger,
    Duration grace,
    Backoff backoff,
    Duration stableAfter,
    Duration searchNotice,
    Duration requestTimeout) {

  /// The idle timeout that the client requests from a server, as a number of PING intervals. The
  /// server closes the connection if it receives nothing for that long.
  private static final int PINGS_LOST_MAX = 4;

  /// The length of [#primaryPoll], as a multiple of the longest back-off.
  private static final int PRIMARY_POLL_BACKOFFS = 3;

  /// The length of [#otherClusterGrace] while signed in, as a multiple of [#primaryPoll].
  private static final int SIGNED_IN_POLLS = 3;

  /// Timeouts for servers with default settings.
  public static final ClientTimeouts STANDARD =
      new ClientTimeouts(
          /* pingAfter= */ Duration.ofMillis(400),
          /* pingTimeout= */ Duration.ofMillis(300),
          /* helloTimeout= */ Duration.ofSeconds(5),
          /* idlePing= */ Duration.ofSeconds(10),
          /* responseTimeout= */ Duration.ofSeconds(10),
          // This timeout can be long without slowing down reconnection: if the SYN is lost, TCP
          // itself retransmits it after one second.
          /* connectTimeout= */ Duration.ofMillis(2_900),
          /* stagger= */ Duration.ofMillis(15),
          /* grace= */ Duration.ofMillis(50),
          new Backoff(Duration.ofMillis(25), Duration.ofSeconds(1)),
          /* stableAfter= */ Duration.ofSeconds(5),
          /* searchNotice= */ Duration.ofSeconds(1),
          /* requestTimeout= */ Duration.ofSeconds(60));

  public ClientTimeouts {
    Check.that(
        stagger.isPositive() && connectTimeout.isPositive(),
        "the timeouts `stagger` and `connectTimeout` must be positive");
  }

  /// Returns the idle timeout to request from a server, in milliseconds. It spans several PING
  /// intervals.
  long silenceMaxMs() {
    return Math.max(ClientRequest.SILENCE_MS_MIN, idlePing.multipliedBy(PINGS_LOST_MAX).toMillis());
  }

  /// Returns how long a server may lack a primary before the client looks for another, and how
  /// often each server is then asked. That is longer than an ordinary election.
  Duration primaryPoll() {
    return backoff.max().multipliedBy(PRIMARY_POLL_BACKOFFS);
  }

  /// Returns how long a search waits for the preferred cluster once another one has responded. That
  /// is longer than an election, and a client that is signed in allows for several.
  Duration otherClusterGrace(boolean isSignedIn) {
    return primaryPoll().multipliedBy(isSignedIn ? SIGNED_IN_POLLS : 1);
  }

  /// Returns a copy of these timeouts with a different `requestTimeout`.
  public ClientTimeouts withRequestTimeout(Duration time) {
    return new ClientTimeouts(
        pingAfter,
        pingTimeout,
        helloTimeout,
        idlePing,
        responseTimeout,
        connectTimeout,
        stagger,
        grace,
        backoff,
        stableAfter,
        searchNotice,
        time);
  }
}
