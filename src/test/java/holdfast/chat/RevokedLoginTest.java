package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.LoginId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests writes that reach the log after their login has been revoked.
final class RevokedLoginTest {
  private final ChatBench chat = new ChatBench();
  private final long anna = chat.account("anna");
  private final LoginId phone = login(1);

  private LoginId login(long session) {
    return new LoginId(chat.state.account(anna).orElseThrow().generation(), session);
  }

  private void raiseVersion(int version) {
    var _ = chat.apply(new Command.Members(chat.now(), false, version));
  }

  private ApplyResult sendBy(LoginId login) {
    return chat.send(
        ChatBench.request(anna, "note", "").sentBy(login),
        ConversationId.direct(anna, anna),
        "note",
        Optional.empty());
  }

  @Test
  void rejectionLeavesTheRequestIdUnusedEvenAfterARestart() {
    raiseVersion(Command.VERSION_1_2);
    var _ = chat.logoutAll(anna);
    assertEquals(RejectionCode.NOT_LOGGED_IN, ChatBench.rejection(sendBy(phone)));
    assertEquals(RejectionCode.NOT_LOGGED_IN, ChatBench.rejection(sendBy(phone)));
    chat.restart();
    ApplyResult retry = sendBy(login(2));
    assertInstanceOf(Outcome.Sent.class, retry.outcome());
    assertFalse(retry.duplicate());
  }

  @Test
  void endingASessionAffectsOnlyItsOwnWrites() {
    raiseVersion(Command.VERSION_1_2);
    Command.SeenSession seen =
        new Command.SeenSession(anna, phone.generation(), phone.session(), "", chat.now());
    var _ = chat.apply(new Command.Sessions(chat.now(), List.of(seen)));
    var _ = chat.apply(new Command.EndSession(chat.now(), chat.own(anna), phone.session(), 0));
    assertEquals(RejectionCode.NOT_LOGGED_IN, ChatBench.rejection(sendBy(phone)));
    assertInstanceOf(Outcome.Sent.class, sendBy(login(2)).outcome());
  }

  @Test
  void duplicateOfAWriteBeforeTheRevocationKeepsItsOutcome() {
    raiseVersion(Command.VERSION_1_2);
    Outcome first = sendBy(phone).outcome();
    var _ = chat.logoutAll(anna);
    ApplyResult resent = sendBy(phone);
    assertTrue(resent.duplicate());
    assertEquals(first, resent.outcome());
  }

  @Test
  void requestIdAloneDoesNotIdentifyAnAttempt() {
    RequestKey change = ChatBench.request(anna, "guessed", "password change");
    RequestKey logged = change.sentBy(phone);
    assertTrue(change.sentBy(phone).isOwnAttempt(logged));
    assertTrue(change.sentBy(phone).isOwnAttempt(change), "logged by release 1.1");
    assertFalse(change.sentBy(login(2)).isOwnAttempt(logged));
    assertFalse(ChatBench.request(anna, "guessed", "logout").sentBy(phone).isOwnAttempt(logged));
  }

  /// Servers of release 1.1 ignore the login, and all servers must reach the same state.
  @Test
  void loginIsIgnoredWhileTheClusterMayHaveOlderServers() {
    raiseVersion(Command.VERSION_1_1);
    var _ = chat.logoutAll(anna);
    assertInstanceOf(Outcome.Sent.class, sendBy(phone).outcome());
  }
}
