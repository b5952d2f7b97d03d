package holdfast.storage.log;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.RollbackState;
import holdfast.replication.log.ServerId;
import holdfast.storage.sqlite.DiskMonitor;
import holdfast.util.DurableFiles;
import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The file `positions` in the data directory. It holds the log positions that the other members
/// were seen to have, and this server's own [RollbackState].
///
/// The file has a fixed size and is overwritten in place, so an update needs no free space. Its
/// checksum also covers the member key. A file that is corrupt, or belongs to another log, counts
/// as empty: the other servers report its content again. Owned by the replica thread.
public final class PositionsFile {
  private static final String NAME = "positions";

  /// A checksum, the rollback's term and flag, a count, and 18 bytes for each of up to 64 members.
  private static final int BYTES = 2_048;

  private static final Logger log = LoggerFactory.getLogger(PositionsFile.class);

  private final Path file;
  private final String memberKey;
  private RollbackState rollback = RollbackState.NONE;
  private Map<ServerId, LogPosition> seen = Map.of();

  /// Reads the file in `directory`, if it exists. Changes nothing.
  public PositionsFile(Path directory, String memberKey) throws IOException {
    this.file = directory.resolve(NAME);
    this.memberKey = memberKey;
    if (Files.exists(file)) {
      try (InputStream in = Files.newInputStream(file)) {
        decode(ByteBuffer.wrap(in.readNBytes(BYTES)));
      }
    }
  }

  public RollbackState rollback() {
    return rollback;
  }

  public Map<ServerId, LogPosition> seen() {
    return seen;
  }

  /// Saves `state` durably, if it has changed. Throws as described in `Store`.
  public void saveRollback(RollbackState state) {
    if (state.equals(rollback)) {
      return;
    }
    try {
      write(state, seen);
      DurableFiles.sync(file);
      DurableFiles.sync(file.getParent());
    } catch (IOException e) {
      throw DiskMonitor.failure(file.getParent(), e);
    }
    rollback = state;
  }

  /// Saves `positions` without an fsync, if they have changed. After a failure, the next call tries
  /// again.
  public void saveSeen(Map<ServerId, LogPosition> positions) {
    if (positions.equals(seen)) {
      return;
    }
    try {
      write(rollback, positions);
      seen = Map.copyOf(positions);
    } catch (IOException e) {
      log.debug("cannot write {}: {}", file, e.getMessage());
    }
  }

  private void write(RollbackState state, Map<ServerId, LogPosition> positions) throws IOException {
    byte[] content = new byte[BYTES];
    ByteBuffer bytes = ByteBuffer.wrap(content).position(Integer.BYTES);
    bytes.putLong(state.term()).put((byte) (state.isPending() ? 1 : 0));
    bytes.put((byte) positions.size());
    new TreeMap<>(positions)
        .forEach(
            (id, at) -> bytes.putShort((short) id.value()).putLong(at.term()).putLong(at.index()));
    bytes.putInt(0, checksum(bytes));
    if (Files.notExists(file)) {
      OwnerOnly.createFile(file);
    }
    try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
      out.write(content);
    }
  }

  private void decode(ByteBuffer bytes) {
    if (bytes.limit() != BYTES || bytes.getInt() != checksum(bytes)) {
      log.info("ignoring {}: it is incomplete or corrupt, or belongs to another log", file);
      return;
    }
    rollback = new RollbackState(bytes.getLong(), bytes.get() != 0);
    Map<ServerId, LogPosition> positions = new TreeMap<>();
    for (int count = bytes.get(); count > 0; count--) {
      positions.put(
          new ServerId(bytes.getShort()), new LogPosition(bytes.getLong(), bytes.getLong()));
    }
    seen = Map.copyOf(positions);
  }

  private int checksum(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(memberKey.getBytes(StandardCharsets.UTF_8));
    crc.update(bytes.slice(Integer.BYTES, BYTES - Integer.BYTES));
    return (int) crc.getValue();
  }
}
