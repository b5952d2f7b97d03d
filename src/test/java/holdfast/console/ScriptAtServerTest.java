package holdfast.console;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.client.ClientFixture;
import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import holdfast.transport.tls.ServerTrust;
import java.io.InputStream;
import java.io.LineNumberReader;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs scripts against a real server, for commands whose logic is mostly on the server.
final class ScriptAtServerTest {
  @TempDir private static Path directory;
  private static TestServers servers;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.start(directory, 1, "web.address=127.0.0.1:0");
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  /// Runs a script, checks its exit status and returns what it printed.
  private static String run(int status, String user, String... lines) {
    return run(status, user, Optional.empty(), lines);
  }

  private static String run(int status, String user, Optional<String> to, String... lines) {
    StringWriter out = new StringWriter();
    Script script =
        new Script(
            new ClientSettings(
                    List.of(new HostPort("127.0.0.1", servers.port(1))),
                    "test",
                    ClientFixture.LONG_TIMEOUTS)
                .trusting(ServerTrust.unencrypted()),
            Duration.ofMinutes(1),
            new LineNumberReader(new StringReader(String.join("\n", lines))),
            new PrintWriter(out),
            new PrintWriter(out),
            false,
            false);
    assertEquals(status, script.run(user, TestServers.PASSWORD, to), out::toString);
    return out.toString();
  }

  @Test
  void aThreadIsShownAloneAndItsRepliesAreMentionsUntilItIsMuted() throws Exception {
    String ann = servers.newUser("ann").name();
    String ben = servers.newUser("ben").name();
    run(Console.SUCCESS, ann, "/create #trip", "where to?", "unrelated");
    run(Console.SUCCESS, ben, "/join #trip", "/reply 1 the sea");
    String shown = run(Console.SUCCESS, ann, "/room #trip", "/thread", "/thread 1 mute");
    String thread = shown.substring(shown.lastIndexOf("where to?"));
    assertEquals(2, thread.lines().count(), shown);
    assertMentions(thread, "the sea");

    run(Console.SUCCESS, ben, "/room #trip", "/reply 1 or the hills");
    String mentions = run(Console.SUCCESS, ann, "/mentions");
    assertMentions(mentions, "#trip", ben, "the sea");
    assertFalse(mentions.contains("hills"), mentions);
  }

  @Test
  void aRealNameNeverReachesTheAccountOfItsFirstWord() throws Exception {
    String anna = servers.newUser("anna").name();
    String namesake = servers.newUser("namesake").name();
    String boss = servers.newUser("boss").name();
    run(Console.SUCCESS, namesake, "/realname " + anna + " Maria Schmidt");
    String shown =
        run(
            Console.LINES_FAILED,
            boss,
            "/msg " + anna + " Schmidt, your raise is approved",
            "/msg " + anna + " lunch?");
    assertMentions(shown, "@" + namesake);
    String received = run(Console.SUCCESS, anna, "/query " + boss);
    assertMentions(received, "lunch?");
    assertFalse(received.contains("raise"), received);
  }

  @Test
  void aRoomIsFoundByItsTitleUnlessThatIsAmbiguous() throws Exception {
    String eve = servers.newUser("eve").name();
    Map<String, String> titles = Map.of("#r1", "Отдел 2", "#r2", "Plans", "#r3", "plans");
    try (RawClient owner = servers.client(1)) {
      owner.ok("LOGIN", "{'token':'%s'}".formatted(servers.newUser("owner").token()));
      for (String room : titles.keySet()) {
        owner.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
        owner.ok("SET_ROOM", "{'room':'%s','title':'%s'}".formatted(room, titles.get(room)));
      }
    }
    assertMentions(run(Console.SUCCESS, eve, "/join отдел 2", "/conversations"), "#r1");
    assertMentions(run(Console.LINES_FAILED, eve, "/join plans"), "#r2", "#r3");
  }

  /// Each round is a race between a response and its event.
  @Test
  void eachLineSeesTheEffectsOfEarlierLines() throws Exception {
    String fay = servers.newUser("fay").name();
    Path file = Files.writeString(directory.resolve("gone.txt"), "a plan");
    List<String> lines = new ArrayList<>();
    int rounds = 5;
    for (int i = 0; i < rounds; i++) {
      lines.addAll(List.of("/create #race" + i, "keep", "/send " + file, "/delete"));
      lines.addAll(List.of("gone", "gone", "/delete 4", "/delete"));
      lines.addAll(List.of("gone", "gone", "/hide 6", "/delete"));
      lines.addAll(List.of("/reply 1 gone", "/thread mute", "/delete", "/history"));
    }
    String shown = run(Console.SUCCESS, fay, lines.toArray(String[]::new));
    assertEquals(rounds, shown.lines().filter(line -> line.endsWith(": keep")).count(), shown);
    assertEquals(
        5L * rounds, shown.lines().filter(line -> line.endsWith("(deleted)")).count(), shown);
  }

  @Test
  void bareEditOrDeleteIsAnErrorAfterAMessageElsewhereOrARejectedLine() throws Exception {
    String gus = servers.newUser("gus").name();
    run(Console.SUCCESS, gus, "/create #bare", "keep");
    for (String line : List.of("/msg @" + gus + " note", "/typo", "/reply 99 no", "/pin 99")) {
      String errors =
          run(Console.LINES_FAILED, gus, "/room #bare", line, "/history", "/edit new", "/delete");
      assertMentions(errors, "line 4: ", "line 5: ", "#bare");
    }
    assertMentions(run(Console.SUCCESS, gus, "/room #bare").strip(), ": keep");
  }

  @Test
  void bareEditWorksAgainAfterTheScriptOpensOrWritesToTheConversation() throws Exception {
    String hal = servers.newUser("hal").name();
    String elsewhere = "/msg @" + hal + " note";
    run(Console.SUCCESS, hal, "/create #again", "1", elsewhere, "/room #again", "/edit one");
    run(Console.SUCCESS, hal, "/room #again", elsewhere, "2", "/edit two");
    run(Console.SUCCESS, hal, "/room #again", elsewhere, "/msg #again 3", "/edit three");
    run(Console.SUCCESS, hal, elsewhere, "#again 4", "/edit four");
    run(Console.SUCCESS, hal, "/room #again", "5", elsewhere, "/edit 5 five");
    assertMentions(
        run(Console.SUCCESS, hal, "/room #again"), "one", "two", "three", "four", "five");
  }

  @Test
  void bareEditOrDeleteMeansOnlyAMessageOfThisRun() throws Exception {
    String ida = servers.newUser("ida").name();
    run(Console.SUCCESS, ida, "/create #jobs", "other job");
    assertMentions(run(Console.LINES_FAILED, ida, "/room #jobs", "/edit mine"), "line 2: ");
    assertMentions(run(Console.LINES_FAILED, ida, "#jobs mine", "/delete", "/delete"), "line 3: ");
    assertMentions(run(Console.SUCCESS, ida, "/room #jobs"), ": other job");
  }

  @Test
  void bareNumberBeforeTextIsKeptUnlessTheScriptMayMeanItsOwnMessage() throws Exception {
    String jo = servers.newUser("jo").name();
    run(Console.SUCCESS, jo, "/create #refs", "a", "b");
    run(Console.SUCCESS, jo, "/room #refs", "/edit 1 A", "/reply 1 c", "/reply 2 d");
    String errors =
        run(
            Console.LINES_FAILED,
            jo,
            "#refs running",
            "/edit 2 tests failed",
            "/reply 1 pm",
            "/delete 1 2 strikes",
            "/delete ^1 2");
    assertMentions(errors, "/edit ^ 2 tests failed", "/reply ^1 pm", "line 4: ", "line 5: ");
    run(
        Console.SUCCESS,
        jo,
        "#refs e",
        "/edit ^ 2 tests failed",
        "/edit ^2 B",
        "/delete ^3 4 strikes");
    assertEquals(List.of("A", "B", "", "d", "running", "2 tests failed"), texts(jo, "#refs"));
  }

  @Test
  void inputIsPostedVerbatimAndALongOneIsSplitAtLineEnds() throws Exception {
    String kim = servers.newUser("kim").name();
    run(Console.SUCCESS, kim, "/create #reports");
    String report = "  Filesystem\tUse%\n/dev/sda1 9%\n\n#2 :+1:\n//x\n/quit";
    run(Console.SUCCESS, kim, Optional.of("#reports"), "\uFEFF" + report.replace("\n", "\r\n"), "");
    String line = "x".repeat(5_000);
    run(Console.SUCCESS, kim, Optional.of("#reports"), line, line, "a" + "🎉".repeat(4_096));
    assertEquals(
        List.of(report, line, line, "a" + "🎉".repeat(4_095), "🎉"), texts(kim, "#reports"));
    assertMentions(run(Console.LINES_FAILED, kim, Optional.of("#missing"), "text"), "#missing");
  }

  private static List<String> texts(String user, String room) throws Exception {
    try (RawClient reader = servers.client(1)) {
      reader.ok("LOGIN", TestServers.credentials(user));
      var page = reader.ok("HISTORY", "{'conversation':'%s'}".formatted(room));
      return page.path("messages").valueStream().map(one -> one.path("text").asString("")).toList();
    }
  }

  @Test
  void aSentFileArrivesUnchanged() throws Exception {
    String cat = servers.newUser("cat").name();
    String dan = servers.newUser("dan").name();
    byte[] content = new byte[100_001];
    new Random(1).nextBytes(content);
    Path file = Files.write(directory.resolve("the plan.bin"), content);
    run(Console.SUCCESS, cat, "/query " + dan, "/send " + file);

    String shown = run(Console.SUCCESS, dan, "/query " + cat).strip();
    assertMentions(shown, "the plan.bin (101 KB)");
    URI link = URI.create(shown.substring(shown.lastIndexOf(' ') + 1));
    try (InputStream download = link.toURL().openStream()) {
      assertArrayEquals(content, download.readAllBytes());
    }

    Path empty = Files.createFile(directory.resolve("empty"));
    String errors =
        run(Console.LINES_FAILED, cat, "/query " + dan, "/send " + empty, "/send " + directory);
    assertMentions(errors, "line 2: Cannot send empty", "line 3: Not sent");
  }
}
