package holdfast.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.transport.LineChannel.InputMeter;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.transport.tls.SecuredSocket;
import holdfast.transport.tls.SocketStream.PlainStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class LineChannelTest {
  private static final Duration LONG = Duration.ofSeconds(30);
  private static final byte[] NOTHING = {};
  private static final int LINE_MAX = 1_000_000;
  private static final long QUEUE_MAX = 2_000_000;

  private final ConnectionBudget budget = new ConnectionBudget(3_000_000, 3_000_000);
  private IoThreads threads;
  private SocketChannel near;
  private Socket far;

  /// Tells what arrives, and wants no more after "stop".
  private static final class Heard implements LineHandler {
    final BlockingQueue<String> events = new LinkedBlockingQueue<>();

    @Override
    public boolean onLine(byte[] line) {
      String text = new String(line, UTF_8);
      events.add(text);
      if (text.equals("bug")) {
        throw new IllegalStateException("a bug, on purpose");
      }
      return !text.equals("stop");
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

  private final Heard heard = new Heard();

  @BeforeEach
  void connect() throws IOException {
    threads = new IoThreads("test-io", 1, Duration.ofHours(1));
    dial();
  }

  /// With small kernel buffers, so that a writer soon has to wait.
  private void dial() throws IOException {
    try (ServerSocket server = Sockets.server()) {
      server.setReceiveBufferSize(4_096);
      near = SocketChannel.open(server.getLocalSocketAddress());
      near.socket().setSendBufferSize(4_096);
      far = server.accept();
    }
  }

  @AfterEach
  void disconnect() {
    threads.close();
    SecuredSocket.close(near.socket());
    SecuredSocket.close(far);
  }

  private LineChannel open() throws IOException {
    return threads.open(
        new PlainStream(near),
        new LineChannel.Settings("test", LINE_MAX, QUEUE_MAX, budget),
        channel -> heard);
  }

  @Test
  void aTaskThatFailsEndsItsOwnConnectionOnly() throws Exception {
    LineChannel failing =
        threads.open(
            new PlainStream(near),
            new LineChannel.Settings("failing", LINE_MAX, QUEUE_MAX, budget),
            channel -> new FailsOnClosed());
    failing.close();
    dial();
    open();
    say("still here\n");
    assertEquals("still here", heard.next());
  }

  /// As one client does that sends faster than it is read.
  @Test
  void aConnectionThatAlwaysHasMoreToReadKeepsNobodyWaiting() throws Exception {
    LineChannel greedy =
        threads.open(
            new EndlessStream(near, new ArrayList<>()),
            new LineChannel.Settings("greedy", LINE_MAX, QUEUE_MAX, budget),
            channel -> new Heard());
    greedy.resume();
    dial();
    open();
    say("my turn\n");
    assertEquals("my turn", heard.next());
  }

  @Test
  void oneConnectionsManyLinesDoNotDelayAnothersFirst() throws Exception {
    Socket others = far;
    LineChannel other = open();
    dial();
    List<String> order = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> end = new CompletableFuture<>();
    threads.open(
        new PlainStream(near),
        new LineChannel.Settings("greedy", LINE_MAX, QUEUE_MAX, budget),
        channel ->
            new FailsOnClosed() {
              @Override
              public boolean onLine(byte[] line) {
                if (order.isEmpty()) {
                  sayOn(others, "my turn\n");
                }
                order.add(heard.events.isEmpty() ? "greedy" : "after");
                if (line.length > 0) {
                  end.complete(null);
                }
                return true;
              }
            });
    say("\n".repeat(4 * LineChannel.LINES_MAX) + "end\n");
    end.get();
    assertEquals("my turn", heard.next());
    assertTrue(order.contains("after"), "all lines came before the other connection's");
    assertTrue(order.indexOf("after") < LineChannel.LINES_MAX, "a stranger had too long a turn");
    other.close();
  }

  @Test
  void thousandsOfStrangersDoNotDelayThoseWhoHaveSignedIn() throws Exception {
    CompletableFuture<Void> isHeld = new CompletableFuture<>();
    CompletableFuture<Void> goOn = new CompletableFuture<>();
    List<String> order = new CopyOnWriteArrayList<>();
    List<Socket> others = new ArrayList<>();
    // While the first holds the thread, the others' lines arrive.
    for (int i = 0; i <= 4 * IoThreads.STRANGERS_MAX; i++) {
      String name = i == 0 ? "first" : i < 4 * IoThreads.STRANGERS_MAX ? "stranger" : "member";
      threads.open(
          new PlainStream(near),
          new LineChannel.Settings(name, LINE_MAX, QUEUE_MAX, budget),
          channel -> {
            if (name.equals("member")) {
              channel.memory().trust(1);
            }
            return new FailsOnClosed() {
              @Override
              public boolean onLine(byte[] line) {
                if (name.equals("first")) {
                  isHeld.complete(null);
                  goOn.join();
                }
                order.add(name);
                heard.events.add(name);
                return true;
              }
            };
          });
      say("hello\n");
      isHeld.join();
      others.add(far);
      dial();
    }
    goOn.complete(null);
    while (!heard.next().equals("member")) {}
    assertTrue(order.indexOf("member") <= IoThreads.STRANGERS_MAX + 1, order::toString);
    others.forEach(SecuredSocket::close);
  }

  /// As a server does whose jar was replaced under it.
  private static class FailsOnClosed implements LineHandler {
    @Override
    public boolean onLine(byte[] line) {
      return true;
    }

    @Override
    public void onTooLarge() {}

    @Override
    public void onEnd() {}

    @Override
    public void onClosed(String why) {
      throw new NoClassDefFoundError("on purpose");
    }
  }

  private static byte[] frame(int number, int bytes) {
    return (number + "x".repeat(bytes) + "\n").getBytes(UTF_8);
  }

  private static void sayOn(Socket socket, String text) {
    try {
      socket.getOutputStream().write(text.getBytes(UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void say(String text) throws IOException {
    far.getOutputStream().write(text.getBytes(UTF_8));
  }

  private CompletableFuture<byte[]> received() {
    return CompletableFuture.supplyAsync(() -> readAll(far));
  }

  private static byte[] readAll(Socket socket) {
    try {
      InputStream in = socket.getInputStream();
      return in.readAllBytes();
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  /// Sends until the queue takes no more; returns how many frames it took.
  private static int fill(LineChannel channel, byte[] frame) {
    int sent = 0;
    while (channel.send(frame)) {
      channel.flush();
      sent++;
    }
    return sent;
  }

  @Test
  void linesOfManySizesArriveInOrder() throws Exception {
    open();
    for (int bytes = 1; bytes < LINE_MAX; bytes *= 3) {
      say("a".repeat(bytes) + "\n");
      assertEquals("a".repeat(bytes), heard.next());
    }
  }

  @Test
  void aLineThatComesWhileTheChannelIsTakenOverIsRead() throws Exception {
    for (int i = 0; i < 200; i++) {
      say("hello\n");
      open();
      assertEquals("hello", heard.next());
      far.close();
      assertEquals("END", heard.next());
      dial();
    }
  }

  @Test
  void nothingMoreIsReadUntilItIsWantedAgain() throws Exception {
    LineChannel channel = open();
    say("one\nstop\ntwo\nstop\n");
    assertEquals("one", heard.next());
    assertEquals("stop", heard.next());
    say("three\n");
    channel.resume();
    assertEquals("two", heard.next());
    assertEquals("stop", heard.next());
    assertTrue(heard.events.isEmpty());
    channel.resume();
    assertEquals("three", heard.next());
  }

  /// A protocol that has to finish one line before the next relies on it.
  @Test
  void progressOfTheEncryptionDoesNotResumeReading() throws Exception {
    List<Runnable> progress = new ArrayList<>();
    LineChannel held =
        threads.open(
            new EndlessStream(near, progress),
            new LineChannel.Settings("held", LINE_MAX, QUEUE_MAX, budget),
            channel ->
                new FailsOnClosed() {
                  @Override
                  public boolean onLine(byte[] line) {
                    heard.events.add("one line");
                    return false;
                  }
                });
    held.resume();
    assertEquals("one line", heard.next());
    progress.forEach(Runnable::run);
    dial();
    open();
    say("end\n");
    assertEquals("end", heard.next());
    held.resume();
    assertEquals("one line", heard.next());
  }

  /// The answer to one line may resume reading when the next line is under way already.
  @Test
  void readingGoesOnOnlyIfTheHandlerAgrees() throws Exception {
    AtomicBoolean isReady = new AtomicBoolean();
    LineChannel channel =
        threads.open(
            new PlainStream(near),
            new LineChannel.Settings("test", LINE_MAX, QUEUE_MAX, budget),
            _ ->
                new FailsOnClosed() {
                  @Override
                  public boolean onLine(byte[] line) {
                    heard.events.add(new String(line, UTF_8));
                    return false;
                  }

                  @Override
                  public boolean onResume() {
                    boolean agrees = isReady.get();
                    heard.events.add("resume");
                    return agrees;
                  }
                });
    say("one\ntwo\n");
    assertEquals("one", heard.next());
    channel.resume();
    channel.resume();
    assertEquals("resume", heard.next());
    assertEquals("resume", heard.next());
    isReady.set(true);
    channel.resume();
    assertEquals("resume", heard.next());
    assertEquals("two", heard.next());
  }

  @Test
  void aLineThatIsTooLongIsTold() throws Exception {
    LineChannel channel = open();
    say("x".repeat(LINE_MAX + 2) + "\n");
    assertEquals("TOO LARGE", heard.next());
    channel.closeAfterFlush("ERROR\n".getBytes(UTF_8), LONG);
    assertArrayEquals("ERROR\n".getBytes(UTF_8), readAll(far));
  }

  @Test
  void theEndOfTheInputIsToldAndAnswersStillLeave() throws Exception {
    LineChannel channel = open();
    say("one\nunfinished");
    far.shutdownOutput();
    assertEquals("one", heard.next());
    assertEquals("END", heard.next());
    assertTrue(channel.send("answer\n".getBytes(UTF_8)));
    channel.closeAfterFlush(NOTHING, LONG);
    assertArrayEquals("answer\n".getBytes(UTF_8), readAll(far));
    assertEquals("CLOSED", heard.next());
  }

  @Test
  void aBrokenConnectionIsClosed() throws Exception {
    LineChannel channel = open();
    far.setSoLinger(true, 0);
    far.close();
    assertEquals("CLOSED", heard.next());
    assertTrue(channel.isClosed());
    assertFalse(channel.send(new byte[1]));
  }

  @Test
  void aBugOfTheHandlerEndsItsConnectionOnly() throws Exception {
    open();
    say("bug\n");
    assertEquals("bug", heard.next());
    assertEquals("CLOSED", heard.next());
    assertArrayEquals(new byte[0], readAll(far));
    dial();
    open();
    say("fine\n");
    assertEquals("fine", heard.next());
  }

  @Test
  void aSilentConnectionIsClosed() throws Exception {
    try (IoThreads impatient = new IoThreads("impatient", 1, Duration.ofMillis(50))) {
      impatient.open(
          new PlainStream(near),
          new LineChannel.Settings("test", 10, 10, budget),
          channel -> heard);
      assertEquals("CLOSED", heard.next());
    }
  }

  @Test
  void framesArriveWholeAndInOrder() throws Exception {
    LineChannel channel = open();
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
    channel.flushLater();
    assertTrue(channel.awaitBelow(0, LONG));
    channel.closeAfterFlush(NOTHING, LONG);
    assertArrayEquals(expected.toByteArray(), received.get());
  }

  @Test
  void aFrameBeyondTheBoundIsRefusedAndTheOthersStillArrive() throws Exception {
    LineChannel channel = open();
    byte[] frame = frame(0, 100_000);
    int sent = fill(channel, frame);
    channel.closeAfterFlush("bye\n".getBytes(UTF_8), LONG);
    byte[] received = readAll(far);
    assertEquals((long) sent * frame.length + 4, received.length);
    assertEquals("bye\n", new String(received, received.length - 4, 4, UTF_8));
  }

  @Test
  void queuedOutputOfAllConnectionsIsBounded() throws Exception {
    byte[] frame = frame(0, 100_000);
    LineChannel first = open();
    fill(first, frame);
    Socket firstFar = far;
    dial();
    LineChannel second = open();
    int tookBeside = fill(second, frame);
    assertTrue(budget.used() > 2_600_000, "it is nearly used up");
    assertTrue(budget.used() < 3_000_000, "and nobody is evicted");
    assertFalse(second.send(frame));
    firstFar.setSoLinger(true, 0);
    firstFar.close();
    assertEquals("CLOSED", heard.next());
    assertTrue(fill(second, frame) > 0, "there is room again after " + tookBeside);
    second.close();
    assertEquals("CLOSED", heard.next());
    assertEquals(0, budget.used());
  }

  @Test
  void aConnectionThatOwesALineIsClosedInTime() throws Exception {
    LineChannel channel = open();
    long now = System.nanoTime();
    channel.sweep(now - LONG.toNanos(), now + InputMeter.LINE_MAX.toNanos() / 2);
    assertFalse(channel.isClosed());
    channel.sweep(now - LONG.toNanos(), now + 2 * InputMeter.LINE_MAX.toNanos());
    assertEquals("CLOSED", heard.next());
  }

  /// A closed laptop says nothing, not even that it is closed.
  @Test
  void aConnectionIsClosedAfterTheSilenceThatItAnnounced() throws Exception {
    LineChannel channel = open();
    channel.closeAfterSilence(Duration.ofSeconds(40));
    long now = System.nanoTime();
    channel.sweep(now - LONG.toNanos(), now + Duration.ofSeconds(39).toNanos());
    assertFalse(channel.isClosed());
    channel.sweep(now - LONG.toNanos(), now + Duration.ofSeconds(41).toNanos());
    assertEquals("CLOSED", heard.next());
  }

  /// Whoever waits for answers may have said something that nobody has read yet.
  @Test
  void unreadInputDoesNotCountAsSilence() throws Exception {
    LineChannel channel = open();
    channel.closeAfterSilence(Duration.ofSeconds(40));
    sayOn(far, "stop\n");
    assertEquals("stop", heard.next());
    // The only I/O thread is done with that line when it reads another connection.
    dial();
    open();
    sayOn(far, "next\n");
    assertEquals("next", heard.next());
    long now = System.nanoTime();
    channel.sweep(now - LONG.toNanos(), now + Duration.ofSeconds(41).toNanos());
    assertFalse(channel.isClosed());
    channel.close();
    assertEquals("CLOSED", heard.next());
  }

  @Test
  void strangersWithEndlessLinesAreReadNoFurtherWhenThereAreMany() throws Exception {
    ConnectionBudget.Account others = budget.open("others");
    others.add(2_000_000);
    open();
    CompletableFuture<Void> said =
        CompletableFuture.runAsync(() -> sayOn(far, "x".repeat(900_000) + "\n"));
    await().until(() -> budget.used() >= 2_016_000);
    assertTrue(budget.used() < 2_100_000, "used " + budget.used());
    assertTrue(heard.events.isEmpty());
    others.add(-2_000_000);
    others.settle();
    assertEquals(900_000, heard.next().length());
    said.join();
  }

  @Test
  void aLittleMayAlwaysWait() throws Exception {
    budget.open("another").add(2_900_000);
    LineChannel channel = open();
    assertTrue(channel.send(new byte[60_000]));
    assertFalse(channel.send(new byte[60_000]));
  }

  @Test
  void aSlowReceiverGetsTheFrameBegunAndThenTheLastOne() throws Exception {
    LineChannel channel = open();
    byte[] frame = frame(0, 100_000);
    int sent = fill(channel, frame);
    channel.closeInsteadOfFlush("bye\n".getBytes(UTF_8), LONG);
    byte[] received = readAll(far);
    assertEquals("bye\n", new String(received, received.length - 4, 4, UTF_8));
    assertEquals(0, (received.length - 4) % frame.length, "whole frames");
    assertTrue(received.length < (long) sent * frame.length, "most were thrown away");
  }

  @Test
  void aPacedSenderWaitsForTheReceiver() throws Exception {
    LineChannel channel = open();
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
  void closingWakesWhoeverWaits() throws Exception {
    LineChannel channel = open();
    byte[] frame = frame(0, 100_000);
    fill(channel, frame);
    Thread.ofVirtual().start(channel::close);
    assertFalse(channel.awaitBelow(0, LONG));
    assertEquals("CLOSED", heard.next());
    assertFalse(channel.send(frame));
  }

  @Test
  void theLastErrorArrivesAlthoughUnreadInputWaits() throws Exception {
    LineChannel channel = open();
    say("stop\n" + "more\n".repeat(400));
    assertEquals("stop", heard.next());
    // Unread input at close makes the kernel reset the connection and drop what is on its way.
    channel.closeAfterFlush("ERROR\n".getBytes(UTF_8), LONG);
    assertFalse(channel.send("late\n".getBytes(UTF_8)));
    say("more\n".repeat(400));
    assertArrayEquals("ERROR\n".getBytes(UTF_8), readAll(far));
    far.shutdownOutput();
    assertEquals("CLOSED", heard.next());
  }

  @Test
  void aReceiverThatNeverReadsIsCutOffAfterTheLimit() throws Exception {
    LineChannel channel = open();
    byte[] frame = frame(0, 100_000);
    long sent = (long) fill(channel, frame) * frame.length;
    channel.closeAfterFlush("ERROR\n".getBytes(UTF_8), Duration.ofMillis(10));
    assertFalse(channel.awaitBelow(0, LONG));
    assertEquals("CLOSED", heard.next());
    // Only what the kernel held already still comes, and then the end.
    assertTrue(readAll(far).length < sent);
  }

  @Test
  void anOtherSideThatKeepsTalkingIsCutOffAfterTheLimit() throws Exception {
    LineChannel channel = open();
    channel.closeAfterFlush(NOTHING, Duration.ofMillis(10));
    assertEquals("CLOSED", heard.next());
  }

  @Test
  void aClosedChannelIsNotTakenOver() throws Exception {
    near.close();
    assertThrows(ClosedChannelException.class, this::open);
  }

  @Test
  void endingTheThreadsClosesEverything() throws Exception {
    open();
    threads.close();
    assertEquals("CLOSED", heard.next());
    assertArrayEquals(new byte[0], readAll(far));
  }

  @Test
  void theOtherSidesAddressIsKnown() throws Exception {
    assertEquals("127.0.0.1:" + far.getLocalPort(), open().remote());
  }
}
