package holdfast.gateway.irc;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// What a connection learns from the events that its device has missed: the changes to messages and
/// the invitations that it still has to report. Thread-safe.
final class Replay {
  /// Maximum number of edits and deletions that wait to be reported. The oldest are dropped.
  private static final int CHANGES_MAX = 1_000;

  private static final Duration END_TIMEOUT = Duration.ofMinutes(1);

  private final IrcClient client;

  /// Completes with true when all missed events have arrived.
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  // Guarded by this object's lock.

  /// The seq of each conversation's first missed message. Those from there on have their current
  /// text.
  private final Map<String, Long> firstMissed = new HashMap<>();

  /// The rooms with an open invitation that has not been reported yet.
  private final Set<String> invited = new HashSet<>();

  private final SequencedMap<Key, Consumer<Reply>> changes = new LinkedHashMap<>();
  private int dropped;
  private boolean isReporting;

  /// Runs when `changes` has been reported.
  private Optional<Consumer<Reply>> afterwards = Optional.empty();

  private record Key(String conversation, long seq) {}

  Replay(IrcClient client) {
    this.client = client;
  }

  synchronized int size() {
    return firstMissed.size() + invited.size() + changes.size();
  }

  /// Records that all missed events have arrived, or that there are none.
  void end() {
    synchronized (this) {
      firstMissed.clear();
      invited.clear();
    }
    ended.complete(true);
  }

  /// Waits for the end of the missed events. Returns false if the cluster cannot confirm it in
  /// time.
  boolean awaitEnd() {
    return client.await(result -> {
      var _ = ended.thenAccept(result::complete);
      var _ = result.completeOnTimeout(false, END_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    });
  }

  // ---- rooms

  synchronized void expectInvitations(List<String> rooms) {
    invited.addAll(rooms);
  }

  /// Returns true once for each invitation that is still open.
  synchronized boolean takeInvitation(String room) {
    return invited.remove(room);
  }

  // ---- changes to messages

  synchronized void onMessage(String conversation, long seq) {
    firstMissed.putIfAbsent(conversation, seq);
  }

  /// Returns whether the device has received a message before it was disconnected.
  synchronized boolean isKnown(String conversation, long seq) {
    return seq < firstMissed.getOrDefault(conversation, Long.MAX_VALUE);
  }

  /// Queues the report of a change, which replaces an earlier one about the same message. Reports
  /// run one at a time, because each needs a read, and a client's tasks are limited.
  void addChange(String conversation, long seq, Consumer<Reply> report) {
    boolean isFirst;
    synchronized (this) {
      changes.putLast(new Key(conversation, seq), report);
      if (changes.size() > CHANGES_MAX) {
        changes.pollFirstEntry();
        dropped++;
      }
      isFirst = !isReporting;
      isReporting = true;
    }
    if (isFirst) {
      client.sendUnsolicited(0, this::reportNext);
    }
  }

  /// Postpones `work` until the queued changes are reported, in place of any earlier work. Returns
  /// false if there are none.
  synchronized boolean postpone(Consumer<Reply> work) {
    afterwards = Optional.of(work).filter(_ -> isReporting);
    return isReporting;
  }

  private void reportNext(Reply reply) {
    Consumer<Reply> report;
    synchronized (this) {
      if (changes.isEmpty()) {
        if (dropped > 0) {
          reply.notice(
              dropped + " more edits and deletions are not shown. See the web client for them.");
        }
        dropped = 0;
        isReporting = false;
        afterwards.ifPresent(work -> work.accept(reply));
        return;
      }
      report = changes.pollFirstEntry().getValue();
    }
    report.accept(reply);
    client.sendUnsolicited(0, this::reportNext);
  }
}
