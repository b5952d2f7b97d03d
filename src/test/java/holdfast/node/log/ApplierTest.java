package holdfast.node.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.Command;
import holdfast.chat.model.ChatLimits;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreFixture;
import holdfast.storage.StoreSettings;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerCodec.DecodedEntry;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests which command is applied for an entry, and where a batch ends. The commands are
/// distinguished by their timestamps.
final class ApplierTest {
  private static final long LOGGED_TIME = 1_000;
  private static final long CACHED_TIME = 2_000;

  @TempDir Path temp;

  private SqliteStore store;
  private Applier applier;
  private long nanos;

  @BeforeEach
  void logOneEntry() throws Exception {
    CommandCodec codec = new CommandCodec();
    store = SqliteStore.open(temp.resolve("data"), StoreSettings.defaults(), codec, codec);
    StoreFixture.save(store, new HardState(1, Optional.empty()));
    StoreFixture.append(store, List.of(entry(LOGGED_TIME)));
    applier = new Applier(store, ChatLimits.defaults(), () -> nanos);
  }

  @AfterEach
  void close() {
    store.close();
  }

  private static Command seen(long time) {
    return new Command.Seen(time, List.of());
  }

  private static LogEntry entry(long time) {
    return new LogEntry(1, 1, CommandCodec.stamp(CommandCodec.body(seen(0)), time));
  }

  @Test
  void anEntryThatWasDecodedOnArrivalIsNotDecodedAgain() {
    applier.onDecoded(new DecodedEntry(entry(LOGGED_TIME), seen(CACHED_TIME)));
    applier.applyRemaining();
    assertEquals(CACHED_TIME, store.chat().time());
  }

  @Test
  void aCommandThatWasDecodedFromOtherBytesIsNotApplied() {
    applier.onDecoded(new DecodedEntry(entry(CACHED_TIME), seen(CACHED_TIME)));
    applier.applyRemaining();
    assertEquals(LOGGED_TIME, store.chat().time());
  }

  @Test
  void theCacheOfDecodedCommandsIsBounded() {
    applier.onDecoded(new DecodedEntry(entry(LOGGED_TIME), seen(CACHED_TIME)));
    byte[] large = new byte[1 << 20];
    for (long index = 2; index < 10; index++) {
      applier.onDecoded(new DecodedEntry(new LogEntry(index, 1, large), seen(0)));
    }
    applier.applyRemaining();
    assertEquals(LOGGED_TIME, store.chat().time());
  }

  @Test
  void aBatchEndsAtItsTimeLimit() {
    byte[] command = entry(LOGGED_TIME).command();
    List<LogEntry> entries =
        LongStream.rangeClosed(1, 100).mapToObj(index -> new LogEntry(index, 1, command)).toList();
    applier.apply(entries, _ -> nanos += Applier.BATCH_NANOS_MAX / 4);
    assertEquals(4, store.appliedIndex());
    applier.apply(entries.subList(4, 100), _ -> nanos += 100 * Applier.BATCH_NANOS_MAX);
    assertEquals(5, store.appliedIndex());
    applier.apply(entries.subList(5, 100), _ -> {});
    assertEquals(100, store.appliedIndex());
  }
}
