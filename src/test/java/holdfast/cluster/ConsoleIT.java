package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.RawClient;
import holdfast.util.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the console in a real terminal against real servers, one of which is killed. Whole screens
/// are compared as text, with times and server numbers normalized.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
final class ConsoleIT {
  private static final Path GOLDEN_SCREENS = Path.of("src/test/resources/holdfast/console");
  private static final String PASSWORD = "correct horse";
  private static final int SERVERS = 5;

  /// More messages than the console prints when it opens a room.
  private static final int MESSAGES = 60;

  private static final Pattern ON_SERVER = Pattern.compile("on server ([0-9]+)");

  /// The report of a failover that lost nothing, wrapped at any space. On a busy machine a server
  /// may miss the console's PING timeout at any time, or an election may be slow enough to be
  /// reported.
  private static final Pattern HARMLESS_FAILOVER =
      Pattern.compile(
          ("(?m)^(server \\d+ is (back|unavailable; on server \\d+) after [0-9.]+ s; nothing lost"
                  + "|No (primary|majority)[^.]+\\.[^.]+\\.|The servers accept messages again\\."
                  + "|Waiting for the servers: I won't)\n")
              .replace(" ", "\\s"));

  private static ServerProcesses servers;

  @BeforeAll
  static void start() throws Exception {
    Programs.require("tmux");
    servers = ServerProcesses.create(SERVERS);
    servers.startAll();
    servers.awaitPrimary();
  }

  @AfterAll
  static void stop() throws Exception {
    if (servers != null) {
      servers.close();
    }
  }

  private static TerminalSession chat(
      int columns, int rows, Map<String, String> environment, String... options) throws Exception {
    return TerminalSession.chat(servers, columns, rows, environment, options);
  }

  /// Registers an account in the sign-in dialog, after trying an invalid name.
  private static void signUp(TerminalSession terminal, String name) throws Exception {
    terminal.await("name:");
    terminal.line("/register no!name");
    terminal.await("A name has 1 to");
    terminal.await("new name:");
    terminal.line(name);
    terminal.await("Signing up as " + name);
    terminal.await("password:");
    terminal.line(PASSWORD);
    terminal.await("repeat the password:");
    terminal.line(PASSWORD);
    terminal.await("Welcome, " + name + ".");
  }

  /// Waits until the status line names a server, and returns its number.
  private static int server(TerminalSession terminal) throws InterruptedException {
    List<String> screen =
        terminal.await("a server in the status line", lines -> serverIn(lines).isPresent());
    return serverIn(screen).orElseThrow();
  }

  /// Reads only the status line, which is the last line that is not empty. Lines above it may
  /// report earlier failovers.
  private static Optional<Integer> serverIn(List<String> screen) {
    String status =
        screen.reversed().stream().filter(line -> !line.isEmpty()).findFirst().orElse("");
    return ON_SERVER.matcher(status).results().findFirst().map(on -> Integer.parseInt(on.group(1)));
  }

  /// Returns the screen without the parts that differ between runs: times and server numbers are
  /// replaced, and reports of harmless failovers are removed. The lines that those reports pushed
  /// off the top are included again.
  private static String normalizedScreen(TerminalSession terminal, int rows)
      throws IOException, InterruptedException {
    String text = String.join("\n", terminal.scrollbackAndScreen());
    List<String> lines = HARMLESS_FAILOVER.matcher(text).replaceAll("").lines().toList();
    return String.join("\n", lines.subList(Math.max(0, lines.size() - rows), lines.size()))
            .replaceAll("\\b[0-9]{2}:[0-9]{2}\\b", "12:00")
            .replaceAll("\\b(on server|to server) [0-9].*?( ·|\n|$)", "$1 1$2")
        + "\n";
  }

  /// Compares the screen with its golden file. `-Dpictures.rewrite=true` rewrites the golden files;
  /// review the diff afterwards.
  private static void assertScreen(String name, TerminalSession terminal, int rows)
      throws Exception {
    Path file = GOLDEN_SCREENS.resolve(name + ".txt");
    if (Boolean.getBoolean("pictures.rewrite")) {
      Files.createDirectories(GOLDEN_SCREENS);
      Files.writeString(file, normalizedScreen(terminal, rows));
    }
    String expected = Files.readString(file);
    try {
      terminal.await(
          "the screen in " + file, _ -> normalizedScreen(terminal, rows).equals(expected));
    } catch (AssertionError e) {
      assertEquals(expected, normalizedScreen(terminal, rows), e.getMessage());
    }
  }

  /// Sends a signal to every server.
  private static void signalAll(String name) throws IOException, InterruptedException {
    for (int number = 1; number <= SERVERS; number++) {
      servers.signal(number, name);
    }
  }

  @ParameterizedTest
  @CsvSource({"80, 24, ann, ben, true", "40, 20, eve, fay, false"})
  @Order(1)
  void conversationMatchesGoldenScreen(
      int columns, int rows, String one, String two, boolean colour) throws Exception {
    Map<String, String> environment = colour ? Map.of() : Map.of("NO_COLOR", "1");
    String room = "#trip-" + one;
    try (TerminalSession first = chat(columns, rows, environment);
        TerminalSession second = chat(80, 24, environment)) {
      signUp(first, one);
      signUp(second, two);
      first.line("/create " + room + " Where to go in May");
      first.await(room + " was created;");
      first.type("Hello! :tad\t");
      first.await("Hello! :tada:");
      first.press("Enter");
      first.await("Hello! 🎉");
      second.type("/jo\t");
      second.await("/join");
      second.line(room);
      second.await("Hello!");
      second.line("hi @" + one + ", how about the sea?");
      first.await("about the sea?");
      // Send a direct message while its recipient is typing in another conversation.
      first.type("The sea is");
      second.type("/query " + one.substring(0, 2) + "\t");
      second.await("/query " + one);
      second.press("Enter");
      second.line("don't tell the others");
      first.await("unread: @" + two + " 1");
      first.press("M-a");
      first.await("don't tell");
      // Servers that stall change nothing on the screen, apart from the report.
      signalAll("STOP");
      try {
        first.line("I won't");
        first.await(": no server");
      } finally {
        signalAll("CONT");
      }
      second.await("I won't");
      first.await(one + ": I won't");
      first.press("M-/");
      first.await("> The sea is");
      first.line(" fine");
      first.await(one + ": The sea is fine");
      first.line("/jion " + room);
      first.await("Did you mean /join?");
      assertScreen("conversation-" + columns + "x" + rows, first, rows);
      boolean coloured = first.coloured().matches("(?s).*\u001b\\[3[1-6]m.*");
      assertEquals(colour, coloured, first.coloured());
      first.press("C-d");
      first.await("ended with 0");
    }
  }

  @Test
  @Order(2)
  void earlierPagesAreLoadedAndTheScreenCanBeResized() throws Exception {
    try (RawClient writer = RawClient.connect(servers.clientPort(2));
        TerminalSession reader = chat(80, 24, Map.of())) {
      writer.ok("REGISTER", "{'username':'gus','password':'" + PASSWORD + "'}");
      writer.ok("LOGIN", "{'username':'gus','password':'" + PASSWORD + "'}");
      writer.ok("CREATE_ROOM", "{'room':'#long'}");
      for (int i = 1; i <= MESSAGES; i++) {
        writer.ok("SEND", "{'to':'#long','text':'message " + i + "'}");
      }
      signUp(reader, "hal");
      reader.line("/join #long");
      reader.await("message " + MESSAGES);
      for (int first = MESSAGES - 39; first > 0; first -= 20) {
        reader.press("PageUp");
        String earlier = "gus: message " + first;
        reader.await(earlier, screen -> shows(screen, earlier));
      }
      reader.type("half a line");
      for (int columns : List.of(120, 50, 80)) {
        reader.resize(columns, columns / 4);
        reader.await(
            "the input and status lines at " + columns + " columns",
            screen ->
                screen.size() == columns / 4
                    && shows(screen, "#long> half a line")
                    && screen.stream().anyMatch(line -> line.contains("#long on server")));
      }
      reader.press("C-c");
      // Search the input history.
      reader.press("C-r");
      reader.type("joi");
      reader.await("/join #long");
      reader.press("C-c", "C-c");
      reader.line("/quit");
      reader.await("ended with 0");
    }
  }

  @Test
  @Order(2)
  void messagesCanBeEditedDeletedAndSearched() throws Exception {
    try (TerminalSession writer = chat(80, 24, Map.of());
        TerminalSession reader = chat(80, 24, Map.of())) {
      signUp(writer, "mia");
      signUp(reader, "nic");
      writer.line("/create #lab");
      writer.await("#lab was created; you are its owner.");
      reader.line("/join #lab");
      reader.await("You are in #lab.");
      writer.line("the hotle is booked");
      reader.await("the hotle is booked");
      // Wait for the acknowledgement: until then, /edit would replace the pending message instead.
      writer.await("mia: the hotle is booked");
      writer.line("/edit the hotel is booked");
      reader.await("the hotel is booked (edited)");
      reader.line("/react 1 :tada:");
      writer.await("nic 🎉 the hotel is booked");
      reader.line("/reply ^1 at last");
      writer.await("(to mia: the hotel is booked)");
      writer.await("at last");
      writer.line("a slip");
      reader.await("a slip");
      writer.await("mia: a slip");
      writer.line("/delete");
      reader.await("(deleted)");
      reader.line("/search hotel");
      reader.await("1  #lab");
      reader.await("/show 1");
      writer.line("/topic Experiments");
      reader.await("mia set the topic of #lab: Experiments");
      // Typing notifications are sent every three seconds at most and may be lost, so keep typing
      // until one is shown.
      reader.await(
          "mia is typing",
          screen -> {
            writer.type("so");
            writer.press("BSpace", "BSpace");
            return screen.stream().anyMatch(line -> line.contains("mia is typing"));
          });
      writer.press("C-c");
      writer.line("/kick nic");
      reader.await("mia removed you from #lab");
      reader.line("/quit");
      reader.await("ended with 0");
    }
  }

  @Test
  @Order(2)
  void onlyTheDocumentedKeysExitTheConsole() throws Exception {
    try (TerminalSession terminal = chat(80, 24, Map.of())) {
      signUp(terminal, "olaf");
      for (String key : "Space a b c d e f g k o q r s t u v w x y z \\ ] ^ _".split(" ", -1)) {
        terminal.type("half");
        terminal.press("C-" + key, "C-c", "C-c");
      }
      terminal.line("/msg olaf still here");
      terminal.await("olaf: still here", screen -> shows(screen, "still here"));
      terminal.press("C-d");
      terminal.await("ended with 0");
    }
  }

  private static boolean shows(List<String> screen, String text) {
    return screen.stream().anyMatch(line -> line.endsWith(text));
  }

  @Test
  @Order(3)
  void serverFailureLosesNoInputAndDuplicatesNoMessage() throws Exception {
    try (TerminalSession sender = chat(80, 24, Map.of());
        TerminalSession recipient = chat(100, 30, Map.of())) {
      signUp(sender, "ivy");
      signUp(recipient, "jon");
      sender.line("/query jon");
      sender.line("before");
      recipient.await("unread: @ivy");
      recipient.press("M-a");
      recipient.await(" ivy: before");
      int killed = server(sender);
      sender.type("half a line");
      servers.kill(killed);
      sender.type(", and its end");
      sender.press("Enter");
      for (int i = 1; i <= 5; i++) {
        sender.line("after " + i);
      }
      sender.await("server " + killed + " is unavailable; on server");
      String gone = "server " + killed + " is unavailable; ";
      for (TerminalSession one : List.of(sender, recipient)) {
        List<String> screen = one.await("after 5", s -> shows(s, "ivy: after 5"));
        for (String text : List.of("before", "half a line, and its end", "after 1", "after 4")) {
          long times = screen.stream().filter(line -> line.endsWith(" ivy: " + text)).count();
          assertEquals(1, times, text + " in\n" + String.join("\n", screen));
        }
        assertTrue(screen.stream().filter(line -> line.contains(gone)).count() <= 1);
      }
      sender.press("C-d");
      sender.await("ended with 0");
      servers.start(killed);
      servers.awaitPrimary();
    }
  }

  @ParameterizedTest
  @CsvSource({"80, 24, kim, dumb", "200, 60, lea, xterm-256color"})
  @Order(4)
  void plainModePrintsLines(int columns, int rows, String name, String term) throws Exception {
    String[] options = term.equals("dumb") ? new String[0] : new String[] {"--plain"};
    try (TerminalSession plain = chat(columns, rows, Map.of("TERM", term), options)) {
      signUp(plain, name);
      plain.await("#general>");
      plain.line("/query " + name);
      plain.await("@" + name + ">");
      plain.line("note to self");
      plain.line("/conversations");
      plain.await(name + ": note to self");
      plain.line("/room #general");
      plain.await("-- #general --");
      plain.type("/msg " + name + " pasted\rsecret\r/yes\r");
      plain.await("no question is open");
      plain.line("/quit");
      plain.await("ended with 0");
      assertFalse(plain.coloured().contains("\u001b["), plain.coloured());
      assertFalse(String.join("\n", plain.scrollbackAndScreen()).contains(PASSWORD));
    }
  }

  @Test
  @Order(4)
  void consoleShowsOnlyWhatARestoreHasKept() throws Exception {
    try (ServerProcesses own = ServerProcesses.create(1)) {
      own.startAll();
      own.awaitPrimary();
      try (TerminalSession console = TerminalSession.chat(own, 100, 50, Map.of())) {
        signUp(console, "max");
        console.line("/query max");
        console.line("in the backup");
        console.await("max: in the backup");
        Commands.ok(own, "backup", "monday.backup");
        console.line("too late");
        console.await("max: too late");
        own.stopAll();
        Commands.ok(own, "restore", "monday.backup", "--yes");
        own.startAll();
        console.await("/switch changes");
        console.line("/switch");
        console.await("the restored history", s -> shows(sinceReset(s), "max: in the backup"));
        console.line("afterwards");
        List<String> shown = sinceReset(console.await("max: afterwards"));
        assertFalse(shows(shown, "too late") || shows(shown, "nothing lost"), shown::toString);
        // A console that is hung up on saves its state while the directory is being deleted.
        console.line("/quit");
        console.await("ended with 0");
      }
      own.passed();
    }
  }

  private static List<String> sinceReset(List<String> screen) {
    return screen.stream().dropWhile(line -> !line.contains("events were missed")).toList();
  }

  @Test
  @Order(5)
  void scriptReportsFailuresAndExitStatus() throws Exception {
    Path password = servers.workDirectory().resolve("password");
    Files.writeString(password, PASSWORD + "\n");
    try (RawClient account = RawClient.connect(servers.clientPort(3))) {
      account.ok("REGISTER", "{'username':'robot','password':'" + PASSWORD + "'}");
    }
    String[] batch = {"--batch", "--user", "robot", "--password-file", password.toString()};
    try (TerminalSession script = chat(80, 24, Map.of(), batch)) {
      script.line("@robot beep");
      script.line("/history @robot");
      script.await("robot: beep");
      script.line("@nobody hello");
      script.await("line 3: Not sent to @nobody: hello");
      script.press("C-d");
      script.await("ended with 4");
    }
    servers.passed();
  }

  @Test
  void answerThatIsTypedBeforeItsQuestionConfirmsNothing() throws Exception {
    try (ServerProcesses one = ServerProcesses.create(1)) {
      one.startAll();
      one.awaitPrimary();
      try (TerminalSession plain = TerminalSession.chat(one, 200, 50, Map.of(), "--plain")) {
        signUp(plain, "hasty");
        plain.await("No messages");
        one.signal(1, "STOP");
        plain.type("/help part\r/delete-room #general\r");
        plain.await("Also: /part");
        plain.line("/yes #general");
        one.signal(1, "CONT");
        plain.await("you had moved on");
        plain.await("Nothing was done");
      }
      one.passed();
    }
  }
}
