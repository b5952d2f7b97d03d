package holdfast.session;

import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.ServerEvent;
import holdfast.api.service.RequestRejectedException;
import holdfast.api.service.SharedEvent;
import holdfast.chat.Command;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Consumer;

/// The replica thread's state of one connection: its pending writes, and its position in the event
/// stream. Only `SessionRegistry` creates and returns these objects, and only tasks on the replica
/// thread receive the registry.
public final class LocalClient {
  /// Maximum number of events that are held back until the OK of an ack=all write has been sent.
  private static final int HELD_EVENTS_MAX = 4_096;

  /// Number of password changes that are remembered per connection. A change that has timed out may
  /// still be committed after the client has sent another.
  private static final int NEW_PASSWORD_HASHES_MAX = 4;

  private final ClientConnection connection;
  private final Consumer<LocalClient> logOut;
  private final WriteSession writes = new WriteSession();
  private final TypingLimit typingLimit = new TypingLimit();

  /// Whether events are pushed as they happen. False while missed events are being sent.
  private boolean isLive;

  /// Whether CAUGHT_UP must follow the missed events that are being sent.
  private boolean isEndDue;

  /// The position of the last missed event that the client has been sent.
  private EventCursor.Position position = new EventCursor.Position(0, 0);

  /// The keys of the writes that sign the account out everywhere or delete it, if this connection
  /// has sent them and this server has not applied them yet.
  private final Set<RequestKey> pendingRevocations = new HashSet<>();

  /// The hashes produced by this connection's latest SET_PASSWORD requests, oldest first.
  private final List<String> newPasswordHashes = new ArrayList<>(0);

  /// The number of ack=all writes that are applied but have no response yet. While there are any,
  /// events are collected in `heldEvents`, because the client must receive an OK before its events.
  private int writesAwaitingAcks;

  private List<byte[]> heldEvents = new ArrayList<>(0);

  /// @param logOut logs a client out
  LocalClient(ClientConnection connection, Consumer<LocalClient> logOut) {
    this.connection = connection;
    this.logOut = logOut;
  }

  ClientConnection connection() {
    return connection;
  }

  TypingLimit typingLimit() {
    return typingLimit;
  }

  // ---- login

  Optional<Login> login() {
    return connection.login();
  }

  /// Logs the connection in. It will receive the events after `from`.
  void logIn(Login login, EventCursor.Position from) {
    position = from;
    writes.unblock();
    connection.onLoggedIn(login, from);
  }

  void onLoggedOut() {
    isLive = false;
    isEndDue = false;
    connection.onLoggedOut();
  }

  /// Returns whether a recent SET_PASSWORD of this connection has produced `hash`, which proves
  /// that the client knows that password. A request id or a token proves nothing of the kind: the
  /// id can be guessed, and the token copied.
  boolean knowsPassword(String hash) {
    return newPasswordHashes.contains(hash);
  }

  /// Returns whether this connection has requested the revocation that the command `cause` made.
  boolean takeOwnRevocation(RequestKey cause) {
    return pendingRevocations.removeIf(own -> own.isOwnAttempt(cause));
  }

  // ---- writes

  public WriteSession writes() {
    return writes;
  }

  /// Records that the connection submits `command`.
  public void onSubmit(Command.Write command) {
    if (command instanceof Command.SetPassword set && !knowsPassword(set.passwordHash())) {
      newPasswordHashes.add(set.passwordHash());
      if (newPasswordHashes.size() > NEW_PASSWORD_HASHES_MAX) {
        newPasswordHashes.removeFirst();
      }
    }
    if (endsAllLogins(command) && connection.accountOrZero() == command.request().account()) {
      pendingRevocations.add(command.request());
    }
  }

  /// Returns whether `command` signs its account out everywhere.
  private static boolean endsAllLogins(Command.Write command) {
    return command instanceof Command.LogoutAll || command instanceof Command.DeleteAccount;
  }

  /// Returns a reply that updates this client's state, and passes the result on to `reply`.
  ///
  /// @param onEnd is told whether the write may still be in the log without having been applied
  public WriteReply track(RequestKey key, WriteReply reply, Consumer<Boolean> onEnd) {
    return new WriteReply() {
      private boolean holdsEvents;

      @Override
      public void applied(Outcome outcome, boolean duplicate, OptionalInt acked) {
        boolean isDone = outcome instanceof Outcome.Done;
        if (duplicate || !isDone) {
          pendingRevocations.remove(key);
        }
        if (isDone && reply.endsLogin()) {
          logOut.accept(LocalClient.this);
        }
        reply.applied(outcome, duplicate, acked);
        end(false);
      }

      @Override
      public void appliedButNotAcked() {
        if (!holdsEvents) {
          holdsEvents = true;
          writesAwaitingAcks++;
        }
      }

      @Override
      public void accepted() {
        reply.accepted();
        end(true);
      }

      @Override
      public void failed(RequestRejectedException rejection) {
        boolean mayBeApplied = rejection.code() == ErrorCode.TIMEOUT;
        if (!mayBeApplied) {
          pendingRevocations.remove(key);
        }
        reply.failed(rejection);
        end(mayBeApplied);
      }

      private void end(boolean isUnapplied) {
        if (holdsEvents && --writesAwaitingAcks == 0) {
          releaseEvents();
        }
        onEnd.accept(isUnapplied);
      }
    };
  }

  // ---- events

  boolean isLive() {
    return isLive;
  }

  /// Ends the catch-up: from now on, events are pushed as they happen.
  void goLive() {
    isLive = true;
    if (isEndDue) {
      endReplay();
    }
  }

  /// Queues CAUGHT_UP now, or when the catch-up ends.
  void endReplay() {
    isEndDue = !isLive;
    if (isLive) {
      push(new SharedEvent(new ServerEvent.CaughtUp(connection.lastMessage())));
    }
  }

  /// Stops pushing events after `reached`, so that a catch-up can continue from there. Returns
  /// false, and changes nothing, if events are held back, because the catch-up would overtake them.
  boolean fallBehind(EventCursor.Position reached) {
    if (writesAwaitingAcks == 0) {
      isLive = false;
      position = reached;
    }
    return !isLive;
  }

  EventCursor.Position position() {
    return position;
  }

  void sentUpTo(EventCursor.Position reached) {
    position = reached;
  }

  /// Queues an event, or holds it back while an ack=all write is waiting for its OK.
  void push(SharedEvent event) {
    connection.onQueued(event);
    if (writesAwaitingAcks == 0) {
      connection.push(event);
    } else if (heldEvents.size() >= HELD_EVENTS_MAX) {
      connection.closeSlow(
          "too many events accumulated while a write with ack=all was waiting for the other servers; reconnect and resume with the cursor");
    } else if (!connection.isClosed()) {
      byte[] frame = connection.encode(event);
      heldEvents.add(frame);
      connection.memory().addEvents(frame.length);
    }
  }

  private void releaseEvents() {
    List<byte[]> frames = heldEvents;
    heldEvents = new ArrayList<>(0);
    for (byte[] frame : frames) {
      connection.memory().addEvents(-frame.length);
      connection.pushEvent(frame);
    }
  }
}
