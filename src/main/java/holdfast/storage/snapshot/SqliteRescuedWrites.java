package holdfast.storage.snapshot;

import holdfast.chat.ChatMachine;
import holdfast.chat.Command;
import holdfast.chat.Command.WriteCodec;
import holdfast.chat.IdTranslation;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.check.Check;
import holdfast.storage.chat.AppliedState;
import holdfast.storage.snapshot.RescuedWrites.RescuedCommand;
import holdfast.storage.snapshot.RescuedWrites.UnreplayableWrite;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Sqlite;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/// The rescued writes in the tables `rescued` and `unreplayable`. They are local to this server and
/// never part of a snapshot.
public final class SqliteRescuedWrites implements RescuedWrites {
  /// The reason for `unreplayable` when `translated` returns empty.
  public static final String NAMES_WHAT_IS_NOT_THERE =
      "what it refers to could not be submitted again, or an operator has to decide it anew";

  /// The values of `done`: waiting; applied, but kept for its id while others wait; unreplayable.
  static final int WAITING = 0;

  static final int SETTLED = 1;
  private static final int GIVEN_UP = 2;
  private static final int CACHE_KIB = 1024;

  private final Sqlite main;
  private final WriteCodec writes;
  private final AppliedState state;
  private final PreparedQuery next;
  private final PreparedQuery maker;
  private long committedWaiting;
  private long waiting;
  private long committedUnreplayable;
  private long unreplayableCount;

  public SqliteRescuedWrites(Sqlite main, AppliedState state, WriteCodec writes) {
    this.main = main;
    this.writes = writes;
    this.state = state;
    String columns = "SELECT position, old_id, first, command, since FROM rescued WHERE ";
    next = main.prepare(columns + "done = 0 ORDER BY position LIMIT 1");
    maker = main.prepare(columns + "old_id = ? AND position >= ? ORDER BY position LIMIT 1");
    waiting = main.number("SELECT count(*) FROM rescued WHERE done = 0");
    committedWaiting = waiting;
    unreplayableCount = main.number("SELECT count(*) FROM unreplayable");
    committedUnreplayable = unreplayableCount;
    if (waiting == 0) {
      // No waiting write refers to them any more.
      main.run("DELETE FROM rescued");
    }
  }

  /// The number of writes waiting in a stopped server's directory; 0 if its database cannot be
  /// read.
  public static long waitingIn(Path directory) {
    try (Sqlite sqlite = Sqlite.openUntouched(directory.resolve("holdfast.db"), CACHE_KIB)) {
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
    return waiting == 0 ? Optional.empty() : next.first(this::rescued);
  }

  @Override
  public Optional<Command.Write> translated(RescuedCommand rescued, ChatMachine machine) {
    return IdTranslation.of(
            rescued.command(), id -> presentId(id, rescued, machine), Optional.of(rescued.since()))
        .map(command -> voidingUnknownSession(command, machine));
  }

  /// A login session that began and ended in the lost timeline is unknown here, but its token is
  /// signed, and would be valid again. So all tokens of the account are voided.
  private static Command.Write voidingUnknownSession(Command.Write command, ChatMachine machine) {
    RequestKey key = command.request();
    if (command instanceof Command.EndSession end
        && !machine.knowsSession(key.account(), end.session())) {
      return new Command.LogoutAll(end.time(), key);
    }
    if (command instanceof Command.EndAccountSession end
        && !machine.knowsSession(end.account(), end.session())) {
      return new Command.LogoutAll(
          end.time(),
          new RequestKey(
              end.account(), Optional.empty(), key.requestId(), key.payload(), key.since()));
    }
    return command;
  }

  /// The present id of what the write `naming` calls `id`. If it was lost together with `naming`,
  /// the write that created it was rescued with it; if it was lost later, it is among those rescued
  /// later; otherwise it is not lost, unless the log no longer had that write. An id whose timeline
  /// is part of this history may still be lost: an entry that was never committed can have the same
  /// id as another one that was.
  private Optional<Long> presentId(long id, RescuedCommand naming, ChatMachine machine) {
    Optional<RescuedCommand> made = maker.with(id, naming.firstPosition()).first(this::rescued);
    if (made.isEmpty()) {
      boolean isCut = naming.since() > 0 && id > naming.since();
      return isCut || state.timelines().isLost(id) ? Optional.empty() : Optional.of(id);
    }
    return presentKey(made.get(), machine)
        .flatMap(machine::remembered)
        .flatMap(SqliteRescuedWrites::made);
  }

  /// Ends, because the account of a write was created before it.
  private Optional<RequestKey> presentKey(RescuedCommand made, ChatMachine machine) {
    return IdTranslation.of(
        made.command().request(),
        id -> id < made.oldId() ? presentId(id, made, machine) : Optional.empty());
  }

  private static Optional<Long> made(ChatMachine.Remembered remembered) {
    return switch (remembered) {
      case ChatMachine.Remembered.First(Outcome outcome) ->
          switch (outcome) {
            case Outcome.Done(long id) -> Optional.of(id);
            case Outcome.Sent sent -> Optional.of(sent.id());
            case Outcome.Refused _ -> Optional.empty();
          };
      case ChatMachine.Remembered.OtherContent() -> Optional.empty();
    };
  }

  @Override
  public void settled(long position) {
    finish(position, SETTLED);
  }

  @Override
  public void unreplayable(long position, String reason) {
    finish(position, GIVEN_UP);
    main.query(
            "INSERT INTO unreplayable(position, old_id, command, reason)"
                + " SELECT position, old_id, command, ? FROM rescued WHERE position = ?")
        .set(1, reason)
        .set(2, position)
        .update();
    unreplayableCount++;
  }

  private void finish(long position, int how) {
    Check.that(
        main.query("UPDATE rescued SET done = ? WHERE position = ? AND done = 0")
                .with(how, position)
                .update()
            == 1,
        "nothing waits at %d",
        position);
    waiting--;
  }

  @Override
  public List<UnreplayableWrite> unreplayable(long after, int max) {
    return main.query(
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
  public void forget(long position) {
    unreplayableCount -=
        main.query("DELETE FROM unreplayable WHERE position <= ?").with(position).update();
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

  public void committed() {
    committedWaiting = waiting;
    committedUnreplayable = unreplayableCount;
  }

  public void rolledBack() {
    waiting = committedWaiting;
    unreplayableCount = committedUnreplayable;
  }
}
