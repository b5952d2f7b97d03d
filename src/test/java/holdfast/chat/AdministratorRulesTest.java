package holdfast.chat;

import static holdfast.chat.ChatBench.refusal;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Refusal;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The checks that hold even if the server that took a request knew an older state.
final class AdministratorRulesTest {
  private final ChatBench bench = new ChatBench();
  private final long anna = bench.account("anna");
  private final long bob = bench.account("bob");

  @BeforeEach
  void appoint() {
    bench.apply(new Command.Members(bench.now(), false, Command.VERSION_1_1));
    bench.apply(new Command.SetAdministrator(bench.now(), bench.own(0), anna, false));
  }

  private ApplyResult resetBob() {
    return bench.apply(new Command.ResetPassword(bench.now(), bench.own(anna), bob, "hash"));
  }

  @Test
  void aCommandLoggedAfterADismissalIsRefused() {
    bench.apply(new Command.SetAdministrator(bench.now(), bench.own(0), anna, true));
    assertEquals(Refusal.FORBIDDEN, refusal(resetBob()));
    Command code =
        new Command.SetInviteCode(bench.now(), bench.own(anna), new Digest(1, 2), 0, 1, 1);
    assertEquals(Refusal.FORBIDDEN, refusal(bench.apply(code)));
  }

  @Test
  void aPrivateRoomCannotBeTakenOver() {
    long room = bench.createPrivate(bob, "#secret").outcome().id();
    Command give = new Command.GiveRoom(bench.now(), bench.own(anna), room, anna);
    assertEquals(Refusal.NO_SUCH_ROOM, refusal(bench.apply(give)));
  }

  @Test
  void resetsOfOneAccountAreLimited() {
    for (int i = 0; i < AdministratorRules.RESETS_MAX; i++) {
      assertInstanceOf(Outcome.Done.class, resetBob().outcome());
    }
    assertEquals(Refusal.LIMIT, refusal(resetBob()));
  }
}
