package holdfast.server.keys;

import holdfast.config.ServerConfig;
import holdfast.node.host.WorkerThread;
import holdfast.node.host.Workers;
import holdfast.replication.log.Member;
import holdfast.transport.tls.PublicCertificate;
import holdfast.transport.tls.ServerCertificates;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Issues and renews this server's TLS certificates. Their CA is derived from the cluster secret.
/// No certificates are needed if all servers and clients are on this machine.
public final class ServerEncryption implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ServerEncryption.class);

  /// Interval between checks for changed certificate files and for expiring certificates.
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  /// The shorter check interval used until the cluster is bootstrapped. Bootstrapping may change
  /// the key salt, and the certificates must then be reissued promptly.
  private static final Duration BOOTSTRAP_CHECK_INTERVAL = Duration.ofMillis(50);

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

  private final Optional<ServerCertificates> certificates;
  private final Optional<Workers.Worker> worker;

  private ServerEncryption(
      Optional<ServerCertificates> certificates, Optional<Workers.Worker> worker) {
    this.certificates = certificates;
    this.worker = worker;
  }

  /// Prepares this server's certificates and TLS ports.
  ///
  /// @param browserHosts names and addresses of all servers
  public static ServerEncryption start(
      ServerConfig config,
      Member own,
      ServerKeys keys,
      Supplier<List<String>> browserHosts,
      InstantSource clock) {
    if (!config.isOpen()) {
      if (config.encryption().certificate().isPresent()) {
        log.info(
            "tls.certificate is unused until `init` or `open` puts this server on the network");
      }
      return new ServerEncryption(Optional.empty(), Optional.empty());
    }
    ServerCertificates certificates =
        new ServerCertificates(
            keys.authority(),
            own.id().toString(),
            Stream.of(own.host(), "localhost", "127.0.0.1", "::1").distinct().toList(),
            config
                .encryption()
                .certificate()
                .map(files -> new PublicCertificate(files.certificate(), files.key())),
            clock.instant());
    return new ServerEncryption(
        Optional.of(certificates),
        Optional.of(
            WorkerThread.start(
                "certificates",
                new Workers.Work() {
                  @Override
                  public long step() {
                    if (!keys.salt().equals(certificates.salt())) {
                      certificates.issueFrom(keys.authority(), clock.instant());
                      logFingerprint(certificates);
                    }
                    certificates.refresh(clock.instant());
                    boolean isBootstrapped = certificates.salt().isOfCluster();
                    if (isBootstrapped && config.web().address().isPresent()) {
                      certificates.refreshForBrowsers(browserHosts.get(), clock.instant());
                    }
                    return (isBootstrapped ? CHECK_INTERVAL : BOOTSTRAP_CHECK_INTERVAL).toNanos();
                  }

                  @Override
                  public void close() {}
                })));
  }

  public Optional<ServerCertificates> certificates() {
    return certificates;
  }

  /// Logs whether connections are encrypted.
  public void logState(Member own) {
    if (certificates.isEmpty()) {
      log.info("no encryption: {} accepts connections from this machine only", own.host());
    } else if (certificates.get().salt().isOfCluster()) {
      logFingerprint(certificates.get());
    }
  }

  private static void logFingerprint(ServerCertificates certificates) {
    log.info(
        "connections from other machines are encrypted; fingerprint of the cluster's key: {}",
        certificates.fingerprint());
  }

  /// Returns the warning about the public certificate, if there is one.
  public Optional<String> warning() {
    return certificates.flatMap(ServerCertificates::warning);
  }

  @Override
  public void close() {
    worker.ifPresent(thread -> thread.close(STOP_TIMEOUT));
  }
}
