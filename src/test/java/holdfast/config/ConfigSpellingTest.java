package holdfast.config;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A setting means what its operator meant, or is rejected, from every source.
final class ConfigSpellingTest {
  private static final String SERVER = "server.1=127.0.0.1:8091:8081\n";
  private static final String OIDC =
      "oidc.issuer=https://login.example.org\noidc.client=chat\noidc.allow=any\n";

  enum Source {
    FILE,
    ENVIRONMENT,
    SET,
    JOIN_LINE
  }

  @TempDir Path temp;

  private ServerConfig load(Source source, String key, String value)
      throws IOException, ConfigException {
    Path file = Files.writeString(temp.resolve("servers.properties"), SERVER + OIDC);
    String text = ServersFile.with(SERVER + OIDC, key::equals, Map.of(key, value));
    return switch (source) {
      case FILE -> ServerConfig.load(Files.writeString(file, text), Map.of(), List.of());
      case ENVIRONMENT ->
          ServerConfig.load(file, Map.of(ConfigKey.variable(key), value), List.of());
      case SET -> ServerConfig.load(file, Map.of(), List.of(key + "=" + value));
      case JOIN_LINE -> ServerConfig.preview(file, text, "0123456789abcdef", List.of());
    };
  }

  private String errorOf(Source source, String key, String value) {
    return assertThrows(ConfigException.class, () -> load(source, key, value), key + "=" + value)
        .getMessage();
  }

  @ParameterizedTest
  @EnumSource
  void usualWordsForOffMeanOff(Source source) throws Exception {
    for (String off :
        List.of("off", "OFF", "No", "false", "none", "disabled", "off \r", "off\u00a0")) {
      assertEquals(Optional.empty(), load(source, "backup.dir", off).backups());
      assertEquals(Optional.empty(), load(source, "http.address", off).http());
      assertEquals(Optional.empty(), load(source, "web.address", off).web().address());
      assertEquals(Optional.empty(), load(source, "survivor.takeover", off).survivorTakeover());
      assertTrue(load(source, "irc.port", off).ircPort().isEmpty());
      assertFalse(load(source, "client.plaintext", off).encryption().plainClients());
    }
    assertEquals(Optional.empty(), load(source, "backup.dir", "0").backups());
    assertTrue(load(source, "client.plaintext", "True").encryption().plainClients());
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "CLUSTER_SECRET")
  void everySettingRejectsATrailingComment(ConfigKey setting) {
    for (String comment : List.of(" # why", "\t#why", " ; why", " // why")) {
      assertMentions(
          errorOf(Source.SET, setting.key(), "value" + comment), setting.key(), "comment");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "oidc.allow=groups=staff # comment",
        "oidc.allow=groups=\"staff\"",
        "oidc.allow='groups=staff'",
        "oidc.allow=groups=staff groups=ops",
        "oidc.allow=groups=staff;groups=ops",
        "oidc.client=\"chat\"",
        "oidc.client=${CLIENT}",
        "backup.dir= # later",
        "backup.dir=off#for now",
        "backup.dir=off (for now)",
        "backup.dir=off;",
        "backup.dir==off",
        "backup.dir=true",
        "backup.dir=“off”",
        "backup.dir=s3://bucket",
        "data.dir=/home/$USER/chat",
        "data.dir=off",
        "data.dir=data\u200b",
        "web.address=yes"
      })
  void valueThatWouldBeMisreadIsRejected(String line) {
    String[] parts = line.split("=", 2);
    for (Source source : Source.values()) {
      assertMentions(errorOf(source, parts[0], parts[1]), parts[0]);
    }
  }

  @ParameterizedTest
  @EnumSource
  void unusualValuesAreKeptWhole(Source source) throws Exception {
    for (String name :
        List.of(
            "./no", "offsite", "off-site", "off/site", "c#", "share$/x", "My Backups", "./$X")) {
      assertEquals(
          temp.resolve(name).normalize(),
          load(source, "backup.dir", name).backups().orElseThrow().directory());
    }
    for (String group : List.of("#ops", "C# developers", "Domain Users", "no", "cn=staff")) {
      assertEquals(
          List.of(new AllowList.Rule("groups", group)),
          load(source, "oidc.allow", "groups=" + group).oidc().orElseThrow().allow().rules());
    }
  }

  @Test
  void secretIsTakenAsItIs() throws Exception {
    String secret = "\"0123456789abcdef # ${more}";
    for (Source source : List.of(Source.FILE, Source.ENVIRONMENT)) {
      assertEquals(secret, load(source, "cluster.secret", secret).secret().orElseThrow().text());
    }
  }
}
