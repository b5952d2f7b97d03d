package holdfast.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatBench;
import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;
import holdfast.chat.model.Account;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RequestKey;
import holdfast.wire.CommandCodec;
import holdfast.wire.CommandCodec.UnreadableCommandException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/// Tests when guests are deleted, using the replicated state and the presence of two servers.
final class GuestRegistryTest {
  private static final int HERE = 1;
  private static final int THERE = 2;
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final long AWAY_SECONDS =
      TimeUnit.NANOSECONDS.toSeconds(GuestRegistry.AWAY_NANOS_MAX);

  private final ChatBench chat = new ChatBench(ChatLimits.defaults());
  private final Presence presence = new Presence();
  private GuestRegistry registry = new GuestRegistry(chat.state, presence);
  private long now = System.nanoTime();
  private int requests;

  GuestRegistryTest() {
    registration(Registration.GUESTS);
    registry.setPrimary(true, false);
  }

  private RequestKey key(Optional<String> username) {
    return new RequestKey(0, username, "r" + ++requests, Digest.of(new byte[0]));
  }

  private void registration(Registration registration) {
    chat.apply(new Command.SetRegistration(chat.now(), key(Optional.empty()), registration));
  }

  private ApplyResult enter(String name) {
    Command enter = new Command.EnterAsGuest(chat.now(), key(Optional.of(name)));
    ApplyResult applied = chat.apply(enter);
    registry.onApplied(new AppliedEntry(chat.lastId(), chat.lastId(), enter, applied, 1, 0));
    return applied;
  }

  private long guest(String name, int server) {
    long guest = enter(name).outcome().id();
    presence.change(server, List.of(guest), List.of());
    return guest;
  }

  /// Advances the time. Commands that the registry proposes are applied immediately.
  private void pass(long seconds) {
    for (long second = 0; second < seconds; second++) {
      now += SECOND;
      registry.onTime(
          now,
          body -> {
            try {
              chat.apply(CommandCodec.decode(CommandCodec.stamp(body, chat.now())));
              return true;
            } catch (UnreadableCommandException e) {
              throw new IllegalStateException(e);
            }
          });
    }
  }

  private boolean isHere(long guest) {
    return chat.state.account(guest).filter(Account::isGuest).isPresent();
  }

  @Test
  void aGuestIsDeletedAfterTheLastConnectionHasEnded() {
    long anna = guest("anna", HERE);
    presence.change(THERE, List.of(anna), List.of());
    presence.change(HERE, List.of(), List.of(anna));
    pass(2 * AWAY_SECONDS);
    assertTrue(isHere(anna));
    presence.change(THERE, List.of(), List.of(anna));
    pass(AWAY_SECONDS);
    assertTrue(isHere(anna));
    pass(2);
    assertEquals(List.of(), chat.state.guests());
    assertEquals(Optional.empty(), chat.state.accountNamed("anna"));
  }

  @Test
  void aGuestThatReturnsInTimeIsKept() {
    long anna = guest("anna", THERE);
    presence.serverGone(THERE);
    pass(AWAY_SECONDS - 5);
    presence.change(HERE, List.of(anna), List.of());
    pass(2 * AWAY_SECONDS);
    assertTrue(isHere(anna));
  }

  @Test
  void newPrimaryRestartsTheTimeout() {
    long anna = guest("anna", THERE);
    presence.serverGone(THERE);
    pass(AWAY_SECONDS - 5);
    registry = new GuestRegistry(chat.state, presence);
    registry.setPrimary(true, false);
    pass(AWAY_SECONDS);
    assertTrue(isHere(anna));
    pass(2);
    assertEquals(List.of(), chat.state.guests());
  }

  @Test
  void onlyThePrimaryDecides() {
    registry.setPrimary(false, false);
    guest("anna", HERE);
    presence.serverGone(HERE);
    pass(2 * AWAY_SECONDS);
    assertEquals(1, chat.state.guests().size());
  }

  @Test
  void requestedNameIsReleasedSoonUnlessTheGuestIsOnline() {
    long anna = guest("anna", HERE);
    guest("carl", THERE);
    presence.serverGone(THERE);
    enter("anna");
    enter("carl");
    pass(3);
    assertEquals(List.of(anna), chat.state.guests());
  }

  /// The core silently drops internal proposals while it is busy or transferring the primary role.
  @Test
  void aDeletionThatIsLostIsProposedAgain() {
    guest("anna", THERE);
    presence.serverGone(THERE);
    for (long second = 0; second < AWAY_SECONDS + 5; second++) {
      now += SECOND;
      registry.onTime(now, _ -> true);
    }
    assertEquals(1, chat.state.guests().size());
    pass(AWAY_SECONDS);
    assertEquals(List.of(), chat.state.guests());
  }

  /// Earlier guests may still be active on servers that the survivor cannot reach.
  @Test
  void lastSurvivorDeletesOnlyGuestsWhoEnteredAfterItWentSolo() {
    long anna = guest("anna", THERE);
    presence.serverGone(THERE);
    registry.setPrimary(true, true);
    long bert = guest("bert", HERE);
    presence.change(HERE, List.of(), List.of(bert));
    pass(10 * AWAY_SECONDS);
    assertEquals(List.of(anna), chat.state.guests());
    registry.setPrimary(true, false);
    pass(AWAY_SECONDS);
    assertTrue(isHere(anna));
    pass(2);
    assertEquals(List.of(), chat.state.guests());
  }

  @Test
  void allGuestsAreDeletedWhenGuestsAreDisallowed() {
    guest("anna", HERE);
    guest("carl", THERE);
    registration(Registration.OPEN);
    pass(2);
    assertEquals(List.of(), chat.state.guests());
  }

  @Test
  void guestWhoCannotResumeIsDeletedImmediatelyByTheLocalServer() {
    registry.setPrimary(false, false);
    long anna = guest("anna", HERE);
    registry.onLeft(anna);
    registry.onReturned(anna);
    pass(1);
    assertTrue(isHere(anna));
    registry.onLeft(anna);
    pass(1);
    assertEquals(List.of(), chat.state.guests());
  }
}
