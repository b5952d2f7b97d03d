package holdfast.client;

import holdfast.api.ServerEvent;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Calls the user's listener on its own virtual thread, one call at a time.
final class Dispatcher {
  /// Maximum number of events read from a server and not yet handled by the listener. A
  /// connection's reading thread takes a permit for each event, and blocks while no permit is
  /// available.
  static final int EVENTS_MAX = 4_096;

  /// Maximum number of queued notices. Newer ones are dropped.
  static final int NOTICES_MAX = 256;

  private static final Logger log = LoggerFactory.getLogger(Dispatcher.class);

  private sealed interface Item {
    record Event(ServerEvent event) implements Item {}

    record NoticeItem(Notice notice) implements Item {}

    record Stop() implements Item {}
  }

  private final BlockingQueue<Item> items = new LinkedBlockingQueue<>(EVENTS_MAX + NOTICES_MAX + 1);
  private final Semaphore eventPermits = new Semaphore(EVENTS_MAX);
  private final Semaphore noticePermits = new Semaphore(NOTICES_MAX);
  private final ChatClient.Listener listener;
  private volatile boolean closed;

  Dispatcher(ChatClient.Listener listener) {
    this.listener = listener;
    Thread.ofVirtual().name("client-listener").start(this::run);
  }

  /// Returns the semaphore that limits the number of queued events. A connection's reading thread
  /// acquires one permit for each event.
  Semaphore eventPermits() {
    return eventPermits;
  }

  /// Releases the permit of an event that will not be delivered.
  void drop() {
    eventPermits.release();
  }

  /// Queues an event for the listener. The connection's reading thread must have acquired a permit
  /// for it.
  void deliver(ServerEvent event) {
    items.add(new Item.Event(event));
  }

  void deliver(Notice notice) {
    if (noticePermits.tryAcquire()) {
      items.add(new Item.NoticeItem(notice));
    }
  }

  /// Stops delivering. Must be called exactly once.
  void close() {
    closed = true;
    items.add(new Item.Stop());
  }

  private void run() {
    try {
      while (!closed) {
        Item item = items.take();
        try {
          call(item);
        } catch (RuntimeException e) {
          log.warn("the application's ChatClient.Listener threw an exception", e);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void call(Item item) {
    switch (item) {
      case Item.Event(var event) -> {
        try {
          listener.onEvent(event);
        } finally {
          eventPermits.release();
        }
      }
      case Item.Stop() -> {}
      case Item.NoticeItem(var notice) -> {
        try {
          listener.onNotice(notice);
        } finally {
          noticePermits.release();
        }
      }
    }
  }
}
