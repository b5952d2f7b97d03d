package holdfast.session;

import holdfast.api.ServerEvent;
import holdfast.api.service.SharedEvent;
import holdfast.chat.model.Account;
import holdfast.storage.Reads;
import holdfast.storage.RejectedReadException;
import holdfast.storage.chat.ListReads.ProfileRow;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Notifies an account's contacts when the account comes online, goes offline or changes its
/// profile. Two accounts are contacts if they have a direct conversation. Owned by the replica
/// thread, except that contacts are looked up on another thread.
///
/// Delivery is best effort: notifications are dropped under load. An account that reconnects within
/// two seconds, as after a server failure, is never shown as offline.
final class PresenceNotifier {
  private static final Logger log = LoggerFactory.getLogger(PresenceNotifier.class);

  /// An account must be offline for this long before its contacts are notified.
  private static final long OFFLINE_DELAY_NANOS = TimeUnit.SECONDS.toNanos(2);

  /// Maximum number of accounts with a pending change. Further changes are dropped.
  private static final int PENDING_MAX = 65_536;

  /// Maximum number of accounts per lookup of contacts.
  private static final int BATCH_MAX = 64;

  /// Maximum number of contacts that are notified about one account.
  private static final int CONTACTS_MAX = 4_096;

  private final Reads reads;
  private final NameCache nameCache;
  private final Presence presence;
  private final Consumer<List<Notification>> deliver;

  /// Pending changes by account, oldest first.
  private final Map<Long, PendingChange> pending = new LinkedHashMap<>();

  /// Accounts with a changed profile, oldest first.
  private final Set<Long> changedProfiles = new LinkedHashSet<>();

  private boolean lookingUp;

  /// A change of presence that has not been announced yet. At `dueNanos`, contacts are notified of
  /// the account's state, unless it `wasOnline` and is online again. A visit is reported as ended
  /// even if its start was not reported, because a query may have shown the account as online.
  private record PendingChange(boolean wasOnline, long dueNanos) {}

  /// An event about an account, with the contacts to notify.
  record Notification(SharedEvent event, long account, String username, List<Long> contacts) {}

  /// @param deliver hands the notifications to the replica thread; may be called on any thread
  PresenceNotifier(
      Reads reads, NameCache nameCache, Presence presence, Consumer<List<Notification>> deliver) {
    this.reads = reads;
    this.nameCache = nameCache;
    this.presence = presence;
    this.deliver = deliver;
  }

  void cameOnline(Collection<Long> accounts, long nowNanos) {
    enqueue(accounts, new PendingChange(false, nowNanos));
  }

  /// Called for accounts that are no longer online on any server.
  void wentOffline(Collection<Long> accounts, long nowNanos) {
    enqueue(accounts, new PendingChange(true, nowNanos + OFFLINE_DELAY_NANOS));
  }

  /// Called when the result of PROFILES has changed for the account, or it is no longer a guest.
  void changedProfile(long account) {
    if (changedProfiles.size() < PENDING_MAX) {
      changedProfiles.add(account);
    }
  }

  private void enqueue(Collection<Long> accounts, PendingChange change) {
    for (long account : accounts) {
      if (pending.size() < PENDING_MAX) {
        pending.putIfAbsent(account, change);
      }
    }
  }

  /// Starts a lookup of contacts for the accounts whose notifications are due. If this server has
  /// no logged-in clients to notify, drops those notifications.
  void onTime(long nowNanos, boolean hasNoClients) {
    if ((pending.isEmpty() && changedProfiles.isEmpty()) || lookingUp) {
      return;
    }
    Map<Long, Boolean> due = new LinkedHashMap<>();
    var entries = pending.entrySet().iterator();
    while (entries.hasNext() && due.size() < BATCH_MAX) {
      Map.Entry<Long, PendingChange> entry = entries.next();
      PendingChange change = entry.getValue();
      if (nowNanos - change.dueNanos() >= 0) {
        entries.remove();
        boolean isOnline = presence.isOnline(entry.getKey());
        if (!(isOnline && change.wasOnline()) && !hasNoClients) {
          due.put(entry.getKey(), isOnline);
        }
      }
    }
    List<Long> profiles = changedProfiles.stream().limit(BATCH_MAX).toList();
    profiles.forEach(changedProfiles::remove);
    if (!hasNoClients && !(due.isEmpty() && profiles.isEmpty())) {
      lookingUp = true;
      Thread.ofVirtual().name("presence-notifier").start(() -> lookUp(due, profiles));
    }
  }

  private void lookUp(Map<Long, Boolean> due, List<Long> profiles) {
    List<Notification> found = new ArrayList<>();
    try {
      for (Map.Entry<Long, Boolean> change : due.entrySet()) {
        long account = change.getKey();
        String username = Account.originalName(nameCache.accountName(account));
        if (!change.getValue() && isOnline(username)) {
          // This account is a guest who has left, and another guest is now online under the same
          // name. Do not report that name as offline.
          continue;
        }
        ServerEvent event = new ServerEvent.Presence(username, change.getValue());
        found.add(
            new Notification(
                new SharedEvent(event),
                account,
                username,
                reads.run(view -> view.conversations().directPartners(account, CONTACTS_MAX))));
      }
      profiles.forEach(account -> found.add(profileOf(account)));
    } catch (RejectedReadException e) {
      log.debug("a read was rejected: some presence notifications are dropped");
    } finally {
      deliver.accept(found);
    }
  }

  private Notification profileOf(long account) {
    String username = nameCache.accountName(account);
    Optional<ProfileRow> row =
        reads.run(view -> view.lists().profiles(account, List.of(username), false)).stream()
            .findFirst();
    ServerEvent event =
        new ServerEvent.Profile(
            username, row.flatMap(ProfileRow::name), row.flatMap(ProfileRow::faceId));
    return new Notification(
        new SharedEvent(event),
        account,
        username,
        reads.run(view -> view.conversations().directPartners(account, CONTACTS_MAX)));
  }

  private boolean isOnline(String username) {
    return nameCache.accountId(username).filter(presence::isOnline).isPresent();
  }

  /// Called when a batch of notifications has been delivered. Allows the next lookup to start.
  void onDelivered() {
    lookingUp = false;
  }
}
