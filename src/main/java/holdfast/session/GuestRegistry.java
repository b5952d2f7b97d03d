package holdfast.session;

import holdfast.chat.ChatState;
import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RejectionCode;
import holdfast.wire.CommandCodec;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Deletes the accounts of guests who have left. Owned by the replica thread.
///
/// The primary decides who has left, based on the presence reported by all servers. A new primary
/// restarts all timeouts, so that guests have time to reconnect after a server failure.
///
/// A server that continues alone deletes only the guests who entered while it was alone. Earlier
/// guests may still be connected to a server that it cannot reach (DESIGN, rule 34).
final class GuestRegistry {
  /// A guest without a connection is deleted after this time. Until then, the guest can resume with
  /// their token, for example after a page reload or a server failure.
  static final long AWAY_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  /// The timeout that applies instead of `AWAY_NANOS_MAX` when a client tries to enter under the
  /// name of a disconnected guest. It is short because that client often belongs to the same user:
  /// an IRC client cannot keep a token, so after a reconnect it has to enter as a new guest.
  static final long AWAY_NANOS_MAX_IF_WANTED = TimeUnit.SECONDS.toNanos(1);

  private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// A deletion that is not applied after this time is proposed again.
  static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

  /// The id of the pseudo-account whose preferences store the cluster's settings.
  private static final long CLUSTER = 0;

  private final ChatState state;
  private final Presence presence;

  /// Guests who have closed their last connection to this server, and have no token with which to
  /// resume.
  private final Set<Long> left = new HashSet<>();

  // The following fields are used only on the primary.

  /// Maps each guest without a connection to the time when that was first noticed.
  private final Map<Long, Long> away = new HashMap<>();

  /// The guests whose names are wanted: another client has tried to enter as a guest under the same
  /// name. If such a guest has no connection, it is deleted after the shorter timeout
  /// `AWAY_NANOS_MAX_IF_WANTED`.
  private final Set<Long> wanted = new HashSet<>();

  /// Maps each guest whose deletion was proposed to the time of the proposal. The core may drop a
  /// proposal silently.
  private final Map<Long, Long> leaving = new HashMap<>();

  /// Guests who already existed when this server began to continue alone.
  private final Set<Long> guestsBeforeSolo = new HashSet<>();

  private boolean isPrimary;
  private boolean isSolo;
  private long checkedNanos = System.nanoTime();

  GuestRegistry(ChatState state, Presence presence) {
    this.state = state;
    this.presence = presence;
  }

  boolean isGuest(long account) {
    return state.account(account).filter(Account::isGuest).isPresent();
  }

  /// Called when a guest's last connection has closed and the login cannot be resumed.
  void onLeft(long guest) {
    left.add(guest);
  }

  /// Called when a guest has logged in again, possibly on the same connection.
  void onReturned(long guest) {
    left.remove(guest);
  }

  void onApplied(AppliedEntry entry) {
    if (isPrimary
        && entry.command() instanceof Command.EnterAsGuest enter
        && entry.applied().outcome() instanceof Outcome.Rejected rejected
        && rejected.code() == RejectionCode.USERNAME_TAKEN) {
      state
          .accountNamed(enter.username())
          .filter(Account::isGuest)
          .ifPresent(guest -> wanted.add(guest.id()));
    }
  }

  /// Records this server's role. A change of role restarts the timeouts of all disconnected guests.
  ///
  /// @param now whether this server is primary
  /// @param alone whether this server continues alone as the last survivor
  void setPrimary(boolean now, boolean alone) {
    if (isPrimary != now || isSolo != alone) {
      isPrimary = now;
      isSolo = alone;
      away.clear();
      wanted.clear();
      leaving.clear();
      guestsBeforeSolo.clear();
      if (alone) {
        guestsBeforeSolo.addAll(state.guests());
      }
    }
  }

  /// @param propose proposes an internal command, and returns false if no primary can accept it now
  void onTime(long nowNanos, Predicate<byte[]> propose) {
    // The guests in `left` cannot resume, so propose their deletion without waiting for the
    // timeout. If a proposal is lost, the primary still deletes that guest after the usual timeout.
    left.removeIf(guest -> !isGuest(guest) || propose.test(deletion(guest)));
    if (isPrimary && (!wanted.isEmpty() || nowNanos - checkedNanos >= CHECK_INTERVAL_NANOS)) {
      checkedNanos = nowNanos;
      check(nowNanos, propose);
    }
  }

  private void check(long nowNanos, Predicate<byte[]> propose) {
    List<Long> guests = state.guests();
    Set<Long> present = new HashSet<>(guests);
    away.keySet().retainAll(present);
    wanted.retainAll(present);
    leaving.keySet().retainAll(present);
    leaving.values().removeIf(proposed -> nowNanos - proposed >= RETRY_NANOS);
    boolean isAllowed =
        Registration.ofPreference(state.preference(CLUSTER, Registration.PREFERENCE))
            == Registration.GUESTS;
    for (long guest : guests) {
      if (isAllowed && (presence.isOnline(guest) || guestsBeforeSolo.contains(guest))) {
        away.remove(guest);
        wanted.remove(guest);
      } else if (!leaving.containsKey(guest)) {
        long since = away.computeIfAbsent(guest, _ -> nowNanos);
        long timeoutNanos = wanted.contains(guest) ? AWAY_NANOS_MAX_IF_WANTED : AWAY_NANOS_MAX;
        boolean isExpired = !isAllowed || nowNanos - since >= timeoutNanos;
        if (isExpired && propose.test(deletion(guest))) {
          leaving.put(guest, nowNanos);
        }
      }
    }
  }

  private static byte[] deletion(long guest) {
    return CommandCodec.body(Command.DeleteAccount.ofGuestWhoLeft(guest));
  }
}
