package holdfast.storage.log;

import static holdfast.storage.StoreFixture.MEMBERSHIPS;
import static holdfast.storage.StoreFixture.entry;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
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
import holdfast.storage.StoreFixture;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.util.Check;
import holdfast.util.Directories;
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
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Compares the log files with an in-memory model, including after torn writes and corruption.
final class LogFilesTest {
  private static final int SECTOR_BYTES = 512;
  private static final String FIRST = "0000000001";
  private static final Membership CONFIGURED = StoreFixture.membership(0, 1);

  @TempDir Path temp;

  private final RandomGenerator random = new SplittableRandom(7);
  private Instant now = Instant.EPOCH;
  private LogFiles.Settings settings;
  private LogFiles log;

  /// The model: all entries from index 1, including compacted ones.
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

  /// Appends a few entries. A new term replaces some uncommitted ones.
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

  /// Returns everything that startup reads from a log.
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
    log.append(voted, List.of(entry(3, 2, "c")), 1);
    reopen();
    assertEquals(voted, log.storedLog(CONFIGURED, 0).hardState());
    assertEquals(new LogPosition(2, 3), log.last());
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
    Directories.deleteRecursively(copy);
    Path logDirectory = Files.createDirectories(copy.resolve(DataDirectory.LOG));
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      Files.write(logDirectory.resolve(file.getKey()), file.getValue());
    }
    return copy;
  }

  /// Returns `before`, with a random subset of its sectors taken from `after`.
  private byte[] torn(byte[] before, byte[] after) {
    byte[] mixed = Arrays.copyOf(before, Math.max(before.length, after.length));
    for (int at = 0; at < after.length; at += SECTOR_BYTES) {
      if (random.nextBoolean()) {
        System.arraycopy(after, at, mixed, at, Math.min(SECTOR_BYTES, after.length - at));
      }
    }
    return mixed;
  }

  /// Returns the end offset of each record of a file, starting with the header.
  private static List<Integer> recordEnds(byte[] file) {
    List<Integer> ends = new ArrayList<>();
    ByteBuffer bytes = ByteBuffer.wrap(file);
    int at = LogFile.PAGE_BYTES;
    while (at < file.length && bytes.getLong(at) != 0) {
      at += (int) LogFile.padded(bytes.getInt(at + Long.BYTES));
      ends.add(at);
    }
    return ends;
  }

  private static byte[] zeroFrom(int offset, byte[] file) {
    return Arrays.copyOf(Arrays.copyOf(file, offset), file.length);
  }

  /// A step writes its record, and possibly an empty step after it. Before that, it may write the
  /// next file's header and then this file's seal.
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
      List<Integer> ends = recordEnds(after.get(newest));
      for (int end : ends.subList(recordEnds(disk.get(newest)).size(), ends.size())) {
        writes.add(Map.entry(newest, zeroFrom(end, after.get(newest))));
      }
      if (after.size() > disk.size()) {
        rolls++;
        String sealed = names.get(names.size() - 3);
        writes.add(1, Map.entry(sealed, after.get(sealed)));
      }
      for (Map.Entry<String, byte[]> write : writes) {
        disk.put(write.getKey(), torn(disk.get(write.getKey()), write.getValue()));
        assertContinues(copyOf(disk), List.of(before, contentOf(log)));
        disk.put(write.getKey(), write.getValue());
      }
      assertContinues(copyOf(disk), List.of(contentOf(log)));
    }
    assertTrue(rolls > 5, rolls + " new files");
  }

  /// Asserts that the log in `directory` has one of the allowed contents, and retains new appends.
  private void assertContinues(Path directory, List<List<Object>> allowed) throws IOException {
    LogEntry next;
    try (LogFiles found = LogFiles.open(directory, settings, MEMBERSHIPS)) {
      assertTrue(allowed.contains(contentOf(found)));
      assertEquals(Optional.empty(), found.quarantineDirectory());
      next = entry(found.last().index() + 1, hardState.term(), "next");
      found.append(hardState, List.of(next), 0);
    }
    LogFiles again = LogFiles.inspect(directory, MEMBERSHIPS);
    assertEquals(List.of(next), again.read(next.index(), 9, 99));
    assertEquals(0, again.lostTailTerm());
  }

  /// Appends a vote, and then a record with entries of these lengths. Returns its offset.
  private int appendLastRecord(int... lengths) throws IOException {
    hardState = new HardState(hardState.term() + 1, Optional.of(new ServerId(2)));
    log.append(hardState, List.of(), 0);
    int offset = recordEnds(files().get(FIRST)).getLast();
    int before = entries.size();
    for (int length : lengths) {
      entries.add(entry(entries.size() + 1, hardState.term(), "x".repeat(length)));
    }
    log.append(hardState, List.copyOf(entries.subList(before, entries.size())), 0);
    return offset;
  }

  private LogFiles inspectWith(byte[] first) throws IOException {
    return LogFiles.inspect(copyOf(Map.of(FIRST, first)), MEMBERSHIPS);
  }

  /// Each round appends 1,064 bytes, an odd multiple of 8, so every field eventually lands on a
  /// sector boundary.
  @Test
  void everySubsetOfSectorsIsATornRecordAtEveryAlignment() throws IOException {
    create(256 << 10);
    for (int round = 0; round < SECTOR_BYTES / Long.BYTES; round++) {
      int offset = appendLastRecord(300, 596);
      byte[] whole = files().get(FIRST);
      int end = recordEnds(whole).getLast();
      int first = offset / SECTOR_BYTES;
      int sectors = (end - 1) / SECTOR_BYTES - first + 1;
      for (int lost = 1; lost < 1 << sectors; lost++) {
        byte[] torn = Arrays.copyOfRange(whole, offset, end + SECTOR_BYTES);
        for (int at = 0; at < end - offset; at++) {
          torn[at] = (lost >> ((offset + at) / SECTOR_BYTES - first) & 1) == 0 ? torn[at] : 0;
        }
        LogTail tail = new LogTail(torn, offset, ByteBuffer.wrap(whole).getLong(offset));
        assertEquals(
            lost == (1 << sectors) - 1 ? LogTail.Kind.EMPTY : LogTail.Kind.TORN,
            tail.kind(hardState, true),
            "at %d, sectors %d".formatted(offset, lost));
      }
    }
  }

  @Test
  void aFileThatEndsInsideItsLastRecordIsTorn() throws IOException {
    create(1 << 20);
    appendLastRecord(10);
    int offset = appendLastRecord(40, 41);
    byte[] whole = files().get(FIRST);
    for (int end = offset + 1; end < recordEnds(whole).getLast(); end++) {
      byte[] written = Arrays.copyOfRange(whole, offset, end);
      LogTail tail = new LogTail(written, offset, ByteBuffer.wrap(whole).getLong(offset));
      // A record begins with a random tag, whose first bytes may be zero.
      boolean isZero = Arrays.equals(written, new byte[written.length]);
      assertEquals(
          isZero ? LogTail.Kind.EMPTY : LogTail.Kind.TORN,
          tail.kind(hardState, true),
          "ends at " + end);
    }
  }

  /// Otherwise its remains would fill the missing sectors of the next torn record.
  @Test
  void aTornRecordIsErasedAtStartup() throws IOException {
    create(12 << 10);
    int offset = appendLastRecord(3_000);
    byte[] torn = files().get(FIRST);
    Arrays.fill(torn, offset, (offset / SECTOR_BYTES + 1) * SECTOR_BYTES, (byte) 0);
    Path copy = copyOf(Map.of(FIRST, torn));
    LogFiles.open(copy, settings, MEMBERSHIPS).close();
    assertArrayEquals(zeroFrom(offset, torn), Files.readAllBytes(copy.resolve("log/" + FIRST)));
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

  // ---- corruption

  private void assertRejected(Map<String, byte[]> disk, String what) throws IOException {
    Path copy = copyOf(disk);
    assertThrows(DiskFailedException.class, () -> LogFiles.inspect(copy, MEMBERSHIPS), what);
  }

  @Test
  void everyBitFlipInTheLastRecordCountsAsCorruption() throws IOException {
    create(12 << 10);
    int offset = appendLastRecord(500, 4);
    byte[] whole = files().get(FIRST);
    long tag = ByteBuffer.wrap(whole).getLong(offset);
    int bits = Byte.SIZE * (recordEnds(whole).getLast() - offset);
    for (int bit = 0; bit < bits; bit++) {
      byte[] rest = Arrays.copyOfRange(whole, offset, offset + 2_000);
      rest[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
      assertEquals(
          LogTail.Kind.CORRUPT, new LogTail(rest, offset, tag).kind(hardState, true), "bit " + bit);
    }
  }

  @Test
  void aCorruptLastRecordIsQuarantinedAndTheLostTailIsRememberedUntilCleared() throws IOException {
    create(12 << 10);
    int offset = appendLastRecord(100);
    byte[] first = files().get(FIRST);
    first[offset + 100] ^= 1;
    Files.write(temp.resolve("log/" + FIRST), first);
    reopen();
    assertEquals(List.of(0L, 1L), List.of(log.last().index(), log.lostTailTerm()));
    assertArrayEquals(
        Arrays.copyOfRange(first, offset, recordEnds(first).getLast()),
        Files.readAllBytes(
            log.quarantineDirectory().orElseThrow().resolve(FIRST + "-at-" + offset)));
    HardState later = new HardState(2, Optional.empty());
    log.replace(new LogSummary(new LogPosition(1, 9)), later, log.cluster(), _ -> List.of());
    reopen();
    assertEquals(1, log.storedLog(CONFIGURED, 9).lostTailTerm());
    log.clearLostTail();
    reopen();
    assertEquals(0, log.lostTailTerm());
    Directories.deleteRecursively(log.quarantineDirectory().orElseThrow());
    assertEquals(Optional.empty(), log.quarantineDirectory());
  }

  @Test
  void aCorruptLastRecordLosesNoVoteAndNoMembership() throws IOException {
    create(8 << 10);
    HardState voted = new HardState(3, Optional.of(new ServerId(2)));
    for (List<LogEntry> step : List.of(List.<LogEntry>of(), List.of(entry(1, 3, "members 2")))) {
      log.append(voted, step, 0);
      byte[] whole = files().get(FIRST);
      List<Integer> ends = recordEnds(whole).reversed();
      for (int at = ends.get(1); at < ends.getFirst(); at++) {
        byte[] corrupt = whole.clone();
        corrupt[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        assertEquals(contentOf(log), contentOf(inspectWith(corrupt)), "byte " + at);
      }
    }
  }

  /// The server may act on the vote after startup, without saving it again.
  @Test
  void aVoteThatIsOnlyInTheLastRecordIsWrittenAgainAtStartup() throws IOException {
    create(8 << 10);
    log.append(new HardState(3, Optional.of(new ServerId(2))), List.of(), 0);
    byte[] whole = files().get(FIRST);
    Path copy = copyOf(Map.of(FIRST, zeroFrom(recordEnds(whole).get(1), whole)));
    LogFiles.open(copy, settings, MEMBERSHIPS).close();
    assertArrayEquals(whole, Files.readAllBytes(copy.resolve("log/" + FIRST)));
  }

  @Test
  void aStrayBitAfterTheLastRecordIsNotARecord() throws IOException {
    create(8 << 10);
    appendLastRecord(10);
    byte[] first = files().get(FIRST);
    first[recordEnds(first).getLast() + 3] = 4;
    first[20] = 1;
    assertEquals(contentOf(log), contentOf(inspectWith(first)));
  }

  /// Version 1.0.0 wrote short records over a long torn one, and left the rest of it.
  @Test
  void garbageAfterTheLastRecordIsCorruptionUnlessVersion1CreatedTheFile() throws IOException {
    create(8 << 10);
    appendLastRecord(10);
    byte[] first = files().get(FIRST);
    int end = recordEnds(first).getLast();
    Arrays.fill(first, end, end + 2 * SECTOR_BYTES, (byte) 'x');
    assertEquals(1, inspectWith(first).lostTailTerm());
    ByteBuffer head = ByteBuffer.wrap(first).slice(LogFile.PAGE_BYTES, LogFile.PAGE_BYTES);
    ByteBuffer content = head.slice(LogFile.FRAME_BYTES, head.getInt(Long.BYTES));
    content.put(content.limit() - 1, (byte) 0);
    head.putInt(LogFile.FRAME_BYTES - Integer.BYTES, LogFile.crc(head.getLong(0), content));
    assertEquals(contentOf(log), contentOf(inspectWith(first)));
  }

  @Test
  void aMissingFileOrCorruptionWithinTheNewestFileIsRejected() throws IOException {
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
      assertRejected(disk, name + " is missing");
    }
    Map<String, byte[]> disk = files();
    disk.get(newest)[LogFile.PAGE_BYTES + 30]++;
    assertRejected(disk, "the header");
    disk = files();
    disk.get(newest)[new String(disk.get(newest), StandardCharsets.ISO_8859_1).indexOf("a vote")]++;
    assertRejected(disk, "a record before another");
    disk = files();
    disk.put(newest, Arrays.copyOf(disk.get(newest), LogFile.PAGE_BYTES + 1_500));
    assertRejected(disk, "the end of the newest file");
    assertRejected(Map.of(), "all files");
  }

  /// Corrupts the seal, the header or a step of an older file, or a step of the newest file, which
  /// has no seal.
  @ParameterizedTest
  @CsvSource({"2, 20", "2, 4126", "2, -9", "4, -9"})
  void aCorruptFileIsDroppedWithAllEarlierFiles(int number, int at) throws IOException {
    create(8 << 10);
    while (files().size() < 5) {
      step();
    }
    committed = entries.size();
    log.append(hardState, List.of(), committed);
    String name = "000000000" + number;
    byte[] file = files().get(name);
    file[at > 0 ? at : recordEnds(file).getLast() + at]++;
    Files.write(temp.resolve("log/" + name), file);
    assertEquals(OptionalLong.empty(), log.corruptUpTo());
    assertThrows(DiskFailedException.class, log::verify);
    assertTrue(log.compact(log.corruptUpTo().orElseThrow(), 0, () -> {}).isPresent());
    assertEquals(OptionalLong.empty(), log.corruptUpTo());
    assertFalse(files().containsKey(name));
    assertTrue(Files.exists(log.quarantineDirectory().orElseThrow().resolve(name)));
    step();
    reopen();
    log.verify();
    assertEqualsTheModel();
  }

  // ---- rules

  @Test
  void gapsDecreasingTermsAndReplacedCommittedEntriesBreakAnInvariant() throws IOException {
    create(8 << 10);
    log.append(hardState, List.of(entry(1, 2, "a"), entry(2, 2, "b")), 1);
    for (LogEntry wrong : List.of(entry(4, 2, "gap"), entry(3, 1, "older"), entry(1, 3, "other"))) {
      assertThrows(Check.InvariantException.class, () -> log.append(hardState, List.of(wrong), 1));
    }
    assertThrows(Check.InvariantException.class, () -> log.append(hardState, List.of(), 3));
  }

  @Test
  void filesAreDeletedOnlyAfterTheDatabaseIsSyncedAndTheClusterIsRecorded() throws IOException {
    create(1 << 20);
    for (int index = 1; index <= 3; index++) {
      log.append(hardState, List.of(entry(index, 1, "of a quiet day")), index);
      now = now.plus(Duration.ofDays(1));
    }
    LogFiles.Cluster cluster = new LogFiles.Cluster("id", "salt");
    log.setCluster(cluster);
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
  void oldFilesAreDeletedEvenIfTheNextFileCannotBeCreated() throws IOException {
    create(1 << 20);
    for (int index = 1; index <= 3; index++) {
      log.append(hardState, List.of(entry(index, 1, "of a quiet day")), index);
      now = now.plus(Duration.ofDays(1));
    }
    Path next = temp.resolve("log/0000000004");
    Path renamed = Files.move(next, temp.resolve("renamed"));
    Files.createDirectory(next);
    List<LogEntry> fourth = List.of(entry(4, 1, "on a full disk"));
    assertThrows(DiskFailedException.class, () -> log.append(hardState, fourth, 4));
    assertEquals(Optional.of(new LogPosition(1, 2)), log.compact(2, 0, () -> {}));
    Files.delete(next);
    Files.move(renamed, next);
    log.append(hardState, fourth, 4);
    reopen();
    assertEquals(fourth, log.read(4, 1, Long.MAX_VALUE));
  }
}
