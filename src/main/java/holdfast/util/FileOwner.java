package holdfast.util;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.Optional;
import java.util.stream.Stream;

/// Checks and adjusts file ownership. The servers and commands of one cluster may be run by
/// different users, including root.
public final class FileOwner {
  private static final String ROOT = "root";

  private FileOwner() {}

  /// Returns an error message for an I/O failure. If access was denied, the message names the
  /// file's owner and the command that fixes the ownership.
  public static String describe(IOException failure) {
    if (failure instanceof AccessDeniedException denied && denied.getFile() != null) {
      return describeDenied(Path.of(denied.getFile()).toAbsolutePath());
    }
    if (failure instanceof FileAlreadyExistsException existing) {
      return existing.getFile() + " already exists: choose another name";
    }
    if (failure instanceof NoSuchFileException missing) {
      return missing.getFile() + " or its parent directory does not exist";
    }
    boolean isPlain = failure.getClass() == IOException.class;
    return isPlain || failure instanceof FileNotFoundException
        ? failure.getMessage()
        : failure.toString();
  }

  private static String describeDenied(Path wanted) {
    Path file = wanted;
    while (!Files.exists(file) && file.getParent() != null) {
      file = file.getParent();
    }
    String user = System.getProperty("user.name");
    try {
      String owner = Files.getOwner(file).getName();
      if (owner.equals(user)) {
        return "cannot access %s, although it belongs to the current user (%s): check its permissions"
            .formatted(wanted, user);
      }
      Path tree = Files.isDirectory(file) ? file : file.getParent();
      if (Files.getOwner(tree).getName().equals(user)) {
        return "%s belongs to %s, but this process runs as %s: run chown -R %s %s"
            .formatted(file, owner, user, user, tree);
      }
      return "%s belongs to %s, but this process runs as %s: run the program as %s, or change the owner with chown -R %s %s"
          .formatted(file, owner, user, owner, user, tree);
    } catch (IOException e) {
      return wanted + " is not accessible to " + user;
    }
  }

  /// Returns the reason why the current user must not run a server in `directory`, or empty if the
  /// user may do so. There are two possible reasons: the directory contains files that the user
  /// cannot access, or the user is root and would create files that the directory's owner cannot
  /// access.
  public static Optional<String> accessProblem(Path directory) throws IOException {
    boolean exists = Files.isDirectory(directory);
    Path existing = exists ? directory : directory.toAbsolutePath().getParent();
    Optional<String> owner = ownerForRoot(existing);
    if (owner.isPresent()) {
      return Optional.of(
          "%s belongs to user %s, who could not open the files that a server running as root would create there; run the server as %2$s (sudo -u %2$s)"
              .formatted(existing, owner.get()));
    }
    if (!exists) {
      return Optional.empty();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(Files::isRegularFile)
          .filter(file -> !Files.isReadable(file) || !Files.isWritable(file))
          .findFirst()
          .map(FileOwner::describeDenied);
    }
  }

  /// If root owns `path`, transfers it and its content to the owner of the parent directory.
  public static void inherit(Path path) throws IOException {
    PosixFileAttributeView own = view(path);
    if (own == null || !own.getOwner().getName().equals(ROOT)) {
      return;
    }
    copyOwner(path.toAbsolutePath().getParent(), path);
  }

  /// Returns the owner of `directory` if this process runs as root and the owner is another user.
  public static Optional<String> ownerForRoot(Path directory) throws IOException {
    if (!System.getProperty("user.name").equals(ROOT) || !Files.isDirectory(directory)) {
      return Optional.empty();
    }
    return Optional.of(Files.getOwner(directory).getName()).filter(owner -> !owner.equals(ROOT));
  }

  /// Changes the owner and group of `target`, and of everything in it, to those of `reference`.
  /// Symbolic links in `target` are not followed.
  private static void copyOwner(Path reference, Path target) throws IOException {
    PosixFileAttributes wanted = Files.readAttributes(reference, PosixFileAttributes.class);
    try (Stream<Path> files = Files.walk(target)) {
      for (Path file : files.toList()) {
        view(file).setOwner(wanted.owner());
        view(file).setGroup(wanted.group());
      }
    }
  }

  private static PosixFileAttributeView view(Path file) {
    return Files.getFileAttributeView(
        file, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
  }
}
