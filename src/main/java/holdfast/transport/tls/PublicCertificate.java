package holdfast.transport.tls;

import holdfast.util.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.RSAPrivateKey;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/// A certificate and its private key in two PEM files, as written by certbot and similar tools.
///
/// @param certificate the file with the server's certificate, followed by the rest of its chain
public record PublicCertificate(Path certificate, Path key) {
  /// How long before the certificate's expiry the server starts to log a warning. The certificate
  /// should have been renewed by then.
  private static final Duration EXPIRY_WARNING = Duration.ofDays(21);

  /// Limits the expiry warning to the last 1/n of a certificate's lifetime, so that a short-lived
  /// certificate does not cause a warning all the time. Certificates are normally renewed when a
  /// third of their lifetime remains, so with a quarter left, the renewal is overdue.
  private static final int LIFE_PARTS = 4;

  private static final Pattern KEY =
      Pattern.compile(
          "-----BEGIN (EC |RSA |ENCRYPTED )?PRIVATE KEY-----([^-]+)-----END \\1?PRIVATE KEY-----");

  /// Thrown if the files cannot be used. The message is meant for the operator.
  public static final class UnusableException extends Exception {
    private static final long serialVersionUID = 1L;

    UnusableException(String message) {
      super(message);
    }
  }

  /// The modification times of the two files.
  record ModifiedTimes(FileTime certificate, FileTime key) {}

  Optional<ModifiedTimes> modifiedTimes() {
    try {
      return Optional.of(
          new ModifiedTimes(
              Files.getLastModifiedTime(certificate), Files.getLastModifiedTime(key)));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /// Reads both files, and checks that the key matches the certificate and that the certificate is
  /// valid at `now`.
  ///
  /// @throws UnusableException if the files cannot be used for TLS
  ClusterAuthority.Identity read(Instant now) throws UnusableException {
    List<X509Certificate> chain = chain(text(certificate));
    X509Certificate own = chain.getFirst();
    PrivateKey privateKey = privateKey(text(key));
    if (!matches(privateKey, own)) {
      throw new UnusableException(key + " is not the key of the certificate in " + certificate);
    }
    if (now.isAfter(own.getNotAfter().toInstant())) {
      throw new UnusableException(
          "%s expired at %s: renew it".formatted(certificate, own.getNotAfter().toInstant()));
    }
    if (now.isBefore(own.getNotBefore().toInstant())) {
      throw new UnusableException(
          "%s is not valid until %s: check this machine's clock"
              .formatted(certificate, own.getNotBefore().toInstant()));
    }
    return new ClusterAuthority.Identity(privateKey, chain);
  }

  /// Returns whether a certificate should have been renewed by now.
  public static boolean isRenewalOverdue(X509Certificate used, Instant now) {
    Instant end = used.getNotAfter().toInstant();
    Duration part = Duration.between(used.getNotBefore().toInstant(), end).dividedBy(LIFE_PARTS);
    return now.isAfter(end.minus(part.compareTo(EXPIRY_WARNING) < 0 ? part : EXPIRY_WARNING));
  }

  /// Returns a warning if the certificate is about to expire or has expired, or if other users can
  /// read the key.
  Optional<String> warning(X509Certificate used, Instant now) {
    Instant end = used.getNotAfter().toInstant();
    if (isRenewalOverdue(used, now)) {
      return Optional.of(
          now.isAfter(end)
              ? "%s expired at %s: renew it".formatted(certificate, end)
              : "%s expires at %s: renew it".formatted(certificate, end));
    }
    try {
      return TextFile.exposureWarning(key);
    } catch (IOException e) {
      return Optional.of(key + " can no longer be read: " + e.getMessage());
    }
  }

  private static String text(Path file) throws UnusableException {
    try {
      return TextFile.read(file);
    } catch (NoSuchFileException e) {
      throw new UnusableException(file + " does not exist");
    } catch (AccessDeniedException e) {
      throw new UnusableException(
          file
              + " is not readable by the user that runs this server: give that user's group read access to the file and access to each parent directory (docs/OPERATING.md#the-web-client)");
    } catch (IOException e) {
      throw new UnusableException(file + " cannot be read: " + e.getMessage());
    }
  }

  private List<X509Certificate> chain(String text) throws UnusableException {
    try {
      List<X509Certificate> chain =
          CertificateFactory.getInstance("X.509")
              .generateCertificates(
                  new ByteArrayInputStream(text.getBytes(StandardCharsets.US_ASCII)))
              .stream()
              .map(X509Certificate.class::cast)
              .toList();
      if (!chain.isEmpty()) {
        return chain;
      }
    } catch (CertificateException e) {
      throw new UnusableException(certificate + " contains no PEM certificate: " + e.getMessage());
    }
    throw new UnusableException(certificate + " contains no PEM certificate");
  }

  private PrivateKey privateKey(String text) throws UnusableException {
    Matcher pem = KEY.matcher(text);
    if (!pem.find()) {
      throw new UnusableException(key + " contains no PEM private key");
    }
    String kind = Optional.ofNullable(pem.group(1)).orElse("");
    if (kind.equals("ENCRYPTED ")) {
      throw new UnusableException(
          key
              + " is protected by a password, and the server cannot prompt for passwords; store the key without a password"
              + " (openssl pkey -in OLD -out NEW)");
    }
    try {
      byte[] der = Base64.getMimeDecoder().decode(pem.group(2));
      PrivateKeyInfo info =
          switch (kind) {
            case "EC " -> {
              ECPrivateKey ec = ECPrivateKey.getInstance(der);
              yield new PrivateKeyInfo(
                  new AlgorithmIdentifier(
                      X9ObjectIdentifiers.id_ecPublicKey, ec.getParametersObject()),
                  ec);
            }
            case "RSA " ->
                new PrivateKeyInfo(
                    new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE),
                    RSAPrivateKey.getInstance(der));
            default -> PrivateKeyInfo.getInstance(der);
          };
      var algorithm = info.getPrivateKeyAlgorithm().getAlgorithm();
      String name =
          algorithm.equals(X9ObjectIdentifiers.id_ecPublicKey)
              ? "EC"
              : algorithm.equals(PKCSObjectIdentifiers.rsaEncryption) ? "RSA" : "EdDSA";
      return KeyFactory.getInstance(name)
          .generatePrivate(new PKCS8EncodedKeySpec(info.getEncoded()));
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      throw new UnusableException(key + " contains no usable key: " + e.getMessage());
    }
  }

  private static boolean matches(PrivateKey key, X509Certificate certificate) {
    String algorithm =
        switch (key.getAlgorithm()) {
          case "EC" -> "SHA256withECDSA";
          case "RSA" -> "SHA256withRSA";
          default -> "EdDSA";
        };
    try {
      byte[] text = {1};
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update(text);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(text);
      return signature.verify(signed);
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}
