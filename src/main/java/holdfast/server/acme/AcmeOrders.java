package holdfast.server.acme;

import holdfast.api.ServerStatus;
import holdfast.api.service.RequestRefused;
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
import holdfast.storage.Reads;
import holdfast.transport.tls.ClusterAuthority;
import holdfast.transport.tls.ServerCertificates;
import java.net.URI;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.shredzone.acme4j.AccountBuilder;
import org.shredzone.acme4j.Authorization;
import org.shredzone.acme4j.Login;
import org.shredzone.acme4j.Order;
import org.shredzone.acme4j.Problem;
import org.shredzone.acme4j.Session;
import org.shredzone.acme4j.Status;
import org.shredzone.acme4j.challenge.TlsAlpn01Challenge;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeLazyLoadingException;
import org.shredzone.acme4j.exception.AcmeRateLimitedException;
import org.shredzone.acme4j.exception.AcmeServerException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Gets the cluster one certificate for the names of its page from a public authority (ACME, RFC
/// 8555), and renews it. The primary orders it. For each name, the authority connects to port 443
/// of a server that the name leads to, and expects a proof (RFC 8737). All servers know it from the
/// replicated state by then.
public final class AcmeOrders implements Workers.Work {
  private static final Logger log = LoggerFactory.getLogger(AcmeOrders.class);

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  /// For each step of the authority.
  private static final Duration STEP_MAX = Duration.ofMinutes(2);

  /// How long servers may take to apply what they have to show. One that is up but slower risks the
  /// attempt.
  private static final Duration APPLY_MAX = Duration.ofSeconds(10);

  /// A proposal may be lost with a primary; it is repeated.
  private static final int PROPOSALS_MAX = 6;

  private static final Duration POLL = Duration.ofMillis(50);

  /// More than a key of P-256 has.
  private static final int KEY_SEED_BYTES = 48;

  private final ServerConfig config;
  private final ServerKeys keys;
  private final ServerCertificates certificates;
  private final Reads reads;
  private final ClusterViews views;
  private final ReplicaExecutor replica;
  private volatile Optional<String> warning = Optional.empty();

  public AcmeOrders(
      ServerConfig config, ServerKeys keys, ServerCertificates certificates, Node node) {
    this.config = config;
    this.keys = keys;
    this.certificates = certificates;
    this.reads = node.reads();
    this.views = node.views();
    this.replica = node.executor();
    certificates.prove(this::proof);
  }

  /// What an operator should know, for STATUS.
  public Optional<String> warning() {
    return warning;
  }

  private AcmeState state() {
    return AcmeState.of(Optional.ofNullable(reads.preferences(0).get(AcmeState.PREFERENCE)));
  }

  private List<byte[]> secrets() {
    return keys.keys(ClusterSecret.Use.CERTIFICATES);
  }

  /// The name of all servers, then those of the servers that are up: the authority connects to
  /// each.
  private List<String> names() {
    return Stream.concat(
            config.web().url().stream(),
            views.current().servers().stream()
                .filter(ServerStatus::up)
                .flatMap(server -> config.page(server.member()).stream()))
        .filter(url -> AcmeState.URL.matcher(url).matches())
        .map(url -> URI.create(url).getHost())
        .distinct()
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
      }
      AcmeState state = state();
      Optional<X509Certificate> used = state.key(secrets()).map(key -> show(key, state));
      warning = state.warning(used, names(), now());
    } catch (RuntimeException e) {
      if (Thread.currentThread().isInterrupted()) {
        return OVER;
      }
      log.warn("the public certificate was not checked; the next attempt follows", e);
    }
    return CHECK_INTERVAL.toNanos();
  }

  private X509Certificate show(PrivateKey key, AcmeState state) {
    ClusterAuthority.Identity identity = new ClusterAuthority.Identity(key, state.certificates());
    certificates.show(identity);
    return identity.certificate();
  }

  private void renew(AcmeState state) throws InterruptedException {
    Optional<PrivateKey> key = state.key(secrets());
    if (key.isPresent() && !state.isEncryptedUnder(secrets())) {
      log.info("encrypting the key of the public certificate under the present cluster.secret");
      store(state.encrypted(key.get(), secrets()));
      return;
    }
    Optional<X509Certificate> used = key.map(_ -> state.certificates().getFirst());
    List<String> names = names();
    if (!state.isDue(used, names, now())) {
      return;
    }
    AcmeState attempt = state.attempt(names.getFirst(), now());
    store(attempt);
    log.info(
        "ordering a certificate for {} from {}", String.join(", ", names), AcmeState.AUTHORITY);
    AcmeState result;
    try {
      Login login =
          new AccountBuilder()
              .agreeToTermsOfService()
              .useKeyPair(ClusterAuthority.keyPair(keys.key(ClusterSecret.Use.ACME)))
              .createLogin(new Session(AcmeState.AUTHORITY));
      result = order(login, names, used, attempt);
    } catch (AcmeException | AcmeLazyLoadingException e) {
      endIfInterrupted(e);
      result = attempt.failed(sentence(e), notBefore(e));
    }
    if (!result.fault().isEmpty()) {
      log.warn(
          "no public certificate for some of {}: {}", String.join(", ", names), result.fault());
    }
    store(result.ended());
  }

  // ---- the authority

  /// A name that does not lead here must not keep the others without a certificate: it is left out,
  /// unless it is the first.
  private AcmeState order(
      Login login, List<String> names, Optional<X509Certificate> used, AcmeState attempt)
      throws AcmeException, InterruptedException {
    Order order = login.newOrder().domains(names).create();
    for (Authorization authorization : order.getAuthorizations()) {
      String name = authorization.getIdentifier().getDomain();
      try {
        if (authorization.getStatus() != Status.VALID) {
          prove(authorization, attempt);
        }
      } catch (AcmeServerException e) {
        List<String> others = names.stream().filter(other -> !other.equals(name)).toList();
        if (name.equals(names.getFirst()) || !AcmeState.isBetter(others, used, now())) {
          throw e;
        }
        return order(login, others, used, attempt).failed(sentence(e), notBefore(e));
      }
    }
    order.waitUntilReady(STEP_MAX);
    byte[] seed = new byte[KEY_SEED_BYTES];
    new SecureRandom().nextBytes(seed);
    KeyPair key = ClusterAuthority.keyPair(seed);
    order.execute(key);
    check(order.waitForCompletion(STEP_MAX), order.getError());
    return attempt.issued(
        order.getCertificate().getCertificateChain(), key.getPrivate(), secrets());
  }

  private void prove(Authorization authorization, AcmeState attempt)
      throws AcmeException, InterruptedException {
    TlsAlpn01Challenge challenge =
        authorization
            .findChallenge(TlsAlpn01Challenge.class)
            .orElseThrow(() -> new AcmeException("the authority does not offer tls-alpn-01"));
    store(
        attempt.challenge(
            authorization.getIdentifier().getDomain(), challenge.getAcmeValidation()));
    awaitOthers();
    challenge.trigger();
    check(challenge.waitForCompletion(STEP_MAX), challenge.getError());
  }

  private static void check(Status status, Optional<Problem> error) throws AcmeException {
    if (error.isPresent()) {
      throw new AcmeServerException(error.get());
    }
    if (status != Status.VALID) {
      throw new AcmeException(
          "the authority has not finished within " + STEP_MAX.toMinutes() + " min");
    }
  }

  /// What the authority is shown by the server that it asks; empty: it is not about to ask.
  private Optional<ClusterAuthority.Identity> proof() {
    AcmeState state = state();
    return state.challenged().isEmpty()
        ? Optional.empty()
        : Optional.of(keys.authority().proof(state.challenged(), state.answer()));
  }

  /// acme4j turns an interruption into a failure.
  private static void endIfInterrupted(Exception failure) throws InterruptedException {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof InterruptedException) {
        throw new InterruptedException("interrupted while a certificate was ordered");
      }
    }
  }

  private Instant notBefore(Exception failure) {
    return failure instanceof AcmeRateLimitedException limited
        ? limited.getRetryAfter().orElse(Instant.EPOCH)
        : Instant.EPOCH;
  }

  /// The reason and its remedy.
  private String sentence(Exception failure) {
    if (!(failure instanceof AcmeServerException answer)) {
      return "%s cannot be reached or used (%s): the primary needs a way to it"
          .formatted(AcmeState.AUTHORITY, failure.getMessage());
    }
    String type = answer.getType().toString();
    String remedy =
        switch (type.substring(type.lastIndexOf(':') + 1)) {
          case "rateLimited" -> "its limit is reached, wait";
          case "dns" -> "give the name the addresses of the servers";
          case "caa" -> "allow this authority in the CAA record of the name";
          case "connection", "tls", "unauthorized" ->
              "the name must lead to the servers only, and their port 443 must be open to everybody";
          default -> "otherwise name a certificate of your own in tls.certificate";
        };
    return answer.getProblem() + "; " + remedy;
  }

  // ---- the replicated state

  /// Replaces the replicated state, and waits until it is applied here.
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
      if (await(() -> text.equals(reads.preferences(0).get(AcmeState.PREFERENCE)))) {
        return;
      }
    }
    throw new IllegalStateException("no majority of the servers stores the certificate's state");
  }

  /// Waits until all servers that are up have applied what this one has.
  private void awaitOthers() throws InterruptedException {
    try {
      long index = replica.call((driver, _) -> driver.appliedIndex());
      await(() ->
          views.current().servers().stream()
              .filter(ServerStatus::up)
              .allMatch(server -> server.appliedIndex() >= index));
    } catch (RequestRefused e) {
      throw new IllegalStateException(e);
    }
  }

  private static boolean await(BooleanSupplier condition) throws InterruptedException {
    for (long left = APPLY_MAX.dividedBy(POLL); left > 0; left--) {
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
