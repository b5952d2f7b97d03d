package holdfast.console;

import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import holdfast.wire.ClientCodec;
import java.io.LineNumberReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.json.JsonMapper;

/// Output for scripts. As text, it prints results to standard output and errors to standard error.
/// As JSON lines, it prints all events and replies in the protocol's frames.
final class ScriptOutput implements Output {
  private static final JsonMapper JSON = new JsonMapper();

  private final LineNumberReader in;
  private final PrintWriter out;
  private final PrintWriter err;
  private final boolean json;
  private volatile boolean failed;

  /// @param in the script's input, whose line numbers errors name
  /// @param json prints all events and replies as JSON lines
  ScriptOutput(LineNumberReader in, PrintWriter out, PrintWriter err, boolean json) {
    this.in = in;
    this.out = out;
    this.err = err;
    this.json = json;
  }

  /// Returns true if at least one line was invalid, refused or timed out.
  boolean failed() {
    return failed;
  }

  @Override
  public void event(ServerEvent event) {
    if (json) {
      frame(ClientCodec.event(event));
    }
  }

  @Override
  public void answer(String request, OkPayload payload) {
    if (json) {
      frame(ClientCodec.ok(Optional.of("\"" + request + "\""), payload));
    }
  }

  private synchronized void frame(byte[] bytes) {
    out.print(new String(bytes, StandardCharsets.UTF_8));
    out.flush();
  }

  @Override
  public synchronized void message(PrintedMessage said, String me, String present, boolean asked) {
    if (asked && !json) {
      LineRenderer.unwrapped().message(said, "", present).forEach(out::println);
      out.flush();
    }
  }

  @Override
  public synchronized void note(Kind kind, String text) {
    failed |= kind == Kind.ERROR;
    if (json) {
      if (kind != Kind.ROW) {
        writeNote(kind, text);
      }
    } else if (kind == Kind.ERROR) {
      err.println("line " + in.getLineNumber() + ": " + TerminalSanitizer.line(text));
      err.flush();
    } else if (kind == Kind.ROW) {
      out.println(TerminalSanitizer.line(text));
      out.flush();
    }
  }

  private void writeNote(Kind kind, String text) {
    Map<String, String> payload = new LinkedHashMap<>();
    payload.put("kind", kind == Kind.ERROR ? "error" : "info");
    payload.put("text", text);
    Map<String, Object> frame = new LinkedHashMap<>();
    frame.put("type", "NOTE");
    frame.put("payload", payload);
    out.println(JSON.writeValueAsString(frame));
    out.flush();
  }
}
