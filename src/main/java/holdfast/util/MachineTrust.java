package holdfast.util;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes outgoing HTTPS trust the machine's CA certificates in addition to the Java runtime's. The
/// packages bundle a runtime, whose trust store the operating system does not maintain.
public final class MachineTrust {
  /// The PEM bundles of Debian and Alpine, Red Hat, SUSE, and macOS.
  private static final List<String> BUNDLES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem",
          "/etc/ssl/cert.pem");

  private static final Pattern PEM =
      Pattern.compile("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----");

  private static final Logger log = LoggerFactory.getLogger(MachineTrust.class);

  private static boolean isInstalled;

  private MachineTrust() {}

  /// Replaces the default TLS context of this process, once. Reads files, so the first call must
  /// not be on a virtual thread. `SSL_CERT_FILE` names another bundle, as it does for OpenSSL. If
  /// `javax.net.ssl.trustStore` is set, only that store is trusted.
  public static synchronized void install() {
    if (isInstalled || System.getProperty("javax.net.ssl.trustStore") != null) {
      return;
    }
    isInstalled = true;
    Optional<Path> bundle =
        Optional.ofNullable(System.getenv("SSL_CERT_FILE"))
            .filter(name -> !name.isBlank())
            .map(Path::of)
            .or(() -> BUNDLES.stream().map(Path::of).filter(Files::exists).findFirst());
    try {
      if (bundle.isPresent()) {
        SSLContext.setDefault(context(bundle.get()));
      }
    } catch (IOException | GeneralSecurityException e) {
      log.warn(
          "outgoing HTTPS trusts only Java's CAs, because {} cannot be read: {}",
          bundle.get(),
          e.toString());
    }
  }

  /// Returns a context that trusts the runtime's CAs and those in the PEM file `bundle`.
  static SSLContext context(Path bundle) throws IOException, GeneralSecurityException {
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init((KeyStore) null);
    Set<Certificate> trusted =
        new LinkedHashSet<>(
            Arrays.asList(((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers()));
    PEM.matcher(Files.readString(bundle, ISO_8859_1))
        .results()
        .map(MatchResult::group)
        .flatMap(MachineTrust::parse)
        .forEach(trusted::add);
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    for (Certificate certificate : trusted) {
      store.setCertificateEntry("ca-" + store.size(), certificate);
    }
    factory.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, factory.getTrustManagers(), null);
    return context;
  }

  /// Parses one certificate. Skips it if Java cannot read it, so that the others are still trusted.
  private static Stream<Certificate> parse(String pem) {
    try {
      return Stream.of(
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(pem.getBytes(ISO_8859_1))));
    } catch (CertificateException e) {
      log.debug("skipped a CA certificate of this machine: {}", e.getMessage());
      return Stream.empty();
    }
  }
}
