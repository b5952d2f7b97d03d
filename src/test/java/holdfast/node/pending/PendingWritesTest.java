package holdfast.node.pending;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ErrorCode;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.ChatMachine;
import holdfast.chat.MemoryChatState;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Digest;
import holdfast.chat.model.LoginId;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.session.PendingWrite;
import holdfast.session.WriteReply;
import holdfast.session.WriteSession;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PendingWritesTest {
  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  private final ChatMachine machine = new ChatMachine(new MemoryChatState(), ChatLimits.defaults());
  private final List<String> submitted = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();
  private final List<String> messages = new ArrayList<>();
  private final WriteSession session = new WriteSession();
  private final List<String> accepted = new ArrayList<>();
  private final List<String> applied = new ArrayList<>();
  private final List<CompletableFuture<Void>> readIndexes = new ArrayList<>();
  private long nowNanos;
  private boolean isUpgraded;
  private ErrorCode tooNew = ErrorCode.UNKNOWN_TYPE;
  private boolean open = true;
  private boolean repeatable = true;
  private AckLevel ack = AckLevel.MAJORITY;

  private final PendingWrites pendingWrites =
      new PendingWrites(
          () -> machine,
          body ->
              Optional.of(new RequestRejectedException(tooNew, "upgrade server 3"))
                  .filter(
                      _ -> !isUpgraded && new String(body, StandardCharsets.UTF_8).equals("new")),
          new PendingWrites.Channel() {
            @Override
            public void confirmReadIndex(CompletableFuture<Void> done, long deadlineNanos) {
              readIndexes.add(done);
            }

            @Override
            public Optional<RequestRejectedException> rejection() {
              return Optional.empty();
            }

            @Override
            public boolean isOpen() {
              return open;
            }

            @Override
            public boolean isLocal() {
              return false;
            }

            @Override
            public boolean send(WriteSession from, PendingWrite write) {
              return submitted.add(write.key().requestId());
            }
          },
          5 * SECOND,
          () -> nowNanos,
          1);

  private static RequestKey keyOf(String requestId) {
    byte[] body = requestId.getBytes(StandardCharsets.UTF_8);
    return new RequestKey(7, Optional.empty(), requestId, Digest.of(body));
  }

  private final class FailedReply implements WriteReply {
    @Override
    public void applied(Outcome outcome, boolean duplicate, OptionalInt acked) {
      throw new IllegalStateException("it was not sent");
    }

    @Override
    public void accepted() {
      throw new IllegalStateException("it was not sent");
    }

    @Override
    public void failed(RequestRejectedException rejection) {
      messages.add(rejection.getMessage());
    }
  }

  /// Submits a client's write that arrives at the given second.
  private void submit(String requestId, long second) {
    byte[] body = requestId.getBytes(StandardCharsets.UTF_8);
    pendingWrites.submit(
        session,
        new PendingWrite(
            keyOf(requestId), body, ack, repeatable, replyTo(requestId), second * SECOND));
  }

  private WriteReply replyTo(String requestId) {
    return new WriteReply() {
      @Override
      public void applied(Outcome outcome, boolean duplicate, OptionalInt acked) {
        applied.add(requestId);
      }

      @Override
      public void accepted() {
        accepted.add(requestId);
      }

      @Override
      public void failed(RequestRejectedException rejection) {
        failures.add(requestId + " " + rejection.code());
        messages.add(rejection.getMessage());
      }
    };
  }

  private void failEarly(String requestId, ErrorCode code) {
    pendingWrites.failEarly(
        session,
        Optional.of(requestId),
        replyTo(requestId),
        new RequestRejectedException(code, "no"));
  }

  @Test
  void rejectionOfARevokedLoginIsNotPassedToARetryByAnotherLogin() {
    submit("a", 0);
    pendingWrites.onApplied(
        keyOf("a").sentBy(new LoginId(0, 1)),
        new Outcome.Rejected(8, RejectionCode.NOT_LOGGED_IN, "revoked"),
        false);
    assertEquals(List.of(), applied);
    pendingWrites.onApplied(keyOf("a"), new Outcome.Done(9), false);
    assertEquals(List.of("a"), applied);
  }

  @Test
  void writeWithOtherContentKeepsWaitingIfTheRequestIdStaysUnused() {
    submit("a", 0);
    RequestKey other = new RequestKey(7, Optional.empty(), "a", new Digest(1, 2));
    pendingWrites.onApplied(
        other, new Outcome.Rejected(8, RejectionCode.NOT_LOGGED_IN, "revoked"), false);
    pendingWrites.onApplied(keyOf("a"), new Outcome.Done(9), false);
    assertEquals(List.of("a"), applied);
  }

  /// The first attempt fails because no primary confirms that the room is missing. The retry fails
  /// permanently.
  @Test
  void retryThatFailsPermanentlyUnblocksLaterWrites() {
    failEarly("a", ErrorCode.BEHIND);
    submit("b", 0);
    failEarly("a", ErrorCode.NO_SUCH_ROOM);
    submit("c", 0);
    assertEquals(List.of("a BEHIND", "b BUSY", "a NO_SUCH_ROOM"), failures);
    assertEquals(List.of("c"), submitted);
  }

  @Test
  void commandConfirmedToBeTooNewFailsPermanentlyAndUnblocksLaterWrites() {
    submit("new", 0);
    submit("b", 0);
    pendingWrites.sendHeld();
    assertEquals(List.of(), submitted);
    assertEquals(List.of(), failures);
    readIndexes.getFirst().complete(null);
    pendingWrites.sendHeld();
    submit("c", 0);
    assertEquals(List.of("new UNKNOWN_TYPE"), failures);
    assertEquals(List.of("b", "c"), submitted);
  }

  @Test
  void aServerThatCatchesUpWithTheUpgradeSendsTheWritesInOrder() {
    submit("new", 0);
    submit("b", 0);
    isUpgraded = true;
    submit("c", 0);
    readIndexes.getFirst().complete(null);
    pendingWrites.sendHeld();
    assertEquals(List.of(), failures);
    assertEquals(List.of("new", "b", "c"), submitted);
  }

  @Test
  void writesWaitWhileTheDataOfAnOlderReleaseIsMigrated() {
    tooNew = ErrorCode.BUSY;
    submit("new", 0);
    submit("b", 0);
    readIndexes.getFirst().complete(null);
    pendingWrites.sendHeld();
    assertEquals(List.of(), submitted);
    isUpgraded = true;
    pendingWrites.sendHeld();
    assertEquals(List.of(), failures);
    assertEquals(List.of("new", "b"), submitted);
  }

  @Test
  void aWriteWaitsForAMigrationNoLongerThanForAPrimary() {
    tooNew = ErrorCode.BUSY;
    submit("new", 0);
    readIndexes.getFirst().complete(null);
    nowNanos = PendingWrites.HOLD_NANOS;
    pendingWrites.sendHeld();
    assertEquals(List.of("new BUSY"), failures);
  }

  @Test
  void withoutAReadIndexACommandThatSeemsTooNewKeepsItsPlace() {
    submit("new", 0);
    submit("b", 0);
    readIndexes
        .getFirst()
        .completeExceptionally(new RequestRejectedException(ErrorCode.BEHIND, "behind"));
    pendingWrites.sendHeld();
    submit("c", 0);
    assertEquals(List.of("b BUSY", "new BUSY", "c BUSY"), failures);
    assertEquals(List.of(), submitted);
  }

  @Test
  void versionCheckWithoutAPrimaryFailsWithNoPrimary() {
    tooNew = ErrorCode.BUSY;
    open = false;
    submit("new", 0);
    readIndexes
        .getFirst()
        .completeExceptionally(new RequestRejectedException(ErrorCode.BEHIND, "behind"));
    nowNanos = PendingWrites.HOLD_NANOS;
    pendingWrites.sendHeld();
    assertEquals(List.of("new NO_PRIMARY"), failures);
  }

  @Test
  void writesOfAClosedConnectionGetAResult() {
    submit("sent", 0);
    open = false;
    submit("unsent", 0);
    pendingWrites.drop(session);
    assertEquals(List.of("sent TIMEOUT", "unsent SHUTTING_DOWN"), failures);
    assertTrue(pendingWrites.isEmpty());
    assertEquals(0, pendingWrites.sessions());
  }

  @Test
  void writesAreSentToEachNewPrimaryInOrder() {
    submit("a", 0);
    submit("b", 0);
    open = false;
    submit("c", 1);
    assertEquals(List.of("a", "b"), submitted);
    open = true;
    submitted.clear();
    pendingWrites.resendAll();
    assertEquals(List.of("a", "b", "c"), submitted);
  }

  @Test
  void withAckPrimaryAWriteOnThePrimarysDiskIsAcknowledgedAndNotResent() {
    ack = AckLevel.PRIMARY;
    submit("a", 0);
    submit("b", 0);
    pendingWrites.onAcked(session.id(), 1, 1);
    pendingWrites.onAcked(session.id(), 1, 1);
    assertEquals(List.of("a"), accepted);
    submitted.clear();
    pendingWrites.resendAll();
    assertEquals(List.of("b"), submitted);
  }

  @Test
  void withAckPrimaryAWriteAppliedBeforeTheAcknowledgementIsAccepted() {
    ack = AckLevel.PRIMARY;
    submit("a", 0);
    RequestKey key = keyOf("a");
    pendingWrites.onApplied(key, new Outcome.Done(1), false);
    pendingWrites.onAcked(session.id(), 1, 1);
    assertEquals(List.of("a"), accepted);
    assertEquals(true, pendingWrites.isEmpty());
  }

  // ---- writes that are in no log

  /// Returns a second in the future, so that the test controls the time.
  private static long secondToCome() {
    return System.nanoTime() / SECOND + 100;
  }

  private void forwardAgain() {
    pendingWrites.onTime(System.nanoTime() + 2 * ForwardFlowControl.RESEND_NANOS_MIN);
  }

  /// The primary may have logged the first attempt, and then lost its role or run out of disk
  /// space.
  @Test
  void rejectionOfTheSecondAttemptDoesNotProveThatAWriteIsInNoLog() {
    for (ErrorCode code : List.of(ErrorCode.NO_PRIMARY, ErrorCode.DISK_FULL)) {
      failures.clear();
      submitted.clear();
      long arrived = secondToCome();
      open = true;
      submit(code.name(), arrived);
      forwardAgain();
      assertEquals(List.of(code.name(), code.name()), submitted);
      pendingWrites.onRejected(session.id(), session.pending().getLast().number(), code);
      open = false;
      pendingWrites.onTime(arrived * SECOND + PendingWrites.HOLD_NANOS);
      assertEquals(List.of(), failures);
      pendingWrites.onTime((arrived + 5) * SECOND);
      assertEquals(List.of(code + " TIMEOUT"), failures);
      session.unblock();
    }
  }

  @Test
  void writeThatIsRejectedEachTimeIsInNoLog() {
    long arrived = secondToCome();
    submit("a", arrived);
    forwardAgain();
    pendingWrites.onRejected(session.id(), 1, ErrorCode.NO_PRIMARY);
    pendingWrites.onRejected(session.id(), 1, ErrorCode.NO_PRIMARY);
    pendingWrites.onTime(arrived * SECOND + PendingWrites.HOLD_NANOS);
    assertEquals(List.of("a NO_PRIMARY"), failures);
  }

  /// An earlier attempt with an unknown outcome may have gone to another server.
  @Test
  void errorForAPossibleRetrySaysThatOnlyThisAttemptFailed() {
    open = false;
    submit("a", 0);
    pendingWrites.onTime(PendingWrites.HOLD_NANOS);
    repeatable = false;
    submit("b", 0);
    pendingWrites.onTime(PendingWrites.HOLD_NANOS);
    assertEquals(List.of("a NO_PRIMARY", "b NO_PRIMARY"), failures);
    assertMentions(messages.getFirst(), "this attempt", "may still be committed");
    assertMentions(messages.getLast(), "write rejected", "no primary");
    assertFalse(messages.getLast().contains("may still"), messages::toString);
  }

  /// The second attempt was sent before the first one failed, so it is not the awaited retry.
  @Test
  void pendingDuplicateOfAFailedWriteGetsAResponseAndDoesNotUnblockLaterWrites() {
    open = false;
    submit("a", 0);
    submit("a", 0);
    submit("b", 0);
    pendingWrites.onTime(PendingWrites.HOLD_NANOS);
    open = true;
    submit("c", 0);
    assertEquals(List.of("a BUSY", "b BUSY", "a NO_PRIMARY", "c BUSY"), failures);
    assertEquals(List.of(), submitted);
  }

  @Test
  void rejectionByALaterPrimarySaysNothingAboutAnEarlierOne() {
    long arrived = secondToCome();
    submit("a", arrived);
    pendingWrites.resendAll();
    pendingWrites.onRejected(session.id(), 1, ErrorCode.DISK_FULL);
    pendingWrites.onRejected(session.id(), 1, ErrorCode.DISK_FULL);
    assertEquals(List.of(), failures);
  }

  @Test
  void writesAfterAGapAreResentAndOnlyRejectedOnesAreInNoLog() {
    submit("a", 0);
    submit("b", 0);
    submit("c", 0);
    open = false;
    pendingWrites.onGap(session.id(), 3, 2);
    pendingWrites.onTime(5 * SECOND);
    assertEquals(List.of("a TIMEOUT", "b TIMEOUT", "c BUSY"), failures.stream().sorted().toList());
  }

  /// With many writes in flight, each rejection would otherwise resend all of them.
  @Test
  void gapIsFilledOnceAfterSeveralRejections() {
    for (String id : List.of("a", "b", "c")) {
      submit(id, 0);
    }
    submitted.clear();
    pendingWrites.onGap(session.id(), 2, 1);
    pendingWrites.onGap(session.id(), 3, 1);
    assertEquals(List.of("a", "b", "c"), submitted);
  }

  /// A client retries failed writes in order. If the error named the last one first, the client
  /// would reverse them.
  @Test
  void rejectedWriteDoesNotAffectEarlierOnes() {
    submit("a", 0);
    pendingWrites.resendAll();
    submit("b", 0);
    submit("c", 0);
    pendingWrites.onRejected(session.id(), 2, ErrorCode.BUSY);
    assertEquals(List.of("b BUSY", "c TIMEOUT"), failures.stream().sorted().toList());
    pendingWrites.onApplied(keyOf("a"), new Outcome.Done(1), false);
    assertEquals(List.of("a"), applied);
  }

  @Test
  void aGapIsFilledInOrder() {
    submit("a", 0);
    submit("b", 0);
    submit("c", 0);
    pendingWrites.onApplied(keyOf("a"), new Outcome.Done(1), false);
    assertEquals(List.of("a"), applied);
    submitted.clear();
    pendingWrites.onGap(session.id(), 3, 2);
    assertEquals(List.of("b", "c"), submitted);
  }

  @Test
  void newWritesWaitUntilTheGapIsFilled() {
    submit("a", 0);
    submit("b", 0);
    submit("c", 0);
    open = false;
    pendingWrites.onGap(session.id(), 2, 1);
    open = true;
    submitted.clear();
    submit("d", 0);
    assertEquals(List.of(), submitted);
    pendingWrites.onTime(0);
    assertEquals(List.of("a", "b", "c", "d"), submitted);
  }

  /// Two primaries fail in a row: the older write times out, the younger one does not yet. A third
  /// primary, which has neither, must not get the younger one first.
  @Test
  void writesAfterATimeoutAreNotSentToTheNextPrimary() {
    submit("a", 0);
    submit("b", 2);
    open = false;
    submit("c", 3);
    pendingWrites.onTime(5 * SECOND);
    assertEquals(ErrorCode.TIMEOUT, ErrorCode.valueOf(failures.getLast().substring(2)));
    assertEquals(List.of("a TIMEOUT", "b TIMEOUT", "c BUSY"), failures.stream().sorted().toList());
    open = true;
    submitted.clear();
    pendingWrites.resendAll();
    submit("b", 6);
    assertEquals(List.of(), submitted);
    submit("a", 6);
    submit("b", 6);
    submit("c", 6);
    assertEquals(List.of("a", "b", "c"), submitted);
  }

  // ---- flow control

  @Test
  void writesBeyondTheSendWindowAreHeld() {
    List<String> texts = List.of("a".repeat(20_000), "b".repeat(20_000), "c".repeat(20_000), "d");
    texts.forEach(text -> submit(text, secondToCome()));
    assertEquals(texts.subList(0, 2), submitted);
    pendingWrites.sendHeld();
    assertEquals(texts.subList(0, 2), submitted);
    pendingWrites.onApplied(keyOf(texts.getFirst()), new Outcome.Done(1), false);
    pendingWrites.sendHeld();
    assertEquals(texts.subList(0, 3), submitted);
    pendingWrites.onApplied(keyOf(texts.get(1)), new Outcome.Done(2), false);
    pendingWrites.sendHeld();
    assertEquals(texts, submitted);
  }

  @Test
  void writeThatIsHeldUntilItsTimeoutIsRejected() {
    long arrived = secondToCome();
    submit("a".repeat(40_000), arrived);
    WriteSession other = new WriteSession();
    WriteReply reply = new FailedReply();
    pendingWrites.submit(
        other, new PendingWrite(keyOf("b"), new byte[1], ack, true, reply, arrived * SECOND));
    pendingWrites.onTime(arrived * SECOND + PendingWrites.HOLD_NANOS);
    assertEquals(List.of(), failures);
    pendingWrites.onTime((arrived + 5) * SECOND);
    assertMentions(
        messages.stream().filter(text -> text.startsWith("write rejected")).toList(),
        "write rejected",
        "primary",
        "saturated");
  }

  @Test
  void writeIsResentAfterAnAdaptiveTimeout() {
    ForwardFlowControl flow = new ForwardFlowControl();
    assertEquals(500, TimeUnit.NANOSECONDS.toMillis(flow.resendNanos()));
    for (int i = 0; i < 20; i++) {
      flow.onRoundTrip(TimeUnit.MILLISECONDS.toNanos(i % 2 == 0 ? 900 : 1_100));
    }
    long ms = TimeUnit.NANOSECONDS.toMillis(flow.resendNanos());
    assertTrue(ms > 1_100 && ms < 1_700, ms + " ms");
    flow.onResent();
    assertEquals(2.0 * ms, (double) TimeUnit.NANOSECONDS.toMillis(flow.resendNanos()), 2.0);
  }
}
