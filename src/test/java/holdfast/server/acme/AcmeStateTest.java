package holdfast.server.acme;

import static holdfast.util.Facts.assertMentions;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ServerStats;
import holdfast.api.ServerStatus;
import holdfast.chat.model.Digest;
import holdfast.transport.tls.ClusterAuthority;
import holdfast.transport.tls.KeySalt;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class AcmeStateTest {
  private static final String NAME = "chat.example.org";
  private static final List<String> NAMES = List.of(NAME);
  private static final List<String> READY = List.of("1");
  private static final Instant NOW = Instant.parse("2026-12-21T12:00:00Z");
  private static final byte[] SECRET = secret("first");
  private static final byte[] NEXT_SECRET = secret("second");

  /// Valid from 2020 to the end of 2999.
  private static final ClusterAuthority.Identity IDENTITY =
      ClusterAuthority.of("test", KeySalt.ofCluster("1"), SECRET)
          .challengeCertificate(NAME, SECRET);

  private static final Optional<X509Certificate> USED = Optional.of(IDENTITY.certificate());

  private static byte[] secret(String text) {
    return Digest.sha256().digest(text.getBytes(UTF_8));
  }

  private static AcmeState issued() {
    return AcmeState.NONE
        .attempt(NAME, READY, NOW)
        .issued(IDENTITY.chain(), IDENTITY.key(), List.of(SECRET))
        .ended();
  }

  @Test
  void aServerWithoutAWebUrlIsNotBlamedWhileItStarts() {
    assertTrue(AcmeOrders.isStarting(startedNow(Optional.empty()), NOW.plusSeconds(5)));
    assertFalse(AcmeOrders.isStarting(startedNow(Optional.empty()), NOW.plusSeconds(60)));
    assertFalse(AcmeOrders.isStarting(startedNow(Optional.of("https://other")), NOW));
  }

  private static ServerStatus startedNow(Optional<String> web) {
    ServerStats stats =
        new ServerStats(
            NOW.toEpochMilli(), 0, 0, Optional.empty(), Optional.empty(), web, Optional.empty());
    return new ServerStatus(
        "2",
        "host",
        1,
        2,
        "BACKUP",
        1,
        true,
        0,
        0,
        0,
        true,
        0,
        0,
        "",
        Optional.of(stats),
        Optional.empty(),
        Optional.empty());
  }

  @Test
  void eachFailureDoublesTheBackoffAcrossPrimaries() {
    List<Long> minutes = new ArrayList<>();
    AcmeState state = AcmeState.NONE;
    Instant now = NOW;
    for (int i = 0; i < 11; i++) {
      assertTrue(state.isDue(Optional.empty(), NAMES, READY, now));
      // Only this state survives if the primary crashes now.
      state = AcmeState.of(Optional.of(state.attempt(NAME, READY, now).text()));
      Instant next = Instant.ofEpochMilli(state.next());
      assertFalse(state.isDue(Optional.empty(), NAMES, READY, next.minusMillis(1)));
      minutes.add(Duration.between(now, next).toMinutes());
      now = next;
    }
    assertEquals(List.of(5L, 10L, 20L, 40L, 80L, 160L, 320L, 640L, 1280L, 1440L, 1440L), minutes);
    assertTrue(state.isDue(Optional.empty(), List.of("other.example.org"), READY, NOW));
    assertTrue(state.isDue(Optional.empty(), NAMES, READY, NOW.minus(Duration.ofDays(365))));
  }

  @Test
  void eachNewServerEndsTheBackoffOnce() {
    AcmeState state = AcmeState.NONE.attempt(NAME, READY, NOW).failed("no", NOW).ended();
    List<String> both = List.of("1", "2");
    assertTrue(state.isDue(Optional.empty(), NAMES, both, NOW));
    state = state.attempt(NAME, both, NOW).failed("no", NOW).ended();
    // Server 2 is down during the next attempt, and then returns.
    state = AcmeState.of(Optional.of(state.attempt(NAME, READY, NOW).text()));
    assertFalse(state.isDue(Optional.empty(), NAMES, both, NOW));
    assertTrue(state.isDue(Optional.empty(), NAMES, List.of("1", "3"), NOW));
  }

  @Test
  void theStateOfRelease12IsRead() {
    String text = issued().text();
    assertFalse(text.contains("tried"), text);
    assertEquals(IDENTITY.chain(), AcmeState.of(Optional.of(text)).certificates());
  }

  @Test
  void certificateIsRenewedWhenAThirdOfItsLifetimeRemainsOrANameIsMissing() {
    assertFalse(issued().isDue(USED, NAMES, READY, Instant.parse("2672-01-01T00:00:00Z")));
    assertTrue(issued().isDue(USED, NAMES, READY, Instant.parse("2674-01-01T00:00:00Z")));
    assertTrue(issued().isDue(USED, List.of(NAME, "s2.chat.example.org"), READY, NOW));
  }

  @Test
  void failureRaisesAWarningWithoutACertificateOrThreeWeeksBeforeExpiry() {
    Instant asked = NOW.plus(Duration.ofDays(3));
    AcmeState failed = issued().attempt(NAME, READY, NOW).failed("port 443 is closed", asked);
    assertMentions(
        failed.warning(Optional.empty(), NAMES, NOW),
        NAME,
        "port 443 is closed",
        asked.toString(),
        "`certificate`");
    assertTrue(failed.warning(USED, NAMES, Instant.parse("2999-12-09T00:00:00Z")).isEmpty());
    assertTrue(failed.warning(USED, NAMES, Instant.parse("2999-12-12T00:00:00Z")).isPresent());
  }

  @Test
  void theKeyIsReadableUnderTheValidSecretsOnly() {
    AcmeState stored = AcmeState.of(Optional.of(issued().text()));
    assertEquals(IDENTITY.chain(), stored.certificates());
    assertEquals(Optional.of(IDENTITY.key()), stored.key(List.of(NEXT_SECRET, SECRET)));
    assertTrue(stored.key(List.of(NEXT_SECRET)).isEmpty());

    assertFalse(stored.isEncryptedUnder(List.of(NEXT_SECRET, SECRET)));
    AcmeState both = stored.encrypted(IDENTITY.key(), List.of(NEXT_SECRET, SECRET));
    assertTrue(both.isEncryptedUnder(List.of(NEXT_SECRET, SECRET)));
    assertEquals(Optional.of(IDENTITY.key()), both.key(List.of(SECRET)));

    assertFalse(both.isEncryptedUnder(List.of(NEXT_SECRET)));
    AcmeState next = both.encrypted(IDENTITY.key(), List.of(NEXT_SECRET));
    assertTrue(next.key(List.of(SECRET)).isEmpty());
    assertArrayEquals(stored.chain(), next.chain());
  }
}
