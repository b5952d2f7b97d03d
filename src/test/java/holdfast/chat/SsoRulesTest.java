package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.Account;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Identity;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.SsoPolicy;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Required single sign-on in log order: what holds even if a lagging server accepted the request.
final class SsoRulesTest {
  private final ChatBench bench = new ChatBench();
  private final long anna = bench.account("anna");
  private final long bob = bench.account("bob");
  private int requests;

  @BeforeEach
  void upgrade() {
    bench.apply(new Command.Members(bench.now(), false, Command.VERSION_1_2));
  }

  private void done(Command command) {
    assertInstanceOf(Outcome.Done.class, bench.apply(command).outcome());
  }

  private void rejected(RejectionCode code, Command command) {
    assertEquals(
        code, assertInstanceOf(Outcome.Rejected.class, bench.apply(command).outcome()).code());
  }

  private Account account(long id) {
    return bench.state.account(id).orElseThrow();
  }

  private Command link(long id) {
    Identity identity = new Identity("https://id", "s" + id);
    return new Command.SsoLink(bench.now(), bench.own(id), identity, account(id).passwordDigest());
  }

  private Command require(long by, boolean required) {
    return new Command.SetSsoRequired(bench.now(), bench.own(by), required);
  }

  private Command exempt(long by, long account, boolean remove) {
    return new Command.SetSsoExempt(bench.now(), bench.own(by), account, remove);
  }

  private Command prefer(long account) {
    return new Command.SetPreference(bench.now(), bench.own(account), "a", Optional.of("b"));
  }

  private Command enterAsGuest() {
    return new Command.EnterAsGuest(bench.now(), ChatBench.registration("guest", "r" + requests++));
  }

  @Test
  void requirementNeedsALinkedAccountThatIsEnabled() {
    rejected(RejectionCode.BAD_REQUEST, require(0, true));
    done(link(anna));
    done(new Command.DisableAccount(bench.now(), bench.own(0), anna, true));
    rejected(RejectionCode.BAD_REQUEST, require(0, true));
    done(new Command.DisableAccount(bench.now(), bench.own(0), anna, false));
    done(require(0, true));
  }

  @Test
  void suspendedAccountCanOnlyLinkItselfEvenAfterARestart() {
    done(link(anna));
    done(require(0, true));
    bench.restart();
    Digest verified = account(bob).passwordDigest();
    long now = bench.now();
    rejected(RejectionCode.FORBIDDEN, prefer(bob));
    rejected(RejectionCode.FORBIDDEN, new Command.SetPassword(now, bench.own(bob), "h", verified));
    rejected(RejectionCode.FORBIDDEN, new Command.DeleteAccount(now, bench.own(bob), verified));
    rejected(
        RejectionCode.FORBIDDEN, new Command.UseTicket(now, bench.own(bob), 0, 1, 2, now + 1, ""));
    done(prefer(anna));
    done(link(bob));
    done(prefer(bob));
  }

  @Test
  void nobodySignsUpWithAPasswordAndRemainingGuestsAreStillDeleted() {
    done(new Command.SetRegistration(bench.now(), bench.own(0), Registration.GUESTS));
    long guest = bench.apply(enterAsGuest()).outcome().id();
    done(link(anna));
    done(require(0, true));
    rejected(RejectionCode.FORBIDDEN, prefer(guest));
    rejected(RejectionCode.BAD_REQUEST, exempt(0, guest, false));
    done(Command.DeleteAccount.ofGuestWhoLeft(guest));
    rejected(RejectionCode.FORBIDDEN, enterAsGuest());
    assertInstanceOf(Outcome.Rejected.class, bench.register("carol").outcome());
  }

  @Test
  void onlyAnOperatorChangesThePolicyOrResetsAnExemptAccount() {
    done(link(anna));
    done(new Command.SetAdministrator(bench.now(), bench.own(0), anna, false));
    done(new Command.ResetPassword(bench.now(), bench.own(anna), bob, "known to anna"));
    rejected(RejectionCode.FORBIDDEN, require(anna, true));
    done(require(0, true));
    rejected(RejectionCode.FORBIDDEN, require(anna, false));
    rejected(RejectionCode.FORBIDDEN, exempt(anna, bob, false));
    done(exempt(0, bob, false));
    assertEquals(Account.RESET_REVOKED, account(bob).reset());
    rejected(RejectionCode.FORBIDDEN, exempt(anna, bob, true));
    rejected(
        RejectionCode.FORBIDDEN, new Command.ResetPassword(bench.now(), bench.own(anna), bob, "h"));
    done(new Command.ResetPassword(bench.now(), bench.own(0), bob, "h"));
    assertTrue(
        bench.state.adminActions().stream()
            .map(AdminAction::kind)
            .toList()
            .containsAll(List.of(AdminAction.Kind.REQUIRE_SSO, AdminAction.Kind.EXEMPT_FROM_SSO)));
  }

  @Test
  void expiredOneTimePasswordLinksNothing() {
    done(new Command.ResetPassword(bench.now(), bench.own(0), bob, "once"));
    bench.pass(ChatLimits.ONE_TIME_PASSWORD_MS + 1);
    rejected(RejectionCode.BAD_CREDENTIALS, link(bob));
  }

  @Test
  void exemptionsAreLimitedAndDeletedAccountsDoNotCount() {
    done(exempt(0, anna, false));
    for (int i = 1; i < SsoPolicy.EXEMPT_ACCOUNTS_MAX; i++) {
      done(exempt(0, bench.account("bot" + i), false));
    }
    rejected(RejectionCode.LIMIT, exempt(0, bob, false));
    bench.delete(anna);
    done(exempt(0, bob, false));
  }
}
