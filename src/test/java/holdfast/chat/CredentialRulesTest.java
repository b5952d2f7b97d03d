package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Digest;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Webhook;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests which permission each credential depends on, and from which command version on.
final class CredentialRulesTest {
  private static final Digest SIGN_UP_CODE = InviteCode.digest("sign up");
  private static final Digest ROOM_CODE = InviteCode.digest("room");
  private static final Digest SECRET = Webhook.digest("secret");

  private final ChatBench chat = new ChatBench();
  private final long anna = chat.account("anna");
  private final long eve = chat.account("eve");
  private final long invitee = chat.account("invitee");
  private final long room = chat.createPrivate(anna, "#room").outcome().id();
  private long created;

  private enum Issued {
    SIGN_UP_CODE,
    ONE_TIME_PASSWORD,
    ROOM_CODE,
    WEBHOOK,
    INVITATION
  }

  /// Advances the clock by a day, because a revoked one-time password is stored as one that was set
  /// at the epoch.
  @BeforeEach
  void passTheFirstDay() {
    chat.pass(ChatLimits.DAY_MS);
  }

  private void raiseVersion(int version) {
    done(new Command.Members(chat.now(), false, version));
  }

  private long done(Command command) {
    return assertInstanceOf(Outcome.Done.class, chat.apply(command).outcome()).id();
  }

  private void setAdministrator(boolean isAdministrator) {
    done(new Command.SetAdministrator(chat.now(), chat.own(0), eve, !isAdministrator));
  }

  private void appoint(long account) {
    done(new Command.SetAdministrator(chat.now(), chat.own(0), account, false));
  }

  private void issueAll(int version) {
    raiseVersion(version);
    setAdministrator(true);
    done(new Command.GiveRoom(chat.now(), chat.own(0), room, eve));
    done(new Command.SetInviteCode(chat.now(), chat.own(eve), SIGN_UP_CODE, 0, 9, 9));
    done(new Command.SetInviteCode(chat.now(), chat.own(eve), ROOM_CODE, room, 9, 9));
    done(new Command.CreateWebhook(chat.now(), chat.own(eve), room, SECRET, "ci"));
    done(new Command.Invite(chat.now(), chat.own(eve), room, invitee));
    created = done(new Command.CreateAccount(chat.now(), chat.own(eve), "friend", "hash", false));
  }

  private Set<Issued> revoked() {
    Set<Issued> revoked = EnumSet.allOf(Issued.class);
    revoked.removeIf(issued ->
        switch (issued) {
          case SIGN_UP_CODE -> chat.state.inviteCode(SIGN_UP_CODE).isPresent();
          case ONE_TIME_PASSWORD ->
              !chat.state.account(created).orElseThrow().isResetExpired(chat.now());
          case ROOM_CODE -> chat.state.inviteCode(ROOM_CODE).isPresent();
          case WEBHOOK -> chat.state.webhook(SECRET).isPresent();
          case INVITATION -> chat.state.isInvited(room, invitee);
        });
    return revoked;
  }

  @Test
  void dismissalRevokesOnlyWhatAdministratorsIssue() {
    issueAll(Command.VERSION_1_2);
    setAdministrator(false);
    assertEquals(Set.of(Issued.SIGN_UP_CODE, Issued.ONE_TIME_PASSWORD), revoked());
  }

  @Test
  void aModeratorKeepsOnlyInvitationsAndLosesThoseWhenKicked() {
    issueAll(Command.VERSION_1_2);
    chat.setRole(anna, room, eve, RoomRole.MODERATOR);
    assertEquals(Set.of(Issued.ROOM_CODE, Issued.WEBHOOK), revoked());
    chat.kick(anna, room, eve);
    assertEquals(Set.of(Issued.ROOM_CODE, Issued.WEBHOOK, Issued.INVITATION), revoked());
  }

  @Test
  void aBanRevokesWhatWasIssuedForTheRoom() {
    issueAll(Command.VERSION_1_2);
    chat.ban(anna, room, eve);
    assertEquals(Set.of(Issued.ROOM_CODE, Issued.WEBHOOK, Issued.INVITATION), revoked());
  }

  @Test
  void credentialsSurviveWhenAnotherAccountLosesItsRole() {
    issueAll(Command.VERSION_1_2);
    done(new Command.SetAdministrator(chat.now(), chat.own(0), anna, false));
    done(new Command.DisableAccount(chat.now(), chat.own(0), anna, true));
    assertEquals(Set.of(), revoked());
  }

  @Test
  void anOperatorsLaterResetSurvivesTheAdministratorsDismissal() {
    issueAll(Command.VERSION_1_2);
    done(new Command.ResetPassword(chat.now(), chat.own(0), created, "another hash"));
    setAdministrator(false);
    assertEquals(Set.of(Issued.SIGN_UP_CODE), revoked());
  }

  @Test
  void appointmentRevokesAOneTimePasswordThatAnAdministratorSet() {
    issueAll(Command.VERSION_1_2);
    appoint(created);
    assertEquals(Set.of(Issued.ONE_TIME_PASSWORD), revoked());
  }

  @Test
  void appointmentKeepsAOneTimePasswordThatAnOperatorSet() {
    issueAll(Command.VERSION_1_2);
    done(new Command.ResetPassword(chat.now(), chat.own(0), created, "another hash"));
    appoint(created);
    assertEquals(Set.of(), revoked());
    created = done(new Command.CreateAccount(chat.now(), chat.own(0), "colleague", "hash", false));
    appoint(created);
    assertEquals(Set.of(), revoked());
  }

  @Test
  void appointmentKeepsAPasswordThatTheUserChose() {
    issueAll(Command.VERSION_1_2);
    Digest verified = chat.state.account(created).orElseThrow().passwordDigest();
    done(new Command.SetPassword(chat.now(), chat.own(created), "chosen", verified));
    appoint(created);
    assertEquals(Set.of(), revoked());
  }

  @Test
  void anAppointmentBeforeTheUpgradeRevokesTheOneTimePasswordOnlyAtTheUpgrade() {
    issueAll(Command.VERSION_1_1);
    appoint(created);
    assertEquals(Set.of(), revoked());
    raiseVersion(Command.VERSION_1_2);
    assertEquals(Set.of(Issued.ONE_TIME_PASSWORD), revoked());
  }

  @Test
  void aResetOfADisabledAccountIsValidOnceItIsEnabled() {
    issueAll(Command.VERSION_1_2);
    done(new Command.DisableAccount(chat.now(), chat.own(0), created, true));
    assertEquals(Set.of(Issued.ONE_TIME_PASSWORD), revoked());
    done(new Command.ResetPassword(chat.now(), chat.own(0), created, "another hash"));
    done(new Command.DisableAccount(chat.now(), chat.own(0), created, false));
    assertEquals(Set.of(), revoked());
  }

  /// The administrator's code is stored as an operator's, so it survives.
  @Test
  void version2RevokesNothingAndTheUpgradeCatchesUp() {
    issueAll(Command.VERSION_1_1);
    done(new Command.DisableAccount(chat.now(), chat.own(0), eve, true));
    setAdministrator(false);
    chat.kick(anna, room, eve);
    assertEquals(Set.of(), revoked());
    raiseVersion(Command.VERSION_1_2);
    assertEquals(EnumSet.complementOf(EnumSet.of(Issued.SIGN_UP_CODE)), revoked());
  }

  @Test
  void theUpgradeRevokesTheOneTimePasswordOfAnAccountThatWasDisabledEarlier() {
    issueAll(Command.VERSION_1_1);
    done(new Command.DisableAccount(chat.now(), chat.own(0), created, true));
    raiseVersion(Command.VERSION_1_2);
    done(new Command.DisableAccount(chat.now(), chat.own(0), created, false));
    assertEquals(Set.of(Issued.ONE_TIME_PASSWORD), revoked());
  }

  @Test
  void theUpgradeKeepsWhatIsStillAuthorized() {
    issueAll(Command.VERSION_1_1);
    raiseVersion(Command.VERSION_1_2);
    assertEquals(Set.of(), revoked());
  }
}
