package holdfast.chat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.ChatMachine.EarlierRequest;
import holdfast.chat.dedup.DedupEntry;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class DuplicateRequestTest {
  private static final long AGE_MS = 1_000;
  private static final int KEPT = 5;

  private final ChatBench chat = new ChatBench(new ChatLimits(AGE_MS, KEPT, 100, 100));
  private final long alice = chat.account("alice");
  private final long bob = chat.account("bob");
  private final ConversationId direct = ConversationId.direct(alice, bob);

  private ApplyResult send(long from, String requestId, String text) {
    return chat.send(ChatBench.request(from, requestId, text), direct, text, Optional.empty());
  }

  @Test
  void aDuplicateMessageIsNotSentAgain() {
    ApplyResult first = send(alice, "a", "hi");
    chat.pass(5);
    assertEquals(new ApplyResult(first.outcome(), true, List.of()), send(alice, "a", "hi"));
    assertEquals(1, chat.state.lastSeq(direct));
  }

  @Test
  void aDuplicateIsRejectedAgainEvenIfTheCauseIsGone() {
    RequestKey request = ChatBench.request(bob, "j", "join");
    ApplyResult first = chat.apply(new Command.JoinRoom(chat.now(), request, 4));
    assertEquals(RejectionCode.NO_SUCH_ROOM, ChatBench.rejection(first));
    chat.create(alice, "#den");
    ApplyResult again = chat.apply(new Command.JoinRoom(chat.now(), request, 4));
    assertEquals(new ApplyResult(first.outcome(), true, List.of()), again);
  }

  @Test
  void differentContentUnderTheSameRequestIdIsRejected() {
    send(alice, "a", "hi");
    ApplyResult other = send(alice, "a", "ho");
    assertEquals(RejectionCode.BAD_REQUEST, ChatBench.rejection(other));
    assertEquals(chat.lastId(), other.outcome().id());
    assertEquals(1, chat.state.lastSeq(direct));
    assertTrue(send(alice, "a", "hi").duplicate());
  }

  @Test
  void twoAccountsMayUseTheSameRequestId() {
    send(alice, "a", "hi");
    assertEquals(new Outcome.Sent(4, direct, 2, chat.now()), send(bob, "a", "hi").outcome());
  }

  @Test
  void aDuplicateRegistrationIsRecognizedByItsUsername() {
    RequestKey ofAlice = ChatBench.registration("alice", "r");
    assertEquals(
        Optional.of(new EarlierRequest.Duplicate(new Outcome.Done(alice))),
        chat.remembered(ofAlice));
    assertEquals(Optional.empty(), chat.remembered(ChatBench.registration("carol", "r")));
    assertTrue(DedupEntry.of(1, 1, ofAlice).principal() < 0);
    assertNotEquals(
        DedupEntry.of(1, 1, ofAlice).principal(),
        DedupEntry.of(1, 1, ChatBench.registration("bob", "r")).principal());
  }

  @Test
  void aDuplicateIsFoundBeforeItIsProposed() {
    ApplyResult first = send(alice, "a", "hi");
    assertEquals(
        Optional.of(new EarlierRequest.Duplicate(first.outcome())),
        chat.remembered(ChatBench.request(alice, "a", "hi")));
    assertEquals(
        Optional.of(new EarlierRequest.Conflict()),
        chat.remembered(ChatBench.request(alice, "a", "ho")));
    assertEquals(Optional.empty(), chat.remembered(ChatBench.request(alice, "b", "hi")));
  }

  @Test
  void aRequestExpiresByCommandTime() {
    send(alice, "a", "hi");
    chat.pass(AGE_MS);
    assertTrue(send(alice, "a", "hi").duplicate());
    chat.pass(1);
    assertEquals(new Outcome.Sent(5, direct, 2, chat.now()), send(alice, "a", "hi").outcome());
  }

  @Test
  void duplicatesAndMisusedIdsDoNotCountAsNewerRequests() {
    send(alice, "a", "hi");
    for (int i = 0; i < 2 * KEPT; i++) {
      send(alice, "a", "ho");
      send(alice, "a", "hi");
    }
    assertTrue(send(alice, "a", "hi").duplicate());
  }

  @Test
  void aRequestIsEvictedAfterTooManyNewerOnesFromAnyAccount() {
    send(alice, "a", "hi");
    for (int i = 0; i < KEPT - 1; i++) {
      chat.account("user" + i);
    }
    assertTrue(send(alice, "a", "hi").duplicate());
    chat.account("one-more");
    assertEquals(2, ((Outcome.Sent) send(alice, "a", "hi").outcome()).seq());
  }

  @Test
  void theDedupTableSurvivesARestart() {
    ApplyResult first = send(alice, "a", "hi");
    ApplyResult rejected = chat.leave(alice, 99);
    chat.restart();
    assertEquals(new ApplyResult(first.outcome(), true, List.of()), send(alice, "a", "hi"));
    assertEquals(
        Optional.of(new EarlierRequest.Duplicate(rejected.outcome())),
        chat.remembered(ChatBench.request(alice, "own-" + rejected.outcome().id(), "")));
  }

  private static RequestKey since(long id, RequestKey request) {
    return new RequestKey(
        request.account(),
        request.username(),
        request.requestId(),
        request.payload(),
        Optional.of(id));
  }

  private ApplyResult sendSince(long id, String requestId) {
    return chat.send(
        since(id, ChatBench.request(alice, requestId, "hi")), direct, "hi", Optional.empty());
  }

  @Test
  void aRequestThatMayHaveBeenEvictedIsRejected() {
    long known = chat.lastId();
    long first = sendSince(known, "a").outcome().id();
    for (int i = 0; i < KEPT - 1; i++) {
      send(bob, "other " + i, "ho");
    }
    assertTrue(sendSince(known, "a").duplicate());
    send(bob, "one more", "ho");
    assertEquals(RejectionCode.FORGOTTEN, ChatBench.rejection(sendSince(known, "a")));
    assertEquals(KEPT + 1, chat.state.lastSeq(direct), "not sent again");
    // The rejection is stored like any other outcome.
    chat.restart();
    assertTrue(sendSince(known, "a").duplicate());
    assertEquals(
        RejectionCode.FORGOTTEN, ChatBench.rejection(sendSince(known, "never sent before")));
    // A request that was first sent after the evicted ones cannot be a duplicate of them.
    assertTrue(sendSince(first + 2, "b").outcome() instanceof Outcome.Sent);
  }

  @Test
  void aRequestThatMayHaveExpiredIsRejected() {
    long known = chat.lastId();
    long first = sendSince(known, "a").outcome().id();
    chat.pass(AGE_MS + 1);
    assertEquals(Optional.empty(), chat.machine().checkForgotten(since(known, request("a"))));
    send(bob, "time goes on", "ho");
    assertTrue(chat.machine().checkForgotten(since(known, request("a"))).isPresent());
    assertEquals(RejectionCode.FORGOTTEN, ChatBench.rejection(sendSince(known, "a")));
    assertTrue(sendSince(first, "b").outcome() instanceof Outcome.Sent, "nothing came between");
  }

  private RequestKey request(String requestId) {
    return ChatBench.request(alice, requestId, "hi");
  }

  @Test
  void nothingIsRejectedBeforeTheFirstEviction() {
    assertTrue(sendSince(0, "a").outcome() instanceof Outcome.Sent);
    chat.restart();
    assertTrue(sendSince(0, "b").outcome() instanceof Outcome.Sent);
    for (int i = 0; i < KEPT; i++) {
      send(bob, "other " + i, "ho");
    }
    assertEquals(RejectionCode.FORGOTTEN, ChatBench.rejection(sendSince(0, "c")));
  }
}
