package holdfast.operate;

import holdfast.api.ClientRequest;
import holdfast.api.ConditionCode;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerStatus;
import holdfast.client.ChatException;
import holdfast.client.DirectClient;
import holdfast.client.HostPort;
import holdfast.config.ConfigException;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import holdfast.server.LeftoverDirectories;
import holdfast.transport.tls.ServerTrust;
import holdfast.wire.ClientCodec;
import holdfast.wire.FrameException;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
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

/// The STATUS responses of the reachable servers. A query with a configuration keeps only those of
/// one cluster, normally this machine's, unless it is [#queryAll].
///
/// @param responses the responses, in the order in which the members were listed in the query
/// @param mismatched servers whose secret differs from the configured secret, or that run an
///   incompatible release
/// @param busy servers that are running, but rejected the query with BUSY
/// @param outdated servers that know only the old secret during a secret rotation
/// @param key the fingerprint of the cluster's key, or empty if connections are not encrypted
/// @param choice the cluster of `responses`, and the responses of other clusters
public record ClusterStatus(
    List<Response> responses,
    Set<ServerId> mismatched,
    Set<ServerId> busy,
    Set<ServerId> outdated,
    Optional<String> key,
    ClusterChoice choice) {
  /// The STATUS response of one server.
  ///
  /// @param json the payload as received
  public record Response(Member member, OkPayload.Status status, String json) {
    /// Returns the id of the server's cluster, if it has one.
    public Optional<String> cluster() {
      return status.clusterId();
    }

    /// Returns the status that the responding server reports for itself, if any.
    public Optional<ServerStatus> own() {
      return row(member);
    }

    /// Returns the status that the responding server reports for the member `about`.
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

    /// Returns true if this server will continue alone without an operator (DESIGN, rule 28).
    public boolean willContinueAlone() {
      return status.has(ConditionCode.TAKEOVER_PENDING, member.id());
    }

    /// Returns true if this server could continue alone, but only at an operator's request.
    public boolean offersToContinue() {
      return status.has(ConditionCode.TAKEOVER_NEEDS_OPERATOR, member.id());
    }
  }

  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(1);

  private static final int RETRY_TIMEOUT_FACTOR = 3;

  public ClusterStatus {
    responses = List.copyOf(responses);
    mismatched = Set.copyOf(mismatched);
    busy = Set.copyOf(busy);
    outdated = Set.copyOf(outdated);
  }

  /// Creates a status with the responses of any cluster.
  public ClusterStatus(
      List<Response> responses,
      Set<ServerId> mismatched,
      Set<ServerId> busy,
      Set<ServerId> outdated,
      Optional<String> key) {
    this(responses, mismatched, busy, outdated, key, ClusterChoice.ANY);
  }

  /// Drops the responses of other clusters.
  private ClusterStatus chosen(ServerConfig config) {
    ClusterChoice made = ClusterChoice.of(config, responses);
    List<Response> kept = responses.stream().filter(one -> !made.others().contains(one)).toList();
    return new ClusterStatus(kept, mismatched, busy, outdated, key, made);
  }

  /// Keeps the responses that may be from the cluster of one of `servers`.
  public ClusterStatus withClustersOf(Collection<Member> servers) {
    List<Optional<String>> ids =
        servers.stream().map(one -> of(one).flatMap(Response::cluster)).toList();
    List<Response> kept =
        responses.stream()
            .filter(one -> ids.stream().anyMatch(id -> !ClusterChoice.differ(id, one.cluster())))
            .toList();
    return new ClusterStatus(kept, mismatched, busy, outdated, key, choice);
  }

  /// Returns this status, for a command that changes the cluster.
  ///
  /// @throws ChatException.Rejected if the cluster is not known to be this machine's
  public ClusterStatus requireOwn() {
    if (choice.conflict().isPresent()) {
      throw new ChatException.Rejected(choice.conflict().get());
    }
    return this;
  }

  private static ClusterStatus of(
      List<Response> responses, List<Member> asked, Access access, Failures failures) {
    return new ClusterStatus(
        responses,
        failures.mismatched,
        failures.busy,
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
  private static final class Failures {
    /// Whether a connection was refused, which shows that a machine is reachable but runs no
    /// server.
    private volatile boolean isConnectionRefused;

    private final Set<ServerId> mismatched = ConcurrentHashMap.newKeySet();
    private final Set<ServerId> busy = ConcurrentHashMap.newKeySet();
  }

  /// Queries all members in parallel. Servers that do not respond within `timeout` are missing from
  /// the result.
  public static ClusterStatus query(List<Member> members, Duration timeout)
      throws InterruptedException {
    List<String> addresses =
        members.stream()
            .map(member -> new HostPort(member.host(), member.clientPort()).toString())
            .toList();
    Access access = new Access(ServerTrust.ofUser(addresses), false, UnaryOperator.identity());
    return query(members, access, timeout, new Failures());
  }

  /// Queries all members in parallel, and authenticates them with the secret of `config`.
  public static ClusterStatus query(ServerConfig config, List<Member> members, Duration timeout)
      throws InterruptedException {
    Access access = new Access(OperatorClient.trust(config), false, config::dialed);
    return query(members, access, timeout, new Failures()).chosen(config);
  }

  private static ClusterStatus query(
      List<Member> members, Access access, Duration timeout, Failures failures)
      throws InterruptedException {
    List<Callable<Optional<Response>>> queries = new ArrayList<>();
    for (Member member : members) {
      queries.add(() -> query(member, access, timeout, failures));
    }
    List<Response> responses = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Optional<Response>> response : threads.invokeAll(queries)) {
        response.get().ifPresent(responses::add);
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException("a STATUS query failed unexpectedly", e.getCause());
    }
    return of(responses, members, access, failures);
  }

  /// Queries this machine's cluster with the default timeout.
  public static ClusterStatus queryCluster(ServerConfig config) throws InterruptedException {
    return queryCluster(config, RESPONSE_TIMEOUT);
  }

  /// Queries this machine's cluster. If none of its servers in the config file responds, queries
  /// the other members that this machine's data knows.
  public static ClusterStatus queryCluster(ServerConfig config, Duration timeout)
      throws InterruptedException {
    ClusterStatus status = discover(config, config.servers(), timeout, all -> all.chosen(config));
    if (status.view().isPresent() && status.choice.conflict().isEmpty()) {
      return status;
    }
    List<Member> known = new ArrayList<>(storedMembers(config).orElse(List.of()));
    if (known.stream().allMatch(one -> one.isIn(config.servers()))) {
      return status;
    }
    // Ask the other clusters again, so that the result names them.
    Stream.concat(status.responses.stream(), status.choice.others().stream())
        .map(Response::member)
        .filter(one -> known.stream().noneMatch(one::sameAddress))
        .toList()
        .forEach(known::add);
    return discover(config, known, timeout, all -> all.chosen(config));
  }

  /// Returns the members according to the cluster, or else this machine's data, or else the config
  /// file. Commands use this method, because the file's lines for other machines may be outdated.
  public List<Member> members(ServerConfig config) {
    return view().map(Response::members).or(() -> storedMembers(config)).orElse(config.servers());
  }

  /// Returns one of the [#members]. A server on this machine needs no query, because it listens at
  /// its address in the config file. An address that responds wins over the stored one, which stays
  /// outdated after a move of all servers until there is a majority.
  public static Member member(ServerConfig config, ServerId id)
      throws ConfigException, InterruptedException {
    if (LocalAddresses.localServers(config).stream().anyMatch(one -> one.id().equals(id))) {
      return config.server(id);
    }
    ClusterStatus status = queryCluster(config);
    Optional<Member> found =
        Stream.concat(
                status.responses.stream().map(Response::member), status.members(config).stream())
            .filter(one -> one.id().equals(id))
            .findFirst();
    return found.isPresent() ? found.get() : config.server(id);
  }

  /// Returns the members according to this machine's data, with their keys.
  public static Optional<List<Member>> storedMembers(ServerConfig config) {
    Stream<Path> directories = config.servers().stream().map(one -> config.directory(one.id()));
    return newest(
        config, directories.flatMap(one -> LeftoverDirectories.sharedMembership(one).stream()));
  }

  /// Returns the members of the newest of `stored`. Data that knows no server at this machine's
  /// configured addresses is ignored, because it was copied from elsewhere.
  public static Optional<List<Member>> newest(ServerConfig config, Stream<Membership> stored) {
    return stored
        .max(Comparator.comparingLong(Membership::index))
        .map(Membership::members)
        .filter(all -> LocalAddresses.localServers(config).stream().anyMatch(own -> own.isIn(all)));
  }

  /// Queries the servers in the config file, and the members that they report, whatever their
  /// cluster. This is for commands that run while this machine changes its cluster.
  public static ClusterStatus queryAll(ServerConfig config, Duration timeout)
      throws InterruptedException {
    return queryAll(config, List.of(), timeout);
  }

  /// Like [#queryAll(ServerConfig, Duration)], and also queries `more`.
  static ClusterStatus queryAll(ServerConfig config, List<Member> more, Duration timeout)
      throws InterruptedException {
    List<Member> members = new ArrayList<>(config.servers());
    more.stream().filter(one -> !one.isIn(config.servers())).forEach(members::add);
    return discover(config, members, timeout, UnaryOperator.identity());
  }

  /// Queries `members`, and then any members that the cluster reports at other addresses. The
  /// second step is needed because the file may not list servers that have joined or moved. If no
  /// server responds within `timeout`, retries with a longer timeout, because the servers may be
  /// far away.
  ///
  /// @param select keeps the responses of the wanted cluster
  private static ClusterStatus discover(
      ServerConfig config,
      List<Member> members,
      Duration timeout,
      UnaryOperator<ClusterStatus> select)
      throws InterruptedException {
    Access access =
        new Access(
            OperatorClient.trust(config), config.encryption().plainClients(), config::dialed);
    Failures failures = new Failures();
    ClusterStatus first = query(members, access, timeout, failures);
    // If every query failed without a refused connection or a key mismatch, the servers may just be
    // far away. Try once more with a longer timeout.
    ClusterStatus status =
        first.responses().isEmpty()
                && !failures.isConnectionRefused
                && failures.mismatched.isEmpty()
            ? query(members, access, timeout.multipliedBy(RETRY_TIMEOUT_FACTOR), failures)
            : first;
    ClusterStatus selected = select.apply(status);
    List<Member> others =
        selected.view().map(Response::members).orElse(List.of()).stream()
            .filter(member -> selected.of(member).isEmpty())
            .filter(member -> !member.isIn(members))
            .toList();
    if (others.isEmpty()) {
      return selected;
    }
    List<Response> responses = new ArrayList<>(status.responses());
    // If a server has replaced another at the same address, the first query attributed its response
    // to the wrong member.
    responses.removeIf(response ->
        response.own().isEmpty() && others.stream().anyMatch(response.member()::sameAddress));
    responses.addAll(query(others, access, timeout, failures).responses());
    return select.apply(
        of(responses, Stream.concat(members.stream(), others.stream()).toList(), access, failures));
  }

  private static Optional<Response> query(
      Member member, Access access, Duration timeout, Failures failures) {
    HostPort address = access.address(member);
    ServerTrust trust = access.trust();
    try (DirectClient socket = DirectClient.open(address.host(), address.port(), trust, timeout)) {
      byte[] json = socket.askJson(new ClientRequest.Status(RequestHeader.PLAIN), timeout);
      failures.busy.remove(member.id());
      OkPayload.Status status = ClientCodec.payload(OkPayload.Status.class, json);
      return Optional.of(new Response(member, status, new String(json, StandardCharsets.UTF_8)));
    } catch (ChatException.Rejected e) {
      if (e.code() == ErrorCode.BUSY) {
        failures.busy.add(member.id());
      }
      return Optional.empty();
    } catch (ServerTrust.OtherKeyException e) {
      failures.mismatched.add(member.id());
      return Optional.empty();
    } catch (ConnectException e) {
      failures.isConnectionRefused = true;
      return Optional.empty();
    } catch (ServerTrust.NotEncryptedException e) {
      // A server without a secret, which is always on this machine, rejects the TLS handshake as
      // an invalid line. Ask in plain text whether it is a Holdfast server.
      if (!trust.encrypts() || !(access.mayBePlain() || MemberReader.isLoopback(address.host()))) {
        return Optional.empty();
      }
      Access unencrypted = new Access(ServerTrust.unencrypted(), false, access.dialed());
      Optional<Response> plain = query(member, unencrypted, timeout, failures);
      if (!access.mayBePlain() && plain.isPresent()) {
        failures.mismatched.add(member.id());
      }
      return plain.filter(_ -> access.mayBePlain());
    } catch (IOException | FrameException e) {
      // A timeout or a broken connection says nothing about the server's secret.
      return Optional.empty();
    }
  }

  /// Returns the primary's response. If several servers claim to be primary, the one with the
  /// highest term wins.
  public Optional<Response> primary() {
    return responses.stream()
        .filter(Response::isPrimary)
        .max(Comparator.comparingLong(response -> response.status().term()));
  }

  /// Returns true if there is a primary, and it is not known to be unable to commit. If the primary
  /// is too busy to respond, the other servers' reports count.
  public boolean acceptsWrites() {
    return view()
        .filter(view ->
            view.isPrimary()
                || busy.stream()
                    .anyMatch(id -> view.status().primary().equals(Optional.of(id.toString()))))
        .filter(view -> view.status().commitStall().isEmpty())
        .isPresent();
  }

  /// Returns the most reliable response: the primary's, or else that of the best server to continue
  /// alone, or else the one with the highest term.
  public Optional<Response> view() {
    boolean mayContinue =
        responses.stream().anyMatch(one -> one.willContinueAlone() || one.offersToContinue());
    return primary()
        .or(() -> bestSurvivor().filter(_ -> mayContinue))
        .or(() ->
            responses.stream().max(Comparator.comparingLong(response -> response.status().term())));
  }

  /// Returns the most reliable of `responses`, as [#view()] does.
  static Optional<Response> view(List<Response> responses) {
    return new ClusterStatus(responses, Set.of(), Set.of(), Set.of(), Optional.empty()).view();
  }

  /// Orders servers by the data with which they would continue alone, the most complete last. A
  /// server that will continue by itself has every acknowledged write of its timeline. As in Raft,
  /// the last entry's term counts before the log's length, because a deposed primary can have many
  /// entries that were never committed.
  public Comparator<Response> byData() {
    return Comparator.comparing((Response one) -> Timeline.of(one.status().term()))
        .thenComparing(Response::willContinueAlone)
        .thenComparingLong(one -> one.status().lastTerm().orElse(0L))
        .thenComparingLong(one -> one.own().map(ServerStatus::lastIndex).orElse(0L));
  }

  /// Returns the usable server with the most data.
  public Optional<Response> bestSurvivor() {
    return responses.stream()
        .filter(one -> one.status().fault().isEmpty())
        .filter(one -> !one.status().has(ConditionCode.DATABASE_LOST, one.member().id()))
        .max(byData().thenComparing(one -> one.status().primary().isPresent()));
  }

  /// Returns whether another cluster answers at the address of `member`.
  public boolean isForeign(Member member) {
    return choice.others().stream().anyMatch(one -> one.member().collidesWith(member));
  }

  /// Returns the response of `member`.
  public Optional<Response> of(Member member) {
    return responses.stream().filter(a -> a.member().id().equals(member.id())).findFirst();
  }
}
