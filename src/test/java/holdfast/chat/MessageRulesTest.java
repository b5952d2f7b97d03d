package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Message.Reaction;
import holdfast.chat.model.MessageChange;
import holdfast.chat.model.MessageChange.Kind;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Edits, deletions, reactions and mentions.
final class MessageRulesTest {
  private final ChatBench chat = new ChatBench();
  private final long alice = chat.account("alice");
  private final long bob = chat.account("bob");
  private final long carol = chat.account("carol");
  private final ConversationId direct = ConversationId.direct(alice, bob);
  private final long roomId = chat.create(alice, "#room").outcome().id();
  private final ConversationId room = ConversationId.room(roomId);

  private long sent(long from, ConversationId to, String text) {
    return chat.send(from, to, text).outcome().id();
  }

  private RequestKey request(long account) {
    return ChatBench.request(account, "mine-" + chat.lastId(), "");
  }

  private ApplyResult edit(long account, ConversationId conversation, long message, String text) {
    return chat.apply(new Command.Edit(chat.now(), request(account), conversation, message, text));
  }

  private ApplyResult delete(
      long account, ConversationId conversation, boolean forMe, Long... messages) {
    return chat.apply(
        TestCommands.delete(chat.now(), request(account), conversation, List.of(messages), forMe));
  }

  private ApplyResult react(long account, long message, String emoji, boolean remove) {
    return chat.apply(
        new Command.React(chat.now(), request(account), direct, message, emoji, remove));
  }

  @Test
  void anEditedMessageHasItsNewTextAndEditTime() {
    long message = sent(alice, direct, "helo");
    chat.pass(5);
    ApplyResult applied = edit(alice, direct, message, "hello");
    long id = applied.outcome().id();
    assertEquals(
        List.of(new ChatEvent.MessageEdited(id, 0, direct, 1, message, "hello", chat.now())),
        applied.events());
    Message stored = chat.state.message(message).orElseThrow();
    assertEquals("hello", stored.text());
    assertEquals(chat.now(), stored.edited());
    assertEquals(chat.now() - 5, stored.time());
    assertEquals(
        List.of(new MessageChange(id, 0, Kind.EDITED, message, direct, 1, alice, "")),
        chat.state.changes());
  }

  @Test
  void onlyTheSenderCanEditAMessage() {
    long message = sent(alice, direct, "one");
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(edit(bob, direct, message, "x")));
    assertEquals(
        RejectionCode.NO_SUCH_MESSAGE, ChatBench.rejection(edit(alice, room, message, "x")));
    assertEquals(RejectionCode.NO_SUCH_MESSAGE, ChatBench.rejection(edit(alice, direct, 1, "x")));
    assertEquals(RejectionCode.NOT_A_MEMBER, ChatBench.rejection(edit(bob, room, message, "x")));
    assertEquals("one", chat.state.message(message).orElseThrow().text());
    delete(alice, direct, false, message);
    assertEquals(
        RejectionCode.NO_SUCH_MESSAGE, ChatBench.rejection(edit(alice, direct, message, "x")));
  }

  @Test
  void aDeletedMessageLeavesATombstoneWithoutTextOrReactions() {
    long first = sent(alice, direct, "one");
    long second = sent(alice, direct, "two");
    react(bob, first, "🐙", false);
    ApplyResult applied = delete(alice, direct, false, second, first, second);
    assertEquals(
        List.of(
            new ChatEvent.MessagesDeleted(
                applied.outcome().id(),
                0,
                direct,
                List.of(1L, 2L),
                List.of(first, second),
                alice,
                false,
                "")),
        applied.events());
    Message left = chat.state.message(first).orElseThrow();
    assertTrue(left.deleted() && left.text().isEmpty());
    assertEquals(List.of(), chat.state.reactions(first));
    assertEquals(List.of(), delete(alice, direct, false, first).events(), "nothing left to do");
    assertEquals(3L, chat.state.message(sent(bob, direct, "three")).orElseThrow().seq());
  }

  @Test
  void deletingSeveralMessagesIsAllOrNothing() {
    long own = sent(alice, direct, "one");
    long others = sent(bob, direct, "two");
    assertEquals(
        RejectionCode.FORBIDDEN, ChatBench.rejection(delete(alice, direct, false, own, others)));
    assertEquals(
        RejectionCode.NO_SUCH_MESSAGE,
        ChatBench.rejection(delete(alice, direct, false, own, roomId)));
    assertEquals("one", chat.state.message(own).orElseThrow().text());
  }

  @Test
  void moderatorsOfARoomCanDeleteMessagesOfOthers() {
    chat.join(bob, roomId);
    chat.join(carol, roomId);
    long message = sent(bob, room, "rude");
    assertEquals(RejectionCode.FORBIDDEN, ChatBench.rejection(delete(carol, room, false, message)));
    assertEquals(1, delete(alice, room, false, message).events().size());
    assertTrue(chat.state.message(message).orElseThrow().deleted());
  }

  @Test
  void aHiddenMessageIsHiddenFromOneAccountOnly() {
    long message = sent(bob, direct, "one");
    ApplyResult applied = delete(alice, direct, true, message);
    assertEquals(
        List.of(
            new ChatEvent.MessagesDeleted(
                applied.outcome().id(), 0, direct, List.of(1L), List.of(message), alice, true, "")),
        applied.events());
    assertTrue(chat.state.isHidden(alice, direct, 1));
    assertTrue(!chat.state.isHidden(bob, direct, 1));
    assertEquals("one", chat.state.message(message).orElseThrow().text());
    assertEquals(List.of(), delete(alice, direct, true, message).events(), "twice");
    assertEquals(1, chat.state.hiddenCount(alice, direct));
  }

  @Test
  void hiddenMessagesPerConversationAreLimited() {
    Long[] messages = new Long[MessageRules.HIDDEN_MAX];
    for (int i = 0; i < messages.length; i++) {
      messages[i] = sent(bob, direct, "spam");
    }
    long oneMore = sent(bob, direct, "one more");
    assertEquals(1, delete(alice, direct, true, messages).events().size());
    assertEquals(RejectionCode.LIMIT, ChatBench.rejection(delete(alice, direct, true, oneMore)));
    assertEquals(MessageRules.HIDDEN_MAX, chat.state.hiddenCount(alice, direct));
    assertEquals(List.of(), delete(alice, direct, true, messages[0]).events(), "hidden already");
    // Messages hidden by the other account, or in another conversation, do not count.
    assertEquals(1, delete(bob, direct, true, oneMore).events().size());
    long elsewhere = sent(alice, room, "one");
    assertEquals(1, delete(alice, room, true, elsewhere).events().size());
  }

  @Test
  void addingOrRemovingAReactionTwiceHasNoEffect() {
    long message = sent(alice, direct, "one");
    ApplyResult added = react(bob, message, "🐙", false);
    long id = added.outcome().id();
    assertEquals(
        List.of(new ChatEvent.Reacted(id, 0, direct, 1, bob, "🐙", false)), added.events());
    assertEquals(List.of(), react(bob, message, "🐙", false).events());
    assertEquals(List.of(new Reaction(id, message, "🐙", bob)), chat.state.reactions(message));
    assertEquals(List.of(), react(alice, message, "🐙", true).events(), "it is not hers");
    ApplyResult removed = react(bob, message, "🐙", true);
    assertEquals(1, removed.events().size());
    assertEquals(List.of(), chat.state.reactions(message));
    assertEquals(
        List.of(Kind.REACTED, Kind.UNREACTED),
        chat.state.changes().stream().map(MessageChange::kind).toList());
  }

  @Test
  void differentEmojiPerMessageAreLimited() {
    long message = sent(alice, direct, "one");
    for (int i = 0; i < MessageRules.EMOJI_MAX; i++) {
      assertEquals(1, react(bob, message, "e" + i, false).events().size());
    }
    assertEquals(RejectionCode.LIMIT, ChatBench.rejection(react(alice, message, "more", false)));
    assertEquals(1, react(alice, message, "e0", false).events().size());
  }

  @Test
  void reactionsPerMessageAreLimited() {
    List<Long> accounts = new ArrayList<>();
    for (int i = 0; i < MessageRules.REACTIONS_MAX; i++) {
      accounts.add(chat.account("p" + i));
      chat.join(accounts.getLast(), roomId);
    }
    long message = sent(alice, room, "all hands");
    for (long person : accounts) {
      Command react = new Command.React(chat.now(), request(person), room, message, "+", false);
      assertEquals(1, chat.apply(react).events().size());
    }
    Command oneMore = new Command.React(chat.now(), request(alice), room, message, "+", false);
    assertEquals(RejectionCode.LIMIT, ChatBench.rejection(chat.apply(oneMore)));
  }

  @Test
  void aDuplicateChangesNothingAndEmitsNoEvents() {
    long message = sent(alice, direct, "one");
    RequestKey key = ChatBench.request(alice, "e-1", "x");
    ApplyResult first = chat.apply(new Command.Edit(chat.now(), key, direct, message, "two"));
    edit(alice, direct, message, "three");
    chat.restart();
    ApplyResult again = chat.apply(new Command.Edit(chat.now(), key, direct, message, "two"));
    assertEquals(new ApplyResult(first.outcome(), true, List.of()), again);
    assertEquals("three", chat.state.message(message).orElseThrow().text());
    // A retry of the SEND returns its original outcome even after the message was edited or
    // deleted.
    delete(alice, direct, false, message);
    assertEquals(
        Optional.of(new ChatMachine.EarlierRequest.Duplicate(first.outcome())),
        chat.remembered(key));
  }

  @Test
  void onlyMembersOfTheRoomAreMentioned() {
    chat.join(bob, roomId);
    sent(alice, room, "@carol and @Bob. and @alice, mail me@bob; @nobody @bob");
    assertEquals(1, chat.state.mentionsAfter(bob, room, 0));
    assertEquals(0, chat.state.mentionsAfter(carol, room, 0), "not in the room");
    assertEquals(0, chat.state.mentionsAfter(alice, room, 0), "the sender");
    sent(alice, direct, "@bob");
    assertEquals(1, chat.state.mentionsAfter(bob, room, 0), "only rooms count");
    assertEquals(0, chat.state.mentionsAfter(bob, room, 1));
  }

  @Test
  void allMembersAreMentionedAtMostOnceAMinute() {
    assertTrue(isToAll(sent(alice, room, "@All: lunch?")));
    assertFalse(isToAll(sent(alice, room, "@here now!")));
    chat.pass(60_000);
    assertTrue(isToAll(sent(alice, room, "@here now!")));
    chat.pass(60_000);
    assertFalse(isToAll(sent(alice, direct, "@all")));
    assertFalse(isToAll(sent(alice, room, "mail all@example.org")));
    assertEquals(2, chat.state.mentionsAfter(ChatState.ALL_MEMBERS, room, 0));
  }

  private boolean isToAll(long message) {
    return chat.state.message(message).orElseThrow().toAll();
  }

  @Test
  void namesAreFoundWithAndWithoutTrailingPunctuation() {
    assertEquals(List.of("a.b.", "a.b"), List.copyOf(Mentions.namesIn("hi @A.b.")));
    assertEquals(List.of("x"), List.copyOf(Mentions.namesIn("(@x)")));
    assertEquals(List.of(), List.copyOf(Mentions.namesIn("x@y @ @-a")));
    assertEquals(List.of("bob"), List.copyOf(Mentions.namesIn("你好@bob 你好")));
    assertEquals(Mentions.NAMES_MAX, Mentions.namesIn("@a @b @c @d @e @f @g @h @i @j").size());
  }
}
