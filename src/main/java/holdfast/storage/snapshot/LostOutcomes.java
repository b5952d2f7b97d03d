package holdfast.storage.snapshot;

import holdfast.chat.ChatMachine;
import holdfast.chat.Command.WriteCodec;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Digest;
import holdfast.chat.model.EntryId;
import holdfast.replication.log.LogEntry;
import holdfast.storage.chat.AppliedState;
import holdfast.storage.chat.SqliteChatState;
import holdfast.storage.index.ClearedRows;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.log.LogFiles;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.Sqlite;
import java.nio.file.Path;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The outcomes of the writes in a lost timeline.
///
/// The database alone may not have every outcome that clients have received: it lags behind the log
/// after a crash, and is empty if it had to be replaced. The missing outcomes are therefore
/// computed by applying the rest of the log in a transaction that is then rolled back. If those
/// entries have been compacted away, their outcomes remain unknown. So do those of cleared
/// requests.
///
/// @param knownIndex the outcomes of the entries up to this index are known
/// @param rejected the keys of the rejected requests
/// @param clearedId a rejection up to this id may be missing from `rejected`
record LostOutcomes(long knownIndex, Set<Digest> rejected, long clearedId) {
  private static final Logger log = LoggerFactory.getLogger(LostOutcomes.class);
  private static final int CACHE_KIB = 8 * 1024;

  /// The weight limit of the conversation index's memtables. See `ConversationIndex.open`.
  private static final int INDEX_WEIGHT_MAX = 65_536;

  /// The log is read in steps of this size.
  private static final int STEP_BYTES = 1 << 20;

  /// Determines the outcomes of the commands after `commonId`. Changes no replicated row.
  static LostOutcomes after(long commonId, Path database, LogFiles entries, WriteCodec writes) {
    try (Sqlite main = Sqlite.open(database, CACHE_KIB)) {
      long applied = SnapshotState.of(main).position().index();
      if (applied >= entries.start().index() && applied < entries.last().index()) {
        try {
          replay(main, entries, writes);
          return read(entries.last().index(), commonId, main);
        } catch (DiskFullException e) {
          throw e;
        } catch (RuntimeException e) {
          // A corrupt database can break any invariant. Carry on, because the failure must not
          // prevent the snapshot from replacing that database.
          log.warn(
              "cannot apply the remaining log entries to {}, so the outcomes of their writes are unknown",
              database,
              e);
        } finally {
          main.rollBack();
        }
      }
      return read(applied, commonId, main);
    }
  }

  /// Applies the entries that the database lacks, and leaves the transaction open.
  private static void replay(Sqlite main, LogFiles entries, WriteCodec writes) {
    ConversationIndex index = ConversationIndex.open(main, INDEX_WEIGHT_MAX);
    AppliedState state = new AppliedState(main);
    ChatMachine machine =
        new ChatMachine(new SqliteChatState(main, state, index), ChatLimits.defaults());
    main.begin();
    long applied = state.appliedIndex();
    while (applied < entries.last().index()) {
      for (LogEntry entry : entries.read(applied + 1, Integer.MAX_VALUE, STEP_BYTES)) {
        var _ =
            machine.apply(EntryId.of(entry.term(), entry.index()), writes.parse(entry.command()));
        applied = entry.index();
      }
    }
  }

  private static LostOutcomes read(long knownIndex, long commonId, Sqlite main) {
    return new LostOutcomes(
        knownIndex, rejectedAfter(commonId, main), new ClearedRows(main).prefix().upTo());
  }

  private static Set<Digest> rejectedAfter(long id, Sqlite main) {
    return Set.copyOf(
        main.query("SELECT key_high, key_low FROM request WHERE id > ? AND code <> ''")
            .with(id)
            .list(row -> new Digest(row.getLong(1), row.getLong(2))));
  }
}
