package holdfast.server.acme;

import holdfast.api.ErrorCode;
import holdfast.api.ServerStatus;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.Command;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RequestKey;
import holdfast.config.ClusterSecret;
import holdfast.config.ServerConfig;
import holdfast.node.Node;
import holdfast.node.ReplicaExecutor;
import holdfast.node.host.Workers;
import holdfast.node.status.ClusterViews;
import holdfast.server.keys.ServerKeys;
import holdfast.service.admin.CertificateOrders;
import holdfast.storage.Reads;
import holdfast.transport.tls.ClusterAuthority;
import holdfast.transport.tls.ServerCertificates;
import java.net.URI;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Obtains and renews one certificate for the cluster's web host names from a public CA (ACME, RFC
/// 8555). The primary places the order. For each name, the CA connects to port 443 at any one of
/// the name's addresses, and expects the response to a TLS-ALPN-01 challenge (RFC 8737). The
/// primary therefore replicates that response to all servers before it asks the CA to connect.
///
/// The first order waits until all servers have been restarted with the new web settings, because
/// the CA may connect to any server and tries only once.
public final class AcmeOrders implements Workers.Work, CertificateOrders {
  /// How long an operator waits for the result of an order.
  public static final Duration ORDER_TIMEOUT = Duration.ofMinutes(3);

  private static final Logger log = LoggerFactory.getLogger(AcmeOrders.class);

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  /// How long the first certificate order waits for a server that is down, in case that server is
  /// only restarting.
  private static final Duration RESTART_TIMEOUT = Duration.ofMinutes(1);

  /// How long a starting server may take to report its web URL.
  private static final Duration START_TIMEOUT = Duration.ofSeconds(15);

  /// How often the primary asks the CA whether the certificate must be replaced early.
  private static final Duration ADVICE_INTERVAL = Duration.ofHours(6);

  /// How long to wait for the servers to apply a change of the replicated ACME state. If a running
  /// server takes longer, it cannot respond to the CA's challenge in time, and the order may fail.
  private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(10);

  /// Maximum number of attempts to propose a state change. A proposal is lost if the primary fails.
  private static final int PROPOSALS_MAX = 6;

  private static final Duration POLL = Duration.ofMillis(50);

  private final ServerConfig config;
  private final ServerKeys keys;
  private final ServerCertificates certificates;
  private final Reads reads;
  private final ClusterViews views;
  private final ReplicaExecutor replica;
  private volatile Optional<String> warning = Optional.empty();

  /// An operator's pending request to order a certificate. The future completes with an error
  /// message, or with "" on success.
  private final BlockingQueue<CompletableFuture<String>> requests = new ArrayBlockingQueue<>(1);

  /// The `System.nanoTime` at which the first certificate order began to wait for servers that are
  /// down. Empty if no order is waiting for a server that is down.
  private Optional<Long> awaitedNanos = Optional.empty();

  /// The `System.nanoTime` from which to ask the CA for its advice again.
  private long adviceDueNanos = System.nanoTime();

  /// The certificate that the CA has asked to replace. It is not replicated: the next primary asks
  /// for itself.
  private Optional<X509Certificate> obsolete = Optional.empty();

  public AcmeOrders(
      ServerConfig config, ServerKeys keys, ServerCertificates certificates, Node node) {
    this.config = config;
    this.keys = keys;
    this.certificates = certificates;
    this.reads = node.reads();
    this.views = node.views();
    this.replica = node.executor();
    certificates.setChallengeCertificate(this::proof);
  }

  /// Returns the warning for STATUS, if there is one.
  public Optional<String> warning() {
    return warning;
  }

  @Override
  public void orderNow() throws RequestRejectedException, InterruptedException {
    CompletableFuture<String> request = new CompletableFuture<>();
    if (!views.current().isPrimary()) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST, "cannot order a certificate: this server is not the primary");
    }
    if (!requests.offer(request)) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST, "another certificate order is already queued");
    }
    try {
      String fault = request.get(ORDER_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      if (!fault.isEmpty()) {
        throw new RequestRejectedException(
            ErrorCode.BAD_REQUEST, "the certificate order failed: " + fault);
      }
    } catch (ExecutionException | TimeoutException e) {
      throw new RequestRejectedException(
          ErrorCode.TIMEOUT,
          "the result of the certificate order is not known yet; check `status`");
    }
  }

  private AcmeState state() {
    return AcmeState.of(reads.preference(0, AcmeState.PREFERENCE));
  }

  private List<byte[]> secrets() {
    return keys.keys(ClusterSecret.Use.CERTIFICATES);
  }

  /// Returns the host names for the certificate: the name that all servers share, followed by the
  /// name of each server that is up. The CA validates each name by connecting to it.
  private List<String> names() {
    return Stream.concat(
            config.web().url().stream(),
            views.current().servers().stream()
                .filter(ServerStatus::up)
                .flatMap(server -> config.webUrl(server.member()).stream()))
        .filter(url -> AcmeState.URL.matcher(url).matches())
        .map(url -> URI.create(url).getHost())
        .distinct()
        .toList();
  }

  /// Returns the IDs of the servers that can respond to a challenge: they have caught up once, and
  /// their web port is open.
  private List<String> ready() {
    return views.current().servers().stream()
        .filter(server -> server.up() && server.voter() && server.web().isPresent())
        .map(ServerStatus::serverId)
        .toList();
  }

  private Instant now() {
    return Instant.ofEpochMilli(views.time());
  }

  @Override
  public long step() throws InterruptedException {
    try {
      if (views.current().isPrimary()) {
        renew(state());
      } else {
        awaitedNanos = Optional.empty();
      }
      AcmeState state = state();
      Optional<X509Certificate> used = state.key(secrets()).map(key -> install(key, state));
      warning =
          restartWarning(used)
              .or(() -> state.warning(used, names(), now()))
              .or(() -> used.filter(this::isObsolete).flatMap(_ -> state.replacementWarning()));
      if (views.current().isPrimary() && used.isPresent()) {
        askForAdvice(used.get());
      }
    } catch (RuntimeException e) {
      logFailure(e);
    }
    CompletableFuture<String> request = requests.poll(CHECK_INTERVAL.toSeconds(), TimeUnit.SECONDS);
    if (request != null) {
      try {
        request.complete(attempt(state().withoutFailures(), names()).fault());
      } catch (RuntimeException e) {
        request.completeExceptionally(e);
        logFailure(e);
      }
    }
    return 0;
  }

  private static void logFailure(RuntimeException failure) {
    if (!Thread.currentThread().isInterrupted()) {
      log.warn("cannot check the public certificate; will retry", failure);
    }
  }

  /// Returns true if no certificate covers the host name that all servers share, so that the next
  /// order is the first for that name.
  private boolean isFirst(Optional<X509Certificate> used) {
    return used.filter(present -> AcmeState.namesOf(present).contains(names().getFirst()))
        .isEmpty();
  }

  /// Returns a warning if the first certificate order is waiting for servers to be restarted with
  /// the current web settings. The warning lists the running servers whose web URL differs from the
  /// one in this server's config file.
  private Optional<String> restartWarning(Optional<X509Certificate> used) {
    String outdated =
        views.current().servers().stream()
            .filter(server -> hasOtherUrl(server) && !isStarting(server, now()))
            .map(ServerStatus::serverId)
            .collect(Collectors.joining(", "));
    return outdated.isEmpty() || !isFirst(used)
        ? Optional.empty()
        : Optional.of(
            "no public certificate for %s yet: ordering is delayed until server %s has the same web settings as this server. Copy the settings there and restart that server, or run `certificate` to order now"
                .formatted(names().getFirst(), outdated));
  }

  private boolean hasOtherUrl(ServerStatus server) {
    return server.up() && !server.web().equals(config.webUrl(server.member()));
  }

  /// Returns true if `server` may lack a web URL only because it has not opened its port yet.
  static boolean isStarting(ServerStatus server, Instant now) {
    long since = now.minus(START_TIMEOUT).toEpochMilli();
    return server.web().isEmpty() && server.vitals().map(own -> own.upSince() > since).orElse(true);
  }

  /// Returns true if the first certificate order must wait, either because a server still has
  /// outdated web settings, or because a server is down and may be restarting.
  private boolean awaitsRestart(Optional<X509Certificate> used) {
    boolean isOutdated =
        isFirst(used) && views.current().servers().stream().anyMatch(this::hasOtherUrl);
    if (isOutdated
        || !isFirst(used)
        || views.current().servers().stream().allMatch(ServerStatus::up)) {
      awaitedNanos = Optional.empty();
      return isOutdated;
    }
    long now = System.nanoTime();
    awaitedNanos = Optional.of(awaitedNanos.orElse(now));
    return now - awaitedNanos.get() < RESTART_TIMEOUT.toNanos();
  }

  private X509Certificate install(PrivateKey key, AcmeState state) {
    ClusterAuthority.Identity identity = new ClusterAuthority.Identity(key, state.certificates());
    certificates.usePublic(identity);
    return identity.certificate();
  }

  private void renew(AcmeState state) throws InterruptedException {
    Optional<PrivateKey> key = state.key(secrets());
    if (key.isPresent() && !state.isEncryptedUnder(secrets())) {
      log.info("encrypting the key of the public certificate with the current cluster.secret");
      store(state.encrypted(key.get(), secrets()));
      return;
    }
    Optional<X509Certificate> used = state.certificate(secrets());
    List<String> names = names();
    if (!awaitsRestart(used) && state.isDue(worthKeeping(state), names, ready(), now())) {
      attempt(state, names);
    }
  }

  /// Returns the current certificate, unless the CA has asked to replace it.
  private Optional<X509Certificate> worthKeeping(AcmeState state) {
    return state.certificate(secrets()).filter(used -> !isObsolete(used));
  }

  private boolean isObsolete(X509Certificate certificate) {
    return obsolete.equals(Optional.of(certificate));
  }

  private void askForAdvice(X509Certificate used) throws InterruptedException {
    if (System.nanoTime() - adviceDueNanos < 0) {
      return;
    }
    adviceDueNanos = System.nanoTime() + ADVICE_INTERVAL.toNanos();
    try {
      if (client().advisesRenewal(used, now())) {
        log.info("the CA asks for the public certificate to be replaced");
        obsolete = Optional.of(used);
      }
    } catch (AcmeClient.Failure e) {
      log.warn("cannot ask the CA whether to replace the public certificate: {}", e.getMessage());
    }
  }

  private AcmeClient client() {
    return new AcmeClient(
        AcmeState.AUTHORITY, ClusterAuthority.keyPair(keys.key(ClusterSecret.Use.ACME)));
  }

  /// Orders a certificate, and stores and returns the result.
  private AcmeState attempt(AcmeState state, List<String> names) throws InterruptedException {
    AcmeState attempt = state.attempt(names.getFirst(), ready(), now());
    store(attempt);
    log.info(
        "ordering a certificate for {} from {}", String.join(", ", names), AcmeState.AUTHORITY);
    AcmeState result;
    try {
      AcmeClient.Issued issued =
          client()
              .order(
                  names,
                  some -> AcmeState.isBetter(some, worthKeeping(state), now()),
                  (name, answer) -> {
                    store(attempt.challenge(name, answer));
                    awaitOthers();
                  });
      AcmeState done = attempt.issued(issued.chain(), issued.key(), secrets());
      result =
          issued.omission().map(why -> done.failed(why.getMessage(), why.notBefore())).orElse(done);
    } catch (AcmeClient.Failure e) {
      result = attempt.failed(e.getMessage(), e.notBefore());
    }
    if (!result.fault().isEmpty()) {
      log.warn(
          "no public certificate was issued for one or more of the names {}: {}",
          String.join(", ", names),
          result.fault());
    }
    store(result.ended());
    return result;
  }

  /// Returns the challenge certificate to present to the CA, or empty if no challenge is pending.
  private Optional<ClusterAuthority.Identity> proof() {
    AcmeState state = state();
    return state.challenged().isEmpty()
        ? Optional.empty()
        : Optional.of(keys.authority().challengeCertificate(state.challenged(), state.answer()));
  }

  // ---- the replicated state

  /// Proposes `next` as the replicated ACME state, and waits until this server has applied it.
  private void store(AcmeState next) throws InterruptedException {
    String text = next.text();
    Command command =
        new Command.SetPreference(
            0,
            new RequestKey(
                0, Optional.empty(), UUID.randomUUID().toString(), Digest.of(Digest.bytesOf(text))),
            AcmeState.PREFERENCE,
            Optional.of(text));
    for (int i = 0; i < PROPOSALS_MAX; i++) {
      replica.propose(command);
      if (await(() -> reads.preference(0, AcmeState.PREFERENCE).equals(Optional.of(text)))) {
        return;
      }
    }
    throw new IllegalStateException(
        "cannot replicate the state of the certificate order to a majority of the servers");
  }

  /// Waits until all servers that are up have reached this server's applied index.
  private void awaitOthers() throws InterruptedException {
    try {
      long index = replica.call((driver, _) -> driver.appliedIndex());
      await(() ->
          views.current().servers().stream()
              .filter(ServerStatus::up)
              .allMatch(server -> server.appliedIndex() >= index));
    } catch (RequestRejectedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static boolean await(BooleanSupplier condition) throws InterruptedException {
    for (long left = APPLY_TIMEOUT.dividedBy(POLL); left > 0; left--) {
      if (condition.getAsBoolean()) {
        return true;
      }
      Thread.sleep(POLL);
    }
    return false;
  }

  @Override
  public void close() {}
}
