package holdfast.command;

import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.OkPayload;
import holdfast.client.ChatException;
import holdfast.config.ConfigException;
import holdfast.config.ConfigParsers;
import holdfast.console.TerminalWriter;
import holdfast.operate.ExitStatus;
import holdfast.operate.LogFile;
import holdfast.operate.OperatorClient;
import holdfast.replication.log.ServerId;
import holdfast.server.StartException;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.EnvironmentProxy;
import holdfast.util.FileOwner;
import holdfast.util.JournalPriority;
import holdfast.util.LogEncoder;
import holdfast.util.StandardOutput;
import holdfast.util.TextFile;
import holdfast.wire.ClientCodec;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.reflect.Method;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.helpers.NOP_FallbackServiceProvider;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/// The command line with all subcommands. Turns exceptions into a message and an [ExitStatus].
@Command(
    name = "holdfast",
    description = "A chat cluster that keeps talking while its servers die.",
    mixinStandardHelpOptions = true,
    versionProvider = HoldfastCommand.Version.class,
    synopsisSubcommandLabel = "COMMAND")
public final class HoldfastCommand implements Runnable {
  private static final List<Class<?>> SUBCOMMANDS =
      List.of(
          UpCommand.class,
          DownCommand.class,
          RestartCommand.class,
          SuperviseCommand.class,
          StatusCommand.class,
          HealthCommand.class,
          ChatCommand.class,
          OpenCommand.class,
          DemoCommand.class,
          InitCommand.class,
          MemberCommands.Add.class,
          JoinCommand.class,
          MemberCommands.Remove.class,
          MemberCommands.Replace.class,
          MemberCommands.Move.class,
          BackupCommand.class,
          RestoreCommand.class,
          CheckCommand.class,
          ImportCommand.class,
          ExportCommand.class,
          RetentionCommand.class,
          UserCommand.class,
          RoomCommand.class,
          UserCommand.RegistrationCommand.class,
          UserCommand.SsoCommand.class,
          BootstrapCommand.class,
          MemberCommands.Transfer.class,
          SurvivorCommand.class,
          CertificateCommand.class,
          ServerCommand.class,
          BenchCommand.class,
          DrillCommand.class,
          RehearseCommand.class,
          CommandLine.HelpCommand.class);

  /// Maps the first command of each help section to the section's heading. Sections follow the
  /// order of `SUBCOMMANDS`.
  static final Map<String, String> HEADINGS =
      Map.of(
          "up",
          "This machine",
          "chat",
          "Chatting",
          "init",
          "The cluster",
          "backup",
          "Data",
          "user",
          "Users",
          "bootstrap",
          "Special cases");

  /// Commands that log to standard error. Logging is off for all others, because it would disturb
  /// their output.
  private static final Set<Class<?>> SERVER_COMMANDS =
      Set.of(ServerCommand.class, SuperviseCommand.class, RehearseCommand.class);

  /// The final errors after which a request may have taken effect. All others are rejections.
  private static final Set<ErrorCode> FAILURE_CODES =
      Set.of(ErrorCode.INTERNAL, ErrorCode.FORGOTTEN);

  private static final Duration DURATION_MIN = Duration.ofSeconds(10);

  @Spec private CommandSpec spec;

  /// Runs the command given by `arguments` and exits with its status.
  public static void main(String[] arguments) {
    // The supervisor must not depend on jspawnhelper, which an update of the JDK replaces with an
    // incompatible one. Java reads this property at the first use of the environment.
    if (List.of(arguments).indexOf("supervise") == 0
        && "Linux".equals(System.getProperty("os.name"))) {
      System.getProperties().putIfAbsent("jdk.lang.Process.launchMechanism", "FORK");
    }
    if (arguments.length > 0 && !arguments[0].startsWith("-")) {
      prepareJson(arguments[0]);
    }
    EnvironmentProxy.allowPasswords();
    StandardOutput.install(System::exit);
    try {
      LogFile.limitSize();
    } catch (IOException e) {
      System.err.println(
          "holdfast: warning: cannot limit the size of the log file: " + FileOwner.describe(e));
    }
    System.exit(StandardOutput.exitStatus(commandLine(arguments).execute(arguments)));
  }

  /// Initializes Jackson on another thread, for the first responses that `command` will read. That
  /// takes longer than parsing the arguments and the config file. It must not log, because
  /// `execute` has yet to choose the logger.
  private static void prepareJson(String command) {
    List<Class<? extends OkPayload>> responses =
        command.equals("chat")
            ? List.of(
                OkPayload.Hello.class, OkPayload.LoggedIn.class, OkPayload.Conversations.class)
            : List.of(OkPayload.Status.class);
    Thread.ofPlatform().name("json-prepare").daemon().start(() -> ClientCodec.prepare(responses));
  }

  /// Creates the parser. If `arguments` start with a subcommand, only that subcommand is
  /// registered: scanning the options of all subcommands would take a fifth of a server's startup
  /// time.
  public static CommandLine commandLine(String... arguments) {
    CommandLine line = new CommandLine(new HoldfastCommand());
    subcommands(arguments).forEach(type -> line.addSubcommand(withOperations(type, arguments)));
    Optional.ofNullable(line.getSubcommands().get("help"))
        .ifPresent(help -> help.getCommandSpec().usageMessage().hidden(true));
    line.setCommandName(System.getProperty("holdfast.program", "holdfast"));
    line.setExecutionStrategy(HoldfastCommand::execute);
    line.setExecutionExceptionHandler(HoldfastCommand::onFailure);
    line.setParameterExceptionHandler(HoldfastCommand::onUsageError);
    // `@bob` is a user, even if a file is named `bob`.
    line.setExpandAtFiles(false);
    // In `--room --dry-run`, the value is missing.
    line.setUnmatchedOptionsAllowedAsOptionParameters(false);
    line.setUsageHelpAutoWidth(true);
    line.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING, _ -> "");
    line.getHelpSectionMap()
        .put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, HoldfastCommand::groupedCommands);
    line.setCaseInsensitiveEnumValuesAllowed(true);
    line.registerConverter(Path.class, HoldfastCommand::path);
    line.registerConverter(ServerId.class, HoldfastCommand::serverId);
    line.registerConverter(Duration.class, HoldfastCommand::duration);
    return line;
  }

  /// Returns true if `name` is the name or an alias of a subcommand.
  static boolean isCommand(String name) {
    return SUBCOMMANDS.stream()
        .map(type -> type.getAnnotation(Command.class))
        .anyMatch(
            command -> command.name().equals(name) || List.of(command.aliases()).contains(name));
  }

  /// Returns the commands shown in the help, grouped by heading.
  static Map<String, Map<String, CommandLine.Help>> groups(CommandLine.Help help) {
    Map<String, Map<String, CommandLine.Help>> groups = new LinkedHashMap<>();
    String heading = "Commands";
    for (Map.Entry<String, CommandLine.Help> command : help.subcommands().entrySet()) {
      heading = HEADINGS.getOrDefault(command.getValue().commandSpec().name(), heading);
      groups
          .computeIfAbsent(heading, _ -> new LinkedHashMap<>())
          .put(command.getKey(), command.getValue());
    }
    return groups;
  }

  private static String groupedCommands(CommandLine.Help help) {
    StringBuilder text = new StringBuilder();
    groups(help)
        .forEach((heading, commands) ->
            text.append(help.createHeading("%n%s:%n", heading)).append(help.commandList(commands)));
    return text.toString();
  }

  private static ServerId serverId(String text) {
    if (text.matches("[1-9]\\d{0,3}") && Integer.parseInt(text) <= ServerId.MAX) {
      return new ServerId(Integer.parseInt(text));
    }
    throw new TypeConversionException(
        "'" + text + "' is not a server number (1 to " + ServerId.MAX + ")");
  }

  /// Parses a duration like `10m`, as in the configuration file.
  private static Duration duration(String text) {
    return Optional.of(text)
        .filter(_ -> text.matches("\\d{1,6}[smhd]"))
        .flatMap(ConfigParsers::duration)
        .filter(duration -> duration.compareTo(DURATION_MIN) >= 0)
        .orElseThrow(() ->
            new TypeConversionException(
                "'" + text + "' is not a duration of at least 10s, like 90s, 10m or 2h"));
  }

  private static Path path(String text) {
    try {
      return Path.of(text);
    } catch (InvalidPathException e) {
      throw new TypeConversionException("'" + text + "' is " + TextFile.invalidPathMessage(e));
    }
  }

  private static List<Class<?>> subcommands(String... arguments) {
    String first = arguments.length == 0 ? "" : arguments[0];
    if (first.equals("--version") && arguments.length == 1) {
      return List.of();
    }
    for (Class<?> subcommand : SUBCOMMANDS) {
      boolean needsOthers = subcommand == CommandLine.HelpCommand.class;
      if (first.equals(subcommand.getAnnotation(Command.class).name()) && !needsOthers) {
        return List.of(subcommand);
      }
    }
    return SUBCOMMANDS;
  }

  /// Returns the end of a usage error that lists the operations of `command`.
  static String expectedOperations(CommandLine command) {
    return "; expected one of: " + String.join(", ", command.getSubcommands().keySet());
  }

  /// Creates the parser of a subcommand. If that does not add its operations itself, adds the one
  /// that `arguments` name, or else all of them: scanning those of `user` takes a tenth of a
  /// second.
  private static CommandLine withOperations(Class<?> subcommand, String... arguments) {
    CommandLine line = new CommandLine(subcommand);
    Command command = subcommand.getAnnotation(Command.class);
    if (!command.addMethodSubcommands()) {
      List<Method> all = CommandLine.getCommandMethods(subcommand, null);
      String given =
          arguments.length > 1 && arguments[0].equals(command.name()) ? arguments[1] : "";
      List<Method> named = all.stream().filter(method -> nameOf(method).equals(given)).toList();
      (named.isEmpty() ? all : named).forEach(line::addSubcommand);
    }
    return line;
  }

  private static String nameOf(Method operation) {
    String name = operation.getAnnotation(Command.class).name();
    return name.equals(CommandSpec.DEFAULT_COMMAND_NAME) ? operation.getName() : name;
  }

  private static int execute(ParseResult parsed) {
    boolean isServer =
        parsed.hasSubcommand()
            && SERVER_COMMANDS.contains(parsed.subcommand().commandSpec().userObject().getClass());
    if (!isServer) {
      // Logback would take a tenth of a short command's time to read its configuration.
      System.setProperty("slf4j.provider", NOP_FallbackServiceProvider.class.getName());
      System.setProperty("slf4j.internal.verbosity", "WARN");
    }
    filterOutput(parsed);
    return new CommandLine.RunLast().execute(parsed);
  }

  /// Escapes control characters in all further output, so that text from servers and other users
  /// cannot control the terminal. Help texts are not filtered, because they need escape sequences
  /// for bold type.
  private static void filterOutput(ParseResult parsed) {
    CommandLine root = parsed.commandSpec().commandLine();
    boolean isHelp =
        parsed.asCommandLineList().stream()
            .anyMatch(line -> line.isUsageHelpRequested() || line.getCommandSpec().helpCommand());
    if (!isHelp) {
      root.setOut(TerminalWriter.of(root.getOut()));
      root.setErr(TerminalWriter.of(root.getErr()));
    }
  }

  private static int onUsageError(ParameterException failure, String[] arguments) {
    CommandLine command = failure.getCommandLine();
    String problem = failure.getMessage();
    List<String> suggestions = List.of();
    if (failure instanceof UnmatchedArgumentException unmatched
        && !unmatched.getUnmatched().isEmpty()) {
      problem = "unknown argument or command: " + unmatched.getUnmatched().getFirst();
      boolean wantsOperation =
          command.getParent() != null
              && !command.getSubcommands().isEmpty()
              && !unmatched.isUnknownOption();
      if (wantsOperation) {
        problem += expectedOperations(command);
      } else {
        suggestions = unmatched.getSuggestions();
      }
    }
    PrintWriter err = command.getErr();
    err.println(
        "holdfast: "
            + problem
            + (suggestions.isEmpty()
                ? ""
                : "; did you mean " + String.join(" or ", suggestions) + "?"));
    err.println("Help: " + command.getCommandSpec().qualifiedName() + " --help");
    return ExitStatus.USAGE_ERROR;
  }

  /// Called without a subcommand.
  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "command missing");
  }

  private static int onFailure(Exception failure, CommandLine command, ParseResult parsed) {
    return switch (failure) {
      case ConfigException e -> {
        printFailure(command, e.getMessage());
        yield ExitStatus.USAGE_ERROR;
      }
      case StartException e -> {
        printFailure(command, e.getMessage());
        yield e.exitCode();
      }
      case StoreException e -> {
        printFailure(command, e.getMessage());
        yield switch (e.kind()) {
          case IN_USE -> ExitStatus.IN_USE;
          case REJECTED -> ExitStatus.REJECTED;
          case DISK -> ExitStatus.FAILED;
        };
      }
      case InvalidRequestException e -> {
        // The backquotes in this message mark field names, so they must not be expanded as
        // commands.
        command.getErr().println("holdfast: " + e.getMessage());
        yield ExitStatus.USAGE_ERROR;
      }
      case ChatException.Rejected e when !e.code().retry() && !FAILURE_CODES.contains(e.code()) -> {
        printFailure(command, "rejected: " + OperatorClient.reason(e));
        yield ExitStatus.REJECTED;
      }
      case ChatException.Rejected e -> {
        printFailure(command, e.getMessage() + " (" + e.code() + ")");
        yield ExitStatus.FAILED;
      }
      case IOException e -> {
        printFailure(command, FileOwner.describe(e));
        yield ExitStatus.FAILED;
      }
      default -> {
        failure.printStackTrace(command.getErr());
        yield ExitStatus.FAILED;
      }
    };
  }

  /// Prints why the command failed. Server commands use their log format.
  private static void printFailure(CommandLine command, String sentence) {
    boolean isServer = SERVER_COMMANDS.contains(command.getCommandSpec().userObject().getClass());
    command
        .getErr()
        .println(
            isServer && LogEncoder.isJson()
                ? LogEncoder.errorObject(HoldfastCommand.class.getName(), sentence)
                : (isServer ? JournalPriority.ofError() : "")
                    + "holdfast: "
                    + PrintedCommand.in(command.getCommandSpec(), sentence));
  }

  /// Reads the release number from the jar's manifest.
  static final class Version implements IVersionProvider {
    @Override
    public String[] getVersion() {
      String version = HoldfastCommand.class.getPackage().getImplementationVersion();
      return new String[] {"holdfast " + (version == null ? "(unknown version)" : version)};
    }
  }
}
