package holdfast.storage.sqlite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The files next to a database that record what is known about its corruption across restarts.
///
/// | marker | set when | effect | deleted when |
/// |---|---|---|---|
/// | `UNREADABLE` | a read fails | startup rebuilds or replaces the database | that is done |
/// | `SUSPECTED` | an index is faulty | startup checks the whole database | that is done |
/// | `REINDEX` | peers confirm the rows | startup rebuilds the indexes | that is done |
/// | `MIXED` | pages differ in age ([WalCheck]) | startup replaces the database | that is done |
/// | `REPLAYING` | the database is replaced | no client is served | the log is applied |
/// | `UNTRUSTED` | a scrub rejects the rows | a snapshot is needed | they are replaced or accepted |
/// | `UNCONFIRMED` | a snapshot is installed | the old database is kept | peers confirm the rows |
///
/// `DatabaseFile` acts on the first five. `DatabaseTrust` describes the last two, which exclude the
/// server from checksum voting. `UNREADABLE` and `UNTRUSTED` contain the reason, and the others are
/// empty. A caller that needs a change to be durable fsyncs the directory.
public enum CorruptionMarker {
  UNREADABLE("%s-damaged"),
  SUSPECTED("%s-suspected"),
  REINDEX("%s-reindex"),
  MIXED("%s-mixed"),
  REPLAYING("%s-replaying"),
  UNTRUSTED("%s-untrusted"),
  UNCONFIRMED("snapshot.unverified");

  /// `%s` is the database's name, so that an operator who moves `holdfast.db*` moves the marker
  /// too.
  private final String namePattern;

  CorruptionMarker(String namePattern) {
    this.namePattern = namePattern;
  }

  /// Returns the path of this marker for `database`.
  public Path file(Path database) {
    return database.resolveSibling(namePattern.formatted(database.getFileName()));
  }

  public boolean exists(Path database) {
    return Files.exists(file(database));
  }

  /// Creates an empty marker, unless it exists.
  public void create(Path database) throws IOException {
    DataDirectory.create(file(database));
  }

  /// Deletes the marker. Returns whether it existed.
  public boolean delete(Path database) throws IOException {
    return Files.deleteIfExists(file(database));
  }
}
