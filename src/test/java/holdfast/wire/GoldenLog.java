package holdfast.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.ChatMachine;
import holdfast.chat.RunningDigest;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.EntryId;
import holdfast.replication.log.LogEntry;
import holdfast.storage.DatabaseCheck;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreSettings;
import holdfast.storage.sqlite.StoreException;
import holdfast.wire.CommandCodec.UnreadableCommandException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// Applies the entries of `golden-log.txt` to a real database.
final class GoldenLog implements AutoCloseable {
  private final SqliteStore store;
  private final ChatMachine machine;
  private final RunningDigest digest = new RunningDigest();
  private final List<LogEntry> unsaved = new ArrayList<>();
  private long index;

  GoldenLog(Path directory) throws StoreException {
    CommandCodec codec = new CommandCodec();
    store = SqliteStore.open(directory, StoreSettings.defaults(), codec, codec);
    machine = new ChatMachine(store.chat(), ChatLimits.defaults());
  }

  /// Applies the next entry, and returns the first bytes of the running digest in hex.
  String apply(byte[] command) throws UnreadableCommandException {
    long id = EntryId.of(1, ++index);
    unsaved.add(new LogEntry(index, 1, command));
    store.begin();
    digest.add(index, command, machine.apply(id, CommandCodec.decode(command)).outcome());
    store.setApplied(index, id, digest.value());
    return HexFormat.of().formatHex(digest.value(), 0, 8);
  }

  /// Returns a line of `golden-tables.txt` for each table that has rows: the log index, the command
  /// version, the table, its number of rows, and the digest that `check` compares.
  List<String> tables() throws InterruptedException {
    store.save(Optional.empty(), List.copyOf(unsaved), index);
    unsaved.clear();
    store.commit();
    DatabaseCheck.Result result = store.check().run(index);
    assertEquals(List.of(), result.faults());
    return result.tables().stream()
        .filter(table -> table.rows() > 0)
        .map(table ->
            "%s v%s %s %s %s"
                .formatted(
                    index, machine.commandVersion(), table.name(), table.rows(), table.digest()))
        .toList();
  }

  @Override
  public void close() {
    store.close();
  }
}
