package holdfast.client;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.transport.tls.SecuredSocket;
import holdfast.transport.tls.ServerTrust;
import holdfast.wire.ClientCodec;
import holdfast.wire.FrameException;
import holdfast.wire.ServerFrame;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// A blocking client for one specific server, without failover. It is meant for requests that
/// concern that server, such as STATUS, and for raw lines. Not thread-safe.
public final class DirectClient implements Closeable {
  /// Maximum length of a received line in bytes.
  public static final int LINE_BYTES_MAX = 1 << 20;

  private static final int BUFFER_BYTES = 16 << 10;

  /// The interval between PINGs while a response is pending. It is shorter than any server's idle
  /// timeout.
  private static final Duration PING_INTERVAL = Duration.ofMillis(500);

  private final HostPort address;
  private final ServerTrust trust;
  private final Duration timeout;

  /// The connection to the server. It is replaced with an encrypted one, at most once, if the
  /// server rejects plain text.
  private volatile SecuredSocket connection;

  /// A copy of everything sent before the server's first line arrived. If that line demands TLS,
  /// these bytes are sent again on the encrypted connection.
  private final ByteArrayOutputStream sentBeforeFirstLine = new ByteArrayOutputStream();

  private boolean hasReceivedLine;
  private long lastId;

  /// Holds the received bytes that have not been returned yet, in the range [from, to).
  private final byte[] buffer = new byte[BUFFER_BYTES];

  private int from;
  private int to;

  /// Start of a line whose end has not been received.
  private final ByteArrayOutputStream partial = new ByteArrayOutputStream();

  private DirectClient(HostPort address, ServerTrust trust, Duration timeout) throws IOException {
    this.address = address;

    this.trust = trust;
    this.timeout = timeout;
    connection = connect(address, trust, timeout);
  }

  /// Connects within `timeout`. The key of a server on another machine is trusted on first use.
  public static DirectClient open(String host, int port, Duration timeout) throws IOException {
    return open(
        host, port, ServerTrust.ofUser(List.of(new HostPort(host, port).toString())), timeout);
  }

  /// Connects within `timeout`. The TLS handshake may take the same time again.
  public static DirectClient open(String host, int port, ServerTrust trust, Duration timeout)
      throws IOException {
    return new DirectClient(new HostPort(host, port), trust, timeout);
  }

  /// Opens a socket, encrypted if `trust` requires it.
  static SecuredSocket connect(HostPort address, ServerTrust trust, Duration timeout)
      throws IOException {
    Socket socket = new Socket();
    try {
      socket.setTcpNoDelay(true);
      socket.connect(
          new InetSocketAddress(address.host(), address.port()),
          Math.toIntExact(timeout.toMillis()));
      return trust.secure(socket, address.toString(), timeout);
    } catch (IOException | RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  /// Sends a request and waits for its response. Events are ignored.
  ///
  /// @throws ChatException.Rejected if the server rejects the request
  /// @throws IOException if the connection fails, or no response arrives within `responseTimeout`
  public <T extends OkPayload> T ask(
      ClientRequest request, Class<T> responseType, Duration responseTimeout) throws IOException {
    try {
      return ClientCodec.payload(responseType, askJson(request, responseTimeout));
    } catch (FrameException e) {
      throw invalid(e);
    }
  }

  /// Sends a request, and retries it for up to `responseTimeout` while the server rejects it
  /// temporarily.
  public <T extends OkPayload> T askWithRetries(
      ClientRequest request, Class<T> responseType, Duration responseTimeout)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + responseTimeout.toNanos();
    while (true) {
      try {
        return ask(request, responseType, responseTimeout);
      } catch (ChatException.Rejected e) {
        if (!e.code().retry() || System.nanoTime() - deadline >= 0) {
          throw e;
        }
        Thread.sleep(e.retryAfter().plus(ClientTimeouts.STANDARD.backoff().min()));
      }
    }
  }

  /// Sends a request, and returns the raw JSON payload of its response.
  public byte[] askJson(ClientRequest request, Duration responseTimeout) throws IOException {
    Optional<String> id = Optional.of(Long.toString(++lastId));
    send(ClientCodec.request(id, request));
    long deadline = System.nanoTime() + responseTimeout.toNanos();
    while (true) {
      long left = deadline - System.nanoTime();
      try {
        ServerFrame frame =
            parse(receive(Duration.ofNanos(Math.min(left, PING_INTERVAL.toNanos()))));
        if (frame instanceof ServerFrame.Ok ok && ok.id().equals(id)) {
          return ok.payload();
        }
        // A server that has too many connections sends BUSY without an id, and closes this one.
        if (frame instanceof ServerFrame.Error error
            && error.id().isEmpty()
            && error.code().equals(Optional.of(ErrorCode.BUSY))) {
          throw new ChatException.Rejected(error, true);
        }
        if (frame instanceof ServerFrame.Error error && error.id().equals(id)) {
          throw new ChatException.Rejected(
              error, error.code().equals(Optional.of(ErrorCode.TIMEOUT)));
        }
      } catch (SocketTimeoutException e) {
        if (left <= PING_INTERVAL.toNanos()) {
          throw new SocketTimeoutException(
              "the server sent no response within " + responseTimeout.toSeconds() + " s");
        }
        send(ClientCodec.request(Optional.empty(), new ClientRequest.Ping(RequestHeader.PLAIN)));
      }
    }
  }

  /// Parses a line from `receive`.
  public static ServerFrame parse(byte[] line) throws IOException {
    try {
      return ClientCodec.parseServer(line);
    } catch (FrameException e) {
      throw invalid(e);
    }
  }

  private static IOException invalid(FrameException e) {
    return new IOException("the server sent an invalid frame: " + e.getMessage(), e);
  }

  /// Sends a frame, which must end with a newline.
  public void send(byte[] frame) throws IOException {
    if (!hasReceivedLine) {
      sentBeforeFirstLine.writeBytes(frame);
    }
    connection.out().write(frame);
    connection.out().flush();
  }

  /// Receives the next line, without its newline.
  ///
  /// @throws SocketTimeoutException if no complete line arrives within `timeout`; the received part
  ///   is kept
  /// @throws EOFException if the server closed the connection
  public byte[] receive(Duration timeout) throws IOException {
    long deadline = System.nanoTime() + timeout.toNanos();
    // Buffered lines are returned even if `timeout` is zero.
    while (!takeLine()) {
      long left = Duration.ofNanos(deadline - System.nanoTime()).toMillis();
      if (left <= 0) {
        throw new SocketTimeoutException(
            "the server sent no complete frame within " + timeout.toMillis() + " ms");
      }
      connection.socket().setSoTimeout(Math.toIntExact(left));
      int count = connection.in().read(buffer);
      if (count < 0) {
        throw new EOFException("the server closed the connection");
      }
      from = 0;
      to = count;
    }
    byte[] line = partial.toByteArray();
    partial.reset();
    if (!hasReceivedLine) {
      hasReceivedLine = true;
      if (rejectsPlain(line) && trust.encryptFromNowOn(address.toString())) {
        encrypt();
        return receive(timeout);
      }
      sentBeforeFirstLine.reset();
    }
    return line;
  }

  /// Returns whether received bytes are buffered: a line, or the start of one.
  public boolean hasMore() {
    return from < to;
  }

  private static boolean rejectsPlain(byte[] line) {
    try {
      return ClientCodec.parseServer(line) instanceof ServerFrame.Error error
          && error.code().equals(Optional.of(ErrorCode.TLS_REQUIRED));
    } catch (FrameException e) {
      return false;
    }
  }

  /// Reconnects with TLS. This is needed if a local address is forwarded to a remote server, as a
  /// container's published port is.
  private void encrypt() throws IOException {
    connection.close();
    connection = connect(address, trust, timeout);
    from = to;
    connection.out().write(sentBeforeFirstLine.toByteArray());
    connection.out().flush();
    sentBeforeFirstLine.reset();
  }

  /// Moves buffered bytes up to the next newline to `partial`. Returns true if there was a newline.
  private boolean takeLine() throws IOException {
    int end = from;
    while (end < to && buffer[end] != '\n') {
      end++;
    }
    if (partial.size() + end - from > LINE_BYTES_MAX) {
      throw new IOException("the server sent a frame longer than " + LINE_BYTES_MAX + " bytes");
    }
    partial.write(buffer, from, end - from);
    boolean complete = end < to;
    from = complete ? end + 1 : to;
    return complete;
  }

  @Override
  public void close() throws IOException {
    connection.close();
  }
}
