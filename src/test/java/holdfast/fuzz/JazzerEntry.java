package holdfast.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The class that `test-scripts/fuzz.sh` gives to Jazzer, which calls the `fuzzer…` methods.
public final class JazzerEntry {
  /// The markers of [Repetition], and characters that are expensive or special for Unicode
  /// algorithms.
  private static final List<String> TOKENS =
      List.of(
          "«",
          "»",
          "№",
          "«a»",
          "«1,»",
          "«{},»",
          "Σ",
          "İ",
          "ß",
          "\u0301",
          "\u0323",
          "\u200d",
          "\u2028",
          "\ufdfa",
          "\uff9e",
          "🇩",
          "\\ud800",
          "\\n",
          "null",
          "true",
          "1e999999999",
          "9223372036854775808");

  /// Matches a JSON field name or keyword.
  private static final Pattern QUOTED_WORD = Pattern.compile("\"\\w{1,30}\":?");

  /// One in n inputs is expanded to the maximum size, which takes a hundred times as long.
  private static final int FULL_SIZE_INTERVAL = 17;

  private static FuzzTarget target;

  private JazzerEntry() {}

  /// Writes the corpus of each target to `DIRECTORY/TARGET/corpus`, one file per input, with a
  /// dictionary beside it. Prints the names of the targets.
  public static void main(String[] arguments) throws IOException {
    for (FuzzTarget each : FuzzTargets.ALL) {
      Path directory = Files.createDirectories(Path.of(arguments[0], each.name(), "corpus"));
      List<byte[]> inputs = Corpus.of(each);
      for (int i = 0; i < inputs.size(); i++) {
        Files.write(directory.resolve("seed-" + i), inputs.get(i));
      }
      Files.write(directory.resolveSibling("dictionary"), dictionary(inputs));
      System.out.println(each.name());
    }
  }

  /// Returns the lines of a dictionary in the format of libFuzzer.
  private static List<String> dictionary(List<byte[]> inputs) {
    Stream<String> words =
        inputs.stream()
            .flatMap(input -> QUOTED_WORD.matcher(new String(input, UTF_8)).results())
            .map(MatchResult::group);
    HexFormat escaped = HexFormat.of().withPrefix("\\x");
    return Stream.concat(TOKENS.stream(), words)
        .distinct()
        .map(token -> '"' + escaped.formatHex(token.getBytes(UTF_8)) + '"')
        .toList();
  }

  /// Selects the target that is named by the single argument.
  public static void fuzzerInitialize(String[] arguments) {
    target = FuzzTargets.named(arguments[0]).orElseThrow();
  }

  /// Runs one input, and prints it if it fails.
  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    try {
      boolean isFullSize = Arrays.hashCode(input) % FULL_SIZE_INTERVAL == 0;
      (isFullSize ? target : target.small()).run(input, CostLimit.INSTRUMENTED);
    } catch (Exception | Error e) {
      System.err.printf(
          "Add this line to src/test/resources/holdfast/fuzz/%s.txt:%n%s%n",
          target.name(), Corpus.line(input));
      throw e;
    }
  }
}
