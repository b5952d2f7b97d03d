package holdfast.transport.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what can be wrong with the two PEM files. Each problem has its own message, and none stops
/// the server.
final class PublicCertificateTest {
  private static final ClusterAuthority PUBLIC =
      ClusterAuthority.of("public", KeySalt.ofCluster("1"), "an authority".getBytes(UTF_8));
  private static final Instant NOW = Instant.parse("2026-12-21T12:00:00Z");

  @TempDir private Path directory;
  private Path certificate;
  private Path key;

  @BeforeEach
  void write() throws Exception {
    certificate = directory.resolve("fullchain.pem");
    key = directory.resolve("privkey.pem");
    renew(NOW);
  }

  private ClusterAuthority.Identity renew(Instant at) throws Exception {
    ClusterAuthority.Identity issued = PUBLIC.issue("chat", List.of("chat.example"), at);
    StringBuilder chain = new StringBuilder();
    for (X509Certificate one : issued.chain()) {
      chain.append(pem("CERTIFICATE", one.getEncoded()));
    }
    Files.writeString(certificate, chain);
    writeKey(issued.key());
    // Set the time explicitly, because two writes within one clock tick would look like one.
    Files.setLastModifiedTime(certificate, FileTime.from(at));
    return issued;
  }

  private void writeKey(PrivateKey from) throws IOException {
    Files.writeString(key, pem("PRIVATE KEY", from.getEncoded()));
    Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));
  }

  private static String pem(String kind, byte[] der) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(kind, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der), kind);
  }

  private ServerCertificates certificates(Instant at) {
    return new ServerCertificates(
        ClusterAuthority.of(
            "test", KeySalt.ofCluster("1"), "a secret of this test".getBytes(UTF_8)),
        "1",
        List.of("localhost"),
        Optional.of(new PublicCertificate(certificate, key)),
        at);
  }

  private void assertWarns(String expected, ServerCertificates certificates) {
    String warning = certificates.warning().orElse("no warning");
    assertTrue(warning.contains(expected), warning);
  }

  @Test
  void validPairIsLoadedWithoutAWarning() {
    assertEquals(Optional.empty(), certificates(NOW).warning());
  }

  @Test
  void anUnusableCertificateIsReported() throws Exception {
    assertWarns("expired at 2027-03-21T12:00:00Z", certificates(NOW.plus(Duration.ofDays(91))));
    assertWarns("is not valid until", certificates(NOW.minus(Duration.ofDays(31))));
    Files.writeString(certificate, "hello");
    assertWarns("no PEM certificate", certificates(NOW));
    Files.delete(certificate);
    assertWarns("fullchain.pem does not exist", certificates(NOW));
  }

  @Test
  void unusableKeyIsReported() throws Exception {
    writeKey(otherKey());
    assertWarns("is not the key of the certificate", certificates(NOW));
    Files.writeString(key, "hello");
    assertWarns("no PEM private key", certificates(NOW));
    Files.writeString(key, pem("ENCRYPTED PRIVATE KEY", new byte[] {1, 2, 3}));
    assertWarns("is protected by a password", certificates(NOW));
    Files.writeString(key, pem("RSA PRIVATE KEY", new byte[] {1, 2, 3}));
    assertWarns("no usable key", certificates(NOW));
  }

  private static PrivateKey otherKey() throws GeneralSecurityException {
    return KeyPairGenerator.getInstance("EC").generateKeyPair().getPrivate();
  }

  @Test
  void worldReadableKeyAndImminentExpiryCauseWarnings() throws Exception {
    Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-r--r--"));
    assertWarns("every user can read it", certificates(NOW));
    assertWarns("expires at 2027-03-21T12:00:00Z", certificates(NOW.plus(Duration.ofDays(85))));
  }

  @Test
  void newPairIsLoadedAndAnInvalidOneLeavesTheOldInUse() throws Exception {
    ServerCertificates certificates = certificates(NOW);
    Instant later = NOW.plus(Duration.ofDays(60));
    Files.writeString(certificate, "half written");
    certificates.refresh(later);
    assertWarns("previous certificate", certificates);
    renew(later);
    certificates.refresh(later);
    assertEquals(Optional.empty(), certificates.warning());
  }
}
