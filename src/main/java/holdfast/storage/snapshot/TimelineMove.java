package holdfast.storage.snapshot;

import holdfast.chat.Command;
import holdfast.chat.Command.WriteCodec;
import holdfast.chat.dedup.DedupEntry;
import holdfast.chat.model.Digest;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.Message;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.storage.chat.ChatRows;
import holdfast.storage.chat.ImportRows;
import holdfast.storage.log.LogFiles;
import holdfast.storage.rescue.SqliteRescuedWrites;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Rescues the writes that exist only on this server when it moves to a later timeline (DESIGN,
/// rule 32). These are the client writes after the last common log entry, in log order.
///
/// Writes that were rejected in the old timeline are dropped, because their clients know of the
/// rejection and nothing depends on them. Writes whose outcome is unknown (`LostOutcomes`) are
/// listed for the operator instead of being resubmitted.
///
/// Some writes may have been compacted out of the log. Those that sent a message are reconstructed
/// from the message rows. The effects of the other compacted writes remain only in the old
/// database, which is kept next to the new database.
final class TimelineMove {
  private static final Logger log = LoggerFactory.getLogger(TimelineMove.class);
  private static final int CACHE_KIB = 8 * 1024;

  /// The log is read in steps of this size.
  private static final int STEP_BYTES = 1 << 20;

  private static final String OUTCOME_UNKNOWN =
      "the server lost its database, so it is unknown whether the write was acknowledged or rejected";

  private static final String OUTCOME_CLEARED =
      "the write is so old that it is no longer known whether it was acknowledged or rejected";

  private final Sqlite old;
  private final LogFiles entries;
  private final WriteCodec writes;

  private TimelineMove(Sqlite old, LogFiles entries, WriteCodec writes) {
    this.old = old;
    this.entries = entries;
    this.writes = writes;
  }

  /// Queues this server's client writes after `common` for resubmission.
  ///
  /// @param common the last log entry that the old and the new timeline share
  /// @param snapshotId identifies this timeline move, so that a retry after a crash has no effect
  /// @throws StoreException if these writes cannot be determined
  static void rescue(
      DataDirectory data, LogFiles entries, LogPosition common, long snapshotId, WriteCodec writes)
      throws IOException, StoreException {
    try (Sqlite old = Sqlite.openQueryOnly(data.main(), CACHE_KIB)) {
      TimelineMove move = new TimelineMove(old, entries, writes);
      if (common.index() < entries.start().index()) {
        if (SnapshotState.of(old).position().index() > 0) {
          keepOldDatabase(data.main(), entries.start());
        } else {
          log.warn(
              "some writes that this server accepted during the network partition cannot be resubmitted: they are no longer in the log, and exist only in the corrupt database");
        }
      }
      long count =
          SqliteRescuedWrites.add(
              data, snapshotId, idOf(common), into -> move.rescueAfter(common, into));
      log.warn(
          "moving to a later timeline: {} writes that only this server has will be submitted again",
          count);
    } catch (IllegalStateException e) {
      throw StoreException.rejected(
          "cannot read an entry of this server's log: %s".formatted(e.getMessage()));
    }
  }

  /// Passes the client writes after the position `common` to `into`. Imported messages that are no
  /// longer in the log are skipped; running the import again restores them.
  private void rescueAfter(LogPosition common, SqliteRescuedWrites.Sink into) {
    LogPosition start = entries.start();
    old.prepare(
            "SELECT %s FROM message WHERE id > ? AND id <= ? AND deleted = 0 AND %s ORDER BY id"
                .formatted(ChatRows.MESSAGE_COLUMNS, ImportRows.NOT_IMPORTED))
        .with(idOf(common), idOf(start))
        .visit(row -> {
          Message message = ChatRows.readMessage(row);
          into.add(message.id(), writes.commandOf(sendOf(message)), Optional.empty());
          return true;
        });
    long index = Math.max(common.index(), start.index());
    if (index == entries.last().index()) {
      return;
    }
    LostOutcomes outcomes = LostOutcomes.after(idOf(common), old.file(), entries, writes);
    while (index < entries.last().index()) {
      for (LogEntry entry : entries.read(index + 1, Integer.MAX_VALUE, STEP_BYTES)) {
        if (isWanted(entry, outcomes.rejected())) {
          into.add(idOf(entry.position()), entry.command(), whyUnknown(entry, outcomes));
        }
        index = entry.index();
      }
    }
  }

  /// Returns why the outcome of a write that is not known as rejected is unknown, if it is.
  private Optional<String> whyUnknown(LogEntry entry, LostOutcomes outcomes) {
    if (entry.index() > outcomes.knownIndex()) {
      return Optional.of(OUTCOME_UNKNOWN);
    }
    long id = idOf(entry.position());
    return Optional.of(OUTCOME_CLEARED).filter(_ -> id <= outcomes.clearedId() && !hasRow(id));
  }

  /// Returns whether the command has left a message or an event, which proves its success.
  private boolean hasRow(long id) {
    return old.query(
                "SELECT EXISTS (SELECT 1 FROM message WHERE id = ?1"
                    + " UNION ALL SELECT 1 FROM room_event WHERE id = ?1"
                    + " UNION ALL SELECT 1 FROM message_change WHERE id = ?1)")
            .with(id)
            .number()
        != 0;
  }

  /// Keeps the old database under a second file name, so that it survives when the snapshot
  /// replaces the database.
  private static void keepOldDatabase(Path own, LogPosition start) throws StoreException {
    Path kept = own.resolveSibling("holdfast-before-%d.db".formatted(idOf(start)));
    try {
      if (!Files.exists(kept) || !Files.isSameFile(kept, own)) {
        link(kept, own);
      }
    } catch (IOException e) {
      throw StoreException.rejected("cannot keep %s as %s: %s".formatted(own, kept, e));
    }
    log.warn(
        "some writes that this server accepted during the network partition are no longer in its log; the accounts and rooms created by those writes exist only in {}",
        kept);
  }

  private static void link(Path kept, Path own) throws IOException {
    try {
      Files.createLink(kept, own);
    } catch (UnsupportedOperationException | IOException e) {
      // Fall back to copying. Either the file system does not support hard links, or an interrupted
      // copy has left a file at this path.
      SnapshotFiles.copy(own, kept);
    }
  }

  private boolean isWanted(LogEntry entry, Set<Digest> rejected) {
    Optional<Command.Write> write = writes.writeOf(entry.command());
    return write.isPresent()
        && !isIssuedByServer(write.get())
        && !rejected.contains(keyOf(entry, write.get()))
        && !rejected.contains(DedupEntry.keyOfAttempt(idOf(entry.position())));
  }

  /// Returns whether a server issued the write, rather than a client. These writes are not rescued,
  /// because they may be outdated. For example, a guest who left this server may now be connected
  /// to another, or the cluster may have a newer certificate. The current primary issues them again
  /// if they are still needed.
  private static boolean isIssuedByServer(Command.Write write) {
    return write instanceof Command.DeleteAccount delete
        ? delete.isOfGuestWhoLeft()
        : write instanceof Command.SetPreference set && set.request().account() == 0;
  }

  private static Digest keyOf(LogEntry entry, Command.Write write) {
    return DedupEntry.of(EntryId.of(entry.term(), entry.index()), write.time(), write.request())
        .key();
  }

  /// Reconstructs the SEND command of a message, with its current text.
  private static Command.Send sendOf(Message message) {
    return new Command.Send(
        message.time(),
        message.request(),
        message.conversation(),
        message.content(),
        message.replyTo(),
        Optional.empty());
  }

  private static long idOf(LogPosition position) {
    return position.index() == 0 ? 0 : EntryId.of(position.term(), position.index());
  }
}
