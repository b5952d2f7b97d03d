package holdfast.session;

import static holdfast.util.Facts.assertMentions;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.api.EventCursor;
import holdfast.api.service.ClientChannel;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.quota.LifeCycle;
import holdfast.quota.Quota;
import holdfast.session.limits.RateLimits;
import holdfast.storage.StoreFixture;
import holdfast.storage.StoreSettings;
import holdfast.storage.TimelineServer;
import holdfast.storage.chat.MissedEvents;
import holdfast.transport.budget.ConnectionBudget;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests resumption from a real database. A connection that catches up either becomes live or is
/// closed with an error. It never stays signed in without receiving events.
final class CatchUpTest {
  private static final int READER_THREADS = 2;
  private static final Pattern TEXT = Pattern.compile("\"text\":\"([^\"]*)\"");
  private static final List<String> MISSED = List.of("from ann", "from carol");

  @TempDir private Path directory;

  private final FakeChannel channel = new FakeChannel();
  private final CompletableFuture<EventCursor.Position> caughtUp = new CompletableFuture<>();
  private final CompletableFuture<Void> readersReleased = new CompletableFuture<>();
  private StoreFixture fixture;
  private CatchUp catchUp;
  private Login bob;
  private EventCursor.Position cursor;

  /// The network: records what the client receives.
  static final class FakeChannel implements ClientChannel {
    private final ConnectionBudget.Reservation memory =
        new ConnectionBudget(1 << 20, 1 << 20).open("");
    private final List<String> texts = new CopyOnWriteArrayList<>();
    private final CompletableFuture<String> lastFrame = new CompletableFuture<>();

    /// Decides whether to accept an offered frame, given the number of the offer from 1.
    private IntPredicate accepts = _ -> true;

    private int offers;

    /// Runs while the catch-up waits for the client to read.
    private Runnable whileWaiting = () -> {};

    @Override
    public boolean send(byte[] frame) {
      if (!accepts.test(++offers)) {
        return false;
      }
      TEXT.matcher(new String(frame, UTF_8)).results().forEach(text -> texts.add(text.group(1)));
      return true;
    }

    @Override
    public boolean isClosed() {
      return lastFrame.isDone();
    }

    @Override
    public void closeAfterFlush(byte[] last, Duration timeout) {
      lastFrame.complete(new String(last, UTF_8));
    }

    @Override
    public void discardAndClose(byte[] last, Duration timeout) {
      closeAfterFlush(last, timeout);
    }

    @Override
    public void close() {
      lastFrame.complete("");
      lifeCycle().advanceTo(LifeCycle.State.CLOSED);
    }

    @Override
    public boolean awaitBelow(long bytes, Duration timeout) {
      whileWaiting.run();
      return true;
    }

    @Override
    public Memory memory() {
      return memory;
    }

    @Override
    public LifeCycle lifeCycle() {
      return memory.lifeCycle();
    }

    @Override
    public Quota quota() {
      return memory.quota();
    }

    @Override
    public String remote() {
      return "here:1";
    }

    @Override
    public String origin() {
      return "here";
    }

    @Override
    public void flush() {}

    @Override
    public void setIdleTimeout(Duration timeout) {}
  }

  /// Bob has seen one message, and has missed two from different senders.
  @BeforeEach
  void missTwoMessages() {
    fixture = new StoreFixture(directory, new StoreSettings(64, 64 << 10));
    fixture.write(TestCommands.bootstrap(1, "3fa9c0120123456789abcdef01234567", new byte[32]));
    fixture.store.announceApplied(); // gives readers the cluster id
    long ann = register("ann");
    long carol = register("carol");
    bob = new Login(register("bob"), "bob", 0);
    sendToBob(ann, "seen");
    cursor = endOfLog();
    sendToBob(ann, "from ann");
    sendToBob(carol, "from carol");
    catchUp =
        new CatchUp(
            fixture.reads(),
            new NameCache(fixture.reads()),
            (_, _, position) -> caughtUp.complete(position));
  }

  @AfterEach
  void close() {
    channel.close();
    readersReleased.complete(null);
    fixture.close();
  }

  private long register(String name) {
    return fixture.write(TimelineServer.register(name, name)).outcome().id();
  }

  private void sendToBob(long from, String text) {
    fixture.write(
        TestCommands.send(
            1,
            TimelineServer.request(from, text),
            ConversationId.direct(from, bob.account()),
            text,
            Optional.empty()));
  }

  private EventCursor.Position endOfLog() {
    return new EventCursor.Position(fixture.reads().appliedId(), MissedEvents.WHOLE_COMMAND);
  }

  private ClientConnection resume(FakeChannel on) {
    ClientConnection connection =
        new ClientConnection(
            1,
            on,
            JsonEvents.INSTANCE,
            new RateLimits().allowance("here"),
            new FlushQueue(),
            new ResultCounts());
    catchUp.start(connection, bob, connection.epoch(), cursor);
    return connection;
  }

  /// Occupies the reader threads until `readersReleased` completes.
  private void saturateReadPool() {
    Semaphore running = new Semaphore(0);
    Runnable read =
        () -> {
          // One quota occupies only one thread.
          try (var _ = new FakeChannel().quota().bind()) {
            fixture
                .reads()
                .run(_ -> {
                  running.release();
                  return Optional.ofNullable(readersReleased.join());
                });
          }
        };
    for (int i = 0; i < READER_THREADS; i++) {
      Thread.ofPlatform().daemon().start(read);
      running.acquireUninterruptibly();
    }
  }

  /// Resumes, and returns the catch-up's thread once its first read waits in the queue.
  private Thread resumeAndWait(FakeChannel on) throws Exception {
    CompletableFuture<Thread> started = new CompletableFuture<>();
    on.whileWaiting = () -> started.complete(Thread.currentThread());
    resume(on);
    Thread thread = started.get();
    await().until(() -> thread.getState() == Thread.State.WAITING);
    return thread;
  }

  /// Waits for the position that was reached, or for the frame that closed the connection.
  private Object outcome() throws Exception {
    return CompletableFuture.anyOf(caughtUp, channel.lastFrame).get();
  }

  private void assertLiveWithEachMessageOnce() throws Exception {
    assertEquals(endOfLog(), outcome());
    assertEquals(MISSED, channel.texts);
    assertFalse(channel.lastFrame.isDone());
  }

  private void assertClosedWith(String code) throws Exception {
    assertMentions(outcome().toString(), code);
    assertFalse(caughtUp.isDone());
  }

  @Test
  void connectionIsLiveAfterItsMissedEventsAreSent() throws Exception {
    resume(channel);
    assertLiveWithEachMessageOnce();
  }

  @Test
  void catchUpWaitsWhileThePoolIsBusy() throws Exception {
    saturateReadPool();
    resumeAndWait(channel);
    readersReleased.complete(null);
    assertLiveWithEachMessageOnce();
  }

  @Test
  void waitingCatchUpEndsWithItsConnection() throws Exception {
    saturateReadPool();
    FakeChannel other = new FakeChannel();
    Thread thread = resumeAndWait(other);
    other.close();
    thread.join();
    readersReleased.complete(null);
    resume(channel);
    assertLiveWithEachMessageOnce();
  }

  @Test
  void rejectedEventIsSentOnceTheQueueIsEmpty() throws Exception {
    channel.accepts = offer -> offer != 1;
    resume(channel);
    assertLiveWithEachMessageOnce();
  }

  @Test
  void eventsBeforeARejectedOneAreNotSentTwice() throws Exception {
    channel.accepts = offer -> offer != 2;
    resume(channel);
    assertLiveWithEachMessageOnce();
  }

  @Test
  void clientThatAcceptsNoEventIsDisconnected() throws Exception {
    channel.accepts = _ -> false;
    resume(channel);
    assertClosedWith("SLOW_CONSUMER");
  }

  /// The client got events from memory, which a full disk has rolled back in the database.
  @Test
  void connectionThatIsAheadOfTheDatabaseContinuesFromMemory() throws Exception {
    cursor = new EventCursor.Position(endOfLog().id() + 1, 0);
    resume(channel);
    assertEquals(cursor, outcome());
    assertEquals(List.of(), channel.texts);
  }

  @Test
  void failedReadClosesTheConnection() throws Exception {
    fixture.store.main.query("ALTER TABLE message RENAME TO unreadable").update();
    resume(channel);
    assertClosedWith("INTERNAL");
  }

  @Test
  void loginThatIsRevokedWhileItsClientDoesNotReadGetsNoLaterMessage() throws Exception {
    CompletableFuture<Thread> waiting = new CompletableFuture<>();
    CompletableFuture<Void> clientReads = new CompletableFuture<>();
    channel.whileWaiting =
        () -> {
          waiting.complete(Thread.currentThread());
          clientReads.join();
        };
    ClientConnection connection = resume(channel);
    Thread thread = waiting.get();
    connection.onLoggedOut();
    sendToBob(bob.account(), "after the revocation");
    clientReads.complete(null);
    thread.join();
    assertEquals(List.of(), channel.texts);
  }
}
