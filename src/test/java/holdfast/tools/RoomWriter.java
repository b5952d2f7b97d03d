package holdfast.tools;

import holdfast.demo.DrillException;
import holdfast.operate.Poll;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Makes a user write numbered lines, and records when their client first shows each line of the
/// room.
final class RoomWriter implements AutoCloseable {
  private static final Pattern LINE = Pattern.compile("line \\d+ of [a-z]+");
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /// A line written up to this long before a server failure may be lost too.
  private static final Duration BEFORE_FAILURE = Duration.ofSeconds(1);

  private final RoomUser user;
  private final Duration interval;
  private final Thread writing;
  private final Thread polling;

  // Guarded by `this`.
  private final Map<String, Long> writtenAt = new HashMap<>();
  private final List<String> written = new ArrayList<>();
  private final Map<String, Long> shownAt = new HashMap<>();
  private final List<Outage> outages = new ArrayList<>();

  private volatile boolean isStopping;
  private volatile Optional<String> failure = Optional.empty();

  /// The period from the failure of the user's server until new lines arrived again, in
  /// `System.nanoTime`.
  record Outage(long from, long to) {
    Duration length() {
      return Duration.ofNanos(to - from);
    }
  }

  private interface Work {
    void run() throws IOException, InterruptedException;
  }

  private RoomWriter(RoomUser user, Duration interval) {
    this.user = user;
    this.interval = interval;
    this.writing = thread("write-", this::write);
    this.polling = thread("look-", this::poll);
  }

  static RoomWriter start(RoomUser user, Duration interval) {
    RoomWriter writer = new RoomWriter(user, interval);
    writer.writing.start();
    writer.polling.start();
    return writer;
  }

  private Thread thread(String name, Work work) {
    return Thread.ofVirtual()
        .name(name + user.name())
        .unstarted(() -> {
          try {
            work.run();
          } catch (InterruptedException e) {
            // The writer was closed.
          } catch (IOException e) {
            failure = Optional.of(user.name() + ": " + e);
          }
        });
  }

  private void write() throws IOException, InterruptedException {
    for (int number = 1; !isStopping; number++) {
      String text = "line " + number + " of " + user.name();
      synchronized (this) {
        written.add(text);
        writtenAt.put(text, System.nanoTime());
      }
      user.write(text);
      Thread.sleep(interval);
    }
  }

  private void poll() throws IOException, InterruptedException {
    while (true) {
      List<String> lines = shown();
      long now = System.nanoTime();
      synchronized (this) {
        lines.forEach(line -> shownAt.putIfAbsent(line, now));
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  RoomUser user() {
    return user;
  }

  /// Returns the numbered lines that the user's client currently shows.
  List<String> shown() throws IOException, InterruptedException {
    return LINE.matcher(user.shown()).results().map(MatchResult::group).toList();
  }

  /// Returns the `System.nanoTime` at which this user wrote a line, or empty if another user wrote
  /// it.
  synchronized Optional<Long> writtenAt(String text) {
    return Optional.ofNullable(writtenAt.get(text));
  }

  /// Returns the first line written after `instant`, a `System.nanoTime` value.
  synchronized Optional<String> firstAfter(long instant) {
    return written.stream().filter(text -> writtenAt.get(text) - instant > 0).findFirst();
  }

  private synchronized Optional<Long> shownAt(String text) {
    return Optional.ofNullable(shownAt.get(text));
  }

  /// Waits until the client shows a line, and returns the `System.nanoTime` at which it first did.
  long awaitShown(String text, Duration timeout) throws InterruptedException, DrillException {
    Optional<Long> at = Poll.until(timeout, () -> shownAt(text));
    if (failure.isPresent()) {
      throw new DrillException(failure.get());
    }
    return at.orElseThrow(() ->
        new DrillException(
            "%s (%s) was not shown '%s' within %d s"
                .formatted(user.name(), user.program(), text, timeout.toSeconds())));
  }

  synchronized void add(Outage outage) {
    outages.add(outage);
  }

  synchronized List<Outage> outages() {
    return List.copyOf(outages);
  }

  /// Returns this user's lines in the order of writing.
  ///
  /// @param canLose whether the client drops a line that its server did not accept
  synchronized List<RoomCheck.Written> written(boolean canLose) {
    return written.stream()
        .map(text -> new RoomCheck.Written(text, canLose && isAtFailingServer(text)))
        .toList();
  }

  private boolean isAtFailingServer(String text) {
    long at = writtenAt.get(text);
    return outages.stream()
        .anyMatch(
            outage -> at - outage.from() + BEFORE_FAILURE.toNanos() > 0 && at - outage.to() < 0);
  }

  /// Stops writing after the current line.
  void stopWriting() throws InterruptedException {
    isStopping = true;
    writing.join();
  }

  @Override
  public void close() {
    writing.interrupt();
    polling.interrupt();
    user.close();
  }
}
