package holdfast.storage;

import static org.junit.jupiter.api.Assertions.fail;

import holdfast.chat.ChatMachine;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;
import holdfast.chat.Command.WriteCodec;
import holdfast.chat.RunningDigest;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.RequestKey;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.MembershipReader;
import holdfast.replication.log.ServerId;
import holdfast.storage.sqlite.StoreException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A test fixture: a store in its own directory with a chat machine, driven as the replica loop
/// would drive it. Log entries contain only placeholder text; this class keeps the real commands in
/// memory to apply them.
public final class StoreFixture implements AutoCloseable {
  public static final ChatLimits LIMITS = new ChatLimits(50_000, 300, 6, 4, 2, 2, 2, 3);
  public static final long TERM = 3;

  /// Parses membership entries, whose command is `members` followed by the highest server id.
  public static final MembershipReader MEMBERSHIPS =
      entry -> {
        String text = new String(entry.command(), StandardCharsets.UTF_8);
        return text.startsWith("members ")
            ? Optional.of(membership(entry.index(), Integer.parseInt(text.substring(8))))
            : Optional.empty();
      };

  /// A codec that recognizes no entry as a client write.
  public static final WriteCodec WRITES =
      new WriteCodec() {
        @Override
        public Command parse(byte[] command) {
          return new Command.Noop();
        }

        @Override
        public byte[] commandOf(Command.Write write) {
          throw new UnsupportedOperationException("no write is rescued here");
        }
      };

  public final Path directory;
  private final StoreSettings settings;
  private final List<Command> commands = new ArrayList<>();
  public SqliteStore store;
  private ChatMachine machine;

  /// The term of subsequent commands.
  public long term = TERM;

  public StoreFixture(Path directory, StoreSettings settings) {
    this.directory = directory;
    this.settings = settings;
    store = open(directory, settings);
    machine = new ChatMachine(store.chat(), LIMITS);
  }

  public StoreFixture(Path directory) {
    this(directory, StoreSettings.defaults());
  }

  public static SqliteStore open(Path directory, StoreSettings settings) {
    try {
      return SqliteStore.open(directory, settings, MEMBERSHIPS, WRITES);
    } catch (StoreException e) {
      return fail("cannot open the store", e);
    }
  }

  public static Membership membership(long index, int servers) {
    List<Member> members = new ArrayList<>();
    for (int i = 1; i <= servers; i++) {
      members.add(new Member(new ServerId(i), "localhost", i, i, true, Optional.empty()));
    }
    return new Membership(index, members);
  }

  public static LogEntry entry(long index, long term, String command) {
    return new LogEntry(index, term, command.getBytes(StandardCharsets.UTF_8));
  }

  /// Saves entries that are not known to be committed.
  public static void append(Store store, List<LogEntry> entries) {
    store.save(Optional.empty(), entries, 0);
  }

  public static void save(Store store, HardState hardState) {
    store.save(Optional.of(hardState), List.of(), 0);
  }

  public Reads reads() {
    return store.reads();
  }

  /// Closes and reopens the store, and rebuilds the machine.
  public void reopen() {
    store.close();
    store = open(directory, settings);
    machine = new ChatMachine(store.chat(), LIMITS);
  }

  /// Returns the result of an earlier request.
  public Optional<ChatMachine.EarlierRequest> remembered(RequestKey key) {
    return machine.findEarlier(key);
  }

  /// Appends and applies the commands in one transaction.
  public List<ApplyResult> write(List<Command> batch) {
    store.begin();
    appendCommands(batch);
    List<ApplyResult> applied = applyUpTo(commands.size());
    store.commit();
    return applied;
  }

  public ApplyResult write(Command command) {
    return write(List.of(command)).getFirst();
  }

  /// Appends commands to the log.
  public void appendCommands(List<Command> batch) {
    List<LogEntry> entries = new ArrayList<>();
    for (Command command : batch) {
      commands.add(command);
      entries.add(entry(commands.size(), term, command.toString()));
    }
    append(store, entries);
  }

  /// Applies appended commands up to `index` in the open transaction.
  public List<ApplyResult> applyUpTo(long index) {
    List<ApplyResult> applied = new ArrayList<>();
    RunningDigest digest = new RunningDigest(store.runningDigest());
    for (long next = store.appliedIndex() + 1; next <= index; next++) {
      Command command = commands.get((int) next - 1);
      long id = EntryId.of(term, next);
      ApplyResult result = machine.apply(id, command);
      digest.add(next, command.toString().getBytes(StandardCharsets.UTF_8), result.outcome());
      store.setApplied(next, id, digest.value());
      applied.add(result);
    }
    return applied;
  }

  /// Applies commands that never reach the log, as if the disk were full.
  public void applyAndRollBack(List<Command> batch) {
    int before = commands.size();
    commands.addAll(batch);
    store.begin();
    applyUpTo(commands.size());
    rollback();
    commands.subList(before, commands.size()).clear();
  }

  /// Undoes what was applied since the last commit.
  public void rollback() {
    store.rollback();
    machine = new ChatMachine(store.chat(), LIMITS);
  }

  public int appended() {
    return commands.size();
  }

  @Override
  public void close() {
    store.close();
  }
}
