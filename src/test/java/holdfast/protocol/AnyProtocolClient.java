package holdfast.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Locale;
import tools.jackson.databind.JsonNode;

/// A client that hides the wire protocol. Tests send it the same text commands for every protocol:
/// `register NAME PASSWORD`, `login NAME PASSWORD`, `create ROOM`, `join ROOM` and `say
/// CONVERSATION TEXT`.
interface AnyProtocolClient extends AutoCloseable {
  /// The receive buffer is small, so that the server soon detects a slow reader.
  int RECEIVE_BYTES = 8_192;

  /// Sends a request without waiting for its response.
  void send(String words) throws IOException;

  /// Returns the next response: `ok`, or an error code.
  String response() throws IOException;

  /// Returns the next message, formatted as `#town alice: hello`.
  String message() throws IOException;

  /// Half-closes the connection.
  void closeSendingSide() throws IOException;

  /// Reads until the server closes the connection. Returns the error code of the last frame, or an
  /// empty string if that frame is not an error.
  String lastError() throws IOException;

  @Override
  void close() throws IOException;

  default String ask(String words) throws IOException {
    send(words);
    return response();
  }

  /// A client of the JSON protocol.
  final class OfJson implements AnyProtocolClient {
    private final RawClient client;
    private final Deque<String> ids = new ArrayDeque<>();

    OfJson(int port) throws IOException {
      client = RawClient.connect(port, RECEIVE_BYTES);
    }

    /// Connects over WebSocket.
    OfJson(String web) throws IOException {
      client = RawClient.connectByWeb(web, RECEIVE_BYTES);
    }

    @Override
    public void send(String words) throws IOException {
      String[] parts = (words + "  ").split(" ", 3);
      String target = parts[1];
      String argument = parts[2].strip();
      ids.add(
          switch (parts[0]) {
            case "register", "login" ->
                client.send(
                    parts[0].toUpperCase(Locale.ROOT),
                    "{'username':'%s','password':'%s'}".formatted(target, argument));
            case "create" -> client.send("CREATE_ROOM", "{'room':'%s'}".formatted(target));
            case "join" -> client.send("JOIN_ROOM", "{'room':'%s'}".formatted(target));
            case "say" ->
                client.send("SEND", "{'to':'%s','text':'%s'}".formatted(target, argument));
            default -> client.send(parts[0], "{}");
          });
    }

    @Override
    public String response() throws IOException {
      JsonNode reply = client.reply(ids.remove());
      return reply.path("type").asString().equals("OK") ? "ok" : code(reply);
    }

    private static String code(JsonNode error) {
      return error.path("payload").path("code").asString();
    }

    @Override
    public String message() throws IOException {
      JsonNode event = client.push();
      while (!event.path("type").asString().equals("MESSAGE")) {
        event = client.push();
      }
      JsonNode message = event.path("payload");
      return "%s %s: %s"
          .formatted(
              message.path("conversation").asString(),
              message.path("sender").asString(),
              message.path("text").asString());
    }

    @Override
    public void closeSendingSide() throws IOException {
      client.closeSendingSide();
    }

    @Override
    public String lastError() throws IOException {
      String last = "";
      for (var frame = client.nextOrEnd(); frame.isPresent(); frame = client.nextOrEnd()) {
        last = code(frame.get());
      }
      return last;
    }

    @Override
    public void close() throws IOException {
      client.close();
    }
  }

  /// A client of `WordsProtocol`.
  final class OfWords implements AnyProtocolClient {
    private final Socket socket = new Socket();
    private final BufferedReader in;
    private final Deque<String> responses = new ArrayDeque<>();
    private final Deque<String> messages = new ArrayDeque<>();

    OfWords(int port) throws IOException {
      socket.setReceiveBufferSize(RECEIVE_BYTES);
      socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      socket.setSoTimeout(RawClient.TIMEOUT_MS);
      in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
    }

    @Override
    public void send(String words) throws IOException {
      socket.getOutputStream().write((words + "\n").getBytes(UTF_8));
    }

    private String next(Deque<String> wanted) throws IOException {
      while (wanted.isEmpty()) {
        String line = in.readLine();
        if (line == null) {
          throw new AssertionError("the server closed");
        }
        boolean isResponse = line.startsWith("ok") || line.startsWith("no ");
        (isResponse ? responses : messages).add(line);
      }
      return wanted.remove();
    }

    /// Returns the whole line of the next response.
    String line() throws IOException {
      return next(responses);
    }

    @Override
    public String response() throws IOException {
      String[] words = line().split(" ", 3);
      return words[0].equals("ok") ? "ok" : words[1];
    }

    @Override
    public String message() throws IOException {
      return next(messages);
    }

    @Override
    public void closeSendingSide() throws IOException {
      socket.shutdownOutput();
    }

    @Override
    public String lastError() throws IOException {
      String last = "";
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        last = line.startsWith("no ") ? line.split(" ", 3)[1] : "";
      }
      return last;
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }
}
