package holdfast.transport.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ErrorCode;
import holdfast.client.DirectClient;
import holdfast.transport.IoThreads;
import holdfast.transport.LineChannel;
import holdfast.transport.LineHandler;
import holdfast.transport.budget.ConnectionBudget;
import holdfast.wire.ClientCodec;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// An echo server behind a port that tells TLS from plain text, and clients that trust it or not.
final class TlsPortTest {
  private static final Duration LONG = Duration.ofSeconds(20);
  private static final KeySalt SALT = KeySalt.ofCluster("0123456789abcdef0123456789abcdef");
  private static final ClusterAuthority AUTHORITY = authority("a secret of this test", SALT);

  private static final byte[] REFUSAL =
      ClientCodec.error(Optional.empty(), ErrorCode.TLS_REQUIRED, "encrypt!", OptionalLong.empty());

  @TempDir private Path folder;
  private IoThreads threads;
  private ServerSocketChannel listener;
  private TlsPort port;

  private static ClusterAuthority authority(String secret, KeySalt salt) {
    return ClusterAuthority.of("test", salt, (secret + salt.text()).getBytes(UTF_8));
  }

  @BeforeEach
  void open() throws IOException {
    threads = new IoThreads("test-io", 1, Duration.ofHours(1));
    listener =
        ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    port = port(AUTHORITY, false);
  }

  @AfterEach
  void close() throws IOException {
    threads.close();
    port.close();
    listener.close();
  }

  private static TlsPort port(ClusterAuthority authority, boolean takesPlain) {
    return new TlsPort(
        new ServerCertificates(
            authority, "1", List.of("localhost", "127.0.0.1"), Optional.empty(), Instant.now()),
        takesPlain);
  }

  /// A record longer than TLS allows, which the TLS library answers with an IllegalStateException.
  @Test
  void invalidRecordsEndTheConnectionOnly() throws IOException {
    byte[] record = new byte[20_000];
    System.arraycopy(HexFormat.of().parseHex("1603014e2001"), 0, record, 0, 6);
    try (SocketChannel client = SocketChannel.open(listener.getLocalAddress());
        SocketChannel accepted = listener.accept()) {
      client.write(ByteBuffer.wrap(record));
      SocketStream stream = port.accept(accepted, false);
      accepted.configureBlocking(false);
      ByteBuffer target = ByteBuffer.allocate(record.length);
      IOException failure =
          assertThrows(
              IOException.class,
              () -> {
                await().until(() -> stream.read(target.clear()) < 0);
              });
      assertEquals("received invalid TLS records", failure.getMessage());
    }
  }

  private static final class Echo implements LineHandler {
    private final LineChannel line;

    Echo(LineChannel line) {
      this.line = line;
    }

    @Override
    public boolean onLine(byte[] bytes) {
      line.send((new String(bytes, UTF_8) + "\n").getBytes(UTF_8));
      line.flush();
      return true;
    }

    @Override
    public void onPlainRefused(byte[] begin) {
      line.closeAfterFlush(REFUSAL, LONG);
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

  /// @param plainAllowed whether the connection counts as one from this machine
  private Socket connect(boolean plainAllowed) throws IOException {
    Socket socket = new Socket();
    socket.connect(listener.getLocalAddress());
    serve(plainAllowed);
    return socket;
  }

  private LineChannel serve(boolean plainAllowed) throws IOException {
    return threads.open(
        port.accept(listener.accept(), plainAllowed),
        new LineChannel.Settings(
            "test", 10_000_000, 20_000_000, new ConnectionBudget(30_000_000, 30_000_000)),
        Echo::new);
  }

  private static void say(OutputStream out, String text) throws IOException {
    out.write(text.getBytes(UTF_8));
  }

  private static String hear(InputStream in, int bytes) throws IOException {
    return new String(in.readNBytes(bytes), UTF_8);
  }

  private SecuredSocket encrypted(ServerTrust trust) throws IOException {
    return trust.encrypt(connect(false), "chat.example:8091", LONG);
  }

  @Test
  void plainTextFromThisMachineIsTakenAsEver() throws Exception {
    try (Socket socket = connect(true)) {
      say(socket.getOutputStream(), "hello\n");
      assertEquals("hello\n", hear(socket.getInputStream(), 6));
      socket.shutdownOutput();
      assertEquals("bye\n", new String(socket.getInputStream().readAllBytes(), UTF_8));
    }
  }

  @Test
  void plainTextFromElsewhereIsRefusedWithAWord() throws Exception {
    try (Socket socket = connect(false)) {
      say(socket.getOutputStream(), "{\"type\":\"LOGIN\",\"password\":\"x\"}\nmore\n");
      assertArrayEquals(REFUSAL, socket.getInputStream().readAllBytes());
    }
  }

  /// As a server does that has too many connections.
  @Test
  void aServerThatSpeaksFirstIsUnderstoodWithTlsAndWithout() throws Exception {
    for (boolean encrypts : List.of(true, false)) {
      try (Socket socket = new Socket()) {
        socket.connect(listener.getLocalAddress());
        serve(true).closeAfterFlush("busy\n".getBytes(UTF_8), LONG);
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

  /// As a container's does: plain text is refused first.
  @Test
  void aServerBehindAPublishedPortOfThisMachineIsSpokenToWithTls() throws Exception {
    serveInBackground(2);
    KnownClusters file = new KnownClusters(folder.resolve("known_clusters"));
    int address = listener.socket().getLocalPort();
    ServerTrust trust = ServerTrust.remembered(file, List.of("127.0.0.1:" + address));
    try (DirectClient client = DirectClient.open("127.0.0.1", address, trust, LONG)) {
      for (String line : List.of("one", "two")) {
        client.send((line + "\n").getBytes(UTF_8));
        assertEquals(line, new String(client.receive(LONG), UTF_8));
      }
    }
  }

  /// Another user of this machine listens where a tunnel or a server should be.
  @Test
  void nothingIsSentInPlainTextWhereTheKeyIsKnown() throws Exception {
    int address = listener.socket().getLocalPort();
    String name = "127.0.0.1:" + address;
    KnownClusters file = new KnownClusters(folder.resolve("known_clusters"));
    file.remember(name, List.of(AUTHORITY.fingerprint()));
    for (ServerTrust trust :
        List.of(
            ServerTrust.of(AUTHORITY.fingerprint()), ServerTrust.remembered(file, List.of(name)))) {
      CompletableFuture<Integer> firstByte = new CompletableFuture<>();
      Thread.ofVirtual()
          .start(() -> {
            try (SocketChannel accepted = listener.accept()) {
              firstByte.complete(accepted.socket().getInputStream().read());
              accepted.write(ByteBuffer.wrap("{\"type\":\"OK\"}\n".getBytes(UTF_8)));
              accepted.shutdownOutput();
              accepted.socket().getInputStream().readAllBytes();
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
  void aFileOfKnownKeysThatCannotBeReadLetsNobodyIn() throws Exception {
    KnownClusters file = new KnownClusters(Files.createDirectory(folder.resolve("known_clusters")));
    IOException refusal =
        assertThrows(
            ServerTrust.UntrustedException.class,
            () -> encrypted(ServerTrust.remembered(file, List.of("chat.example:8091"))));
    assertTrue(refusal.getMessage().contains(file.file().toString()), refusal.getMessage());
  }

  @Test
  void aLineIsAddedToTheKnownKeysWhateverTheLastOneEndsWith() throws Exception {
    KnownClusters file = new KnownClusters(folder.resolve("known_clusters"));
    Files.writeString(file.file(), "a:1 x\nb:2 y");
    file.remember("c:3", List.of("z"));
    file.remember("d:4", List.of("z", "y"));
    file.remember("b:2", List.of("y"));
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
                say(socket.out(), line);
              } catch (IOException e) {
                throw new java.io.UncheckedIOException(e);
              }
            });
        assertEquals(line, hear(socket.in(), line.length()));
      }
      socket.socket().shutdownOutput();
      assertEquals("bye\n", new String(socket.in().readAllBytes(), UTF_8));
    }
  }

  @Test
  void theKeyOfTheFirstVisitIsRememberedAndAnotherOneRefused() throws Exception {
    KnownClusters file = new KnownClusters(folder.resolve("a/known_clusters"));
    List<String> addresses = List.of("other.example:1", "chat.example:8091");
    encrypted(ServerTrust.remembered(file, addresses)).close();
    assertEquals(
        "chat.example:8091 " + AUTHORITY.fingerprint() + "\n", Files.readString(file.file()));
    encrypted(ServerTrust.remembered(file, addresses)).close();

    port = port(authority("of a man in the middle", SALT), false);
    ServerTrust again = ServerTrust.remembered(file, addresses);
    IOException refusal =
        assertThrows(ServerTrust.UntrustedException.class, () -> encrypted(again));
    assertTrue(refusal.getMessage().contains("at the first visit"), refusal.getMessage());
  }

  /// Some servers have the new secret already, and vouch for its key with the old one.
  @Test
  void clientsFollowTheClusterToItsNewSecretAndForgetTheOldOne() throws Exception {
    KnownClusters file = new KnownClusters(folder.resolve("known_clusters"));
    List<String> addresses = List.of("chat.example:8091");
    ClusterAuthority next = authority("the next secret", SALT);
    ServerTrust open = ServerTrust.remembered(file, addresses);
    ServerTrust given = ServerTrust.of(AUTHORITY.fingerprint());
    for (ClusterAuthority shown :
        List.of(AUTHORITY, next.replacing(AUTHORITY), AUTHORITY, next.replacing(AUTHORITY), next)) {
      port = port(shown, false);
      encrypted(open).close();
      encrypted(given).close();
      encrypted(ServerTrust.remembered(file, addresses)).close();
      assertEquals(Optional.of(shown.fingerprint()), open.clusterKey());
    }
    port = port(AUTHORITY, false);
    for (ServerTrust trust : List.of(open, given, ServerTrust.remembered(file, addresses))) {
      assertThrows(ServerTrust.OtherKeyException.class, () -> encrypted(trust));
    }
    port = port(authority("of a man in the middle", SALT), false);
    assertThrows(ServerTrust.OtherKeyException.class, () -> encrypted(open));
  }

  @Test
  void aClientWithTheSecretTrustsTheServerWithoutAsking() throws Exception {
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
  void aServerWithoutAClusterIsKnownToItsOperatorsOnly() throws Exception {
    KnownClusters file = new KnownClusters(folder.resolve("known_clusters"));
    port = port(authority("a secret of this test", KeySalt.ofServer()), false);
    for (ServerTrust user :
        List.of(ServerTrust.of(AUTHORITY.fingerprint()), ServerTrust.remembered(file, List.of()))) {
      assertThrows(ServerTrust.NoClusterException.class, () -> encrypted(user));
    }
    assertFalse(Files.exists(file.file()));
    ServerTrust operator =
        ServerTrust.derived(
            salt -> List.of(authority("a secret of this test", salt).fingerprint()));
    encrypted(operator).close();
    assertEquals(Optional.empty(), operator.clusterKey());
    port = port(AUTHORITY, false);
    encrypted(operator).close();
    assertEquals(Optional.of(AUTHORITY.fingerprint()), operator.clusterKey());
  }

  @Test
  void aServerWhoseClockIsDaysAheadIsTrusted() throws Exception {
    port =
        new TlsPort(
            new ServerCertificates(
                AUTHORITY,
                "1",
                List.of("localhost"),
                Optional.empty(),
                Instant.now().plus(Duration.ofDays(3))),
            false);
    encrypted(ServerTrust.of(AUTHORITY.fingerprint())).close();
  }

  @Test
  void certificatesAreRenewedWhileConnectionsGoOn() throws Exception {
    ServerCertificates certificates =
        new ServerCertificates(
            AUTHORITY, "1", List.of("localhost"), Optional.empty(), Instant.now());
    port = new TlsPort(certificates, false);
    ServerTrust trust = ServerTrust.of(AUTHORITY.fingerprint());
    try (SecuredSocket before = encrypted(trust)) {
      certificates.refresh(Instant.now().plus(Duration.ofDays(70)));
      say(before.out(), "still here\n");
      assertEquals("still here\n", hear(before.in(), 11));
    }
    IOException early = assertThrows(IOException.class, () -> encrypted(trust));
    assertTrue(early.getMessage().contains("clock"), early.getMessage());
  }
}
