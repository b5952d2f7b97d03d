package holdfast.gateway.http;

import holdfast.transport.tls.TlsSettings;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.io.ssl.SslHandshakeListener;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.DetectorConnectionFactory;
import org.eclipse.jetty.server.NegotiatingServerConnection;
import org.eclipse.jetty.server.NegotiatingServerConnectionFactory;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/// Jetty connection factories for serving both TLS and plain text on one port. The engines come
/// from `ServerCertificates`, which renews certificates and chooses the application protocol (ALPN)
/// for all ports.
final class TlsFactories {
  private static final String ALPN = "alpn";

  private TlsFactories() {}

  /// Creates the factory that detects whether a client begins with a TLS handshake. If it does, the
  /// factory starts TLS. Otherwise, it passes the connection to the connector's next protocol.
  static ConnectionFactory detector(Supplier<SSLEngine> engines) {
    SslContextFactory.Server contexts =
        new SslContextFactory.Server() {
          @Override
          public SSLEngine newSSLEngine() {
            return engines.get();
          }

          @Override
          public SSLEngine newSSLEngine(InetSocketAddress client) {
            return engines.get();
          }
        };
    contexts.setSslContext(TlsSettings.emptyContext());
    SslConnectionFactory tls = new SslConnectionFactory(contexts, ALPN);
    // Jetty's SecureRequestCustomizer would reject a request whose host is not in the certificate.
    tls.setEnsureSecureRequestCustomizer(false);
    return new DetectorConnectionFactory(tls);
  }

  /// Creates the factory that continues with HTTP/2 or HTTP/1 after the handshake.
  static ConnectionFactory negotiator() {
    return new NegotiatingServerConnectionFactory(
        ALPN, TlsSettings.HTTP_2, HttpVersion.HTTP_1_1.asString()) {
      @Override
      protected AbstractConnection newServerConnection(
          Connector connector,
          EndPoint endPoint,
          SSLEngine engine,
          List<String> protocols,
          String defaultProtocol) {
        Negotiation negotiation =
            new Negotiation(connector, endPoint, engine, protocols, defaultProtocol);
        ((SslConnection.SslEndPoint) endPoint).getSslConnection().addHandshakeListener(negotiation);
        return negotiation;
      }
    };
  }

  private static final class Negotiation extends NegotiatingServerConnection
      implements SslHandshakeListener {
    Negotiation(
        Connector connector,
        EndPoint endPoint,
        SSLEngine engine,
        List<String> protocols,
        String defaultProtocol) {
      super(connector, endPoint, engine, protocols, defaultProtocol);
    }

    @Override
    public void handshakeSucceeded(Event event) {
      String chosen = getSSLEngine().getApplicationProtocol();
      setProtocol(getProtocols().contains(chosen) ? chosen : getDefaultProtocol());
    }
  }
}
