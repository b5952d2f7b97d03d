package holdfast.storage;

import static java.util.function.Predicate.not;

import holdfast.storage.snapshot.SnapshotInstall;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.PageChecksums;
import holdfast.storage.sqlite.PageStamp;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Schema.Definition;
import holdfast.storage.sqlite.SpareSpace;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Adds page checksums to `holdfast.db` at startup, if it has none or another program has outdated
/// them. The rows are copied to a new file, which replaces the database with one rename. If that is
/// not possible, the server uses the database as it is, and tries again at its next start.
final class PageConversion {
  /// The name of the new file until it is complete.
  static final String DRAFT = "converting.db";

  private static final int CACHE_KIB = 8 * 1024;
  private static final Logger log = LoggerFactory.getLogger(PageConversion.class);

  private PageConversion() {}

  /// Converts the database if necessary. Returns why it still has no checksums, or empty if it has
  /// them. No connection may be open.
  static Optional<String> run(DataDirectory data, SpareSpace space) throws IOException {
    try (Sqlite main = Sqlite.open(data.main(), CACHE_KIB, "synchronous=FULL")) {
      if (main.hasChecksums()) {
        return Optional.empty();
      }
      Optional<String> failure = PageChecksums.failure(data.main());
      if (failure.isPresent()) {
        // Write page 1, which marks any checksums from another platform as outdated.
        main.run("PRAGMA user_version=" + Schema.versionOf(main));
        return Optional.of("they do not work on this platform (%s)".formatted(failure.get()));
      }
    }
    Path draft = data.file(DRAFT);
    long startNanos = System.nanoTime();
    try {
      write(data.main(), draft, space);
    } catch (IOException | StoreException | DiskFullException | DiskFailedException e) {
      DataDirectory.delete(draft);
      return Optional.of(e.getMessage());
    }
    Files.move(draft, data.main(), StandardCopyOption.ATOMIC_MOVE);
    data.sync();
    log.info(
        "{}: added page checksums in {} ms",
        data.main(),
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
    return Optional.empty();
  }

  /// Writes the copy. It is on disk when this returns, and `source` has no companion files.
  private static void write(Path source, Path draft, SpareSpace space)
      throws IOException, StoreException {
    space.require("a copy of the database", Files.size(source));
    log.info("{}: adding page checksums to {} MiB", source, Files.size(source) >> 20);
    int version;
    List<Definition> definitions;
    try (Sqlite old = Sqlite.openQueryOnly(source, CACHE_KIB)) {
      // A malformed page can hide rows from the copy.
      old.checkPages();
      version = Schema.versionOf(old);
      definitions = Schema.definitions(old);
    }
    SnapshotInstall.awaitUnused(source);
    PageStamp.createDatabase(draft);
    try (Sqlite copy = Sqlite.open(draft, CACHE_KIB, "journal_mode=MEMORY", "synchronous=OFF")) {
      space.limit(copy);
      // VACUUM INTO would move the root pages, on which `CorruptDatabase` relies.
      Schema.MAIN.createAs(copy, version);
      copyRows(source, definitions, copy);
      copy.run("PRAGMA main.journal_mode=WAL");
    }
    DurableFiles.sync(draft);
    SnapshotInstall.awaitUnused(source);
  }

  /// Copies all tables. Also keeps what is not part of the schema, such as an operator's views.
  private static void copyRows(Path source, List<Definition> definitions, Sqlite copy) {
    List<String> known = Schema.definitions(copy).stream().map(Definition::name).toList();
    List<Definition> all =
        definitions.stream().filter(one -> !one.name().startsWith("sqlite_")).toList();
    List<Definition> extra = all.stream().filter(one -> !known.contains(one.name())).toList();
    extra.stream().filter(Definition::isTable).forEach(table -> copy.run(table.sql()));
    copy.attachUnverified(source, "old");
    for (Definition table : all.stream().filter(Definition::isTable).toList()) {
      String name = table.name().replace("\"", "\"\"");
      // The schema comes with a row in `merge_point`.
      copy.run("DELETE FROM main.\"%s\"".formatted(name));
      copy.run("INSERT INTO main.\"%1$s\" SELECT * FROM old.\"%1$s\"".formatted(name));
    }
    copy.run("DETACH old");
    extra.stream().filter(not(Definition::isTable)).forEach(other -> copy.run(other.sql()));
  }
}
