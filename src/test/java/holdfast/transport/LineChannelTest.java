package holdfast.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.service.ClientChannel;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.tls.SecuredSocket;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class LineChannelTest {
  private static final Duration LONG = Duration.ofMinutes(2);
  private static final byte[] NOTHING = {};
  private static final int LINE_MAX = 1_000_000;
  private static final long QUEUE_MAX = 2_000_000;

  private final ConnectionBudget budget = new ConnectionBudget(3_000_000, 3_000_000);
  private LineServer server = server(Duration.ofHours(1));
  private Socket near;
  private Socket far;

  /// Records the input. After the line "stop", blocks until it gets a permit or the connection
  /// ends.
  private static final class Recorder implements LineHandler {
    final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    final Semaphore goOn = new Semaphore(0);
    volatile BooleanSupplier isClosed = () -> false;

    @Override
    public void onLine(byte[] line) {
      String text = new String(line, UTF_8);
      events.add(text);
      if (text.equals("bug")) {
        throw new NoClassDefFoundError("simulated bug");
      }
      if (text.equals("stop")) {
        await().until(() -> goOn.tryAcquire() || isClosed.getAsBoolean());
      }
    }

    @Override
    public void onTooLarge() {
      events.add("TOO LARGE");
    }

    @Override
    public void onEnd() {
      events.add("END");
    }

    @Override
    public void onClosed(String why) {
      events.add("CLOSED");
    }

    String next() throws InterruptedException {
      return events.take();
    }
  }

  private final Recorder recorder = new Recorder();

  private LineServer server(Duration idleMax) {
    return new LineServer(new LineServer.Settings(Optional.empty(), budget, QUEUE_MAX, idleMax));
  }

  @BeforeEach
  void dial() throws IOException {
    Sockets sockets = Sockets.pair();
    near = sockets.near();
    far = sockets.far();
  }

  @AfterEach
  void disconnect() {
    server.close();
    SecuredSocket.close(near);
    SecuredSocket.close(far);
  }

  private ClientChannel open() {
    CompletableFuture<ClientChannel> opened = new CompletableFuture<>();
    Socket socket = near;
    Thread.startVirtualThread(() ->
        server.serve(
            socket,
            LINE_MAX,
            channel -> {
              recorder.isClosed = channel::isClosed;
              opened.complete(channel);
              return recorder;
            }));
    return opened.join();
  }

  /// Runs a sweep as if `time` had passed.
  private void sweepAfter(Duration time) {
    server.sweep(System.nanoTime() + time.toNanos());
  }

  private void awaitClosedAfter(Duration time, ClientChannel channel) {
    await()
        .until(() -> {
          sweepAfter(time);
          return channel.isClosed();
        });
  }

  @Test
  void blockedHandlerDelaysNoOtherConnection() throws Exception {
    open();
    send("stop\n");
    assertEquals("stop", recorder.next());
    dial();
    open();
    send("my turn\n");
    assertEquals("my turn", recorder.next());
  }

  private static byte[] frame(int number, int bytes) {
    return (number + "x".repeat(bytes) + "\n").getBytes(UTF_8);
  }

  private static void sendOn(Socket socket, String text) {
    try {
      socket.getOutputStream().write(text.getBytes(UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void send(String text) throws IOException {
    far.getOutputStream().write(text.getBytes(UTF_8));
  }

  private CompletableFuture<byte[]> received() {
    return CompletableFuture.supplyAsync(() -> readAll(far), Thread::startVirtualThread);
  }

  private static byte[] readAll(Socket socket) {
    try {
      InputStream in = socket.getInputStream();
      return in.readAllBytes();
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  /// Sends frames until the queue is full. Returns the number of accepted frames.
  private static int fill(ClientChannel channel, byte[] frame) {
    int sent = 0;
    while (channel.offer(frame)) {
      channel.flush();
      sent++;
    }
    return sent;
  }

  @Test
  void linesOfManySizesArriveInOrder() throws Exception {
    open();
    for (int bytes = 1; bytes < LINE_MAX; bytes *= 3) {
      send("a".repeat(bytes) + "\n");
      assertEquals("a".repeat(bytes), recorder.next());
    }
  }

  @Test
  void noLineIsDeliveredWhileTheHandlerBlocks() throws Exception {
    open();
    send("one\nstop\ntwo\n");
    assertEquals("one", recorder.next());
    assertEquals("stop", recorder.next());
    assertTrue(recorder.events.isEmpty());
    recorder.goOn.release();
    assertEquals("two", recorder.next());
  }

  @Test
  void oversizedLineIsReported() throws Exception {
    ClientChannel channel = open();
    send("x".repeat(LINE_MAX + 2) + "\n");
    assertEquals("TOO LARGE", recorder.next());
    channel.closeAfterFlush("ERROR\n".getBytes(UTF_8), LONG);
    assertArrayEquals("ERROR\n".getBytes(UTF_8), readAll(far));
  }

  @Test
  void endOfInputIsReportedAndResponsesAreStillSent() throws Exception {
    ClientChannel channel = open();
    send("one\nunfinished");
    far.shutdownOutput();
    assertEquals("one", recorder.next());
    assertEquals("END", recorder.next());
    assertTrue(channel.send("answer\n".getBytes(UTF_8)));
    channel.closeAfterFlush(NOTHING, LONG);
    assertArrayEquals("answer\n".getBytes(UTF_8), readAll(far));
    assertEquals("CLOSED", recorder.next());
  }

  @Test
  void aBrokenConnectionIsClosed() throws Exception {
    ClientChannel channel = open();
    far.setSoLinger(true, 0);
    far.close();
    assertEquals("CLOSED", recorder.next());
    assertTrue(channel.isClosed());
    assertFalse(channel.send(new byte[1]));
  }

  @Test
  void handlerBugClosesOnlyItsConnection() throws Exception {
    open();
    send("bug\n");
    assertEquals("bug", recorder.next());
    assertEquals("CLOSED", recorder.next());
    assertArrayEquals(new byte[0], readAll(far));
    dial();
    open();
    send("fine\n");
    assertEquals("fine", recorder.next());
  }

  @Test
  void aSilentConnectionIsClosed() throws Exception {
    server.close();
    server = server(Duration.ofMillis(50));
    open();
    assertEquals("CLOSED", recorder.next());
  }

  @Test
  void framesArriveWholeAndInOrder() throws Exception {
    ClientChannel channel = open();
    ByteArrayOutputStream expected = new ByteArrayOutputStream();
    CompletableFuture<byte[]> received = received();
    for (int i = 0; i < 5_000; i++) {
      byte[] frame = frame(i, i % 500 == 0 ? 300_000 : i % 1_000);
      expected.write(frame);
      assertTrue(channel.awaitBelow(QUEUE_MAX - frame.length, LONG));
      assertTrue(channel.send(frame));
      if (i % 7 == 0) {
        channel.flush();
      }
    }
    channel.flush();
    assertTrue(channel.awaitBelow(0, LONG));
    channel.closeAfterFlush(NOTHING, LONG);
    assertArrayEquals(expected.toByteArray(), received.get());
  }

  @Test
  void frameBeyondTheLimitIsRejectedAndTheOthersStillArrive() throws Exception {
    ClientChannel channel = open();
    byte[] frame = frame(0, 100_000);
    int sent = fill(channel, frame);
    channel.closeAfterFlush("bye\n".getBytes(UTF_8), LONG);
    byte[] received = readAll(far);
    assertEquals((long) sent * frame.length + 4, received.length);
    assertEquals("bye\n", new String(received, received.length - 4, 4, UTF_8));
  }

  @Test
  void readingClientGetsABurstWhileAnotherIsStalled() throws Exception {
    byte[] frame = frame(0, 100_000);
    // With buffers this small, a write of a frame blocks until the client reads.
    near.setSendBufferSize(4 << 10);
    far.setReceiveBufferSize(4 << 10);
    ClientChannel stalled = open();
    stalled.memory().markAuthenticated(1);
    fill(stalled, frame);
    await().until(() -> far.getInputStream().available() > 0);
    // The write has started, and now blocks long enough to count as slow.
    assertFalse(stalled.awaitBelow(0, Duration.ofMillis(200)));
    try (Socket _ = far) {
      dial();
      ClientChannel healthy = open();
      healthy.memory().markAuthenticated(2);
      // The budget would charge a shared array only once, and so never be exceeded.
      for (int i = 0; i < 16; i++) {
        assertTrue(healthy.send(frame.clone()), "frame " + i);
      }
      assertTrue(stalled.isClosed(), "the stalled client was not evicted");
      // Its memory stays charged until another thread has discarded its queue.
      await().until(() -> budget.used() < 2_000_000);
      healthy.closeAfterFlush(NOTHING, LONG);
      assertEquals(16 * frame.length, readAll(far).length);
    }
    far.close();
    await().until(() -> budget.used() == 0);
  }

  @Test
  void connectionWithAnUnfinishedLineTimesOut() throws Exception {
    ClientChannel channel = open();
    sweepAfter(MeteredInput.LINE_TIMEOUT.dividedBy(2));
    assertFalse(channel.isClosed());
    awaitClosedAfter(MeteredInput.LINE_TIMEOUT.multipliedBy(2), channel);
    assertEquals("CLOSED", recorder.next());
  }

  /// A suspended laptop goes silent without closing its connections.
  @Test
  void connectionIsClosedAfterItsRequestedIdleTimeout() throws Exception {
    ClientChannel channel = open();
    channel.setIdleTimeout(Duration.ofSeconds(40));
    sweepAfter(Duration.ofSeconds(20));
    assertFalse(channel.isClosed());
    awaitClosedAfter(Duration.ofSeconds(41), channel);
    assertEquals("CLOSED", recorder.next());
  }

  /// A client that waits for responses may have sent lines that the server has not read yet.
  @Test
  void unreadInputDoesNotCountAsSilence() throws Exception {
    ClientChannel channel = open();
    channel.setIdleTimeout(Duration.ofSeconds(40));
    sendOn(far, "stop\n");
    assertEquals("stop", recorder.next());
    sweepAfter(Duration.ofSeconds(41));
    assertFalse(channel.isClosed());
    channel.close();
    assertEquals("CLOSED", recorder.next());
  }

  @Test
  void endlessUnauthenticatedLinesAreNotReadWhileMemoryIsLow() throws Exception {
    ConnectionBudget.Reservation others = budget.open("others");
    others.add(2_000_000);
    open();
    CompletableFuture<Void> said =
        CompletableFuture.runAsync(
            () -> sendOn(far, "x".repeat(900_000) + "\n"), Thread::startVirtualThread);
    await().until(() -> budget.used() >= 2_016_000);
    assertTrue(budget.used() < 2_100_000, "used " + budget.used());
    assertTrue(recorder.events.isEmpty());
    others.add(-2_000_000);
    others.releaseUnused();
    assertEquals(900_000, recorder.next().length());
    said.join();
  }

  @Test
  void guaranteedBytesCanAlwaysBeQueued() throws Exception {
    budget.open("another").add(2_900_000);
    ClientChannel channel = open();
    assertTrue(channel.offer(new byte[60_000]));
    assertFalse(channel.offer(new byte[60_000]));
    assertTrue(channel.send(new byte[60_000]), "a frame that cannot wait");
  }

  @Test
  void slowReceiverGetsTheFrameInProgressAndThenTheLastFrame() throws Exception {
    ClientChannel channel = open();
    byte[] frame = frame(0, 100_000);
    int sent = fill(channel, frame);
    channel.discardAndClose("bye\n".getBytes(UTF_8), LONG);
    byte[] received = readAll(far);
    assertEquals("bye\n", new String(received, received.length - 4, 4, UTF_8));
    assertEquals(0, (received.length - 4) % frame.length, "whole frames");
    assertTrue(received.length < (long) sent * frame.length, "most were discarded");
  }

  @Test
  void aPacedSenderWaitsForTheReceiver() throws Exception {
    ClientChannel channel = open();
    byte[] frame = frame(0, 100_000);
    fill(channel, frame);
    assertFalse(channel.awaitBelow(frame.length, Duration.ofMillis(1)));
    CompletableFuture<byte[]> received = received();
    assertTrue(channel.awaitBelow(frame.length, LONG));
    assertTrue(channel.send(frame));
    channel.flush();
    assertTrue(channel.awaitBelow(0, LONG));
    channel.closeAfterFlush(NOTHING, LONG);
    assertEquals(0, received.get().length % frame.length);
  }

  @Test
  void closingWakesWaitingThreads() throws Exception {
    ClientChannel channel = open();
    byte[] frame = frame(0, 100_000);
    fill(channel, frame);
    Thread.ofVirtual().start(channel::close);
    assertFalse(channel.awaitBelow(0, LONG));
    assertEquals("CLOSED", recorder.next());
    assertFalse(channel.send(frame));
  }

  @Test
  void lastErrorArrivesDespiteUnreadInput() throws Exception {
    ClientChannel channel = open();
    send("stop\n" + "more\n".repeat(400));
    assertEquals("stop", recorder.next());
    // Closing with unread input makes the kernel reset the connection and drop the data in flight.
    channel.closeAfterFlush("ERROR\n".getBytes(UTF_8), LONG);
    assertFalse(channel.send("late\n".getBytes(UTF_8)));
    send("more\n".repeat(400));
    assertArrayEquals("ERROR\n".getBytes(UTF_8), readAll(far));
    far.shutdownOutput();
    assertEquals("CLOSED", recorder.next());
  }

  @Test
  void receiverThatNeverReadsIsDisconnectedAfterTheTimeout() throws Exception {
    ClientChannel channel = open();
    byte[] frame = frame(0, 100_000);
    long sent = (long) fill(channel, frame) * frame.length;
    channel.closeAfterFlush("ERROR\n".getBytes(UTF_8), Duration.ofMillis(10));
    assertFalse(channel.awaitBelow(0, LONG));
    assertEquals("CLOSED", recorder.next());
    // Only the data that the kernel had already buffered arrives before the end of the stream.
    assertTrue(readAll(far).length < sent);
  }

  @Test
  void clientThatKeepsSendingIsDisconnectedAfterTheTimeout() throws Exception {
    ClientChannel channel = open();
    channel.closeAfterFlush(NOTHING, Duration.ofMillis(10));
    assertEquals("CLOSED", recorder.next());
  }

  @Test
  void closingTheServerClosesEverything() throws Exception {
    open();
    server.close();
    assertEquals("CLOSED", recorder.next());
    assertArrayEquals(new byte[0], readAll(far));
  }

  @Test
  void remoteAddressIsAvailable() throws Exception {
    assertEquals("127.0.0.1:" + far.getLocalPort(), open().remote());
  }
}
