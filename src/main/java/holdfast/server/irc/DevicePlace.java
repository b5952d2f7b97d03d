package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.EventCursor;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/// How far a device has got in the stream of events. What was written to a connection may never
/// arrive, so only what the client confirms counts: a PING with the place follows new messages, and
/// its PONG confirms them. The place is kept as a preference of the account, for the next sign-in
/// at any server.
///
/// Thread-safe.
public final class DevicePlace {
  /// The shortest time between two PINGs. irssi sends nothing that its user writes until it has
  /// sent no other line, not even a PONG, for 2.2 s.
  private static final long ASK_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(4);

  /// The shortest time between two writes of the place. What a client had in both times before its
  /// server died comes again.
  private static final long STORE_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final String PREFERENCE = "irc.";

  private final IrcClient client;
  private final ReentrantLock lock = new ReentrantLock();

  // Guarded by `lock`.
  private String shown = "";
  private String asked = "";
  private String confirmed = "";
  private String stored = "";
  private long askedNanos = System.nanoTime() - ASK_PAUSE_NANOS;
  private long storedNanos = askedNanos;
  private boolean isAskPlanned;
  private boolean isStorePlanned;

  public DevicePlace(IrcClient client) {
    this.client = client;
  }

  /// The stored place of a device.
  public static Optional<String> of(Map<String, String> preferences, String device) {
    return Optional.ofNullable(preferences.get(PREFERENCE + device));
  }

  /// Everything up to `cursor` was written. Returns a PING to follow it, or nothing if one comes
  /// later.
  public Optional<ServerLine> onShown(String cursor) {
    if (client.isGuest()) {
      // There is no next sign-in.
      return Optional.empty();
    }
    lock.lock();
    try {
      shown = cursor;
      long wait = askedNanos + ASK_PAUSE_NANOS - System.nanoTime();
      if (wait <= 0) {
        return Optional.of(ping());
      }
      if (!isAskPlanned) {
        isAskPlanned = true;
        Reply.later(TimeUnit.NANOSECONDS.toMillis(wait) + 1, this::askLater);
      }
      return Optional.empty();
    } finally {
      lock.unlock();
    }
  }

  private ServerLine ping() {
    asked = shown;
    askedNanos = System.nanoTime();
    return new ServerLine("", "PING", asked);
  }

  private void askLater() {
    Optional<ServerLine> ping;
    lock.lock();
    try {
      isAskPlanned = false;
      ping = shown.equals(asked) ? Optional.empty() : Optional.of(ping());
    } finally {
      lock.unlock();
    }
    ping.ifPresent(line -> client.send(line.encode(client.capabilities())));
  }

  /// The client has answered a PING.
  public void onPong(String cursor) {
    lock.lock();
    try {
      boolean isNews =
          !asked.isEmpty()
              && (cursor.equals(asked) || !EventCursor.isAfter(cursor, asked))
              && (confirmed.isEmpty() || EventCursor.isAfter(cursor, confirmed));
      if (!isNews || isStorePlanned) {
        confirmed = isNews ? cursor : confirmed;
        return;
      }
      confirmed = cursor;
      isStorePlanned = true;
      long wait = storedNanos + STORE_PAUSE_NANOS - System.nanoTime();
      Reply.later(Math.max(0, TimeUnit.NANOSECONDS.toMillis(wait)), this::store);
    } finally {
      lock.unlock();
    }
  }

  private void store() {
    String place;
    lock.lock();
    try {
      isStorePlanned = false;
      place = confirmed;
      if (place.equals(stored)) {
        return;
      }
      stored = place;
      storedNanos = System.nanoTime();
    } finally {
      lock.unlock();
    }
    client
        .account()
        .ifPresent(own ->
            Reply.background(
                client,
                reply ->
                    reply.ask(
                        new ClientRequest.SetPreference(
                            RequestHeader.PLAIN, PREFERENCE + own.device(), Optional.of(place)),
                        OkPayload.class,
                        _ -> {},
                        _ -> {})));
  }
}
