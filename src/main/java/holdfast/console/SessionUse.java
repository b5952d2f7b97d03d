package holdfast.console;

import holdfast.util.OwnerOnly;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ThreadLocalRandom;

/// A running console's claim on a saved session. Each console locks a random byte of an empty file,
/// so its claim ends with its process.
final class SessionUse implements AutoCloseable {
  private final FileChannel channel;
  private final long position = ThreadLocalRandom.current().nextLong(1, Integer.MAX_VALUE);

  SessionUse(Path file) throws IOException {
    OwnerOnly.createFile(file);
    channel = FileChannel.open(file, StandardOpenOption.WRITE);
    try {
      var _ = channel.lock(position, 1, false);
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  /// Returns true if another console uses the session, too.
  boolean isShared() {
    return isLocked(0, position) || isLocked(position + 1, Integer.MAX_VALUE);
  }

  private boolean isLocked(long from, long size) {
    try (FileLock lock = channel.tryLock(from, size, false)) {
      return lock == null;
    } catch (OverlappingFileLockException e) {
      return true;
    } catch (IOException e) {
      return false; // In doubt, `/logout` must revoke the token.
    }
  }

  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException e) {
      // The claim ends with the process.
    }
  }
}
