package holdfast.console;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerAddress;
import holdfast.api.ServerEvent;
import holdfast.api.ServerStatus;
import holdfast.api.TestPayloads;
import holdfast.client.Notice;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConsoleTextsTest {
  private static final ServerAddress TWO = new ServerAddress("2", "127.0.0.1", 8092);
  private static final ServerAddress FOUR = new ServerAddress("4", "127.0.0.1", 8094);

  private static String failedOver(ServerAddress to, long ms, int unknown) {
    return ConsoleTexts.notice(
            new Notice.FailedOver(TWO, to, Duration.ofMillis(ms), 3, unknown, false))
        .orElseThrow();
  }

  @Test
  void failoverIsReportedInOneLine() {
    assertEquals(
        "server 2 is unavailable; on server 4 after 0.2 s; nothing lost", failedOver(FOUR, 212, 0));
    assertEquals("server 2 is back after 0.1 s; nothing lost", failedOver(TWO, 3, 0));
    assertMentions(failedOver(FOUR, 61_000, 1), "server 2", "server 4", "61.0 s", "1 request may");
  }

  @Test
  void failoverWithAResetDoesNotClaimThatNothingWasLost() {
    Notice restored = new Notice.FailedOver(TWO, TWO, Duration.ofSeconds(9), 0, 0, true);
    assertEquals("server 2 is back after 9.0 s", ConsoleTexts.notice(restored).orElseThrow());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "NO_SUCH_MESSAGE | the conversation has no message with seq 2",
        "NOT_A_MEMBER | you are not in #x; JOIN_ROOM first",
        "TIMEOUT | the outcome is unknown; repeat it with the same request_id",
        "BAD_REQUEST | `text` must have 1 to 8192 characters",
        "BAD_REQUEST | `seqs` must be a list of 1 to 64 positive integers",
        "BAD_REQUEST | `pattern` must be a name, with at most 4 `*` wildcards",
        "BUSY | not done: request_id 7 failed before it on this connection; repeat that one first"
      })
  void rejectionsDoNotNameProtocolFields(ErrorCode code, String message) {
    String text = ConsoleTexts.rejection(code, message, Duration.ZERO);
    assertFalse(text.matches(".*(`|_|\\bseqs?\\b|[A-Z]{2}).*"), text);
  }

  @Test
  void shortConnectionLossIsNotReported() {
    assertEquals(Optional.empty(), ConsoleTexts.notice(new Notice.Lost(TWO, "it died")));
    assertEquals(Optional.empty(), ConsoleTexts.notice(new Notice.Connecting(Duration.ZERO)));
    assertEquals(
        Optional.of("no server has answered for 2.0 s; retrying"),
        ConsoleTexts.notice(new Notice.Connecting(Duration.ofSeconds(2))));
  }

  @Test
  void ownRoomEventsAreNotReported() {
    ServerEvent.Room joined =
        TestPayloads.roomEvent(
            "#team", "joined", "bob", "bob", Optional.empty(), Optional.empty(), "c2.3fa9c012.1.0");
    assertEquals(Optional.of("bob joined #team"), ConsoleTexts.room(joined, "alice"));
    assertEquals(Optional.empty(), ConsoleTexts.room(joined, "bob"));
  }

  @Test
  void welcomeCountsUnreadMessages() {
    OkPayload.Conversations conversations =
        new OkPayload.Conversations(
            List.of(
                TestPayloads.conversation("@bob", 9, 7, 2, 0, Optional.empty()),
                TestPayloads.conversation("#old", 9, 9, 0, 0, Optional.empty()),
                TestPayloads.conversation("#team", 4, 3, 1, 0, Optional.empty())),
            false,
            Optional.empty());
    assertEquals(
        "3 unread in 2 conversations: @bob 2, #team 1.",
        TextTable.unread(login(3, 2), conversations, OkPayload.Conversation::unread));
    assertEquals(
        "5 unread in 3 conversations: @bob 2, #team 1, …",
        TextTable.unread(login(5, 3), conversations, OkPayload.Conversation::unread));
    assertEquals("No unread messages.", TextTable.unread(login(0, 0), conversations, _ -> 0));
  }

  private static OkPayload.LoggedIn login(long messages, long conversations) {
    return TestPayloads.loggedIn(
        "alice", "t", "c", new OkPayload.Unread(messages, conversations), 0, false);
  }

  @Test
  void statusIsTableWithSummary() {
    OkPayload.Status status =
        TestPayloads.status(
            List.of(server("1", "PRIMARY", true), server("2", "BACKUP", false)),
            Optional.of("1"),
            7,
            2,
            0,
            false,
            Optional.empty(),
            Optional.empty());
    assertEquals(
        List.of(
            "server  address      role     behind",
            "1       10.0.0.1:81  PRIMARY  0 ms",
            "2       10.0.0.1:81  down",
            "Server 1 is primary in term 7; 0 more servers may fail."),
        TextTable.status(status));
  }

  private static ServerStatus server(String id, String role, boolean up) {
    return new ServerStatus(
        id,
        "10.0.0.1",
        81,
        71,
        role,
        7,
        up,
        12,
        12,
        12,
        true,
        0,
        3,
        "0.1.0",
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }
}
