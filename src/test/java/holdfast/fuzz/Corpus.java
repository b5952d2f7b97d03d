package holdfast.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.wire.Utf8;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The inputs of a target: the resource `holdfast/fuzz/TARGET.txt`, with one input per line.
///
/// `\xHH` is a byte, and [Repetition] explains `«`, `»` and `№`. A line that begins with `#` is a
/// comment, except for `#include RESOURCE`.
final class Corpus {
  private static final String INCLUDE = "#include ";
  private static final Pattern ESCAPE = Pattern.compile("\\\\x(\\p{XDigit}{2})");
  private static final Pattern NEEDS_ESCAPE = Pattern.compile("\\p{Cntrl}|^#|\\\\(?=x)| $");
  private static final Pattern NOT_ASCII = Pattern.compile("\\P{ASCII}");

  private Corpus() {}

  static List<byte[]> of(FuzzTarget target) throws IOException {
    return read("/holdfast/fuzz/" + target.name() + ".txt");
  }

  private static List<byte[]> read(String resource) throws IOException {
    List<byte[]> inputs = new ArrayList<>();
    try (InputStream in =
        Objects.requireNonNull(Corpus.class.getResourceAsStream(resource), resource)) {
      for (String line : new String(in.readAllBytes(), ISO_8859_1).lines().toList()) {
        if (line.startsWith(INCLUDE)) {
          inputs.addAll(read(line.substring(INCLUDE.length())));
        } else if (!line.isEmpty() && !line.startsWith("#")) {
          inputs.add(unescape(line));
        }
      }
    }
    return inputs;
  }

  private static byte[] unescape(String line) {
    return ESCAPE
        .matcher(line)
        .replaceAll(hex ->
            Matcher.quoteReplacement(Character.toString(HexFormat.fromHexDigits(hex.group(1)))))
        .getBytes(ISO_8859_1);
  }

  /// Returns an input as a line of a corpus.
  static String line(byte[] input) {
    return Utf8.isValid(input)
        ? escape(NEEDS_ESCAPE, new String(input, UTF_8))
        : escape(NOT_ASCII, escape(NEEDS_ESCAPE, new String(input, ISO_8859_1)));
  }

  private static String escape(Pattern characters, String text) {
    return characters
        .matcher(text)
        .replaceAll(found -> "\\\\x" + HexFormat.of().toHexDigits((byte) found.group().charAt(0)));
  }
}
