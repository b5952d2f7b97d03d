package holdfast.chat;

import static holdfast.chat.ChatBench.rejection;
import static holdfast.chat.ChatBench.request;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RejectionCode;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The checks that must hold even if the server that accepted the request had stale state.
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
  void aCommandLoggedAfterADismissalIsRejected() {
    bench.apply(new Command.SetAdministrator(bench.now(), bench.own(0), anna, true));
    assertEquals(RejectionCode.FORBIDDEN, rejection(resetBob()));
    Command code =
        new Command.SetInviteCode(bench.now(), bench.own(anna), new Digest(1, 2), 0, 1, 1);
    assertEquals(RejectionCode.FORBIDDEN, rejection(bench.apply(code)));
  }

  @Test
  void aPrivateRoomCannotBeTakenOver() {
    long room = bench.createPrivate(bob, "#secret").outcome().id();
    Command give = new Command.GiveRoom(bench.now(), bench.own(anna), room, anna);
    assertEquals(RejectionCode.NO_SUCH_ROOM, rejection(bench.apply(give)));
  }

  private List<Command> writesWithoutEffect() {
    long room = bench.create(bob, "#room").outcome().id();
    long now = bench.now();
    bench.apply(new Command.Sessions(now, List.of(new Command.SeenSession(bob, 0, 7, "", now))));
    bench.apply(new Command.EndSession(now, bench.own(bob), 7, 7));
    bench.apply(new Command.DisableAccount(now, bench.own(0), bob, false));
    return List.of(
        new Command.RemoveFiles(now, request(anna, "a", ""), List.of("unknown")),
        new Command.DisableAccount(now, request(anna, "b", ""), bob, false),
        new Command.GiveRoom(now, request(anna, "c", ""), room, bob),
        new Command.SetRegistration(now, request(anna, "d", ""), Registration.OPEN),
        new Command.EndAccountSession(now, request(anna, "e", ""), bob, 7),
        new Command.SetAdministrator(now, request(0, "f", ""), anna, false),
        new Command.SetAdministrator(now, request(0, "g", ""), bob, true),
        new Command.SetReadOnly(now, request(0, "h", ""), false));
  }

  @ParameterizedTest
  @CsvSource({"2, 8", "3, 0"})
  void writesWithoutEffectAreRecordedOnlyBeforeVersion3(int version, int recorded) {
    bench.apply(new Command.Members(bench.now(), false, version));
    List<Command> writes = writesWithoutEffect();
    int before = bench.state.adminActions().size();
    writes.forEach(write -> assertInstanceOf(Outcome.Done.class, bench.apply(write).outcome()));
    assertEquals(before + recorded, bench.state.adminActions().size());
  }

  @Test
  void resetsOfOneAccountAreLimited() {
    for (int i = 0; i < AdministratorRules.RESETS_MAX; i++) {
      assertInstanceOf(Outcome.Done.class, resetBob().outcome());
    }
    assertEquals(RejectionCode.LIMIT, rejection(resetBob()));
  }
}
