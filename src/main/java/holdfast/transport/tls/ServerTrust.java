package holdfast.transport.tls;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Verifies that a client is talking to the right cluster, by the key of the cluster's authority.
/// The key is either configured or pinned on first use. All servers of a cluster share the
/// authority, so a failover needs no new confirmation. Thread-safe.
public final class ServerTrust {
  private static final Logger log = LoggerFactory.getLogger(ServerTrust.class);

  /// Says where the expected key of the cluster's authority comes from. The source also determines
  /// the error message if a server presents a different key.
  private sealed interface Source {
    record Unencrypted() implements Source {}

    record Given(String fingerprint) implements Source {}

    record Derived(Function<KeySalt, List<String>> fingerprints) implements Source {}

    record Pinned(KnownClusters file, List<String> addresses) implements Source {}
  }

  private final Source source;

  /// The keys that the cluster presented last: its authority's key, followed by the previous
  /// authority's key during a secret rotation. Guarded by `this`.
  private List<String> presented = List.of();

  /// The newest key that each address has presented.
  private final Map<String, String> newest = new ConcurrentHashMap<>();

  /// The authority keys that have been replaced in a secret rotation. A key is known to be replaced
  /// once a server presents a new key that the old key has cross-signed, or once this client has
  /// the new secret.
  private final Set<String> replaced = ConcurrentHashMap.newKeySet();

  /// Local addresses that are forwarded to a remote server, as with a container's published port or
  /// `ssh -L`. Connections to these addresses need TLS, because the remote server rejects plain
  /// text.
  private final Set<String> forwarded = ConcurrentHashMap.newKeySet();

  /// Thrown if a server cannot be trusted. The message says why and what to do.
  public static class UntrustedException extends IOException {
    private static final long serialVersionUID = 1L;

    UntrustedException(String message) {
      super(message);
    }
  }

  /// Thrown if a server responds to TLS with plain text.
  public static final class NotEncryptedException extends UntrustedException {
    private static final long serialVersionUID = 1L;

    NotEncryptedException(String message) {
      super(message);
    }
  }

  /// Thrown if a server belongs to another cluster or has a different secret.
  public static final class OtherKeyException extends UntrustedException {
    private static final long serialVersionUID = 1L;

    OtherKeyException(String message) {
      super(message);
    }
  }

  /// Thrown if a server does not belong to a cluster yet. Its key is temporary and must not be
  /// pinned, so only a client that knows the secret can verify it.
  public static final class NoClusterException extends IOException {
    private static final long serialVersionUID = 1L;

    NoClusterException(String message) {
      super(message);
    }
  }

  private ServerTrust(Source source) {
    this.source = source;
  }

  /// Trusts any server, and never encrypts.
  public static ServerTrust unencrypted() {
    return new ServerTrust(new Source.Unencrypted());
  }

  /// Trusts only the servers of the cluster whose authority has this fingerprint.
  public static ServerTrust of(String fingerprint) {
    return new ServerTrust(new Source.Given(fingerprint));
  }

  /// Trusts only servers that know the cluster secret, including servers that do not belong to a
  /// cluster yet.
  ///
  /// @param fingerprints maps a salt to the fingerprints of the trusted authorities, one per valid
  ///   secret; may be slow
  public static ServerTrust derived(Function<KeySalt, List<String>> fingerprints) {
    return new ServerTrust(new Source.Derived(fingerprints));
  }

  /// Trusts on first use, like `pinned`, with the current user's file.
  public static ServerTrust ofUser(List<String> addresses) {
    return pinned(KnownClusters.ofUser(System.getenv()), addresses);
  }

  /// Trusts on first use: accepts any cluster on the first connection to one of `addresses`
  /// (`host:port`), and only that cluster afterwards.
  public static ServerTrust pinned(KnownClusters file, List<String> addresses) {
    return new ServerTrust(new Source.Pinned(file, List.copyOf(addresses)));
  }

  /// Returns whether a connection to this address stays on this machine, and so needs no
  /// encryption.
  public static boolean isLocal(InetAddress address) {
    return address.isLoopbackAddress();
  }

  /// Encrypts future connections to `address`, because its server rejected plain text. Returns
  /// false if this client never encrypts.
  public boolean encryptFromNowOn(String address) {
    forwarded.add(address);
    return encrypts();
  }

  /// Returns whether this client ever encrypts.
  public boolean encrypts() {
    return !(source instanceof Source.Unencrypted);
  }

  /// Returns whether a server must present a key that is already known.
  public boolean knowsKey() throws UntrustedException {
    return source instanceof Source.Pinned known ? !pinned(known).isEmpty() : encrypts();
  }

  /// Returns whether to connect in plain text. If the cluster's key is known, TLS is used even for
  /// a loopback address. This is because a loopback port may be forwarded to another machine, or
  /// another local user may listen on it while the server is down.
  private boolean isPlain(InetAddress remote, String address) throws UntrustedException {
    return switch (source) {
      case Source.Unencrypted() -> true;
      case Source.Given _, Source.Derived _ -> false;
      case Source.Pinned known ->
          isLocal(remote) && !forwarded.contains(address) && pinned(known).isEmpty();
    };
  }

  private List<String> pinned(Source.Pinned known) throws UntrustedException {
    try {
      List<String> last = presented();
      return last.isEmpty() ? known.file().keys(known.addresses()) : last;
    } catch (IOException e) {
      throw new UntrustedException(
          "cannot read the cluster's pinned key from %s: %s".formatted(known.file().file(), e));
    }
  }

  private synchronized List<String> presented() {
    return presented;
  }

  /// Returns the fingerprint of the cluster's key, or empty if no server has been reached over TLS.
  public Optional<String> clusterKey() {
    return presented().stream().findFirst();
  }

  /// Returns whether the server at `address` knows only the old secret during a secret rotation.
  /// That is the case if it presented a key that is known to have been replaced. A replacement
  /// becomes known when this client has the new secret, or when another server presents a new key
  /// that is cross-signed with the old one.
  public boolean isOutdated(String address) {
    return Optional.ofNullable(newest.get(address)).filter(replaced::contains).isPresent();
  }

  /// Starts TLS on a connected socket, unless the server is on this machine and no key is known.
  ///
  /// @param address `host:port` as the user knows it
  /// @param timeout the read timeout during the handshake
  /// @throws UntrustedException if another cluster or a man in the middle responds
  public SecuredSocket secure(Socket connected, String address, Duration timeout)
      throws IOException {
    return isPlain(connected.getInetAddress(), address)
        ? SecuredSocket.plain(connected)
        : encrypt(connected, address, timeout);
  }

  SecuredSocket encrypt(Socket connected, String address, Duration timeout) throws IOException {
    Check check = new Check(address);
    int previousTimeout = connected.getSoTimeout();
    connected.setSoTimeout(Math.toIntExact(timeout.toMillis()));
    try {
      SecuredSocket secured =
          SecuredSocket.handshake(
              connected, TlsSettings.client(connected, new ChainCheck(check::check)));
      connected.setSoTimeout(previousTimeout);
      return secured;
    } catch (SSLException e) {
      throw check.reason(e);
    }
  }

  /// Returns the acceptable fingerprints, or an empty list if any authority is acceptable.
  private List<String> expected(KeySalt salt) throws UntrustedException {
    return switch (source) {
      case Source.Unencrypted() -> List.of();
      case Source.Given(var fingerprint) -> {
        List<String> last = presented();
        yield last.isEmpty() ? List.of(fingerprint) : last;
      }
      case Source.Derived(var fingerprints) -> fingerprints.apply(salt);
      case Source.Pinned known -> pinned(known);
    };
  }

  /// Checks a server's keys against the expected ones, and records them.
  ///
  /// @param keys the fingerprints of the authorities that signed the server's chain, issuer first
  private void verify(String address, KeySalt salt, List<String> keys) throws IOException {
    if (!salt.isOfCluster() && !(source instanceof Source.Derived)) {
      throw new NoClusterException(
          address
              + " does not belong to a cluster yet; a new cluster needs all of its servers running");
    }
    List<String> known = expected(salt);
    newest.put(address, keys.getFirst());
    keys.stream().skip(1).forEach(replaced::add);
    if (source instanceof Source.Derived) {
      known.stream().skip(1).forEach(replaced::add);
    }
    if (!known.isEmpty() && Collections.disjoint(known, keys)) {
      throw new OtherKeyException(
          switch (source) {
            case Source.Given _, Source.Derived _, Source.Unencrypted() ->
                "%s presented the key %s instead of the expected %s: it belongs to another cluster, or the connection is being intercepted"
                    .formatted(address, keys.getFirst(), known.getFirst());
            case Source.Pinned(var file, _) ->
                "%s presented the key %s instead of the key %s, which was pinned on the first connection. Either the cluster has a new cluster.secret, or the connection is being intercepted. Ask the operator which key `status` prints. If that is the presented key, remove the pinned key from %s"
                    .formatted(address, keys.getFirst(), known.getFirst(), file.file());
          });
    }
    if (salt.isOfCluster()) {
      synchronized (this) {
        presented = keys;
      }
    }
    if (source instanceof Source.Pinned(var file, _)) {
      try {
        file.pin(address, keys);
      } catch (IOException e) {
        log.warn(
            "cannot save the cluster's key in {} ({}), so this client will not detect a changed key the next time it starts; set HOME to a writable directory",
            file.file(),
            e.toString());
      }
    }
  }

  /// Verifies the certificate of one server.
  private final class Check {
    private final String address;
    private Optional<IOException> rejection = Optional.empty();

    Check(String address) {
      this.address = address;
    }

    /// Returns the exception to report for a failed handshake.
    IOException reason(SSLException e) {
      boolean isPlain = TlsSettings.isNotTls(e);
      return rejection.orElse(
          isPlain
              ? new NotEncryptedException(address + " does not use TLS; " + reasonOfPlain())
              : e);
    }

    private String reasonOfPlain() {
      return source instanceof Source.Pinned(var file, _)
          ? "if this address used to belong to another cluster, remove the line with this address from "
              + file.file()
          : "check that this address belongs to a Holdfast server that accepts connections from other machines";
    }

    private void check(X509Certificate[] chain) throws CertificateException {
      try {
        if (chain.length < 2) {
          throw new UntrustedException(
              address + " presented a certificate that was not issued by a Holdfast cluster");
        }
        List<String> keys = ClusterAuthority.of(List.of(chain));
        if (keys.isEmpty()) {
          throw new UntrustedException(
              address + " presented a certificate with an invalid signature");
        }
        Instant since = chain[0].getNotBefore().toInstant();
        Instant until = chain[0].getNotAfter().toInstant();
        Instant now = Instant.now();
        if (now.isBefore(since) || now.isAfter(until)) {
          // Give today's date without the time. A client reports each distinct message once, so a
          // message that included the time would be reported at every attempt.
          throw new UntrustedException(
              "%s shows a certificate valid from %s to %s, but today is %s; check this machine's clock and the server's clock"
                  .formatted(address, since, until, LocalDate.ofInstant(now, ZoneOffset.UTC)));
        }
        verify(address, KeySalt.of(chain[1]), keys);
      } catch (IOException e) {
        rejection = Optional.of(e);
        throw new CertificateException(e.getMessage());
      }
    }
  }
}
