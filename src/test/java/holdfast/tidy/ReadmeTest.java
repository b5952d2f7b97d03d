package holdfast.tidy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.command.HoldfastCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/// Checks that the commands named in the documents exist.
final class ReadmeTest {
  private static final Pattern SETUP =
      Pattern.compile("(?:\\./setup_distributed\\.sh|sudo holdfast) ([A-Za-z0-9-]+)");

  private static final Set<String> SCRIPT_ONLY = Set.of("build", "package");

  @Test
  void documentedCommandsExist() {
    Set<String> known = commands();
    List<String> unknown = new ArrayList<>();
    for (Document document : Document.all()) {
      for (String line : document.lines()) {
        Matcher command = SETUP.matcher(line);
        while (command.find()) {
          // N stands for a server id.
          if (!command.group(1).matches("N|[0-9]+") && !known.contains(command.group(1))) {
            unknown.add(document.file() + ": " + command.group());
          }
        }
      }
    }
    assertEquals(List.of(), unknown);
  }

  /// Returns the program's commands, plus those that only the script has.
  private static Set<String> commands() {
    Set<String> commands = new TreeSet<>(SCRIPT_ONLY);
    commands.addAll(HoldfastCommand.commandLine().getSubcommands().keySet());
    return commands;
  }

  @Test
  void scriptHasItsOwnCommands() throws IOException {
    String script = Files.readString(Path.of("setup_distributed.sh"));
    for (String command : SCRIPT_ONLY) {
      assertTrue(script.contains("\n  " + command + ")"), command);
    }
  }
}
