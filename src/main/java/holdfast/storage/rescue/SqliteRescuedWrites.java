package holdfast.storage.rescue;

import holdfast.chat.ChatMachine;
import holdfast.chat.Command;
import holdfast.chat.Command.WriteCodec;
import holdfast.chat.IdTranslation;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Timelines;
import holdfast.storage.rescue.RescuedWrites.RescuedCommand;
import holdfast.storage.rescue.RescuedWrites.UnreplayableWrite;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.Check;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Stores the rescued writes in `rescued.db`, which exists once this server has left a timeline.
/// They are local to this server, and never part of a snapshot. Every change is on disk when the
/// method returns.
public final class SqliteRescuedWrites implements RescuedWrites, AutoCloseable {
  /// The reason to pass to `unreplayable` for a write that `translated` cannot translate.
  public static final String UNTRANSLATABLE =
      "the write either depends on another write that could not be resubmitted, or is an administrative action that must be repeated by hand";

  /// The value of the column `done` for a write that has been applied. A write that is still
  /// waiting to be resubmitted has the value 0. Applied writes are kept as long as any write is
  /// waiting, because the waiting write may refer to objects that the applied writes created.
  private static final int APPLIED = 1;

  /// The value of the column `done` for an unreplayable write.
  private static final int UNREPLAYABLE = 2;

  private static final int CACHE_KIB = 1024;
  private static final int CHECKPOINT_PAGES = 256;
  public static final String FILE = "rescued.db";
  private static final String ROWS =
      "SELECT position, old_id, first, command, since FROM rescued WHERE ";

  private final Optional<Sqlite> file;
  private final WriteCodec writes;
  private final Supplier<Timelines> timelines;
  private long waiting;
  private long unreplayableCount;

  /// @param timelines supplies the timelines of the applied state
  public SqliteRescuedWrites(DataDirectory data, Supplier<Timelines> timelines, WriteCodec writes)
      throws IOException, StoreException {
    this.writes = writes;
    this.timelines = timelines;
    file = Files.exists(data.file(FILE)) ? Optional.of(open(data)) : Optional.empty();
    if (file.isPresent()) {
      // Delete the record of the last timeline move. If that move failed, this server is still in
      // its old timeline, and the record would make `add` skip the next attempt as a duplicate.
      rows().run("DELETE FROM move");
      waiting = rows().number("SELECT count(*) FROM rescued WHERE done = 0");
      unreplayableCount = rows().number("SELECT count(*) FROM unreplayable");
    }
  }

  private static Sqlite open(DataDirectory data) throws IOException, StoreException {
    DataDirectory.create(data.file(FILE));
    data.sync();
    Sqlite rows =
        Sqlite.open(
            data.file(FILE),
            CACHE_KIB,
            "journal_mode=WAL",
            "synchronous=FULL",
            "wal_autocheckpoint=" + CHECKPOINT_PAGES);
    try {
      if (Schema.isEmpty(rows)) {
        rows.inTransaction(() -> Schema.RESCUED.create(rows));
      }
      Schema.RESCUED.upgrade(rows, rows.file());
      // Delete the applied writes only when no write is waiting, because a waiting write may refer
      // to objects that they created.
      rows.run("DELETE FROM rescued WHERE NOT EXISTS (SELECT 1 FROM rescued WHERE done = 0)");
      return rows;
    } catch (StoreException | RuntimeException e) {
      rows.close();
      throw e;
    }
  }

  private Sqlite rows() {
    return file.orElseThrow();
  }

  /// Receives the writes of a lost timeline, in log order.
  public interface Sink {
    /// Adds a write.
    ///
    /// @param unreplayable if present, the reason why the write is listed for the operator instead
    ///   of being resubmitted
    public void add(long oldId, byte[] command, Optional<String> unreplayable);
  }

  /// Appends the writes from `source` in one transaction, and returns how many of them are waiting
  /// to be resubmitted. Writes from an earlier rescue that have already been resubmitted are marked
  /// as waiting again, because the server is now leaving the timeline in which they were applied.
  ///
  /// @param move identifies this call, so that it has no effect if it is retried after a crash
  /// @param since see `RescuedCommand.since`
  /// @param source supplies the writes
  public static long add(DataDirectory data, long move, long since, Consumer<Sink> source)
      throws IOException, StoreException {
    try (Sqlite rows = open(data)) {
      long before =
          rows.number(
              "SELECT max(coalesce((SELECT max(position) FROM rescued), 0),"
                  + " coalesce((SELECT max(position) FROM unreplayable), 0))");
      long[] position = {before};
      PreparedQuery insert =
          rows.prepare(
              "INSERT INTO rescued(position, old_id, first, since, command) VALUES (?, ?, ?, ?, ?)");
      rows.inTransaction(() -> {
        if (rows.prepare("INSERT OR IGNORE INTO move VALUES (?)").with(move).update() > 0) {
          rows.run("UPDATE rescued SET done = 0 WHERE done = " + APPLIED);
          // This server may have moved to another timeline before. If the current move diverges at
          // an earlier command than that move did, set `since` back to this command for the writes
          // that were rescued then.
          rows.prepare("UPDATE rescued SET since = ?1 WHERE since > ?1").with(since).update();
          source.accept((oldId, command, unreplayable) -> {
            insert.with(++position[0], oldId, before + 1, since).set(5, command).update();
            unreplayable.ifPresent(reason -> markUnreplayable(rows, position[0], reason));
          });
        }
      });
      return rows.number("SELECT count(*) FROM rescued WHERE done = 0 AND position > " + before);
    }
  }

  /// Returns the number of waiting writes in a stopped server's directory, or 0 if they cannot be
  /// read.
  public static long waitingIn(Path directory) {
    try (Sqlite sqlite = Sqlite.openReadOnly(directory.resolve(FILE), CACHE_KIB)) {
      return sqlite.number("SELECT count(*) FROM rescued WHERE done = 0");
    } catch (DiskFailedException e) {
      return 0;
    }
  }

  @Override
  public long waiting() {
    return waiting;
  }

  @Override
  public Optional<RescuedCommand> next() {
    return waiting == 0
        ? Optional.empty()
        : rows().query(ROWS + "done = 0 ORDER BY position LIMIT 1").first(this::rescued);
  }

  @Override
  public Optional<Command.Write> translated(RescuedCommand rescued, ChatMachine machine) {
    return IdTranslation.of(
            rescued.command(), id -> currentId(id, rescued, machine), Optional.of(rescued.since()))
        .map(command -> revokeAllIfSessionUnknown(command, machine));
  }

  /// Replaces a command that ends an unknown login session with one that revokes all tokens of the
  /// account. A session that began in the lost timeline is unknown in the current one, so it cannot
  /// be ended individually, and its signed token would remain valid.
  private static Command.Write revokeAllIfSessionUnknown(
      Command.Write command, ChatMachine machine) {
    RequestKey key = command.request();
    if (command instanceof Command.EndSession end
        && !machine.hasLoginSession(key.account(), end.session())) {
      return new Command.LogoutAll(end.time(), key);
    }
    if (command instanceof Command.EndAccountSession end
        && !machine.hasLoginSession(end.account(), end.session())) {
      return new Command.LogoutAll(
          end.time(),
          new RequestKey(
              end.account(), Optional.empty(), key.requestId(), key.payload(), key.since()));
    }
    return command;
  }

  /// Translates an `id` that appears in the write `referrer` into the current timeline. Returns
  /// empty if the id has no equivalent there.
  ///
  /// An id from the lost timeline is translated by finding the rescued write that created it.
  /// Unless that write had been compacted out of the log, it was rescued in the same batch as
  /// `referrer` or in a later batch. The rescued writes are searched even if the id seems to belong
  /// to the current history, because an uncommitted entry can have the same id as a committed
  /// entry.
  private Optional<Long> currentId(long id, RescuedCommand referrer, ChatMachine machine) {
    Optional<RescuedCommand> creator =
        rows()
            .query(ROWS + "old_id = ? AND position >= ? ORDER BY position LIMIT 1")
            .with(id, referrer.firstPosition())
            .first(this::rescued);
    if (creator.isEmpty()) {
      boolean isCompacted = referrer.since() > 0 && id > referrer.since();
      return isCompacted || timelines.get().isLost(id) ? Optional.empty() : Optional.of(id);
    }
    return currentKey(creator.get(), machine)
        .flatMap(machine::findEarlier)
        .flatMap(SqliteRescuedWrites::createdId);
  }

  /// Translates the account id in a rescued write's request key into the current timeline. The
  /// recursion through `currentId` terminates, because an account is always older than its writes.
  private Optional<RequestKey> currentKey(RescuedCommand creator, ChatMachine machine) {
    return IdTranslation.of(
        creator.command().request(),
        id -> id < creator.oldId() ? currentId(id, creator, machine) : Optional.empty());
  }

  private static Optional<Long> createdId(ChatMachine.EarlierRequest remembered) {
    return switch (remembered) {
      case ChatMachine.EarlierRequest.Duplicate(Outcome outcome) ->
          switch (outcome) {
            case Outcome.Done(long id) -> Optional.of(id);
            case Outcome.Sent sent -> Optional.of(sent.id());
            case Outcome.Rejected _ -> Optional.empty();
          };
      case ChatMachine.EarlierRequest.Conflict() -> Optional.empty();
    };
  }

  @Override
  public void markApplied(long position) {
    finish(rows(), position, APPLIED);
    waiting--;
  }

  @Override
  public void unreplayable(long position, String reason) {
    rows().inTransaction(() -> markUnreplayable(rows(), position, reason));
    waiting--;
    unreplayableCount++;
  }

  private static void markUnreplayable(Sqlite rows, long position, String reason) {
    finish(rows, position, UNREPLAYABLE);
    rows.query(
            "INSERT INTO unreplayable(position, old_id, command, reason)"
                + " SELECT position, old_id, command, ? FROM rescued WHERE position = ?")
        .set(1, reason)
        .set(2, position)
        .update();
  }

  private static void finish(Sqlite rows, long position, int how) {
    Check.that(
        rows.query("UPDATE rescued SET done = ? WHERE position = ? AND done = 0")
                .with(how, position)
                .update()
            == 1,
        "the rescued write at position %d does not exist, or is no longer waiting to be resubmitted",
        position);
  }

  @Override
  public List<UnreplayableWrite> unreplayable(long after, int max) {
    if (unreplayableCount == 0) {
      return List.of();
    }
    return rows()
        .query(
            "SELECT position, old_id, command, reason FROM unreplayable WHERE position > ?"
                + " ORDER BY position LIMIT ?")
        .with(after, max)
        .list(row ->
            new UnreplayableWrite(
                row.getLong(1),
                row.getLong(2),
                writes.writeOf(row.getBytes(3)).orElseThrow(),
                row.getString(4)));
  }

  @Override
  public void deleteUnreplayable(long position) {
    if (unreplayableCount > 0) {
      unreplayableCount -=
          rows().query("DELETE FROM unreplayable WHERE position <= ?").with(position).update();
    }
  }

  @Override
  public long unreplayableCount() {
    return unreplayableCount;
  }

  private RescuedCommand rescued(ResultSet row) throws SQLException {
    return new RescuedCommand(
        row.getLong(1),
        row.getLong(2),
        row.getLong(3),
        writes.writeOf(row.getBytes(4)).orElseThrow(),
        row.getLong(5));
  }

  @Override
  public void close() {
    file.ifPresent(Sqlite::close);
  }
}
