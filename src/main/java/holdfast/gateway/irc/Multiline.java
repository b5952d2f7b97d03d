package holdfast.gateway.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Handles a client's `draft/multiline` BATCH, which combines several PRIVMSG lines into one
/// message.
final class Multiline {
  private static final String CONCAT = "draft/multiline-concat";

  /// An unfinished message.
  ///
  /// @param parts its lines, each with its leading separator
  private record Batch(String name, ClientLine begin, List<String> parts) {}

  /// Estimated memory of the largest batch, including its parsed BATCH line.
  private static final int BATCH_BYTES = 48 << 10;

  private volatile Optional<Batch> open = Optional.empty();

  /// Returns an upper estimate of the memory that the open batch holds. Thread-safe.
  int bytes() {
    return open.isPresent() ? BATCH_BYTES : 0;
  }

  void batch(ClientLine line, Reply reply) {
    String name = line.param(0).orElse("");
    if (name.startsWith("+")) {
      if (line.param(1).orElse("").equals("draft/multiline") && line.param(2).isPresent()) {
        // Do not reply to this line's label yet. The labeled reply is sent when the client ends the
        // batch.
        reply.setLabel(Optional.empty());
        open = Optional.of(new Batch(name.substring(1), line, new ArrayList<>()));
      } else {
        reply.fail(
            "BATCH", "MULTILINE_INVALID", "This server supports only draft/multiline batches");
      }
    } else if (open.isEmpty() || !name.equals("-" + open.get().name())) {
      reply.fail("BATCH", "MULTILINE_INVALID", "No such batch is open");
    } else {
      ClientLine begin = open.get().begin();
      String text = String.join("", open.get().parts());
      open = Optional.empty();
      reply.setLabel(begin.tag("label"));
      new MessageCommands(reply).send(begin, List.of(begin.params().get(2)), text);
    }
  }

  /// Adds a line to the open batch. Returns false if the line does not belong to it.
  boolean add(ClientLine line, Reply reply) {
    if (open.isEmpty() || !open.get().name().equals(line.tag("batch").orElse(""))) {
      return false;
    }
    reply.setLabel(Optional.empty());
    boolean continues = line.tag(CONCAT).isPresent();
    List<String> parts = open.get().parts();
    parts.add((parts.isEmpty() || continues ? "" : "\n") + line.param(1).orElse(""));
    if (continues && line.param(1).isEmpty()) {
      reply.fail("BATCH", "MULTILINE_INVALID", "A continuation line must not be empty");
    } else if (parts.size() > Capability.MULTILINE_LINES_MAX) {
      reply.fail(
          "BATCH",
          "MULTILINE_MAX_LINES",
          "" + Capability.MULTILINE_LINES_MAX,
          "The message has too many lines");
    } else if (String.join("", parts).getBytes(UTF_8).length > Capability.MULTILINE_BYTES_MAX) {
      reply.fail(
          "BATCH",
          "MULTILINE_MAX_BYTES",
          "" + Capability.MULTILINE_BYTES_MAX,
          "The message is too long");
    } else {
      return true;
    }
    open = Optional.empty();
    return true;
  }
}
