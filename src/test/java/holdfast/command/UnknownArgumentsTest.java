package holdfast.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/// Walks every subcommand: an argument that it does not know must stop it before it runs.
final class UnknownArgumentsTest {
  /// The commands that take any number of words.
  private static final Set<String> OPEN_ENDED = Set.of("user announce", "room add", "restore");

  private static final int RAN = 99;

  private CommandLine line;

  static Stream<String> commands() {
    return below(HoldfastCommand.commandLine())
        .map(spec -> spec.qualifiedName().split(" ", 2)[1])
        .filter(name -> !name.equals("help"))
        .distinct();
  }

  private static Stream<CommandSpec> below(CommandLine parent) {
    return parent.getSubcommands().values().stream()
        .flatMap(child -> Stream.concat(Stream.of(child.getCommandSpec()), below(child)));
  }

  @ParameterizedTest
  @MethodSource("commands")
  void unknownArgumentStopsTheCommand(String name) {
    List<String> valid = new ArrayList<>(List.of(name.split(" ", -1)));
    line = HoldfastCommand.commandLine(valid.getFirst()).setExecutionStrategy(_ -> RAN);
    CommandLine command = line;
    for (String word : valid) {
      command = command.getSubcommands().get(word);
    }
    CommandSpec spec = command.getCommandSpec();
    spec.positionalParameters().forEach(parameter -> valid.add(sample(parameter)));
    spec.options().stream()
        .filter(OptionSpec::required)
        .forEach(option -> valid.add(option.longestName() + "=" + sample(option)));
    assertEquals(RAN, run(valid, new StringWriter()), valid::toString);

    for (int i = 1; i <= valid.size(); i++) {
      assertStopped(valid, i, "--remvoe");
    }
    assertStopped(valid, valid.size(), "-q");
    assertStopped(valid, valid.size(), "--befor=2020-01-01");
    if (!OPEN_ENDED.contains(name)) {
      assertStopped(valid, valid.size(), "surplus");
    }
  }

  private static String sample(ArgSpec argument) {
    Class<?> type = argument.auxiliaryTypes()[0];
    return type.isEnum() ? type.getEnumConstants()[0].toString() : "1";
  }

  private void assertStopped(List<String> valid, int place, String unknown) {
    List<String> words = new ArrayList<>(valid);
    words.add(place, unknown);
    StringWriter err = new StringWriter();
    assertEquals(2, run(words, err), words::toString);
    assertTrue(err.toString().contains(unknown), () -> words + ": " + err);
  }

  private int run(List<String> words, StringWriter err) {
    return line.setErr(new PrintWriter(err, true)).execute(words.toArray(String[]::new));
  }

  @Test
  void unknownOptionIsNotTheValueOfAnother() {
    line = HoldfastCommand.commandLine("user");
    assertThrows(
        ParameterException.class, () -> line.parseArgs("user", "invite", "--room", "--dry-run"));
  }

  @Test
  void settingsBeforeAndAfterTheOperationAllCount() {
    line = HoldfastCommand.commandLine("user");
    line.parseArgs("user", "--set", "a=1", "--config", "own", "list", "--set", "b=2");
    UserCommand user = line.getSubcommands().get("user").getCommand();
    assertEquals(List.of("a=1", "b=2"), user.options.sets());
    assertEquals(Path.of("own"), user.options.file());
  }

  @Test
  void nameWithAtSignIsNotReplacedByAFile(@TempDir Path temp) throws IOException {
    String name = "@" + Files.writeString(temp.resolve("bob"), "eve");
    var parsed = HoldfastCommand.commandLine("user").parseArgs("user", "disable", name);
    assertEquals(name, parsed.subcommand().subcommand().matchedPositionalValue(0, ""));
  }
}
