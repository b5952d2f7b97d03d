package holdfast.tidy;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Limits for the size of the project, which should fall. Raise one only with a comment beside it
/// that says why.
class SizeTest {
  /// Blanks, comments, imports and package lines.
  private static final Pattern NO_CODE = Pattern.compile("(//|import |package ).*|");

  @ParameterizedTest
  @CsvSource({
    "src/main/.*[.]java, 64_900",
    "src/main/.*[.]js, 6_600",
    "src/test.*[.](java|js), 60_800",
    "test-scripts/.*[.](java|sh|py), 3_850"
  })
  void linesOfCode(String files, long max) throws IOException {
    long lines = 0;
    for (Path file : files(files)) {
      lines += linesOfCode(Files.readString(file));
    }
    assertAtMost(max, lines);
  }

  private static long linesOfCode(String text) {
    long count = 0;
    boolean isComment = false;
    for (String line : text.lines().map(String::strip).toList()) {
      if (isComment || line.startsWith("/*")) {
        isComment = !line.contains("*/");
      } else if (!NO_CODE.matcher(line).matches()) {
        count++;
      }
    }
    return count;
  }

  @Test
  void filesAndPackages() throws IOException {
    List<Path> files = files("src/main/.*[.]java");
    assertAtMost(530, files.size());
    assertAtMost(35, files.stream().map(Path::getParent).distinct().count());
  }

  @Test
  void wordsInDocuments() throws IOException {
    long words = 0;
    for (Path file : files("(docs/.*|test-scripts/.*|README)[.]md")) {
      words += Files.readString(file).split("\\s+").length;
    }
    assertAtMost(22_000, words);
  }

  private static List<Path> files(String pattern) throws IOException {
    List<Path> found = new ArrayList<>();
    for (String top : List.of("src", "test-scripts", "docs", "README.md")) {
      try (Stream<Path> files = Files.walk(Path.of(top))) {
        files.filter(file -> file.toString().matches(pattern)).forEach(found::add);
      }
    }
    return found;
  }

  private static void assertAtMost(long max, long size) {
    assertTrue(size <= max, size + " exceeds the limit of " + max);
  }
}
