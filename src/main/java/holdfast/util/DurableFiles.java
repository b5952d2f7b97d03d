package holdfast.util;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.UUID;

/// Writes files so that they survive a crash or a power failure.
public final class DurableFiles {
  private DurableFiles() {}

  /// Fsyncs a file, or the creation, renaming and deletion of the files in a directory.
  ///
  /// No database connection may have the file open: a process loses its locks on a file when it
  /// closes any descriptor of that file (POSIX).
  public static void sync(Path path, OpenOption... options) throws IOException {
    try (FileChannel channel = FileChannel.open(path, options)) {
      channel.force(true);
    }
  }

  /// Creates or replaces `file` atomically and durably. Only the current user can access the new
  /// file. If `file` is a symbolic link, the link itself is replaced.
  public static void replace(Path file, byte[] content) throws IOException {
    try (Draft draft = new Draft(file)) {
      draft.write(content);
      draft.commit();
    }
  }

  /// A temporary file that will replace another, for callers that must validate it or change its
  /// owner first. Closing deletes it, unless it was committed.
  ///
  /// Root may use it in another user's directory: its name is unpredictable, and no step follows a
  /// link in its place.
  public static final class Draft implements AutoCloseable {
    private final Path target;
    private final Path path;

    /// Chooses a name next to `target`. The file does not exist yet.
    public Draft(Path target) {
      this.target = target;
      path = target.resolveSibling(target.getFileName() + "." + UUID.randomUUID() + ".new");
    }

    public Path path() {
      return path;
    }

    /// Creates the file, accessible only to the current user.
    public void write(byte[] content) throws IOException {
      try (OutputStream out = OwnerOnly.newFile(path)) {
        out.write(content);
      }
    }

    /// Replaces the target with this file, atomically and durably.
    public void commit() throws IOException {
      sync(path, LinkOption.NOFOLLOW_LINKS);
      Files.move(path, target, StandardCopyOption.ATOMIC_MOVE);
      sync(target.toAbsolutePath().getParent());
    }

    @Override
    public void close() throws IOException {
      Files.deleteIfExists(path);
    }
  }
}
