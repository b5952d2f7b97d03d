package holdfast.operate;

import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.util.Directories;
import holdfast.wire.FrameException;
import holdfast.wire.Json;
import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import jdk.net.ExtendedSocketOptions;

/// The Unix domain socket of a supervisor, `supervisor-PID.sock` in `data.dir`. A connection
/// carries one request and its response, in JSON. A supervisor outlives upgrades, so a new field
/// must be optional.
public final class SupervisorSocket implements Closeable {
  private static final int MESSAGE_BYTES_MAX = 4 << 20;

  /// The longest path that fits into a socket address, on Linux and on macOS.
  private static final int PATH_BYTES_MAX = 100;

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

  /// Longer than it takes to kill a server that does not shut down.
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(40);

  public enum Verb {
    STATUS,
    /// Keeps the supervisor from exiting while the sender runs.
    HOLD,
    /// Starts or restarts a server. Includes `HOLD`.
    START,
    /// Stops servers until the next `START`.
    STOP,
    /// The sender is a server that has received SIGTERM. It does not wait for the response.
    EXITING
  }

  /// What a command asks of the supervisor.
  ///
  /// @param pid the sender
  /// @param ids the servers to stop, or empty for all
  public record Request(Verb verb, long pid, List<ServerId> ids, Optional<Start> start) {}

  public record Start(Member member, Launch launch) {}

  /// The result of a [Request].
  ///
  /// @param lines what the sender should print
  /// @param isGraceful false if a server had to be killed
  public record Response(
      List<Row> servers, List<String> lines, boolean isGraceful, Optional<String> error) {}

  /// A server that belongs to the supervisor.
  ///
  /// @param isActive whether it runs, or is about to be restarted
  /// @param requested the process of the last `START`
  public record Row(ServerId id, boolean isActive, Optional<Run> requested) {}

  public record Run(long pid, long logStart, Optional<Integer> exitStatus) {}

  /// Executes a request.
  public interface Handler {
    Response handle(Request request) throws InterruptedException;
  }

  private interface AddressUser {
    void accept(UnixDomainSocketAddress address) throws IOException;
  }

  private final Path path;
  private final Selector selector = Selector.open();
  private ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
  private Optional<PosixFileAttributes> bound = Optional.empty();

  public SupervisorSocket(Path dataDir) throws IOException {
    path = dataDir.resolve("supervisor-" + ProcessHandle.current().pid() + ".sock");
  }

  /// Creates the socket, or creates it again after `data.dir` has been deleted or replaced. Does
  /// not create that directory, because an operator may be about to move the data back.
  public void listen() throws IOException {
    if (bound.isPresent() && Files.exists(path) && bound.get().fileKey().equals(stat().fileKey())) {
      return;
    }
    bound = Optional.empty();
    listener.close();
    if (Files.isDirectory(path.getParent())) {
      Files.deleteIfExists(path);
      listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
      withAddress(path, listener::bind);
      Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-------"));
      listener.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
      bound = Optional.of(stat());
    }
  }

  private PosixFileAttributes stat() throws IOException {
    return Files.readAttributes(path, PosixFileAttributes.class);
  }

  /// Waits up to `timeout` for a request, and then executes all that have arrived.
  public void serve(Duration timeout, Handler handler) throws IOException, InterruptedException {
    selector.select(_ -> {}, timeout.toMillis());
    while (bound.isPresent()) {
      try (SocketChannel channel = listener.accept()) {
        if (channel == null) {
          return;
        }
        UserPrincipal user = channel.getOption(ExtendedSocketOptions.SO_PEERCRED).user();
        if (!user.equals(bound.get().owner()) && !user.getName().equals("root")) {
          throw new IOException("rejected a request of user " + user.getName());
        }
        CompletableFuture<Void> timer = closeAfter(channel, REQUEST_TIMEOUT);
        Request request = read(channel, Request.class);
        timer.cancel(false);
        Response response = handler.handle(request);
        if (request.verb() != Verb.EXITING) {
          Channels.newOutputStream(channel).write(Json.write(response));
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    try (selector;
        ServerSocketChannel _ = listener) {
      if (bound.isPresent()) {
        Files.deleteIfExists(path);
      }
    }
  }

  /// Returns the sockets in `dataDir`. There are several if each supervisor runs other servers.
  static List<Path> list(Path dataDir) throws IOException {
    return (Files.isDirectory(dataDir) ? Directories.list(dataDir) : List.<Path>of())
        .stream()
            .filter(file -> file.getFileName().toString().matches("supervisor-\\d+\\.sock"))
            .filter(file -> !Files.isSymbolicLink(file))
            .toList();
  }

  /// Sends a request. Returns empty for `EXITING`, and if the supervisor had been killed.
  ///
  /// @throws SocketTimeoutException if the supervisor is suspended or busy. It executes the request
  ///   when it continues, and before it restarts any server
  static Optional<Response> ask(Path socket, Request request) throws IOException {
    boolean isNotice = request.verb() == Verb.EXITING;
    try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      var _ = closeAfter(channel, isNotice ? REQUEST_TIMEOUT : RESPONSE_TIMEOUT);
      withAddress(socket, channel::connect);
      Channels.newOutputStream(channel).write(Json.write(request));
      channel.shutdownOutput();
      return isNotice ? Optional.empty() : Optional.of(read(channel, Response.class));
    } catch (ConnectException e) {
      Files.deleteIfExists(socket);
      return Optional.empty();
    } catch (ClosedChannelException e) {
      throw new SocketTimeoutException(
          "the supervisor at %s does not respond; if it is suspended, resume it".formatted(socket));
    } catch (IOException e) {
      throw new IOException(describe(socket, e), e);
    }
  }

  private static String describe(Path socket, IOException failure) throws IOException {
    if (!Files.exists(socket, LinkOption.NOFOLLOW_LINKS)) {
      return "the supervisor has exited";
    }
    // Only its owner and root can write to the socket.
    String why =
        Files.isWritable(socket)
            ? "which may be from another release; restart it"
            : "which accepts only user %s and root".formatted(Files.getOwner(socket).getName());
    return "cannot ask the supervisor at %s, %s: %s".formatted(socket, why, failure.getMessage());
  }

  private static <T> T read(SocketChannel channel, Class<T> type) throws IOException {
    try {
      return Json.read(type, Channels.newInputStream(channel).readNBytes(MESSAGE_BYTES_MAX));
    } catch (FrameException e) {
      throw new IOException("invalid message: " + e.getMessage(), e);
    }
  }

  /// Closes `channel` unless the result is cancelled in time. These sockets have no timeouts.
  private static CompletableFuture<Void> closeAfter(SocketChannel channel, Duration timeout) {
    return CompletableFuture.runAsync(
        () -> {
          try {
            channel.close();
          } catch (IOException e) {
            // It counts as closed anyway.
          }
        },
        CompletableFuture.delayedExecutor(timeout.toMillis(), TimeUnit.MILLISECONDS));
  }

  /// Reaches a socket whose path is too long through a temporary link to its directory.
  private static void withAddress(Path socket, AddressUser user) throws IOException {
    if (socket.toString().getBytes(StandardCharsets.UTF_8).length <= PATH_BYTES_MAX) {
      user.accept(UnixDomainSocketAddress.of(socket));
      return;
    }
    Path link = Path.of("/tmp", "holdfast-" + UUID.randomUUID());
    Files.createSymbolicLink(link, socket.toAbsolutePath().getParent());
    try {
      user.accept(UnixDomainSocketAddress.of(link.resolve(socket.getFileName())));
    } finally {
      Files.delete(link);
    }
  }
}
