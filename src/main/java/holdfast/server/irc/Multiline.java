package holdfast.server.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;

/// BATCH from a client (draft/multiline): several PRIVMSG that are one message.
final class Multiline {
  private static final String CONCAT = "draft/multiline-concat";

  private Optional<Batch> open = Optional.empty();

  /// A message that is not complete.
  private static final class Batch {
    private final String name;
    private final ClientLine begin;
    private final StringBuilder text = new StringBuilder();
    private int lines;

    Batch(String name, ClientLine begin) {
      this.name = name;
      this.begin = begin;
    }
  }

  void batch(ClientLine line, Reply reply) {
    String name = line.param(0).orElse("");
    if (name.startsWith("+")) {
      boolean isMultiline =
          line.param(1).equals(Optional.of("draft/multiline")) && line.param(2).isPresent();
      if (isMultiline) {
        // The answer comes with the end of the batch.
        reply.label(Optional.empty());
        open = Optional.of(new Batch(name.substring(1), line));
      } else {
        fail(reply, "MULTILINE_INVALID", "This server knows draft/multiline only");
      }
      return;
    }
    if (open.isEmpty() || !name.equals("-" + open.get().name)) {
      fail(reply, "MULTILINE_INVALID", "No such batch is open");
      return;
    }
    Batch batch = open.get();
    open = Optional.empty();
    reply.label(
        Optional.ofNullable(batch.begin.tags().get("label"))
            .filter(_ -> reply.client().has(Capability.LABELED_RESPONSE)));
    Talk.send(reply, batch.begin.param(2).stream().toList(), batch.text.toString(), batch.begin);
  }

  /// Adds a line to the open batch. Returns false if it is not of one.
  boolean add(ClientLine line, Reply reply) {
    String name = line.tags().getOrDefault("batch", "");
    if (open.isEmpty() || !open.get().name.equals(name)) {
      return false;
    }
    reply.label(Optional.empty());
    Batch batch = open.get();
    boolean isBlank = line.param(1).isEmpty();
    if (isBlank && line.tags().containsKey(CONCAT)) {
      open = Optional.empty();
      fail(reply, "MULTILINE_INVALID", "A line that continues another one has no text");
      return true;
    }
    batch.text.append(batch.lines == 0 || line.tags().containsKey(CONCAT) ? "" : "\n");
    batch.text.append(line.params().size() > 1 ? line.params().get(1) : "");
    batch.lines++;
    if (batch.lines > Capability.MULTILINE_LINES_MAX) {
      open = Optional.empty();
      fail(reply, "MULTILINE_MAX_LINES", "" + Capability.MULTILINE_LINES_MAX, "Too many lines");
    } else if (batch.text.toString().getBytes(UTF_8).length > Capability.MULTILINE_BYTES_MAX) {
      open = Optional.empty();
      fail(reply, "MULTILINE_MAX_BYTES", "" + Capability.MULTILINE_BYTES_MAX, "Too much text");
    }
    return true;
  }

  private static void fail(Reply reply, String code, String... more) {
    String[] params = new String[more.length + 2];
    params[0] = "BATCH";
    params[1] = code;
    System.arraycopy(more, 0, params, 2, more.length);
    reply.line(new ServerLine(reply.client().server(), "FAIL", params));
  }
}
