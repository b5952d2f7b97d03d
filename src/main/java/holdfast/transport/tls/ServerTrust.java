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

/// How a client knows that it talks to its cluster: by the key of the cluster's authority, given
/// beforehand or remembered from the first visit. All servers of a cluster have the same one, so
/// that a failover asks nothing. For any number of threads.
public final class ServerTrust {
  private static final Logger log = LoggerFactory.getLogger(ServerTrust.class);

  /// Where the key comes from, for the sentence about another one.
  private sealed interface Source {
    record Unencrypted() implements Source {}

    record Given(String fingerprint) implements Source {}

    record Derived(Function<KeySalt, List<String>> fingerprints) implements Source {}

    record Remembered(KnownClusters file, List<String> addresses) implements Source {}
  }

  private final Source source;

  /// The keys that the cluster showed to this client last: its authority's, and that of the one
  /// before while servers vouch for the new one with it. Guarded by `this`.
  private List<String> shown = List.of();

  /// The key that each address showed last, that of its newest secret.
  private final Map<String, String> newest = new ConcurrentHashMap<>();

  /// Keys that some server, or this client, has replaced by another one.
  private final Set<String> replaced = ConcurrentHashMap.newKeySet();

  /// Addresses of this machine that lead to servers elsewhere, as published ports of containers and
  /// `ssh -L` do: those refuse plain text.
  private final Set<String> forwarded = ConcurrentHashMap.newKeySet();

  /// A server that cannot be trusted; the message says why and what to do.
  public static class UntrustedException extends IOException {
    private static final long serialVersionUID = 1L;

    UntrustedException(String message) {
      super(message);
    }
  }

  /// A server that answers TLS with plain text.
  public static final class NotEncryptedException extends UntrustedException {
    private static final long serialVersionUID = 1L;

    NotEncryptedException(String message) {
      super(message);
    }
  }

  /// A server of another cluster, or of this one with another secret.
  public static final class OtherKeyException extends UntrustedException {
    private static final long serialVersionUID = 1L;

    OtherKeyException(String message) {
      super(message);
    }
  }

  /// A server that has no cluster yet. Its key is for the time until then, so only those who know
  /// the secret can recognise it.
  public static final class NoClusterException extends IOException {
    private static final long serialVersionUID = 1L;

    NoClusterException(String message) {
      super(message);
    }
  }

  private ServerTrust(Source source) {
    this.source = source;
  }

  /// Whichever server answers, without encryption.
  public static ServerTrust unencrypted() {
    return new ServerTrust(new Source.Unencrypted());
  }

  /// Only servers of the cluster whose authority has this fingerprint.
  public static ServerTrust of(String fingerprint) {
    return new ServerTrust(new Source.Given(fingerprint));
  }

  /// Only servers that have the cluster's secret, with or without a cluster.
  ///
  /// @param fingerprints of the authorities that valid secrets make with a salt; may take a while
  public static ServerTrust derived(Function<KeySalt, List<String>> fingerprints) {
    return new ServerTrust(new Source.Derived(fingerprints));
  }

  /// As `remembered`, in the file of the user who runs this.
  public static ServerTrust ofUser(List<String> addresses) {
    return remembered(KnownClusters.ofUser(System.getenv()), addresses);
  }

  /// The cluster that was found at one of `addresses` (`host:port`) at the first visit; at the
  /// first visit, whichever answers.
  public static ServerTrust remembered(KnownClusters file, List<String> addresses) {
    return new ServerTrust(new Source.Remembered(file, List.copyOf(addresses)));
  }

  /// Whether a connection to this address needs no encryption, since it does not leave the machine.
  public static boolean isHere(InetAddress address) {
    return address.isLoopbackAddress();
  }

  /// Encrypts the next connections to `address`, since the server refused plain text. False if this
  /// client never encrypts.
  public boolean encryptFromNowOn(String address) {
    forwarded.add(address);
    return encrypts();
  }

  /// Whether this client ever encrypts.
  public boolean encrypts() {
    return !(source instanceof Source.Unencrypted);
  }

  /// Whether to connect in plain text. A known key means TLS, even on this machine: its ports may
  /// lead elsewhere, and another user may listen there while the server is down.
  private boolean isPlain(InetAddress remote, String address) throws UntrustedException {
    return switch (source) {
      case Source.Unencrypted() -> true;
      case Source.Given _, Source.Derived _ -> false;
      case Source.Remembered known ->
          isHere(remote) && !forwarded.contains(address) && remembered(known).isEmpty();
    };
  }

  private List<String> remembered(Source.Remembered known) throws UntrustedException {
    try {
      List<String> last = shown();
      return last.isEmpty() ? known.file().keys(known.addresses()) : last;
    } catch (IOException e) {
      throw new UntrustedException(
          "%s cannot be read, so that it is unknown which key the cluster showed at the first visit: %s"
              .formatted(known.file().file(), e));
    }
  }

  private synchronized List<String> shown() {
    return shown;
  }

  /// The fingerprint of the key that the cluster has shown; empty if no server was reached with
  /// TLS.
  public Optional<String> clusterKey() {
    return shown().stream().findFirst();
  }

  /// Whether the server at `address` knows only a secret that is being replaced, as far as the
  /// servers that were reached tell. Those that know the new one vouch for it with the old one.
  public boolean isOutdated(String address) {
    return Optional.ofNullable(newest.get(address)).filter(replaced::contains).isPresent();
  }

  /// Encrypts a connected socket, unless it leads to this machine and no key is known.
  ///
  /// @param address `host:port` as the user knows it
  /// @param within how long the server may take
  /// @throws UntrustedException if another cluster answers, or somebody in between
  public SecuredSocket secure(Socket connected, String address, Duration within)
      throws IOException {
    return isPlain(connected.getInetAddress(), address)
        ? SecuredSocket.plain(connected)
        : encrypt(connected, address, within);
  }

  SecuredSocket encrypt(Socket connected, String address, Duration within) throws IOException {
    Check check = new Check(address);
    int timeout = connected.getSoTimeout();
    connected.setSoTimeout(Math.toIntExact(within.toMillis()));
    try {
      SecuredSocket secured =
          SecuredSocket.handshake(
              connected, TlsSettings.client(connected, new ChainCheck(check::check)));
      connected.setSoTimeout(timeout);
      return secured;
    } catch (SSLException e) {
      throw check.reason(e);
    }
  }

  /// The fingerprints of which an authority must have one; empty: any will do.
  private List<String> expected(KeySalt salt) throws UntrustedException {
    return switch (source) {
      case Source.Unencrypted() -> List.of();
      case Source.Given(var fingerprint) -> {
        List<String> last = shown();
        yield last.isEmpty() ? List.of(fingerprint) : last;
      }
      case Source.Derived(var fingerprints) -> fingerprints.apply(salt);
      case Source.Remembered known -> remembered(known);
    };
  }

  /// @param keys of the authorities that vouch for the server, its own first
  private void judge(String address, KeySalt salt, List<String> keys) throws IOException {
    if (!salt.isOfCluster() && !(source instanceof Source.Derived)) {
      throw new NoClusterException(address + " has no cluster yet");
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
                "%s shows the key %s and not %s, which was expected: it belongs to another cluster, or somebody in between reads along"
                    .formatted(address, keys.getFirst(), known.getFirst());
            case Source.Remembered(var file, _) ->
                "%s shows the key %s; at the first visit it was %s. Either the cluster has a new cluster.secret, or somebody in between reads along. Ask its operator, whose `status` prints the key; if it is the new one, remove the old one from %s"
                    .formatted(address, keys.getFirst(), known.getFirst(), file.file());
          });
    }
    if (salt.isOfCluster()) {
      synchronized (this) {
        shown = keys;
      }
    }
    if (source instanceof Source.Remembered(var file, _)) {
      try {
        file.remember(address, keys);
      } catch (IOException e) {
        log.warn(
            "cannot write {}, so the next start will trust any key; set HOME to a writable folder: {}",
            file.file(),
            e.toString());
      }
    }
  }

  /// Judges one server by its certificate.
  private final class Check {
    private final String address;
    private Optional<IOException> refusal = Optional.empty();

    Check(String address) {
      this.address = address;
    }

    /// What to tell about a handshake that failed.
    IOException reason(SSLException e) {
      boolean isPlain = TlsSettings.isNotTls(e);
      return refusal.orElse(
          isPlain
              ? new NotEncryptedException(address + " does not encrypt: " + reasonOfPlain())
              : e);
    }

    private String reasonOfPlain() {
      return source instanceof Source.Remembered(var file, _)
          ? "if another cluster was there at the first visit, remove its line from " + file.file()
          : "is it a Holdfast server, and one that other machines reach?";
    }

    private void check(X509Certificate[] chain) throws CertificateException {
      try {
        if (chain.length < 2) {
          throw new UntrustedException(
              address + " shows a certificate that no cluster's authority has issued");
        }
        List<String> keys = ClusterAuthority.of(List.of(chain));
        if (keys.isEmpty()) {
          throw new UntrustedException(
              address + " shows a certificate that its authority has not signed");
        }
        Instant since = chain[0].getNotBefore().toInstant();
        Instant until = chain[0].getNotAfter().toInstant();
        Instant now = Instant.now();
        if (now.isBefore(since) || now.isAfter(until)) {
          // Clients report each message once, so it must not change with every attempt.
          throw new UntrustedException(
              "%s shows a certificate valid from %s to %s, and here it is %s: is this machine's clock right, and that server's?"
                  .formatted(address, since, until, LocalDate.ofInstant(now, ZoneOffset.UTC)));
        }
        judge(address, KeySalt.of(chain[1]), keys);
      } catch (IOException e) {
        refusal = Optional.of(e);
        throw new CertificateException(e.getMessage());
      }
    }
  }
}
