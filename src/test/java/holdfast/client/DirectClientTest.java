package holdfast.client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.wire.ClientCodec;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class DirectClientTest {
  private static final Duration LONG = Duration.ofSeconds(30);
  private static final Duration SHORT = Duration.ofMillis(20);
  private static final ClientRequest HELP = new ClientRequest.Help(RequestHeader.PLAIN);

  private ServerSocket listener;
  private DirectClient client;
  private Socket server;

  @BeforeEach
  void connect() throws IOException {
    listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    client = DirectClient.open("127.0.0.1", listener.getLocalPort(), LONG);
    server = listener.accept();
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    server.close();
    listener.close();
  }

  private void serverSends(String text) throws IOException {
    server.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
  }

  private String line(Duration timeout) throws IOException {
    return new String(client.receive(timeout), StandardCharsets.UTF_8);
  }

  @Test
  void responseIsFoundAmongOtherFrames() throws IOException {
    server
        .getOutputStream()
        .write(
            ClientCodec.error(
                Optional.empty(), ErrorCode.SHUTTING_DOWN, "soon", OptionalLong.empty()));
    server.getOutputStream().write(ClientCodec.ok(Optional.empty(), new OkPayload.Empty()));
    server
        .getOutputStream()
        .write(ClientCodec.ok(Optional.of("1"), new OkPayload.HelpText("mine")));
    assertEquals("mine", client.ask(HELP, OkPayload.HelpText.class, LONG).text());
    assertThrows(SocketTimeoutException.class, () -> client.askJson(HELP, SHORT));
  }

  @Test
  void onlyTemporaryRejectionsAreRetried() throws IOException {
    server
        .getOutputStream()
        .write(
            ClientCodec.error(
                Optional.of("1"), ErrorCode.NO_PRIMARY, "wait", OptionalLong.empty()));
    server
        .getOutputStream()
        .write(
            ClientCodec.error(
                Optional.of("2"), ErrorCode.FORBIDDEN, "never", OptionalLong.empty()));
    ChatException.Rejected rejection =
        assertThrows(
            ChatException.Rejected.class,
            () -> client.askWithRetries(HELP, OkPayload.HelpText.class, LONG));
    assertEquals(ErrorCode.FORBIDDEN, rejection.code());
  }

  @Test
  void linesAreSeparated() throws IOException {
    serverSends("one\ntwo\n\nthr");
    serverSends("ee\n");
    assertEquals("one", line(LONG));
    assertEquals("two", line(LONG));
    assertEquals("", line(LONG));
    assertEquals("three", line(LONG));
  }

  @Test
  void partialLineIsKeptAfterTimeout() throws IOException {
    serverSends("ha");
    assertThrows(SocketTimeoutException.class, () -> client.receive(SHORT));
    serverSends("lf\n");
    assertEquals("half", line(LONG));
  }

  @Test
  void endOfConnectionIsReported() throws IOException {
    serverSends("last\nunfinished");
    server.close();
    assertEquals("last", line(LONG));
    assertThrows(EOFException.class, () -> client.receive(LONG));
  }

  @Test
  void frameIsSentUnchanged() throws IOException {
    client.send("PING\n".getBytes(StandardCharsets.UTF_8));
    assertArrayEquals(
        "PING\n".getBytes(StandardCharsets.UTF_8), server.getInputStream().readNBytes(5));
  }

  @Test
  void oversizedLineIsRejected() throws IOException {
    Thread sender =
        Thread.ofVirtual()
            .start(() -> {
              try {
                server.getOutputStream().write(new byte[DirectClient.LINE_BYTES_MAX + 1]);
              } catch (IOException e) {
                // Expected: the client has closed the connection.
              }
            });
    assertThrows(IOException.class, () -> client.receive(LONG));
    client.close();
    sender.interrupt();
  }
}
