package holdfast.tools;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.cluster.TerminalSession;
import holdfast.config.ServerConfig;
import holdfast.demo.LocalCluster;
import holdfast.operate.JavaCommand;
import holdfast.protocol.FreePorts;
import holdfast.replication.log.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Starts WeeChat, irssi and the console in terminals. The IRC clients keep logs, and are
/// configured with the unchanged output of `holdfast user irc`.
final class IrcUsers {
  static final String PASSWORD = "correct horse";
  private static final int SECRET_BYTES = 32;

  private static final Map<String, String> TERMINAL =
      Map.of("LC_ALL", "C.UTF-8", "TZ", "UTC", "TERM", "screen-256color");

  private final Path directory;
  private final ServerConfig config;

  /// Options that every command needs to find the cluster.
  private final List<String> options;

  private final String room;

  /// @param options `--config` and `--set` options of the cluster
  IrcUsers(Path directory, ServerConfig config, List<String> options, String room) {
    this.directory = directory;
    this.config = config;
    this.options = List.copyOf(options);
    this.room = room;
  }

  /// Returns settings for servers with host names and a secret, so that IRC clients use TLS and
  /// verify certificates.
  static List<String> servers(int count) throws IOException {
    List<String> settings = new ArrayList<>();
    List<Integer> ports = LocalCluster.freePorts(2 * count);
    for (int i = 0; i < count; i++) {
      settings.add(
          "server.%d=localhost:%d:%d".formatted(i + 1, ports.get(2 * i), ports.get(2 * i + 1)));
    }
    byte[] secret = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(secret);
    Path file = Files.createTempFile("holdfast-", ".secret");
    file.toFile().deleteOnExit();
    settings.add(
        "cluster.secret.file=" + Files.writeString(file, HexFormat.of().formatHex(secret)));
    settings.add("irc.port=" + FreePorts.take(count).getFirst());
    return settings;
  }

  /// Returns the lines that `holdfast user irc` prints for one client.
  ///
  /// @param client the heading above these lines
  List<String> settings(String name, String client) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(List.of("user", "irc", name));
    arguments.addAll(List.of("--certificate", directory.resolve("holdfast-ca.pem").toString()));
    arguments.addAll(options);
    Process process =
        new ProcessBuilder(JavaCommand.with(arguments))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException("holdfast user irc failed: " + output);
    }
    return output
        .lines()
        .dropWhile(line -> !line.equals(client))
        .skip(1)
        .takeWhile(line -> line.startsWith("  "))
        .map(line -> line.strip().replace("PASSWORD", PASSWORD))
        .toList();
  }

  /// Starts WeeChat and joins the room.
  Program weechat(String name, int columns, int rows) throws IOException, InterruptedException {
    Path home = directory.resolve("weechat-" + name);
    TerminalSession terminal =
        TerminalSession.start(
            directory, columns, rows, TERMINAL, List.of("weechat", "--dir", home.toString()));
    terminal.await("weechat");
    terminal.line("/set logger.file.flush_delay 0");
    Path log = home.resolve("logs").resolve("irc.holdfast." + room + ".weechatlog");
    return enter(new Program(name, "WeeChat", terminal, log), settings(name, "WeeChat"));
  }

  /// Starts irssi and joins the room.
  Program irssi(String name, int columns, int rows) throws IOException, InterruptedException {
    Path home = directory.resolve("irssi-" + name);
    TerminalSession terminal =
        TerminalSession.start(
            directory, columns, rows, TERMINAL, List.of("irssi", "--home=" + home));
    terminal.await("Irssi v");
    Path log = home.resolve("room.log");
    terminal.line("/set autolog_path " + log);
    terminal.line("/set autolog on");
    return enter(new Program(name, "irssi", terminal, log), settings(name, "irssi"));
  }

  private Program enter(Program user, List<String> settings)
      throws IOException, InterruptedException {
    for (String line : settings) {
      user.terminal.line(line);
    }
    user.terminal.await("End of /MOTD");
    user.terminal.line("/join " + room);
    user.terminal.await("has joined " + room);
    return user;
  }

  /// Starts the console and joins the room.
  ///
  /// @param rows must be large enough for all messages of the run
  ConsoleUser console(String name, int columns, int rows) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(List.of("chat"));
    arguments.addAll(options);
    Path state = Files.createDirectories(directory.resolve("console-" + name));
    Map<String, String> environment = new HashMap<>(TERMINAL);
    environment.put("XDG_STATE_HOME", state.toString());
    TerminalSession terminal =
        TerminalSession.start(directory, columns, rows, environment, JavaCommand.with(arguments));
    terminal.await("name:");
    terminal.line(name);
    terminal.await("password:");
    terminal.line(PASSWORD);
    terminal.await("Welcome");
    terminal.line("/join " + room);
    terminal.await("You are in " + room);
    return new ConsoleUser(name, terminal);
  }

  /// An IRC client in a terminal.
  final class Program implements RoomUser {
    private final String name;
    private final String program;
    private final TerminalSession terminal;
    private final Path log;

    private Program(String name, String program, TerminalSession terminal, Path log) {
      this.name = name;
      this.program = program;
      this.terminal = terminal;
      this.log = log;
    }

    TerminalSession terminal() {
      return terminal;
    }

    @Override
    public String name() {
      return name;
    }

    @Override
    public String program() {
      return program;
    }

    @Override
    public void write(String text) throws IOException, InterruptedException {
      terminal.line(text);
    }

    /// Returns the client's own log of the room.
    @Override
    public String shown() throws IOException {
      return Files.exists(log) ? Files.readString(log) : "";
    }

    /// Looks for the process's connection to one of the IRC ports.
    @Override
    public Optional<String> server() throws IOException, InterruptedException {
      Process process = new ProcessBuilder("ss", "-tnpH", "state", "established").start();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      process.waitFor();
      for (Member member : config.servers()) {
        String port = ":" + config.ircPort(member).orElseThrow() + " ";
        String owner = "((\"" + program.toLowerCase(Locale.ROOT) + "\"";
        if (output.lines().anyMatch(line -> line.contains(port) && line.contains(owner))) {
          return Optional.of(member.id().toString());
        }
      }
      return Optional.empty();
    }

    @Override
    public void close() {
      terminal.close();
    }
  }

  /// The console, whose screen is its log.
  record ConsoleUser(String name, TerminalSession terminal) implements RoomUser {
    private static final Pattern ON_SERVER = Pattern.compile("on server (\\S+)");

    @Override
    public String program() {
      return "console";
    }

    @Override
    public void write(String text) throws IOException, InterruptedException {
      terminal.line(text);
    }

    @Override
    public String shown() throws IOException, InterruptedException {
      return String.join("\n", terminal.screen());
    }

    @Override
    public Optional<String> server() throws IOException, InterruptedException {
      Matcher on = ON_SERVER.matcher(shown());
      String last = "";
      while (on.find()) {
        last = on.group(1);
      }
      return Optional.of(last).filter(server -> !server.isEmpty());
    }

    @Override
    public void close() {
      terminal.close();
    }
  }
}
