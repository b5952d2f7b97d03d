package holdfast.transport.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.transport.tls.ClusterAuthority.Identity;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests the certificate that browsers get if there is no public certificate.
final class BrowserCertificateTest {
  private static final KeySalt SALT = KeySalt.ofCluster("0123456789abcdef0123456789abcdef");
  private static final List<String> HOSTS = List.of("10.0.0.1", "10.0.0.2", "localhost");
  private static final Instant NOW = Instant.parse("2026-12-22T12:00:00Z");
  private static final int SERVER_NAME_DNS = 2;
  private static final int SERVER_NAME_ADDRESS = 7;

  private static ClusterAuthority authority(String secret) {
    return ClusterAuthority.of("test", SALT, (secret + SALT.text()).getBytes(UTF_8));
  }

  /// A browser's security exception applies to exactly one certificate, byte for byte.
  @Test
  void everyServerIssuesTheSameCertificate() {
    Identity one = authority("secret").issueForBrowsers(HOSTS, NOW);
    Identity other = authority("secret").issueForBrowsers(HOSTS, NOW.plus(Duration.ofDays(1)));
    assertEquals(one.certificate(), other.certificate());
    assertEquals(one.key(), other.key());
    assertNotEquals(
        one.certificate(), authority("other secret").issueForBrowsers(HOSTS, NOW).certificate());
  }

  /// Otherwise an upgrade would invalidate the browsers' security exceptions. It last changed in
  /// 1.3.1.
  @Test
  void chainIsIdenticalToThatOfEarlierReleases() throws Exception {
    List<String> hashes = new ArrayList<>();
    for (X509Certificate each : authority("secret").issueForBrowsers(HOSTS, NOW).chain()) {
      hashes.add(
          HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(each.getEncoded())));
    }
    assertEquals(
        List.of(
            "390370d14d07a1586fe86b6cc3095eaa8676a4a0d8dea4b20df7c35155f8c469",
            "7269d378a36f0eac2f8e7c1707ac4c6fa68985dfe7b9e1b08666390906e774a3"),
        hashes);
  }

  /// Firefox rejects two certificates with the same issuer and serial number.
  @Test
  void differentCertificatesHaveDifferentSerialNumbers() {
    ClusterAuthority authority = authority("secret");
    X509Certificate one = authority.issueForBrowsers(HOSTS, NOW).certificate();
    assertNotEquals(
        one.getSerialNumber(),
        authority.issueForBrowsers(List.of("10.0.0.1"), NOW).certificate().getSerialNumber());
    assertNotEquals(
        one.getSerialNumber(),
        authority
            .issueForBrowsers(HOSTS, NOW.plus(ClusterAuthority.BROWSER_PERIOD))
            .certificate()
            .getSerialNumber());
  }

  /// Apple devices require the extended key usage, and a validity of at most 825 days.
  @Test
  void browsersThatTrustTheAuthorityAcceptIt() throws Exception {
    X509Certificate root = authority("secret").certificate();
    X509Certificate shown = authority("secret").issueForBrowsers(HOSTS, NOW).certificate();
    shown.verify(root.getPublicKey());
    // Python 3.13 requires the authority key identifier.
    assertTrue(shown.getNonCriticalExtensionOIDs().contains("2.5.29.35"));
    shown.checkValidity(Date.from(NOW));
    assertEquals(List.of("1.3.6.1.5.5.7.3.1"), shown.getExtendedKeyUsage());
    Duration life =
        Duration.between(shown.getNotBefore().toInstant(), shown.getNotAfter().toInstant());
    assertTrue(life.toDays() <= 825);
    assertEquals(
        List.of(
            List.of(SERVER_NAME_ADDRESS, "10.0.0.1"),
            List.of(SERVER_NAME_ADDRESS, "10.0.0.2"),
            List.of(SERVER_NAME_DNS, "localhost")),
        List.copyOf(shown.getSubjectAlternativeNames()));
  }
}
