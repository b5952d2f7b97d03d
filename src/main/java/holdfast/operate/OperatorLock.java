package holdfast.operate;

import holdfast.replication.log.ServerId;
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
import java.util.Collection;
import java.util.Optional;
import java.util.TreeSet;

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
    FileChannel channel = open(dataDir, "operator.lock");
    if (isTaken(channel, 0, Long.MAX_VALUE)) {
      channel.close();
      throw new IOException("another command is using " + dataDir + ": wait for it to finish");
    }
    return new OperatorLock(channel);
  }

  /// Takes a supervisor's lock on `servers`, or returns empty if another supervisor has one of
  /// them. Each server has the byte at its number.
  public static Optional<OperatorLock> supervise(Path dataDir, Collection<ServerId> servers)
      throws IOException {
    FileChannel channel = open(dataDir, "supervisor.lock");
    for (ServerId id : new TreeSet<>(servers)) {
      if (isTaken(channel, id.value(), 1)) {
        channel.close();
        return Optional.empty();
      }
    }
    return Optional.of(new OperatorLock(channel));
  }

  private static FileChannel open(Path dataDir, String name) throws IOException {
    OwnerOnly.createDirectories(dataDir);
    Path file = dataDir.resolve(name);
    if (Files.isSymbolicLink(file)) {
      file = RootSafe.resolve(file);
    }
    FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
    FileOwner.inherit(file);
    return channel;
  }

  private static boolean isTaken(FileChannel channel, long position, long size) throws IOException {
    try {
      FileLock lock = channel.tryLock(position, size, false);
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
