package holdfast.util;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.Optional;
import java.util.stream.Stream;

/// File ownership. Servers and commands of one cluster may be run by different users, including
/// root.
public final class FileOwner {
  private static final String ROOT = "root";

  private FileOwner() {}

  /// Describes a failure. For a file that this user may not open, it names the owner and the
  /// command to fix that.
  public static String sentence(IOException failure) {
    if (failure instanceof AccessDeniedException denied && denied.getFile() != null) {
      return denied(Path.of(denied.getFile()).toAbsolutePath());
    }
    if (failure instanceof FileAlreadyExistsException existing) {
      return existing.getFile() + " already exists: choose another name";
    }
    if (failure instanceof NoSuchFileException missing) {
      return missing.getFile() + " does not exist, or its folder does not";
    }
    boolean isOwn = failure.getClass() == IOException.class;
    return isOwn || failure instanceof FileNotFoundException
        ? failure.getMessage()
        : failure.toString();
  }

  private static String denied(Path wanted) {
    Path file = wanted;
    while (!Files.exists(file) && file.getParent() != null) {
      file = file.getParent();
    }
    String user = System.getProperty("user.name");
    try {
      String owner = Files.getOwner(file).getName();
      if (owner.equals(user)) {
        return "%s cannot be used, although it belongs to this user, %s: check its permissions"
            .formatted(wanted, user);
      }
      Path all = Files.isDirectory(file) ? file : file.getParent();
      if (Files.getOwner(all).getName().equals(user)) {
        return "%s belongs to %s, and this runs as %s: chown -R %s %s"
            .formatted(file, owner, user, user, all);
      }
      return "%s belongs to %s, and this runs as %s: run it as %s, or, if that is wrong, chown -R %s %s"
          .formatted(file, owner, user, owner, user, all);
    } catch (IOException e) {
      return wanted + " cannot be used by " + user;
    }
  }

  /// Returns why this user must not run a server in `directory`, or empty. Either there are files
  /// of another user that it cannot use, or it is root and would create files that the directory's
  /// owner cannot use.
  public static Optional<String> refusal(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return Optional.empty();
    }
    String owner = Files.getOwner(directory).getName();
    if (System.getProperty("user.name").equals(ROOT) && !owner.equals(ROOT)) {
      return Optional.of(
          "%s belongs to %s, who could not open what root writes there: run the server as %s (sudo -u %s)"
              .formatted(directory, owner, owner, owner));
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(Files::isRegularFile)
          .filter(file -> !Files.isReadable(file) || !Files.isWritable(file))
          .findFirst()
          .map(FileOwner::denied);
    }
  }

  /// Gives a file or directory created by root, with its content, to the owner of the parent
  /// directory.
  public static void inherit(Path made) throws IOException {
    PosixFileAttributeView own = view(made);
    if (own == null || !own.getOwner().getName().equals(ROOT)) {
      return;
    }
    PosixFileAttributes folder = view(made.toAbsolutePath().getParent()).readAttributes();
    try (Stream<Path> files = Files.walk(made)) {
      for (Path file : files.toList()) {
        view(file).setOwner(folder.owner());
        view(file).setGroup(folder.group());
      }
    }
  }

  private static PosixFileAttributeView view(Path file) {
    return Files.getFileAttributeView(file, PosixFileAttributeView.class);
  }
}
