package holdfast.transport;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertThrows;

import holdfast.transport.tls.PeerEncryption;
import holdfast.transport.tls.ServerCertificates;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class PeerSocketTest {
  @Test
  void slowlySentBytesDoNotExtendTheHandshakeDeadline() throws Exception {
    try (ServerSocket listener = Sockets.server();
        Socket attacker = new Socket()) {
      attacker.connect(listener.getLocalSocketAddress());
      try (Socket accepted = listener.accept()) {
        PeerEncryption encryption =
            new PeerEncryption(
                Optional.of(
                    new ServerCertificates(
                        TestKeys.authority("secret"),
                        "1",
                        List.of("localhost"),
                        Optional.empty(),
                        Instant.now())));
        OutputStream out = attacker.getOutputStream();
        // Announce a TLS record of 8,000 bytes.
        out.write(new byte[] {PeerEncryption.FIRST_BYTE, 3, 1, 0x1f, 0x40, 1, 0, 0x1f, 0x3c});
        // Send one byte per poll, until the connection is closed.
        Thread.ofVirtual().start(() -> await().until(() -> !sendsAByte(out)));
        assertThrows(
            SocketTimeoutException.class,
            () -> PeerSocket.accepted(accepted, encryption, Duration.ofMillis(300)));
      }
    }
  }

  private static boolean sendsAByte(OutputStream out) {
    try {
      out.write(0);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
