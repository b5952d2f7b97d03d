package holdfast.storage.snapshot;

import holdfast.chat.Command;
import holdfast.chat.Command.WriteCodec;
import holdfast.chat.dedup.RequestTable.RememberedRequest;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.Message;
import holdfast.chat.model.RequestKey;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.storage.chat.FileRows;
import holdfast.storage.index.RequestIdColumn;
import holdfast.storage.log.LogTable.LogRow;
import holdfast.storage.snapshot.StateFile.SnapshotState;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Moves a server from its timeline to a later one, as part of installing that timeline's snapshot
/// (survivor rule 7). Clients' writes after the last common log entry are added to the table
/// `rescued`, in log order and after those already waiting there, to be submitted again. The
/// snapshot is attached as `main`, the server's own database as `old`.
///
/// Writes that were refused in the old timeline are not kept: the clients know that, and nothing
/// depends on them. Of writes that the log no longer has, only the messages are added; the old
/// database, which has the rest, is kept beside the new one.
final class TimelineMove {
  private static final Logger log = LoggerFactory.getLogger(TimelineMove.class);
  private static final String LOG_COLUMNS = "first_index, count, term, checksum, entries";

  private final Sqlite sqlite;
  private final Path own;
  private final WriteCodec writes;

  private TimelineMove(Sqlite sqlite, Path own, WriteCodec writes) {
    this.sqlite = sqlite;
    this.own = own;
    this.writes = writes;
  }

  /// The timeline of a snapshot compared with that of the server that installs it.
  enum Course {
    /// The snapshot is of an earlier timeline and cannot be used.
    BACK,
    STAY,
    /// The snapshot is of a later timeline.
    MOVE
  }

  /// Compares the timelines. A server without a log has nothing to lose, so it stays, whatever its
  /// term: a cluster founded from a copied state commits nothing in its own timeline before most
  /// servers have that state, which is of an earlier one.
  static Course course(Sqlite sqlite) {
    if (lastIndex(sqlite, SnapshotState.of(sqlite, "old").compacted()) == 0) {
      return Course.STAY;
    }
    long own = EntryId.timelineOfTerm(sqlite.number("SELECT term FROM old.hard_state"));
    long theirs = EntryId.timelineOfTerm(SnapshotState.of(sqlite, "main").position().term());
    return theirs < own ? Course.BACK : theirs == own ? Course.STAY : Course.MOVE;
  }

  /// Rejects a snapshot that could not be installed.
  static void checkPossible(Sqlite sqlite) throws StoreException {
    switch (course(sqlite)) {
      case BACK -> throw StoreException.refused("the snapshot is of an earlier timeline");
      case STAY -> {}
      case MOVE -> {
        LogPosition _ = lastShared(sqlite);
      }
    }
  }

  /// Adds the writes to submit again to `rescued`, and returns their number.
  ///
  /// @param own the path of the database `old`
  /// @throws StoreException if these writes cannot be determined
  static long rescue(Sqlite sqlite, Path own, WriteCodec writes) throws StoreException {
    LogPosition shared = lastShared(sqlite);
    try {
      return new TimelineMove(sqlite, own, writes).rescueAfter(shared);
    } catch (IllegalStateException e) {
      throw StoreException.refused(
          "this server's log has a command that this version cannot read (%s): start the newer version on it"
              .formatted(e.getMessage()));
    }
  }

  // ---- the last common entry

  /// The terms of the entries of a log, also of entries that were deleted.
  ///
  /// @param start the first position that is known
  /// @param last the index of the last entry
  /// @param runs the first position of each run of equal terms, ascending
  private record Terms(LogPosition start, long last, List<LogPosition> runs) {
    /// @param compacted the position before the first entry that is kept
    static Terms of(Sqlite sqlite, String schema, LogPosition compacted, long last) {
      List<LogPosition> runs =
          sqlite
              .prepare(
                  "SELECT term, first_index FROM %s.term_run ORDER BY first_index"
                      .formatted(schema))
              .list(row -> new LogPosition(row.getLong(1), row.getLong(2)));
      if (runs.isEmpty() || runs.getFirst().index() > compacted.index()) {
        return new Terms(compacted, last, runs);
      }
      boolean complete = runs.getFirst().index() == 1;
      return new Terms(complete ? LogPosition.NONE : runs.getFirst(), last, runs);
    }

    long termAt(long index) {
      long term = start.term();
      for (LogPosition run : runs) {
        if (run.index() <= index && index > start.index()) {
          term = run.term();
        }
      }
      return term;
    }

    /// The last index of the run that includes the entry at `index`.
    long runEnd(long index) {
      for (LogPosition run : runs) {
        if (run.index() > index) {
          return Math.min(run.index() - 1, last);
        }
      }
      return last;
    }
  }

  /// The last entry that both logs have. Two entries with the same index and term are equal, and so
  /// are all entries before them (Log Matching). So it is the greatest index with equal terms.
  private static LogPosition lastShared(Sqlite sqlite) throws StoreException {
    SnapshotState theirState = SnapshotState.of(sqlite, "main");
    LogPosition ownStart = SnapshotState.of(sqlite, "old").compacted();
    long ownLast = lastIndex(sqlite, ownStart);
    Terms own = Terms.of(sqlite, "old", ownStart, ownLast);
    Terms theirs = Terms.of(sqlite, "main", theirState.compacted(), theirState.position().index());
    long from = Math.max(own.start.index(), theirs.start.index());
    long to = Math.min(own.last, theirs.last);
    if (from > to || own.termAt(from) != theirs.termAt(from)) {
      throw StoreException.refused(noWayToTell(own, theirs));
    }
    long shared = from;
    while (shared < to && own.termAt(shared + 1) == theirs.termAt(shared + 1)) {
      shared = Math.min(to, Math.min(own.runEnd(shared + 1), theirs.runEnd(shared + 1)));
    }
    return new LogPosition(own.termAt(shared), shared);
  }

  private static long lastIndex(Sqlite sqlite, LogPosition ownStart) {
    return sqlite.number(
        "SELECT coalesce((SELECT max(first_index + count - 1) FROM old.log), %d)"
            .formatted(ownStart.index()));
  }

  private static String noWayToTell(Terms own, Terms theirs) {
    return "the log here (%s to %d) and that of the later timeline (%s to %d) have no common entry left, so the writes that only this server has cannot be determined: keep a copy of its data directory, and replace this server with a new member"
        .formatted(own.start, own.last, theirs.start, theirs.last);
  }

  // ---- the writes after it

  private long rescueAfter(LogPosition shared) throws StoreException {
    long since = idOf(shared);
    // Those rescued earlier may have less in common with this timeline than with the last one.
    sqlite.prepare("UPDATE main.rescued SET since = ?1 WHERE since > ?1").with(since).update();
    PreparedQuery add =
        sqlite.prepare(
            "INSERT INTO main.rescued(position, old_id, first, command, done, since)"
                + " VALUES (?, ?, ?, ?, 0, ?)");
    Set<Digest> refused = refusedAfter(shared);
    long before =
        sqlite.number(
            "SELECT max(coalesce((SELECT max(position) FROM main.rescued), 0),"
                + " coalesce((SELECT max(position) FROM main.unreplayable), 0))");
    long[] position = {before};
    BiConsumer<Long, byte[]> rescue =
        (oldId, command) ->
            add.with(++position[0], oldId, before + 1).set(4, command).set(5, since).update();
    LogPosition ownStart = SnapshotState.of(sqlite, "old").compacted();
    if (shared.index() < ownStart.index()) {
      putAside(ownStart);
      sqlite
          .prepare(
              """
              SELECT id, time, sender, request_id, payload_high, payload_low, low, high, text, reply_to,
                notice, files FROM old.message WHERE id > ? AND id <= ? AND deleted = 0 ORDER BY id
              """)
          .with(since, idOf(ownStart))
          .visit(row -> {
            rescue.accept(row.getLong(1), writes.commandOf(sendOf(row)));
            return true;
          });
    }
    sqlite
        .prepare(
            "SELECT %s FROM old.log WHERE first_index + count - 1 > ? ORDER BY first_index"
                .formatted(LOG_COLUMNS))
        .with(shared.index())
        .visit(result -> {
          LogRow row = LogRow.read(result);
          if (!row.intact()) {
            throw new DiskFailedException(
                own,
                "log entries %d to %d are damaged".formatted(row.firstIndex(), row.lastIndex()));
          }
          return row.unpack(
              shared.index() + 1,
              entry -> {
                if (isWanted(entry, refused)) {
                  rescue.accept(EntryId.of(entry.term(), entry.index()), entry.command());
                }
                return true;
              });
        });
    return position[0] - before;
  }

  /// Gives the old database a second name, which stays when the new one takes its place.
  private void putAside(LogPosition start) throws StoreException {
    Path kept = own.resolveSibling("holdfast-before-%d.db".formatted(idOf(start)));
    try {
      if (!Files.exists(kept) || !Files.isSameFile(kept, own)) {
        link(kept);
      }
    } catch (IOException e) {
      throw StoreException.refused("%s cannot be kept as %s: %s".formatted(own, kept, e));
    }
    log.warn(
        "this server was alone for longer than its log is kept: people and rooms of that time are only in {}",
        kept);
  }

  private void link(Path kept) throws IOException {
    try {
      Files.createLink(kept, own);
    } catch (UnsupportedOperationException | IOException e) {
      // A file system without links, and perhaps an interrupted copy.
      SnapshotFiles.copy(own, kept);
    }
  }

  private boolean isWanted(LogEntry entry, Set<Digest> refused) {
    Optional<Command.Write> write = writes.writeOf(entry.command());
    return write.isPresent()
        && !isOfServer(write.get())
        && !refused.contains(keyOf(entry, write.get()));
  }

  /// Whether no client asked for it. A guest who has left this server may be at another one, and
  /// the cluster may have a newer certificate: the present primary knows.
  private static boolean isOfServer(Command.Write write) {
    return write instanceof Command.DeleteAccount delete
        ? delete.isOfGuestWhoLeft()
        : write instanceof Command.SetPreference set && set.request().account() == 0;
  }

  private static Digest keyOf(LogEntry entry, Command.Write write) {
    return RememberedRequest.of(
            EntryId.of(entry.term(), entry.index()), write.time(), write.request())
        .key();
  }

  /// The SEND that made a message, with its present text.
  private static Command.Send sendOf(ResultSet row) throws SQLException {
    return new Command.Send(
        row.getLong(2),
        new RequestKey(
            row.getLong(3),
            Optional.empty(),
            RequestIdColumn.read(row, 4),
            new Digest(row.getLong(5), row.getLong(6))),
        new ConversationId(row.getLong(7), row.getLong(8)),
        row.getString(9),
        Optional.of(row.getLong(10)).filter(id -> id > 0),
        List.of(Message.Kind.values()).get(row.getInt(11)) == Message.Kind.NOTICE,
        FileRows.decode(row.getString(12)));
  }

  private static long idOf(LogPosition position) {
    return position.index() == 0 ? 0 : EntryId.of(position.term(), position.index());
  }

  /// The keys of requests that were refused in the old timeline, including their repeats.
  private Set<Digest> refusedAfter(LogPosition shared) {
    return new HashSet<>(
        sqlite
            .prepare("SELECT key_high, key_low FROM old.request WHERE id > ? AND code <> ''")
            .with(idOf(shared))
            .list(row -> new Digest(row.getLong(1), row.getLong(2))));
  }
}
