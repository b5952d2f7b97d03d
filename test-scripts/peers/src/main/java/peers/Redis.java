package peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;

/// Redis with a primary, two replicas and `appendfsync always`. Each message is a SET followed by
/// `WAIT 2`. WAIT blocks its connection, so each outstanding write has a connection of its own.
final class Redis extends Cluster {
  private static final int PORT = 30190;
  private static final int RESPONSE_BYTES_MAX = 512;
  private static final String WAIT = "*3\r\n$4\r\nWAIT\r\n$1\r\n2\r\n$4\r\n5000\r\n";

  @Override
  List<String> command(int server, Path directory) throws IOException {
    String settings =
        """
        bind %s
        port %d
        dir n%d
        save ""
        appendonly yes
        appendfsync always
        repl-diskless-sync-delay 0
        replicaof %s
        """
            .formatted(HOST, PORT + server, server, server == 0 ? "no one" : HOST + " " + PORT);
    Path file = Files.createDirectory(directory.resolve("n" + server)).resolve("redis.conf");
    return List.of("redis-server", Files.writeString(file, settings).toString());
  }

  @Override
  List<Writer> connect() throws Exception {
    try (Client client = new Client()) {
      client.write(0, "ready?").get();
    }
    return List.of(new Client());
  }

  /// A pool of connections to the primary. One thread reads from all of them.
  private static final class Client implements Writer {
    private final Selector selector = Selector.open();
    private final Deque<Connection> idle = new ConcurrentLinkedDeque<>();

    private final class Connection {
      private final SocketChannel channel = SocketChannel.open(new InetSocketAddress(HOST, PORT));
      private final ByteBuffer input = ByteBuffer.allocate(RESPONSE_BYTES_MAX);
      private volatile CompletableFuture<Void> result;

      Connection() throws IOException {
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
        channel.register(selector, SelectionKey.OP_READ, this);
        selector.wakeup();
      }

      void onReadable(SelectionKey key) {
        CompletableFuture<Void> waiting = result;
        try {
          require(channel.read(input) >= 0, "the primary closed the connection");
          String responses = new String(input.array(), 0, input.position(), UTF_8);
          if (responses.endsWith("\n") && responses.indexOf('\n') < responses.length() - 1) {
            require(responses.equals("+OK\r\n:2\r\n"), responses);
            input.clear();
            idle.push(this);
            waiting.complete(null);
          }
        } catch (IOException | IllegalStateException e) {
          key.cancel();
          waiting.completeExceptionally(e);
        }
      }
    }

    Client() throws IOException {
      Thread.ofPlatform().daemon().name("redis-reader").start(this::read);
    }

    @Override
    public CompletableFuture<?> write(long id, String value) throws IOException {
      Connection connection = idle.poll();
      if (connection == null) {
        connection = new Connection();
      }
      CompletableFuture<Void> result = new CompletableFuture<>();
      connection.result = result;
      String commands = "*3\r\n$3\r\nSET\r\n" + bulk("chat:" + id) + bulk(value) + WAIT;
      ByteBuffer output = ByteBuffer.wrap(commands.getBytes(UTF_8));
      while (output.hasRemaining()) {
        connection.channel.write(output);
      }
      return result;
    }

    private static String bulk(String text) {
      return "$" + text.length() + "\r\n" + text + "\r\n";
    }

    private void read() {
      try {
        while (true) {
          selector.select(key -> ((Connection) key.attachment()).onReadable(key));
        }
      } catch (IOException | ClosedSelectorException _) {
        // The client is closed. Otherwise the load times out.
      }
    }

    @Override
    public void close() throws IOException {
      for (SelectionKey key : List.copyOf(selector.keys())) {
        key.channel().close();
      }
      selector.close();
    }
  }
}
