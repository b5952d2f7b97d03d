package holdfast.command;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/// Formats commands so that an operator can paste them: with the program name that was used to run
/// the current command, and with its `--config` and `--set` options.
final class PrintedCommand {
  /// The system property in which the launcher passes its default config file.
  private static final String DEFAULT_CONFIG = "holdfast.config";

  /// Messages mark commands, and other literal text, with backquotes.
  private static final Pattern QUOTED =
      Pattern.compile("`(?:holdfast )?(?<words>(?<name>[^` ]+)[^`]*)`");

  private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_./:=@%+,-]+");

  private PrintedCommand() {}

  /// Returns the command line that runs `words` with the same program name and options as `spec`.
  public static String of(CommandSpec spec, String words) {
    return program(spec) + " " + words + options(spec);
  }

  /// Expands the commands in backquotes, such as `status`, to full command lines. Commands that are
  /// already expanded are left as they are.
  public static String in(CommandSpec spec, String text) {
    return QUOTED
        .matcher(text)
        .replaceAll(match -> Matcher.quoteReplacement(completed(spec, match)));
  }

  private static String completed(CommandSpec spec, MatchResult match) {
    return HoldfastCommand.isCommand(match.group("name"))
        ? "`" + of(spec, match.group("words").replace(options(spec), "")) + "`"
        : match.group();
  }

  /// Returns the program name, prefixed with sudo if this command was run with it.
  private static String program(CommandSpec spec) {
    boolean bySudo = System.getenv("SUDO_USER") != null && "root".equals(System.getenv("USER"));
    return (bySudo ? "sudo " : "") + spec.root().name();
  }

  private static String options(CommandSpec spec) {
    StringBuilder text = new StringBuilder();
    OptionSpec config = spec.findOption("--config");
    if (config != null && config.getValue() instanceof Path file && !isDefault(config, file)) {
      text.append(" --config ").append(quoted(file.toString()));
    }
    OptionSpec sets = spec.findOption("--set");
    if (sets != null && sets.getValue() instanceof List<?> given) {
      text.append(
          given.stream()
              .map(set -> " --set " + quoted(set.toString()))
              .collect(Collectors.joining()));
    }
    return text.toString();
  }

  private static boolean isDefault(OptionSpec config, Path file) {
    return file.toString().equals(System.getProperty(DEFAULT_CONFIG, config.defaultValue()));
  }

  /// Quotes `word` for a shell, if necessary.
  static String quoted(String word) {
    return PLAIN.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
