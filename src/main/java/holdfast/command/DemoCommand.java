package holdfast.command;

import holdfast.console.TerminalWriter;
import holdfast.demo.Demo;
import holdfast.demo.Narrator;
import holdfast.demo.WebDemo;
import holdfast.operate.ExitStatus;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// The `demo` command: runs the scripted demonstration.
@Command(
    name = "demo",
    description = "Start five servers, chat, kill two servers, and verify that nothing was lost.",
    footer = {
      "",
      "Uses free ports and a temporary directory, which is removed afterwards. Your own servers "
          + "and their data are not touched. Takes about a minute.",
      "Exit status: 0 if no message was lost, duplicated or reordered.",
      "Examples: demo --web        demo --step        demo --set election.timeout=1500ms-3000ms"
    },
    mixinStandardHelpOptions = true)
final class DemoCommand extends ConfiguredCommand {
  @Option(names = "--step", description = "Wait for Enter before each step, for presentations.")
  private boolean step;

  @Option(
      names = "--web",
      description = {
        "Open a web page on which you can kill, pause and disconnect servers.",
        "Runs until Ctrl+C."
      })
  private boolean web;

  @Override
  public Integer call() throws Exception {
    Narrator narrator = Narrator.onTerminal(TerminalWriter.unfiltered(spec.commandLine().getOut()));
    if (web) {
      narrator.say("Starting five servers and a continuous chat load ...");
      boolean succeeded =
          WebDemo.run(
              options.sets(),
              narrator,
              address -> {
                narrator.say("Open " + address);
                narrator.say("Press Ctrl+C to stop.");
                browse(address);
              });
      return succeeded ? 0 : ExitStatus.FAILED;
    }
    BufferedReader keys =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    Demo.Cue cue =
        next -> {
          if (step) {
            narrator.say("Enter " + next + " ...");
            keys.readLine();
          }
        };
    return Demo.run(options.sets(), narrator, cue) ? 0 : ExitStatus.FAILED;
  }

  /// Opens `address` in the user's browser if there is a graphical session. Failures are ignored,
  /// because the address is also printed.
  private static void browse(URI address) {
    Optional<String> opener = opener();
    if (opener.isEmpty()) {
      return;
    }
    try {
      new ProcessBuilder(List.of(opener.get(), address.toString()))
          .redirectOutput(ProcessBuilder.Redirect.DISCARD)
          .redirectError(ProcessBuilder.Redirect.DISCARD)
          .start();
    } catch (IOException e) {
      // The opener program is not installed.
    }
  }

  private static Optional<String> opener() {
    if (System.getProperty("os.name", "").toLowerCase(Locale.ROOT).startsWith("mac")) {
      return Optional.of("open");
    }
    boolean hasScreen =
        System.getenv("DISPLAY") != null || System.getenv("WAYLAND_DISPLAY") != null;
    return hasScreen ? Optional.of("xdg-open") : Optional.empty();
  }
}
