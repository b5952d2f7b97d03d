package holdfast.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.TestMessages;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Message;
import holdfast.chat.model.RequestKey;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.storage.RandomChat;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreFixture;
import holdfast.storage.StoreSettings;
import holdfast.storage.chat.ChatModel;
import holdfast.storage.chat.ConversationReads.ShownMessage;
import holdfast.util.Cases;
import holdfast.util.Processes;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Crashes at arbitrary moments: everything acknowledged survives, and the state is consistent.
final class CrashTest {
  private static final int KILLS = Cases.of(4);
  private static final int TRANSACTIONS = 60;

  @TempDir Path temp;

  /// A process that writes until it is killed. Step n votes in term n, appends entry n and applies
  /// it as a message. The process prints n once the step is saved; a database transaction spans
  /// several steps. Asked for 0 steps, it only opens the store.
  static final class Writer {
    static final ConversationId TALK = ConversationId.direct(1, 2);

    private Writer() {}

    public static void main(String[] arguments) throws Exception {
      // Small enough to create many log files.
      StoreSettings settings =
          new StoreSettings(64, 12 << 10).withCommitDelay(Duration.ofMillis(2));
      SqliteStore store =
          SqliteStore.open(
              Path.of(arguments[0]), settings, StoreFixture.MEMBERSHIPS, StoreFixture.WRITES);
      System.out.println("open");
      long last = Long.parseLong(arguments[1]);
      applyRest(store);
      for (long n = store.appliedIndex() + 1; n <= last; n++) {
        store.begin();
        writeNext(store, n);
        System.out.println(n);
        if (store.commitDueNanos().orElse(1) == 0) {
          store.commit();
        }
      }
      // Block until the process is killed.
      System.in.read();
    }

    static void writeNext(SqliteStore store, long n) {
      HardState voted = new HardState(n, Optional.of(new ServerId((int) (1 + n % 5))));
      store.save(Optional.of(voted), List.of(StoreFixture.entry(n, n, "command " + n)), n);
      apply(store, n);
    }

    /// Applies the entries that a crash removed from the database, but not from the log.
    static void applyRest(SqliteStore store) {
      store.begin();
      for (long n = store.appliedIndex() + 1; n <= store.lastIndex(); n++) {
        apply(store, n);
      }
      store.commit();
    }

    private static void apply(SqliteStore store, long n) {
      store.chat().setTime(n);
      store.chat().addMessage(message(n));
      byte[] digest = new byte[32];
      digest[0] = (byte) n;
      store.setApplied(n, n, digest);
    }

    static Message message(long n) {
      String text = "text " + n + "-".repeat((int) (n % 400));
      return TestMessages.plain(
          n,
          TALK,
          n,
          1 + n % 2,
          n,
          text,
          Optional.empty(),
          Optional.empty(),
          new RequestKey(1 + n % 2, Optional.empty(), "q" + n, new Digest(n, n)));
    }
  }

  /// Checks that the store has the state after transaction `n` of the writer.
  private static void assertWrittenUpTo(SqliteStore store, long n) {
    StoredLog log = store.storedLog(StoreFixture.membership(0, 1));
    assertEquals(n, log.last().index());
    assertEquals(n, log.hardState().term());
    assertEquals(Optional.of(new ServerId((int) (1 + n % 5))), log.hardState().vote());
    assertEquals(n, store.appliedId());
    assertEquals((byte) n, store.runningDigest()[0]);
    assertEquals(n, store.chat().time());
    assertEquals(n, (long) store.reads().run(view -> view.index().lastSeq(Writer.TALK)));
    long seen = 0;
    while (seen < n) {
      OptionalLong after = OptionalLong.of(seen);
      List<ShownMessage> page =
          store
              .reads()
              .run(view ->
                  view.conversations().history(1, Writer.TALK, OptionalLong.empty(), after, 200))
              .items();
      for (ShownMessage shown : page) {
        seen++;
        assertEquals(
            new ShownMessage(
                Writer.message(seen), List.of(), List.of(), Optional.empty(), Optional.empty()),
            shown);
      }
    }
    for (LogEntry entry : store.read(1, (int) n, Long.MAX_VALUE)) {
      assertEquals("command " + entry.index(), new String(entry.command(), StandardCharsets.UTF_8));
    }
  }

  @Test
  void aKilledProcessKeepsWhatItCommitted() throws Exception {
    Path data = temp.resolve("data");
    RandomGenerator random = new SplittableRandom(3);
    long said = 0;
    for (int kill = 0; kill < KILLS; kill++) {
      Process writer =
          Processes.start(
              new ProcessBuilder(
                      Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                      "--enable-native-access=ALL-UNNAMED",
                      "-cp",
                      System.getProperty("java.class.path"),
                      Writer.class.getName(),
                      data.toString(),
                      Long.toString(Long.MAX_VALUE))
                  .redirectError(ProcessBuilder.Redirect.INHERIT));
      try (BufferedReader lines = writer.inputReader(StandardCharsets.UTF_8)) {
        assertEquals("open", lines.readLine());
        int enough = 20 + random.nextInt(300);
        for (int i = 0; i < enough; i++) {
          said = Long.parseLong(lines.readLine());
        }
        // Kill it through its handle, which leaves the stream open.
        writer.toHandle().destroyForcibly();
        // Lines printed before the kill count too, except for an incomplete one.
        String line = lines.readLine();
        while (line != null) {
          said = line.equals(Long.toString(said + 1)) ? said + 1 : said;
          line = lines.readLine();
        }
      } finally {
        writer.destroyForcibly();
        writer.waitFor();
      }
      try (SqliteStore store = StoreFixture.open(data, StoreSettings.defaults())) {
        assertTrue(store.lastIndex() >= said, store.lastIndex() + " of " + said);
        assertTrue(store.lastIndex() <= said + 1, store.lastIndex() + " of " + said);
        Writer.applyRest(store);
        assertWrittenUpTo(store, store.lastIndex());
        said = store.lastIndex();
      }
    }
  }

  /// A power failure leaves an arbitrary prefix of the database's write-ahead log. The server's log
  /// has the rest.
  @Test
  void theLogRestoresWhatTheDatabaseLosesInAPowerFailure() throws IOException {
    Path data = temp.resolve("data");
    RandomGenerator random = new SplittableRandom(5);
    List<Long> walBytesAfter = new ArrayList<>();
    // Prevent checkpoints: a checkpoint would first fsync the part that this test truncates.
    try (SqliteStore store =
        StoreFixture.open(
            data, new StoreSettings(16, 16 << 10).withClock(InstantSource.system(), false))) {
      walBytesAfter.add(Files.size(data.resolve("holdfast.db-wal")));
      for (long n = 1; n <= TRANSACTIONS; n++) {
        store.begin();
        Writer.writeNext(store, n);
        store.commit();
        walBytesAfter.add(Files.size(data.resolve("holdfast.db-wal")));
      }
      for (int i = 0; i < 25; i++) {
        long cut = random.nextLong(walBytesAfter.getLast() + 1);
        checkCut(data, temp.resolve("cut" + i), cut, walBytesAfter, random);
      }
    }
  }

  private static void checkCut(
      Path data, Path copy, long cut, List<Long> walBytesAfter, RandomGenerator random)
      throws IOException {
    copyOf(data, copy);
    try (RandomAccessFile wal =
        new RandomAccessFile(copy.resolve("holdfast.db-wal").toFile(), "rw")) {
      wal.setLength(cut);
      if (random.nextBoolean() && cut > 64) {
        // The last sector may have any content.
        byte[] noise = new byte[(int) Math.min(512, cut - 32)];
        wal.seek(cut - noise.length);
        wal.write(noise);
        cut -= noise.length;
      }
    }
    long whole = 0;
    while (whole + 1 < walBytesAfter.size() && walBytesAfter.get((int) whole + 1) <= cut) {
      whole++;
    }
    try (SqliteStore store = StoreFixture.open(copy, StoreSettings.defaults())) {
      assertTrue(store.appliedIndex() >= whole, store.appliedIndex() + " of " + whole);
      assertEquals(TRANSACTIONS, store.savedCommitIndex());
      Writer.applyRest(store);
      assertWrittenUpTo(store, TRANSACTIONS);
    }
  }

  @Test
  void aCopyTakenBetweenTwoTransactionsHasThatState() throws IOException {
    RandomGenerator random = new SplittableRandom(8);
    ChatModel model = new ChatModel();
    RandomChat chat = new RandomChat(random, model);
    try (StoreFixture fixture =
        new StoreFixture(temp.resolve("data"), new StoreSettings(32, 1 << 20))) {
      for (int i = 0; i < 300; i++) {
        Command command = chat.next();
        assertEquals(model.apply(command), fixture.write(command));
        if (random.nextInt(25) == 0) {
          Path copy = temp.resolve("copy" + i);
          copyOf(fixture.directory, copy);
          assertSame(fixture, model, copy);
        }
      }
    }
  }

  private static void assertSame(StoreFixture fixture, ChatModel model, Path copy) {
    try (SqliteStore store = StoreFixture.open(copy, StoreSettings.defaults())) {
      assertEquals(
          fixture.store.storedLog(StoreFixture.membership(0, 1)),
          store.storedLog(StoreFixture.membership(0, 1)));
      assertArrayEquals(fixture.store.runningDigest(), store.runningDigest());
      for (ConversationId conversation : model.readable()) {
        OptionalLong none = OptionalLong.empty();
        assertEquals(
            model.history(1, conversation, none, none, 200),
            store
                .reads()
                .run(view -> view.conversations().history(1, conversation, none, none, 200)));
      }
      for (long account : model.readers()) {
        assertEquals(
            model.unreadOf(account),
            store.reads().run(view -> view.conversations().unread(account)));
        assertEquals(
            model.conversationsOf(account),
            store
                .reads()
                .run(view ->
                    view.conversations().page(account, Optional.empty(), 200, Optional.empty()))
                .items());
      }
    }
  }

  /// Copies the files that startup needs after a crash.
  private static void copyOf(Path from, Path to) throws IOException {
    Files.createDirectories(to.resolve("log"));
    try (Stream<Path> logFiles = Files.list(from.resolve("log"))) {
      Stream<Path> database = Stream.of("holdfast.db", "holdfast.db-wal").map(from::resolve);
      for (Path file : Stream.concat(logFiles, database).toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }
}
