package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RoomRole;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// The rules for signing up and for invite codes.
final class InviteRulesTest {
  private static final Digest CODE = InviteCode.digest("kibomu-tasole-refina");
  private static final Digest OTHER = InviteCode.digest("another-one-of-them");
  private static final long OPERATOR = 0;
  private static final int DAY_MS = 24 * 60 * 60 * 1_000;

  private final ChatBench chat = new ChatBench();
  private final long owner = chat.account("owner");
  private final long room = chat.createPrivate(owner, "#den").outcome().id();
  private int requests;

  private Optional<RejectionCode> register(String name, Optional<Digest> code) {
    requests++;
    return rejection(
        chat.apply(
            TestCommands.register(
                chat.now(), ChatBench.registration(name, "new" + requests), "hash", code)));
  }

  private Optional<RejectionCode> set(long actor, Digest code, long room, long uses, long days) {
    requests++;
    return rejection(
        chat.apply(
            new Command.SetInviteCode(
                chat.now(), ChatBench.request(actor, "i" + requests, ""), code, room, uses, days)));
  }

  private Optional<RejectionCode> use(long account, Digest code) {
    requests++;
    return rejection(
        chat.apply(
            new Command.UseInviteCode(
                chat.now(), ChatBench.request(account, "u" + requests, ""), code)));
  }

  private void registration(Registration registration) {
    requests++;
    chat.apply(
        new Command.SetRegistration(
            chat.now(), ChatBench.request(OPERATOR, "s" + requests, ""), registration));
  }

  private static Optional<RejectionCode> rejection(ApplyResult applied) {
    return applied.outcome() instanceof holdfast.chat.model.Outcome.Rejected rejected
        ? Optional.of(rejected.code())
        : Optional.empty();
  }

  private boolean isMember(String name) {
    return chat.state
        .member(room, chat.state.accountNamed(name).orElseThrow().id())
        .filter(member -> member.role() == RoomRole.MEMBER)
        .isPresent();
  }

  @Test
  void registrationIsOpenUntilAnOperatorChangesIt() {
    assertEquals(Optional.empty(), register("a", Optional.empty()));
    registration(Registration.INVITE);
    assertEquals(Optional.of(RejectionCode.INVITE_CODE_NEEDED), register("b", Optional.empty()));
    assertEquals(Optional.of(RejectionCode.INVITE_CODE_NEEDED), register("b", Optional.of(CODE)));
    set(OPERATOR, CODE, 0, 1, 7);
    assertEquals(Optional.empty(), register("c", Optional.of(CODE)));
    set(OPERATOR, CODE, 0, 1, 7);
    registration(Registration.CLOSED);
    assertEquals(Optional.of(RejectionCode.FORBIDDEN), register("d", Optional.of(CODE)));
    registration(Registration.OPEN);
    assertEquals(Optional.empty(), register("e", Optional.empty()));
  }

  @Test
  void inTeamModeOnlyOperatorsCodesAndAdministratorsCodesWithoutARoomAllowSigningUp() {
    chat.apply(new Command.Members(chat.now(), false, Command.VERSION_1_3));
    chat.apply(new Command.SetAdministrator(chat.now(), chat.own(OPERATOR), owner, false));
    registration(Registration.TEAM);
    assertEquals(Optional.of(RejectionCode.INVITE_CODE_NEEDED), register("a", Optional.empty()));
    set(owner, OTHER, room, 1, 7);
    assertEquals(Optional.of(RejectionCode.FORBIDDEN), register("a", Optional.of(OTHER)));
    set(owner, CODE, 0, 1, 7);
    assertEquals(Optional.empty(), register("a", Optional.of(CODE)));
    set(OPERATOR, CODE, room, 1, 7);
    assertEquals(Optional.empty(), register("b", Optional.of(CODE)));
    assertEquals(Optional.empty(), use(chat.state.accountNamed("a").orElseThrow().id(), OTHER));
  }

  @Test
  void anUnknownModeAdmitsNoOne() {
    assertEquals(Registration.CLOSED, Registration.ofPreference(Optional.of("of-a-later-release")));
  }

  @Test
  void operatorsCreateAccountsWithAOneTimePassword() {
    registration(Registration.CLOSED);
    Command.CreateAccount create =
        new Command.CreateAccount(
            chat.now(), ChatBench.request(OPERATOR, "c", ""), "new", "hash", false);
    assertEquals(Optional.empty(), rejection(chat.apply(create)));
    assertTrue(chat.state.accountNamed("new").orElseThrow().isReset());
    Command.CreateAccount again =
        new Command.CreateAccount(
            chat.now(), ChatBench.request(OPERATOR, "d", ""), "new", "hash", false);
    assertEquals(Optional.of(RejectionCode.USERNAME_TAKEN), rejection(chat.apply(again)));
  }

  /// Joining two rooms is a special case, because a command can add only one read mark.
  @Test
  void signingUpWithARoomsCodeJoinsThatRoomAndGeneral() {
    long general = chat.create(owner, "#general").outcome().id();
    chat.send(owner, ConversationId.room(general), "welcome");
    chat.send(owner, ConversationId.room(room), "psst");
    set(owner, CODE, room, 1, 7);
    ApplyResult applied =
        chat.apply(
            new Command.Register(
                chat.now(), ChatBench.registration("a", "r"), "hash", Optional.of(CODE), 0, true));
    assertEquals(Optional.empty(), rejection(applied));
    assertTrue(isMember("a"));
    assertTrue(chat.state.member(general, applied.outcome().id()).isPresent());
  }

  @Test
  void aCodeJoinsItsRoomUntilItsUsesRunOut() {
    assertEquals(Optional.empty(), set(owner, CODE, room, 2, 7));
    assertEquals(Optional.empty(), register("a", Optional.of(CODE)));
    assertTrue(isMember("a"));
    assertEquals(Optional.of(RejectionCode.USERNAME_TAKEN), register("owner", Optional.of(CODE)));
    long b = chat.account("b");
    assertEquals(Optional.empty(), use(b, CODE));
    assertTrue(isMember("b"));
    assertEquals(Optional.of(RejectionCode.INVITE_CODE_NEEDED), register("c", Optional.of(CODE)));
    assertEquals(Optional.empty(), chat.state.accountNamed("c"));
  }

  private boolean isUninvited(String name) {
    return chat.state.accountNamed(name).orElseThrow().uninvited();
  }

  @Test
  void onlyCodesFromOperatorsOrInvitedUsersMarkAnAccountAsInvited() {
    long creator = chat.account("maker");
    long own = chat.createPrivate(creator, "#own").outcome().id();
    set(creator, CODE, own, 9, 7);
    register("a", Optional.of(CODE));
    assertTrue(isUninvited("maker") && isUninvited("a"));
    chat.apply(
        new Command.DisableAccount(
            chat.now(), ChatBench.request(OPERATOR, "enable", ""), creator, false));
    register("b", Optional.of(CODE));
    assertFalse(isUninvited("maker") || isUninvited("b"));
    set(OPERATOR, OTHER, room, 9, 7);
    use(chat.account("c"), OTHER);
    assertFalse(isUninvited("c"));
  }

  @Test
  void aKickedAccountNeedsANewerInviteCode() {
    set(owner, CODE, room, 9, 7);
    long kicked = chat.account("kicked");
    use(kicked, CODE);
    chat.kick(owner, room, kicked);
    set(owner, CODE, room, 9, 7);
    assertEquals(
        Optional.of(RejectionCode.FORBIDDEN), use(kicked, CODE), "the same code, extended");
    assertEquals(Optional.empty(), use(chat.account("other"), CODE));
    set(owner, OTHER, room, 9, 7);
    assertEquals(Optional.empty(), use(kicked, OTHER));
  }

  @Test
  void aMemberDoesNotUseUpAnInviteCode() {
    set(owner, CODE, room, 1, 7);
    assertEquals(Optional.empty(), use(owner, CODE));
    assertEquals(Optional.empty(), register("a", Optional.of(CODE)));
  }

  @Test
  void aCodeIsInvalidAfterItsExpiryItsCreatorsDemotionOrItsRoomsClosing() {
    set(owner, CODE, room, 9, 1);
    chat.pass(DAY_MS - 1);
    assertEquals(Optional.empty(), register("a", Optional.of(CODE)));
    chat.pass(1);
    assertEquals(Optional.of(RejectionCode.INVITE_CODE_NEEDED), register("b", Optional.of(CODE)));
    assertEquals(Optional.empty(), set(owner, OTHER, room, 9, 1));
    assertEquals(
        Optional.empty(), chat.state.inviteCode(CODE), "removed when another code is created");
    assertEquals(Optional.empty(), register("c", Optional.of(OTHER)));
    chat.leave(owner, room);
    assertEquals(Optional.of(RejectionCode.INVITE_CODE_NEEDED), register("d", Optional.of(OTHER)));
  }

  @Test
  void onlyOwnersCreateCodesAndOnlyTheCreatorUpdatesOne() {
    long a = chat.account("a");
    assertEquals(Optional.of(RejectionCode.NOT_A_MEMBER), set(a, CODE, room, 1, 7));
    set(owner, CODE, room, 1, 7);
    use(a, CODE);
    assertEquals(Optional.of(RejectionCode.FORBIDDEN), set(a, OTHER, room, 1, 7));
    set(owner, CODE, room, 1, 7);
    assertEquals(Optional.of(RejectionCode.BAD_REQUEST), set(OPERATOR, CODE, room, 1, 7));
    assertEquals(Optional.empty(), set(owner, CODE, room, 0, 7), "withdrawn");
    assertEquals(Optional.of(RejectionCode.INVITE_CODE_NEEDED), register("b", Optional.of(CODE)));
  }

  /// The list of codes has only their ids, because the codes themselves are not stored.
  @Test
  void ownersRevokeTheCodesOfTheirRoomByIdAndOperatorsAnyCode() {
    Digest byId = new Digest(CODE.high(), 0);
    long other = chat.account("other");
    long elsewhere = chat.create(other, "#elsewhere").outcome().id();
    set(owner, CODE, room, 5, 7);
    assertEquals(Optional.of(RejectionCode.BAD_REQUEST), set(other, byId, elsewhere, 0, 7));
    assertEquals(Optional.of(RejectionCode.NOT_A_MEMBER), set(other, byId, room, 0, 7));
    use(other, CODE);
    chat.setRole(owner, room, other, RoomRole.OWNER);
    assertEquals(Optional.empty(), set(other, byId, room, 0, 7));
    assertEquals(Optional.empty(), chat.state.inviteCode(CODE));
    assertEquals(
        Optional.of(RejectionCode.BAD_REQUEST), set(other, byId, room, 0, 7), "no such id");
    set(owner, CODE, room, 5, 7);
    assertEquals(Optional.empty(), set(OPERATOR, byId, 0, 0, 7));
    assertEquals(Optional.empty(), chat.state.inviteCode(CODE));
  }

  @Test
  void aRoomHasALimitedNumberOfCodes() {
    for (int i = 0; i < InviteRules.CODES_MAX; i++) {
      assertEquals(Optional.empty(), set(owner, InviteCode.digest("code " + i), room, 1, 7));
    }
    assertEquals(Optional.of(RejectionCode.LIMIT), set(owner, CODE, room, 1, 7));
    assertEquals(Optional.empty(), set(owner, InviteCode.digest("code 0"), room, 5, 7));
    assertEquals(Optional.empty(), set(OPERATOR, CODE, 0, 1, 7));
  }

  @Test
  void aBannedAccountCannotRejoinWithACode() {
    long a = chat.account("a");
    set(owner, CODE, room, 9, 7);
    use(a, CODE);
    chat.apply(new Command.Ban(chat.now(), ChatBench.request(owner, "ban", ""), room, a));
    assertEquals(Optional.of(RejectionCode.FORBIDDEN), use(a, CODE));
  }
}
