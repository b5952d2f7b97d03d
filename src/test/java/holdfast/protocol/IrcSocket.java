package holdfast.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/// An IRC client for tests that sends and reads raw lines. It does not answer PINGs automatically.
public final class IrcSocket implements AutoCloseable {
  private static final int TIMEOUT_MS = 30_000;

  private final Socket socket;
  private final BufferedReader in;
  private final OutputStream out;
  private int pings;
  private String last = "nothing";

  IrcSocket(int port) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(TIMEOUT_MS);
    in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
    out = socket.getOutputStream();
  }

  /// Connects and signs in with the default password. Returns after the welcome messages.
  static IrcSocket signIn(int port, String username, String capabilities) throws IOException {
    return signIn(port, username, TestServers.PASSWORD, capabilities);
  }

  /// Connects and signs in with this password.
  public static IrcSocket signIn(int port, String username, String password, String capabilities)
      throws IOException {
    IrcSocket irc = new IrcSocket(port);
    irc.send("CAP LS 302", "CAP REQ :sasl " + capabilities, "AUTHENTICATE PLAIN");
    irc.send(plain(username, password), "CAP END", "NICK x", "USER x 0 * :X");
    irc.until(" 376 ");
    return irc;
  }

  /// Returns the AUTHENTICATE line for SASL PLAIN.
  static String plain(String name, String password) {
    byte[] text = ("\0" + name + "\0" + password).getBytes(UTF_8);
    return "AUTHENTICATE " + Base64.getEncoder().encodeToString(text);
  }

  /// Returns the value of a message tag in `line`.
  static String tag(String line, String name) {
    String rest = line.substring(line.indexOf(name + "=") + name.length() + 1);
    return rest.split("[; ]", 2)[0];
  }

  /// Sends all lines in one packet.
  public void send(String... lines) throws IOException {
    out.write((String.join("\r\n", lines) + "\r\n").getBytes(UTF_8));
    out.flush();
  }

  /// Returns the next line that is not a PING.
  String next() throws IOException {
    String line;
    do {
      line = in.readLine();
      if (line == null) {
        throw new AssertionError("the server closed the connection; last line: " + last);
      }
      last = last.contains("904") ? last + ", " + line : line;
    } while (line.startsWith("PING "));
    return line;
  }

  /// Returns the lines up to and including the first one that contains `text`.
  public List<String> until(String text) throws IOException {
    List<String> lines = new ArrayList<>();
    try {
      do {
        lines.add(next());
      } while (!lines.getLast().contains(text));
    } catch (SocketTimeoutException e) {
      throw new IOException("timed out waiting for '" + text + "'; received " + lines, e);
    }
    return lines;
  }

  /// Returns the lines that arrive until the server has handled all earlier commands.
  List<String> all() throws IOException {
    String token = "all-" + ++pings;
    send("PING " + token);
    List<String> lines = until("PONG holdfast :" + token);
    return lines.subList(0, lines.size() - 1);
  }

  /// Asserts that these are the next lines.
  void expect(String... lines) throws IOException {
    for (String line : lines) {
      assertEquals(line, next());
    }
  }

  /// Waits for the PING that follows a message, and answers it to confirm receipt.
  void confirm() throws IOException {
    send("PONG " + cursorPing());
  }

  /// Waits for a PING that carries a cursor, and returns the cursor.
  String cursorPing() throws IOException {
    String line;
    do {
      line = in.readLine();
    } while (line != null && !line.startsWith("PING :c"));
    return String.valueOf(line).substring("PING :".length());
  }

  /// Reads until the server closes the connection. Returns the number of lines.
  int linesToTheEnd() throws IOException {
    int lines = 0;
    try {
      while (in.readLine() != null) {
        lines++;
      }
    } catch (SocketException e) {
      // The server reset the connection without waiting for this client.
    }
    return lines;
  }

  /// Asserts that the server closes the connection.
  void assertClosed() throws IOException {
    assertEquals(null, in.readLine());
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
