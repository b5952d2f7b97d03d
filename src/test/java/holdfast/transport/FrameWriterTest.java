package holdfast.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.tls.SecuredSocket;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

final class FrameWriterTest {
  private static FrameWriter writer(Sockets sockets, long queueBytesMax) throws IOException {
    return new FrameWriter(
        SecuredSocket.plain(sockets.near()), queueBytesMax, Thread::startVirtualThread);
  }

  private static boolean send(FrameWriter writer, byte[] frame) {
    boolean isQueued = writer.send(frame);
    writer.flush();
    return isQueued;
  }

  private static byte[] frame(int number, int bytes) {
    return (number + "x".repeat(bytes) + "\n").getBytes(UTF_8);
  }

  private static boolean sendEvent(FrameWriter writer, byte[] frame) {
    boolean isQueued = writer.sendEvent(frame);
    writer.flush();
    return isQueued;
  }

  /// Signed-in receivers whose writing tasks run only in `writeAll`.
  private static final class Listeners implements FrameWriter.Sink {
    private final ConnectionBudget budget = new ConnectionBudget(16 << 20, 8 << 20);
    private final List<ConnectionBudget.Reservation> reservations = new ArrayList<>();
    private final List<FrameWriter> writers = new ArrayList<>();
    private final List<Runnable> tasks = new ArrayList<>();
    private int evicted;

    Listeners(int count) {
      for (int user = 1; user <= count; user++) {
        ConnectionBudget.Reservation reservation = budget.open("office");
        reservation.onEvict(() -> evicted++);
        reservation.markAuthenticated(user);
        reservations.add(reservation);
        writers.add(FrameWriter.forClient(this, 4 << 20, tasks::add, reservation));
      }
    }

    void writeAll() {
      tasks.forEach(Runnable::run);
      reservations.forEach(ConnectionBudget.Reservation::releaseUnused);
    }

    @Override
    public void write(List<byte[]> frames) {}

    @Override
    public void shutdownOutput() {}

    @Override
    public boolean isClosed() {
      return false;
    }

    @Override
    public void close() {}
  }

  @Test
  void burstOfSharedEventsCountsOnceAndCausesNoEviction() {
    Listeners listeners = new Listeners(300);
    long idle = listeners.budget.used();
    for (int i = 0; i < 200; i++) {
      byte[] event = frame(i, 4_000);
      listeners.writers.forEach(writer -> assertTrue(sendEvent(writer, event)));
    }
    listeners.writers.getFirst().close();
    listeners.writers.getLast().finish(frame(0, 10), true, () -> {});
    listeners.writeAll();
    assertEquals(0, listeners.evicted);
    assertEquals(idle, listeners.budget.used());
  }

  @Test
  void equalButDistinctFramesAreCountedSeparately() {
    Listeners listeners = new Listeners(300);
    for (int i = 0; i < 20; i++) {
      listeners.writers.forEach(writer -> sendEvent(writer, frame(0, 4_000)));
    }
    assertTrue(listeners.evicted > 0);
    listeners.writeAll();
    listeners.reservations.forEach(ConnectionBudget.Reservation::close);
    assertEquals(0, listeners.budget.used());
  }

  @Test
  void framesArriveWholeAndInOrder() throws Exception {
    try (Sockets sockets = Sockets.pair();
        FrameWriter writer = writer(sockets, 64 << 20)) {
      ByteArrayOutputStream expected = new ByteArrayOutputStream();
      for (int i = 0; i < 5_000; i++) {
        byte[] frame = frame(i, i % 1_000);
        expected.write(frame);
        assertTrue(send(writer, frame));
      }
      InputStream in = sockets.far().getInputStream();
      assertArrayEquals(expected.toByteArray(), in.readNBytes(expected.size()));
    }
  }

  @Test
  void frameBeyondTheLimitIsRejectedAndTheOthersStillArrive() throws Exception {
    byte[] frame = frame(0, 100_000);
    try (Sockets sockets = Sockets.pair();
        FrameWriter writer = writer(sockets, 20L * frame.length)) {
      // The receiver does not read, so first the kernel's buffers fill up, and then the queue.
      int sent = 0;
      while (send(writer, frame)) {
        sent++;
      }
      assertTrue(sent >= 20, "only " + sent);
      InputStream in = sockets.far().getInputStream();
      assertEquals(sent * frame.length, in.readNBytes(sent * frame.length).length);
      await().until(() -> send(writer, frame));
      assertArrayEquals(frame, in.readNBytes(frame.length));
    }
  }

  @Test
  void closedWriterRejectsFramesAndClosesItsSocket() throws Exception {
    try (Sockets sockets = Sockets.pair()) {
      FrameWriter writer = writer(sockets, 1 << 20);
      writer.close();
      assertFalse(send(writer, frame(0, 10)));
      assertEquals(-1, sockets.far().getInputStream().read());
    }
  }

  @Test
  void failedWriteClosesTheWriter() throws Exception {
    try (Sockets sockets = Sockets.pair();
        FrameWriter writer = writer(sockets, 1 << 20)) {
      sockets.far().setSoLinger(true, 0);
      sockets.far().close();
      // A rejected frame proves nothing: the queue may just be full, with the socket still open.
      await()
          .until(() -> {
            send(writer, frame(0, 10));
            return sockets.near().isClosed();
          });
      assertFalse(send(writer, frame(0, 10)));
    }
  }

  private static FrameWriter forClient(Sockets sockets, long unreadBytesMax, Executor executor)
      throws IOException {
    return FrameWriter.forClient(
        FrameWriter.Sink.of(SecuredSocket.plain(sockets.near(), sockets.near().getInputStream())),
        unreadBytesMax,
        executor,
        new ConnectionBudget(1 << 30, 1 << 30).open("client"));
  }

  @Test
  void framesThatWaitForTheCpuDoNotCountAgainstTheClient() throws Exception {
    byte[] frame = frame(0, 10_000);
    CompletableFuture<Runnable> task = new CompletableFuture<>();
    try (Sockets sockets = Sockets.pair();
        FrameWriter writer = forClient(sockets, 10L * frame.length, task::complete)) {
      int sent = 0;
      while (send(writer, frame)) {
        sent++;
      }
      assertEquals(80, sent, "the burst limit");
      Thread.startVirtualThread(task.get());
      InputStream in = sockets.far().getInputStream();
      assertEquals(sent * frame.length, in.readNBytes(sent * frame.length).length);
    }
  }

  @Test
  void framesThatWaitForTheClientCountAgainstIt() throws Exception {
    // Larger than the kernel's buffers.
    byte[] large = frame(0, 16 << 20);
    try (Sockets sockets = Sockets.pair();
        FrameWriter writer = forClient(sockets, large.length, Thread::startVirtualThread)) {
      assertTrue(send(writer, large));
      assertEquals('0', sockets.far().getInputStream().read());
      boolean _ = send(writer, large);
      assertFalse(send(writer, large));
    }
  }
}
