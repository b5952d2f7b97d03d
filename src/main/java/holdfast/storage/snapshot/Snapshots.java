package holdfast.storage.snapshot;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.SnapshotPart;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.log.LogFiles;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.SpareSpace;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// The [SnapshotStore] of a data directory.
public final class Snapshots implements SnapshotStore {
  final SpareSpace space; // tests replace how it is measured
  long tableBytes = PART_BYTES; // tests lower it

  private final DataDirectory data;
  private final SnapshotFiles files;
  private final LogFiles log;
  private final ConversationIndex index;

  /// The open sources.
  private final Set<SnapshotSource> sources = ConcurrentHashMap.newKeySet();

  /// The incoming snapshot, which is opened on first use.
  private Optional<SnapshotBuilder> incoming = Optional.empty();

  public Snapshots(DataDirectory data, SpareSpace space, LogFiles log, ConversationIndex index) {
    this.data = data;
    this.space = space;
    this.files = new SnapshotFiles(data);
    this.log = log;
    this.index = index;
  }

  /// Deletes the previous process's leftover snapshot files. Must run before anything is written to
  /// the directory, because they may have filled the disk.
  public static void cleanUp(DataDirectory data, SpareSpace space) throws IOException {
    SnapshotFiles.cleanUp(data, space);
  }

  // ---- sending

  @Override
  public Source source(long term, boolean withLog) {
    SnapshotSource source =
        new SnapshotSource(data, space, log, index, term, withLog, tableBytes, sources::remove);
    sources.add(source);
    return source;
  }

  /// Copies the state to `target`, a new file.
  public void copyTo(Path target) throws IOException, StoreException {
    try (Source source = source(0, false);
        SnapshotBuilder copy = new SnapshotBuilder(target, space)) {
      while (!copy.add(source.next(copy.reached(), true).orElseThrow())) {}
      copy.finish();
    }
  }

  // ---- receiving

  private SnapshotBuilder incoming() throws IOException {
    if (incoming.isEmpty()) {
      incoming = Optional.of(new SnapshotBuilder(files.incoming(), space));
    }
    return incoming.get();
  }

  @Override
  public String reached() throws IOException {
    return incoming().reached();
  }

  @Override
  public boolean add(SnapshotPart part) throws IOException, StoreException {
    return incoming().add(part);
  }

  @Override
  public LogPosition prepare(Optional<String> clusterId) throws IOException, StoreException {
    Sqlite copy = incoming().database();
    Schema.MAIN.upgrade(copy, files.incoming());
    SnapshotState state = SnapshotState.of(copy);
    if (clusterId.isPresent() && !clusterId.get().equals(state.clusterId())) {
      throw StoreException.rejected("the snapshot is from another cluster: " + state.clusterId());
    }
    Optional<LogPosition> _ = SnapshotInstall.checkUsable(log, SnapshotInstall.summaryOf(copy));
    space.require(
        "the log of an incoming snapshot",
        copy.number("SELECT coalesce(sum(length(command)), 0) FROM copied_log"));
    ConversationIndex.build(
        copy,
        () -> {
          space.require("the index of an incoming snapshot", 0);
          space.limit(copy);
        });
    return state.position();
  }

  @Override
  public void installAtNextStart() throws IOException {
    incoming().finish();
    files.markReady();
  }

  @Override
  public void drop() throws IOException {
    incoming().drop();
  }

  @Override
  public void pause() {
    incoming.ifPresent(SnapshotBuilder::close);
    incoming = Optional.empty();
  }

  @Override
  public void releaseSpace() throws IOException {
    if (space.bytes() >= 0) {
      return;
    }
    sources.forEach(SnapshotSource::releaseSpace);
    try {
      space.require("an incoming snapshot", 0);
    } catch (DiskFullException e) {
      if (Files.exists(files.incoming())) {
        drop();
        throw e;
      }
    }
  }
}
