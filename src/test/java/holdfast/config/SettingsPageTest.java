package holdfast.config;

import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.tidy.GeneratedTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Makes the table of settings in docs/OPERATING.md, and looks whether each `--set` in a document
/// has an existing key.
final class SettingsPageTest {
  private static final Pattern SET = Pattern.compile("--set ([a-z]+(?:\\.[a-z]+)+)=");

  /// Each is a question to every operator. Before there is one more, look for a value that is good
  /// for all.
  private static final int SETTINGS_MAX = 20;

  @Test
  void settingsAreThoseOfThePage() throws IOException {
    List<List<String>> rows = new ArrayList<>();
    for (ConfigKey setting : ConfigKey.documented().toList()) {
      String byDefault = setting.byDefault().isEmpty() ? "–" : "`" + setting.byDefault() + "`";
      rows.add(List.of("`" + setting.key() + "`", byDefault));
    }
    assertTrue(rows.size() <= SETTINGS_MAX, "settings beside server.N");
    GeneratedTable.update("docs/OPERATING.md", "settings", rows);
  }

  @Test
  void everyKeySetInADocumentExists() throws IOException {
    List<Path> files = new ArrayList<>(List.of(Path.of("README.md")));
    try (Stream<Path> below = Files.walk(Path.of("docs"))) {
      below.filter(file -> file.toString().endsWith(".md")).forEach(files::add);
    }
    for (Path file : files) {
      Matcher set = SET.matcher(Files.readString(file));
      while (set.find()) {
        assertTrue(ConfigKey.named(set.group(1)).isPresent(), file + ": " + set.group());
      }
    }
  }
}
