package holdfast.transport.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ErrorCode;
import holdfast.api.service.ClientChannel;
import holdfast.client.DirectClient;
import holdfast.transport.LineHandler;
import holdfast.transport.LineServer;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.wire.ClientCodec;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests an echo server on a port that accepts both TLS and plain text, with clients that do or do
/// not trust it.
final class TlsPortTest {
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final KeySalt SALT = KeySalt.ofCluster("0123456789abcdef0123456789abcdef");
  private static final ClusterAuthority AUTHORITY = authority("a secret of this test", SALT);

  private static final byte[] REJECTION =
      ClientCodec.error(Optional.empty(), ErrorCode.TLS_REQUIRED, "encrypt!", OptionalLong.empty());

  @TempDir private Path directory;
  private final ConnectionBudget budget = new ConnectionBudget(30_000_000, 30_000_000);
  private final List<LineServer> servers = new CopyOnWriteArrayList<>();
  private ServerSocket listener;
  private ServerCertificates certificates = certificates(AUTHORITY, Instant.now());

  private static ClusterAuthority authority(String secret, KeySalt salt) {
    return ClusterAuthority.of("test", salt, (secret + salt.text()).getBytes(UTF_8));
  }

  @BeforeEach
  void open() throws IOException {
    listener = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
  }

  @AfterEach
  void close() throws IOException {
    servers.forEach(LineServer::close);
    listener.close();
  }

  private static ServerCertificates certificates(ClusterAuthority authority, Instant now) {
    return new ServerCertificates(
        authority, "1", List.of("localhost", "127.0.0.1"), Optional.empty(), now);
  }

  private void show(ClusterAuthority authority) {
    certificates = certificates(authority, Instant.now());
  }

  @Tag("slow")
  @Test
  void aRecordLongerThanTlsAllowsEndsTheConnection() throws IOException {
    try (Socket socket = connect(false)) {
      socket.getOutputStream().write(HexFormat.of().parseHex("1603014e2001"));
      await().until(() -> hasEnded(socket));
    }
    await().until(() -> budget.used() == 0);
  }

  private static boolean hasEnded(Socket socket) {
    try {
      return socket.getInputStream().read() < 0;
    } catch (IOException e) {
      return true;
    }
  }

  /// An `SSLSocket` allocates its buffers when a record is announced, and never shrinks them.
  @Test
  void theBuffersForAnAnnouncedRecordAreCounted() throws IOException {
    try (SecuredSocket socket = encrypted(ServerTrust.of(AUTHORITY.fingerprint()))) {
      send(socket.out(), "hello\n");
      assertEquals("hello\n", receive(socket.in(), 6));
      long before = budget.used();
      socket.socket().getOutputStream().write(HexFormat.of().parseHex("1703034000"));
      await().until(() -> budget.used() >= before + 28_000);
    }
  }

  @Test
  void aFewKeyUpdatesAreAcceptedButAFloodEndsTheConnection() throws IOException {
    try (SecuredSocket socket = encrypted(ServerTrust.of(AUTHORITY.fingerprint()))) {
      int updates = 0;
      try {
        for (; updates < 100; updates++) {
          // In TLS 1.3, a further handshake is a key update.
          socket.tls().orElseThrow().startHandshake();
          send(socket.out(), "hello\n");
          if (!receive(socket.in(), 6).equals("hello\n")) {
            break;
          }
        }
      } catch (IOException _) {
        // The server has closed the connection.
      }
      assertTrue(updates >= 10 && updates < 20, updates + " key updates were accepted");
    }
  }

  @Test
  void longClientHelloIsRejected() throws Exception {
    try (SSLSocket socket = TlsSettings.client(connect(false), new ChainCheck(_ -> {}))) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(
          Collections.nCopies(1_000, "holdfast").toArray(String[]::new));
      socket.setSSLParameters(parameters);
      assertThrows(IOException.class, socket::startHandshake);
    }
  }

  @Test
  void largeRecordWithoutDataDelaysOnlyTheLargeRecordsOfTheSameUser() throws IOException {
    LargeRecordLocks locks = new LargeRecordLocks();
    int large = LargeRecordLocks.SMALL_RECORD_BYTES + 1;
    // With a closed socket, a listener throws instead of waiting.
    Socket closed = new Socket();
    closed.close();
    ConnectionBudget.Reservation signedIn = budget.open("a");
    signedIn.markAuthenticated(1);
    locks.listener(closed, budget.open("a")).beforeDecryption(large);

    LimitedRecords.Listener unauthenticated = locks.listener(closed, budget.open("b"));
    unauthenticated.beforeDecryption(large - 1);
    unauthenticated.onApplicationData();
    assertThrows(IOException.class, () -> unauthenticated.beforeDecryption(large));
    LimitedRecords.Listener user = locks.listener(closed, signedIn);
    user.beforeDecryption(large);
    user.onApplicationData();
    user.beforeDecryption(large);
  }

  private static final class Echo implements LineHandler {
    private final ClientChannel line;

    Echo(ClientChannel line) {
      this.line = line;
    }

    @Override
    public void onLine(byte[] bytes) {
      line.send((new String(bytes, UTF_8) + "\n").getBytes(UTF_8));
      line.flush();
    }

    @Override
    public void onPlainRejected() {
      line.closeAfterFlush(REJECTION, LONG);
    }

    @Override
    public void onTooLarge() {
      line.close();
    }

    @Override
    public void onEnd() {
      line.closeAfterFlush("bye\n".getBytes(UTF_8), LONG);
    }

    @Override
    public void onClosed(String why) {}
  }

  /// @param plainAllowed whether the connection is treated as local
  private Socket connect(boolean plainAllowed) throws IOException {
    Socket socket = new Socket();
    socket.connect(listener.getLocalSocketAddress());
    serve(plainAllowed);
    return socket;
  }

  private void serve(boolean plainAllowed) throws IOException {
    Socket accepted = listener.accept();
    LineServer server = server(plainAllowed);
    Thread.startVirtualThread(() -> server.serve(accepted, 10_000_000, Echo::new));
  }

  private LineServer server(boolean plainAllowed) {
    TlsPort port = new TlsPort(certificates, _ -> plainAllowed);
    LineServer server =
        new LineServer(
            new LineServer.Settings(Optional.of(port), budget, 20_000_000, Duration.ofHours(1)));
    servers.add(server);
    return server;
  }

  private static void send(OutputStream out, String text) throws IOException {
    out.write(text.getBytes(UTF_8));
  }

  private static String receive(InputStream in, int bytes) throws IOException {
    return new String(in.readNBytes(bytes), UTF_8);
  }

  private SecuredSocket encrypted(ServerTrust trust) throws IOException {
    return trust.encrypt(connect(false), "chat.example:8091", LONG);
  }

  @Test
  void localPlainTextIsAccepted() throws Exception {
    try (Socket socket = connect(true)) {
      send(socket.getOutputStream(), "hello\n");
      assertEquals("hello\n", receive(socket.getInputStream(), 6));
      socket.shutdownOutput();
      assertEquals("bye\n", new String(socket.getInputStream().readAllBytes(), UTF_8));
    }
  }

  @Test
  void remotePlainTextIsRejectedWithAMessage() throws Exception {
    try (Socket socket = connect(false)) {
      send(socket.getOutputStream(), "{\"type\":\"LOGIN\",\"password\":\"x\"}\nmore\n");
      assertArrayEquals(REJECTION, socket.getInputStream().readAllBytes());
    }
  }

  /// A server speaks first when it rejects a connection beyond its limit.
  @Test
  void serverThatSpeaksFirstIsUnderstoodWithAndWithoutTls() throws Exception {
    for (boolean encrypts : List.of(true, false)) {
      try (Socket socket = new Socket()) {
        socket.connect(listener.getLocalSocketAddress());
        Socket accepted = listener.accept();
        LineServer server = server(true);
        Thread.startVirtualThread(() -> {
          // A rejection waits only briefly for the first byte of a handshake.
          await().until(() -> !encrypts || accepted.getInputStream().available() > 0);
          server.reject(accepted, "busy\n".getBytes(UTF_8));
        });
        SecuredSocket client =
            encrypts
                ? ServerTrust.of(AUTHORITY.fingerprint()).encrypt(socket, "chat.example:1", LONG)
                : SecuredSocket.plain(socket);
        assertEquals("busy\n", new String(client.in().readAllBytes(), UTF_8));
      }
    }
  }

  private void serveInBackground(int connections) {
    Thread.ofVirtual()
        .start(() -> {
          try {
            for (int i = 0; i < connections; i++) {
              serve(false);
            }
          } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
          }
        });
  }

  /// A container's published port behaves like this: the first attempt, in plain text, is rejected.
  @Test
  void serverBehindAForwardedLocalPortIsReachedWithTls() throws Exception {
    serveInBackground(2);
    KnownClusters file = new KnownClusters(directory.resolve("known_clusters"));
    int address = listener.getLocalPort();
    ServerTrust trust = ServerTrust.pinned(file, List.of("127.0.0.1:" + address));
    try (DirectClient client = DirectClient.open("127.0.0.1", address, trust, LONG)) {
      for (String line : List.of("one", "two")) {
        client.send((line + "\n").getBytes(UTF_8));
        assertEquals(line, new String(client.receive(LONG), UTF_8));
      }
    }
  }

  /// Another local user listens on the port where a tunnel or a server should be.
  @Test
  void nothingIsSentInPlainTextWhereTheKeyIsKnown() throws Exception {
    int address = listener.getLocalPort();
    String name = "127.0.0.1:" + address;
    KnownClusters file = new KnownClusters(directory.resolve("known_clusters"));
    file.pin(name, List.of(AUTHORITY.fingerprint()));
    for (ServerTrust trust :
        List.of(ServerTrust.of(AUTHORITY.fingerprint()), ServerTrust.pinned(file, List.of(name)))) {
      CompletableFuture<Integer> firstByte = new CompletableFuture<>();
      Thread.ofVirtual()
          .start(() -> {
            try (Socket accepted = listener.accept()) {
              firstByte.complete(accepted.getInputStream().read());
              accepted.getOutputStream().write("{\"type\":\"OK\"}\n".getBytes(UTF_8));
              accepted.shutdownOutput();
              accepted.getInputStream().readAllBytes();
            } catch (IOException e) {
              firstByte.completeExceptionally(e);
            }
          });
      assertThrows(
          ServerTrust.NotEncryptedException.class,
          () -> DirectClient.open("127.0.0.1", address, trust, LONG).close());
      assertEquals(PeerEncryption.FIRST_BYTE, firstByte.get().byteValue());
    }
  }

  @Test
  void unreadableKnownKeysFileTrustsNoServer() throws Exception {
    KnownClusters file =
        new KnownClusters(Files.createDirectory(directory.resolve("known_clusters")));
    IOException rejection =
        assertThrows(
            ServerTrust.UntrustedException.class,
            () -> encrypted(ServerTrust.pinned(file, List.of("chat.example:8091"))));
    assertTrue(rejection.getMessage().contains(file.file().toString()), rejection.getMessage());
  }

  @Test
  void lineIsAppendedToTheKnownKeysEvenWithoutAFinalNewline() throws Exception {
    KnownClusters file = new KnownClusters(directory.resolve("known_clusters"));
    Files.writeString(file.file(), "a:1 x\nb:2 y");
    file.pin("c:3", List.of("z"));
    file.pin("d:4", List.of("z", "y"));
    file.pin("b:2", List.of("y"));
    assertEquals("a:1 x\nb:2 y\nc:3 z\nd:4 z y\n", Files.readString(file.file()));
  }

  @Test
  void linesOfAllLengthsComeBackEncrypted() throws Exception {
    try (SecuredSocket socket = encrypted(ServerTrust.of(AUTHORITY.fingerprint()))) {
      for (int length = 1; length < 2_000_000; length *= 5) {
        String line = "x".repeat(length) + "\n";
        Thread.ofVirtual()
            .start(() -> {
              try {
                send(socket.out(), line);
              } catch (IOException e) {
                throw new java.io.UncheckedIOException(e);
              }
            });
        assertEquals(line, receive(socket.in(), line.length()));
      }
      socket.socket().shutdownOutput();
      assertEquals("bye\n", new String(socket.in().readAllBytes(), UTF_8));
    }
  }

  @Test
  void keyIsPinnedOnFirstUseAndAnotherKeyIsRejected() throws Exception {
    KnownClusters file = new KnownClusters(directory.resolve("a/known_clusters"));
    List<String> addresses = List.of("other.example:1", "chat.example:8091");
    encrypted(ServerTrust.pinned(file, addresses)).close();
    assertEquals(
        "chat.example:8091 " + AUTHORITY.fingerprint() + "\n", Files.readString(file.file()));
    encrypted(ServerTrust.pinned(file, addresses)).close();

    show(authority("of a man in the middle", SALT));
    ServerTrust again = ServerTrust.pinned(file, addresses);
    IOException rejection =
        assertThrows(ServerTrust.UntrustedException.class, () -> encrypted(again));
    assertTrue(rejection.getMessage().contains("first connection"), rejection.getMessage());
  }

  /// Some servers already have the new secret, and cross-sign its key with the old one.
  @Test
  void clientsFollowTheClusterToItsNewSecretAndForgetTheOldOne() throws Exception {
    KnownClusters file = new KnownClusters(directory.resolve("known_clusters"));
    List<String> addresses = List.of("chat.example:8091");
    ClusterAuthority next = authority("the next secret", SALT);
    ServerTrust open = ServerTrust.pinned(file, addresses);
    ServerTrust given = ServerTrust.of(AUTHORITY.fingerprint());
    for (ClusterAuthority shown :
        List.of(AUTHORITY, next.replacing(AUTHORITY), AUTHORITY, next.replacing(AUTHORITY), next)) {
      show(shown);
      encrypted(open).close();
      encrypted(given).close();
      encrypted(ServerTrust.pinned(file, addresses)).close();
      assertEquals(Optional.of(shown.fingerprint()), open.clusterKey());
    }
    show(AUTHORITY);
    for (ServerTrust trust : List.of(open, given, ServerTrust.pinned(file, addresses))) {
      assertThrows(ServerTrust.OtherKeyException.class, () -> encrypted(trust));
    }
    show(authority("of a man in the middle", SALT));
    assertThrows(ServerTrust.OtherKeyException.class, () -> encrypted(open));
  }

  @Test
  void clientWithTheSecretTrustsTheServerWithoutPinning() throws Exception {
    ServerTrust trust =
        ServerTrust.derived(
            salt -> List.of(authority("a secret of this test", salt).fingerprint()));
    encrypted(trust).close();
    assertEquals(Optional.of(AUTHORITY.fingerprint()), trust.clusterKey());
    assertThrows(
        ServerTrust.OtherKeyException.class,
        () ->
            encrypted(
                ServerTrust.derived(salt -> List.of(authority("a guess", salt).fingerprint()))));
  }

  @Test
  void serverWithoutAClusterIsTrustedOnlyByClientsWithTheSecret() throws Exception {
    KnownClusters file = new KnownClusters(directory.resolve("known_clusters"));
    show(authority("a secret of this test", KeySalt.ofServer()));
    for (ServerTrust user :
        List.of(ServerTrust.of(AUTHORITY.fingerprint()), ServerTrust.pinned(file, List.of()))) {
      assertThrows(ServerTrust.NoClusterException.class, () -> encrypted(user));
    }
    assertFalse(Files.exists(file.file()));
    ServerTrust operator =
        ServerTrust.derived(
            salt -> List.of(authority("a secret of this test", salt).fingerprint()));
    encrypted(operator).close();
    assertEquals(Optional.empty(), operator.clusterKey());
    show(AUTHORITY);
    encrypted(operator).close();
    assertEquals(Optional.of(AUTHORITY.fingerprint()), operator.clusterKey());
  }

  @Test
  void aServerWhoseClockIsDaysAheadIsTrusted() throws Exception {
    certificates = certificates(AUTHORITY, Instant.now().plus(Duration.ofDays(3)));
    encrypted(ServerTrust.of(AUTHORITY.fingerprint())).close();
  }

  @Test
  void certificateRenewalKeepsConnectionsOpen() throws Exception {
    ServerTrust trust = ServerTrust.of(AUTHORITY.fingerprint());
    try (SecuredSocket before = encrypted(trust)) {
      certificates.refresh(Instant.now().plus(Duration.ofDays(70)));
      send(before.out(), "still here\n");
      assertEquals("still here\n", receive(before.in(), 11));
    }
    IOException early = assertThrows(IOException.class, () -> encrypted(trust));
    assertTrue(early.getMessage().contains("clock"), early.getMessage());
  }
}
