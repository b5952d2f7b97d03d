package holdfast.server.acme;

import com.fasterxml.jackson.annotation.JsonInclude;
import holdfast.config.HttpAddress;
import holdfast.config.ServerConfig;
import holdfast.transport.tls.PublicCertificate;
import holdfast.util.Backoff;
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
import java.util.stream.Stream;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/// The cluster's certificate from a public CA, and the state of its order. The state is replicated
/// by storing it as a preference of account 0, which represents the cluster.
///
/// @param chain the certificate chain (DER), or empty if there is none
/// @param keys the private key, encrypted once with each valid cluster secret, newest first
/// @param domain the first host name in the last order
/// @param failures the number of attempts since the last success, including an attempt in progress
/// @param next when to retry after a failure, in ms since the epoch
/// @param fault why the last attempt failed and what to do, or empty if it did not fail
/// @param challenged the host name that the CA is about to validate, or empty if there is none
/// @param answer the challenge response that servers must present for `challenged`
/// @param tried the IDs of the servers that were ready during an attempt since the last success
public record AcmeState(
    byte[] chain,
    List<byte[]> keys,
    String domain,
    int failures,
    long next,
    String fault,
    String challenged,
    byte[] answer,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> tried) {
  static final String PREFERENCE = "certificate";

  /// The ACME directory URL of a test CA, if one is set. Unlike a public CA, a test CA can validate
  /// challenges on any port.
  private static final Optional<String> OTHER_AUTHORITY =
      Optional.ofNullable(System.getProperty("holdfast.acme"));

  static final String AUTHORITY = OTHER_AUTHORITY.orElse("acme://letsencrypt.org");

  private static final int PORT = 443;

  /// Matches an HTTPS URL that has a DNS name and no explicit port. A public CA validates only DNS
  /// names, and connects only to port 443.
  static final Pattern URL = Pattern.compile("https://([a-z0-9-]+\\.)+[a-z][a-z0-9-]*");

  private static final byte[] NOTHING = {};

  static final AcmeState NONE =
      new AcmeState(NOTHING, List.of(), "", 0, 0, "", "", NOTHING, List.of());

  /// The back-off after failures. Let's Encrypt allows only five failures per name and hour.
  private static final Backoff RETRY = new Backoff(Duration.ofMinutes(5), Duration.ofDays(1));

  /// The longest back-off that a CA is expected to request. If the stored retry time is further in
  /// the future than this, it must have been computed with a wrong clock, and is ignored.
  static final Duration RETRY_AFTER_MAX = Duration.ofDays(8);

  /// The certificate is renewed when only 1/`LIFETIME_DIVISOR` of its lifetime remains.
  private static final int LIFETIME_DIVISOR = 3;

  private static final String CIPHER = "AES/GCM/NoPadding";
  private static final int NONCE_BYTES = 12;
  private static final int TAG_BITS = 128;

  /// The type of a DNS name in a certificate (RFC 5280, GeneralName).
  private static final Integer DNS_NAME = 2;

  public AcmeState {
    keys = List.copyOf(keys);
    tried = List.copyOf(tried);
  }

  /// Returns true if this server needs a certificate from a public CA. That is the case if it
  /// serves the web client on port 443 under a DNS name, and `tls.certificate` is not set. A server
  /// behind a reverse proxy does not listen on port 443, and so needs no public certificate.
  public static boolean isNeeded(ServerConfig config) {
    Optional<HttpAddress> page = config.web().address();
    return config.encryption().certificate().isEmpty()
        && config.web().url().filter(url -> URL.matcher(url).matches()).isPresent()
        && (OTHER_AUTHORITY.isPresent()
            || (config.web().isOpen()
                && page.filter(at -> at.port().equals(OptionalInt.of(PORT))).isPresent()));
  }

  /// Parses the stored state. An unreadable state is treated as having no certificate, so a new one
  /// is ordered.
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

  /// Returns true if a certificate for `names` should be ordered now. A server that was not ready
  /// during any failed attempt ends the back-off, because the CA may have failed to connect to its
  /// address.
  ///
  /// @param used the current certificate, if its key can be decrypted
  /// @param ready the IDs of the servers that can respond to a challenge
  boolean isDue(
      Optional<X509Certificate> used, List<String> names, List<String> ready, Instant now) {
    Duration wait = Duration.between(now, Instant.ofEpochMilli(next));
    boolean mustWait =
        failures > 0
            && domain.equals(names.getFirst())
            && tried.containsAll(ready)
            && wait.isPositive()
            && wait.compareTo(RETRY_AFTER_MAX) <= 0;
    return !mustWait && isBetter(names, used, now);
  }

  /// Returns true if the current certificate is missing, lacks one of `names`, or is due for
  /// renewal.
  static boolean isBetter(List<String> names, Optional<X509Certificate> used, Instant now) {
    return used.map(present -> !namesOf(present).containsAll(names) || isOld(present, now))
        .orElse(true);
  }

  private static boolean isOld(X509Certificate certificate, Instant now) {
    Instant end = certificate.getNotAfter().toInstant();
    Duration life = Duration.between(certificate.getNotBefore().toInstant(), end);
    return now.isAfter(end.minus(life.dividedBy(LIFETIME_DIVISOR)));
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

  /// Returns the state at the start of an attempt to order a certificate. The attempt counts as
  /// failed until it succeeds, so that the next primary also backs off if the current primary
  /// crashes during the attempt.
  AcmeState attempt(String name, List<String> ready, Instant now) {
    int count = name.equals(domain) ? failures + 1 : 1;
    return new AcmeState(
        chain,
        keys,
        name,
        count,
        now.plus(RETRY.after(count)).toEpochMilli(),
        fault,
        "",
        NOTHING,
        Stream.concat(tried.stream(), ready.stream()).distinct().toList());
  }

  AcmeState challenge(String name, byte[] expected) {
    return new AcmeState(chain, keys, domain, failures, next, fault, name, expected, tried);
  }

  /// @param notBefore the earliest time at which the CA accepts the next order
  AcmeState failed(String why, Instant notBefore) {
    long later = Math.max(next, notBefore.toEpochMilli());
    return new AcmeState(chain, keys, domain, failures, later, why, "", NOTHING, tried);
  }

  AcmeState issued(List<X509Certificate> certificates, PrivateKey key, List<byte[]> secrets) {
    ByteArrayOutputStream der = new ByteArrayOutputStream();
    try {
      for (X509Certificate certificate : certificates) {
        der.writeBytes(certificate.getEncoded());
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot encode a certificate that was just decoded", e);
    }
    return new AcmeState(
            der.toByteArray(), List.of(), domain, failures, next, "", "", NOTHING, tried)
        .encrypted(key, secrets);
  }

  /// Ends an attempt, and resets the failure count if it succeeded.
  AcmeState ended() {
    return fault.isEmpty() ? withoutFailures() : this;
  }

  /// Resets the failure count, and with it the back-off.
  AcmeState withoutFailures() {
    return new AcmeState(chain, keys, domain, 0, 0, "", "", NOTHING, List.of());
  }

  /// Returns a warning if the last order failed and the certificate is missing, does not cover all
  /// names, or is about to expire.
  ///
  /// @param used the certificate in use
  /// @param names the host names that the certificate should cover
  Optional<String> warning(Optional<X509Certificate> used, List<String> names, Instant now) {
    List<String> missing = new ArrayList<>(names);
    used.ifPresent(present -> missing.removeAll(namesOf(present)));
    boolean expiresSoon =
        used.filter(present -> PublicCertificate.isRenewalOverdue(present, now)).isPresent();
    if (fault.isEmpty() || (missing.isEmpty() && !expiresSoon)) {
      return Optional.empty();
    }
    String what =
        used.isEmpty()
            ? "no public certificate for " + domain
            : expiresSoon
                ? "the public certificate expires at " + used.get().getNotAfter().toInstant()
                : "the public certificate does not cover " + String.join(", ", missing);
    return Optional.of(withFault(what));
  }

  /// Returns a warning if the last order failed, for a certificate that the CA has asked to
  /// replace.
  Optional<String> replacementWarning() {
    return fault.isEmpty()
        ? Optional.empty()
        : Optional.of(
            withFault("the CA asks to replace the public certificate, and may have revoked it"));
  }

  private String withFault(String problem) {
    return "%s: %s; next attempt at %s, or run `certificate` to retry now"
        .formatted(problem, fault, Instant.ofEpochMilli(next).truncatedTo(ChronoUnit.SECONDS));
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
      throw new IllegalStateException("cannot decode the stored certificate chain", e);
    }
  }

  /// Returns the certificate. Returns empty if no certificate is stored, or if its private key
  /// cannot be decrypted with any of `secrets`.
  Optional<X509Certificate> certificate(List<byte[]> secrets) {
    return key(secrets).map(_ -> certificates().getFirst());
  }

  /// Returns the private key. Returns empty if no key is stored, or if it cannot be decrypted with
  /// any of `secrets`.
  Optional<PrivateKey> key(List<byte[]> secrets) {
    return keys.stream()
        .flatMap(key -> secrets.stream().flatMap(secret -> decrypted(key, secret).stream()))
        .findFirst();
  }

  /// Returns a copy that holds `key`, encrypted once with each of these secrets.
  AcmeState encrypted(PrivateKey key, List<byte[]> secrets) {
    List<byte[]> all = secrets.stream().map(secret -> encrypted(key, secret)).toList();
    return new AcmeState(chain, all, domain, failures, next, fault, challenged, answer, tried);
  }

  /// Returns true if the key is encrypted with exactly these secrets.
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
      throw new IllegalStateException("this Java runtime does not support AES-GCM", e);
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
