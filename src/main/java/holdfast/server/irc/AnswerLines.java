package holdfast.server.irc;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// The lines that answer one line of a client. With a label they show which one (labeled-response):
/// one line has the label itself, several are a batch, and none is an ACK. Lines may be added by
/// the replica thread, too.
final class AnswerLines {
  private final IrcClient client;
  private Optional<String> label;
  private final Queue<ServerLine> waiting = new ConcurrentLinkedQueue<>();
  private final Queue<ServerLine> after = new ConcurrentLinkedQueue<>();
  private Optional<String> batch = Optional.empty();

  AnswerLines(IrcClient client, Optional<String> label) {
    this.client = client;
    this.label = label;
  }

  void setLabel(Optional<String> other) {
    label = other;
  }

  boolean hasLabel() {
    return label.isPresent();
  }

  void add(ServerLine line) {
    waiting.add(line);
  }

  void addAfter(ServerLine line) {
    after.add(line);
  }

  int size() {
    return waiting.size();
  }

  /// The lines that have not been taken yet, for the client.
  ///
  /// @param isLast no more will come
  byte[] take(boolean isLast) {
    List<ServerLine> lines = new ArrayList<>();
    for (ServerLine line = waiting.poll(); line != null; line = waiting.poll()) {
      lines.add(line);
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    (label.isEmpty() ? lines : labeled(lines, label.get(), isLast))
        .forEach(line -> bytes.writeBytes(line.encode(client.capabilities())));
    if (isLast) {
      after.forEach(line -> bytes.writeBytes(line.encode(client.capabilities())));
    }
    return bytes.toByteArray();
  }

  private List<ServerLine> labeled(List<ServerLine> lines, String name, boolean isLast) {
    if (batch.isEmpty() && isLast) {
      if (lines.isEmpty()) {
        return List.of(new ServerLine(client.server(), "ACK").with("label", name));
      }
      if (lines.size() == 1 || lines.getFirst().command().equals("BATCH")) {
        List<ServerLine> first = new ArrayList<>(lines);
        first.set(0, lines.getFirst().with("label", name));
        return first;
      }
    }
    List<ServerLine> all = new ArrayList<>();
    if (batch.isEmpty()) {
      batch = Optional.of(client.newBatch());
      all.add(
          new ServerLine(client.server(), "BATCH", "+" + batch.get(), "labeled-response")
              .with("label", name));
    }
    lines.forEach(line -> all.add(line.with("batch", batch.get())));
    if (isLast) {
      all.add(new ServerLine(client.server(), "BATCH", "-" + batch.get()));
    }
    return all;
  }
}
