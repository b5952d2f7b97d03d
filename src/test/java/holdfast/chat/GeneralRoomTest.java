package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RoomRole;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests who creates and joins `#general`, and the creation of the first administrator.
final class GeneralRoomTest {
  private static final String GENERAL = "#general";

  private final ChatBench chat = new ChatBench();

  private void raiseVersion(int version) {
    chat.apply(new Command.Members(chat.now(), false, version));
  }

  private Outcome createAdministrator(String name) {
    return chat.apply(new Command.CreateAdministrator(chat.now(), chat.own(0), name, "once"))
        .outcome();
  }

  private long appoint(String name) {
    long account = chat.account(name);
    chat.apply(new Command.SetAdministrator(chat.now(), chat.own(0), account, false));
    return account;
  }

  private Optional<RoomRole> role(long account) {
    return chat.state
        .roomNamed(GENERAL)
        .flatMap(room -> chat.state.member(room.id(), account))
        .map(member -> member.role());
  }

  private static RejectionCode code(Outcome outcome) {
    return assertInstanceOf(Outcome.Rejected.class, outcome).code();
  }

  @Test
  void theFirstAdministratorOwnsTheRoomAndHasAOneTimePassword() {
    raiseVersion(Command.VERSION_1_3);
    long anna = createAdministrator("anna").id();
    assertTrue(chat.state.isAdministrator(anna));
    assertTrue(chat.state.account(anna).orElseThrow().isReset());
    assertEquals(Optional.of(RoomRole.OWNER), role(anna));
  }

  @Test
  void anExistingAccountIsNotPromotedAndAnExistingRoomIsNotTakenOver() {
    raiseVersion(Command.VERSION_1_3);
    long bob = chat.account("bob");
    chat.create(bob, GENERAL);
    assertEquals(RejectionCode.USERNAME_TAKEN, code(createAdministrator("bob")));
    assertFalse(chat.state.isAdministrator(bob));
    assertEquals(Optional.of(RoomRole.MEMBER), role(createAdministrator("anna").id()));
    assertEquals(Optional.of(RoomRole.OWNER), role(bob));
  }

  @Test
  void anExistingAdministratorKeepsTheirPasswordAndGetsTheMissingRoom() {
    raiseVersion(Command.VERSION_1_3);
    long anna = appoint("anna");
    assertInstanceOf(Outcome.Done.class, createAdministrator("anna"));
    assertEquals("hash of anna", chat.state.account(anna).orElseThrow().passwordHash());
    assertEquals(Optional.of(RoomRole.OWNER), role(anna));
  }

  @ParameterizedTest
  @CsvSource({"3, false, false", "4, false, true", "4, true, false"})
  void createdAccountsOfPeopleJoinFromVersion4On(int version, boolean bot, boolean joins) {
    raiseVersion(version);
    long anna = appoint("anna");
    chat.create(anna, GENERAL);
    Command create = new Command.CreateAccount(chat.now(), chat.own(anna), "new", "once", bot);
    assertEquals(joins, role(chat.apply(create).outcome().id()).isPresent());
  }

  @ParameterizedTest
  @CsvSource({"4, true, true", "5, true, false", "5, false, true"})
  void passwordOfACreatedBotIsPermanentFromVersion5On(int version, boolean bot, boolean isOneTime) {
    raiseVersion(version);
    Command create =
        new Command.CreateAccount(chat.now(), chat.own(appoint("anna")), "new", "hash", bot);
    long created = chat.apply(create).outcome().id();
    assertEquals(isOneTime, chat.state.account(created).orElseThrow().isReset());
  }

  @Test
  void onceThereIsAnAdministratorNoOtherUserCreatesTheRoom() {
    raiseVersion(Command.VERSION_1_3);
    long anna = appoint("anna");
    long bob = chat.account("bob");
    assertEquals(RejectionCode.FORBIDDEN, code(chat.create(bob, GENERAL).outcome()));
    assertEquals(RejectionCode.FORBIDDEN, code(chat.createPrivate(bob, GENERAL).outcome()));
    Command group = new Command.CreateGroup(chat.now(), chat.own(bob), GENERAL, "", List.of(anna));
    assertEquals(RejectionCode.FORBIDDEN, code(chat.apply(group).outcome()));
    chat.apply(
        new Command.Register(
            chat.now(), ChatBench.registration("eve", "r"), "hash", Optional.empty(), 0, true));
    assertTrue(chat.state.roomNamed(GENERAL).isEmpty());
    assertInstanceOf(Outcome.Done.class, chat.create(anna, GENERAL).outcome());
  }

  @Test
  void beforeVersion4AnyUserCreatesTheRoom() {
    raiseVersion(Command.VERSION_1_2);
    appoint("anna");
    assertInstanceOf(Outcome.Done.class, chat.create(chat.account("bob"), GENERAL).outcome());
  }
}
