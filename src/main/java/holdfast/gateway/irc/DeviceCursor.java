package holdfast.gateway.irc;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.chat.model.Preferences;
import holdfast.gateway.irc.Reply.RejectedException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tracks a device's position in the event stream. Data written to a connection may never arrive,
/// so the position advances only when the client confirms it. For this purpose, new messages are
/// followed by a PING that carries their cursor, and the client echoes the cursor in its PONG. The
/// confirmed cursor is stored as a preference of the account, so that the next sign-in on any
/// server can resume there. A second preference holds the device's [LeftRooms].
///
/// Thread-safe.
final class DeviceCursor {
  /// Minimum interval between PINGs. After irssi has sent a line, even a PONG, it holds back the
  /// user's input for 2.2 s. More frequent PINGs would keep delaying that input.
  private static final long PING_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(4);

  /// Minimum interval between two updates of the stored cursor. The stored cursor can therefore lag
  /// by this interval plus one PING interval. After a server crash, the client receives the
  /// messages of that period again.
  private static final long STORE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final String PREFERENCE = "irc.";

  private static final String LEFT_SUFFIX = "~left";

  private final IrcClient client;
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  // Guarded by this object's lock.
  private String written = "";
  private String pinged = "";
  private String confirmed = "";
  private String stored = "";
  private long pingedNanos = System.nanoTime() - PING_INTERVAL_NANOS;
  private long storedNanos = pingedNanos;
  private Optional<String> storedLeft = Optional.empty();
  private boolean isPingScheduled;
  private boolean isStoreScheduled;

  DeviceCursor(IrcClient client) {
    this.client = client;
  }

  /// Returns the stored cursor of a device. Any client of the account can write the preference, so
  /// a value that is not a cursor counts as none.
  static Optional<String> of(Reply reply) throws RejectedException {
    return reply.preference(preference(reply.client())).filter(EventCursor::isValid);
  }

  /// Loads the rooms that the device must not enter automatically, except those that the user has
  /// entered since.
  void loadLeftRooms(Reply reply) throws RejectedException {
    Optional<String> value = reply.preference(preference(client) + LEFT_SUFFIX);
    synchronized (this) {
      storedLeft = value;
    }
    Preferences.words(value).stream()
        .filter(room -> !client.rooms().contains(room))
        .forEach(client.leftRooms()::add);
  }

  private void storeLeftRooms(Reply reply) {
    Optional<String> value = client.leftRooms().value();
    synchronized (this) {
      if (value.equals(storedLeft)) {
        return;
      }
    }
    String key = preference(client) + LEFT_SUFFIX;
    ClientRequest request = new ClientRequest.SetPreference(RequestHeader.PLAIN, key, value);
    if (reply.tryRequest(request, OkPayload.class).isPresent()) {
      synchronized (this) {
        storedLeft = value;
      }
    }
  }

  /// A client with CHATHISTORY skips missed messages, so it must not advance the cursor of a client
  /// without it that has the same device name.
  private static String preference(IrcClient client) {
    String device = client.account().orElseThrow().device();
    return PREFERENCE + device + (client.has(Capability.CHATHISTORY) ? "~history" : "");
  }

  /// Records that all events up to `cursor` have been written to the connection. Returns the PING
  /// that the caller must send next, or empty if the PING is deferred or not needed.
  Optional<ServerLine> onWritten(String cursor) {
    if (client.isGuest()) {
      // A guest never signs in again, so there is no cursor to store.
      return Optional.empty();
    }
    synchronized (this) {
      written = cursor;
      long wait = pingedNanos + PING_INTERVAL_NANOS - System.nanoTime();
      if (wait <= 0) {
        return Optional.of(ping());
      }
      if (!isPingScheduled) {
        isPingScheduled = true;
        IrcClient.later(
            TimeUnit.NANOSECONDS.toMillis(wait) + 1, () -> scheduledPing().ifPresent(client::send));
      }
      return Optional.empty();
    }
  }

  private ServerLine ping() {
    pinged = written;
    pingedNanos = System.nanoTime();
    return new ServerLine("", "PING", pinged);
  }

  private synchronized Optional<ServerLine> scheduledPing() {
    isPingScheduled = false;
    return written.equals(pinged) ? Optional.empty() : Optional.of(ping());
  }

  /// Records the cursor that the client has confirmed with PONG. Ignores other tokens, such as that
  /// of a keepalive PING.
  synchronized void onPong(String cursor) {
    boolean isNewer =
        !pinged.isEmpty()
            && EventCursor.isValid(cursor)
            && !EventCursor.isAfter(cursor, pinged)
            && (confirmed.isEmpty() || EventCursor.isAfter(cursor, confirmed));
    if (!isNewer) {
      return;
    }
    confirmed = cursor;
    if (!isStoreScheduled) {
      isStoreScheduled = true;
      long wait = storedNanos + STORE_INTERVAL_NANOS - System.nanoTime();
      IrcClient.later(Math.max(0, TimeUnit.NANOSECONDS.toMillis(wait)), this::store);
    }
  }

  /// Stores the confirmed cursor. Runs on its own thread, so that the connection stays responsive
  /// while the cluster has no primary.
  private void store() {
    String cursor;
    synchronized (this) {
      isStoreScheduled = false;
      cursor = confirmed;
      if (cursor.equals(stored)) {
        return;
      }
      stored = cursor;
      storedNanos = System.nanoTime();
    }
    String key = preference(client);
    new Reply(client, 0)
        .run(reply -> {
          storeLeftRooms(reply); // First, because the cursor ends the replay of their events.
          try {
            reply.request(
                new ClientRequest.SetPreference(RequestHeader.PLAIN, key, Optional.of(cursor)),
                OkPayload.class);
          } catch (RejectedException e) {
            // After any other error, the next confirmed cursor is stored instead.
            if (e.code() == ErrorCode.LIMIT && !hasWarned.getAndSet(true)) {
              reply.notice(
                  "This device will not resume where it stops, because its position cannot be stored. Use a device name that you have used before. "
                      + e.getMessage());
            }
          }
        });
  }
}
