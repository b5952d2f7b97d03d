package holdfast.chat;

import static holdfast.chat.SessionLimits.ENDED_MAX;
import static holdfast.chat.SessionLimits.VALID_MAX;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/// Tests that the valid tokens of an account are those on its list.
final class SessionLimitsTest {
  private static final long MINUTE = 60_000;

  private final ChatBench chat = new ChatBench();
  private final long alice = chat.account("alice");
  private final List<Command.SeenSession> tokens = new ArrayList<>();

  private void upgrade() {
    chat.apply(new Command.Members(chat.now(), false, Command.VERSION_1_5));
  }

  /// Issues a token whose session has no row yet.
  private Command.SeenSession issue(String client) {
    tokens.add(new Command.SeenSession(alice, 0, tokens.size() + 1, client, chat.now()));
    return tokens.getLast();
  }

  private Command.SeenSession use(Command.SeenSession token) {
    chat.apply(new Command.Sessions(chat.now(), List.of(token)));
    return token;
  }

  private void runEveryMinute(int times, IntFunction<String> client) {
    for (int run = 0; run < times; run++) {
      chat.pass(MINUTE);
      use(issue(client.apply(run)));
    }
  }

  private void end(long session, long own) {
    Command end = new Command.EndSession(chat.now(), chat.own(alice), session, own);
    assertInstanceOf(Outcome.Done.class, chat.apply(end).outcome());
  }

  private boolean works(Command.SeenSession token) {
    return !chat.state.isTokenRevoked(alice, token.id(), token.begin());
  }

  private void assertWorkingTokensAreListed() {
    assertEquals(
        chat.state.validLoginSessions(alice, Integer.MAX_VALUE).stream()
            .map(LoginSession::id)
            .sorted()
            .toList(),
        tokens.stream().filter(this::works).map(Command.SeenSession::id).toList());
  }

  @Test
  void scriptEndsOnlyItsOwnSessionsAndTheirRowsAreBounded() {
    upgrade();
    Command.SeenSession phone = use(issue("phone"));
    runEveryMinute(2 * ENDED_MAX, _ -> "script");
    assertTrue(works(phone));
    assertEquals(VALID_MAX + ENDED_MAX, chat.state.loginSessions(alice).size());
    assertWorkingTokensAreListed();
    assertFalse(works(use(tokens.get(1))), "a late report must not revive a deleted session");
    assertTrue(works(issue("laptop")));
  }

  @Test
  void deviceWhoseRowIsLateCanEndAnotherSessionAndStaysSignedIn() {
    upgrade();
    Command.SeenSession laptop = use(issue("laptop"));
    Command.SeenSession phone = issue("phone");
    chat.pass(10 * MINUTE);
    end(laptop.id(), phone.id());
    assertFalse(works(laptop));
    assertTrue(works(phone));
  }

  @Test
  void deviceThatReturnsOutlastsAScriptWithTheSameOrAChangingName() {
    upgrade();
    Command.SeenSession console = use(issue("console"));
    chat.pass(ChatLimits.DAY_MS);
    use(console);
    runEveryMinute(2 * VALID_MAX, _ -> "console");
    runEveryMinute(2 * VALID_MAX, run -> "job " + run);
    assertTrue(works(console));
    assertWorkingTokensAreListed();
  }

  @Test
  void upgradeRevokesTheTokensThatHadDroppedOffTheList() {
    Command.SeenSession laptop = use(issue("laptop"));
    runEveryMinute(70, _ -> "script");
    assertTrue(works(laptop));
    chat.pass(1);
    Command.SeenSession fresh = issue("phone");
    upgrade();
    assertFalse(works(laptop));
    assertTrue(works(use(fresh)));
    assertWorkingTokensAreListed();
  }

  @Test
  void endingAnotherSessionAlsoRevokesTokensThatNeverGotARow() {
    upgrade();
    Command.SeenSession lost = issue("laptop");
    runEveryMinute(3, _ -> "phone");
    end(2, 2);
    assertTrue(works(lost));
    Command.SeenSession fresh = issue("tablet");
    end(3, 4);
    assertFalse(works(lost));
    assertTrue(works(fresh));
    chat.logoutAll(alice);
    assertEquals(0, chat.state.tokenFloor(alice));
  }

  @Test
  void sessionEndsWithItsGrandparentAfterItsParentsRowIsDeleted() {
    upgrade();
    long laptop = use(issue("laptop")).id();
    long parent = 1_000_000;
    long child = parent + 1;
    for (long[] pair : new long[][] {{parent, laptop}, {child, parent}}) {
      chat.apply(
          new Command.UseTicket(
              chat.now(), chat.own(alice), 0, pair[0], pair[1], chat.now() + 1, "thief"));
    }
    end(parent, parent);
    runEveryMinute(VALID_MAX + ENDED_MAX, _ -> "script");
    assertTrue(chat.state.loginSession(alice, parent).isEmpty());
    end(laptop, tokens.getLast().id());
    assertTrue(chat.state.isLoginSessionEnded(alice, child));
  }
}
