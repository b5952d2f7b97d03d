package holdfast.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SlowListenerTest extends ClientFixture {
  private final CountDownLatch reading = new CountDownLatch(1);
  private final BlockingQueue<Long> seqs = new LinkedBlockingQueue<>();
  private final BlockingQueue<Notice> lost = new LinkedBlockingQueue<>();

  /// Blocks until the test releases it.
  private final ChatClient.Listener slow =
      new ChatClient.Listener() {
        @Override
        public void onEvent(ServerEvent event) {
          try {
            reading.await();
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
          if (event instanceof ServerEvent.Message message) {
            seqs.add(message.seq());
          }
        }

        @Override
        public void onNotice(Notice notice) {
          if (notice instanceof Notice.Lost) {
            lost.add(notice);
          }
        }
      };

  @Test
  void slowListenerDoesNotCauseFailover() throws InterruptedException {
    int events = Dispatcher.EVENTS_MAX + 500;
    try (ChatClient client =
        ChatClient.open(
            new ClientSettings(List.of(first.address()), "test", SHORT_TIMEOUTS), slow)) {
      get(client.login("alice", "correct horse"));
      for (int i = 0; i < events; i++) {
        cluster.add("#team", "bob", "m" + i, Optional.empty());
      }
      CompletableFuture<OkPayload.History> afterEvents = client.history("#team", 1);
      first.next(ClientRequest.History.class);
      awaitTimeoutOfSilentServer();
      reading.countDown();
      get(afterEvents);
      List<Long> expected = new ArrayList<>();
      List<Long> received = new ArrayList<>();
      for (long seq = 1; seq <= events; seq++) {
        expected.add(seq);
        received.add(seqs.poll(FakeServer.TIMEOUT_SECONDS, TimeUnit.SECONDS));
      }
      assertEquals(expected, received);
      assertEquals(0, lost.size(), "the client left a live server");
    }
  }

  /// Waits until another client with the same timeouts has left a server that is silent.
  private void awaitTimeoutOfSilentServer() {
    FakeServer silent = cluster.server("3");
    try (ChatClient other =
        ChatClient.open(
            new ClientSettings(List.of(silent.address()), "test", SHORT_TIMEOUTS), recorded)) {
      recorded.next(Notice.Connected.class);
      silent.mute();
      var _ = other.ask(ClientRequest.Status::new, OkPayload.Status.class);
      recorded.next(Notice.Lost.class);
    }
  }
}
