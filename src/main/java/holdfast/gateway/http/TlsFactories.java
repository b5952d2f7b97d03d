package holdfast.gateway.http;

import holdfast.transport.tls.RecordLimits;
import holdfast.transport.tls.TlsSettings;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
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
    SslConnectionFactory tls =
        new SslConnectionFactory(contexts, ALPN) {
          @Override
          protected SslConnection newSslConnection(
              Connector connector, EndPoint endPoint, SSLEngine engine) {
            return new LimitedConnection(connector, this, endPoint, engine);
          }
        };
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

  /// A TLS connection that enforces [RecordLimits].
  private static final class LimitedConnection extends SslConnection {
    private final RecordLimits limits = new RecordLimits();

    LimitedConnection(
        Connector connector, SslConnectionFactory factory, EndPoint endPoint, SSLEngine engine) {
      super(
          connector.getByteBufferPool(),
          connector.getExecutor(),
          factory.getSslContextFactory(),
          endPoint,
          engine,
          factory.isDirectBuffersForEncryption(),
          factory.isDirectBuffersForDecryption());
    }

    /// Unwraps one record. `input` always starts at a record boundary.
    @Override
    protected SSLEngineResult unwrap(SSLEngine engine, ByteBuffer input, ByteBuffer output)
        throws SSLException {
      int start = input.position();
      if (input.remaining() >= RecordLimits.HEADER_BYTES
          && RecordLimits.isHello(input.get(start))) {
        int bytes = RecordLimits.recordBytes(input.get(start + 3), input.get(start + 4));
        if (bytes <= input.remaining()) {
          limits.onHello(bytes);
        }
        return super.unwrap(engine, input, output);
      }
      SSLEngineResult result = super.unwrap(engine, input, output);
      try {
        limits.onControl(result.bytesProduced() == 0 ? result.bytesConsumed() : 0);
      } catch (SSLException e) {
        // Close the socket before throwing. Otherwise Jetty would keep its responses to the
        // client's TLS key updates in memory until the client has read them all.
        getEndPoint().close(e);
        throw e;
      }
      return result;
    }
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
