package holdfast.node.log;

import holdfast.chat.ChatMachine;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;
import holdfast.chat.RunningDigest;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.EntryId;
import holdfast.replication.Replica;
import holdfast.replication.log.LogEntry;
import holdfast.session.AppliedEntry;
import holdfast.storage.Store;
import holdfast.util.MonotonicClock;
import holdfast.wire.CommandCodec;
import holdfast.wire.CommandCodec.UnreadableCommandException;
import holdfast.wire.peer.PeerCodec.DecodedEntry;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/// Applies committed entries to the chat state machine, in log order, inside the store's open
/// transaction. Also computes the running digest that replicas use to detect divergence. Owned by
/// the replica thread.
public final class Applier {
  /// Digests are reported and compared at multiples of this log index.
  public static final long DIGEST_INTERVAL = 1_000;

  /// Limits of one batch: the number of entries, and the bytes of their commands.
  private static final int ENTRIES_MAX = 1_024;

  private static final long BYTES_MAX = 4L << 20;

  /// A batch also ends once it has taken this long, including the delivery of its events, so that
  /// slow commands do not delay heartbeats. Where a batch ends has no effect on any outcome.
  static final long BATCH_NANOS_MAX = 10_000_000L;

  /// A periodic digest is recorded every `DIGEST_INTERVAL` entries. This many of them are kept, for
  /// comparison with the digests of backups that lag a little.
  private static final int DIGESTS_KEPT = 256;

  /// The number of recent entries for which a digest is kept, in addition to the periodic digests.
  /// These digests are needed to resume a snapshot transfer that an earlier primary began. Before
  /// resuming, this server must check that its own digest at the last transferred entry equals that
  /// of the earlier primary.
  private static final int RECENT_DIGESTS = 1 << 14;

  /// Maximum total size of the commands in `decoded`.
  private static final long DECODED_BYTES_MAX = 2L << 20;

  /// A committed entry that this server cannot decode. The entry is never skipped, because this
  /// replica would then diverge from the others.
  ///
  /// The server stops applying, rejects its clients' writes and fails its health check, but still
  /// votes and acknowledges entries. Once another member has applied the entry, the server no
  /// longer counts as in sync, and sends its clients to other servers.
  ///
  /// A primary in this state transfers its role only to a voter that has applied the entry.
  /// Otherwise the role would be passed around endlessly among servers that are all stuck.
  ///
  /// @param isNewer true if the entry has a newer command version than this server can read, false
  ///   if the entry is corrupt
  public record UnreadableEntry(long index, String cause, boolean isNewer) {
    public String text() {
      return "log entry %d is %s".formatted(index, cause);
    }
  }

  private final Store store;
  private final ChatLimits limits;
  private final MonotonicClock monotonic;
  private final Map<Long, byte[]> digests = new LinkedHashMap<>();

  /// A ring buffer, indexed by log index modulo its length.
  private final byte[][] recentDigests = new byte[RECENT_DIGESTS][];

  /// A cache of entries that were decoded on arrival and are not applied yet, keyed by log index. A
  /// cached entry is not necessarily in the log: the core may have rejected or overwritten it.
  private final Map<Long, DecodedEntry> decoded = new HashMap<>();

  private long decodedBytes;
  private ChatMachine machine;
  private RunningDigest digest;
  private long appliedIndex;
  private long digestIndex;
  private Optional<UnreadableEntry> stopped = Optional.empty();

  /// No entry after this index is applied.
  private long stopIndex = Long.MAX_VALUE;

  public Applier(Store store, ChatLimits limits, MonotonicClock monotonic) {
    this.monotonic = monotonic;
    this.store = store;
    this.limits = limits;
    this.machine = new ChatMachine(store.chat(), limits);
    this.digest = new RunningDigest(store.runningDigest());
    this.appliedIndex = store.appliedIndex();
    if (appliedIndex > 0) {
      recentDigests[slot(appliedIndex)] = digest.value();
    }
  }

  private static int slot(long index) {
    return (int) (index % RECENT_DIGESTS);
  }

  public long appliedIndex() {
    return appliedIndex;
  }

  public ChatMachine machine() {
    return machine;
  }

  /// Returns true if the expiry of deduplication entries is frozen, and will still be frozen when
  /// the next new entry is applied. Returns false while the log has an unapplied membership entry,
  /// because that entry may end the freeze.
  public boolean isDedupFrozen(Replica replica) {
    return store.chat().dedupFreeze().outside() && replica.membership().index() <= appliedIndex;
  }

  /// Returns the highest log index that is a multiple of `DIGEST_INTERVAL` and has a known digest,
  /// or 0 if there is no such index.
  public long digestIndex() {
    return digestIndex;
  }

  /// Returns the running digest at `index`, if it is still cached.
  public Optional<byte[]> digestAt(long index) {
    boolean isRecent = index <= appliedIndex && index > appliedIndex - RECENT_DIGESTS;
    return Optional.ofNullable(isRecent ? recentDigests[slot(index)] : null)
        .or(() -> Optional.ofNullable(digests.get(index)));
  }

  /// Returns the most recent timestamp in the log, including entries that are not applied yet.
  public long newestTime(Replica replica) {
    long known = Math.max(appliedIndex, replica.compactedPosition().index());
    for (long index = replica.last().index(); index > known; index--) {
      LogEntry entry = replica.entries(index, 1, Long.MAX_VALUE).getFirst();
      OptionalLong time = CommandCodec.timeOf(entry.command());
      if (time.isPresent()) {
        return time.getAsLong();
      }
    }
    return store.chat().time();
  }

  /// Returns the unreadable entry at which applying has stopped permanently, if any.
  public Optional<UnreadableEntry> stopped() {
    return stopped;
  }

  /// Makes the applier pause once it has applied the entry at `index`, so that the database can be
  /// read as of that index. The limit stays in effect until this method is called again.
  public void stopAt(long index) {
    stopIndex = index;
  }

  public boolean hasWork(Replica replica) {
    return stopped.isEmpty()
        && store.hasState()
        && appliedIndex < Math.min(replica.commitIndex(), stopIndex);
  }

  /// Applies the next batch of committed entries, and passes each to `onApplied` before it applies
  /// the next. The caller must save the log up to the commit index before it commits the SQL
  /// transaction.
  public void apply(Replica replica, Consumer<AppliedEntry> onApplied) {
    long last = Math.min(replica.commitIndex(), stopIndex);
    int wanted = (int) Math.min(ENTRIES_MAX, last - appliedIndex);
    if (wanted > 0 && stopped.isEmpty()) {
      apply(replica.entries(appliedIndex + 1, wanted, BYTES_MAX), onApplied);
    }
  }

  /// Applies the rest of the log, including uncommitted entries, with one SQL transaction per
  /// batch. Used on a stopped server whose cluster has lost its quorum.
  public void applyRemaining() {
    long last = store.lastIndex();
    while (appliedIndex < last && stopped.isEmpty()) {
      apply(store.read(appliedIndex + 1, ENTRIES_MAX, BYTES_MAX), _ -> {});
      store.commit();
    }
  }

  /// Applies at least one of `entries`, and more until the time limit is reached.
  void apply(List<LogEntry> entries, Consumer<AppliedEntry> onApplied) {
    long deadline = monotonic.nanos() + BATCH_NANOS_MAX;
    store.begin();
    for (LogEntry entry : entries) {
      long startNanos = System.nanoTime();
      Command command;
      try {
        command = commandOf(entry);
      } catch (UnreadableCommandException e) {
        stopped = Optional.of(new UnreadableEntry(entry.index(), e.getMessage(), e.isNewer()));
        break;
      }
      long id = EntryId.of(entry.term(), entry.index());
      ApplyResult result = machine.apply(id, command);
      digest.add(entry.index(), entry.command(), result.outcome());
      appliedIndex = entry.index();
      recentDigests[slot(appliedIndex)] = digest.value();
      if (appliedIndex % DIGEST_INTERVAL == 0) {
        cacheDigest(appliedIndex, digest.value());
      }
      store.setApplied(appliedIndex, id, digest.value());
      onApplied.accept(
          new AppliedEntry(
              id,
              entry.index(),
              command,
              result,
              entry.command().length,
              System.nanoTime() - startNanos));
      if (monotonic.nanos() - deadline >= 0) {
        break;
      }
    }
  }

  /// Caches the command of a received entry, so that it is not decoded again when it is applied.
  public void onDecoded(DecodedEntry received) {
    if (decodedBytes > DECODED_BYTES_MAX) {
      decoded.clear();
      decodedBytes = 0;
    }
    LogEntry entry = received.entry();
    if (entry.index() > appliedIndex) {
      takeDecoded(entry.index());
      decoded.put(entry.index(), received);
      decodedBytes += entry.command().length;
    }
  }

  private Optional<DecodedEntry> takeDecoded(long index) {
    Optional<DecodedEntry> taken = Optional.ofNullable(decoded.remove(index));
    taken.ifPresent(received -> decodedBytes -= received.entry().command().length);
    return taken;
  }

  /// Returns the entry's command. Uses the cache only if the cached command was decoded from
  /// exactly the same bytes.
  private Command commandOf(LogEntry entry) throws UnreadableCommandException {
    Optional<DecodedEntry> cached =
        takeDecoded(entry.index()).filter(received -> received.entry().equals(entry));
    return cached.isPresent() ? cached.get().command() : CommandCodec.decode(entry.command());
  }

  private void cacheDigest(long index, byte[] value) {
    digestIndex = index;
    digests.put(index, value);
    if (digests.size() > DIGESTS_KEPT) {
      digests.remove(digests.keySet().iterator().next());
    }
  }

  /// Reloads the state from the store after a rollback.
  public void rolledBack() {
    machine = new ChatMachine(store.chat(), limits);
    digest = new RunningDigest(store.runningDigest());
    appliedIndex = store.appliedIndex();
  }
}
