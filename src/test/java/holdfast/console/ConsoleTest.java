package holdfast.console;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.TestPayloads;
import holdfast.client.ClientFixture;
import holdfast.client.ClientSettings;
import holdfast.client.FakeCluster;
import holdfast.client.FakeServer;
import holdfast.transport.tls.ServerTrust;
import java.io.BufferedReader;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The console on a pipe, with a fake server.
class ConsoleTest {
  private static final InstantSource NOW =
      InstantSource.fixed(Instant.ofEpochMilli(FakeCluster.NOON));

  private FakeCluster world;
  private FakeServer server;
  private final StringWriter out = new StringWriter();

  @BeforeEach
  void start() {
    world = new FakeCluster();
    world.account("alice", "correct horse");
    server = world.server("1");
  }

  @AfterEach
  void stop() {
    world.close();
  }

  private int run(String user, String... lines) {
    return run(Optional.empty(), user, lines);
  }

  /// @param secrets present if a user types the lines, rather than a program
  private int run(
      Optional<Function<String, Optional<String>>> secrets, String user, String... lines) {
    Screen screen =
        new Screen.Plain(
            new BufferedReader(new StringReader(String.join("\n", lines) + "\n")),
            new PrintWriter(out, true),
            secrets);
    ClientSettings settings =
        new ClientSettings(List.of(server.address()), "test", ClientFixture.LONG_TIMEOUTS);
    return new Console(
            screen, ZoneOffset.UTC, settings, Duration.ofSeconds(20), NOW, Optional.empty())
        .run(user, Optional.empty());
  }

  /// Returns the output after the line `Connected to server …`.
  private List<String> printed() {
    // On a busy machine the first connection takes a while, which is reported.
    List<String> lines =
        out.toString()
            .lines()
            .dropWhile(line -> line.startsWith("no server has answered"))
            .toList();
    assertTrue(lines.getFirst().startsWith("Connected to server 1 ("), out.toString());
    return lines.subList(1, lines.size());
  }

  @Test
  void guestSignsInWithNameOnlyAndLeaves() {
    assertEquals(Console.SUCCESS, run("", "/guest", "/guest Anna", "#team hello", "/quit"));
    List<String> printed = printed();
    assertTrue(printed.get(1).startsWith("Name missing: /guest NAME."), printed::toString);
    assertTrue(printed.get(2).startsWith("Welcome, anna."), printed::toString);
    assertTrue(String.join(" ", printed).contains("/logout lets you keep it"), printed::toString);
    assertEquals(
        List.of("12:00 anna: hello", "You have left."),
        printed.subList(printed.size() - 2, printed.size()));
  }

  @Test
  void linesAfterNameAndPasswordAreMessages() {
    assertEquals(
        Console.SUCCESS, run("", "Alice", "correct horse", "#team hello", "and more", "/quit"));
    List<String> lines = printed();
    assertMentions(lines.get(0), "/register", "/help", "/quit");
    assertMentions(lines.get(1), "alice", "3 unread", "2 conversations", "@bob 2", "#team 1");
    assertEquals(
        List.of("12:00 alice: hello", "12:01 alice: and more"), lines.subList(2, lines.size()));
  }

  @Test
  void endOfInputQuits() {
    assertEquals(Console.SUCCESS, run("alice", "correct horse", "@bob hi"));
    assertEquals("12:00 alice: hi", printed().getLast());
  }

  @Test
  void openingConversationPrintsNewestMessages() {
    world.add("#team", "bob", "first", Optional.empty());
    world.add("#team", "carol", "second", Optional.empty());
    run("alice", "correct horse", "/room #team", "/history 1", "/more", "/more");
    assertEquals(
        List.of(
            "12:00 bob: first",
            "12:01 carol: second",
            "/more shows earlier messages.",
            "12:01 carol: second",
            "12:00 bob: first",
            "No earlier messages in #team."),
        printed().subList(1, 7));
    assertEquals(2, server.next(ClientRequest.MarkRead.class).seq());
  }

  @Test
  void writingToAConversationPrintsWhatWasUnreadAtSignIn() {
    for (int seq = 1; seq <= 9; seq++) {
      world.add("@bob", "bob", "news " + seq, Optional.empty());
    }
    run(Optional.of(_ -> Optional.of("correct horse")), "alice", "/msg bob agreed");
    assertMentions(out.toString(), "news 8", "news 9");
    assertFalse(out.toString().contains("news 7"), out::toString);
  }

  @Test
  void historyOfAnotherConversationDoesNotOpenIt() {
    world.add("@bob", "bob", "between us", Optional.empty());
    run("alice", "correct horse", "#team one", "/history @bob 1", "two");
    server.next(ClientRequest.Send.class);
    assertEquals("#team", server.next(ClientRequest.Send.class).to());
  }

  @Test
  void wrongPasswordOfExistingAccountDoesNotSuggestRegister() {
    onlyExisting("alice");
    run("", "alice", "let me in please", "/quit");
    assertMentions(printed().get(1), "As the test says");
    assertFalse(printed().get(1).contains("/register"));
  }

  @Test
  void wrongPasswordSuggestsRegister() {
    onlyExisting("alice");
    assertEquals(
        Console.SUCCESS,
        run("", "bob", "let me in please", "/register", "let me in please", "/quit"));
    List<String> printed = printed();
    assertMentions(printed.get(1), "As the test says", "/register bob");
    assertEquals("Welcome, bob. You are in #team.", printed.get(3));
  }

  @Test
  void shortPasswordIsRejectedBeforeRepetition() {
    List<String> asked =
        asked(List.of("short", "long enough", "long enough"), "/register dora", "/quit");
    assertEquals(List.of("password: ", "password: ", "repeat the password: "), asked);
    assertTrue(out.toString().contains("The password has 5 characters"), out.toString());
    assertEquals("dora", server.next(ClientRequest.Register.class).username());
  }

  /// Runs the console for a user at a terminal who enters `secrets`. Returns the prompts for
  /// secrets.
  private List<String> asked(List<String> secrets, String... lines) {
    Iterator<String> next = secrets.iterator();
    List<String> asked = new ArrayList<>();
    Screen screen =
        new Screen.Plain(
            new BufferedReader(new StringReader(String.join("\n", lines) + "\n")),
            new PrintWriter(out, true),
            Optional.of(prompt -> {
              asked.add(prompt);
              return Optional.of(next.next());
            }));
    ClientSettings settings =
        new ClientSettings(List.of(server.address()), "test", ClientFixture.LONG_TIMEOUTS);
    new Console(screen, ZoneOffset.UTC, settings, Duration.ofSeconds(20), NOW, Optional.empty())
        .run("", Optional.empty());
    return asked;
  }

  @Test
  void registerExplainsPasswordRules() {
    asked(List.of("long enough", "long enough"), "/register dora", "/quit");
    assertMentions(out.toString(), "Signing up as dora", "8 to 256", "forget");
  }

  @Test
  void takenNameIsReportedBeforePasswordPrompt() {
    onlyExisting("dora");
    List<String> secrets = List.of("long enough", "long enough");
    assertEquals(
        List.of("password: ", "repeat the password: "),
        asked(secrets, "/register dora", "d o", "dore"));
    assertTrue(out.toString().contains("dora is taken; choose another name."), out.toString());
    assertEquals("dore", server.next(ClientRequest.Register.class).username());
  }

  @Test
  void emptyNameCancelsRegister() {
    onlyExisting("dora");
    assertEquals(List.of(), asked(List.of(), "/register dora", "", "/register dora", "/quit"));
    assertTrue(out.toString().contains("Cancelled: no account was created."), out.toString());
  }

  @Test
  void inviteCodeIsPromptedForWhenRequired() {
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.Register register && register.inviteCode().isEmpty()) {
        peer.fail(request, ErrorCode.INVITE_CODE_NEEDED);
        return true;
      }
      if (request instanceof ClientRequest.Exists) {
        peer.ok(request, new OkPayload.Existence(false, false));
        return true;
      }
      return false;
    });
    List<String> secrets = List.of("long enough", "long enough");
    asked(secrets, "/register dora", "kibomu-tasole-refina", "/quit");
    assertEquals(Optional.empty(), server.next(ClientRequest.Register.class).inviteCode());
    assertEquals(
        Optional.of("kibomu-tasole-refina"),
        server.next(ClientRequest.Register.class).inviteCode());
    asked(secrets, "/register dora kibomu-tasole-refina", "/quit");
    assertEquals(
        Optional.of("kibomu-tasole-refina"),
        server.next(ClientRequest.Register.class).inviteCode());
  }

  /// Makes EXISTS return true for these names only.
  private void onlyExisting(String... names) {
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.Exists exists) {
        peer.ok(
            request, new OkPayload.Existence(List.of(names).contains(exists.username()), false));
        return true;
      }
      return false;
    });
  }

  @Test
  void failedPasswordIsAskedAgainWithoutEcho() {
    onlyExisting("alice");
    List<String> twice = List.of("long enough", "long enouhg", "long enough", "long enough");
    assertEquals(
        List.of("password: ", "repeat the password: ", "password: ", "repeat the password: "),
        asked(twice, "/register dora", "/quit"));
    assertEquals("dora", server.next(ClientRequest.Register.class).username());
    assertEquals(
        List.of("password: ", "password: "),
        asked(List.of("wrong horse", "correct horse"), "alice", "/quit"));
    assertEquals(
        List.of("old password: ", "old password: ", "new password: "),
        asked(List.of("wrong horse", "correct horse", ""), "/password alice", "/quit"));
  }

  @Test
  void loginToUnknownAccountSuggestsRegister() {
    onlyExisting("alice");
    assertEquals(List.of("password: "), asked(List.of("my password"), "alicia", "/quit"));
    assertTrue(
        out.toString().contains("There is no account alicia. /register alicia signs up."),
        out.toString());
  }

  @Test
  void aOneTimePasswordIsReplacedAtTheLogin() {
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.Login login
          && login.password().equals(Optional.of("kibomu-tasole"))) {
        peer.fail(request, ErrorCode.PASSWORD_EXPIRED);
        return true;
      }
      if (request instanceof ClientRequest.SetPassword set) {
        world.account(set.username().orElseThrow(), set.password());
        peer.ok(
            request, new OkPayload.PasswordSet("h1.alice", "i2.3fa9c012.1", OptionalInt.empty()));
        return true;
      }
      return false;
    });
    List<String> asked =
        asked(List.of("kibomu-tasole", "battery staple", "battery staple"), "alice", "/quit");
    assertEquals(List.of("password: ", "new password: ", "repeat the password: "), asked);
    assertTrue(out.toString().contains("This is a one-time password"), out.toString());
    assertTrue(out.toString().contains("Welcome, alice."), out.toString());
  }

  @Test
  void passwordCommandAsksForOldPasswordAndTwiceForNewOne() {
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.SetPassword) {
        peer.ok(
            request, new OkPayload.PasswordSet("h1.alice", "i2.3fa9c012.1", OptionalInt.empty()));
        return true;
      }
      return false;
    });
    List<String> asked =
        asked(
            List.of("correct horse", "battery staple", "battery staple"),
            "/password alice",
            "/quit");
    assertEquals(List.of("old password: ", "new password: ", "repeat the password: "), asked);
    ClientRequest.SetPassword set = server.next(ClientRequest.SetPassword.class);
    assertEquals("correct horse", set.old());
    assertEquals("battery staple", set.password());
    assertTrue(out.toString().contains("Password changed;"), out.toString());
  }

  @Test
  void differentNewPasswordsChangeNothing() {
    List<String> secrets = List.of("correct horse", "battery staple", "battery stable", "");
    asked(secrets, "/password alice", "/quit");
    assertTrue(out.toString().contains("The passwords differ."), out.toString());
    assertTrue(out.toString().contains("Password not changed."), out.toString());
    assertFalse(out.toString().contains("Password changed"), out.toString());
  }

  @Test
  void statusAndServerCommandsPrintReplies() {
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.Status) {
        peer.ok(
            request,
            TestPayloads.status(
                List.of(), Optional.of("1"), 7, 2, 1, false, Optional.empty(), Optional.empty()));
        return true;
      }
      return false;
    });
    run("alice", "correct horse", "/status", "/server");
    assertEquals(
        List.of(
            "server  address  role  behind",
            "Server 1 is primary in term 7; 1 more server may fail.",
            "Connected to server 1."),
        printed().subList(1, 4));
  }

  @Test
  void endOfInputBeforeLoginIsUsageError() {
    assertEquals(Console.USAGE_ERROR, run("", "alice", "wrong password"));
  }

  @Test
  void quitBeforeLoginSucceeds() {
    assertEquals(Console.SUCCESS, run("", "/help", "/quit"));
  }

  @Test
  void rejectionIsPrintedWithHint() {
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.JoinRoom) {
        peer.fail(request, ErrorCode.NO_SUCH_ROOM);
        return true;
      }
      return false;
    });
    run("alice", "correct horse", "/join #nowhere");
    assertMentions(printed().getLast(), "#nowhere", "private", "/create #nowhere");
  }

  @Test
  void unknownCommandSuggestsSimilarOne() {
    run("alice", "correct horse", "/jion #x", "hello?");
    assertMentions(printed().get(1), "no /jion", "/join?");
    assertMentions(printed().get(2), "/msg NAME TEXT", "/msg #ROOM TEXT");
  }

  @Test
  void anotherAccountCanLogInAfterLogout() {
    world.account("bob", "battery staple");
    run("alice", "correct horse", "/logout", "bob", "battery staple", "@alice hi");
    assertEquals("12:00 bob: hi", printed().getLast());
  }

  @Test
  void deleteAccountRequiresNameTwice() {
    run("", "/delete-account alice", "yes", "/quit");
    assertEquals("Cancelled: nothing was deleted.", printed().getLast());
    run("", "/delete-account alice", "alice", "correct horse");
    assertEquals("alice was deleted.", out.toString().lines().toList().getLast());
    server.next(ClientRequest.DeleteAccount.class);
  }

  @Test
  void connectionFailureNamesAddresses() {
    FakeServer gone = server;
    gone.kill();
    Screen screen =
        new Screen.Plain(
            new BufferedReader(new StringReader("")), new PrintWriter(out, true), Optional.empty());
    ClientSettings settings =
        new ClientSettings(List.of(gone.address()), "test", ClientFixture.LONG_TIMEOUTS);
    int status =
        new Console(screen, ZoneOffset.UTC, settings, Duration.ofMillis(1), NOW, Optional.empty())
            .run("", Optional.empty());
    assertEquals(Console.NOT_CONNECTED, status);
    assertMentions(out.toString().strip(), "No server", gone.address().toString(), "`up`");
  }

  @Test
  void textGoesToTheRoomThatWasJoined() {
    String code = "    if (x) {";
    run("alice", "correct horse", "/join #team", "hello", code, "//etc/hosts", "/q bob", "hi");
    List<String> sent = new ArrayList<>();
    while (sent.size() < 4) {
      ClientRequest.Send send = server.next(ClientRequest.Send.class);
      sent.add(send.to() + " " + send.text());
    }
    assertEquals(List.of("#team hello", "#team " + code, "#team /etc/hosts", "@bob hi"), sent);
  }

  @Test
  void mistypedNameSendsNothing() {
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.Users) {
        OkPayload.User anna =
            new OkPayload.User("amueller", true, 0, false, false, Optional.of("Anna Müller"));
        peer.ok(request, new OkPayload.Users(List.of(anna), false));
      }
      return request instanceof ClientRequest.Users;
    });
    List<String> lines = new ArrayList<>(List.of("correct horse"));
    for (String slip :
        List.of(
            "/query Anna Müller hi", "/query Müller", "/room team two", "/join a b", "@Jörg hi")) {
      lines.addAll(List.of("/room #team", slip, "just between us"));
    }
    lines.addAll(List.of("/msg Anna Müller hello", "/msg anna muller, hi", "/msg bob the end"));
    run("alice", lines.toArray(String[]::new));
    assertEquals("the end", server.next(ClientRequest.Send.class).text());
    assertMentions(out.toString(), "real name of @amueller");
  }

  @Test
  void queryFindsAPersonByTheirRealName() {
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.Users) {
        OkPayload.User bob =
            new OkPayload.User("bob", true, 0, false, false, Optional.of("Robert Müller"));
        peer.ok(request, new OkPayload.Users(List.of(bob), false));
      }
      return request instanceof ClientRequest.Users;
    });
    run("alice", "correct horse", "/query robert muller", "hello");
    assertEquals("@bob", server.next(ClientRequest.Send.class).to());
  }

  @Test
  void aScriptMarksOnlyWhatItRequestedAsRead() {
    world.add("#plans", "bob", "first", Optional.empty());
    server.script((_, request) -> {
      if (request instanceof ClientRequest.Users) {
        world.add("#plans", "bob", "second", Optional.empty());
      }
      return false;
    });
    run("alice", "correct horse", "/room #plans", "/users", "/users", "/users");
    assertEquals(1, server.next(ClientRequest.MarkRead.class).seq());
  }

  @Test
  void commandsOfTheSignInScreenSayWhereTheyWork() {
    run("alice", "correct horse", "/delete-account", "/guest x", "/password", "/register");
    printed().subList(1, 5).forEach(line -> assertMentions(line, "/logout"));
  }

  @Test
  void pipeKeepsTheStoredListsAndStillPrintsEverything() {
    world.preference("ignore", Optional.of("troll"));
    world.add("#plans", "troll", "boo", Optional.empty());
    run("alice", "correct horse", "/ignore spammer", "/room #plans", "/ignore");
    assertMentions(out.toString(), "troll: boo", "troll, spammer");
  }

  @Test
  void badLinesAreExplained() {
    run(
        "alice",
        "correct horse",
        "/join",
        "/create --private",
        "/msg @-bob hi",
        "/history #x 201",
        "/usr/bin/env python3",
        "/nick bobby",
        "/qiut");
    List<String> printed = printed();
    assertEquals("Usage: /join #ROOM", printed.get(1));
    assertEquals("Usage: /create #ROOM [TOPIC]", printed.get(2));
    assertTrue(printed.get(3).startsWith("@-bob is not a name: a name has"), printed::toString);
    assertMentions(printed.get(4), "COUNT", "1 to 200");
    assertMentions(printed.get(5), "no /usr/bin/env", "/help", "//usr/bin/env");
    assertMentions(printed.get(6), "/logout", "/register NAME");
    assertMentions(printed.get(7), "no /qiut", "/quit?");
  }

  @Test
  void commandThatNeedsANumberShowsItsUsageForAWord() {
    run("alice", "correct horse", "/save abc", "/unsave abc", "/unpin abc");
    List<String> usages = printed().stream().filter(line -> line.startsWith("Usage:")).toList();
    assertEquals(3, usages.size(), printed()::toString);
  }

  @Test
  void lastReturnsToARoomThatWasJustCreated() {
    run("alice", "correct horse", "/create #new", "/room #team", "/last", "hello");
    assertEquals("#new", server.next(ClientRequest.Send.class).to());
  }

  @Test
  void privateOptionCountsAnywhereAndAPublicRoomIsAnnounced() {
    List<String> lines =
        List.of("/create --private a pay", "/create b --private pay", "/create c pay --private");
    for (String line : lines) {
      run("alice", "correct horse", line);
      var request = server.next(ClientRequest.CreateRoom.class);
      assertEquals(
          new ClientRequest.CreateRoom(request.header(), request.room(), "pay", true), request);
    }
    run("alice", "correct horse", "/create d private");
    assertMentions(printed().getLast(), "#d", "public");
  }

  @Test
  void surplusArgumentsAreRejected() {
    List<String> lines =
        new ArrayList<>(List.of("correct horse", "/users a b", "/help a b", "/code end a b"));
    Commands.ALL.stream()
        .filter(entry -> !entry.usage().contains(" "))
        .forEach(entry -> lines.add(entry.usage() + " 5"));
    run("alice", lines.toArray(String[]::new));
    assertEquals(lines.size(), printed().size(), out::toString);
    printed().stream().skip(1).forEach(line -> assertMentions(line, "Usage:"));
  }

  @Test
  void newUserCanWriteInTheFirstRoomButAPipeOpensNothing() {
    run("", "/register erin", "long enough", "from a pipe");
    asked(List.of("long enough", "long enough"), "/register dora", "hello all");
    assertEquals(List.of("hello all"), world.texts());
  }

  @Test
  void rejectedServerIsNotSuspectedOfBeingDown() {
    ClientSettings settings =
        new ClientSettings(List.of(server.address()), "test", ClientFixture.LONG_TIMEOUTS)
            .trusting(ServerTrust.unencrypted());
    server.script((peer, request) -> {
      peer.fail(request, ErrorCode.TLS_REQUIRED);
      return true;
    });
    Screen screen =
        new Screen.Plain(
            new BufferedReader(new StringReader("")), new PrintWriter(out), Optional.empty());
    try (Events events = new Events(new Output.Lines(screen, LineRenderer.unwrapped()), true)) {
      events.open(settings);
      Awaitility.await().until(() -> out.toString().contains("the test says"));
      assertFalse(Console.noServer(settings, events).contains("running"));
    }
  }

  @Test
  void everyCommandHasAHelpText() {
    Commands.ALL.forEach(entry -> assertFalse(CommandHelp.describe(entry).isEmpty()));
  }

  @Test
  void overviewHasEveryCommandOnce() {
    assertEquals(
        Commands.ALL.stream().map(Commands.Entry::name).sorted().toList(),
        Commands.GROUPS.stream()
            .flatMap(group -> Stream.of(group.commands().split(" ")))
            .sorted()
            .toList());
  }
}
