package holdfast.console;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.console.RunningConsole.Mode;
import holdfast.protocol.Crowds;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The console's questions, with a real server: each is asked, abandoned and confirmed. Every test
/// starts in a private room of Ann's, with one message from Bob and one from her.
@Tag("slow")
final class ConfirmationTest {
  private static final String QUESTION = "to confirm";
  private static TestServers servers;

  private RawClient ann;
  private RawClient bob;
  private String annName;
  private String bobName;
  private String room;
  private String other;
  private RunningConsole console;

  @BeforeAll
  static void startServer(@TempDir Path directory) throws Exception {
    servers = TestServers.start(directory, 1);
    try (RawClient operator = servers.operator(1)) {
      operator.ok("SET_REGISTRATION", "{'registration':'guests'}");
    }
  }

  @AfterAll
  static void stopServer() {
    servers.close();
  }

  private void start(Mode mode) throws IOException {
    annName = servers.newUser("ann").name();
    bobName = servers.newUser("bob").name();
    ann = servers.client(1);
    bob = servers.client(1);
    ann.ok("LOGIN", TestServers.credentials(annName));
    bob.ok("LOGIN", TestServers.credentials(bobName));
    room = "#town-" + annName;
    other = "#other-" + annName;
    for (String name : List.of(room, other)) {
      ann.ok("CREATE_ROOM", "{'room':'%s'}".formatted(name));
      bob.ok("JOIN_ROOM", "{'room':'%s'}".formatted(name));
    }
    ann.ok("SET_PRIVATE", "{'room':'%s','private':true}".formatted(room));
    send(bob, room, "rules");
    send(ann, room, "morning");
    console = new RunningConsole(servers.port(1), annName, mode);
    enter("/room " + room, "morning");
  }

  @AfterEach
  void stop() throws IOException {
    console.close();
    ann.close();
    bob.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void deletionIsConfirmedOnlyByYesAsTheNextLine(Mode mode) throws Exception {
    start(mode);
    assertMentions(enter("/delete 1", QUESTION), bobName, room, "rules");
    enter("/hide 1", QUESTION);
    enter("/delete 1", QUESTION);
    console.type("");
    enter("/yes", "no question");
    enter("/delete 1", QUESTION);
    enter("/delete 1", QUESTION);
    assertMentions(enter("/delete ^1 3 strikes", QUESTION), "rules");
    assertMentions(askAbandonAndAsk("/delete 1 2"), "rules", "morning");
    assertEquals(List.of("rules", "morning"), texts(ann));
    assertMentions(enter("/yes", "morning"), "Deleted", "rules");
    awaitTexts("", "");
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void answerIsNotPostedAndOnlyTheCommandConfirms(Mode mode) throws Exception {
    start(mode);
    for (String no : List.of("no", "N", "/no", "No, thanks")) {
      assertMentions(enter("/delete 2", QUESTION), "no to cancel");
      enter(no, "Not done");
    }
    enter("/yes", "no question");
    enter("/delete 2", QUESTION);
    for (String yes : List.of("y", "/y", "yes", " Yes! ", "yes please")) {
      enter(yes, QUESTION);
    }
    assertEquals(List.of("rules", "morning"), texts(bob));
    enter("/yes", "Deleted");
    say("yes");
    awaitTexts("rules", "", "yes");
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void hidingAsksAndAMissingTargetChangesNothing(Mode mode) throws Exception {
    start(mode);
    enter("/delete 1 9", "no message 9");
    enter("/delete 1 9", "no message 9");
    assertMentions(askAbandonAndAsk("/hide 1"), bobName, room, "rules");
    assertEquals(List.of("rules", "morning"), texts(ann));
    enter("/yes", "rules");
    assertEquals(List.of("morning"), texts(ann));
    awaitTexts("rules", "morning");
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void editAfterAMessageElsewhereAsksAndKeepsItsTarget(Mode mode) throws Exception {
    start(mode);
    say("mine");
    console.type("/msg " + bobName + " a secert");
    assertMentions(askAbandonAndAsk("/edit a secret"), room, "mine");
    assertEquals(List.of("rules", "morning", "mine"), texts(bob));
    send(ann, room, "by phone");
    console.await("by phone");
    console.type("/yes");
    awaitTexts("rules", "morning", "a secret", "by phone");
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void onlyTheLastSentMessageNeedsNoConfirmation(Mode mode) throws Exception {
    start(mode);
    say("one");
    enter("/edit two", "two (edited)");
    enter("/edit ^3 three", "three (edited)");
    enter("/delete 3", "(deleted)");
    assertMentions(console.await("Deleted"), "three");
    say("four");
    enter("/delete", "(deleted)");
    assertMentions(console.await("Deleted"), "four");
    assertMentions(enter("/delete", QUESTION), "morning");

    say("five");
    assertMentions(enter("/edit ^2 more guests", QUESTION), "morning");
    say("again");
    enter("/msg b!b secert", "not a name");
    enter("/edit secret", QUESTION);
    say("six");
    send(ann, other, "by phone");
    arrive(room, "marker");
    enter("/delete", QUESTION);
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void editAndDeleteAskAfterALineThatWasHeldRejectedOrUnknown(Mode mode) throws Exception {
    start(mode);
    arrive("@" + annName, "salary?");
    int round = 0;
    for (List<String> failed :
        List.of(
            List.of("/reply 80k", QUESTION),
            List.of("/mgs bob 80k", "no /mgs"),
            List.of("/reply 80", "/reply ^ 80"),
            List.of("/pin 999", "not exist"))) {
      for (String command : List.of("/edit 90k", "/delete")) {
        String text = "public" + round++;
        say(text);
        enter(failed.get(0), failed.get(1));
        assertMentions(enter(command, QUESTION), text);
      }
    }
    say("tpyo");
    enter("/edit typo", "typo (edited)");
    assertFalse(texts(bob).contains("90k") || texts(bob).contains(""));
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void replyToANumberAsksOnlyAfterNumbersOfAnotherConversation(Mode mode) throws Exception {
    start(mode);
    arrive("@" + annName, "when?");
    console.type("/reply ^1 a");
    enter("/reply soon", "\"rules\"");
    enter("/search when", "/show");
    enter("/reply ^1 b", QUESTION);
    enter("/numbers", "^2");
    console.type("/reply ^2 c");
    awaitTexts("rules", "morning", "a", "c");
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void bareNumberBeforeTextIsRejectedWithBothSpellings(Mode mode) throws Exception {
    start(mode);
    enter("/numbers", "^2");
    assertMentions(enter("/reply 2 pm", "/reply ^ 2 pm"), "/reply ^2 pm");
    console.type("/reply ^ 2 pm");
    awaitTexts("rules", "morning", "2 pm");
    say("many apples");
    enter("/edit 4 apples", "/edit ^ 4 apples");
    say("^ this");
    enter("/edit ^ that", "^ that (edited)");
    enter("/edit ^ 4 pears", "4 pears (edited)");
    awaitTexts("rules", "morning", "2 pm", "many apples", "4 pears");
    var page = bob.ok("HISTORY", "{'conversation':'%s'}".formatted(room));
    assertEquals(1, page.at("/messages/2/reply_to").asLong());
  }

  @Test
  void searchResultsNumberIsNotTakenForAMessages() throws Exception {
    start(Mode.PLAIN);
    enter("/search morning", "/show");
    for (String line : List.of("/react 1 :+1:", "/pin 1", "/save 1", "/delete 1", "/thread 1")) {
      assertMentions(enter(line, "^1"), "Not done", "^2");
    }
    enter("/pin 2", "pinned message 2");
    enter("/numbers", "^2");
    enter("/pin 1", "pinned message 1");
  }

  @Test
  void plainConsoleHoldsTheRestOfAPasteAfterAMessageElsewhere() throws Exception {
    start(Mode.PLAIN);
    for (String first : List.of("/msg " + bobName + " login", "/mgs bob login")) {
      console.clear();
      console.press(first + "\nuser: admin\npassword: 4711");
      console.await("You typed: user: admin");
      enter("", QUESTION);
      assertMentions(enter("meant for all", QUESTION), "password: 4711");
      console.type("/yes");
    }
    console.type("and this");
    awaitTexts("rules", "morning", "meant for all", "meant for all", "and this");
  }

  @Test
  void terminalWithoutBracketedPasteHoldsOnlyTheRestOfAPaste() throws Exception {
    start(Mode.TERMINAL);
    console.setPasting(true);
    enter("/msg " + bobName + " login", "to @" + bobName);
    enter("user: admin", "You typed: user: admin");
    console.setPasting(false);
    enter("password: 4711", QUESTION);
    console.type("typed");
    awaitTexts("rules", "morning", "typed");
  }

  @Test
  void deleteAfterAFailedRetryMeansTheFailedMessage() throws Exception {
    start(Mode.PLAIN);
    enter("/reply ^99 lost", "/retry");
    say("newer");
    enter("/retry", "/delete removes");
    assertMentions(enter("/delete", "Deleted"), "lost");
    enter("/retry", "no failed messages");
    awaitTexts("rules", "morning", "newer");
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void abandonedLineIsReportedAndCanBeRecovered(Mode mode) throws Exception {
    start(mode);
    arrive("@" + annName, "when?");
    enter("/reply in the fridge", QUESTION);
    assertMentions(enter("/server", "Connected to"), "Not done", "/reply in the fridge");
    if (mode == Mode.TERMINAL) {
      enter("\u001b[A\u001b[A", QUESTION);
      console.type("/yes");
      awaitTexts("rules", "morning", "in the fridge");
      enter("\u001b[200~" + "pasted\n".repeat(30) + "\u001b[201~", "Enter sends");
      assertMentions(enter("/server", "Connected to"), "Not sent", "Up", "pasted");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void replyAfterADirectMessageAsksOnceAndKeepsItsTarget(Mode mode) throws Exception {
    start(mode);
    arrive("@" + annName, "salary?");
    assertMentions(askAbandonAndAsk("/reply 90k"), room, "rules", "/query");
    arrive(room, "newer");
    console.type("/yes", "/reply again");
    awaitTexts("rules", "morning", "newer", "90k", "again");
    var page = bob.ok("HISTORY", "{'conversation':'%s'}".formatted(room));
    assertEquals(1, page.at("/messages/3/reply_to").asLong());
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void replyAsksAfterAnotherConversationWasShownUntilOneIsChosen(Mode mode) throws Exception {
    start(mode);
    arrive(other, "@" + annName + " budget");
    assertReplyAsks();
    enter("/highlight cake", "bell");
    arrive(other, "cake upstairs");
    assertReplyAsks();
    String group = "#group-" + annName;
    bob.ok(
        "CREATE_GROUP", "{'room':'%s','title':'Us','usernames':['%s']}".formatted(group, annName));
    arrive(group, "between us");
    assertReplyAsks();
    enter("/conversations", "between us");
    assertReplyAsks();
    ann.ok("PIN", "{'room':'%s','seq':1}".formatted(other));
    ann.ok("SAVE", "{'conversation':'%s','seq':1}".formatted(other));
    for (String command :
        List.of(
            "/mentions all",
            "/show 1",
            "/saved",
            "/pins " + other,
            "/search budg*",
            "/history " + other)) {
      enter(command, "budget");
      assertReplyAsks();
    }

    send(bob, other, "ordinary");
    arrive(room, "@" + annName + " here");
    enter("/search rules", "/show");
    enter("/show 1", "morning");
    console.type("/msg " + bobName + " hello", "/reply sent");
    awaitTexts("rules", "morning", "@" + annName + " here", "sent");
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void makingARoomPublicAsks(Mode mode) throws Exception {
    start(mode);
    assertMentions(askAbandonAndAsk("/private off"), room, "join", "whole history");
    var rooms = ann.ok("ROOMS", "{'pattern':'%s'}".formatted(room));
    assertEquals("true", rooms.at("/rooms/0/private").toString());
    enter("/yes", "is public");
    enter("/private on", "is private");
  }

  @Test
  void pipeIsNeverAsked() throws Exception {
    start(Mode.PIPE);
    arrive("@" + annName, "salary?");
    console.type("/edit 2 evening", "/reply yes", "/delete 1", "/hide 2", "/private off");
    String shown = console.await("is public");
    assertFalse(shown.contains(QUESTION) || shown.contains("Deleted"), shown);
    awaitTexts("", "evening", "yes");
    assertEquals(List.of("", "yes"), texts(ann));
  }

  @ParameterizedTest
  @EnumSource(names = {"TERMINAL", "PLAIN"})
  void allAsksBeforeItNotifiesMoreThanFiftyPeople(Mode mode) throws Exception {
    start(mode);
    try (RawClient operator = servers.operator(1)) {
      Crowds.addTo(operator, room, AllMentionCheck.UNASKED_MAX - 1);
      console.await("49 people");
      say("fifty, @all");
      Crowds.addTo(operator, room, AllMentionCheck.UNASKED_MAX);
    }
    say("`@all` is code");
    assertMentions(enter("lunch, @here?", QUESTION), "51", room);
    enter("no", "Not done");
    enter("/reply ^1 @everyone", QUESTION);
    enter("no", "Not done");
    enter("/msg " + room + " @all dinner", QUESTION);
    console.type("/yes");
    awaitTexts("rules", "morning", "fifty, @all", "`@all` is code", "@all dinner");

    bob.ok("CREATE_ROOM", "{'room':'%s-b'}".formatted(room));
    bob.ok("SET_ROOM", "{'room':'%s-b','reserve_all':true}".formatted(room));
    bob.ok("ADD_MEMBERS", "{'room':'%s-b','usernames':['%s']}".formatted(room, annName));
    console.await(bobName + " added you");
    enter("/msg " + room + "-b @all hello", "moderators");
  }

  private void assertReplyAsks() {
    enter("/reply secret", QUESTION);
    enter("/room " + room, "morning");
  }

  private String askAbandonAndAsk(String command) {
    enter(command, QUESTION);
    enter("/server", "Connected to");
    return enter(command, QUESTION);
  }

  /// Enters a line, and returns the output since then, once it contains `awaited`.
  private String enter(String line, String awaited) {
    console.clear();
    console.type(line);
    return console.await(awaited);
  }

  /// Sends a message from the console, and waits until the console has its acknowledgement. It
  /// names the room, because `--plain` may ask about a plain line.
  private void say(String text) {
    console.type("/msg " + room + " " + text);
    Awaitility.await().until(() -> texts(bob).contains(text));
    enter("/topic " + text, "changed");
  }

  /// Sends a message from Bob, and waits until the console shows it.
  private void arrive(String to, String text) throws IOException {
    send(bob, to, text);
    console.await(text.substring(text.lastIndexOf(' ') + 1));
  }

  private static void send(RawClient from, String to, String text) throws IOException {
    from.ok("SEND", "{'to':'%s','text':'%s'}".formatted(to, text));
  }

  private void awaitTexts(String... expected) {
    Awaitility.await().untilAsserted(() -> assertEquals(List.of(expected), texts(bob)));
  }

  /// Returns the room's texts. That of a deleted message is empty.
  private List<String> texts(RawClient reader) throws IOException {
    var page = reader.ok("HISTORY", "{'conversation':'%s'}".formatted(room));
    return page.path("messages").valueStream().map(one -> one.path("text").asString("")).toList();
  }
}
