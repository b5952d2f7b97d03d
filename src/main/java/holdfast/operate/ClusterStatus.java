package holdfast.operate;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerStatus;
import holdfast.client.ChatException;
import holdfast.client.DirectClient;
import holdfast.client.HostPort;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.transport.tls.ServerTrust;
import holdfast.wire.ClientCodec;
import holdfast.wire.FrameException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The STATUS responses of the reachable servers.
///
/// @param responses in the order of the members that were queried
/// @param mismatched servers whose secret differs from the one in the config file, or that run an
///   incompatible version
/// @param outdated servers that know only the old secret during a secret rotation
/// @param key the fingerprint of the cluster's key, or empty if connections are not encrypted
public record ClusterStatus(
    List<Answer> answers, Set<ServerId> strangers, Set<ServerId> outdated, Optional<String> key) {
  /// The STATUS response of one server.
  ///
  /// @param json the payload as received
  public record Answer(Member member, OkPayload.Status status, String json) {
    /// Returns this server's row about itself, if there is one.
    public Optional<ServerStatus> own() {
      return row(member);
    }

    /// Returns this server's row about another server.
    public Optional<ServerStatus> row(Member about) {
      return status.row(about.id());
    }

    /// Returns the cluster's members and their addresses, as known to this server.
    public List<Member> members() {
      return status.servers().stream().map(ServerStatus::member).toList();
    }

    /// Returns true if this server reports itself as primary.
    public boolean isPrimary() {
      return status.primary().equals(Optional.of(member.id().toString()))
          && own().map(row -> row.role().equals("PRIMARY")).orElse(false);
    }
  }

  private static final Duration ANSWER_MAX = Duration.ofSeconds(1);

  private static final int FAR_TIMES = 3;

  /// A server that timed out is retried without TLS, with the timeout divided by this number.
  private static final int PLAIN_FRACTION = 5;

  public ClusterStatus {
    answers = List.copyOf(answers);
    strangers = Set.copyOf(strangers);
    outdated = Set.copyOf(outdated);
  }

  private static ClusterStatus of(
      List<Answer> answers, List<Member> asked, Access access, Silence silence) {
    return new ClusterStatus(
        answers,
        silence.strangers,
        asked.stream()
            .filter(member -> access.trust().isOutdated(access.address(member).toString()))
            .map(Member::id)
            .collect(Collectors.toSet()),
        access.trust().clusterKey());
  }

  /// How to connect to servers.
  ///
  /// @param mayBePlain whether to fall back to plaintext for servers that do not support TLS
  /// @param dialed see `ServerConfig.dialed`
  private record Access(ServerTrust trust, boolean mayBePlain, UnaryOperator<Member> dialed) {
    HostPort address(Member member) {
      Member there = dialed.apply(member);
      return new HostPort(there.host(), there.clientPort());
    }
  }

  /// What was learned from failed queries. Thread-safe.
  private static final class Silence {
    /// Whether a connection was refused, which shows that a machine is reachable but runs no
    /// server.
    private volatile boolean isRefused;

    private final Set<ServerId> strangers = ConcurrentHashMap.newKeySet();
  }

  /// Queries all members in parallel. Servers that do not respond within `timeout` are missing from
  /// the result.
  public static ClusterStatus ask(List<Member> members, Duration timeout)
      throws InterruptedException {
    List<String> addresses =
        members.stream()
            .map(member -> new HostPort(member.host(), member.clientPort()).toString())
            .toList();
    Access access = new Access(ServerTrust.ofUser(addresses), false, UnaryOperator.identity());
    return ask(members, access, timeout, new Silence());
  }

  /// Queries all members in parallel, and authenticates them with the secret of `config`.
  public static ClusterStatus ask(ServerConfig config, List<Member> members, Duration timeout)
      throws InterruptedException {
    Access access = new Access(OperatorClient.trust(config), false, config::dialed);
    return ask(members, access, timeout, new Silence());
  }

  private static ClusterStatus ask(
      List<Member> members, Access access, Duration timeout, Silence silence)
      throws InterruptedException {
    List<Callable<Optional<Answer>>> questions = new ArrayList<>();
    for (Member member : members) {
      questions.add(() -> ask(member, access, timeout, silence));
    }
    List<Answer> answers = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Optional<Answer>> answer : threads.invokeAll(questions)) {
        answer.get().ifPresent(answers::add);
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException("asking for STATUS", e.getCause());
    }
    return of(answers, members, access, silence);
  }

  /// Queries the cluster with the default timeout.
  public static ClusterStatus askCluster(ServerConfig config) throws InterruptedException {
    return askCluster(config, ANSWER_MAX);
  }

  /// Queries the servers in the config file, and then any members that the cluster reports at other
  /// addresses: the file may lack servers that have joined or moved. If nothing responds within
  /// `timeout`, retries with a longer timeout, because the servers may be far away.
  public static ClusterStatus askCluster(ServerConfig config, Duration timeout)
      throws InterruptedException {
    return askCluster(config, config.servers(), timeout);
  }

  /// Queries `members`, and then any members that the cluster reports at other addresses.
  static ClusterStatus askCluster(ServerConfig config, List<Member> members, Duration timeout)
      throws InterruptedException {
    Access access =
        new Access(
            OperatorClient.trust(config), config.encryption().plainClients(), config::dialed);
    Silence silence = new Silence();
    ClusterStatus first = ask(members, access, timeout, silence);
    // No reaction at all means that the servers are either unreachable or far away.
    ClusterStatus status =
        first.answers().isEmpty() && !silence.isRefused && silence.strangers.isEmpty()
            ? ask(members, access, timeout.multipliedBy(FAR_TIMES), silence)
            : first;
    List<Member> others =
        status.view().map(Answer::members).orElse(List.of()).stream()
            .filter(member -> status.of(member).isEmpty())
            .filter(member -> members.stream().noneMatch(member::sameAddress))
            .toList();
    if (others.isEmpty()) {
      return status;
    }
    List<Answer> answers = new ArrayList<>(status.answers());
    answers.addAll(ask(others, access, timeout, silence).answers());
    return of(answers, Stream.concat(members.stream(), others.stream()).toList(), access, silence);
  }

  private static Optional<Answer> ask(
      Member member, Access access, Duration timeout, Silence silence) {
    HostPort address = access.address(member);
    ServerTrust trust = access.trust();
    try (DirectClient socket = DirectClient.open(address.host(), address.port(), trust, timeout)) {
      byte[] json = socket.askJson(new ClientRequest.Status(RequestHeader.PLAIN), timeout);
      return Optional.of(
          new Answer(
              member,
              ClientCodec.payload(OkPayload.Status.class, json),
              new String(json, StandardCharsets.UTF_8)));
    } catch (ChatException.Rejected e) {
      return Optional.empty();
    } catch (ServerTrust.OtherKeyException e) {
      silence.strangers.add(member.id());
      return Optional.empty();
    } catch (ConnectException e) {
      silence.isRefused = true;
      return Optional.empty();
    } catch (IOException | FrameException e) {
      boolean isAllowed = access.mayBePlain() && e instanceof ServerTrust.NotEncryptedException;
      if (!trust.encrypts() || !(isAllowed || MemberReader.isLoopback(address.host()))) {
        // Nothing listens there, or it is not a Holdfast server.
        return Optional.empty();
      }
      // A server without a configured secret mistakes a TLS handshake for a request line. Such a
      // server is on this machine, so it responds quickly unless it is paused.
      Duration patience =
          e instanceof SocketTimeoutException ? timeout.dividedBy(PLAIN_FRACTION) : timeout;
      Access unencrypted = new Access(ServerTrust.unencrypted(), false, access.dialed());
      Optional<Answer> plain = ask(member, unencrypted, patience, silence);
      if (!isAllowed && plain.isPresent()) {
        silence.strangers.add(member.id());
      }
      return isAllowed ? plain : Optional.empty();
    }
  }

  /// Returns the primary's response. If several servers claim to be primary, the one with the
  /// highest term wins.
  public Optional<Answer> primary() {
    return answers.stream()
        .filter(Answer::isPrimary)
        .max(Comparator.comparingLong(answer -> answer.status().term()));
  }

  /// Returns the most reliable response: the primary's, or else the one with the highest term.
  public Optional<Answer> view() {
    return primary()
        .or(() -> answers.stream().max(Comparator.comparingLong(answer -> answer.status().term())));
  }

  /// Returns the response of `member`.
  public Optional<Answer> of(Member member) {
    return answers.stream().filter(a -> a.member().id().equals(member.id())).findFirst();
  }
}
