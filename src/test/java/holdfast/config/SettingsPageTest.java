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

  /// Only operators who set up single sign-on meet these.
  private static final int OIDC_SETTINGS_MAX = 4;

  @Test
  void settingsAreThoseOfThePage() throws IOException {
    List<List<String>> rows = new ArrayList<>();
    List<List<String>> oidcRows = new ArrayList<>();
    for (ConfigKey setting : ConfigKey.documented().toList()) {
      String key = "`" + setting.key() + "`";
      if (setting.key().startsWith("oidc.")) {
        oidcRows.add(List.of(key));
      } else {
        rows.add(
            List.of(key, setting.byDefault().isEmpty() ? "–" : "`" + setting.byDefault() + "`"));
      }
    }
    assertTrue(rows.size() <= SETTINGS_MAX, "settings beside server.N");
    assertTrue(oidcRows.size() <= OIDC_SETTINGS_MAX, "settings of single sign-on");
    GeneratedTable.update("docs/OPERATING.md", "settings", rows);
    GeneratedTable.update("docs/OPERATING.md", "single sign-on", oidcRows);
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
