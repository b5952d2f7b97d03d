package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.Audience;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.MessageFlag;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests which accounts a message notifies, both with an audience and under the rule of command
/// version 1.
final class MentionRulesTest {
  private final ChatBench chat = new ChatBench();
  private final long alice = chat.account("alice");
  private final long bob = chat.account("bob");
  private final long carol = chat.account("carol");
  private final ConversationId room =
      ConversationId.room(chat.create(alice, "#room").outcome().id());

  MentionRulesTest() {
    chat.join(bob, room.roomId());
  }

  private ChatEvent.MessageSent send(
      long sender, String text, Optional<Long> replyTo, Optional<Audience> audience) {
    Command.Send send =
        new Command.Send(
            chat.now(),
            ChatBench.request(sender, "send-" + chat.lastId(), text),
            room,
            MessageContent.plain(text),
            replyTo,
            audience);
    return (ChatEvent.MessageSent) chat.apply(send).events().getFirst();
  }

  private ChatEvent.MessageSent send(String text, Audience audience) {
    return send(alice, text, Optional.empty(), Optional.of(audience));
  }

  /// Servers of 1.0.0 apply the same commands, so none of this may ever change.
  @Test
  void aCommandWithoutAnAudienceIsAppliedAsInVersion100() {
    chat.apply(new Command.Members(chat.now(), false, Command.VERSION_1_1));
    Optional<Long> none = Optional.empty();
    long question = send(bob, "question", none, Optional.empty()).id();
    assertEquals(
        List.of(), send(alice, "answer", Optional.of(question), Optional.empty()).notified());
    assertEquals(List.of(bob), send(alice, "`@bob`", none, Optional.empty()).notified());
    assertEquals(
        List.of(), send(alice, "@x ".repeat(8) + "@bob", none, Optional.empty()).notified());
    assertFalse(send(alice, "@channel", none, Optional.empty()).toAll());
    ChatEvent.MessageSent toAll = send(alice, "`@all` @bob", none, Optional.empty());
    assertTrue(toAll.toAll());
    assertEquals(List.of(), toAll.notified());
    assertEquals(List.of(), chat.state.flagged(bob, MessageFlag.UNSEEN));
  }

  @Test
  void anAudienceReplacesTheTextAndIsLimitedToOtherMembers() {
    assertEquals(List.of(), send("@bob @all", new Audience(List.of(), false)).notified());
    ChatEvent.MessageSent sent = send("hello", new Audience(List.of(carol, bob, alice), false));
    assertEquals(List.of(bob), sent.notified());
    assertEquals(List.of(sent.id()), chat.state.flagged(bob, MessageFlag.UNSEEN));
    assertEquals(List.of(), chat.state.flagged(carol, MessageFlag.UNSEEN));
  }

  @Test
  void individualMentionsStillCountWhenMentioningAllIsDenied() {
    assertTrue(send("one", new Audience(List.of(), true)).toAll());
    ChatEvent.MessageSent again = send("two", new Audience(List.of(bob), true));
    assertFalse(again.toAll());
    assertEquals(List.of(bob), again.notified());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "`@bob`",
        "``a ` @bob``",
        "```\nnpm install @bob/tools\n```",
        "```sh\n@bob",
        "https://blog.example.org/@bob/post",
        "www.example.org/@bob",
        "[@bob](https://example.org)",
        "alice@bob.example"
      })
  void codeAndLinksMentionNobody(String text) {
    assertEquals(Set.of(), Mentions.namesInProse(text));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "`a` @bob `b`",
        "`a`@bob",
        "it`s\n@bob it`s",
        "\\`@bob\\`",
        "```\ncode\n```\n@bob",
        "https://example.org @Bob",
        "> **@bob**",
        "[@bob] (see above)"
      })
  void namesNextToCodeAndLinksAreMentions(String text) {
    assertEquals(Set.of("bob"), Mentions.namesInProse(text));
  }

  /// If the text were rescanned for each link, this test would take an hour.
  @Test
  void unclosedLinksAreScannedOnce() {
    assertEquals(Set.of("bob"), Mentions.namesInProse("[](a:".repeat(500_000) + " @bob"));
    assertEquals(Set.of(), Mentions.namesInProse("[@bob](a:" + "x".repeat(500_000) + ")"));
  }
}
