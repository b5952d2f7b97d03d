package holdfast.util;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/// File operations that root can perform in a directory of another user. That user can replace any
/// file with a symbolic link at any time, to make root read or overwrite the link's target. So a
/// path is resolved once, with [#resolve], and no later step follows a link in place of the file.
public final class RootSafe {
  private static final String ROOT = "root";

  /// The maximum number of symbolic links that are followed in one path. Linux has the same limit.
  private static final int LINKS_MAX = 40;

  private RootSafe() {}

  public static boolean isRoot() {
    return System.getProperty("user.name").equals(ROOT);
  }

  /// Returns the real path of `file`. The file need not exist.
  ///
  /// @throws IOException if this process runs as root and the path contains a symbolic link owned
  ///   by another user. Such a link is allowed only if it leads to a file of that same user, in a
  ///   directory that passes [#isFixedDirectoryOf]
  public static Path resolve(Path file) throws IOException {
    Path absolute = file.toAbsolutePath();
    if (!isRoot()) {
      return Files.exists(file) ? file.toRealPath() : absolute;
    }
    Map<Path, String> linkOwners = new LinkedHashMap<>();
    Deque<Path> names = new ArrayDeque<>();
    absolute.forEach(names::add);
    Path real = absolute.getRoot();
    int links = 0;
    while (!names.isEmpty()) {
      Path next = real.resolve(names.remove()).normalize();
      if (!Files.isSymbolicLink(next)) {
        real = next;
        continue;
      }
      if (++links > LINKS_MAX) {
        throw new IOException(file + " leads through too many symbolic links");
      }
      PosixFileAttributes link = attributes(next);
      if (!link.isSymbolicLink()) {
        throw new IOException(next + " was replaced while this command was running");
      }
      linkOwners.put(next, link.owner().getName());
      Path target = Files.readSymbolicLink(next);
      for (int i = target.getNameCount() - 1; i >= 0; i--) {
        names.addFirst(target.getName(i));
      }
      real = target.isAbsolute() ? target.getRoot() : real;
    }
    for (Map.Entry<Path, String> link : linkOwners.entrySet()) {
      String user = link.getValue();
      if (!user.equals(ROOT) && !isFileOf(user, real)) {
        throw new IOException(
            "root does not follow the symbolic link %s to %s, because the link belongs to %s: remove the link, or run this command as %3$s"
                .formatted(link.getKey(), real, user));
      }
    }
    return real;
  }

  private static boolean isFileOf(String user, Path real) throws IOException {
    return Files.isRegularFile(real, LinkOption.NOFOLLOW_LINKS)
        && attributes(real).owner().getName().equals(user)
        && isFixedDirectoryOf(user, real.getParent());
  }

  /// Returns true if `directory` belongs to `user`, and only root can replace it or a directory
  /// above it, as with `/etc/holdfast`.
  ///
  /// @param directory a real path
  public static boolean isFixedDirectoryOf(String user, Path directory) throws IOException {
    if (!Files.isDirectory(directory) || directory.getParent() == null) {
      return false;
    }
    // Check from the root directory downwards, so that no check relies on a parent directory that
    // another user could still replace.
    Path above = directory.getRoot();
    for (Path name : directory) {
      if (!isDirectoryOf(ROOT, above)) {
        return false;
      }
      above = above.resolve(name);
    }
    Set<PosixFilePermission> permissions = attributes(directory.getParent()).permissions();
    return !permissions.contains(PosixFilePermission.GROUP_WRITE)
        && !permissions.contains(PosixFilePermission.OTHERS_WRITE)
        && isDirectoryOf(user, directory);
  }

  private static boolean isDirectoryOf(String user, Path path) throws IOException {
    PosixFileAttributes attributes = attributes(path);
    return attributes.isDirectory() && attributes.owner().getName().equals(user);
  }

  /// Creates `file` with the given content, and with the owner, group and permissions of `model`.
  /// If `model` does not exist, only the current user can access the file.
  ///
  /// @param model a result of [#resolve]
  public static void createLike(Path model, Path file, byte[] content) throws IOException {
    boolean hasModel = Files.exists(model, LinkOption.NOFOLLOW_LINKS);
    if (hasModel && !isRoot()) {
      Files.copy(model, file, StandardCopyOption.COPY_ATTRIBUTES);
      Files.write(file, content);
      return;
    }
    try (OutputStream out = OwnerOnly.newFile(file)) {
      out.write(content);
    }
    if (hasModel) {
      copyAttributes(regularFile(model), file);
    }
  }

  /// Copies `source` to `copy`, with its owner, group and permissions. An existing `copy` is
  /// replaced, even if it is a link.
  ///
  /// @throws IOException if [#resolve] rejects `source`
  public static void copy(Path source, Path copy) throws IOException {
    if (!isRoot()) {
      Files.copy(
          source, copy, StandardCopyOption.COPY_ATTRIBUTES, StandardCopyOption.REPLACE_EXISTING);
      return;
    }
    Path real = resolve(source);
    PosixFileAttributes attributes = regularFile(real);
    Files.deleteIfExists(copy);
    try (InputStream in = Files.newInputStream(real, LinkOption.NOFOLLOW_LINKS);
        OutputStream out = OwnerOnly.newFile(copy)) {
      in.transferTo(out);
    }
    copyAttributes(attributes, copy);
  }

  private static PosixFileAttributes regularFile(Path file) throws IOException {
    PosixFileAttributes attributes = attributes(file);
    if (!attributes.isRegularFile()) {
      throw new IOException(file + " is not a regular file");
    }
    return attributes;
  }

  private static void copyAttributes(PosixFileAttributes wanted, Path file) throws IOException {
    PosixFileAttributeView view =
        Files.getFileAttributeView(file, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    view.setPermissions(wanted.permissions());
    view.setGroup(wanted.group());
    view.setOwner(wanted.owner());
  }

  private static PosixFileAttributes attributes(Path path) throws IOException {
    return Files.readAttributes(path, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
  }
}
