package holdfast.storage.log;

import holdfast.replication.log.Membership.MembershipReader;
import holdfast.storage.log.RedoLog.RedoFile;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.Sqlite;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Recovery after a crash: applies the records of the redo log that the database lacks.
public final class RedoRecovery {
  private static final Logger log = LoggerFactory.getLogger(RedoRecovery.class);

  private RedoRecovery() {}

  /// Writes the missing steps to the database in one synced transaction. Afterwards the redo log is
  /// not in use.
  ///
  /// @param main must sync its commits
  /// @throws DiskFailedException if records that were once on disk are missing or damaged
  public static void run(DataDirectory data, Sqlite main, MembershipReader memberships)
      throws IOException {
    List<RedoRecord> lacking = lacking(data.directory(), main);
    // Runs even without missing records: its commit makes earlier commits durable before the redo
    // log is overwritten.
    main.run("BEGIN IMMEDIATE");
    if (!lacking.isEmpty()) {
      long appliedIndex = main.number("SELECT applied_index FROM state");
      ServerLog serverLog = new ServerLog(new LogTable(main, memberships, appliedIndex));
      for (RedoRecord record : lacking) {
        serverLog.begin();
        record.hardState().ifPresent(serverLog::saveHardState);
        if (!record.entries().isEmpty()) {
          serverLog.append(record.entries(), appliedIndex);
        }
      }
      serverLog.writeRows(appliedIndex);
      log.info(
          "unclean shutdown: recovered {} steps from the redo log, up to {}",
          lacking.size(),
          serverLog.last());
      main.prepare("UPDATE redo SET sequence = ?").with(lacking.getLast().sequence()).update();
    } else if (main.number("SELECT written FROM redo") > 0) {
      log.info("unclean shutdown: the database is complete, there was nothing to recover");
    }
    main.run("UPDATE redo SET written = 0");
    main.run("COMMIT");
  }

  /// The records that the database of `directory` lacks, in order. Changes nothing.
  ///
  /// @param main that database; it may be of an older version
  /// @throws DiskFailedException as above
  public static List<RedoRecord> lacking(Path directory, Sqlite main) throws IOException {
    boolean known =
        main.number("SELECT count(*) FROM sqlite_master WHERE name = 'redo' AND type = 'table'")
            > 0;
    long written = known ? main.number("SELECT written FROM redo") : 0;
    if (written == 0) {
      return List.of();
    }
    long sequence = main.number("SELECT sequence FROM redo");
    List<RedoRecord> records = new ArrayList<>();
    long last = 0;
    List<Path> files = RedoLog.files(directory);
    for (Path path : files) {
      Optional<RedoFile> file = RedoFile.read(path);
      if (file.isEmpty() && path.equals(files.getFirst())) {
        throw new DiskFailedException(path, "the file is empty");
      }
      if (file.isPresent()) {
        if (file.get().beyondDamage() > sequence) {
          throw new DiskFailedException(
              path,
              "record %d is intact, but an earlier one is damaged"
                  .formatted(file.get().beyondDamage()));
        }
        records.addAll(file.get().records());
        last = Math.max(last, Math.max(file.get().lastSequence(), file.get().beyondDamage()));
      }
    }
    if (last < written) {
      throw new DiskFailedException(
          files.getFirst(),
          "the redo log ends at record %d, but %d was written".formatted(last, written));
    }
    records.removeIf(record -> record.sequence() <= sequence);
    records.sort(Comparator.comparingLong(RedoRecord::sequence));
    long expected = sequence + 1;
    for (RedoRecord record : records) {
      if (record.sequence() != expected) {
        throw new DiskFailedException(
            main.file(),
            "the database ends at record %d of the redo log, which continues with %d"
                .formatted(expected - 1, record.sequence()));
      }
      expected++;
    }
    if (expected <= last) {
      throw new DiskFailedException(
          main.file(),
          "the database ends at record %d of the redo log, which continued to %d"
              .formatted(expected - 1, last));
    }
    return records;
  }
}
