package holdfast.config;

import holdfast.replication.log.ServerId;
import holdfast.util.TextFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/// The data that a new machine needs to run server `id`: the cluster secret and the shared config
/// file. It is encoded as one line of text for the operator to copy.
///
/// @param isMoved whether the server already has a data directory, moved from another machine
/// @param file the content of the config file
/// @param cluster the id of the cluster, if known. It is encoded as a comment at the top of the
///   file, so that `join` of 1.2.0 accepts the line
public record Enrollment(
    ServerId id, boolean isMoved, String secret, String file, Optional<String> cluster) {
  private static final String PREFIX = "hf1.";
  private static final Pattern TEXT =
      Pattern.compile("(\\d{1,4}) (true|false) ([^\n]*)\n(?:#([0-9a-f]{32})\n)?(?s:(.*))");

  /// The settings that a machine keeps if the cluster's config file lacks them.
  private static final List<String> KEPT_KEYS =
      List.of("data.dir", "backup.dir", "backup.keep", "backup.hour");

  /// The directories that the config files of the Debian package and the archive name.
  private static final List<String> PACKAGED =
      List.of("/var/lib/holdfast", "/var/backups/holdfast", "backup");

  public static Enrollment of(
      ServerId id, boolean isMoved, ClusterSecret secret, String file, Optional<String> cluster) {
    return new Enrollment(id, isMoved, secret.text(), file, cluster);
  }

  /// Returns the config text for a machine whose present text is `own`. Directories that its
  /// operator chose stay, and the packages' defaults yield to the cluster's settings.
  ///
  /// @param hasData whether the server has data there, so that even a default `data.dir` must stay
  public String fileFor(String own, boolean hasData) {
    String text = ServersFile.withDefaults(file, own, KEPT_KEYS);
    for (ConfigKey setting : List.of(ConfigKey.DATA_DIR, ConfigKey.BACKUP_DIR)) {
      String key = setting.key();
      String value = ServersFile.valueOf(key, own).orElse(setting.defaultValue());
      boolean isChosen = !value.equals(setting.defaultValue()) && !PACKAGED.contains(value);
      if ((isChosen || (hasData && setting == ConfigKey.DATA_DIR))
          && !ServersFile.valueOf(key, text).orElse(setting.defaultValue()).equals(value)) {
        text = ServersFile.with(text, key::equals, Map.of(key, value));
      }
    }
    return text;
  }

  /// Returns true if the machine with `config` already has this cluster's secret.
  public boolean isClusterOf(ServerConfig config) {
    try {
      return LocalSecret.forCommand(config).text().equals(secret);
    } catch (ConfigException e) {
      return false;
    }
  }

  /// Encodes this enrollment as one line. Anyone who has the line can join the cluster and read all
  /// its data.
  public String line() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    // Gzip shortens the line, and its checksum detects copying errors.
    try (OutputStream out = new GZIPOutputStream(bytes)) {
      out.write(
          "%s %s %s\n%s%s"
              .formatted(id, isMoved, secret, cluster.map(one -> "#" + one + "\n").orElse(""), file)
              .getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
  }

  /// Parses an enrollment line.
  ///
  /// @throws ConfigException if the line is truncated or is not an enrollment
  public static Enrollment parse(String line) throws ConfigException {
    String text = line.strip();
    if (!text.startsWith(PREFIX)) {
      throw new ConfigException(
          "the input is not the line printed by `add`; that line begins with " + PREFIX);
    }
    try (InputStream in =
        new GZIPInputStream(
            new ByteArrayInputStream(
                Base64.getUrlDecoder().decode(text.substring(PREFIX.length()))))) {
      Matcher parts =
          TEXT.matcher(
              new String(
                  in.readNBytes(Math.toIntExact(2 * TextFile.BYTES_MAX)), StandardCharsets.UTF_8));
      if (parts.matches()) {
        return new Enrollment(
            new ServerId(Integer.parseInt(parts.group(1))),
            Boolean.parseBoolean(parts.group(2)),
            parts.group(3),
            parts.group(5),
            Optional.ofNullable(parts.group(4)));
      }
    } catch (IllegalArgumentException | IOException e) {
      // Reported below.
    }
    throw new ConfigException(
        "the line from `add` is incomplete or corrupt; copy the whole line, without line breaks");
  }

  @Override
  public String toString() {
    return "enrollment of server " + id;
  }
}
