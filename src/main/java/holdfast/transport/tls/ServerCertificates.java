package holdfast.transport.tls;

import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedKeyManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The certificates that a server presents to new connections. Thread-safe.
///
/// The server's own certificate is issued by the cluster's authority and renewed automatically. The
/// server may also have a publicly trusted certificate, which comes from files or from `usePublic`.
/// Without a public certificate, browsers are shown a separate certificate from the cluster's
/// authority, which is identical on all servers.
public final class ServerCertificates {
  private static final Logger log = LoggerFactory.getLogger(ServerCertificates.class);

  /// A certificate is renewed this long after the start of its validity: two thirds of `LIFETIME`.
  private static final Duration RENEWED_AFTER =
      ClusterAuthority.LIFETIME.dividedBy(3).multipliedBy(2);

  private final String server;
  private final List<String> hosts;
  private final Optional<PublicCertificate> files;

  // Written under this object's lock. Volatile so that readers need not take the lock, which
  // `refresh` holds during file I/O.
  private volatile ClusterAuthority authority;
  private volatile ClusterAuthority.Identity own;
  private volatile Optional<ClusterAuthority.Identity> publicIdentity = Optional.empty();

  // Guarded by `this`.
  private Optional<PublicCertificate.ModifiedTimes> modifiedTimes = Optional.empty();
  private Optional<ForBrowsers> forBrowsers = Optional.empty();

  private volatile SSLContext context;
  private volatile SSLContext browserContext;
  private volatile Optional<String> warning = Optional.empty();

  /// Supplies the certificate for a pending ACME challenge (RFC 8737), or empty if there is none.
  private volatile Supplier<Optional<ClusterAuthority.Identity>> challenge = Optional::empty;

  /// The certificate for browsers, with the inputs that it was derived from.
  private record ForBrowsers(
      KeySalt salt, List<String> hosts, long period, ClusterAuthority.Identity identity) {}

  /// @param server this server's id
  /// @param hosts this server's host names and IP addresses
  /// @param files the public certificate, if one is configured
  public ServerCertificates(
      ClusterAuthority authority,
      String server,
      List<String> hosts,
      Optional<PublicCertificate> files,
      Instant now) {
    this.authority = authority;
    this.server = server;
    this.hosts = List.copyOf(hosts);
    this.files = files;
    own = authority.issue(server, this.hosts, now);
    context = context(own, Optional.empty());
    browserContext = context;
    refresh(now);
  }

  /// Switches to the authority `next`, which issues a new certificate for this server. New
  /// connections are shown that certificate.
  public synchronized void issueFrom(ClusterAuthority next, Instant now) {
    authority = next;
    own = next.issue(server, hosts, now);
    context = context(own, publicIdentity);
  }

  /// Presents this public certificate to new connections.
  public synchronized void usePublic(ClusterAuthority.Identity identity) {
    if (!publicIdentity.equals(Optional.of(identity))) {
      publicIdentity = Optional.of(identity);
      renewContexts();
      log.info(
          "using the public certificate, valid until {}",
          identity.certificate().getNotAfter().toInstant());
    }
  }

  /// Sets the supplier of the certificate that responds to ACME challenges.
  public void setChallengeCertificate(Supplier<Optional<ClusterAuthority.Identity>> next) {
    challenge = next;
  }

  private void renewContexts() {
    context = context(own, publicIdentity);
    browserContext =
        forBrowsers.map(last -> context(last.identity(), publicIdentity)).orElse(context);
  }

  /// Issues a new certificate for browsers if the authority or `servers` have changed, or if a new
  /// `ClusterAuthority.BROWSER_PERIOD` has begun.
  ///
  /// @param servers the host names and IP addresses of all servers in the cluster
  public synchronized void refreshForBrowsers(Collection<String> servers, Instant now) {
    List<String> names = servers.stream().distinct().sorted().toList();
    long period = ClusterAuthority.browserPeriod(now);
    boolean isCurrent =
        forBrowsers
            .filter(last ->
                last.salt().equals(authority.salt())
                    && last.hosts().equals(names)
                    && last.period() == period)
            .isPresent();
    if (!isCurrent) {
      ClusterAuthority.Identity identity = authority.issueForBrowsers(names, now);
      forBrowsers = Optional.of(new ForBrowsers(authority.salt(), names, period, identity));
      browserContext = context(identity, publicIdentity);
    }
  }

  /// Returns the salt of the current authority.
  public KeySalt salt() {
    return authority.salt();
  }

  /// Renews this server's certificate if it is due, and reloads the public certificate if its files
  /// have changed. Existing connections are not affected. Call this every few seconds.
  public synchronized void refresh(Instant now) {
    boolean isDue =
        now.isAfter(own.certificate().getNotBefore().toInstant().plus(RENEWED_AFTER))
            || now.isBefore(own.certificate().getNotBefore().toInstant());
    if (isDue) {
      own = authority.issue(server, hosts, now);
      log.info(
          "issued a new certificate, valid until {}", own.certificate().getNotAfter().toInstant());
    }
    boolean isNew = files.isPresent() && read(files.get(), now);
    if (isDue || isNew) {
      renewContexts();
    }
  }

  /// Reloads the public certificate if necessary. Returns true if a new one was loaded.
  private boolean read(PublicCertificate from, Instant now) {
    Optional<PublicCertificate.ModifiedTimes> latest = from.modifiedTimes();
    boolean isNew = false;
    Optional<String> fault = Optional.empty();
    if (publicIdentity.isEmpty() || !latest.equals(modifiedTimes)) {
      try {
        publicIdentity = Optional.of(from.read(now));
        modifiedTimes = latest;
        isNew = true;
        log.info(
            "using the public certificate in {}, valid until {}",
            from.certificate(),
            publicIdentity.get().certificate().getNotAfter().toInstant());
      } catch (PublicCertificate.UnusableException e) {
        fault =
            Optional.of(
                e.getMessage()
                    + (publicIdentity.isPresent()
                        ? "; the previous certificate is still in use"
                        : "; using the cluster's own certificate instead"));
      }
    }
    Optional<String> next =
        fault.or(() -> publicIdentity.flatMap(used -> from.warning(used.certificate(), now)));
    if (next.isPresent() && !next.equals(warning)) {
      log.warn("public certificate: {}", next.get());
    }
    warning = next;
    return isNew;
  }

  /// Returns the current warning about the public certificate, if any.
  public Optional<String> warning() {
    return warning;
  }

  /// Returns when the certificates in use expire.
  public Expiry expiry() {
    return new Expiry(notAfter(own), publicIdentity.map(ServerCertificates::notAfter));
  }

  /// The expiry times of this server's own certificate and of the public one, if any.
  public record Expiry(Instant own, Optional<Instant> publicCertificate) {}

  private static Instant notAfter(ClusterAuthority.Identity identity) {
    return identity.certificate().getNotAfter().toInstant();
  }

  /// Returns the fingerprint that clients pin, or compare with `--fingerprint`.
  public String fingerprint() {
    return authority.fingerprint();
  }

  /// Performs the server side of the TLS handshake on a new connection.
  ///
  /// @param in the whole input of `socket`, including bytes that were already read
  SecuredSocket accept(Socket socket, InputStream in, LimitedRecords.Listener listener)
      throws IOException {
    LimitedRecords records = new LimitedRecords(in, listener);
    SSLSocket tls = (SSLSocket) context.getSocketFactory().createSocket(socket, records, true);
    SSLParameters parameters = tls.getSSLParameters();
    TlsSettings.apply(parameters);
    tls.setSSLParameters(parameters);
    tls.setHandshakeApplicationProtocolSelector(
        (_, offered) -> chooseProtocol(offered, TlsSettings.APPLICATION_PROTOCOL));
    tls.startHandshake();
    return new SecuredSocket(
        socket, records.establish(tls.getInputStream()), tls.getOutputStream(), Optional.of(tls));
  }

  /// Chooses the application protocol (ALPN). An empty result means that the connection proceeds
  /// without a negotiated protocol.
  private String chooseProtocol(List<String> offered, String... own) {
    if (offered.contains(TlsSettings.ACME_PROTOCOL) && challenge.get().isPresent()) {
      return TlsSettings.ACME_PROTOCOL;
    }
    return Stream.of(own).filter(offered::contains).findFirst().orElse("");
  }

  /// Creates the server's side of a new connection from a browser.
  public SSLEngine browserEngine() {
    SSLEngine engine = browserContext.createSSLEngine();
    engine.setUseClientMode(false);
    SSLParameters parameters = engine.getSSLParameters();
    TlsSettings.apply(parameters);
    engine.setSSLParameters(parameters);
    engine.setHandshakeApplicationProtocolSelector(
        (_, offered) -> chooseProtocol(offered, TlsSettings.HTTP_2, "http/1.1"));
    return engine;
  }

  private SSLContext context(
      ClusterAuthority.Identity own, Optional<ClusterAuthority.Identity> publicIdentity) {
    return TlsSettings.context(
        new KeyManager[] {new Keys(own, publicIdentity, () -> challenge.get())});
  }

  /// Chooses the certificate for a connection.
  private static final class Keys extends X509ExtendedKeyManager {
    private static final String OWN = "own";
    private static final String PUBLIC = "public";
    private static final String CHALLENGE = "proof";

    private final ClusterAuthority.Identity own;
    private final Optional<ClusterAuthority.Identity> publicIdentity;
    private final Supplier<Optional<ClusterAuthority.Identity>> challenge;

    Keys(
        ClusterAuthority.Identity own,
        Optional<ClusterAuthority.Identity> publicIdentity,
        Supplier<Optional<ClusterAuthority.Identity>> challenge) {
      this.own = own;
      this.publicIdentity = publicIdentity;
      this.challenge = challenge;
    }

    private ClusterAuthority.Identity identity(String alias) {
      return switch (alias) {
        case PUBLIC -> publicIdentity.orElse(own);
        case CHALLENGE -> challenge.get().orElse(own);
        default -> own;
      };
    }

    @Override
    public String chooseEngineServerAlias(String keyType, Principal[] issuers, SSLEngine engine) {
      return alias(keyType, engine.getHandshakeApplicationProtocol());
    }

    @Override
    public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
      return alias(keyType, ((SSLSocket) socket).getHandshakeApplicationProtocol());
    }

    private String alias(String keyType, String protocol) {
      String alias =
          switch (protocol) {
            case TlsSettings.APPLICATION_PROTOCOL -> OWN;
            case TlsSettings.ACME_PROTOCOL -> CHALLENGE;
            case null, default -> publicIdentity.isEmpty() ? OWN : PUBLIC;
          };
      // Return null if the key is of another type. The JDK then asks again with the next key type.
      return identity(alias).key().getAlgorithm().equals(keyType) ? alias : null;
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return identity(alias).chain().toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return identity(alias).key();
    }

    @Override
    public String[] getServerAliases(String keyType, Principal[] issuers) {
      return new String[] {OWN, PUBLIC};
    }

    @Override
    public String[] getClientAliases(String keyType, Principal[] issuers) {
      return new String[0];
    }

    @Override
    public String chooseClientAlias(String[] keyType, Principal[] issuers, Socket socket) {
      return null;
    }
  }
}
