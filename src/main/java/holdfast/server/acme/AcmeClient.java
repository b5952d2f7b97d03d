package holdfast.server.acme;

import holdfast.transport.tls.ClusterAuthority;
import holdfast.util.EnvironmentProxy;
import holdfast.util.MachineTrust;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.shredzone.acme4j.AccountBuilder;
import org.shredzone.acme4j.Authorization;
import org.shredzone.acme4j.Login;
import org.shredzone.acme4j.Order;
import org.shredzone.acme4j.PollableResource;
import org.shredzone.acme4j.Problem;
import org.shredzone.acme4j.Session;
import org.shredzone.acme4j.Status;
import org.shredzone.acme4j.challenge.TlsAlpn01Challenge;
import org.shredzone.acme4j.connector.Resource;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeLazyLoadingException;
import org.shredzone.acme4j.exception.AcmeNetworkException;
import org.shredzone.acme4j.exception.AcmeProtocolException;
import org.shredzone.acme4j.exception.AcmeRateLimitedException;
import org.shredzone.acme4j.exception.AcmeServerException;

/// The requests to a public CA, made with acme4j. Holds no state, and blocks the calling thread.
final class AcmeClient {
  /// Timeout for each step at the CA.
  private static final Duration STEP_TIMEOUT = Duration.ofMinutes(2);

  /// The bounds of the wait between two polls of a step. The CA's `Retry-After` is a time on its
  /// own clock, so it may seem long past or far away.
  private static final Duration POLL_MIN = Duration.ofSeconds(3);

  private static final Duration POLL_MAX = Duration.ofSeconds(15);

  /// The errors with which a CA rejects an order because of one of its names.
  private static final Set<String> NAME_ERRORS =
      Set.of("rejectedIdentifier", "unsupportedIdentifier", "malformed", "rateLimited", "compound");

  /// The length of the random seed for the certificate's key. It is longer than a P-256 key, so
  /// that the modulo bias is negligible.
  private static final int KEY_SEED_BYTES = 48;

  private static final String LAST_RESORT =
      "if this persists, set tls.certificate to a certificate of your own";

  private final String directory;
  private final KeyPair account;

  /// Makes the servers respond to a TLS-ALPN-01 challenge.
  @FunctionalInterface
  interface Responder {
    /// Returns once the servers present `answer` for the host `name`.
    void present(String name, byte[] answer) throws InterruptedException;
  }

  /// A new certificate.
  ///
  /// @param omission why it lacks some of the names, if it does
  record Issued(List<X509Certificate> chain, PrivateKey key, Optional<Failure> omission) {}

  /// A failed request. The message has the reason and the remedy.
  static final class Failure extends Exception {
    private static final long serialVersionUID = 1L;

    private final Instant notBefore;

    private Failure(String message, Instant notBefore) {
      super(message);
      this.notBefore = notBefore;
    }

    /// Returns the earliest time at which the CA accepts the next order.
    Instant notBefore() {
      return notBefore;
    }
  }

  @FunctionalInterface
  private interface Requests<T> {
    T send(Session session) throws AcmeException, InterruptedException;
  }

  /// @param directory the URL of the CA's ACME directory
  AcmeClient(String directory, KeyPair account) {
    this.directory = directory;
    this.account = account;
  }

  /// Orders a certificate for `names`. A name that the CA rejects, or that fails its challenge, is
  /// omitted, so that the other names still get a certificate. The first name is never omitted.
  ///
  /// @param isUseful tests whether a certificate for only some of the names is worth ordering
  Issued order(List<String> names, Predicate<List<String>> isUseful, Responder responder)
      throws Failure, InterruptedException {
    return inSession(session -> order(login(session), names, isUseful, responder));
  }

  /// Returns true if the CA asks for `certificate` to be replaced by `now` (RFC 9773). It does so
  /// early if it has revoked the certificate, or is about to.
  boolean advisesRenewal(X509Certificate certificate, Instant now)
      throws Failure, InterruptedException {
    return inSession(session ->
        session.resourceUrlOptional(Resource.RENEWAL_INFO).isPresent()
            && !login(session).bindRenewalInfo(certificate).renewalIsNotRequired(now));
  }

  private <T> T inSession(Requests<T> requests) throws Failure, InterruptedException {
    try {
      MachineTrust.install();
      Session session = new Session(directory);
      session.networkSettings().setProxySelector(EnvironmentProxy.SYSTEM);
      EnvironmentProxy.SYSTEM
          .authenticator()
          .ifPresent(session.networkSettings()::setAuthenticator);
      return requests.send(session);
    } catch (AcmeLazyLoadingException e) {
      throw failure(e.getCause());
    } catch (AcmeException | AcmeProtocolException | IllegalArgumentException e) {
      throw failure(e);
    }
  }

  private Login login(Session session) throws AcmeException {
    return new AccountBuilder().agreeToTermsOfService().useKeyPair(account).createLogin(session);
  }

  private Issued order(
      Login login, List<String> names, Predicate<List<String>> isUseful, Responder responder)
      throws AcmeException, InterruptedException {
    List<String> remaining = new ArrayList<>(names);
    Optional<Failure> omission = Optional.empty();
    while (true) {
      List<String> ordered = List.copyOf(remaining);
      try {
        return finish(authorize(login, remaining, responder), omission);
      } catch (AcmeServerException e) {
        if (remaining.equals(ordered)
            || !remaining.contains(names.getFirst())
            || !isUseful.test(remaining)) {
          throw e;
        }
        omission = Optional.of(failure(e));
      }
    }
  }

  /// Places an order, and passes its challenges. Before it throws, it removes from `names` those
  /// that the CA has rejected.
  private static Order authorize(Login login, List<String> names, Responder responder)
      throws AcmeException, InterruptedException {
    Order order;
    try {
      order = login.newOrder().domains(names).create();
    } catch (AcmeServerException e) {
      if (isAboutAName(e) && names.size() > 1) {
        names.retainAll(acceptedNames(login, names));
      }
      throw e;
    }
    for (Authorization authorization : order.getAuthorizations()) {
      try {
        if (authorization.getStatus() != Status.VALID) {
          prove(authorization, responder);
        }
      } catch (AcmeServerException e) {
        names.remove(authorization.getIdentifier().getDomain());
        throw e;
      }
    }
    return order;
  }

  /// Returns the names that the CA accepts together with the first, or none if it rejects the
  /// first. It finds them by placing orders, because Let's Encrypt mentions a single rejected name
  /// only in prose. An order that is never completed issues nothing.
  private static List<String> acceptedNames(Login login, List<String> names) throws AcmeException {
    List<String> accepted = List.of();
    for (String name : names) {
      List<String> more = Stream.concat(accepted.stream(), Stream.of(name)).toList();
      try {
        login.newOrder().domains(more).create();
        accepted = more;
      } catch (AcmeServerException e) {
        if (!isAboutAName(e)) {
          throw e;
        }
        if (accepted.isEmpty()) {
          break;
        }
      }
    }
    return accepted;
  }

  private static boolean isAboutAName(AcmeServerException rejection) {
    return NAME_ERRORS.contains(type(rejection));
  }

  private static void prove(Authorization authorization, Responder responder)
      throws AcmeException, InterruptedException {
    TlsAlpn01Challenge challenge =
        authorization
            .findChallenge(TlsAlpn01Challenge.class)
            .orElseThrow(() -> new AcmeException("it does not offer the tls-alpn-01 challenge"));
    responder.present(authorization.getIdentifier().getDomain(), challenge.getAcmeValidation());
    challenge.trigger();
    await(challenge, Status.VALID);
    check(challenge, challenge.getError());
  }

  private static Issued finish(Order order, Optional<Failure> omission)
      throws AcmeException, InterruptedException {
    await(order, Status.READY);
    check(order, order.getError());
    byte[] seed = new byte[KEY_SEED_BYTES];
    new SecureRandom().nextBytes(seed);
    KeyPair key = ClusterAuthority.keyPair(seed);
    order.execute(key);
    await(order, Status.VALID);
    check(order, order.getError());
    return new Issued(order.getCertificate().getCertificateChain(), key.getPrivate(), omission);
  }

  /// Polls a step until it is `wanted` or invalid. acme4j's own loop fails if this machine's clock
  /// differs from the CA's.
  private static void await(PollableResource step, Status wanted)
      throws AcmeException, InterruptedException {
    long deadline = System.nanoTime() + STEP_TIMEOUT.toNanos();
    Set<Status> ends = EnumSet.of(wanted, Status.INVALID);
    while (true) {
      Optional<Instant> next = step.fetch();
      if (ends.contains(step.getStatus())) {
        return;
      }
      if (System.nanoTime() - deadline >= 0) {
        throw new AcmeException("it has not finished within " + STEP_TIMEOUT.toMinutes() + " min");
      }
      long askedMs = next.map(time -> Duration.between(Instant.now(), time).toMillis()).orElse(0L);
      Thread.sleep(Math.clamp(askedMs, POLL_MIN.toMillis(), POLL_MAX.toMillis()));
    }
  }

  private static void check(PollableResource step, Optional<Problem> error) throws AcmeException {
    if (error.isPresent()) {
      throw new AcmeServerException(error.get());
    }
    if (step.getStatus() == Status.INVALID) {
      throw new AcmeException("it has declared the order invalid, without a reason");
    }
  }

  /// Explains an exception of acme4j, or rethrows an interruption that it wraps.
  private Failure failure(Throwable thrown) throws InterruptedException {
    for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      if (cause instanceof InterruptedException) {
        throw new InterruptedException("interrupted during a request to the CA");
      }
    }
    String unreachable =
        "%s cannot be reached (%s): the primary needs outgoing HTTPS, directly or through https_proxy";
    String message =
        switch (thrown) {
          case AcmeServerException rejection -> rejection.getProblem() + "; " + remedy(rejection);
          case AcmeNetworkException _ -> unreachable.formatted(directory, thrown.getCause());
          // The proxy's URL is invalid.
          case IllegalArgumentException _ -> unreachable.formatted(directory, thrown.getMessage());
          default -> "%s has failed: %s; %s".formatted(directory, thrown.getMessage(), LAST_RESORT);
        };
    return new Failure(
        message,
        thrown instanceof AcmeRateLimitedException limited
            ? limited.getRetryAfter().orElse(Instant.EPOCH)
            : Instant.EPOCH);
  }

  private static String remedy(AcmeServerException rejection) {
    return switch (type(rejection)) {
      case "rateLimited" -> "the CA's rate limit is reached: wait for the next attempt";
      case "rejectedIdentifier" -> "web.url and web.servers must have public DNS names";
      case "dns" -> "create DNS records that point the name to the servers";
      case "caa" -> "allow this certificate authority in the CAA record of the name";
      case "connection", "tls", "unauthorized" ->
          "the name must resolve only to the cluster's servers, and their port 443 must be reachable from the internet";
      default -> LAST_RESORT;
    };
  }

  /// Returns the last part of the error's URN, such as `rateLimited`.
  private static String type(AcmeServerException rejection) {
    String urn = rejection.getType().toString();
    return urn.substring(urn.lastIndexOf(':') + 1);
  }
}
