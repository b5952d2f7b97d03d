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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/// What a new machine needs to run server `id` of a cluster: the secret, and the configuration
/// file, which is the same on all machines. Travels as one line of text, which an operator copies.
///
/// @param isMoved the server has a data directory already, which comes from another machine
/// @param file the text of the configuration file
public record Enrollment(ServerId id, boolean isMoved, String secret, String file) {
  private static final String PREFIX = "hf1.";
  private static final Pattern TEXT =
      Pattern.compile("(\\d{1,4}) (true|false) ([^\n]*)\n(?s:(.*))");

  public static Enrollment of(ServerId id, boolean isMoved, ClusterSecret secret, String file) {
    return new Enrollment(id, isMoved, secret.text(), file);
  }

  /// Whether the machine of `config` has this cluster's secret already.
  public boolean isClusterOf(ServerConfig config) {
    try {
      return LocalSecret.forCommand(config).text().equals(secret);
    } catch (ConfigException e) {
      return false;
    }
  }

  /// The line. Anybody who has it can join the cluster and read everything.
  public String line() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    // Shorter, and damage is noticed.
    try (OutputStream out = new GZIPOutputStream(bytes)) {
      out.write(
          "%s %s %s\n%s".formatted(id, isMoved, secret, file).getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
  }

  /// Reads a line.
  ///
  /// @throws ConfigException if it is incomplete or something else
  public static Enrollment parse(String line) throws ConfigException {
    String text = line.strip();
    if (!text.startsWith(PREFIX)) {
      throw new ConfigException(
          "this is not the line that `add` prints: that begins with " + PREFIX);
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
            parts.group(4));
      }
    } catch (IllegalArgumentException | IOException e) {
      // Said below.
    }
    throw new ConfigException(
        "the line is damaged: copy all of it, as `add` printed it, without line breaks");
  }

  @Override
  public String toString() {
    return "enrollment of server " + id;
  }
}
