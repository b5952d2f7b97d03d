package holdfast.server;

import holdfast.chat.model.ChatLimits;
import holdfast.node.log.Applier;
import holdfast.storage.SqliteStore;
import holdfast.storage.StoreSettings;
import holdfast.storage.restore.StateFile;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.MonotonicClock;
import holdfast.wire.CommandCodec;
import java.io.IOException;
import java.nio.file.Path;

/// Applies the whole log of a stopped server, including uncommitted entries. The resulting state is
/// used to bootstrap a new cluster after the old one has lost its quorum.
public final class OfflineLogReplay {
  private OfflineLogReplay() {}

  /// Applies the rest of the log in `directory`, which is a copy of a server's data directory, and
  /// writes the resulting state to `target`.
  ///
  /// @throws StoreException if the directory cannot be opened, or a log entry was written by a
  ///   newer release
  public static StateFile run(Path directory, Path target) throws IOException, StoreException {
    try (SqliteStore store =
        SqliteStore.open(
            directory, StoreSettings.defaults(), new CommandCodec(), new CommandCodec())) {
      if (!store.hasState()) {
        throw StoreException.rejected(
            "the directory with the newest log has a corrupt database; start its server, which may repair it; or retry without that directory; or `restore` its holdfast.db");
      }
      Applier applier = new Applier(store, ChatLimits.defaults(), MonotonicClock.SYSTEM);
      applier.applyRemaining();
      if (applier.stopped().isPresent()) {
        throw StoreException.rejected(applier.stopped().get().text());
      }
      store.snapshots().copyTo(target);
      return StateFile.verified(target);
    } catch (DiskFullException | DiskFailedException e) {
      throw StoreException.disk("%s could not be read or copied".formatted(directory), e);
    }
  }
}
