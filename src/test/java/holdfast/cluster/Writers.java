package holdfast.cluster;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Several writers (`writer0`, …) in one room.
public final class Writers implements AutoCloseable {
  private final String room;
  private final List<Writer> all = new ArrayList<>();

  private Writers(String room) {
    this.room = room;
  }

  /// Starts writers, distributed over `ports`, and waits until each has an acknowledged message.
  public static Writers start(int count, String room, List<Integer> ports)
      throws InterruptedException {
    return start(count, room, ports, ports);
  }

  /// Like the other overload, but the writers connect first to the ports in `first`, a subset of
  /// `ports`.
  public static Writers start(int count, String room, List<Integer> ports, List<Integer> first)
      throws InterruptedException {
    Writers writers = new Writers(room);
    try {
      for (int i = 0; i < count; i++) {
        int at = ports.indexOf(first.get(i % first.size()));
        writers.all.add(Writer.start("writer" + i, room, ports, at));
      }
      for (Writer writer : writers.all) {
        writer.awaitReady();
        writer.allowSlowdown();
      }
    } catch (InterruptedException | AssertionError e) {
      writers.close();
      throw e;
    }
    return writers;
  }

  /// Makes each writer reply to recent messages and mention the next writer from now on.
  public void replyAndMention() {
    for (int i = 0; i < all.size(); i++) {
      all.get(i).replyAndMention(all.get((i + 1) % all.size()).name());
    }
  }

  /// Waits until each writer has `more` further messages acknowledged.
  public void awaitMore(int more) throws InterruptedException {
    Writer.awaitMore(all, more);
  }

  /// Stops each writer after its current message.
  public void stop() throws InterruptedException {
    for (Writer writer : all) {
      writer.stop();
    }
  }

  /// Returns the number of acknowledged messages.
  public int acknowledged() {
    return all.stream().mapToInt(writer -> writer.acknowledged().size()).sum();
  }

  /// Returns the number of retryable errors that all writers have received.
  int rejections() {
    return all.stream().mapToInt(Writer::rejections).sum();
  }

  /// Returns the highest `seq` acknowledged to any writer.
  public long lastSeq() {
    return all.stream()
        .flatMap(writer -> writer.acknowledged().stream())
        .mapToLong(Writer.Acknowledged::seq)
        .max()
        .orElseThrow();
  }

  /// Returns the longest time that any writer waited between two acknowledgements.
  public long longestGapMs() {
    return all.stream().mapToLong(Writer::longestGapMs).max().orElseThrow();
  }

  /// Fails unless each of these servers has every acknowledged message exactly once, in order.
  public void check(ServerProcesses servers, List<Integer> among)
      throws InterruptedException, IOException {
    Histories.check(servers, among, all, room);
  }

  @Override
  public void close() {
    all.forEach(Writer::close);
  }
}
