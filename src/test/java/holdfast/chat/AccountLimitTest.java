package holdfast.chat;

import static holdfast.chat.ChatBench.rejection;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Room.RoomBan;
import holdfast.chat.model.RoomOptions.Posting;
import holdfast.chat.model.Webhook;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests the limits on what one account creates in all rooms together.
final class AccountLimitTest {
  private final ChatBench chat = new ChatBench();
  private final long eve = chat.account("eve");
  private final long bob = chat.account("bob");
  private int rooms;

  private void upgrade() {
    chat.apply(new Command.Members(chat.now(), false, Command.VERSION_1_2));
  }

  private long newRoom(long owner) {
    return chat.create(owner, "#r" + rooms++).outcome().id();
  }

  private static void assertDone(ApplyResult result) {
    assertInstanceOf(Outcome.Done.class, result.outcome());
  }

  private static void assertLimit(ApplyResult result) {
    assertEquals(RejectionCode.LIMIT, rejection(result));
  }

  private ApplyResult setPosting(long actor, long room, Posting posting) {
    return chat.apply(
        new Command.SetRoom(
            chat.now(), chat.own(actor), room, Optional.empty(), Optional.of(posting)));
  }

  private ApplyResult webhook(long actor, long room, String name) {
    return chat.apply(
        new Command.CreateWebhook(
            chat.now(), chat.own(actor), room, Webhook.digest("s" + chat.lastId()), name));
  }

  private ApplyResult code(long actor, long room, String code, long uses) {
    return chat.apply(
        new Command.SetInviteCode(
            chat.now(), chat.own(actor), InviteCode.digest(code), room, uses, 1));
  }

  /// Creates `count` codes that expire in a day. Returns the last room.
  private long addCodes(int count) {
    long room = 0;
    for (int i = 0; i < count; i++) {
      room = i % InviteRules.CODES_MAX == 0 ? newRoom(eve) : room;
      assertDone(code(eve, room, "code " + i, 1));
    }
    return room;
  }

  @Test
  void archivedRoomsCountAfterTheirLastMemberHasLeft() {
    upgrade();
    long kept = newRoom(eve);
    assertDone(setPosting(eve, kept, Posting.NOBODY));
    for (int i = 1; i < AccountLimit.ARCHIVED_ROOMS.max(); i++) {
      long room = newRoom(eve);
      assertDone(setPosting(eve, room, Posting.NOBODY));
      chat.leave(eve, room);
    }
    long room = newRoom(eve);
    assertLimit(setPosting(eve, room, Posting.NOBODY));
    assertDone(setPosting(eve, kept, Posting.NOBODY));
    assertDone(setPosting(bob, newRoom(bob), Posting.NOBODY));
    assertDone(setPosting(eve, kept, Posting.MEMBERS));
    assertDone(setPosting(eve, room, Posting.NOBODY));
  }

  @Test
  void botAccountsCountAfterTheirWebhooksAreGone() {
    upgrade();
    for (int i = 0; i < AccountLimit.BOTS.max(); i++) {
      long room = newRoom(eve);
      assertDone(webhook(eve, room, "bot" + i));
      chat.leave(eve, room);
    }
    long room = newRoom(eve);
    assertLimit(webhook(eve, room, "new"));
    assertDone(webhook(eve, room, "bot0"));
    assertDone(webhook(bob, newRoom(bob), "new"));
  }

  @Test
  void webhooksAboveTheLimitStayWhenItTakesEffect() {
    long room = 0;
    for (int i = 0; i <= AccountLimit.WEBHOOKS.max(); i++) {
      room = i % WebhookRules.WEBHOOKS_MAX == 0 ? newRoom(eve) : room;
      assertDone(webhook(eve, room, "ci"));
    }
    upgrade();
    assertLimit(webhook(eve, room, "ci"));
    assertEquals(
        AccountLimit.WEBHOOKS.max() + 1, chat.state.createdCount(eve, AccountLimit.WEBHOOKS));
  }

  @Test
  void bansAreLimitedAcrossRooms() {
    upgrade();
    long room = newRoom(eve);
    for (int i = 0; i < AccountLimit.BANS.max(); i++) {
      chat.state.addBan(new RoomBan(room + 1 + i, bob, eve, chat.now()));
    }
    assertLimit(chat.apply(new Command.Ban(chat.now(), chat.own(eve), room, bob)));
  }

  @Test
  void inviteCodesAreLimitedAcrossRooms() {
    upgrade();
    long full = addCodes(AccountLimit.INVITE_CODES.max());
    long room = newRoom(eve);
    assertLimit(code(eve, room, "one more", 1));
    assertDone(code(eve, full, "code 1999", 5));
    assertDone(code(0, room, "of an operator", 1));
    assertDone(code(eve, full, "code 1999", 0));
    assertDone(code(eve, room, "one more", 1));
  }

  @Test
  void expiredCodesAreDeletedAFewAtATimeAndCountForNothing() {
    upgrade();
    long room = addCodes(InviteRules.CODES_MAX);
    chat.pass(ChatLimits.DAY_MS);
    assertDone(code(eve, room, "fresh", 1));
    assertEquals(
        InviteRules.CODES_MAX - InviteRules.DELETED_CODES_MAX + 1,
        chat.state.inviteCodes(room).size());
    assertEquals(1, chat.state.createdCount(eve, AccountLimit.INVITE_CODES));
    long other = newRoom(bob);
    for (int i = 0; i < 5; i++) {
      assertEquals(RejectionCode.BAD_REQUEST, rejection(code(eve, room, "code " + i, 0)));
      assertDone(code(bob, other, "code " + i, 1));
    }
  }

  @Test
  void beforeTheUpgradeAllExpiredCodesAreDeletedAtOnce() {
    long room = addCodes(2 * InviteRules.DELETED_CODES_MAX);
    chat.pass(ChatLimits.DAY_MS);
    assertDone(code(bob, newRoom(bob), "fresh", 1));
    assertTrue(chat.state.inviteCodes(room).isEmpty());
  }
}
