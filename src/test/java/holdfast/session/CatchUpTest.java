package holdfast.session;

import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyInt;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.ArgumentMatchers.argThat;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import holdfast.api.EventCursor;
import holdfast.api.service.ClientChannel;
import holdfast.chat.ChatEvent;
import holdfast.chat.model.ConversationId;
import holdfast.session.limits.RateLimits;
import holdfast.storage.Reads;
import holdfast.storage.RejectedReadException;
import holdfast.storage.chat.MissedEvents;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.transport.budget.ConnectionBudget;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// A connection that catches up either becomes live or is closed with an error. It never stays
/// logged in without getting events.
final class CatchUpTest {
  /// Timeout for the catch-up thread.

  private static final int MORE_THAN_SLOTS = 20;

  private static final EventCursor.Position FROM = new EventCursor.Position(4, 0);
  private static final Login BOB = new Login(2, "bob", 0);

  private final Reads reads = mock(Reads.class);
  private final NameCache nameCache = mock(NameCache.class);
  private final ClientChannel channel = mock(ClientChannel.class);
  private final CatchUp.Listener done = mock(CatchUp.Listener.class);
  private final ClientConnection connection = connectionOn(channel);
  private final CatchUp catchUp = new CatchUp(reads, nameCache, done);

  private static ClientConnection connectionOn(ClientChannel channel) {
    when(channel.memory()).thenReturn(new ConnectionBudget(1 << 20, 1 << 20).open(""));
    return new ClientConnection(
        1,
        channel,
        JsonEvents.INSTANCE,
        new RateLimits().allowance("here"),
        new FlushQueue(),
        new ResultCounts());
  }

  @BeforeEach
  void missOneEvent() throws Exception {
    ChatEvent read = new ChatEvent.ReadMoved(5, 0, ConversationId.direct(1, 2), 1, 7);
    when(reads.missed(anyLong(), anyLong(), anyInt(), anyLong(), anyInt()))
        .thenReturn(new MissedEvents.Page(List.of(read), 9, MissedEvents.WHOLE_COMMAND, false));
    when(nameCache.accountName(1)).thenReturn("ann");
    when(reads.clusterId()).thenReturn("3fa9c0120123456789abcdef01234567");
    when(channel.awaitBelow(anyLong(), any())).thenReturn(true);
    when(channel.offer(any())).thenReturn(true);
  }

  private void start() {
    catchUp.start(connection, BOB, connection.epoch(), FROM);
  }

  private void awaitCaughtUp() {
    await()
        .untilAsserted(() ->
            verify(done)
                .caughtUp(connection, 0, new EventCursor.Position(9, MissedEvents.WHOLE_COMMAND)));
  }

  private void awaitClosedWith(String code) {
    await()
        .untilAsserted(() ->
            verify(channel)
                .closeAfterFlush(
                    argThat(frame -> new String(frame, StandardCharsets.UTF_8).contains(code)),
                    any()));
    verify(done, never()).caughtUp(any(), anyInt(), any());
  }

  @Test
  void connectionIsLiveAfterItsMissedEventsAreSent() {
    start();
    awaitCaughtUp();
    verify(channel, times(1)).offer(any());
  }

  @Test
  void busyReadPoolIsRetried() {
    RejectedReadException busy = mock(RejectedReadException.class);
    when(reads.missed(anyLong(), anyLong(), anyInt(), anyLong(), anyInt()))
        .thenThrow(busy)
        .thenReturn(new MissedEvents.Page(List.of(), 9, MissedEvents.WHOLE_COMMAND, false));
    start();
    awaitCaughtUp();
  }

  @Test
  void closedConnectionsReleaseTheirSlots() throws InterruptedException {
    long gone = 3;
    when(reads.missed(eq(gone), anyLong(), anyInt(), anyLong(), anyInt()))
        .thenThrow(mock(RejectedReadException.class));
    for (int i = 0; i < MORE_THAN_SLOTS; i++) {
      ClientChannel channelOfOne = mock(ClientChannel.class);
      when(channelOfOne.isClosed()).thenReturn(false).thenReturn(true);
      when(channelOfOne.awaitBelow(anyLong(), any())).thenReturn(true);
      catchUp.start(connectionOn(channelOfOne), new Login(gone, "carol", 0), 0, FROM);
    }
    start();
    awaitCaughtUp();
  }

  @Test
  void nameLookupIsRetriedWhileTheReadPoolIsBusy() {
    RejectedReadException busy = mock(RejectedReadException.class);
    when(nameCache.accountName(1)).thenThrow(busy).thenThrow(busy).thenReturn("ann");
    start();
    awaitCaughtUp();
    verify(channel, times(1)).offer(any());
  }

  @Test
  void refusedEventIsSentOnceTheQueueIsEmpty() {
    when(channel.offer(any())).thenReturn(false).thenReturn(true);
    start();
    awaitCaughtUp();
    verify(channel, times(2)).offer(any());
  }

  @Test
  void eventsAfterARefusedOneAreReadAgainAndNoneIsSentTwice() {
    List<ChatEvent> events =
        List.of(
            new ChatEvent.ReadMoved(5, 0, ConversationId.direct(1, 2), 1, 7),
            new ChatEvent.ReadMoved(6, 0, ConversationId.direct(1, 2), 1, 8));
    when(reads.missed(2, 4, 0, 0, 256))
        .thenReturn(new MissedEvents.Page(events, 9, MissedEvents.WHOLE_COMMAND, false));
    when(reads.missed(2, 5, 0, 0, 256))
        .thenReturn(
            new MissedEvents.Page(events.subList(1, 2), 9, MissedEvents.WHOLE_COMMAND, false));
    when(channel.offer(any())).thenReturn(true).thenReturn(false).thenReturn(true);
    start();
    awaitCaughtUp();
    verify(channel, times(1)).offer(frameWith("\"seq\":7"));
    verify(channel, times(2)).offer(frameWith("\"seq\":8"));
  }

  private static byte[] frameWith(String part) {
    return argThat(frame -> new String(frame, StandardCharsets.UTF_8).contains(part));
  }

  @Test
  void clientThatTakesNoEventIsDisconnected() {
    when(channel.offer(any())).thenReturn(false);
    start();
    awaitClosedWith("SLOW_CONSUMER");
  }

  @Test
  void failedReadClosesTheConnection() {
    when(reads.missed(anyLong(), anyLong(), anyInt(), anyLong(), anyInt()))
        .thenThrow(mock(DiskFailedException.class));
    start();
    awaitClosedWith("INTERNAL");
  }
}
