package holdfast.operate;

import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.client.DirectClient;
import holdfast.storage.snapshot.BackupFile;
import holdfast.storage.snapshot.StateFile;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongConsumer;

/// Copies a running server's database, part by part, into a file here: the server needs no room for
/// it.
public final class BackupFetch {
  /// How long a server may take for a part, which may have to wait for a check.
  private static final Duration PART_MAX = Duration.ofMinutes(2);

  private static final int PERCENT = 100;

  private BackupFetch() {}

  /// Copies the database to `target`, which must not exist.
  ///
  /// @param progress receives the percentage
  public static StateFile run(DirectClient link, Path target, LongConsumer progress)
      throws IOException, StoreException {
    if (Files.exists(target)) {
      throw new IOException(target + " already exists: choose another name");
    }
    return BackupFile.<IOException>write(
        target.resolveSibling(target.getFileName() + ".part"),
        target,
        reached -> part(link, Optional.of(reached).filter(text -> !text.isEmpty())).part(),
        (bytes, total) -> progress.accept(Math.min(PERCENT, PERCENT * bytes / Math.max(1, total))));
  }

  private static OkPayload.BackupPart part(DirectClient link, Optional<String> after)
      throws IOException {
    return link.ask(
        new ServerAdmin.BackupDatabase(RequestHeader.PLAIN, after),
        OkPayload.BackupPart.class,
        PART_MAX);
  }
}
