package holdfast.gateway.irc;

import holdfast.api.ClientRequest;
import holdfast.api.EventCursor;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// How far a device has got in the stream of events. What was written to a connection may never
/// arrive, so only what the client confirms counts: a PING with the place follows new messages, and
/// its PONG confirms them. The place is kept as a preference of the account, for the next sign-in
/// at any server.
///
/// Thread-safe.
final class DevicePlace {
  /// The shortest time between two PINGs. irssi sends nothing that its user writes until it has
  /// sent no other line, not even a PONG, for 2.2 s.
  private static final long ASK_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(4);

  /// The shortest time between two writes of the place. What a client had in both times before its
  /// server died comes again.
  private static final long STORE_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final String PREFERENCE = "irc.";

  private final IrcClient client;

  // Guarded by this object's lock.
  private String shown = "";
  private String asked = "";
  private String confirmed = "";
  private String stored = "";
  private long askedNanos = System.nanoTime() - ASK_PAUSE_NANOS;
  private long storedNanos = askedNanos;
  private boolean isAskPlanned;
  private boolean isStorePlanned;

  DevicePlace(IrcClient client) {
    this.client = client;
  }

  /// The stored place of a device.
  static Optional<String> of(Map<String, String> preferences, String device) {
    return Optional.ofNullable(preferences.get(PREFERENCE + device));
  }

  /// Everything up to `cursor` was written. Returns a PING to follow it, or nothing if one comes
  /// later.
  Optional<ServerLine> onShown(String cursor) {
    if (client.isGuest()) {
      // There is no next sign-in.
      return Optional.empty();
    }
    synchronized (this) {
      shown = cursor;
      long wait = askedNanos + ASK_PAUSE_NANOS - System.nanoTime();
      if (wait <= 0) {
        return Optional.of(ping());
      }
      if (!isAskPlanned) {
        isAskPlanned = true;
        IrcClient.later(
            TimeUnit.NANOSECONDS.toMillis(wait) + 1, () -> plannedPing().ifPresent(client::send));
      }
      return Optional.empty();
    }
  }

  private ServerLine ping() {
    asked = shown;
    askedNanos = System.nanoTime();
    return new ServerLine("", "PING", asked);
  }

  private synchronized Optional<ServerLine> plannedPing() {
    isAskPlanned = false;
    return shown.equals(asked) ? Optional.empty() : Optional.of(ping());
  }

  /// The client has answered a PING.
  synchronized void onPong(String cursor) {
    boolean isNews =
        !asked.isEmpty()
            && (cursor.equals(asked) || !EventCursor.isAfter(cursor, asked))
            && (confirmed.isEmpty() || EventCursor.isAfter(cursor, confirmed));
    if (!isNews) {
      return;
    }
    confirmed = cursor;
    if (!isStorePlanned) {
      isStorePlanned = true;
      long wait = storedNanos + STORE_PAUSE_NANOS - System.nanoTime();
      IrcClient.later(Math.max(0, TimeUnit.NANOSECONDS.toMillis(wait)), this::store);
    }
  }

  /// Runs beside the client's thread, which goes on answering while the cluster has no primary.
  private void store() {
    String place;
    synchronized (this) {
      isStorePlanned = false;
      place = confirmed;
      if (place.equals(stored)) {
        return;
      }
      stored = place;
      storedNanos = System.nanoTime();
    }
    String key = PREFERENCE + client.account().orElseThrow().device();
    new Reply(client, 0)
        .run(reply ->
            reply.tryAsk(
                new ClientRequest.SetPreference(RequestHeader.PLAIN, key, Optional.of(place)),
                OkPayload.class));
  }
}
