package holdfast.tidy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Rules for shell scripts and build files.
final class ScriptsTest {
  private static final Pattern CHANGES_DIRECTORY = Pattern.compile("(?m)(^|[ (;&])cd [^.]");
  private static final List<String> ROOTS =
      List.of(
          "setup_distributed.sh",
          "pom.xml",
          "Dockerfile",
          "compose.yaml",
          ".ci",
          ".github",
          "test-scripts",
          "src/package",
          "src/main/launcher",
          "docs/deploy");

  /// Matches hard-coded package registries. Scripts must use the system's configured sources, so
  /// that mirrors work.
  private static final Pattern REGISTRY =
      Pattern.compile(
          "repo\\d?\\.maven\\.|(deb|ftp)\\.debian\\.org|archive\\.ubuntu|docker\\.io/"
              + "|\"resolved\":|conda\\.anaconda");

  private static List<Path> files() throws IOException {
    List<Path> files = new ArrayList<>();
    for (String root : ROOTS) {
      try (Stream<Path> found = Files.walk(Path.of(root))) {
        found.filter(Files::isRegularFile).sorted().forEach(files::add);
      }
    }
    return files;
  }

  @Test
  void noFileHardCodesARegistryHost() throws IOException {
    List<Path> faults = new ArrayList<>();
    for (Path file : files()) {
      if (REGISTRY.matcher(Files.readString(file, StandardCharsets.ISO_8859_1)).find()) {
        faults.add(file);
      }
    }
    assertEquals(List.of(), faults);
  }

  @Test
  void scriptsThatChangeDirectoryUnsetCdpath() throws IOException {
    List<Path> faults = new ArrayList<>();
    for (Path file : files()) {
      String text = Files.readString(file, StandardCharsets.ISO_8859_1);
      if (text.startsWith("#!")
          && CHANGES_DIRECTORY.matcher(text).find()
          && !text.contains("\nunset CDPATH\n")) {
        faults.add(file);
      }
    }
    assertEquals(List.of(), faults);
  }
}
