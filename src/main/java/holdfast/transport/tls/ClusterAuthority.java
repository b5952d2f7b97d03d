package holdfast.transport.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;
import java.security.spec.ECPrivateKeySpec;
import java.security.spec.ECPublicKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.asn1.ASN1EncodableVector;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V3TBSCertificateGenerator;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.crypto.digests.SHA256Digest;
import org.bouncycastle.crypto.ec.CustomNamedCurves;
import org.bouncycastle.crypto.params.ECDomainParameters;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.signers.ECDSASigner;
import org.bouncycastle.crypto.signers.HMacDSAKCalculator;
import org.bouncycastle.crypto.signers.StandardDSAEncoding;
import org.bouncycastle.math.ec.FixedPointCombMultiplier;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.util.IPAddress;

/// The certificate authority of a cluster. Its P-256 key is derived from `cluster.secret` and the
/// cluster's salt, so all servers have the same authority without exchanging keys. Anyone who knows
/// the secret can issue certificates in the cluster's name.
///
/// The authorities before and after a secret rotation have the same name, so clients such as
/// OpenSSL can tell them apart only by key identifiers (RFC 5280 §4.2.1.1). The certificate for
/// browsers should not change between releases, because a browser's security exception applies to
/// exactly those bytes.
public final class ClusterAuthority {
  /// How long an issued certificate is valid.
  static final Duration LIFETIME = Duration.ofDays(90);

  /// How far a server's certificate is backdated, so that it works even if the server's or the
  /// client's clock is wrong. `status` reports servers with a wrong clock.
  static final Duration CLOCK_SKEW = Duration.ofDays(30);

  /// How far the certificate for browsers is backdated. This value must never change, because
  /// servers that run different releases must still derive the same certificate.
  private static final Duration BROWSER_CLOCK_SKEW = Duration.ofDays(1);

  /// How long browsers are served the same certificate. Some browsers reject a certificate that is
  /// valid for more than 825 days.
  static final Duration BROWSER_PERIOD = Duration.ofDays(730);

  private static final Instant AUTHORITY_SINCE = Instant.parse("2020-01-01T00:00:00Z");
  private static final Instant AUTHORITY_UNTIL = Instant.parse("2999-12-31T23:59:59Z");

  private static final String CURVE = "secp256r1";

  /// The extension that carries the response to an ACME challenge (RFC 8737, id-pe-acmeIdentifier).
  private static final ASN1ObjectIdentifier ACME_IDENTIFIER =
      new ASN1ObjectIdentifier("1.3.6.1.5.5.7.1.31");

  private static final int SERIAL_BITS = 127;
  private static final int KEY_ID_BYTES = 20;

  /// Maximum length of a server's certificate chain, which holds the certificates of the server,
  /// the authority and the previous authority.
  private static final int CHAIN_MAX = 3;

  private final KeySalt salt;
  private final X500Name name;
  private final BigInteger scalar;
  private final PublicKey publicKey;

  /// The self-signed root certificate.
  private final X509Certificate root;

  /// The certificates that a server sends after its own certificate. Normally the list holds only
  /// this authority's certificate. During a secret rotation it holds two: this authority's
  /// certificate, cross-signed by the previous authority, and then the previous authority's
  /// certificate.
  private final List<X509Certificate> chain;

  /// A private key and its certificate chain.
  ///
  /// @param chain the certificates, starting with the server's own
  public record Identity(PrivateKey key, List<X509Certificate> chain) {
    public Identity {
      chain = List.copyOf(chain);
    }

    public X509Certificate certificate() {
      return chain.getFirst();
    }
  }

  private ClusterAuthority(String cluster, KeySalt salt, BigInteger scalar)
      throws GeneralSecurityException {
    name = name("Holdfast cluster " + cluster);
    this.scalar = scalar;
    publicKey = keys(scalar).getPublic();
    this.salt = salt;
    root =
        sign(
            name,
            publicKey,
            salt.serialNumber(),
            AUTHORITY_SINCE,
            AUTHORITY_UNTIL,
            authorityExtensions());
    chain = List.of(root);
  }

  /// Derives a P-256 key pair from random bytes, which must be longer than the curve's order.
  public static KeyPair keyPair(byte[] random) {
    try {
      return keys(scalar(random));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime does not support P-256", e);
    }
  }

  private static KeyPair keys(BigInteger scalar) throws GeneralSecurityException {
    ECParameterSpec curve = curve();
    KeyFactory keys = KeyFactory.getInstance("EC");
    var point =
        new FixedPointCombMultiplier()
            .multiply(CustomNamedCurves.getByName(CURVE).getG(), scalar)
            .normalize();
    return new KeyPair(
        keys.generatePublic(
            new ECPublicKeySpec(
                new ECPoint(
                    point.getAffineXCoord().toBigInteger(), point.getAffineYCoord().toBigInteger()),
                curve)),
        keys.generatePrivate(new ECPrivateKeySpec(scalar, curve)));
  }

  /// Derives a private key from random bytes, which must be longer than the curve's order.
  private static BigInteger scalar(byte[] random) throws GeneralSecurityException {
    BigInteger range = curve().getOrder().subtract(BigInteger.ONE);
    return new BigInteger(1, random).mod(range).add(BigInteger.ONE);
  }

  private ClusterAuthority(ClusterAuthority same, List<X509Certificate> chain) {
    this.salt = same.salt;
    this.name = same.name;
    this.scalar = same.scalar;
    this.root = same.root;
    this.publicKey = same.publicKey;
    this.chain = chain;
  }

  private static ExtensionsGenerator authorityExtensions() {
    ExtensionsGenerator extensions = new ExtensionsGenerator();
    add(extensions, Extension.basicConstraints, new BasicConstraints(true));
    add(extensions, Extension.keyUsage, new KeyUsage(KeyUsage.keyCertSign));
    return extensions;
  }

  /// Returns the identifier of the authority's key: a truncated hash (RFC 7093 §2).
  private byte[] keyId() throws GeneralSecurityException {
    byte[] hash = MessageDigest.getInstance("SHA-256").digest(publicKey.getEncoded());
    return Arrays.copyOf(hash, KEY_ID_BYTES);
  }

  private void addIssuerKeyId(ExtensionsGenerator extensions)
      throws GeneralSecurityException, IOException {
    extensions.addExtension(
        Extension.authorityKeyIdentifier, false, new AuthorityKeyIdentifier(keyId()));
  }

  /// Issues a certificate with key identifiers for the authority `subject`.
  private X509Certificate certify(ClusterAuthority subject, BigInteger serialNumber)
      throws GeneralSecurityException, IOException {
    ExtensionsGenerator extensions = authorityExtensions();
    extensions.addExtension(
        Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(subject.keyId()));
    addIssuerKeyId(extensions);
    return sign(
        subject.name,
        subject.publicKey,
        serialNumber,
        AUTHORITY_SINCE,
        AUTHORITY_UNTIL,
        extensions);
  }

  private static BigInteger serialNumber(byte[] hash) {
    return new BigInteger(1, hash).shiftRight(Byte.SIZE * hash.length - SERIAL_BITS);
  }

  /// Derives the authority of the named cluster.
  ///
  /// @param salt a public value that every client receives
  /// @param secretKey derived from the cluster secret and `salt` for this purpose only; must be
  ///   longer than the curve's order
  public static ClusterAuthority of(String cluster, KeySalt salt, byte[] secretKey) {
    try {
      return new ClusterAuthority(cluster, salt, scalar(secretKey));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(
          "this Java runtime lacks an algorithm that the certificate authority needs", e);
    }
  }

  KeySalt salt() {
    return salt;
  }

  /// Returns the root certificate that servers send.
  X509Certificate certificate() {
    return root;
  }

  /// Returns the root certificate with which other programs verify the servers, in PEM format. It
  /// has the name and key of [#certificate], but key identifiers, and so its own serial number.
  public String pem() {
    StringWriter text = new StringWriter();
    try (JcaPEMWriter pem = new JcaPEMWriter(text)) {
      pem.writeObject(certify(this, serialNumber(keyId())));
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("cannot encode the root certificate", e);
    }
    return text.toString();
  }

  /// Returns the SHA-256 fingerprint of the authority's public key, in the format of ssh.
  public String fingerprint() {
    return fingerprint(publicKey);
  }

  static String fingerprint(PublicKey key) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(key.getEncoded());
      return "SHA256:" + Base64.getEncoder().withoutPadding().encodeToString(hash);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime does not support SHA-256", e);
    }
  }

  /// Issues a certificate with a new key, which is never stored.
  ///
  /// @param hosts the server's host names and IP addresses
  Identity issue(String server, List<String> hosts, Instant now) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec(CURVE));
      KeyPair pair = generator.generateKeyPair();
      ExtensionsGenerator extensions = new ExtensionsGenerator();
      add(extensions, Extension.basicConstraints, new BasicConstraints(false));
      add(extensions, Extension.keyUsage, new KeyUsage(KeyUsage.digitalSignature));
      extensions.addExtension(Extension.subjectAlternativeName, false, names(hosts));
      addIssuerKeyId(extensions);
      X509Certificate issued =
          sign(
              name("server " + server),
              pair.getPublic(),
              new BigInteger(SERIAL_BITS, new SecureRandom()),
              now.minus(CLOCK_SKEW),
              now.plus(LIFETIME),
              extensions);
      return new Identity(
          pair.getPrivate(), Stream.concat(Stream.of(issued), chain.stream()).toList());
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("cannot issue a certificate", e);
    }
  }

  /// Issues the certificate that all servers present to browsers. Its key, dates and signature
  /// depend only on the authority, `hosts` and the current `BROWSER_PERIOD`, so every server issues
  /// an identical certificate. A user who accepts it in a browser once is therefore not warned
  /// again on another server.
  ///
  /// @param hosts the sorted host names and IP addresses of all servers
  Identity issueForBrowsers(List<String> hosts, Instant now) {
    try {
      long period = browserPeriod(now);
      byte[] names = (period + " " + String.join(" ", hosts)).getBytes(StandardCharsets.UTF_8);
      MessageDigest content = MessageDigest.getInstance("SHA-256");
      Mac derivation = Mac.getInstance("HmacSHA512");
      derivation.init(new SecretKeySpec(scalar.toByteArray(), "HmacSHA512"));
      KeyPair pair =
          keys(scalar(derivation.doFinal(("browsers " + period).getBytes(StandardCharsets.UTF_8))));
      ExtensionsGenerator extensions = new ExtensionsGenerator();
      add(extensions, Extension.basicConstraints, new BasicConstraints(false));
      add(extensions, Extension.keyUsage, new KeyUsage(KeyUsage.digitalSignature));
      extensions.addExtension(
          Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth));
      extensions.addExtension(Extension.subjectAlternativeName, false, names(hosts));
      addIssuerKeyId(extensions);
      content.update(keyId());
      Instant begin = Instant.EPOCH.plus(BROWSER_PERIOD.multipliedBy(period));
      X509Certificate issued =
          sign(
              name("Holdfast servers"),
              pair.getPublic(),
              serialNumber(content.digest(names)),
              begin.minus(BROWSER_CLOCK_SKEW),
              begin.plus(BROWSER_PERIOD).plus(BROWSER_CLOCK_SKEW),
              extensions);
      return new Identity(
          pair.getPrivate(), Stream.concat(Stream.of(issued), chain.stream()).toList());
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("cannot issue a certificate", e);
    }
  }

  /// Creates the self-signed certificate that responds to an ACME TLS-ALPN-01 challenge for `host`
  /// (RFC 8737).
  ///
  /// @param digest the digest that the ACME server expects
  public Identity challengeCertificate(String host, byte[] digest) {
    try {
      ExtensionsGenerator extensions = new ExtensionsGenerator();
      extensions.addExtension(Extension.subjectAlternativeName, false, names(List.of(host)));
      add(extensions, ACME_IDENTIFIER, new DEROctetString(digest));
      X509Certificate signed =
          sign(name, publicKey, salt.serialNumber(), AUTHORITY_SINCE, AUTHORITY_UNTIL, extensions);
      return new Identity(keys(scalar).getPrivate(), List.of(signed));
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("cannot issue a certificate", e);
    }
  }

  /// Returns the number of the `BROWSER_PERIOD` that contains `now`.
  static long browserPeriod(Instant now) {
    return Duration.between(Instant.EPOCH, now).dividedBy(BROWSER_PERIOD);
  }

  private X509Certificate sign(
      X500Name subject,
      PublicKey subjectKey,
      BigInteger serialNumber,
      Instant since,
      Instant until,
      ExtensionsGenerator extensions)
      throws GeneralSecurityException {
    AlgorithmIdentifier algorithm = new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);
    V3TBSCertificateGenerator body = new V3TBSCertificateGenerator();
    body.setSerialNumber(new ASN1Integer(serialNumber));
    body.setIssuer(name);
    body.setSubject(subject);
    body.setStartDate(new Time(Date.from(since)));
    body.setEndDate(new Time(Date.from(until)));
    body.setSubjectPublicKeyInfo(SubjectPublicKeyInfo.getInstance(subjectKey.getEncoded()));
    body.setSignature(algorithm);
    body.setExtensions(extensions.generate());
    try {
      var unsigned = body.generateTBSCertificate();
      ASN1EncodableVector parts = new ASN1EncodableVector();
      parts.add(unsigned);
      parts.add(algorithm);
      parts.add(new DERBitString(signature(unsigned.getEncoded(ASN1Encoding.DER))));
      byte[] encoded = new DERSequence(parts).getEncoded(ASN1Encoding.DER);
      return (X509Certificate)
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(encoded));
    } catch (IOException e) {
      throw new GeneralSecurityException(e);
    }
  }

  /// Signs deterministically (RFC 6979), so that the same content always has the same signature.
  private byte[] signature(byte[] content) throws GeneralSecurityException, IOException {
    ECDSASigner signer = new ECDSASigner(new HMacDSAKCalculator(new SHA256Digest()));
    ECDomainParameters curve = new ECDomainParameters(CustomNamedCurves.getByName(CURVE));
    signer.init(true, new ECPrivateKeyParameters(scalar, curve));
    BigInteger[] signed =
        signer.generateSignature(MessageDigest.getInstance("SHA-256").digest(content));
    return StandardDSAEncoding.INSTANCE.encode(curve.getN(), signed[0], signed[1]);
  }

  private static void add(
      ExtensionsGenerator extensions,
      ASN1ObjectIdentifier type,
      org.bouncycastle.asn1.ASN1Encodable value) {
    try {
      extensions.addExtension(type, true, value);
    } catch (IOException e) {
      throw new IllegalStateException("cannot encode a certificate extension", e);
    }
  }

  private static GeneralNames names(List<String> hosts) {
    List<GeneralName> names = new ArrayList<>();
    for (String host : hosts) {
      names.add(
          new GeneralName(
              IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName, host));
    }
    return new GeneralNames(names.toArray(GeneralName[]::new));
  }

  private static X500Name name(String commonName) {
    return new X500NameBuilder().addRDN(BCStyle.CN, commonName).build();
  }

  private static ECParameterSpec curve() throws GeneralSecurityException {
    AlgorithmParameters parameters = AlgorithmParameters.getInstance("EC");
    parameters.init(new ECGenParameterSpec(CURVE));
    return parameters.getParameterSpec(ECParameterSpec.class);
  }

  /// Returns whether `issuer` is an EC key that has signed `certificate`.
  static boolean isSignedBy(X509Certificate certificate, PublicKey issuer) {
    try {
      certificate.verify(issuer);
      return issuer instanceof ECPublicKey;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /// Returns a copy of this authority that is cross-signed by its predecessor, `before`. A client
  /// that trusts the predecessor then trusts the new authority too, and can pin it.
  public ClusterAuthority replacing(ClusterAuthority before) {
    try {
      X509Certificate crossSigned = before.certify(this, salt.serialNumber());
      return new ClusterAuthority(this, List.of(crossSigned, before.chain.getFirst()));
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("cannot issue a certificate", e);
    }
  }

  /// Returns the fingerprints of the authorities that have validly signed a server's chain. The
  /// first is the authority that issued the server's certificate. During a secret rotation, the
  /// second is the previous authority, which has cross-signed the first. The list is empty if the
  /// server's certificate has no valid signature. Validity dates are ignored.
  static List<String> of(List<X509Certificate> chain) {
    List<String> found = new ArrayList<>();
    for (int i = 1; i < Math.min(chain.size(), CHAIN_MAX); i++) {
      PublicKey issuer = chain.get(i).getPublicKey();
      if (!isSignedBy(chain.get(i - 1), issuer)) {
        break;
      }
      found.add(fingerprint(issuer));
    }
    return found;
  }

  @Override
  public String toString() {
    return "authority " + fingerprint();
  }
}
