package holdfast.tools;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// A minimal IRC client without IRCv3 capabilities, like a typical bot. It signs in with PASS,
/// responds to PING, and switches to the next server if its own is down or unresponsive.
final class PlainIrcUser implements RoomUser {
  private static final int CONNECT_MS = 2_000;

  /// Read timeout. After the first timeout the client sends a PING; after the second it
  /// disconnects.
  private static final int READ_TIMEOUT_MS = 5_000;

  private static final long PAUSE_MS = 200;

  private final String name;
  private final String room;
  private final ServerConfig config;
  private final Queue<String> shown = new ConcurrentLinkedQueue<>();
  private final Thread thread;
  private int serverIndex;

  /// The current connection, or empty until the sign-in has completed.
  private volatile Optional<Socket> socket = Optional.empty();

  private volatile boolean isClosed;

  private PlainIrcUser(String name, String room, ServerConfig config, int first) {
    this.name = name;
    this.room = room;
    this.config = config;
    this.serverIndex = first;
    this.thread = Thread.ofVirtual().name("irc-" + name).unstarted(this::run);
  }

  /// @param first the index of the first server to use
  static PlainIrcUser start(String name, String room, ServerConfig config, int first) {
    PlainIrcUser user = new PlainIrcUser(name, room, config, first);
    user.thread.start();
    return user;
  }

  private void run() {
    while (!isClosed) {
      Member member = config.servers().get(serverIndex % config.servers().size());
      try (Socket opened = new Socket()) {
        opened.connect(
            new InetSocketAddress(member.host(), config.ircPort(member).orElseThrow()), CONNECT_MS);
        opened.setSoTimeout(READ_TIMEOUT_MS);
        send(
            opened,
            "PASS :" + name + ":" + IrcUsers.PASSWORD,
            "NICK " + name,
            "USER " + name + " 0 * :" + name);
        read(opened);
      } catch (IOException e) {
        // The server is down or unresponsive. Try the next one.
      }
      socket = Optional.empty();
      serverIndex++;
      pause();
    }
  }

  private static void pause() {
    try {
      Thread.sleep(PAUSE_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void read(Socket opened) throws IOException {
    BufferedReader in = new BufferedReader(new InputStreamReader(opened.getInputStream(), UTF_8));
    boolean pingSent = false;
    while (true) {
      String line;
      try {
        line = in.readLine();
      } catch (SocketTimeoutException e) {
        if (pingSent) {
          throw e;
        }
        pingSent = true;
        send(opened, "PING silence");
        continue;
      }
      if (line == null) {
        return;
      }
      pingSent = false;
      if (line.startsWith("PING ")) {
        send(opened, "PONG " + line.substring("PING ".length()));
      } else if (line.contains(" 376 ")) {
        send(opened, "JOIN " + room);
        socket = Optional.of(opened);
      } else if (line.contains(" PRIVMSG ")) {
        shown.add(line);
      }
    }
  }

  private static synchronized void send(Socket to, String... lines) throws IOException {
    to.getOutputStream().write((String.join("\r\n", lines) + "\r\n").getBytes(UTF_8));
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public String program() {
    return "plain IRC";
  }

  /// Sends a line and shows it immediately, as IRC clients do. Drops the line if there is no
  /// connection.
  @Override
  public void write(String text) throws IOException {
    Optional<Socket> now = socket;
    if (now.isPresent()) {
      shown.add(text);
      try {
        send(now.get(), "PRIVMSG " + room + " :" + text);
      } catch (IOException e) {
        // The reading thread notices the failure and reconnects.
      }
    }
  }

  @Override
  public String shown() {
    return String.join("\n", shown);
  }

  @Override
  public Optional<String> server() {
    return socket.map(
        _ -> config.servers().get(serverIndex % config.servers().size()).id().toString());
  }

  @Override
  public void close() {
    isClosed = true;
    thread.interrupt();
    socket.ifPresent(open -> {
      try {
        open.close();
      } catch (IOException e) {
        // The socket is already closed.
      }
    });
  }
}
