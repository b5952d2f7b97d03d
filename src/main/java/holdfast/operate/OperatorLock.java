package holdfast.operate;

import holdfast.util.FileOwner;
import holdfast.util.OwnerOnly;
import holdfast.util.RootSafe;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// Prevents two commands like `up` or `restore` from using a data directory at the same time.
/// Without this lock, two concurrent `up` commands could both start the same server. One of the two
/// processes would exit, and the pid file might name that process instead of the running server.
public final class OperatorLock implements Closeable {
  private final FileChannel channel;

  private OperatorLock(FileChannel channel) {
    this.channel = channel;
  }

  /// Takes the lock.
  ///
  /// @throws IOException if another process holds it
  public static OperatorLock take(Path dataDir) throws IOException {
    OwnerOnly.createDirectories(dataDir);
    Path file = dataDir.resolve("operator.lock");
    if (Files.isSymbolicLink(file)) {
      file = RootSafe.resolve(file);
    }
    FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
    FileOwner.inherit(file);
    if (isTaken(channel)) {
      channel.close();
      throw new IOException("another command is using " + dataDir + ": wait for it to finish");
    }
    return new OperatorLock(channel);
  }

  private static boolean isTaken(FileChannel channel) throws IOException {
    try {
      FileLock lock = channel.tryLock();
      return lock == null;
    } catch (OverlappingFileLockException e) {
      return true;
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
