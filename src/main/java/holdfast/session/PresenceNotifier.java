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

/// Notifies the contacts of an account (those with a direct conversation) when it comes online,
/// goes offline or changes its profile. Best effort: under load, notifications are dropped. An
/// account that returns within two seconds, as after a server failure, counts as online throughout.
/// Owned by the replica thread, except for the search for contacts.
final class PresenceNotifier {
  private static final Logger log = LoggerFactory.getLogger(PresenceNotifier.class);

  /// An account must be offline for this long before its contacts are notified.
  private static final long OFFLINE_DELAY_NANOS = TimeUnit.SECONDS.toNanos(2);

  /// Accounts with a pending change; for further ones no notification is sent.
  private static final int PENDING_MAX = 65_536;

  /// Accounts whose contacts are read at once.
  private static final int BATCH_MAX = 64;

  /// Contacts notified of one account.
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

  /// The state last announced for an account, and when to compare it with the current one.
  private record PendingChange(boolean wasOnline, long dueNanos) {}

  /// An event about an account, and its contacts.
  record Notification(SharedEvent event, long account, String username, List<Long> contacts) {}

  /// @param tell delivers the notifications on the replica thread; called on any thread
  PresenceNotifier(
      Reads reads, NameCache nameCache, Presence presence, Consumer<List<Notification>> tell) {
    this.reads = reads;
    this.nameCache = nameCache;
    this.presence = presence;
    this.deliver = tell;
  }

  /// The accounts have come online.
  void cameOnline(Collection<Long> accounts, long nowNanos) {
    enqueue(accounts, new PendingChange(false, nowNanos));
  }

  /// The accounts have gone offline at all servers.
  void wentOffline(Collection<Long> accounts, long nowNanos) {
    enqueue(accounts, new PendingChange(true, nowNanos + OFFLINE_DELAY_NANOS));
  }

  /// The account has set its real name or its face.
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

  /// Starts a search for the contacts of accounts whose change is due. If `nobodyHere`, no client
  /// is connected here, and the changes are dropped.
  void onTime(long nowNanos, boolean nobodyHere) {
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
        if (isOnline != change.wasOnline() && !nobodyHere) {
          due.put(entry.getKey(), isOnline);
        }
      }
    }
    List<Long> profiles = changedProfiles.stream().limit(BATCH_MAX).toList();
    profiles.forEach(changedProfiles::remove);
    if (!nobodyHere && !(due.isEmpty() && profiles.isEmpty())) {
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
          // Another guest has come under the name of one who left.
          continue;
        }
        ServerEvent event = new ServerEvent.Presence(username, change.getValue());
        found.add(
            new Notification(
                new SharedEvent(event), account, username, reads.talksWith(account, CONTACTS_MAX)));
      }
      profiles.forEach(account -> found.add(profileOf(account)));
    } catch (RejectedReadException e) {
      log.debug("read pool busy: some presence notifications are dropped");
    } finally {
      deliver.accept(found);
    }
  }

  private Notification profileOf(long account) {
    String username = nameCache.accountName(account);
    Optional<ProfileRow> row =
        reads.profiles(account, List.of(username), false).stream().findFirst();
    ServerEvent event =
        new ServerEvent.Profile(
            username, row.flatMap(ProfileRow::name), row.flatMap(ProfileRow::faceId));
    return new Notification(
        new SharedEvent(event), account, username, reads.talksWith(account, CONTACTS_MAX));
  }

  private boolean isOnline(String username) {
    return nameCache.accountId(username).filter(presence::isOnline).isPresent();
  }

  /// The last notifications are delivered; the next search may start.
  void onDelivered() {
    lookingUp = false;
  }
}
