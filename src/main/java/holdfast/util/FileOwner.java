package holdfast.util;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.List;
import java.util.Optional;

/// Checks and adjusts file ownership. The servers and commands of one cluster may be run by
/// different users, including root.
public final class FileOwner {
  private static final String ROOT = "root";

  /// The user that runs the servers in the package and in the image.
  private static final String SERVICE_USER = "holdfast";

  /// The package's configuration directory.
  public static final Path PACKAGED = Path.of("/etc/holdfast");

  private FileOwner() {}

  /// Returns an error message for an I/O failure. If access was denied, the message names the
  /// file's owner and a remedy.
  public static String describe(IOException failure) {
    if (failure instanceof AccessDeniedException denied && denied.getFile() != null) {
      return describeDenied(Path.of(denied.getFile()).toAbsolutePath(), currentUser());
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

  private static String currentUser() {
    return System.getProperty("user.name");
  }

  /// Explains why `user` cannot access `wanted`. It suggests a new owner only for a file that root
  /// has created for `user`. Any other file may be one that the service needs.
  static String describeDenied(Path wanted, String user) {
    Path file = wanted;
    while (!Files.exists(file) && file.getParent() != null) {
      file = file.getParent();
    }
    try {
      String owner = Files.getOwner(file).getName();
      if (owner.equals(user)) {
        return "cannot access %s, although %s belongs to the current user (%s): run `%s u+rwX %2$s`"
            .formatted(wanted, file, user, user.equals(SERVICE_USER) ? "sudo chmod" : "chmod");
      }
      String problem =
          "cannot access %s as %s, because %s belongs to %s: "
              .formatted(wanted, user, file.equals(wanted) ? "it" : file, owner);
      boolean isService = user.equals(SERVICE_USER);
      if (owner.equals(ROOT) && file.getParent() != null) {
        if (Files.getOwner(file.getParent()).getName().equals(user)) {
          Path tree = Files.isDirectory(file) ? file : file.getParent();
          return problem + "run `sudo chown -R %s %s`".formatted(user, tree);
        }
        if (isService && Files.isRegularFile(file)) {
          return problem + "run `sudo chown %s %s`".formatted(user, file);
        }
      }
      return problem
          + (isService
              ? "use a directory that belongs to " + user
              : "run the command with sudo, or use a directory that belongs to " + user);
    } catch (IOException e) {
      return wanted + " is not accessible to " + user;
    }
  }

  /// Returns the user who should own a file that the servers read: the owner of its directory or,
  /// if that is root, the user who most likely runs the servers.
  public static String serverUser(Path file) {
    Path directory = file.toAbsolutePath().getParent();
    try {
      String owner = Files.getOwner(directory).getName();
      if (!owner.equals(ROOT)) {
        return owner;
      }
    } catch (IOException e) {
      // The directory says nothing about the user.
    }
    return directory.startsWith(PACKAGED) ? SERVICE_USER : currentUser();
  }

  /// Returns the command that closes `file` to other users, but not to the servers.
  static String closingCommand(Path file) throws IOException {
    String owner = Files.getOwner(file).getName();
    String user = serverUser(file);
    return owner.equals(ROOT) && !user.equals(ROOT)
        ? "sudo chown %s %s && sudo chmod o= %2$s".formatted(user, file)
        : (owner.equals(currentUser()) && !owner.equals(SERVICE_USER) ? "" : "sudo ")
            + "chmod o= "
            + file;
  }

  /// Returns the reason why the current user must not run a server in `directory`, or empty if the
  /// user may do so. There are two possible reasons: the directory contains files that the user
  /// cannot access, or the user is root and would create files that the directory's owner cannot
  /// access. The `ignored` files are not checked.
  public static Optional<String> accessProblem(Path directory, Path... ignored) throws IOException {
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
    return Directories.list(directory).stream()
        .filter(file -> !List.of(ignored).contains(file))
        .filter(file -> !Files.isReadable(file) || !Files.isWritable(file))
        .filter(Files::isRegularFile) // Last, because a running server may just have deleted it.
        .findFirst()
        .map(file -> describeDenied(file.toAbsolutePath(), currentUser()));
  }

  /// If root owns `path`, transfers it and its content to the owner of the parent directory.
  public static void inherit(Path path) throws IOException {
    PosixFileAttributeView own = view(path);
    if (own == null || !own.getOwner().getName().equals(ROOT)) {
      return;
    }
    Path parent = path.toAbsolutePath().getParent();
    if (ownerForRoot(parent).isEmpty()) {
      return;
    }
    try (DirectoryStream<Path> opened = Files.newDirectoryStream(parent)) {
      if (!(opened instanceof SecureDirectoryStream<Path> directory)) {
        throw new IOException(
            "cannot change the owner of %s safely on this system: run this command as %s"
                .formatted(path, Files.getOwner(parent).getName()));
      }
      PosixFileAttributes wanted =
          directory.getFileAttributeView(PosixFileAttributeView.class).readAttributes();
      if (!wanted.owner().getName().equals(ROOT)) {
        copyOwner(wanted, directory, path.getFileName());
      }
    }
  }

  /// Returns the owner of `directory` if this process runs as root and the owner is another user.
  public static Optional<String> ownerForRoot(Path directory) throws IOException {
    if (!RootSafe.isRoot() || !Files.isDirectory(directory)) {
      return Optional.empty();
    }
    return Optional.of(Files.getOwner(directory).getName()).filter(owner -> !owner.equals(ROOT));
  }

  /// Changes the owner and group of `name` in `directory`, and of everything in it, to those of
  /// `wanted`. Symbolic links and special files are skipped.
  ///
  /// The new owner can rename files meanwhile, and could replace a directory with a link to `/etc`.
  /// So every file is opened relative to its open parent directory, and never through a path.
  private static void copyOwner(
      PosixFileAttributes wanted, SecureDirectoryStream<Path> directory, Path name)
      throws IOException {
    PosixFileAttributeView file =
        directory.getFileAttributeView(
            name, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    PosixFileAttributes actual = file.readAttributes();
    if (actual.isDirectory()) {
      try (SecureDirectoryStream<Path> entries =
          directory.newDirectoryStream(name, LinkOption.NOFOLLOW_LINKS)) {
        for (Path entry : entries) {
          copyOwner(wanted, entries, entry.getFileName());
        }
      }
    }
    if (actual.isDirectory() || actual.isRegularFile()) {
      file.setGroup(wanted.group());
      file.setOwner(wanted.owner());
    }
  }

  private static PosixFileAttributeView view(Path file) {
    return Files.getFileAttributeView(
        file, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
  }
}
