package holdfast.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatMachine;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;
import holdfast.chat.RunningDigest;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.EntryId;
import holdfast.storage.chat.ChatModel;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.PageFaults;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.Tables;
import holdfast.util.Cases;
import holdfast.util.Directories;
import holdfast.wire.CommandCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Flips one bit in the database of an open store, which then reads, applies commands and hashes
/// all rows. Each result must be right, or a report of corruption. After a report, a restart must
/// bring back every write. The seeds take turns through all tables, indexes and long messages.
final class LiveFlipTest {
  private static final int COMMANDS_BEFORE = 200;
  private static final int COMMANDS_AFTER = 30;
  private static final StoreSettings SETTINGS =
      new StoreSettings(16, 1 << 20).withClock(InstantSource.system(), false);

  @TempDir private Path tempDir;

  private final List<Command> commands = new ArrayList<>();
  private final List<ApplyResult> results = new ArrayList<>();
  private final List<Function<SqliteStore, Object>> reads = new ArrayList<>();

  /// The page numbers of each table and index, and of the rest of its long values.
  private final Map<String, List<Long>> pages = new TreeMap<>();

  private List<Object> before;
  private List<Object> after;

  @Test
  @Tag("slow")
  void aSampleOfFlipsChangesNoResult() throws Exception {
    run(IntStream.range(0, 12).map(i -> 7 * i));
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void aThousandFlipsChangeNoResult() throws Exception {
    run(IntStream.range(0, Cases.of(1_000)));
  }

  private void run(IntStream seeds) throws Exception {
    Path original = tempDir.resolve("original");
    prepare(original);
    int tried = 0;
    int reported = 0;
    for (int seed : seeds.toArray()) {
      Path directory = copy(original, "seed-" + seed);
      try {
        reported += isReported(directory, seed) ? 1 : 0;
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("seed " + seed, e);
      }
      tried++;
      Directories.deleteRecursively(directory);
    }
    System.out.println(
        "%d flips in %d trees: %d reported".formatted(tried, pages.size(), reported));
    assertTrue(reported > tried / 4, "many flips must be in pages that are read");
  }

  /// Writes a chat whose log has further commands, and records the right results.
  private void prepare(Path original) throws IOException {
    ChatModel model = new ChatModel();
    RandomChat chat = new RandomChat(new SplittableRandom(1), model);
    while (commands.size() < COMMANDS_BEFORE + COMMANDS_AFTER) {
      Command command = next(chat, model);
      commands.add(command);
      results.add(model.apply(command));
    }
    addReads(model);
    try (StoreFixture fixture = new StoreFixture(original, SETTINGS)) {
      fixture.write(commands.subList(0, COMMANDS_BEFORE));
      fixture.appendCommands(commands.subList(COMMANDS_BEFORE, commands.size()));
    }
    try (SqliteStore store = StoreFixture.open(copy(original, "intact"), SETTINGS)) {
      before = reads.stream().map(read -> read.apply(store)).toList();
      applyRest(store);
      after = reads.stream().map(read -> read.apply(store)).toList();
    }
    try (Sqlite sqlite = Sqlite.openQueryOnly(original.resolve(DataDirectory.MAIN), 100)) {
      sqlite
          .query("SELECT name || iif(pagetype = 'overflow', ' long', ''), pageno FROM dbstat")
          .visit(row ->
              pages.computeIfAbsent(row.getString(1), _ -> new ArrayList<>()).add(row.getLong(2)));
    }
    assertTrue(pages.containsKey("message long"), pages.keySet()::toString);
    assertTrue(pages.containsKey("expired_prefix"), "the schema must be the newest");
  }

  /// Returns a random command. Every tenth is a note that is longer than two pages.
  private Command next(RandomChat chat, ChatModel model) {
    int count = commands.size();
    if (count == 0) {
      return TestCommands.bootstrap(1, "c0ffee", new byte[32]);
    }
    if (count == 1) {
      return new Command.Members(1, false, CommandCodec.VERSION);
    }
    if (count % 10 != 0 || model.readers().isEmpty()) {
      return chat.next();
    }
    long author = model.readers().getFirst();
    return TestCommands.send(
        model.state().time(),
        TimelineServer.request(author, "long-" + count),
        ConversationId.direct(author, author),
        "long %d ".formatted(count).repeat(1_000),
        Optional.empty());
  }

  private void addReads(ChatModel model) {
    OptionalLong none = OptionalLong.empty();
    for (long account : model.readers()) {
      reads.add(store -> store.reads().account(account));
      reads.add(store ->
          store
              .reads()
              .run(view ->
                  view.conversations().page(account, Optional.empty(), 100, Optional.empty())));
      reads.add(store ->
          store.reads().run(view -> view.mentions(account).page(false, Long.MAX_VALUE, 100)));
      reads.add(store ->
          store.reads().run(view -> view.lists().rooms(account, "*", Optional.empty(), 100)));
      reads.add(store ->
          store.reads().run(view -> view.lists().users(0, "*", "*", Optional.empty(), 100)));
      reads.add(store -> store.reads().run(view -> view.rows().preferences(account, "", 100)));
      reads.add(store -> store.reads().run(view -> view.rows().sessions(account)));
      reads.add(store -> store.reads().run(view -> view.lists().invitations(account)));
    }
    for (long room : model.roomIds()) {
      reads.add(
          store -> store.reads().run(view -> view.lists().members(room, Optional.empty(), 100)));
      reads.add(
          store -> store.reads().run(view -> view.lists().bans(0, room, Optional.empty(), 100)));
    }
    long reader = model.readers().getFirst();
    for (ConversationId conversation : model.readable()) {
      reads.add(store ->
          store
              .reads()
              .run(view -> view.conversations().history(reader, conversation, none, none, 100)));
    }
    reads.add(LiveFlipTest::allRows);
  }

  private static Object allRows(SqliteStore store) {
    try (TableDigests digests = store.check().digests()) {
      return Tables.REPLICATED.stream()
          .map(table -> digests.read(table, Long.MIN_VALUE, Long.MAX_VALUE, _ -> false))
          .toList();
    }
  }

  private Path copy(Path original, String name) throws IOException {
    Path copy = tempDir.resolve(name);
    try (Stream<Path> all = Files.walk(original)) {
      for (Path path : all.filter(one -> !one.endsWith("ballast")).toList()) {
        Files.copy(path, copy.resolve(original.relativize(path)));
      }
    }
    return copy;
  }

  /// Runs one seed, and returns whether the store reported corruption.
  private boolean isReported(Path directory, int seed) throws IOException {
    List<DiskFailedException> reports = new ArrayList<>();
    try (SqliteStore store = StoreFixture.open(directory, SETTINGS)) {
      assertTrue(store.main.tryTruncateWal());
      store.main.run("PRAGMA shrink_memory");
      flip(store.main.file(), seed);
      check(store, before, reports);
      try {
        applyRest(store);
        check(store, after, reports);
      } catch (DiskFailedException e) {
        reports.add(e);
      }
      if (reports.isEmpty()) {
        return false;
      }
      assertTrue(store.discardCorrupt(reports.getFirst()));
    }
    try (SqliteStore store = StoreFixture.open(directory, SETTINGS)) {
      applyRest(store);
      List<DiskFailedException> again = new ArrayList<>();
      check(store, after, again);
      assertEquals(List.of(), again);
      assertFalse(store.indexCorruption().fault().isPresent());
    }
    return true;
  }

  /// Flips a bit of a page. Three times in four, its byte is not zero, and thus in use.
  private void flip(Path database, int seed) throws IOException {
    RandomGenerator random = new SplittableRandom(seed);
    List<Long> tree = List.copyOf(pages.values()).get(seed % pages.size());
    int start = (int) (tree.get(random.nextInt(tree.size())) - 1) * Schema.PAGE_BYTES;
    byte[] bytes = Files.readAllBytes(database);
    boolean mayBeUnused = random.nextInt(4) == 0;
    int[] offsets =
        IntStream.range(start, start + Schema.PAGE_BYTES)
            .filter(at -> mayBeUnused || bytes[at] != 0)
            .toArray();
    PageFaults.flip(database, offsets[random.nextInt(offsets.length)], random.nextInt(Byte.SIZE));
  }

  private void check(SqliteStore store, List<Object> expected, List<DiskFailedException> reports) {
    for (int i = 0; i < reads.size(); i++) {
      try {
        assertEquals(expected.get(i), reads.get(i).apply(store));
      } catch (DiskFailedException e) {
        assertTrue(e.isBadPage(), e::toString);
        reports.add(e);
      }
    }
  }

  /// Applies the commands that the database lacks, and checks their results.
  private void applyRest(SqliteStore store) {
    ChatMachine machine = new ChatMachine(store.chat(), StoreFixture.LIMITS);
    store.begin();
    for (int done = (int) store.appliedIndex(); done < commands.size(); done++) {
      long id = EntryId.of(StoreFixture.TERM, done + 1);
      assertEquals(results.get(done), machine.apply(id, commands.get(done)));
      store.setApplied(done + 1, id, new byte[RunningDigest.BYTES]);
    }
    store.commit();
  }
}
