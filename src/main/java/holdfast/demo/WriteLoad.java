package holdfast.demo;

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

/// A closed-loop load generator. It keeps a fixed number of messages in flight across all servers,
/// by sending a new message for each response. The recipient is offline, so nothing is pushed to
/// other clients.
///
/// The generator shares the CPU with the servers that it measures, so it saves CPU time by sending
/// prebuilt lines and parsing very few responses. It does not fail over, because a server failure
/// invalidates the measurement anyway.
public final class WriteLoad {
  private static final int CONNECTIONS_PER_SERVER = 4;
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

  /// How long to wait for a response. This is well above a server's default timeout of 5 s.
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);

  /// Back-off after a rejected message, unless the server asks for a longer one.
  private static final Duration BACKOFF = Duration.ofMillis(20);

  /// How long a rejected registration or login is retried.
  private static final Duration SIGN_IN_TIMEOUT = Duration.ofMinutes(1);

  /// The password of all benchmark accounts. It is fixed, so that later runs can reuse the
  /// accounts.
  private static final String PASSWORD = "measure twice, cut once";

  private static final String RECEIVER = "bench-receiver";

  /// The text of every message. Its length makes a stored message, with all its other columns, take
  /// about 150 bytes.
  private static final String TEXT =
      "the night train was late again so we walked along the harbour and talked about the boats that never leave them all";

  // Nearly all received lines start with one of these two prefixes, and then need not be parsed.
  private static final byte[] OK = "{\"type\":\"OK\"".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] MESSAGE = "{\"type\":\"MESSAGE\"".getBytes(StandardCharsets.US_ASCII);

  /// Placeholder for the message number in the request template.
  private static final String NUMBER = "NUMBER";

  /// Makes request IDs differ from those of earlier runs.
  private final String run = Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);

  private final long countFromNanos;
  private final long endNanos;

  private WriteLoad(Duration warmUp, Duration measured) {
    countFromNanos = System.nanoTime() + warmUp.toNanos();
    endNanos = countFromNanos + measured.toNanos();
  }

  /// Writes for `warmUp` and then for `measured`. Returns the number of messages acknowledged per
  /// second after the warm-up.
  ///
  /// @param outstanding the number of messages in flight
  /// @throws IOException if a server rejects a message permanently, or disconnects
  public static double run(
      List<Member> servers, int outstanding, Duration warmUp, Duration measured)
      throws IOException, InterruptedException {
    int connections = Math.min(outstanding, servers.size() * CONNECTIONS_PER_SERVER);
    List<DirectClient> sockets = new ArrayList<>();
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (int i = 0; i < connections; i++) {
        Member server = servers.get(i % servers.size());
        sockets.add(DirectClient.open(server.host(), server.clientPort(), CONNECT_TIMEOUT));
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
        SIGN_IN_TIMEOUT);
  }

  private static void register(DirectClient socket, String name)
      throws IOException, InterruptedException {
    RequestHeader header = RequestHeader.of("register-" + name);
    try {
      socket.askWithRetries(
          new ClientRequest.Register(header, name, PASSWORD, Optional.empty()),
          OkPayload.Registered.class,
          SIGN_IN_TIMEOUT);
    } catch (ChatException.Rejected e) {
      // An earlier run may have taken the name.
      if (e.code() != ErrorCode.USERNAME_TAKEN) {
        throw e;
      }
    }
  }

  /// The kinds of lines that a sender receives.
  private enum Line {
    OK,
    /// The message was rejected temporarily. `receive` has already slept for the back-off.
    REJECTED,
    EVENT
  }

  private static Line receive(DirectClient socket) throws IOException, InterruptedException {
    byte[] line = socket.receive(RESPONSE_TIMEOUT);
    if (startsWith(line, OK)) {
      return Line.OK;
    }
    if (startsWith(line, MESSAGE)) {
      return Line.EVENT;
    }
    return switch (DirectClient.parse(line)) {
      case ServerFrame.Ok _ -> Line.OK;
      case ServerFrame.Error error -> {
        if (!error.retry()) {
          throw new IOException(
              "a server rejected a message: " + error.name() + ": " + error.message());
        }
        Thread.sleep(error.retryDelay(BACKOFF));
        yield Line.REJECTED;
      }
      case ServerFrame.Pushed _, ServerFrame.Unknown _ -> Line.EVENT;
    };
  }

  private static boolean startsWith(byte[] line, byte[] with) {
    return line.length > with.length && Arrays.equals(line, 0, with.length, with, 0, with.length);
  }

  /// Sends messages on one connection until `endNanos`. Returns how many of them were acknowledged
  /// after the warm-up.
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
      // Read all responses that have already arrived, so that the next messages go out in one
      // write.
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
