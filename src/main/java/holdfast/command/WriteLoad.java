package holdfast.command;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ChatException;
import holdfast.client.DirectClient;
import holdfast.replication.log.Member;
import holdfast.wire.ClientCodec;
import holdfast.wire.ServerFrame;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Messages with a fixed number outstanding, through all servers: each reply lets the next message
/// go. Their receiver is offline, so that nothing is pushed to others.
///
/// It sends prepared lines and parses almost none, because it shares the processor with the servers
/// that it measures. It needs no failover: a server that is gone spoils the figure.
final class WriteLoad {
  private static final int CONNECTIONS_PER_SERVER = 4;
  private static final Duration CONNECT_MAX = Duration.ofSeconds(5);

  /// Servers answer within 5 s.
  private static final Duration REPLY_MAX = Duration.ofSeconds(30);

  /// Pause after a refused message, unless the server asks for more.
  private static final Duration BACKOFF = Duration.ofMillis(20);

  /// How long a refused registration or login is repeated.
  private static final Duration SIGN_IN_MAX = Duration.ofMinutes(1);

  /// Constant, so that repeated runs reuse one set of accounts.
  private static final String PASSWORD = "measure twice, cut once";

  private static final String RECEIVER = "bench-receiver";

  /// With its other columns, a stored message has about 150 bytes.
  private static final String TEXT =
      "the night train was late again so we walked along the harbour and talked about the boats that never leave them all";

  // Nearly all lines begin so.
  private static final byte[] OK = "{\"type\":\"OK\"".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] MESSAGE = "{\"type\":\"MESSAGE\"".getBytes(StandardCharsets.US_ASCII);

  /// In the place of a message's number.
  private static final String NUMBER = "NUMBER";

  /// Makes the request_ids differ from those of earlier runs.
  private final String run = Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);

  private final long countFromNanos;
  private final long endNanos;

  private WriteLoad(Duration warmUp, Duration measured) {
    countFromNanos = System.nanoTime() + warmUp.toNanos();
    endNanos = countFromNanos + measured.toNanos();
  }

  /// Writes for `warmUp` and `measured`. Returns the messages per second that were acknowledged
  /// after the warm-up.
  ///
  /// @param outstanding unanswered messages at any time
  /// @throws IOException if a server refuses for good, or is gone
  static double run(List<Member> servers, int outstanding, Duration warmUp, Duration measured)
      throws IOException, InterruptedException {
    int connections = Math.min(outstanding, servers.size() * CONNECTIONS_PER_SERVER);
    List<DirectClient> sockets = new ArrayList<>();
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (int i = 0; i < connections; i++) {
        Member server = servers.get(i % servers.size());
        sockets.add(DirectClient.open(server.host(), server.clientPort(), CONNECT_MAX));
        signIn(sockets.get(i), "bench-sender-" + i);
      }
      register(sockets.getFirst(), RECEIVER);
      WriteLoad load = new WriteLoad(warmUp, measured);
      List<Future<Long>> counts = new ArrayList<>();
      for (int i = 0; i < connections; i++) {
        int number = i;
        int share = outstanding / connections + (i < outstanding % connections ? 1 : 0);
        counts.add(threads.submit(() -> load.write(sockets.get(number), number, share)));
      }
      long done = 0;
      for (Future<Long> count : counts) {
        done += count.get();
      }
      return done * 1e9 / measured.toNanos();
    } catch (ExecutionException e) {
      throw new IOException(e.getCause().getMessage(), e);
    } finally {
      for (DirectClient socket : sockets) {
        socket.close();
      }
    }
  }

  private static void signIn(DirectClient socket, String name)
      throws IOException, InterruptedException {
    register(socket, name);
    socket.askWithRetries(
        ClientRequest.Login.byPassword(RequestHeader.PLAIN, name, PASSWORD),
        OkPayload.LoggedIn.class,
        SIGN_IN_MAX);
  }

  private static void register(DirectClient socket, String name)
      throws IOException, InterruptedException {
    RequestHeader header = RequestHeader.of("register-" + name);
    try {
      socket.askWithRetries(
          new ClientRequest.Register(header, name, PASSWORD, Optional.empty()),
          OkPayload.Registered.class,
          SIGN_IN_MAX);
    } catch (ChatException.Rejected e) {
      // An earlier run may have taken the name.
      if (e.code() != ErrorCode.USERNAME_TAKEN) {
        throw e;
      }
    }
  }

  /// What a server's line means for its sender.
  private enum Line {
    OK,
    /// Refused for now. The pause that the server wants is over.
    REFUSED,
    EVENT
  }

  private static Line receive(DirectClient socket) throws IOException, InterruptedException {
    byte[] line = socket.receive(REPLY_MAX);
    if (begins(line, OK)) {
      return Line.OK;
    }
    if (begins(line, MESSAGE)) {
      return Line.EVENT;
    }
    return switch (DirectClient.parse(line)) {
      case ServerFrame.Ok _ -> Line.OK;
      case ServerFrame.Error error -> {
        if (!error.retry()) {
          throw new IOException("a server refused: " + error.name() + ": " + error.message());
        }
        Thread.sleep(error.retryDelay(BACKOFF));
        yield Line.REFUSED;
      }
      case ServerFrame.Pushed _, ServerFrame.Unknown _ -> Line.EVENT;
    };
  }

  private static boolean begins(byte[] line, byte[] with) {
    return line.length > with.length && Arrays.equals(line, 0, with.length, with, 0, with.length);
  }

  /// Writes on one connection until the end. Returns how many messages were acknowledged after the
  /// warm-up.
  private long write(DirectClient socket, int sender, int outstanding)
      throws IOException, InterruptedException {
    RequestHeader header = RequestHeader.of(run + "-" + sender + "-" + NUMBER);
    ClientRequest message = new ClientRequest.Send(header, "@" + RECEIVER, TEXT, Optional.empty());
    String template =
        new String(ClientCodec.request(Optional.of("1"), message), StandardCharsets.US_ASCII);
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    long sent = 0;
    for (int i = 0; i < outstanding; i++) {
      frames.writeBytes(frame(template, sent++));
    }
    long done = 0;
    while (System.nanoTime() - endNanos < 0) {
      if (frames.size() > 0) {
        socket.send(frames.toByteArray());
        frames.reset();
      }
      // Replies that came together let their successors go together.
      do {
        Line line = receive(socket);
        if (line != Line.EVENT) {
          frames.writeBytes(frame(template, sent++));
        }
        if (line == Line.OK && System.nanoTime() - countFromNanos >= 0) {
          done++;
        }
      } while (socket.hasMore());
    }
    return done;
  }

  private static byte[] frame(String template, long number) {
    return template.replace(NUMBER, Long.toString(number)).getBytes(StandardCharsets.US_ASCII);
  }
}
