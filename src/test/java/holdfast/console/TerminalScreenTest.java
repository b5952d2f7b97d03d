package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.EventCursor;
import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import holdfast.api.TestPayloads;
import holdfast.client.ClientFixture;
import holdfast.client.ClientSettings;
import holdfast.client.FakeCluster;
import holdfast.client.FakeServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.jline.terminal.Size;
import org.jline.terminal.impl.LineDisciplineTerminal;
import org.jline.utils.ScreenTerminal;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Keys and output on a virtual terminal, with a fake server.
class TerminalScreenTest {
  private static final String ALT = "\u001b";
  private static final int COLUMNS = 80;
  private static final int ROWS = 24;
  private static final String UP = "\u001b[A";

  /// The screen content that a terminal renders from the output. Tests can wait for a text to
  /// appear.
  private static final class Shown extends ByteArrayOutputStream {
    /// Returns the screen's lines as one string.
    synchronized String screenText() {
      ScreenTerminal screen = new ScreenTerminal(COLUMNS, ROWS);
      screen.write(toString(StandardCharsets.UTF_8));
      long[] cells = new long[COLUMNS * ROWS];
      screen.dump(cells, new int[2]);
      StringBuilder text = new StringBuilder();
      for (int i = 0; i < cells.length; i++) {
        text.appendCodePoint(Math.max(' ', ScreenTerminal.cellCodePoint(cells[i])));
        if (i % COLUMNS == COLUMNS - 1) {
          text.append('\n');
        }
      }
      return text.toString();
    }

    void await(String text) {
      await(text, true);
    }

    void await(String text, boolean there) {
      Awaitility.await().until(this::screenText, screenText -> screenText.contains(text) == there);
    }
  }

  private static final class Window extends LineDisciplineTerminal {
    Window(Shown shown) throws IOException {
      super("test", "xterm-256color", shown, StandardCharsets.UTF_8);
    }

    void endInput() throws IOException {
      slaveInputPipe.close();
    }
  }

  private final Shown shown = new Shown();
  private final AtomicLong now = new AtomicLong(FakeCluster.NOON);
  private FakeCluster world;
  private FakeServer server;
  private SavedSessions sessions;

  @TempDir private Path temp;

  private Window terminal;
  private CompletableFuture<Integer> status;

  /// Logs in as alice, who has conversations with `@bob` and `#team`.
  @BeforeEach
  void start() throws Exception {
    world = new FakeCluster();
    world.account("alice", "correct horse");
    server = world.server("1");
    sessions = new SavedSessions(temp, List.of(server.address()));
    terminal = new Window(shown);
    terminal.setSize(Size.of(COLUMNS, ROWS));
    ClientSettings client =
        new ClientSettings(List.of(server.address()), "test", ClientFixture.LONG_TIMEOUTS);
    Console console =
        new Console(
            new TerminalScreen(terminal, InputStream.nullInputStream(), true),
            ZoneOffset.UTC,
            client,
            Duration.ofSeconds(20),
            () -> Instant.ofEpochMilli(now.get()),
            Optional.of(sessions));
    status = new CompletableFuture<>();
    Thread.ofPlatform()
        .daemon()
        .start(() -> {
          try {
            status.complete(console.run("alice", Optional.empty()));
          } catch (RuntimeException e) {
            status.completeExceptionally(e);
          }
        });
    shown.await("password: ");
    type("correct horse\r");
    shown.await("alice on server 1");
  }

  @AfterEach
  void stop() throws Exception {
    if (!status.isDone()) {
      type("\u0003\u0003\u0004");
    }
    assertEquals(Console.SUCCESS, status.get());
    terminal.close();
    world.close();
  }

  private void type(String keys) throws IOException {
    terminal.processInputBytes(keys.getBytes(StandardCharsets.UTF_8));
  }

  private String sent() {
    ClientRequest.Send send = server.next(ClientRequest.Send.class);
    return send.to() + " " + send.text();
  }

  @Test
  void passwordIsMaskedAndNotKeptInTheHistory() throws Exception {
    String all = shown.toString(StandardCharsets.UTF_8);
    assertFalse(all.contains("horse"), all);
    assertTrue(all.contains("*************"), all);
    type(UP + UP + "@bob hello\r");
    assertEquals("@bob hello", sent());
  }

  @Test
  void messagesArePrintedOnceAndOthersAreCounted() throws Exception {
    shown.await("unread: @bob 2, #team 1");
    type("@bob hello\r");
    shown.await("12:00 alice: hello");
    world.mention("#team", "carol", "are you there, @alice?", "alice");
    shown.await("unread: #team 1 (1 for you)");
    assertEquals(2, shown.screenText().split("hello", -1).length, shown::screenText);
    Awaitility.await()
        .until(() -> shown.toString(StandardCharsets.UTF_8).contains("]9;carol in #team: are you"));
  }

  @Test
  void unreadConversationsBeyondTheFirstPageAreCounted() {
    server.script((peer, request) -> {
      if (!(request instanceof ClientRequest.Conversations page)) {
        return false;
      }
      boolean isFirst = page.after().isEmpty();
      OkPayload.Conversation row =
          TestPayloads.conversation(isFirst ? "#new" : "@zoe", 7, 0, 7, 0, Optional.empty());
      peer.ok(request, new OkPayload.Conversations(List.of(row), isFirst, Optional.empty()));
      return true;
    });
    // Joining a room reloads the list.
    String cursor = EventCursor.text(FakeCluster.ID, 1, 0);
    server
        .peers()
        .getLast()
        .push(
            TestPayloads.roomEvent(
                "#new", "joined", "alice", "alice", Optional.empty(), Optional.empty(), cursor));
    shown.await("@zoe 7");
  }

  @Test
  void replyPrintsUnreadMessagesFirst() throws Exception {
    type("/room #team\r");
    shown.await("-- #team --");
    world.add("@carol", "carol", "can you come?", Optional.empty());
    shown.await("@carol 1");
    type("/msg carol yes\r");
    shown.await("to @carol: yes");
    Awaitility.await()
        .until(() -> shown.screenText().split("@carol: can you come", -1).length == 3);
  }

  @Test
  void writingToAnotherConversationKeepsUnreadWhatItDoesNotPrint() throws Exception {
    type("/query bob\r");
    shown.await("-- @bob --");
    for (int i = 1; i <= 103; i++) {
      world.add("#plans", "carol", "plan " + i, Optional.empty());
    }
    shown.await("#plans 103");
    type("/msg #plans agreed\r");
    shown.await("#plans has 3 more unread");
    // The count includes the user's own message.
    shown.await("#plans 4");
  }

  @Test
  void openingAConversationReadsALongBacklogFromItsOldestMessage() throws Exception {
    type("/query bob\r");
    shown.await("-- @bob --");
    for (int i = 1; i <= 131; i++) {
      world.add("#plans", "carol", "plan " + i, Optional.empty());
    }
    shown.await("#plans 131");
    type("/room #plans\r");
    shown.await("31 more unread");
    while (true) {
      ClientRequest.MarkRead read = server.next(ClientRequest.MarkRead.class);
      if (read.conversation().equals("#plans")) {
        assertEquals(100, read.seq());
        break;
      }
    }
    type("/more\r");
    shown.await("plan 131");
    assertEquals(131, server.next(ClientRequest.MarkRead.class).seq());
  }

  @Test
  void unreadMentionsAreAnnouncedAtSignIn() throws Exception {
    server.next(ClientRequest.Mentions.class); // that of the first sign-in
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.Mentions) {
        peer.ok(request, new OkPayload.Mentions(List.of(), Optional.empty(), true, 3));
      }
      return request instanceof ClientRequest.Mentions;
    });
    type("\f/logout\r");
    shown.await("name: ");
    type("alice\r");
    shown.await("password: ");
    type("correct horse\r");
    shown.await("3 unread messages for you: /mentions");
  }

  @Test
  void directMessagesAndMentionsElsewhereAreShownWithTheirSender() throws Exception {
    type("/query bob\r");
    shown.await("-- @bob --");
    world.add("#plans", "carol", "lunch for `@alice`", Optional.empty());
    world.mention("#plans", "carol", "you too", "alice");
    world.add("@dave", "dave", "call me", Optional.empty());
    shown.await("@dave: call me");
    shown.await("#plans 2 (1 for you), @dave 1");
    String screenText = shown.screenText();
    assertTrue(
        screenText.contains("#plans carol: you too") && !screenText.contains("lunch"), screenText);
  }

  @Test
  void nothingIsMarkedAsReadUntilTheUserReturns() throws Exception {
    type("/room #plans\r");
    shown.await("-- #plans --");
    now.addAndGet(Duration.ofMinutes(2).toMillis());
    world.mention("#plans", "carol", "one", "alice");
    shown.await("carol: one");
    // Lets two ticks pass: only a tick removes an expired typing indicator.
    for (String typist : List.of("dave", "erin")) {
      server.peers().forEach(peer -> peer.push(new ServerEvent.Typing("#plans", typist)));
      shown.await(typist + " is typing");
      now.addAndGet(Duration.ofMinutes(1).toMillis());
      shown.await("is typing", false);
    }
    world.add("#plans", "carol", "two", Optional.empty());
    shown.await("carol: two");
    type(" ");
    assertEquals(2, server.next(ClientRequest.MarkRead.class).seq());
    assertEquals(List.of(1L), server.next(ClientRequest.MarkSeen.class).seqs());
  }

  @Test
  void pastedCrLfBecomesOneLineBreak() throws Exception {
    type("/query bob\r\u001b[200~one\r\ntwo\r\n\r\nthree\u001b[201~\r");
    assertEquals("@bob one\ntwo\n\nthree", sent());
  }

  @Test
  void unboundKeysInsertNothing() throws Exception {
    type("/query bob\ra\u001b[1;2A\u001b[15;5~\u001b[6~\u001b[1;6Hb c\u001b[1;3Dx\u001b[Fy\r");
    assertEquals("@bob ab xcy", sent());
  }

  @Test
  void anEmojiOfSeveralCodePointsTakesTwoColumnsOfTheTypedLine() throws Exception {
    String families = "👨‍👩‍👧‍👦".repeat(30);
    type("\u001b[200~" + families + "\u001b[201~");
    // JLine would break the line inside a family if it counted each person.
    Awaitility.await().until(() -> shown.toString(StandardCharsets.UTF_8).contains(families));
  }

  @Test
  void aFileIsUploadedAndItsLinkIsPrintedDirectlyBelowIt() throws Exception {
    Path file = Files.writeString(temp.resolve("the plan.txt"), "0123456789");
    CompletableFuture<Runnable> answerLinks = new CompletableFuture<>();
    ByteArrayOutputStream received = new ByteArrayOutputStream();
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.Upload upload) {
        received.writeBytes(upload.piece());
        peer.ok(request, new OkPayload.Uploaded(received.size(), 4, 1, 1));
      } else if (request instanceof ClientRequest.Links links) {
        OkPayload.Link link = new OkPayload.Link(links.files().getFirst(), "/f/1");
        answerLinks.complete(() -> peer.ok(request, new OkPayload.Links(List.of(link))));
      }
      return request instanceof ClientRequest.Upload || request instanceof ClientRequest.Links;
    });
    type("/query bob\r");
    shown.await("-- @bob --");
    type("/send '" + file + "'\r");
    assertEquals("@bob the plan.txt", sent());
    assertEquals("0123456789", received.toString(StandardCharsets.UTF_8));
    shown.await("alice: the plan.txt");
    world.add("@bob", "bob", "thanks", Optional.empty());
    world.add("#plans", "bob", "done", Optional.empty());
    shown.await("#plans 1");
    answerLinks.get().run();
    shown.await("bob: thanks");
    String screenText = shown.screenText();
    assertTrue(
        screenText.matches("(?s).*alice: the plan.txt\\s+the plan.txt \\(1 KB.*thanks.*"),
        screenText);
  }

  @Test
  void aReplyQuotesAParentThatWasNeverPrintedAndKeepsItsPlace() throws Exception {
    type("/room #team\r");
    shown.await("-- #team --");
    OkPayload.HistoryMessage parent =
        new OkPayload.HistoryMessage(
            700,
            "dave",
            "who has the key?",
            FakeCluster.NOON,
            Optional.empty(),
            Map.of(),
            Optional.empty(),
            false);
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.History) {
        peer.push(fromBob(901, "come by", Optional.empty()));
        peer.ok(request, new OkPayload.History(List.of(parent), true));
      }
      return request instanceof ClientRequest.History;
    });
    server.peers().forEach(peer -> peer.push(fromBob(900, "I have it", Optional.of(700L))));
    shown.await("come by");
    String screenText = shown.screenText();
    assertTrue(screenText.matches("(?s).*dave: who has the key.*I have it.*come by.*"), screenText);
  }

  private static ServerEvent fromBob(long seq, String text, Optional<Long> replyTo) {
    return new ServerEvent.Message(
        "#team",
        seq,
        "bob",
        text,
        FakeCluster.NOON,
        replyTo,
        Optional.empty(),
        EventCursor.text(FakeCluster.ID, seq, 0));
  }

  @Test
  void senderIsNotifiedOfUnreachedMention() throws Exception {
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.Unreached) {
        peer.ok(
            request,
            new OkPayload.Unreached(
                List.of(
                    new OkPayload.UnreachedAccount("dave", "not_member"),
                    new OkPayload.UnreachedAccount("ruta", "pending"))));
      }
      return request instanceof ClientRequest.Unreached;
    });
    type("/room #team\r");
    shown.await("-- #team --");
    type("please come, @dave\r");
    shown.await("dave is not in #team");
    shown.await("ruta has not signed in yet");
  }

  @Test
  void textOfOthersDoesNotControlTheTerminal() throws Exception {
    type("/room #team\r");
    shown.await("-- #team --");
    world.add("#team", "carol", "\u001b[2Jx\u009b31m \u202ereversed", Optional.empty());
    shown.await("reversed");
    String all = shown.toString(StandardCharsets.UTF_8);
    assertFalse(all.contains("\u001b[2J") || all.contains("\u009b") || all.contains("\u202e"), all);
  }

  @Test
  void eachConversationKeepsItsInputLine() throws Exception {
    type("/room #team\r/query bob\rjust between us" + ALT + "/hello all\r");
    assertEquals("#team hello all", sent());
    type("half" + ALT + "/, bob\r" + ALT + "/ way\r");
    assertEquals("@bob just between us, bob", sent());
    assertEquals("#team half way", sent());
  }

  @Test
  void altAOpensTheNextUnreadConversation() throws Exception {
    world.add("@carol", "carol", "hi, alice: hi", Optional.empty());
    world.add("#team", "carol", "hi", Optional.empty());
    shown.await("@carol 1");
    // The mute counts even though no server has acknowledged it.
    server.script((_, request) -> request instanceof ClientRequest.SetPreference);
    type("/mute bob\r" + ALT + "ahello\r");
    assertEquals("@carol hello", sent());
  }

  @Test
  void secondMuteUnmutesBeforeTheFirstIsAcknowledged() throws Exception {
    server.script((_, request) -> request instanceof ClientRequest.SetPreference);
    type("/mute bob\r/mute bob\r");
    assertEquals(Optional.of("on"), server.next(ClientRequest.SetPreference.class).value());
    assertEquals(Optional.empty(), server.next(ClientRequest.SetPreference.class).value());
  }

  @ParameterizedTest
  @CsvSource({"/mute bob, is muted", "/ignore bob, are hidden", "/highlight lunch, ring the bell"})
  void rejectedSettingIsReportedInsteadOfConfirmed(String command, String confirmation)
      throws Exception {
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.SetPreference) {
        peer.fail(request, ErrorCode.LIMIT);
      }
      return request instanceof ClientRequest.SetPreference;
    });
    type(command + "\r");
    shown.await("As the test says");
    assertFalse(shown.screenText().contains(confirmation), shown::screenText);
  }

  @Test
  void settingsFollowOtherDevicesAndAreLoadedAgainAfterReconnecting() throws Exception {
    shown.await("unread: @bob 2, #team 1");
    server
        .peers()
        .forEach(peer -> peer.push(new ServerEvent.Preference("mute.@bob", Optional.of("on"))));
    shown.await("unread: #team 1");
    world.preference("mute.#team", Optional.of("on"));
    server.dropAll();
    shown.await("unread: @bob 2 ");
  }

  @Test
  void listIsChangedByAddingAndRemovingAWord() throws Exception {
    type("/ignore bob\r/ignore eve\r/unignore bob\r");
    assertEquals(Optional.of("bob"), server.next(ClientRequest.SetPreference.class).add());
    assertEquals(Optional.of("bob eve"), server.next(ClientRequest.SetPreference.class).value());
    assertEquals(Optional.of("bob"), server.next(ClientRequest.SetPreference.class).remove());
  }

  @Test
  void onlyEnterSends() throws Exception {
    type("@bob half\u000f way\rone" + ALT + "\rtwo\r");
    assertEquals("@bob half way", sent());
    assertEquals("@bob one\ntwo", sent());
  }

  @Test
  void pastedLinesAreOneMessageWithoutControlCharacters() throws Exception {
    type("@bob hi\r\u001b[200~  one\r    two\u0000\u0007\r\tthree\r\u001b[201~\r");
    assertEquals("@bob hi", sent());
    assertEquals("@bob   one\n    two\n\tthree", sent());
  }

  @Test
  void bigPasteIsSentAfterTheSecondEnter() throws Exception {
    String code = "x = 1\r".repeat(45).strip();
    type("/query bob\r\u001b[200~" + code + "\u001b[201~\r");
    shown.await("Send 45 lines, 269 characters?");
    type("\r\ronce\r");
    assertEquals("@bob " + code.replace('\r', '\n'), sent());
    assertEquals("@bob once", sent());
  }

  @Test
  void arrowUpInAnEmptyLineEditsTheNewestMessage() throws Exception {
    type("@bob first\rhelo\r");
    shown.await(": helo");
    type(UP + "\u007flo\r");
    ClientRequest.Edit edit = server.next(ClientRequest.Edit.class);
    assertEquals("hello", edit.text());
    assertEquals(2, edit.seq());
  }

  /// The queued text ends like the previous message, which must stay as it is.
  @ParameterizedTest
  @CsvSource({"not at pm, /edit not at pm", "5 pm, /edit ^ 5 pm"})
  void arrowUpReplacesAMessageInFlight(String text, String command) throws Exception {
    type("@bob pm\r");
    shown.await("alice: pm");
    server.script((_, request) -> request instanceof ClientRequest.Send);
    type(text + "\r");
    assertEquals("@bob pm", sent());
    assertEquals("@bob " + text, sent());
    shown.await("1 unsent");
    type(UP);
    shown.await("@bob> " + command);
    server.script((_, _) -> false);
    type("!\r");
    server.next(ClientRequest.Withdraw.class);
    shown.await("alice: " + text + "!");
    shown.await("unsent", false);
    assertEquals(List.of(), server.all(ClientRequest.Edit.class));
  }

  /// Otherwise `/delete` would delete the previous message.
  @Test
  void messageInFlightCanBeWithdrawn() throws Exception {
    type("@bob first\r");
    shown.await("alice: first");
    server.script((_, request) -> request instanceof ClientRequest.Send);
    type("a slip\r");
    assertEquals("@bob first", sent());
    assertEquals("@bob a slip", sent());
    shown.await("1 unsent");
    type("/delete\r");
    shown.await("unsent", false);
    server.script((_, _) -> false);
    type("second\r");
    shown.await("alice: second");
    String screenText = shown.screenText();
    assertTrue(
        screenText.contains("alice: first") && !screenText.contains("alice: a slip"), screenText);
  }

  @Test
  void ctrlCClearsTheLineAndKeepsItInTheHistory() throws Exception {
    type("@bob other\rcareful\u0003\u0003now\r");
    assertEquals("@bob other", sent());
    assertEquals("@bob now", sent());
    type("\u0012care\r");
    assertEquals("@bob careful", sent());
  }

  @Test
  void tabCompletesNamesAndEmoji() throws Exception {
    type("#te\tgood morning\r");
    assertEquals("#team good morning", sent());
    type("see bo\tabout it :tad\t\r");
    assertEquals("#team see @bob about it 🎉", sent());
  }

  @Test
  void unknownKeysDoNotEndConsole() throws Exception {
    List<String> odd =
        new ArrayList<>(
            List.of(
                "\u007f",
                "\u0080",
                "\u009b",
                "\u0018\u0005",
                "\u0018\u0016",
                "\u0016\u0000",
                "\u001b\u001b",
                "\u001b[",
                "\u001b[M !!",
                "\u001b[<0;1;1M",
                "\u001b[999;999~",
                "\u001bOz",
                "\u001b]0;title\u0007",
                "\u001b[I",
                "\u001b[?1;2c",
                "\u001b[1;1R",
                "\u001b-",
                "\u001b=",
                "\u001b#",
                "\u001b9999999x",
                "\u001b\u001099999999p"));
    for (char c = 0; c < ' '; c++) {
      odd.add(Character.toString(c));
      odd.add(ALT + c);
      odd.add("\u0018" + c);
    }
    odd.removeIf(key -> key.endsWith("\r") || key.endsWith("\n"));
    for (String key : odd) {
      // Ctrl-D quits on an empty line. The blanks complete a key sequence that expects more.
      type("x" + key + "  \u0003\u0003/msg bob alive\r");
      while (!sent().endsWith(" alive")) {
        // Skip whatever the key has entered.
      }
    }
    assertFalse(status.isDone());
  }

  @Test
  void draftSurvivesClosedWindow() throws Exception {
    type("/room #team\rhalf a li");
    shown.await("#team> half a li");
    terminal.endInput();
    assertEquals(Console.SUCCESS, status.get());
    assertEquals(Map.of("#team", "half a li"), sessions.find("alice").orElseThrow().drafts());
  }

  @Test
  void helpListsTheKeys() throws Exception {
    type("/help keys\r");
    shown.await("Alt-Enter ");
  }

  @Test
  void ctrlDQuitsOnAnEmptyLineOnly() throws Exception {
    type("ab\u0001\u0004\u0004");
    assertFalse(status.isDone());
    type("\u0004");
    assertEquals(Console.SUCCESS, status.get());
  }
}
