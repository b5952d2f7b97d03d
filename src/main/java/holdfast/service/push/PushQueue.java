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

/// The push notifications that a primary has yet to send in its term. Decides when each is due, and
/// sums them up for the next primary (`PushProgress`). Has no clock or I/O; owned by one thread.
final class PushQueue {
  /// Notifications that wait for one account. Beyond, its oldest is dropped, so that a flood of
  /// messages to one account takes nothing from the others.
  static final int PER_ACCOUNT_MAX = 32;

  /// Accounts for which notifications wait; further ones get none.
  private static final int ACCOUNTS_MAX = 20_000;

  /// Deliveries in progress, at most one per account.
  private static final int DELIVERIES_MAX = 64;

  /// Accounts that a heartbeat names. If there are more, the next primary repeats more.
  static final int BACKLOGS_MAX = 32;

  private final long unreadMs;
  private final PushProgress inherited;
  private final Map<Long, Long> inheritedFrom = new HashMap<>();

  /// By account, each list in log order and never empty. A notification stays until its delivery
  /// has finished.
  private final Map<Long, List<Notification>> waiting = new LinkedHashMap<>();

  /// The deliveries in progress, by account.
  private final Map<Long, Delivery> deliveries = new HashMap<>();

  /// The receivers of all messages up to this id have been added.
  private long cursor;

  /// The notification of one account about one message.
  ///
  /// @param failures attempts so far
  /// @param notBefore the time of the next attempt, ms since the epoch
  /// @param served login sessions that need no further attempt
  record Notification(Receiver receiver, int failures, long notBefore, Set<Long> served) {}

  /// The due notifications of one account in one conversation, newest first. A device shows one per
  /// conversation, so only the newest that still applies is sent.
  record Delivery(long account, List<Notification> notifications) {}

  /// @param inherited what earlier primaries have done
  /// @param unread how long a message must stay unread if its receiver is connected
  PushQueue(PushProgress inherited, Duration unread) {
    this.inherited = inherited;
    this.unreadMs = unread.toMillis();
    this.cursor = inherited.upTo();
    for (PushBacklog backlog : inherited.backlogs()) {
      inheritedFrom.put(backlog.account(), backlog.from());
      cursor = Math.min(cursor, backlog.from() - 1);
    }
  }

  long cursor() {
    return cursor;
  }

  /// Adds the receivers of the messages after `cursor`, except those that were notified already.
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

  /// The index of a notification whose conversation has an older and a newer one: the older is due
  /// first, and the newer has the last word. Otherwise that of the oldest.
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
            .filter(one -> !isOnline || now - one.receiver().time() >= unreadMs)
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

  /// Ends a delivery, and with it older attempts in its conversation. The account's next one waits
  /// behind those of the other accounts.
  ///
  /// @param retry what has to be sent again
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

  /// What the next primary needs to know. It may repeat notifications, but misses none.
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
