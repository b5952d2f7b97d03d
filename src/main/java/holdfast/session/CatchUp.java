package holdfast.session;

import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.service.SharedEvent;
import holdfast.chat.ChatEvent;
import holdfast.storage.Reads;
import holdfast.storage.RejectedReadException;
import holdfast.storage.chat.MissedEvents;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Streams missed events from the database to a connection that resumes from an old cursor. Runs on
/// one virtual thread per connection, only as fast as the client reads. Afterwards, the replica
/// thread takes over and pushes new events as they happen.
final class CatchUp {
  /// Number of events per database read.
  private static final int PAGE_EVENTS = 256;

  /// The next page of events is read from the database only when fewer bytes than this are queued
  /// for the client.
  private static final long QUEUED_BYTES_MAX = 64 << 10;

  /// Delay before the next attempt when the database lags.
  private static final long RETRY_MS = 50;

  private static final Logger log = LoggerFactory.getLogger(CatchUp.class);

  private final Reads reads;
  private final EventEncoder encoder;
  private final Listener listener;

  /// Notified when a connection has been sent all of its missed events up to `position`. May be
  /// called on any thread.
  interface Listener {
    void caughtUp(ClientConnection connection, int epoch, EventCursor.Position position);
  }

  CatchUp(Reads reads, NameCache nameCache, Listener listener) {
    this.reads = reads;
    this.encoder =
        new EventEncoder(
            reads::clusterId, nameCache::accountName, nameCache::roomName, nameCache::isGuest);
    this.listener = listener;
  }

  void start(ClientConnection connection, Login login, int epoch, EventCursor.Position from) {
    Thread.ofVirtual()
        .name("catch-up-" + connection.number())
        .start(() -> run(connection, login, epoch, from));
  }

  private void run(ClientConnection connection, Login login, int epoch, EventCursor.Position from) {
    EventCursor.Position position = from;
    long queuedMax = QUEUED_BYTES_MAX;
    boolean more = true;
    try {
      while (more && connection.epoch() == epoch && !connection.isClosed()) {
        if (!connection.awaitBelow(queuedMax, ClientConnection.STALL_TIMEOUT)) {
          closeSlow(connection);
          return;
        }
        try (var _ = connection.quota().bind();
            var _ = reads.beginTurn(connection.lifeCycle(), () -> connection.epoch() == epoch)) {
          MissedEvents missed = readMissed(login, position);
          // The login may have been revoked while this thread waited for the client.
          if (connection.epoch() != epoch) {
            return;
          }
          switch (missed) {
            case MissedEvents.TooOld() -> {
              connection.closeWith(
                  ErrorCode.INTERNAL,
                  "this server cannot resume from the cursor; send LOGIN without a cursor");
              return;
            }
            case MissedEvents.Page page -> {
              EventCursor.Position before = position;
              position = send(connection, login, page, before);
              if (position.equals(endOf(page))) {
                more = page.more();
                queuedMax = QUEUED_BYTES_MAX;
              } else if (queuedMax > 0 || position.compareTo(before) > 0) {
                // The page did not fit into the client's queue, because the memory that all clients
                // share is nearly exhausted. Discard the rest of the page, and read it again once
                // the client's queue is empty.
                queuedMax = 0;
              } else {
                closeSlow(connection);
                return;
              }
            }
          }
        } catch (RejectedReadException e) {
          if (!e.isBehind()) {
            return; // The connection, its login or the server has ended.
          }
          // A full disk has rolled back the commands that the read was waiting for.
          TimeUnit.MILLISECONDS.sleep(RETRY_MS);
        }
      }
      if (!more) {
        if (position.equals(from)) {
          // The database has nothing newer, so the replica thread may send the client back here.
          TimeUnit.MILLISECONDS.sleep(RETRY_MS);
        }
        listener.caughtUp(connection, epoch, position);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) {
      // Close the connection: otherwise it would stay logged in without ever getting another event.
      log.error("client {}: cannot read its missed events", connection.number(), e);
      connection.closeWith(
          ErrorCode.INTERNAL,
          "this server cannot read the missed events; reconnect to another server and resume with the cursor");
    }
  }

  private static void closeSlow(ClientConnection connection) {
    connection.closeWith(
        ErrorCode.SLOW_CONSUMER,
        "the client reads too slowly; reconnect and resume with the cursor");
  }

  private MissedEvents readMissed(Login login, EventCursor.Position after) {
    // The position `after` may refer to a command that is applied but not yet committed to
    // SQLite. Wait for the SQL commit, so that the read sees that command.
    reads.awaitAnnounced();
    long appliedId = reads.appliedId();
    // A full disk may have rolled the database back. The later events are then in memory.
    return after.id() > appliedId
        ? new MissedEvents.Page(List.of(), after.id(), after.part(), /* more= */ false)
        : reads.missed(login.account(), after.id(), after.part(), appliedId, PAGE_EVENTS);
  }

  /// Queues the page's events until the client's queue is full. Returns the position from which the
  /// catch-up must continue.
  private EventCursor.Position send(
      ClientConnection connection,
      Login login,
      MissedEvents.Page page,
      EventCursor.Position before) {
    // Look up all names first, so that a rejected read does not repeat a part of the page.
    Iterator<Optional<SharedEvent>> encoded =
        page.events().stream().map(one -> encoder.event(one, login.account())).toList().iterator();
    EventCursor.Position sent = before;
    for (ChatEvent event : page.events()) {
      Optional<SharedEvent> shown = encoded.next();
      if (shown.isPresent() && !connection.quota().timed(() -> connection.offer(shown.get()))) {
        return sent;
      }
      sent = new EventCursor.Position(event.id(), event.part());
    }
    return endOf(page);
  }

  private static EventCursor.Position endOf(MissedEvents.Page page) {
    return new EventCursor.Position(page.lastId(), page.lastPart());
  }
}
