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

/// Deletes the accounts of guests who have left. The primary decides it, from the presence that all
/// servers report. A new primary starts all timeouts again, so the death of a server ends no guest.
/// A last survivor deletes only guests who entered since it leads alone: earlier ones may be
/// connected to a server that it does not reach (survivor rule 9). Owned by the replica thread.
final class GuestRegistry {
  /// A guest without a connection is deleted after this time. Until then a reloaded page, or a
  /// client whose server died, goes on with its token.
  static final long AWAY_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  /// Replaces `AWAY_NANOS_MAX` while another login requests the guest's name. It is often the same
  /// person: IRC clients cannot keep a token.
  static final long AWAY_NANOS_MAX_IF_WANTED = TimeUnit.SECONDS.toNanos(1);

  private static final long CHECK_EVERY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// A deletion that is not applied after this time is proposed again.
  static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(10);

  /// The preferences of this account are the cluster's settings.
  private static final long CLUSTER = 0;

  private final ChatState state;
  private final Presence presence;

  /// Guests whose last connection here has ended and cannot be resumed.
  private final Set<Long> left = new HashSet<>();

  // As primary only.

  /// The guests without a connection, and since when.
  private final Map<Long, Long> away = new HashMap<>();

  /// Guests under whose names others want to enter.
  private final Set<Long> wanted = new HashSet<>();

  /// Guests whose deletion was proposed, and when. The core may refuse it without a word.
  private final Map<Long, Long> leaving = new HashMap<>();

  /// Guests who were there when this server began to lead alone.
  private final Set<Long> unreached = new HashSet<>();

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

  /// The guest's connection has ended, and nobody can resume their login.
  void onLeft(long guest) {
    left.add(guest);
  }

  /// The guest has signed in again, perhaps on the same connection.
  void onBack(long guest) {
    left.remove(guest);
  }

  void onApplied(AppliedEntry entry) {
    if (isPrimary
        && entry.command() instanceof Command.EnterAsGuest enter
        && entry.applied().outcome() instanceof Outcome.Rejected refused
        && refused.code() == RejectionCode.USERNAME_TAKEN) {
      state
          .accountNamed(enter.username())
          .filter(Account::isGuest)
          .ifPresent(guest -> wanted.add(guest.id()));
    }
  }

  /// @param alone as last survivor
  void setPrimary(boolean now, boolean alone) {
    if (isPrimary != now || isSolo != alone) {
      isPrimary = now;
      isSolo = alone;
      away.clear();
      wanted.clear();
      leaving.clear();
      unreached.clear();
      if (alone) {
        unreached.addAll(state.guests());
      }
    }
  }

  /// @param propose submits a command of this server itself; false: no primary accepts it now
  void onTime(long nowNanos, Predicate<byte[]> propose) {
    // If the command is lost, the primary finds out by itself.
    left.removeIf(guest -> !isGuest(guest) || propose.test(deletion(guest)));
    if (isPrimary && (!wanted.isEmpty() || nowNanos - checkedNanos >= CHECK_EVERY_NANOS)) {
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
    leaving.values().removeIf(proposed -> nowNanos - proposed >= REPEAT_NANOS);
    boolean isAllowed =
        Registration.ofPreference(state.preference(CLUSTER, Registration.PREFERENCE))
            == Registration.GUESTS;
    for (long guest : guests) {
      if (isAllowed && (presence.isOnline(guest) || unreached.contains(guest))) {
        away.remove(guest);
        wanted.remove(guest);
      } else if (!leaving.containsKey(guest)) {
        long since = away.computeIfAbsent(guest, _ -> nowNanos);
        long most = wanted.contains(guest) ? AWAY_NANOS_MAX_IF_WANTED : AWAY_NANOS_MAX;
        boolean isOver = !isAllowed || nowNanos - since >= most;
        if (isOver && propose.test(deletion(guest))) {
          leaving.put(guest, nowNanos);
        }
      }
    }
  }

  private static byte[] deletion(long guest) {
    return CommandCodec.body(Command.DeleteAccount.ofGuestWhoLeft(guest));
  }
}
