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
      Pattern.compile("\\./setup_distributed\\.sh ([A-Za-z0-9-]+)");

  private static final Set<String> SCRIPT_ONLY = Set.of("build", "package");

  @Test
  void commandsOfSetupDistributedExist() {
    Set<String> served = verbs();
    List<String> unknown = new ArrayList<>();
    for (Page page : Page.all()) {
      for (String line : page.lines()) {
        Matcher verb = SETUP.matcher(line);
        while (verb.find()) {
          // N stands for a server id.
          if (!verb.group(1).matches("N|[0-9]+") && !served.contains(verb.group(1))) {
            unknown.add(page.file() + ": " + verb.group());
          }
        }
      }
    }
    assertEquals(List.of(), unknown);
  }

  /// Returns the program's commands, plus those that only the script has.
  private static Set<String> verbs() {
    Set<String> verbs = new TreeSet<>(SCRIPT_ONLY);
    verbs.addAll(HoldfastCommand.commandLine().getSubcommands().keySet());
    return verbs;
  }

  @Test
  void scriptHasItsOwnCommands() throws IOException {
    String script = Files.readString(Path.of("setup_distributed.sh"));
    for (String verb : SCRIPT_ONLY) {
      assertTrue(script.contains("\n  " + verb + ")"), verb);
    }
  }
}
