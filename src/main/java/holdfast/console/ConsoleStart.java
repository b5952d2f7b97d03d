package holdfast.console;

import holdfast.client.ClientSettings;
import holdfast.util.StandardOutput;
import holdfast.util.TextFile;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.LineNumberReader;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;

/// Starts the right kind of console for this process: for a full terminal, a dumb terminal, a pipe
/// or a script.
public final class ConsoleStart {
  /// How long to wait for the first server.
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  private static final String NO_PASSWORD = "Cannot read the password: ";

  private ConsoleStart() {}

  /// Runs until the user quits or the script's input ends.
  ///
  /// @param pendingSettings may block, and is called once the terminal is open
  /// @return the exit status, one of the constants of `Console`
  public static int run(
      Supplier<ClientSettings> pendingSettings, Options options, Map<String, String> environment) {
    if (options.isScript()) {
      return script(pendingSettings.get(), options);
    }
    Optional<String> password;
    try {
      password =
          passwordFrom(
              options,
              TerminalWriter.of(new PrintWriter(System.err, true, Charset.defaultCharset())));
    } catch (IOException e) {
      System.err.println(NO_PASSWORD + e);
      return Console.USAGE_ERROR;
    }
    try (Screen screen = screen(options, environment)) {
      ClientSettings settings = pendingSettings.get();
      // Sessions are saved only at a terminal. A program on a pipe signs in each time.
      Optional<SavedSessions> sessions =
          screen.echoes()
              ? Optional.of(SavedSessions.ofUser(environment, settings.servers()))
              : Optional.empty();
      return new Console(
              screen,
              ZoneId.systemDefault(),
              settings,
              CONNECT_TIMEOUT,
              InstantSource.system(),
              sessions)
          .run(options.user(), password);
    }
  }

  /// Reads the first line of the file given with --password-file, if any.
  private static Optional<String> passwordFrom(Options options, PrintWriter err)
      throws IOException {
    if (options.passwordFile().isEmpty()) {
      return Optional.empty();
    }
    Path file = options.passwordFile().get();
    TextFile.exposureWarning(file).ifPresent(warning -> err.println("Warning: " + warning));
    return TextFile.read(file).lines().findFirst();
  }

  private static int script(ClientSettings settings, Options options) {
    PrintWriter err = TerminalWriter.of(new PrintWriter(System.err, true, StandardCharsets.UTF_8));
    LineNumberReader in = input();
    Optional<String> password;
    try {
      password = passwordFrom(options, err);
      if (options.passwordFile().isEmpty()) {
        password = Optional.ofNullable(in.readLine());
      }
    } catch (IOException e) {
      err.println(NO_PASSWORD + e);
      return Console.USAGE_ERROR;
    }
    if (options.user().isEmpty() || password.isEmpty()) {
      err.println("A script needs --user NAME and a password; see --password-file.");
      return Console.USAGE_ERROR;
    }
    PrintWriter out = TerminalWriter.of(new PrintWriter(System.out, false, StandardCharsets.UTF_8));
    StandardOutput.exitOnFailure();
    return new Script(settings, CONNECT_TIMEOUT, in, out, err, options.json(), !options.batch())
        .run(options.user(), password.get(), options.to());
  }

  /// Returns true unless NO_COLOR is set (no-color.org).
  static boolean colours(Map<String, String> environment) {
    return environment.getOrDefault("NO_COLOR", "").isEmpty();
  }

  /// Returns true for a terminal that cannot move its cursor.
  static boolean isDumb(Map<String, String> environment) {
    String term = environment.getOrDefault("TERM", "");
    return term.isEmpty() || term.equals("dumb");
  }

  private static LineNumberReader input() {
    Charset charset = Charset.forName(System.getProperty("stdin.encoding", "UTF-8"));
    return new LineNumberReader(new InputStreamReader(System.in, charset));
  }

  private static Optional<String> readWithoutEcho(
      String prompt, BufferedReader in, PrintWriter out) {
    // JLine cannot switch off the echo of a terminal whose type is `dumb`. Closing restores it.
    try (Terminal terminal =
        TerminalBuilder.builder()
            .system(true)
            .type("ansi")
            .dumb(false)
            .graphemeCluster(false)
            .nativeSignals(false)
            .build()) {
      terminal.echo(false);
      out.append(prompt).flush();
      String line = in.readLine();
      out.println();
      out.flush();
      return Optional.ofNullable(line);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Screen screen(Options options, Map<String, String> environment) {
    Optional<java.io.Console> console =
        Optional.ofNullable(System.console()).filter(java.io.Console::isTerminal);
    if (console.isEmpty()) {
      return new Screen.Plain(
          input(),
          TerminalWriter.of(new PrintWriter(System.out, true, StandardCharsets.UTF_8)),
          Optional.empty());
    }
    if (options.plain() || isDumb(environment)) {
      // The console's own reader would hide the rest of a paste: it reads ahead, and never reports
      // waiting input.
      BufferedReader in = input();
      PrintWriter out = console.get().writer();
      return new Screen.Plain(in, out, Optional.of(prompt -> readWithoutEcho(prompt, in, out)));
    }
    try {
      // Otherwise JLine would turn some keys into signals that stop the line editor.
      System.setProperty(TerminalBuilder.PROP_SOFTWARE_SIGNALS, "false");
      return new TerminalScreen(
          // Probing the terminal's capabilities would swallow any input typed in the meantime.
          TerminalBuilder.builder().system(true).graphemeCluster(false).build(),
          new FileInputStream(FileDescriptor.in),
          colours(environment));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// The options of the `chat` command.
  ///
  /// @param user the account name, or an empty string to prompt for it
  /// @param plain whether to print plain lines without colours, even on a full terminal
  /// @param batch whether to execute the input lines and print only their results
  /// @param json whether to print events and responses as JSON lines
  /// @param passwordFile a file with the password on its first line. If empty, `batch` and `json`
  ///   read the password from the first line of the input.
  /// @param to the `@account` or `#room` to which the input is sent as it is
  public record Options(
      String user,
      boolean plain,
      boolean batch,
      boolean json,
      Optional<Path> passwordFile,
      Optional<String> to) {
    /// Returns true for the modes without prompts.
    boolean isScript() {
      return batch || json || to.isPresent();
    }
  }
}
