package holdfast.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import holdfast.chat.ChatMachine;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;
import holdfast.chat.RunningDigest;
import holdfast.chat.TestCommands;
import holdfast.chat.model.Digest;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.replication.log.StoredLog;
import holdfast.storage.rescue.RescuedWrites.RescuedCommand;
import holdfast.storage.rescue.SqliteRescuedWrites;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.wire.CommandCodec;
import holdfast.wire.CommandCodec.UnreadableCommandException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A server's store with real commands in its log. The test sets their terms, so that servers can
/// write in different timelines and move between them.
public final class TimelineServer implements AutoCloseable {
  private static final CommandCodec CODEC = new CommandCodec();

  public final Path directory;
  public SqliteStore store;
  public ChatMachine machine;

  public TimelineServer(Path directory) {
    this.directory = directory;
    open();
  }

  public void reopen() {
    store.close();
    open();
  }

  /// Opens the store with settings that give each step its own log file.
  private void open() {
    try {
      store = SqliteStore.open(directory, new StoreSettings(64, 0), CODEC, CODEC);
    } catch (StoreException e) {
      fail("cannot open the store", e);
    }
    machine = new ChatMachine(store.chat(), StoreFixture.LIMITS);
  }

  static Membership membership() {
    List<Member> members = new ArrayList<>();
    for (int i = 1; i <= 3; i++) {
      members.add(new Member(new ServerId(i), "localhost", i, 100 + i, true, Optional.empty()));
    }
    return new Membership(0, members);
  }

  static byte[] bytesOf(Command command) {
    return switch (command) {
      case Command.Write write -> CommandCodec.stamp(CommandCodec.body(write), write.time());
      case Command.Seen seen -> CommandCodec.stamp(CommandCodec.body(seen), seen.time());
      case Command.Sessions seen -> CommandCodec.stamp(CommandCodec.body(seen), seen.time());
      case Command.Purge purge -> CommandCodec.stamp(CommandCodec.body(purge), purge.time());
      case Command.Expire expire -> CommandCodec.stamp(CommandCodec.body(expire), expire.time());
      case Command.Clear clear -> CommandCodec.stamp(CommandCodec.body(clear), clear.time());
      case Command.Noop() -> CommandCodec.noop();
      case Command.Members(long time, boolean outside, int version) ->
          CommandCodec.members(time, membership(), outside, version);
      case Command.Found(long time, String clusterId, byte[] tokenKey, int version) ->
          CommandCodec.bootstrap(time, clusterId, tokenKey, membership().members(), version);
    };
  }

  public static RequestKey request(long account, String requestId) {
    return new RequestKey(account, Optional.empty(), requestId, new Digest(7, 7));
  }

  public static Command.Register register(String name, String requestId) {
    return TestCommands.register(
        1, new RequestKey(0, Optional.of(name), requestId, new Digest(7, 7)), "hash");
  }

  public long lastIndex() {
    return store.lastIndex();
  }

  /// Appends commands in one step that also adopts the term, as after an election. Does not apply
  /// them.
  public void append(long term, Command... commands) {
    List<LogEntry> entries = new ArrayList<>();
    for (Command command : commands) {
      entries.add(new LogEntry(lastIndex() + entries.size() + 1, term, bytesOf(command)));
    }
    store.save(Optional.of(new HardState(term, Optional.of(new ServerId(1)))), entries, 0);
  }

  /// Appends commands and applies everything.
  public List<ApplyResult> write(long term, Command... commands) {
    append(term, commands);
    store.begin();
    List<ApplyResult> applied = apply(lastIndex());
    store.commit();
    return applied;
  }

  /// Writes a command and returns the id of what it created.
  public long create(long term, Command command) {
    return write(term, command).getLast().outcome().id();
  }

  /// Applies entries in the open transaction.
  public List<ApplyResult> apply(long upToIndex) {
    List<ApplyResult> applied = new ArrayList<>();
    RunningDigest digest = new RunningDigest(store.runningDigest());
    while (store.appliedIndex() < upToIndex) {
      LogEntry entry = store.read(store.appliedIndex() + 1, 1, Long.MAX_VALUE).getFirst();
      long id = EntryId.of(entry.term(), entry.index());
      try {
        ApplyResult result = machine.apply(id, CommandCodec.decode(entry.command()));
        digest.add(entry.index(), entry.command(), result.outcome());
        applied.add(result);
      } catch (UnreadableCommandException e) {
        fail(e);
      }
      store.setApplied(entry.index(), id, digest.value());
    }
    return applied;
  }

  /// Copies the primary's newer log entries, as a backup does, and applies them up to the primary's
  /// applied index, in the open transaction.
  public List<ApplyResult> follow(TimelineServer primary) {
    if (lastIndex() < primary.lastIndex()) {
      StoreFixture.append(store, primary.log(lastIndex() + 1));
    }
    return apply(primary.store.appliedIndex());
  }

  public List<LogEntry> log(long from) {
    return store.read(from, Integer.MAX_VALUE, Long.MAX_VALUE);
  }

  public StoredLog storedLog() {
    return store.storedLog(membership());
  }

  public void rollback() {
    store.rollback();
    machine = new ChatMachine(store.chat(), StoreFixture.LIMITS);
  }

  /// Compacts the applied log up to `index`, as far as whole steps allow.
  public void compact(long index) {
    // The newest file is never deleted.
    store.save(Optional.empty(), List.of(), 0);
    store.compact(index, 0);
  }

  /// Receives a snapshot of the other server, and schedules it for installation. Returns its
  /// position.
  public LogPosition receive(TimelineServer from) throws Exception {
    return receive(SnapshotTransfer.snapshotOf(from.store, true));
  }

  public LogPosition receive(List<SnapshotPart> snapshot) throws Exception {
    return SnapshotTransfer.receive(store, snapshot);
  }

  /// Receives a snapshot, and restarts to install it.
  public void moveTo(TimelineServer winner) throws Exception {
    receive(winner);
    reopen();
  }

  /// Returns the rescued writes that are waiting to be resubmitted, in order.
  public List<RescuedCommand> waiting() {
    if (store.rescuedWrites().waiting() == 0) {
      return List.of();
    }
    try (Sqlite rows = Sqlite.openQueryOnly(directory.resolve("rescued.db"), 100)) {
      List<RescuedCommand> found =
          rows.query(
                  "SELECT position, old_id, first, command, since FROM rescued WHERE done = 0 ORDER BY 1")
              .list(row ->
                  new RescuedCommand(
                      row.getLong(1),
                      row.getLong(2),
                      row.getLong(3),
                      CODEC.writeOf(row.getBytes(4)).orElseThrow(),
                      row.getLong(5)));
      assertEquals(found.size(), store.rescuedWrites().waiting());
      assertEquals(found.getFirst(), store.rescuedWrites().next().orElseThrow());
      return found;
    }
  }

  /// Submits one rescued write through the primary, applies it here and marks it as done. Returns
  /// its outcome, or empty if it could not be translated.
  public Optional<Outcome> resubmitNext(TimelineServer primary, long term) {
    SqliteRescuedWrites rescuedWrites = store.rescuedWrites();
    RescuedCommand rescued = rescuedWrites.next().orElseThrow();
    Optional<Command.Write> write = rescuedWrites.translated(rescued, machine);
    if (write.isEmpty()) {
      store.begin();
      rescuedWrites.unreplayable(rescued.position(), SqliteRescuedWrites.UNTRANSLATABLE);
      store.commit();
      return Optional.empty();
    }
    primary.write(term, write.get());
    store.begin();
    Outcome outcome = follow(primary).getLast().outcome();
    if (outcome instanceof Outcome.Rejected(long _, var _, String message)) {
      rescuedWrites.unreplayable(rescued.position(), message);
    } else {
      rescuedWrites.markApplied(rescued.position());
    }
    store.commit();
    return Optional.of(outcome);
  }

  @Override
  public void close() {
    store.close();
  }
}
