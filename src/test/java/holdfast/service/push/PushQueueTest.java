package holdfast.service.push;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.model.ConversationId;
import holdfast.service.push.PushQueue.Delivery;
import holdfast.service.push.PushQueue.Notification;
import holdfast.storage.chat.PushReads.Receiver;
import holdfast.storage.chat.PushReads.Slice;
import holdfast.wire.peer.PeerFrame.PushProgress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class PushQueueTest {
  private static final Duration UNREAD = PushSender.Settings.DEFAULT.unreadDelay();
  private static final long ANN = 1;
  private static final long BOB = 2;

  private final List<Receiver> log = new ArrayList<>();
  private PushQueue queue = new PushQueue(new PushProgress(0, List.of()), UNREAD);

  /// Adds a message. Ids start at 1.
  private void write(long account, long room, long time) {
    long id = log.size() + 1L;
    log.add(new Receiver(account, id, ConversationId.room(room), id, time));
    queue.add(new Slice(List.of(log.getLast()), id));
  }

  /// Completes all due deliveries, and returns the ids of the messages that were sent.
  private List<Long> send(long now, LongPredicate isOnline) {
    List<Long> sent = new ArrayList<>();
    for (var due = queue.start(now, isOnline); !due.isEmpty(); due = queue.start(now, isOnline)) {
      for (Delivery delivery : due) {
        sent.add(delivery.notifications().getFirst().receiver().message());
        queue.finish(delivery, Optional.empty());
      }
    }
    return sent;
  }

  private void changePrimary() {
    PushProgress progress = queue.progress();
    queue = new PushQueue(progress, UNREAD);
    assertEquals(progress, queue.progress());
    queue.add(new Slice(List.copyOf(log.subList((int) queue.cursor(), log.size())), log.size()));
  }

  @Test
  void onlineReceiverIsNotifiedAfterTwentySecondsAndOfflineReceiverImmediately() {
    write(ANN, 9, 0);
    write(BOB, 9, 0);
    write(ANN, 9, 19_000);
    assertEquals(List.of(2L), send(19_999, account -> account == ANN));
    assertEquals(List.of(1L), send(20_000, account -> account == ANN));
    assertEquals(List.of(3L), send(20_001, _ -> false), "she has disconnected");
  }

  @Test
  void nextPrimarySendsOnlyQueuedAndInFlightNotifications() {
    write(ANN, 9, 0);
    write(BOB, 9, 0);
    assertEquals(List.of(2L), send(0, account -> account == ANN));
    write(BOB, 8, 0);
    assertEquals(1, queue.start(0, account -> account == ANN).size());
    changePrimary();
    changePrimary();
    assertEquals(List.of(1L, 3L), send(0, _ -> false));
    changePrimary();
    assertEquals(List.of(), send(0, _ -> false));
  }

  @Test
  void nextPrimaryMissesNothingIfBacklogsExceedTheHeartbeatLimit() {
    List<Long> all = LongStream.rangeClosed(1, 3 * PushQueue.BACKLOGS_MAX).boxed().toList();
    all.forEach(account -> write(account, 9, 0));
    assertEquals(PushQueue.BACKLOGS_MAX, queue.progress().backlogs().size());
    changePrimary();
    assertEquals(all, send(0, _ -> false));
  }

  @Test
  void floodInOneConversationEvictsNoOtherNotification() {
    write(ANN, 8, 0);
    for (int i = 0; i < 10 * PushQueue.PER_ACCOUNT_MAX; i++) {
      write(ANN, 9, i);
    }
    assertEquals(List.of(1L, 2L), send(20_000, _ -> true));
    assertEquals(List.of((long) log.size()), send(20_000, _ -> false));
  }

  @Test
  void failedNotificationWaitsForBackOffUnlessNewerMessageReplacesIt() {
    for (long room : List.of(8L, 9L)) {
      write(ANN, room, 0);
      queue.finish(
          queue.start(0, _ -> false).getFirst(),
          Optional.of(new Notification(log.getLast(), 1, 5_000, Set.of())));
    }
    write(ANN, 9, 0);
    assertEquals(List.of(3L), send(4_999, _ -> false));
    assertEquals(List.of(1L), send(5_000, _ -> false));
  }
}
