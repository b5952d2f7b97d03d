package holdfast.storage.sqlite;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteJDBCLoader;
import org.sqlite.core.NativeDB;
import org.sqlite.util.LibraryLoaderUtil;

/// Loads SQLite's native library, which must be extracted to a file first. The driver would copy it
/// to the temporary directory and delete it on exit, so every killed process would leave a megabyte
/// behind. This class deletes the copy right after loading it. If the temporary directory does not
/// allow execution, the database's directory is used.
///
/// The library must be loaded only once per process. With two copies, JNI may bind each native
/// method to either one. Functions of one copy would then receive objects of the other, which can
/// crash the process. This class therefore does nothing if the driver has already loaded the
/// library itself.
final class NativeLibrary {
  /// The driver's system property for the directory that contains the library.
  private static final String LIBRARY_PATH_PROPERTY = "org.sqlite.lib.path";

  /// The system property that names the driver's temporary directory, where the driver deletes
  /// library copies left by killed processes.
  private static final String TEMP_DIRECTORY_PROPERTY = "org.sqlite.tmpdir";

  private static boolean loaded;

  private NativeLibrary() {}

  /// Loads the library, unless it is already loaded.
  ///
  /// @param file a database; its directory is used if the temporary directory is not suitable
  /// @throws IOException if the library cannot be loaded from either directory, or the driver has
  ///   none for this platform
  static synchronized void load(Path file) throws IOException {
    if (loaded || System.getProperty(LIBRARY_PATH_PROPERTY) != null) {
      return;
    }
    Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
    load(List.of(temporary, file.toAbsolutePath().getParent()), NativeLibrary::loadFile);
    loaded = true;
  }

  @SuppressWarnings("restricted")
  private static void loadFile(Path copy) {
    System.load(copy.toString());
  }

  /// Loads the library with `loader` from the first suitable directory, unless the driver has
  /// already loaded it.
  @SuppressWarnings("LockOnNonEnclosingClassLiteral") // The driver's own lock for loading.
  static void load(List<Path> directories, Consumer<Path> loader) throws IOException {
    synchronized (SQLiteJDBCLoader.class) {
      if (isLoadedByDriver()) {
        return;
      }
      Path copy = copyAndLoad(directories, loader);
      System.setProperty(LIBRARY_PATH_PROPERTY, copy.getParent().toString());
      System.setProperty(TEMP_DIRECTORY_PROPERTY, copy.getParent().toString());
      try {
        SQLiteJDBCLoader.initialize();
      } catch (Exception e) {
        throw new IOException("cannot initialize SQLite's native library: " + e.getMessage(), e);
      } finally {
        System.clearProperty(LIBRARY_PATH_PROPERTY);
        System.clearProperty(TEMP_DIRECTORY_PROPERTY);
        remove(copy);
      }
    }
  }

  /// Returns whether the driver's native methods can be called. Loads nothing.
  private static boolean isLoadedByDriver() throws IOException {
    try {
      new NativeDB("", "", new SQLiteConfig()).libversion();
      return true;
    } catch (UnsatisfiedLinkError e) {
      return false;
    } catch (SQLException e) {
      throw new IOException("cannot initialize the SQLite driver: " + e.getMessage(), e);
    }
  }

  /// Tries each of `directories` in turn: copies the library into a new subdirectory, and calls
  /// `loader` on the copy. Returns the first copy that loads.
  static Path copyAndLoad(List<Path> directories, Consumer<Path> loader) throws IOException {
    List<String> reasons = new ArrayList<>();
    for (Path directory : directories) {
      try {
        Path copy = copy(directory);
        try {
          loader.accept(copy);
          return copy;
        } catch (UnsatisfiedLinkError e) {
          remove(copy);
          reasons.add(e.getMessage());
        }
      } catch (IOException e) {
        reasons.add(e.toString());
      }
    }
    throw new IOException(
        "cannot load SQLite's native library from any of "
            + directories
            + "; specify a directory that is writable and allows execution"
            + " (JDK_JAVA_OPTIONS=-Djava.io.tmpdir=DIR): "
            + String.join("; ", reasons));
  }

  private static Path copy(Path directory) throws IOException {
    String name = LibraryLoaderUtil.getNativeLibName();
    String resource = LibraryLoaderUtil.getNativeLibResourcePath() + "/" + name;
    try (InputStream library = SQLiteJDBCLoader.class.getResourceAsStream(resource)) {
      if (library == null) {
        throw new IOException("the SQLite driver has no library for this platform: " + resource);
      }
      Path copy =
          Files.createTempDirectory(directory.toAbsolutePath(), "holdfast-sqlite-").resolve(name);
      try {
        Files.copy(library, copy);
      } catch (IOException e) {
        remove(copy);
        throw e;
      }
      return copy;
    }
  }

  private static void remove(Path copy) throws IOException {
    Files.deleteIfExists(copy);
    Files.deleteIfExists(copy.getParent());
  }
}
