package holdfast.storage.log;

import static holdfast.storage.StoreBench.MEMBERSHIPS;
import static holdfast.storage.StoreBench.entry;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.log.HardState;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.storage.StoreBench;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.util.Check;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The log's files against a list in memory, cut off at every write, and damaged.
final class LogFilesTest {
  private static final int SECTOR_BYTES = 512;
  private static final Membership CONFIGURED = StoreBench.membership(0, 1);

  @TempDir Path temp;

  private final RandomGenerator random = new SplittableRandom(7);
  private Instant now = Instant.EPOCH;
  private LogFiles.Settings settings;
  private LogFiles log;

  /// All entries ever kept, from index 1.
  private final List<LogEntry> entries = new ArrayList<>();

  private HardState hardState = HardState.INITIAL;
  private long committed;

  private void create(int fileBytes) throws IOException {
    settings = new LogFiles.Settings(fileBytes, () -> now, false);
    LogFiles.create(temp, settings, LogFiles.Cluster.UNKNOWN, 0, LogPosition.NONE);
    log = LogFiles.open(temp, settings, MEMBERSHIPS);
  }

  private void reopen() throws IOException {
    log.close();
    log = LogFiles.open(temp, settings, MEMBERSHIPS);
  }

  @AfterEach
  void close() throws IOException {
    log.close();
  }

  /// Appends a few entries. A new term replaces some that are not committed.
  private void step() {
    if (hardState.term() == 0 || random.nextInt(6) == 0) {
      hardState =
          new HardState(hardState.term() + 1, Optional.of(new ServerId(random.nextInt(1, 6))));
      entries.subList(random.nextInt((int) committed, entries.size() + 1), entries.size()).clear();
    }
    int before = entries.size();
    for (int count = random.nextInt(1, 5); count > 0; count--) {
      String text =
          random.nextInt(10) == 0
              ? "members " + random.nextInt(1, 6)
              : "x".repeat(random.nextInt(900));
      entries.add(entry(entries.size() + 1, hardState.term(), text));
    }
    committed = random.nextInt(4) == 0 ? random.nextLong(committed, entries.size() + 1) : committed;
    log.append(hardState, List.copyOf(entries.subList(before, entries.size())), committed);
  }

  /// Everything that a start learns from a log.
  private static List<Object> contentOf(LogFiles of) {
    long start = of.start().index();
    return List.of(
        of.storedLog(CONFIGURED, start), of.read(start + 1, Integer.MAX_VALUE, Long.MAX_VALUE));
  }

  private void assertEqualsTheModel() {
    int start = (int) log.start().index();
    assertEquals(
        entries.subList(start, entries.size()),
        log.read(start + 1, Integer.MAX_VALUE, Long.MAX_VALUE));
    int from = random.nextInt(start, entries.size());
    assertEquals(
        entries.subList(from, Math.min(from + 3, entries.size())),
        log.read(from + 1, 3, Long.MAX_VALUE));
    assertEquals(entries.get(from), log.read(from + 1, 3, 0).getFirst());
    StoredLog stored = log.storedLog(CONFIGURED, committed);
    assertEquals(hardState, stored.hardState());
    assertEquals(committed, stored.commitIndex());
    assertEquals(
        start == 0 ? LogPosition.NONE : entries.get(start - 1).position(), stored.compacted());
    List<LogPosition> terms = new ArrayList<>();
    List<Membership> memberships = new ArrayList<>();
    for (LogEntry entry : entries) {
      if (entry.index() > start && (terms.isEmpty() || terms.getLast().term() != entry.term())) {
        terms.add(entry.position());
      }
      MEMBERSHIPS
          .membershipOf(entry)
          .ifPresent(stated -> {
            memberships.removeIf(_ -> entry.index() <= committed);
            memberships.add(stated);
          });
    }
    assertEquals(terms, stored.terms());
    assertEquals(memberships, stored.memberships());
  }

  @Test
  void aRestartFindsTermVoteAndEntriesOfTheLastStep() throws IOException {
    create(48 << 10);
    HardState voted = new HardState(2, Optional.of(new ServerId(3)));
    log.append(new HardState(1, Optional.empty()), List.of(entry(1, 1, "a")), 0);
    log.append(voted, List.of(entry(2, 2, "b")), 1);
    reopen();
    assertEquals(voted, log.storedLog(CONFIGURED, 0).hardState());
    assertEquals(new LogPosition(2, 2), log.last());
  }

  @Test
  void randomStepsCompactionsAndRestartsEqualTheModel() throws IOException {
    create(48 << 10);
    for (int i = 0; i < 400; i++) {
      step();
      if (random.nextInt(40) == 0) {
        log.compact(random.nextLong(committed + 1), random.nextInt(60_000), () -> {});
      }
      if (random.nextInt(20) == 0) {
        long bytes = log.bytes();
        reopen();
        assertEquals(bytes, log.bytes());
        log.verify();
      }
      assertEqualsTheModel();
    }
    assertTrue(log.start().index() > 0);
  }

  // ---- power failures

  private Map<String, byte[]> files() throws IOException {
    Map<String, byte[]> found = new TreeMap<>();
    try (Stream<Path> all = Files.list(temp.resolve(DataDirectory.LOG))) {
      for (Path file : all.toList()) {
        found.put(file.getFileName().toString(), Files.readAllBytes(file));
      }
    }
    return found;
  }

  private Path copyOf(Map<String, byte[]> files) throws IOException {
    Path copy = temp.resolve("copy");
    DataDirectory.deleteFolder(copy);
    Path folder = Files.createDirectories(copy.resolve(DataDirectory.LOG));
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      Files.write(folder.resolve(file.getKey()), file.getValue());
    }
    return copy;
  }

  /// `before`, with any of the sectors that differ in `after`.
  private byte[] torn(byte[] before, byte[] after) {
    byte[] mixed = Arrays.copyOf(before, Math.max(before.length, after.length));
    for (int at = 0; at < after.length; at += SECTOR_BYTES) {
      if (random.nextBoolean()) {
        System.arraycopy(after, at, mixed, at, Math.min(SECTOR_BYTES, after.length - at));
      }
    }
    return mixed;
  }

  /// The file without what follows its head.
  private static byte[] headOf(byte[] file) {
    int length = ByteBuffer.wrap(file).getInt(LogFile.PAGE_BYTES + Long.BYTES);
    byte[] head = file.clone();
    Arrays.fill(head, LogFile.PAGE_BYTES + 2 * Long.BYTES + length, head.length, (byte) 0);
    return head;
  }

  /// A step writes its record. Before that it may write the next file's head, then this file's
  /// seal.
  @Test
  void aPowerFailureDuringAnyWriteLeavesTheLogBeforeOrAfterTheStep() throws IOException {
    create(12 << 10);
    int rolls = 0;
    for (int i = 0; i < 60; i++) {
      Map<String, byte[]> disk = files();
      List<Object> before = contentOf(log);
      step();
      Map<String, byte[]> after = files();
      List<String> names = List.copyOf(after.keySet());
      String newest = names.get(names.size() - 2);
      List<Map.Entry<String, byte[]>> writes = new ArrayList<>();
      if (after.size() > disk.size()) {
        rolls++;
        String sealed = names.get(names.size() - 3);
        writes.add(Map.entry(newest, headOf(after.get(newest))));
        writes.add(Map.entry(sealed, after.get(sealed)));
      }
      writes.add(Map.entry(newest, after.get(newest)));
      for (Map.Entry<String, byte[]> write : writes) {
        disk.put(write.getKey(), torn(disk.get(write.getKey()), write.getValue()));
        assertContinues(copyOf(disk), List.of(before, contentOf(log)));
        disk.put(write.getKey(), write.getValue());
      }
      assertContinues(copyOf(disk), List.of(contentOf(log)));
    }
    assertTrue(rolls > 5, rolls + " new files");
  }

  /// The log in `directory` has one of these contents, and keeps what is appended.
  private void assertContinues(Path directory, List<List<Object>> allowed) throws IOException {
    LogEntry next;
    try (LogFiles found = LogFiles.open(directory, settings, MEMBERSHIPS)) {
      assertTrue(allowed.contains(contentOf(found)));
      next = entry(found.last().index() + 1, hardState.term(), "next");
      found.append(hardState, List.of(next), 0);
    }
    assertEquals(List.of(next), LogFiles.look(directory, MEMBERSHIPS).read(next.index(), 9, 99));
  }

  @Test
  void anInterruptedReplacementLeavesTheOldLog() throws IOException {
    create(8 << 10);
    step();
    List<Object> before = contentOf(log);
    HardState later = new HardState(9, Optional.empty());
    LogFiles.Cluster cluster = new LogFiles.Cluster("id", "salt");
    List<Map<String, byte[]>> interrupted = new ArrayList<>();
    log.replace(
        new LogSummary(new LogPosition(9, 100)),
        later,
        cluster,
        index -> {
          try {
            interrupted.add(files());
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          return index < 110 ? List.of(entry(index + 1, 9, "y".repeat(1_500))) : List.of();
        });
    for (Map<String, byte[]> disk : interrupted) {
      assertContinues(copyOf(disk), List.of(before));
    }
    String key = log.memberKey();
    reopen();
    assertEquals(
        List.of(key, cluster, later), List.of(log.memberKey(), log.cluster(), log.hardState()));
    assertEquals(new LogPosition(9, 100), log.start());
    assertEquals(10, log.read(101, 99, Long.MAX_VALUE).size());
    assertFalse(files().containsKey("0000000001"));
  }

  // ---- damage

  private void assertRefused(Map<String, byte[]> disk, String what) throws IOException {
    Path copy = copyOf(disk);
    assertThrows(DiskFailedException.class, () -> LogFiles.look(copy, MEMBERSHIPS), what);
  }

  @Test
  void lossOfAnythingThatWasOnDiskIsRefused() throws IOException {
    create(12 << 10);
    while (files().size() < 5) {
      step();
    }
    log.append(hardState, List.of(entry(entries.size() + 1, hardState.term(), "a vote")), 0);
    log.append(hardState, List.of(), 0);
    List<String> names = List.copyOf(files().keySet());
    String newest = names.get(3);
    for (String name : names.subList(1, 4)) {
      Map<String, byte[]> disk = files();
      disk.remove(name);
      assertRefused(disk, name + " is missing");
    }
    Map<String, byte[]> disk = files();
    disk.get(names.get(2))[20]++;
    assertRefused(disk, "a seal");
    disk = files();
    disk.get(newest)[LogFile.PAGE_BYTES + 30]++;
    assertRefused(disk, "the head");
    disk = files();
    disk.get(newest)[new String(disk.get(newest), StandardCharsets.ISO_8859_1).indexOf("a vote")]++;
    assertRefused(disk, "a record before another");
    disk = files();
    disk.put(newest, Arrays.copyOf(disk.get(newest), LogFile.PAGE_BYTES + 1_500));
    assertRefused(disk, "the end of the newest file");
    assertRefused(Map.of(), "all files");
  }

  @Test
  void damageInAnOlderFileIsFoundWhenItIsRead() throws IOException {
    create(8 << 10);
    while (files().size() < 4) {
      step();
    }
    Map<String, byte[]> disk = files();
    byte[] first = disk.get("0000000001");
    first[first.length - 9]++;
    LogFiles damaged = LogFiles.look(copyOf(disk), MEMBERSHIPS);
    assertThrows(DiskFailedException.class, damaged::verify);
  }

  // ---- rules

  @Test
  void gapsFallingTermsAndReplacedCommittedEntriesBreakAnInvariant() throws IOException {
    create(8 << 10);
    log.append(hardState, List.of(entry(1, 2, "a"), entry(2, 2, "b")), 1);
    for (LogEntry wrong : List.of(entry(4, 2, "gap"), entry(3, 1, "older"), entry(1, 3, "other"))) {
      assertThrows(Check.Broken.class, () -> log.append(hardState, List.of(wrong), 1));
    }
    assertThrows(Check.Broken.class, () -> log.append(hardState, List.of(), 3));
  }

  @Test
  void filesAreDeletedOnlyAfterTheDatabaseIsSyncedAndTheClusterIsRecorded() throws IOException {
    create(1 << 20);
    for (int index = 1; index <= 3; index++) {
      log.append(hardState, List.of(entry(index, 1, "of a quiet day")), index);
      now = now.plus(Duration.ofDays(1));
    }
    LogFiles.Cluster cluster = new LogFiles.Cluster("id", "salt");
    log.belongsTo(cluster);
    Path first = temp.resolve("log/0000000001");
    assertEquals(Optional.empty(), log.compact(2, log.bytes(), () -> {}));
    List<Boolean> existedAtSync = new ArrayList<>();
    assertEquals(
        Optional.of(new LogPosition(1, 2)),
        log.compact(2, 0, () -> existedAtSync.add(Files.exists(first))));
    assertEquals(List.of(true), existedAtSync);
    assertFalse(Files.exists(first));
    reopen();
    assertEquals(cluster, log.cluster());
  }

  @Test
  void oldFilesAreDeletedWhileTheNextCannotBeBegun() throws IOException {
    create(1 << 20);
    for (int index = 1; index <= 3; index++) {
      log.append(hardState, List.of(entry(index, 1, "of a quiet day")), index);
      now = now.plus(Duration.ofDays(1));
    }
    Path next = temp.resolve("log/0000000004");
    Path aside = Files.move(next, temp.resolve("aside"));
    Files.createDirectory(next);
    List<LogEntry> fourth = List.of(entry(4, 1, "on a full disk"));
    assertThrows(DiskFailedException.class, () -> log.append(hardState, fourth, 4));
    assertEquals(Optional.of(new LogPosition(1, 2)), log.compact(2, 0, () -> {}));
    Files.delete(next);
    Files.move(aside, next);
    log.append(hardState, fourth, 4);
    reopen();
    assertEquals(fourth, log.read(4, 1, Long.MAX_VALUE));
  }
}
