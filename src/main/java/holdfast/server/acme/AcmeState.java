package holdfast.server.acme;

import holdfast.config.HttpAddress;
import holdfast.config.ServerConfig;
import holdfast.transport.tls.PublicCertificate;
import holdfast.wire.FrameException;
import holdfast.wire.Json;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/// The certificate that the cluster gets from a public authority, and the state of its order. It is
/// replicated as a preference of the account 0, which stands for the cluster.
///
/// @param chain the certificate and those that vouch for it (DER); empty: there is none
/// @param keys its private key, encrypted once under each valid cluster secret, the newest first
/// @param domain the first name of the last order
/// @param failures attempts since the last success, including the one in progress
/// @param next when to try again after a failure, ms since the epoch
/// @param fault why the last attempt failed, and what to do; empty: it did not
/// @param challenged the name that the authority is about to check; empty: none
/// @param answer what a server of that name has to show it
public record AcmeState(
    byte[] chain,
    List<byte[]> keys,
    String domain,
    int failures,
    long next,
    String fault,
    String challenged,
    byte[] answer) {
  static final String PREFERENCE = "certificate";

  /// For tests: the directory of another authority, which asks at any port.
  private static final Optional<String> OTHER_AUTHORITY =
      Optional.ofNullable(System.getProperty("holdfast.acme"));

  static final String AUTHORITY = OTHER_AUTHORITY.orElse("acme://letsencrypt.org");

  private static final int PORT = 443;

  /// Authorities check names of the DNS at that port only.
  static final Pattern URL = Pattern.compile("https://([a-z0-9-]+\\.)+[a-z][a-z0-9-]*");

  private static final byte[] NOTHING = {};

  static final AcmeState NONE = new AcmeState(NOTHING, List.of(), "", 0, 0, "", "", NOTHING);

  /// The wait after the first failure. It doubles with each further one: Let's Encrypt allows five
  /// failures per name and hour.
  static final Duration WAIT_MIN = Duration.ofMinutes(5);

  static final Duration WAIT_MAX = Duration.ofDays(1);

  /// The longest wait that an authority asks for. A longer one comes from a clock that was wrong.
  static final Duration WAIT_ASKED_MAX = Duration.ofDays(8);

  private static final int DOUBLINGS_MAX = 10;

  /// The certificate is renewed when this part of its life is left: a third.
  private static final int LIFE_PARTS = 3;

  private static final String CIPHER = "AES/GCM/NoPadding";
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;

  /// The kind of a DNS name in a certificate (RFC 5280, GeneralName).
  private static final Integer DNS_NAME = 2;

  public AcmeState {
    keys = List.copyOf(keys);
  }

  /// Whether this server's page needs a public certificate: it is at port 443 under a name of the
  /// DNS, and neither a file nor a proxy has one.
  public static boolean isNeeded(ServerConfig config) {
    Optional<HttpAddress> page = config.web().address();
    return config.encryption().certificate().isEmpty()
        && config.web().url().filter(url -> URL.matcher(url).matches()).isPresent()
        && (OTHER_AUTHORITY.isPresent()
            || (config.web().isOpen()
                && page.filter(at -> at.port().equals(OptionalInt.of(PORT))).isPresent()));
  }

  /// What cannot be read counts as no certificate: the next one is ordered.
  static AcmeState of(Optional<String> preference) {
    try {
      return preference.isEmpty()
          ? NONE
          : Json.read(AcmeState.class, preference.get().getBytes(StandardCharsets.UTF_8));
    } catch (FrameException e) {
      return NONE;
    }
  }

  String text() {
    return new String(Json.write(this), StandardCharsets.UTF_8);
  }

  // ---- the order

  /// Whether to order a certificate for `names` now.
  ///
  /// @param used the present one, if its key can be read
  boolean isDue(Optional<X509Certificate> used, List<String> names, Instant now) {
    Duration wait = Duration.between(now, Instant.ofEpochMilli(next));
    boolean mustWait =
        failures > 0
            && domain.equals(names.getFirst())
            && wait.isPositive()
            && wait.compareTo(WAIT_ASKED_MAX) <= 0;
    return !mustWait && isBetter(names, used, now);
  }

  /// Whether a new certificate for `names` would be of more use than the present one.
  static boolean isBetter(List<String> names, Optional<X509Certificate> used, Instant now) {
    return used.map(present -> !namesOf(present).containsAll(names) || isOld(present, now))
        .orElse(true);
  }

  private static boolean isOld(X509Certificate certificate, Instant now) {
    Instant end = certificate.getNotAfter().toInstant();
    Duration life = Duration.between(certificate.getNotBefore().toInstant(), end);
    return now.isAfter(end.minus(life.dividedBy(LIFE_PARTS)));
  }

  static List<String> namesOf(X509Certificate certificate) {
    try {
      return Optional.ofNullable(certificate.getSubjectAlternativeNames()).stream()
          .flatMap(Collection::stream)
          .filter(name -> name.getFirst().equals(DNS_NAME))
          .map(name -> (String) name.getLast())
          .toList();
    } catch (GeneralSecurityException e) {
      return List.of();
    }
  }

  /// Begins an attempt. It counts as failed until it has succeeded, so that the next primary waits,
  /// too, if this one dies meanwhile.
  AcmeState attempt(String name, Instant now) {
    int count = name.equals(domain) ? failures + 1 : 1;
    Duration doubled = WAIT_MIN.multipliedBy(1L << Math.min(count - 1, DOUBLINGS_MAX));
    Duration wait = doubled.compareTo(WAIT_MAX) < 0 ? doubled : WAIT_MAX;
    return new AcmeState(
        chain, keys, name, count, now.plus(wait).toEpochMilli(), fault, "", NOTHING);
  }

  AcmeState challenge(String name, byte[] expected) {
    return new AcmeState(chain, keys, domain, failures, next, fault, name, expected);
  }

  /// @param notBefore when the authority accepts the next order
  AcmeState failed(String why, Instant notBefore) {
    long later = Math.max(next, notBefore.toEpochMilli());
    return new AcmeState(chain, keys, domain, failures, later, why, "", NOTHING);
  }

  AcmeState issued(List<X509Certificate> certificates, PrivateKey key, List<byte[]> secrets) {
    ByteArrayOutputStream der = new ByteArrayOutputStream();
    try {
      for (X509Certificate certificate : certificates) {
        der.writeBytes(certificate.getEncoded());
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("it was made of its encoded form", e);
    }
    return new AcmeState(der.toByteArray(), List.of(), domain, failures, next, "", "", NOTHING)
        .encrypted(key, secrets);
  }

  /// Ends an attempt: if it has no fault, no failure is remembered.
  AcmeState ended() {
    return fault.isEmpty() ? withoutFailures() : this;
  }

  /// Forgets the failures so far, so that the wait after the next one is the shortest.
  AcmeState withoutFailures() {
    return new AcmeState(chain, keys, domain, 0, 0, "", "", NOTHING);
  }

  /// What an operator should know.
  ///
  /// @param used the certificate that servers show
  /// @param names what it should be for
  Optional<String> warning(Optional<X509Certificate> used, List<String> names, Instant now) {
    List<String> missing = new ArrayList<>(names);
    used.ifPresent(present -> missing.removeAll(namesOf(present)));
    boolean isNearEnd =
        used.filter(present -> PublicCertificate.isRenewalOverdue(present, now)).isPresent();
    if (fault.isEmpty() || (missing.isEmpty() && !isNearEnd)) {
      return Optional.empty();
    }
    String what =
        used.isEmpty()
            ? "no public certificate for " + domain
            : isNearEnd
                ? "the public certificate ends at " + used.get().getNotAfter().toInstant()
                : "the public certificate lacks " + String.join(", ", missing);
    return Optional.of(
        "%s: %s; next attempt at %s, or now with `certificate`"
            .formatted(what, fault, Instant.ofEpochMilli(next).truncatedTo(ChronoUnit.SECONDS)));
  }

  // ---- the certificate and its key

  List<X509Certificate> certificates() {
    try {
      return CertificateFactory.getInstance("X.509")
          .generateCertificates(new ByteArrayInputStream(chain))
          .stream()
          .map(X509Certificate.class::cast)
          .toList();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("a server stored it in this form", e);
    }
  }

  /// The certificate. Empty if there is none, or if none of the secrets decrypts its key.
  Optional<X509Certificate> certificate(List<byte[]> secrets) {
    return key(secrets).map(_ -> certificates().getFirst());
  }

  /// The private key. Empty if there is none, or if none of the secrets decrypts it.
  Optional<PrivateKey> key(List<byte[]> secrets) {
    return keys.stream()
        .flatMap(key -> secrets.stream().flatMap(secret -> decrypted(key, secret).stream()))
        .findFirst();
  }

  /// Returns a copy that holds `key`, encrypted once with each of these secrets.
  AcmeState encrypted(PrivateKey key, List<byte[]> secrets) {
    List<byte[]> all = secrets.stream().map(secret -> encrypted(key, secret)).toList();
    return new AcmeState(chain, all, domain, failures, next, fault, challenged, answer);
  }

  /// Whether the key is encrypted under these secrets, and under no other.
  boolean isEncryptedUnder(List<byte[]> secrets) {
    return keys.size() == secrets.size()
        && IntStream.range(0, keys.size())
            .allMatch(i -> decrypted(keys.get(i), secrets.get(i)).isPresent());
  }

  private static byte[] encrypted(PrivateKey key, byte[] secret) {
    byte[] nonce = new byte[NONCE_BYTES];
    new SecureRandom().nextBytes(nonce);
    try {
      byte[] content = cipher(Cipher.ENCRYPT_MODE, secret, nonce).doFinal(key.getEncoded());
      return ByteBuffer.allocate(NONCE_BYTES + content.length).put(nonce).put(content).array();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has AES-GCM", e);
    }
  }

  private static Optional<PrivateKey> decrypted(byte[] encrypted, byte[] secret) {
    try {
      ByteBuffer all = ByteBuffer.wrap(encrypted);
      byte[] nonce = new byte[NONCE_BYTES];
      all.get(nonce);
      byte[] content = new byte[all.remaining()];
      all.get(content);
      byte[] key = cipher(Cipher.DECRYPT_MODE, secret, nonce).doFinal(content);
      return Optional.of(
          KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(key)));
    } catch (GeneralSecurityException e) {
      return Optional.empty();
    }
  }

  private static Cipher cipher(int mode, byte[] secret, byte[] nonce)
      throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance(CIPHER);
    cipher.init(mode, new SecretKeySpec(secret, "AES"), new GCMParameterSpec(TAG_BITS, nonce));
    return cipher;
  }
}
