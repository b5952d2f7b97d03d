package holdfast.chat;

import static holdfast.chat.model.ChatLimits.DAY_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.model.AdminAction;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Retention;
import holdfast.chat.model.RoomOptions;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Tests that an EXPIRE deletes only what the rules allow, whichever messages it lists.
final class RetentionRulesTest {
  private static final long WEEK_MS = 7 * DAY_MS;

  private final ChatBench chat = new ChatBench();
  private final long ann;
  private final long room;
  private final ConversationId den;
  private final List<Long> ids;

  RetentionRulesTest() {
    chat.apply(new Command.Members(chat.now(), false, Command.VERSION_1_5));
    ann = chat.account("ann");
    room = chat.create(ann, "#den").outcome().id();
    den = ConversationId.room(room);
    ids = LongStream.range(0, 3).mapToObj(_ -> chat.send(ann, den, "old").outcome().id()).toList();
  }

  private void set(long ageMs) {
    chat.apply(new Command.SetRetention(chat.now(), chat.own(0), ageMs));
  }

  /// Lets time pass in steps that are not jumps.
  private void passDays(int days) {
    for (int i = 0; i < days; i++) {
      chat.pass(DAY_MS);
      chat.apply(new Command.Seen(chat.now(), List.of()));
    }
  }

  /// Tries to delete all messages, and returns the seqs of those that remain.
  private List<Long> leftAfterExpiry() {
    chat.apply(
        new Command.Expire(chat.now(), LongStream.rangeClosed(1, chat.lastId()).boxed().toList()));
    return chat.state.messages().stream().map(Message::seq).toList();
  }

  @Test
  void nothingExpiresByDefaultOrAfterRetentionIsTurnedOff() {
    passDays(400);
    assertEquals(List.of(1L, 2L, 3L), leftAfterExpiry());
    set(WEEK_MS);
    set(0);
    assertEquals(List.of(1L, 2L, 3L), leftAfterExpiry());
  }

  @Test
  void onlyMessagesBeyondTheAgeExpireAndTheirPinsGoWithThem() {
    set(WEEK_MS);
    chat.pass(1);
    long newer = chat.send(ann, den, "newer").outcome().id();
    chat.pin(ann, room, ids.getFirst(), false);
    chat.pin(ann, room, newer, false);
    passDays(6);
    assertEquals(List.of(1L, 2L, 3L, 4L), leftAfterExpiry());
    passDays(1);
    assertEquals(List.of(4L), leftAfterExpiry());
    assertEquals(List.of(4L), chat.state.room(room).orElseThrow().pins());
  }

  @Test
  void aMessageNeverExpiresBeforeAnEarlierOne() {
    set(WEEK_MS);
    passDays(8);
    assertEquals(
        List.of(new ChatEvent.Expired(chat.lastId() + 1, 0, den, 1)),
        chat.apply(new Command.Expire(chat.now(), List.of(ids.get(2), ids.get(0)))).events());
    assertEquals(2, chat.state.messages().size());
  }

  @Test
  void aJumpOfMoreThanAWeekPausesRetentionUntilItIsSetAgain() {
    set(WEEK_MS);
    chat.pass(WEEK_MS + 1);
    assertEquals(List.of(1L, 2L, 3L), leftAfterExpiry());
    assertEquals(Optional.of(Retention.Pause.TIME_JUMP), chat.state.retention().pause());
    chat.restart();
    passDays(3);
    assertEquals(List.of(1L, 2L, 3L), leftAfterExpiry());
    set(WEEK_MS);
    assertEquals(List.of(), leftAfterExpiry());
  }

  /// The member may return with writes that refer to the messages, or that repeat them.
  @Test
  void nothingExpiresWhileAMemberMayResubmitWrites() {
    set(WEEK_MS);
    chat.apply(TestCommands.members(chat.now(), true));
    passDays(9);
    assertEquals(List.of(1L, 2L, 3L), leftAfterExpiry());
    chat.apply(TestCommands.members(chat.now(), false));
    assertEquals(List.of(1L, 2L, 3L), leftAfterExpiry());
    passDays(1);
    assertEquals(List.of(), leftAfterExpiry());
  }

  @Test
  void nothingExpiresWhileAllWritesAreStopped() {
    set(WEEK_MS);
    chat.apply(new Command.SetReadOnly(chat.now(), chat.own(0), true));
    passDays(9);
    assertEquals(List.of(1L, 2L, 3L), leftAfterExpiry());
  }

  /// Imports a message from long ago into a new room, which stays locked.
  private void importOldMessage() {
    set(WEEK_MS);
    passDays(8);
    assertEquals(List.of(), leftAfterExpiry());
    long old =
        chat.apply(
                new Command.ImportRoom(
                    chat.now(), chat.own(0), 1, 1, "#old", "", false, RoomOptions.DEFAULT))
            .outcome()
            .id();
    chat.apply(
        new Command.ImportMessage(
            chat.now(),
            ChatBench.request(ann, Message.importedRequestId("m"), ""),
            ConversationId.room(old),
            1,
            "imported",
            Optional.empty(),
            0,
            false,
            false,
            List.of(),
            List.of(),
            1,
            false));
  }

  private void endImport() {
    chat.apply(new Command.EndImport(chat.now(), chat.own(0), 1, List.of(), false));
  }

  @Test
  void anImportedMessageCountsByItsOriginalTimeButOutlivesItsRequest() {
    importOldMessage();
    endImport();
    passDays(1);
    assertEquals(List.of(1L), leftAfterExpiry());
    chat.pass(1);
    assertEquals(List.of(), leftAfterExpiry());
  }

  @Test
  void nothingExpiresInAConversationThatIsBeingImported() {
    importOldMessage();
    passDays(9);
    assertEquals(List.of(1L), leftAfterExpiry());
    endImport();
    assertEquals(List.of(), leftAfterExpiry());
  }

  @Test
  void onlyAnOperatorCanSetRetention() {
    chat.apply(new Command.SetAdministrator(chat.now(), chat.own(0), ann, false));
    assertEquals(
        RejectionCode.FORBIDDEN,
        ChatBench.rejection(
            chat.apply(new Command.SetRetention(chat.now(), chat.own(ann), WEEK_MS))));
  }

  @Test
  void theAuditLogHasTheSettingAndOneCountPerDay() {
    set(WEEK_MS);
    passDays(8);
    chat.apply(new Command.Expire(chat.now(), ids.subList(0, 1)));
    chat.apply(new Command.Expire(chat.now(), ids.subList(0, 2)));
    passDays(1);
    chat.apply(new Command.Expire(chat.now(), ids));
    assertEquals(
        List.of("SET_RETENTION 7", "EXPIRE_MESSAGES 2", "EXPIRE_MESSAGES 1"),
        chat.state.adminActions().stream().map(RetentionRulesTest::describe).toList());
  }

  private static String describe(AdminAction action) {
    return action.kind() + " " + action.detail();
  }
}
