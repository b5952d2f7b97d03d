package holdfast.operate;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.ImportAdmin;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerAdmin;
import holdfast.api.UserAdmin;
import holdfast.client.ChatException;
import holdfast.client.DirectClient;
import holdfast.config.ClusterSecret;
import holdfast.config.ConfigException;
import holdfast.config.LocalSecret;
import holdfast.config.OperatorKey;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.transport.tls.ClusterAuthority;
import holdfast.transport.tls.ServerTrust;
import holdfast.wire.peer.PeerIdentity;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/// Sends an operator's requests to a server, and retries on the next server after a failure.
/// Requests must therefore be idempotent: membership changes do nothing the second time, and other
/// requests carry a `request_id`. Changes go only to this machine's cluster. Not thread-safe.
public final class OperatorClient implements Closeable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration AUTHENTICATION_TIMEOUT = Duration.ofSeconds(5);

  /// Timeout for the second round of STATUS requests, which is made if no server responded in the
  /// first round. It is long because a TLS handshake can take seconds on a busy machine. Stopped
  /// servers do not make the command wait this long, because their ports refuse connections at
  /// once.
  private static final Duration BUSY_STATUS_TIMEOUT = Duration.ofSeconds(8);

  /// How long to wait for a response. It exceeds the server's own timeout, so that the server's
  /// error message arrives first.
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(15);

  /// How long a request is retried. Longer than a failover takes.
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(20);

  private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

  private final ServerConfig config;
  private final Consumer<String> retryListener;

  /// The servers to try next.
  private final Deque<Member> servers = new ArrayDeque<>();

  /// The status from which `servers` were taken; empty before the first request.
  private Optional<ClusterStatus> discovered = Optional.empty();

  private Optional<DirectClient> link = Optional.empty();

  /// @param retryListener receives the reason for each retry, and a warning if another cluster is
  ///   read
  public OperatorClient(ServerConfig config, Consumer<String> retryListener) {
    this.config = config;
    this.retryListener = retryListener;
  }

  /// Returns the policy with which commands verify servers: a server's key must be the one derived
  /// from the configured secret and the salt that the server presents. If no secret is configured,
  /// all servers are on this machine, and connections are not encrypted.
  public static ServerTrust trust(ServerConfig config) {
    return config
        .secret()
        .map(secret -> trust(config.clusterName(), secret))
        .orElseGet(ServerTrust::unencrypted);
  }

  /// Returns a trust policy for servers that have this secret.
  public static ServerTrust trust(String clusterName, ClusterSecret secret) {
    return ServerTrust.derived(salt ->
        secret.valid().stream()
            .map(each ->
                ClusterAuthority.of(
                        clusterName, salt, each.key(ClusterSecret.Use.AUTHORITY, salt.text()))
                    .fingerprint())
            .toList());
  }

  /// Connects to one server of any cluster, and authenticates with the operator key.
  ///
  /// @throws ConfigException if the key cannot be read on this machine
  /// @throws ChatException.Rejected if the server rejects the key
  public static DirectClient connect(ServerConfig config, Member member)
      throws ConfigException, IOException {
    return connect(config, member, ClusterChoice.ANY);
  }

  /// Connects to one server of the cluster `choice`, and authenticates with the operator key. The
  /// cluster is checked on this connection, because the server may have missed the query, or
  /// another may have taken its address since.
  ///
  /// @throws ConfigException if the key cannot be read on this machine
  /// @throws ChatException.Rejected if the server rejects the key, or is of another cluster
  public static DirectClient connect(ServerConfig config, Member member, ClusterChoice choice)
      throws ConfigException, IOException {
    ClusterSecret secret = LocalSecret.forCommand(config);
    Member dialed = config.dialed(member);
    DirectClient link =
        DirectClient.open(dialed.host(), dialed.clientPort(), trust(config), CONNECT_TIMEOUT);
    try {
      if (choice.id().isPresent()) {
        checkCluster(link, member, choice.id().get());
      }
      authenticate(link, secret.valid(), member.id());
      return link;
    } catch (ChatException | IOException e) {
      link.close();
      throw e;
    }
  }

  private static void checkCluster(DirectClient link, Member member, String expected)
      throws IOException {
    ClientRequest request = new ClientRequest.Status(RequestHeader.PLAIN);
    OkPayload.Status status = link.ask(request, OkPayload.Status.class, AUTHENTICATION_TIMEOUT);
    Optional<String> id = status.clusterId();
    if (ClusterChoice.differ(id, Optional.of(expected))) {
      throw new ChatException.Rejected(
          "server %s belongs to %s, not to %s; see `status`"
              .formatted(
                  member.id(), PeerIdentity.nameOf(id.get()), PeerIdentity.nameOf(expected)));
    }
  }

  /// Tries each of `secrets` until the server accepts one. During a secret rotation there are two
  /// secrets, and some servers know only one of them.
  private static void authenticate(DirectClient link, List<ClusterSecret> secrets, ServerId server)
      throws IOException {
    OkPayload.AdminChallenge challenge =
        link.ask(
            new ClientRequest.Admin(RequestHeader.PLAIN, Optional.empty()),
            OkPayload.AdminChallenge.class,
            AUTHENTICATION_TIMEOUT);
    String proof =
        new OperatorKey(secrets.getFirst(), challenge.salt()).proof(challenge.nonce(), server);
    try {
      link.ask(
          new ClientRequest.Admin(RequestHeader.PLAIN, Optional.of(proof)),
          OkPayload.Empty.class,
          AUTHENTICATION_TIMEOUT);
    } catch (ChatException.Rejected e) {
      if (secrets.size() == 1) {
        throw e;
      }
      authenticate(link, secrets.subList(1, secrets.size()), server);
    }
  }

  /// Returns the reason for a rejection, worded for an operator.
  public static String reason(ChatException.Rejected rejection) {
    // An older server does not know the request type, so its message is not helpful.
    return rejection.code() == ErrorCode.UNKNOWN_TYPE
        ? "a server runs an older version; upgrade all servers first (`status` shows their versions)"
        : rejection.getMessage();
  }

  /// Returns a header with a new request ID, which makes an account management request safe to
  /// retry.
  public static RequestHeader idempotentHeader() {
    return RequestHeader.of("admin-" + UUID.randomUUID());
  }

  /// Sends a request, retrying until a server responds.
  ///
  /// @throws ChatException.Rejected if the request is rejected
  /// @throws IOException if no server responds, or the outcome is unknown
  public <T extends OkPayload> T ask(ClientRequest request, Class<T> type)
      throws ConfigException, IOException, InterruptedException {
    long deadline = System.nanoTime() + RETRY_TIMEOUT.toNanos();
    boolean isUnknown = false;
    String lastReason = "";
    while (true) {
      if (link.isEmpty() && servers.isEmpty()) {
        discoverServers(request);
      }
      ClusterStatus status = discovered.orElseThrow();
      if (isChange(request)) {
        status.requireOwn();
      }
      String why;
      try {
        if (link.isEmpty()) {
          link = Optional.of(connect(config, servers.removeFirst(), status.choice()));
        }
        return link.get().ask(request, type, RESPONSE_TIMEOUT);
      } catch (ChatException.Rejected e) {
        if (e.code() == ErrorCode.UNKNOWN_TYPE && !servers.isEmpty()) {
          // During a rolling upgrade, another server may know the request.
          close();
          continue;
        }
        if (!mayRetry(request, e.code())) {
          throw e;
        }
        isUnknown |= e.outcomeUnknown();
        why = e.getMessage();
      } catch (IOException e) {
        isUnknown |= link.isPresent();
        why = e.getMessage();
      }
      close();
      if (servers.isEmpty() && System.nanoTime() - deadline >= 0) {
        throw new IOException(
            "%s: %s. See `status`, start the servers that are down, and run the command again"
                .formatted(
                    isUnknown ? "outcome unknown, the change may still take effect" : "not done",
                    why));
      }
      if (!why.equals(lastReason)) {
        retryListener.accept(
            "%s; retrying for up to %d s".formatted(why, RETRY_TIMEOUT.toSeconds()));
        lastReason = why;
      }
      Thread.sleep(RETRY_INTERVAL);
    }
  }

  /// Finds the reachable servers, and queues them in the order in which to try them. The primary
  /// comes first, because it is known to be in contact with a quorum. A server that `request`
  /// removes comes last, because it may exit before it learns the outcome.
  private void discoverServers(ClientRequest request) throws InterruptedException, IOException {
    ClusterStatus status = requireStatus(config);
    discovered = Optional.of(status);
    if (!isChange(request)) {
      status.choice().conflict().ifPresent(why -> retryListener.accept("warning: " + why));
    }
    Optional<ServerId> leaving = leaving(request);
    status.responses().stream()
        .sorted(
            Comparator.<ClusterStatus.Response, Boolean>comparing(
                    response -> leaving.equals(Optional.of(response.member().id())))
                .thenComparing(response -> !response.isPrimary()))
        .forEach(response -> servers.add(response.member()));
  }

  /// Queries the cluster, allowing for busy servers.
  ///
  /// @throws IOException if no server responds
  public static ClusterStatus requireStatus(ServerConfig config)
      throws InterruptedException, IOException {
    ClusterStatus status = ClusterStatus.queryCluster(config);
    if (status.responses().isEmpty() || status.choice().conflict().isPresent()) {
      status = ClusterStatus.queryCluster(config, BUSY_STATUS_TIMEOUT);
    }
    if (status.responses().isEmpty()) {
      throw new IOException(
          "no server answers: start the servers, or check the network connection to them; see `status`");
    }
    return status;
  }

  /// Returns false if `request` only reads.
  private static boolean isChange(ClientRequest request) {
    return switch (request) {
      case ClientRequest.Hello _, ClientRequest.Status _ -> false;
      case ImportAdmin.ImportStatus _, ImportAdmin.ImportLookup _ -> false;
      case UserAdmin admin -> admin instanceof UserAdmin.Change;
      default -> true;
    };
  }

  private static Optional<ServerId> leaving(ClientRequest request) {
    return switch (request) {
      case ServerAdmin.RemoveServer remove -> Optional.of(remove.change().subject());
      case ServerAdmin.ReplaceServer replace -> Optional.of(replace.change().subject());
      default -> Optional.empty();
    };
  }

  /// Returns true if the request may succeed later or on another server. A `ServerAdmin` request
  /// that timed out is never retried, because the operator should see its error message, which says
  /// what the cluster is waiting for.
  private static boolean mayRetry(ClientRequest request, ErrorCode code) {
    return code.retry() && !(request instanceof ServerAdmin && code == ErrorCode.TIMEOUT);
  }

  @Override
  public void close() throws IOException {
    if (link.isPresent()) {
      link.get().close();
      link = Optional.empty();
    }
  }
}
