package holdfast.transport;

import holdfast.transport.tls.SecuredSocket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Opens one TCP connection by making overlapping attempts, as in RFC 8305, and keeps the first
/// that succeeds. TCP retransmits a lost SYN only after a second, so a single attempt would be slow
/// to notice the end of an outage. Each attempt runs on its own platform thread. Attempts end at
/// their timeout, so only a bounded number of these threads exist at once.
final class ConnectRace {
  /// The interval between the starts of two attempts.
  private static final Duration INTERVAL = Duration.ofMillis(100);

  private record Result(Socket socket, Optional<IOException> failure) {}

  private ConnectRace() {}

  /// Returns the first socket that connects to `target`.
  ///
  /// @param timeout the timeout of each attempt
  /// @param isWanted whether to start another attempt
  /// @throws IOException as soon as an attempt fails for a reason other than a timeout, or when all
  ///   attempts have timed out
  static Socket connect(InetSocketAddress target, Duration timeout, BooleanSupplier isWanted)
      throws IOException, InterruptedException {
    BlockingQueue<Result> results = new LinkedBlockingQueue<>();
    Set<Socket> pending = new HashSet<>();
    try {
      pending.add(start(target, timeout, results));
      long nextNanos = System.nanoTime() + INTERVAL.toNanos();
      while (true) {
        Result result = results.poll(nextNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        if (result == null) {
          nextNanos = System.nanoTime() + INTERVAL.toNanos();
          if (isWanted.getAsBoolean()) {
            pending.add(start(target, timeout, results));
          }
          continue;
        }
        pending.remove(result.socket());
        if (result.failure().isEmpty()) {
          return result.socket();
        }
        SecuredSocket.close(result.socket());
        if (pending.isEmpty() || !(result.failure().get() instanceof SocketTimeoutException)) {
          throw result.failure().get();
        }
      }
    } finally {
      pending.forEach(SecuredSocket::close);
    }
  }

  private static Socket start(
      InetSocketAddress target, Duration timeout, BlockingQueue<Result> results) {
    Socket socket = new Socket(Proxy.NO_PROXY);
    Thread.ofPlatform()
        .name("peer-connect")
        .daemon()
        .start(() -> {
          try {
            socket.connect(target, Math.toIntExact(timeout.toMillis()));
            results.add(new Result(socket, Optional.empty()));
          } catch (IOException e) {
            results.add(new Result(socket, Optional.of(e)));
          }
        });
    return socket;
  }
}
