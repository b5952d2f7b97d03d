package holdfast.service.push;

import holdfast.chat.model.ConversationId;
import holdfast.storage.chat.PushReads.Receiver;
import holdfast.storage.chat.PushReads.Slice;
import holdfast.wire.peer.PeerFrame.PushBacklog;
import holdfast.wire.peer.PeerFrame.PushProgress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;

/// The push notifications that the primary has yet to send in its current term. The queue decides
/// when each notification is due. It also reports its progress (`PushProgress`), so that the next
/// primary knows where to continue. Uses no clock or I/O. Owned by one thread.
final class PushQueue {
  /// Maximum number of queued notifications per account. If an account exceeds the limit, one of
  /// its own notifications is dropped. A flood of messages to one account therefore does not affect
  /// other accounts.
  static final int PER_ACCOUNT_MAX = 32;

  /// Maximum number of accounts with queued notifications. Beyond that, notifications for further
  /// accounts are dropped.
  private static final int ACCOUNTS_MAX = 20_000;

  /// Maximum number of deliveries in flight. Each account has at most one delivery in flight.
  private static final int DELIVERIES_MAX = 64;

  /// Maximum number of accounts that are listed individually in the progress report, each with its
  /// oldest unsent notification. For the remaining accounts, the report names only the oldest
  /// unsent notification among them. After a failover, the new primary resumes from that
  /// notification, so an account that is not listed may get a notification twice.
  static final int BACKLOGS_MAX = 32;

  private final long unreadDelayMs;
  private final PushProgress inherited;
  private final Map<Long, Long> inheritedFrom = new HashMap<>();

  /// The queued notifications by account. Each list is in log order and never empty. A notification
  /// stays until its delivery has finished.
  private final Map<Long, List<Notification>> waiting = new LinkedHashMap<>();

  /// The deliveries in progress, by account.
  private final Map<Long, Delivery> deliveries = new HashMap<>();

  /// The id of the last command that has been scanned. The notifications for all messages up to
  /// this id have been queued.
  private long cursor;

  /// A pending notification to one account about one message.
  ///
  /// @param failures the number of failed attempts
  /// @param notBefore the earliest time of the next attempt, in ms since the epoch
  /// @param served the login sessions that need no further attempt
  record Notification(Receiver receiver, int failures, long notBefore, Set<Long> served) {}

  /// The due notifications of one account in one conversation, newest first. A device shows only
  /// one notification per conversation, so the delivery sends only the newest notification that is
  /// still relevant.
  record Delivery(long account, List<Notification> notifications) {}

  /// @param inherited the progress of earlier primaries
  /// @param unreadDelay how long a message must stay unread before a connected receiver is notified
  PushQueue(PushProgress inherited, Duration unreadDelay) {
    this.inherited = inherited;
    this.unreadDelayMs = unreadDelay.toMillis();
    this.cursor = inherited.upTo();
    for (PushBacklog backlog : inherited.backlogs()) {
      inheritedFrom.put(backlog.account(), backlog.from());
      cursor = Math.min(cursor, backlog.from() - 1);
    }
  }

  long cursor() {
    return cursor;
  }

  /// Queues a notification for each receiver in `slice`. The slice must cover the messages that
  /// directly follow `cursor`. Skips the receivers that an earlier primary has already notified.
  void add(Slice slice) {
    for (Receiver receiver : slice.receivers()) {
      long from = inheritedFrom.getOrDefault(receiver.account(), inherited.upTo() + 1);
      boolean hasRoom = waiting.size() < ACCOUNTS_MAX || waiting.containsKey(receiver.account());
      if (receiver.message() >= from && hasRoom) {
        List<Notification> own =
            waiting.computeIfAbsent(receiver.account(), _ -> new ArrayList<>());
        own.add(new Notification(receiver, 0, 0, Set.of()));
        if (own.size() > PER_ACCOUNT_MAX) {
          own.remove(leastNeeded(own));
        }
      }
    }
    cursor = slice.upTo();
  }

  /// Returns the index of the notification to drop from a full queue. Prefers a notification that
  /// has both an older and a newer notification for the same conversation. Dropping it loses
  /// nothing: the older notification alerts the user sooner, and the newer notification would
  /// replace it anyway. If there is no such notification, picks the oldest.
  private static int leastNeeded(List<Notification> own) {
    Map<ConversationId, List<Integer>> indexes = new HashMap<>();
    for (int i = 0; i < own.size(); i++) {
      List<Integer> earlier =
          indexes.computeIfAbsent(own.get(i).receiver().conversation(), _ -> new ArrayList<>());
      if (earlier.size() > 1) {
        return earlier.getLast();
      }
      earlier.add(i);
    }
    return 0;
  }

  /// Starts the deliveries that are due at `now`. Each must be passed to `finish`.
  List<Delivery> start(long now, LongPredicate isOnline) {
    List<Delivery> started = new ArrayList<>();
    for (long account : waiting.keySet()) {
      if (deliveries.size() >= DELIVERIES_MAX) {
        break;
      }
      if (!deliveries.containsKey(account)) {
        due(account, now, isOnline.test(account))
            .ifPresent(delivery -> {
              deliveries.put(account, delivery);
              started.add(delivery);
            });
      }
    }
    return started;
  }

  private Optional<Delivery> due(long account, long now, boolean isOnline) {
    List<Notification> due =
        waiting.get(account).stream()
            .filter(one -> one.notBefore() <= now)
            .filter(one -> !isOnline || now - one.receiver().time() >= unreadDelayMs)
            .toList();
    if (due.isEmpty()) {
      return Optional.empty();
    }
    ConversationId conversation = due.getFirst().receiver().conversation();
    return Optional.of(
        new Delivery(
            account,
            due.reversed().stream()
                .filter(one -> one.receiver().conversation().equals(conversation))
                .toList()));
  }

  /// Completes a delivery, and drops the older notifications for its conversation. Moves the
  /// account to the back of the queue.
  ///
  /// @param retry the notification to send again, if any
  void finish(Delivery delivery, Optional<Notification> retry) {
    deliveries.remove(delivery.account());
    Receiver newest = delivery.notifications().getFirst().receiver();
    List<Notification> own = waiting.remove(delivery.account());
    own.removeIf(one ->
        one.receiver().conversation().equals(newest.conversation())
            && one.receiver().message() <= newest.message());
    retry.ifPresent(own::add);
    own.sort(Comparator.comparingLong(one -> one.receiver().message()));
    if (!own.isEmpty()) {
      waiting.put(delivery.account(), own);
    }
  }

  /// Returns the point from which the next primary must continue. That primary may send duplicates,
  /// but misses no notification.
  PushProgress progress() {
    if (cursor < inherited.upTo()) {
      return inherited;
    }
    List<PushBacklog> backlogs =
        waiting.values().stream()
            .map(own -> own.getFirst().receiver())
            .map(oldest -> new PushBacklog(oldest.account(), oldest.message()))
            .sorted(Comparator.comparingLong(PushBacklog::from))
            .limit(BACKLOGS_MAX + 1)
            .toList();
    return backlogs.size() <= BACKLOGS_MAX
        ? new PushProgress(cursor, backlogs)
        : new PushProgress(backlogs.getLast().from() - 1, backlogs.subList(0, BACKLOGS_MAX));
  }
}
