package holdfast.storage.log;

import static holdfast.storage.StoreFixture.MEMBERSHIPS;
import static holdfast.storage.StoreFixture.entry;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.replication.log.HardState;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.storage.StoreFixture;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Startup with a corrupt log. File N contains entry N, and the first entry is the membership.
final class LogRepairTest {
  private static final LogFiles.Settings SETTINGS =
      new LogFiles.Settings(0, InstantSource.system(), false);
  private static final LogFiles.Cluster CLUSTER = new LogFiles.Cluster("id", "salt");
  private static final HardState VOTED = new HardState(2, Optional.of(new ServerId(3)));

  @TempDir Path temp;

  private String key;

  /// Writes five entries, of which the last has `lastTerm` and the others term 1.
  private void write(long committed, long lastTerm) throws IOException {
    LogFiles.create(temp, SETTINGS, CLUSTER, 0, LogPosition.NONE);
    try (LogFiles log = LogFiles.open(temp, SETTINGS, MEMBERSHIPS)) {
      key = log.memberKey();
      for (int index = 1; index <= 5; index++) {
        String text = index == 1 ? "members 3" : "an entry";
        log.append(
            VOTED,
            List.of(entry(index, index == 5 ? lastTerm : 1, text)),
            Math.min(committed, index - 1));
      }
    }
  }

  private Path file(int number) {
    return temp.resolve("log/000000000" + number);
  }

  private void corruptEntry(int number) throws IOException {
    String content = Files.readString(file(number), StandardCharsets.ISO_8859_1);
    Files.writeString(
        file(number), content.replace("an entry", "an entrz"), StandardCharsets.ISO_8859_1);
  }

  /// Opens the log twice. The second time must change nothing, and identity, vote and membership
  /// must survive.
  private StoredLog start(LogPosition applied) throws IOException {
    StoredLog stored = startOnce(applied);
    assertEquals(stored, startOnce(applied));
    assertEquals(VOTED, stored.hardState());
    assertEquals(List.of(1L), stored.memberships().stream().map(Membership::index).toList());
    return stored;
  }

  private StoredLog startOnce(LogPosition applied) throws IOException {
    try (LogFiles log =
        LogRepair.open(
            temp, SETTINGS, MEMBERSHIPS, new LogRepair.Applied(CLUSTER, applied), false)) {
      assertEquals(key, log.memberKey());
      log.verify();
      return log.storedLog(StoreFixture.membership(0, 1), applied.index());
    }
  }

  private List<String> quarantined() throws IOException {
    try (Stream<Path> files = Files.list(temp.resolve("log-damaged"))) {
      return files
          .map(file -> file.getFileName().toString().replaceFirst("^0+", ""))
          .sorted()
          .toList();
    }
  }

  /// @param start the index before the first entry
  private static void assertLog(
      long start, long last, boolean hasState, long lostTailTerm, StoredLog stored) {
    assertEquals(
        List.of(start, last, hasState, lostTailTerm),
        List.of(
            stored.compacted().index(),
            stored.last().index(),
            stored.hasState(),
            stored.lostTailTerm()));
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void theLogContinuesAfterADatabaseThatHasAppliedTheCorruptLastRecord(long term)
      throws IOException {
    write(4, term);
    corruptEntry(5);
    StoredLog stored = start(new LogPosition(term, 5));
    assertLog(5, 5, true, 2, stored);
    assertEquals(term, stored.last().term());
  }

  @ParameterizedTest
  @ValueSource(strings = {"one bit of the seal", "all zeros", "all noise"})
  void aFileWithoutItsSealIsDroppedIfTheDatabaseHasItsEntries(String corruption)
      throws IOException {
    write(4, 1);
    byte[] bytes = Files.readAllBytes(file(2));
    switch (corruption) {
      case "all zeros" -> bytes = new byte[bytes.length];
      case "all noise" -> bytes = "x".repeat(bytes.length).getBytes(StandardCharsets.UTF_8);
      default -> bytes[20] ^= 1;
    }
    Files.write(file(2), bytes);
    assertLog(2, 5, true, 0, start(new LogPosition(1, 4)));
    assertEquals(List.of("2"), quarantined());
  }

  @Test
  void committedEntriesThatTheDatabaseLacksAreQuarantinedAndASnapshotIsNeeded() throws IOException {
    write(4, 1);
    corruptEntry(3);
    assertLog(3, 5, false, 0, start(LogPosition.NONE));
    assertEquals(List.of("1", "2", "3"), quarantined());
  }

  @Test
  void corruptionOfPossiblyUncommittedEntriesIsRecordedAsALostTail() throws IOException {
    write(2, 1);
    corruptEntry(4);
    assertLog(2, 2, true, 2, start(new LogPosition(1, 2)));
    assertEquals(List.of("3", "4", "5"), quarantined());
  }
}
