package holdfast.console;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.IndexToken;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ClientFixture;
import holdfast.client.ClientSettings;
import holdfast.client.FakeCluster;
import holdfast.client.FakeServer;
import holdfast.client.HostPort;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The password is requested only once, and `/logout` revokes the session on all servers.
class SavedSessionsTest {
  @TempDir Path temp;
  private final FakeCluster world = new FakeCluster();
  private final AtomicInteger asked = new AtomicInteger();
  private final StringWriter out = new StringWriter();
  private FakeServer server;
  private SavedSessions sessions;

  @BeforeEach
  void start() {
    world.account("alice", "correct horse");
    server = world.server("1");
    sessions = new SavedSessions(temp.resolve("state"), List.of(server.address()));
  }

  @AfterEach
  void stop() {
    world.close();
  }

  /// Runs a console on a dumb terminal.
  private void run(String user, String... lines) {
    run(user, new BufferedReader(new StringReader(String.join("\n", lines) + "\n")));
  }

  private void run(String user, BufferedReader input) {
    Screen.Plain screen =
        new Screen.Plain(
            input,
            new PrintWriter(out, true),
            Optional.of(_ -> {
              asked.incrementAndGet();
              return Optional.of("correct horse");
            }));
    ClientSettings settings =
        new ClientSettings(List.of(server.address()), "test", ClientFixture.LONG_TIMEOUTS);
    new Console(
            screen,
            ZoneOffset.UTC,
            settings,
            Duration.ofSeconds(20),
            InstantSource.system(),
            Optional.of(sessions))
        .run(user, Optional.empty());
  }

  /// Runs alice's console, whose input ends after `line` once `condition` holds.
  private void runUntil(Callable<Boolean> condition, String line) {
    run(
        "alice",
        new BufferedReader(new StringReader(line)) {
          @Override
          public String readLine() throws IOException {
            String next = super.readLine();
            if (next == null) {
              Awaitility.await().until(condition);
            }
            return next;
          }
        });
  }

  /// `add` and `remove` change the servers that the console is configured with.
  @Test
  void sessionIsFoundAfterServersWereReplaced() throws IOException {
    Path directory = temp.resolve("changing");
    HostPort one = new HostPort("10.0.0.1", 8091);
    HostPort two = new HostPort("10.0.0.2", 8091);
    HostPort three = new HostPort("10.0.0.3", 8091);
    SavedSessions.Saved saved =
        new SavedSessions.Saved("alice", "a token", "#team", Map.of(), List.of(), List.of());
    new SavedSessions(directory, List.of(one, two))
        .change(SavedSessions.Saved.empty("alice"), saved);
    SavedSessions later = new SavedSessions(directory, List.of(two, three));
    assertEquals(Optional.of(saved), later.find("alice"));
    later.change(saved, saved);
    assertEquals(Optional.of(saved), new SavedSessions(directory, List.of(three)).find("alice"));
    assertEquals(
        Optional.empty(),
        new SavedSessions(directory, List.of(new HostPort("10.0.0.9", 8091))).find("alice"));
  }

  @Test
  void thePasswordIsAskedForOnce() throws IOException {
    run("alice", "/quit");
    run("", "/quit");
    run("alice", "/quit");
    assertEquals(1, asked.get());
    try (var files = Files.list(temp.resolve("state"))) {
      Path file = files.findFirst().orElseThrow();
      assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
    }
  }

  @Test
  void logoutEndsTheSessionOnTheServers() {
    run("alice", "/logout");
    assertTrue(server.next(ClientRequest.Logout.class).end());
    assertEquals(Optional.empty(), sessions.find(""));
  }

  @Test
  void draftIsRestored() throws IOException {
    SavedSessions.Saved saved =
        new SavedSessions.Saved(
            "bob",
            "h1.x",
            "#team",
            Map.of("#team", "half a li"),
            List.of(unsent("c-1")),
            List.of());
    sessions.change(SavedSessions.Saved.empty("bob"), saved);
    assertEquals(Optional.of(saved), sessions.find(""));
    assertEquals(Optional.empty(), sessions.find("alice"));
    SavedSessions elsewhere =
        new SavedSessions(temp.resolve("state"), List.of(new HostPort("other", 1)));
    assertEquals(Optional.empty(), elsewhere.find(""));
  }

  private static SavedSessions.Unsent unsent(String requestId) {
    return new SavedSessions.Unsent(
        "@anna", "one", 0, 12, requestId, "i2.3fa9c012.7", SavedSessions.Unsent.Kind.TEXT);
  }

  @Test
  void twoConsolesOfOneAccountKeepEachOthersDrafts() throws IOException {
    SavedSessions.Saved nothing = SavedSessions.Saved.empty("bob");
    SavedSessions.Saved first =
        new SavedSessions.Saved(
            "bob", "h1.x", "#team", Map.of("#team", "half"), List.of(unsent("a-1")), List.of());
    SavedSessions.Saved second =
        new SavedSessions.Saved(
            "bob", "h1.x", "@anna", Map.of("@anna", "hi"), List.of(unsent("b-1")), List.of());
    sessions.change(nothing, first);
    sessions.change(nothing, second);
    SavedSessions.Saved both = sessions.find("bob").orElseThrow();
    assertEquals(Map.of("#team", "half", "@anna", "hi"), both.drafts());
    assertEquals(List.of(unsent("a-1"), unsent("b-1")), both.unsent());
    sessions.change(first, nothing);
    assertEquals(Map.of("@anna", "hi"), sessions.find("bob").orElseThrow().drafts());
    assertEquals(List.of(unsent("b-1")), sessions.find("bob").orElseThrow().unsent());
  }

  /// A user who quits while there is no primary decides at the next start whether to resend. The
  /// servers deduplicate the message, so it is never stored twice.
  @Test
  void unacknowledgedMessageIsResentAfterRestartWithSameRequestId() {
    server.script((_, request) -> request instanceof ClientRequest.Send);
    run("alice", "/msg bob are you there?", "/quit");
    ClientRequest.Send first = server.next(ClientRequest.Send.class);
    assertTrue(out.toString().contains("Maybe not sent to @bob: are you there?"), out.toString());
    server.script((_, _) -> false);
    run("alice", "/query bob", "/retry", "/quit");
    assertMentions(out.toString(), "1 message may not", "@bob 1");
    ClientRequest.Send second = server.next(ClientRequest.Send.class);
    assertEquals("are you there?", second.text());
    assertEquals(first.header().requestId(), second.header().requestId());
    assertEquals(List.of(), sessions.find("alice").orElseThrow().unsent());
  }

  /// Deletes a message that gets no response, quits, and returns the message's header.
  private RequestHeader withdrawAndQuit() {
    server.hasPrimaryThatCannotCommit();
    run("alice", "/room #plans", "the door code", "/delete", "/quit");
    server.awaitDisconnections();
    server.hasPrimary(true);
    SavedSessions.Withdrawn saved = withdrawn().getFirst();
    assertTrue(IndexToken.idIn(FakeCluster.ID, saved.since()).isPresent());
    return RequestHeader.of(saved.requestId(), Optional.of(saved.since()));
  }

  private List<SavedSessions.Withdrawn> withdrawn() {
    return sessions.find("alice").orElseThrow().withdrawn();
  }

  private void rejectWithdrawals(ErrorCode code) {
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.Withdraw) {
        peer.fail(request, code);
      }
      return request instanceof ClientRequest.Withdraw;
    });
  }

  @Tag("slow")
  @Test
  void withdrawalOutlastsARestartAnotherAccountAndAnUpgrade() {
    RequestHeader header = withdrawAndQuit();
    assertMentions(out.toString(), "may still arrive in #plans");
    assertFalse(sessions.find("alice").orElseThrow().toString().contains("door"));
    world.account("bob", "correct horse");
    run("bob", "/quit");
    rejectWithdrawals(ErrorCode.UNKNOWN_TYPE);
    runUntil(() -> out.toString().contains("upgrade"), "");
    assertEquals(1, withdrawn().size());

    server.hasPrimary(true);
    runUntil(() -> withdrawn().isEmpty(), "");
    assertEquals(header, server.all(ClientRequest.Withdraw.class).getLast().header());
    assertEquals(List.of(), world.texts());
  }

  @Tag("slow")
  @Test
  void runningConsoleWithdrawsOnceTheUpgradeIsComplete() {
    withdrawAndQuit();
    AtomicInteger rejections = new AtomicInteger(2);
    server.script((peer, request) -> {
      boolean isRejected =
          request instanceof ClientRequest.Withdraw && rejections.getAndDecrement() > 0;
      if (isRejected) {
        peer.fail(request, ErrorCode.UNKNOWN_TYPE);
      }
      return isRejected;
    });
    runUntil(() -> withdrawn().isEmpty(), "");
    assertEquals(1, out.toString().lines().filter(line -> line.contains("upgrade")).count());
  }

  @Tag("slow")
  @Test
  void withdrawalIsRetriedOnceWritesAreAllowedAgain() {
    RequestHeader header = withdrawAndQuit();
    rejectWithdrawals(ErrorCode.FORBIDDEN);
    runUntil(() -> out.toString().contains("may still be in #plans"), "");
    assertEquals(1, withdrawn().size());

    server.hasPrimary(true);
    runUntil(() -> withdrawn().isEmpty(), "");
    assertEquals(header, server.all(ClientRequest.Withdraw.class).getLast().header());
  }

  @Tag("slow")
  @Test
  void failedWithdrawalIsReported() {
    withdrawAndQuit();
    rejectWithdrawals(ErrorCode.FORGOTTEN);
    runUntil(() -> out.toString().contains("may still be in #plans"), "");
    assertEquals(List.of(), withdrawn());
  }

  /// Saves a message for the next start that is older than any on the server.
  private void saveAnUnconfirmedMessage() throws IOException {
    run("alice", "/quit");
    SavedSessions.Saved saved = sessions.find("alice").orElseThrow();
    var old =
        new SavedSessions.Unsent(
            "#plans", "see you at 5", 0, 1, "earlier-1", "", SavedSessions.Unsent.Kind.TEXT);
    sessions.change(
        saved,
        new SavedSessions.Saved("alice", saved.token(), "", Map.of(), List.of(old), List.of()));
  }

  /// Runs alice's console. `steps` alternates between a line and the text that it must cause.
  private void converse(String... steps) {
    Iterator<String> next = List.of(steps).iterator();
    run(
        "alice",
        new BufferedReader(new StringReader("")) {
          private boolean isFirst = true;

          @Override
          public boolean ready() {
            return false;
          }

          @Override
          public String readLine() {
            if (!isFirst && next.hasNext()) {
              String expected = next.next();
              Awaitility.await().until(out::toString, all -> all.contains(expected));
            }
            isFirst = false;
            return next.hasNext() ? next.next() : null;
          }
        });
  }

  @Test
  void questionAboutARestoredMessageSaysThatOthersMayHaveReadIt() throws IOException {
    saveAnUnconfirmedMessage();
    converse("/room #plans", "No messages", "/delete", "to confirm");
    assertMentions(out.toString(), "see you at 5", "read it");
    assertFalse(out.toString().contains("pending"), out::toString);
  }

  @Test
  void bareDeleteMeansTheRestoredMessageAndBareEditTheNewest() throws IOException {
    saveAnUnconfirmedMessage();
    converse(
        "/room #plans", "No messages",
        "at the station", "",
        "/history", "at the station",
        "/edit at 6", "",
        "/delete", "to confirm",
        "/yes", "Deleted");
    assertMentions(out.toString().split("Deleted", -1)[1], "see you at 5");
    assertFalse(out.toString().contains("Replace"), out::toString);
    assertTrue(
        sessions.find("alice").orElseThrow().unsent().stream()
            .noneMatch(one -> one.text().contains("see you")));
  }

  @Test
  void queuedMessageCanBeWithdrawnBesideARestoredOne() throws IOException {
    saveAnUnconfirmedMessage();
    server.script((_, request) -> request instanceof ClientRequest.Send);
    converse(
        "/room #plans", "No messages",
        "the door code", "",
        "/delete", "to confirm",
        "/yes", "Deleted");
    assertMentions(out.toString(), "pending message", "the door code");
    assertFalse(out.toString().contains("read it"), out::toString);
    List<SavedSessions.Unsent> left = sessions.find("alice").orElseThrow().unsent();
    assertEquals(List.of("see you at 5"), left.stream().map(SavedSessions.Unsent::text).toList());
  }

  @Test
  void messageThatOneConsoleHasWithdrawnIsNotKeptForResendingByAnother() throws IOException {
    SavedSessions.Saved nothing = SavedSessions.Saved.empty("alice");
    var withdrawn = List.of(new SavedSessions.Withdrawn("@anna", "a-1", ""));
    sessions.change(
        nothing, new SavedSessions.Saved("alice", "h1.x", "", Map.of(), List.of(), withdrawn));
    sessions.change(
        nothing,
        new SavedSessions.Saved("alice", "h1.x", "", Map.of(), List.of(unsent("a-1")), List.of()));
    assertEquals(withdrawn, withdrawn());
    assertEquals(List.of(), sessions.find("alice").orElseThrow().unsent());
  }

  @Test
  void sessionFileOfAnEarlierReleaseIsRead() throws IOException {
    run("alice", "/quit");
    try (var files = Files.newDirectoryStream(temp.resolve("state"), "*.json")) {
      Files.writeString(
          files.iterator().next(),
          """
          {"username":"alice","token":"h1.alice","conversation":"","drafts":{},"unsent":[]}
          """);
    }
    assertEquals(List.of(), withdrawn());
  }

  @Test
  void withdrawalOfAnEarlierReleaseAsksForTheWholeLog() throws IOException {
    run("alice", "/quit");
    Files.writeString(
        stateFile("*.json"),
        """
        {"username":"alice","token":"h1.alice","conversation":"","drafts":{},"unsent":[],
         "withdrawn":[{"conversation":"#plans","requestId":"old-1"}]}
        """);
    run("alice", "/quit");
    RequestHeader header = server.next(ClientRequest.Withdraw.class).header();
    assertEquals(Optional.of("old-1"), header.requestId());
    assertEquals(Optional.of(0L), IndexToken.idIn("0".repeat(32), header.since().orElseThrow()));
    assertEquals(List.of(), withdrawn());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'username':'alice','token':'h1.alice','unsent':[{'text':'the only cop",
        "null",
        "{'username':'bob','token':'t','conversation':'','drafts':{},'unsent':[]}",
        "{'username':'alice','token':'t','conversation':'','drafts':{},'unsent':[],'withdrawn':[{'conversation':'a b','requestId':'1'}]}",
        "\u00ff\u00fe\u00fd"
      })
  void unreadableSessionFileIsSetAside(String content) throws IOException {
    run("alice", "/quit");
    byte[] bytes = content.replace('\'', '"').getBytes(StandardCharsets.ISO_8859_1);
    Files.write(stateFile("*.json"), bytes);

    run("alice", "/logout");
    Path aside = stateFile("*.unreadable");
    assertArrayEquals(bytes, Files.readAllBytes(aside));
    assertMentions(out.toString(), aside.toString(), "Signed out");
  }

  private Path stateFile(String glob) throws IOException {
    try (var files = Files.newDirectoryStream(temp.resolve("state"), glob)) {
      return files.iterator().next();
    }
  }

  @Test
  void logoutLeavesTheSessionToAnotherConsoleThatUsesIt() throws IOException {
    run("alice", "/quit");
    try (SessionUse _ = sessions.use("alice")) {
      run("", "/logout");
    }
    assertEquals(List.of(), server.all(ClientRequest.Logout.class));
    assertTrue(sessions.find("alice").isPresent());

    run("", "/logout");
    assertTrue(server.next(ClientRequest.Logout.class).end());
  }

  @Tag("slow")
  @Test
  void fileAndUncheckedMessageAreSavedAndSentAtTheNextStart() throws IOException {
    Path file = Files.writeString(temp.resolve("plan.txt"), "a plan");
    server.knowsNoPrimary();
    server.script((_, request) ->
        request instanceof ClientRequest.Upload || request instanceof ClientRequest.Users);
    run("alice", "/query bob", "/send " + file, "/msg bob see the plan", "/quit");
    server.awaitDisconnections();
    String id = server.next(ClientRequest.Upload.class).file();
    assertEquals(List.of(), world.texts());

    server.hasPrimary(true);
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.Upload upload) {
        peer.ok(request, new OkPayload.Uploaded(upload.size(), 4, 1, 1));
      }
      return request instanceof ClientRequest.Upload;
    });
    runUntil(() -> world.texts().size() == 2, "/query bob\n/retry");
    assertEquals(Set.of("plan.txt", "see the plan"), Set.copyOf(world.texts()));
    assertEquals(id, server.all(ClientRequest.Upload.class).getLast().file());
    assertEquals(List.of(), sessions.find("alice").orElseThrow().unsent());
  }

  /// After five wrong passwords, a server rejects further attempts for up to a minute.
  @Test
  void rateLimitedSignInIsReportedImmediately() {
    server.script((peer, request) -> {
      boolean rejected = request instanceof ClientRequest.Login && asked.get() < 2;
      if (rejected) {
        peer.fail(request, ErrorCode.RATE_LIMITED, OptionalLong.of(47_300));
      }
      return rejected;
    });
    run("alice", "/quit");
    assertTrue(out.toString().contains("Too many attempts. Try again in 48 s."), out.toString());
  }
}
