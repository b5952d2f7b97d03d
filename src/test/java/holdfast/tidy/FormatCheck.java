package holdfast.tidy;

import com.google.googlejavaformat.java.Formatter;
import com.google.googlejavaformat.java.FormatterException;
import com.google.googlejavaformat.java.ImportOrderer;
import com.google.googlejavaformat.java.JavaFormatterOptions;
import com.google.googlejavaformat.java.RemoveUnusedImports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Checks that every source file in a directory tree is formatted with google-java-format, and
/// exits with status 1 if one is not. With `write`, it formats the files instead. The build runs it
/// on the toolchain's JDK.
public final class FormatCheck {
  private FormatCheck() {}

  public static void main(String[] arguments) throws IOException {
    boolean write = arguments[0].equals("write");
    long unformatted =
        sources(Path.of(arguments[1])).parallelStream()
            .filter(file -> !isFormatted(file, write))
            .count();
    if (unformatted > 0 && !write) {
      System.err.println("To format: mvn -q process-test-classes -Dformat.mode=write");
      System.exit(1);
    }
  }

  private static boolean isFormatted(Path file, boolean write) {
    try {
      String text = Files.readString(file);
      String formatted =
          ImportOrderer.reorderImports(
              RemoveUnusedImports.removeUnusedImports(text), JavaFormatterOptions.Style.GOOGLE);
      formatted = new Formatter(JavaFormatterOptions.defaultOptions()).formatSource(formatted);
      if (formatted.equals(text)) {
        return true;
      }
      if (write) {
        Files.writeString(file, formatted);
      }
      System.err.println((write ? "formatted " : "not formatted: ") + file);
      return false;
    } catch (FormatterException e) {
      throw new IllegalStateException(file + ": " + e.getMessage(), e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<Path> sources(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(".java")).sorted().toList();
    }
  }
}
