package holdfast.chat;

import static holdfast.chat.ChatBench.rejection;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Webhook;
import java.util.List;
import org.junit.jupiter.api.Test;

final class WebhookRulesTest {
  private final ChatBench chat = new ChatBench();
  private final long alice = chat.account("alice");
  private final long room = chat.create(alice, "#ops").outcome().id();

  private ApplyResult create(String secret) {
    return chat.apply(
        new Command.CreateWebhook(chat.now(), chat.own(alice), room, Webhook.digest(secret), "ci"));
  }

  private ApplyResult post(long sender, String secret) {
    return chat.apply(
        TestCommands.postWebhook(chat.now(), chat.own(sender), Webhook.digest(secret), "done"));
  }

  @Test
  void webhooksPerRoomAreLimitedAndShareAnAccountByName() {
    long account = create("first").outcome().id();
    assertEquals(RejectionCode.BAD_REQUEST, rejection(create("first")));
    for (int i = 1; i < WebhookRules.WEBHOOKS_MAX; i++) {
      create("secret " + i);
      assertInstanceOf(Outcome.Sent.class, post(account, "secret " + i).outcome());
    }
    assertEquals(RejectionCode.LIMIT, rejection(create("one more")));
    assertEquals(RejectionCode.BAD_CREDENTIALS, rejection(post(alice, "first")));
  }

  @Test
  void aWebhookStopsWhileItsCreatorIsDisabled() {
    long account = create("secret").outcome().id();
    chat.apply(new Command.DisableAccount(chat.now(), chat.own(0), alice, true));
    assertEquals(RejectionCode.BAD_CREDENTIALS, rejection(post(account, "secret")));
  }

  @Test
  void aWebhookDoesNotKeepItsRoomOpenAndIsDeletedWithIt() {
    long account = create("secret").outcome().id();
    chat.leave(alice, room);
    assertEquals(List.of(), chat.state.webhooks(room));
    assertEquals(RejectionCode.BAD_CREDENTIALS, rejection(post(account, "secret")));
  }
}
