package holdfast.config;

import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.tidy.GeneratedTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Generates the tables of settings in docs/REFERENCE.md, and checks that every `--set` in a
/// document names an existing key.
final class SettingsPageTest {
  private static final Pattern SET = Pattern.compile("--set ([a-z]+(?:\\.[a-z]+)+)=");

  /// Every setting is a decision that each operator has to make. Before adding one, look for a
  /// value that suits everyone.
  private static final int SETTINGS_MAX = 20;

  /// Only operators who set up single sign-on need these.
  private static final int OIDC_SETTINGS_MAX = 4;

  /// Only machines behind NAT need these.
  private static final int LOCAL_SETTINGS_MAX = 2;

  /// The defaults of these suit nearly every cluster.
  private static final Set<ConfigKey> RARE =
      EnumSet.of(
          ConfigKey.CLUSTER_NAME,
          ConfigKey.CLUSTER_SECRET,
          ConfigKey.REQUEST_TIMEOUT,
          ConfigKey.IDLE_TIMEOUT,
          ConfigKey.QUOTA_TIME,
          ConfigKey.QUOTA_BYTES,
          ConfigKey.CONNECTIONS_MAX);

  @Test
  void documentedSettingsMatchConfigKeys() throws IOException {
    List<List<String>> rows = new ArrayList<>();
    List<List<String>> rareRows = new ArrayList<>();
    List<List<String>> oidcRows = new ArrayList<>();
    List<List<String>> localRows = new ArrayList<>();
    for (ConfigKey setting : ConfigKey.values()) {
      String key = "`" + setting.key() + "`";
      if (setting.key().startsWith("oidc.")) {
        oidcRows.add(List.of(key));
      } else if (ConfigKey.isLocal(setting.key())) {
        localRows.add(List.of(key));
      } else {
        String byDefault =
            setting.defaultValue().isEmpty() ? "–" : "`" + setting.defaultValue() + "`";
        (RARE.contains(setting) ? rareRows : rows).add(List.of(key, byDefault));
      }
    }
    assertTrue(rows.size() <= SETTINGS_MAX, "settings beside server.N");
    assertTrue(oidcRows.size() <= OIDC_SETTINGS_MAX, "settings of single sign-on");
    assertTrue(localRows.size() <= LOCAL_SETTINGS_MAX, "settings of one machine");
    GeneratedTable.update("docs/REFERENCE.md", "settings", rows);
    GeneratedTable.update("docs/REFERENCE.md", "rare settings", rareRows);
    GeneratedTable.update("docs/SSO.md", "single sign-on", oidcRows);
    GeneratedTable.update("docs/REFERENCE.md", "local settings", localRows);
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
