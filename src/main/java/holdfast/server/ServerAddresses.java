package holdfast.server;

import holdfast.config.ConfigException;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.node.members.ChangeResult;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.replication.member.MemberChange;
import holdfast.transport.PeerLinks;
import holdfast.wire.peer.PeerIdentity;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Where this server listens, and where it looks for the others.
///
/// Members are dialled at the addresses of the cluster's member list. A server that has another one
/// in its own file listens there and says so. A server that reaches it there, with the key that it
/// had before, uses that address from then on, and the member list follows (`MembershipManager`).
/// Addresses that a machine merely has, such as those of a VPN or of containers, change nothing.
/// While a member answers nowhere, it is also looked for at the address in the file, for the case
/// that all have moved.
final class ServerAddresses implements PeerLinks.AlternateAddresses {
  private static final Logger log = LoggerFactory.getLogger(ServerAddresses.class);

  /// Prefix of the system properties by which tests put proxies between servers: the port of the
  /// proxy to server N, on this machine, until that moves.
  private static final String ROUTE = "holdfast.route.";

  private final ServerConfig config;

  /// The members as they are dialled.
  private final Map<Integer, Member> listed = new ConcurrentHashMap<>();

  private final Map<Integer, PeerIdentity.Address> named = new ConcurrentHashMap<>();

  ServerAddresses(ServerConfig config) {
    this.config = config;
  }

  /// The address at which `member` is dialled.
  PeerLinks.PeerAddress of(Member member) {
    int id = member.id().value();
    listed.put(id, member);
    return route(member)
        .map(port -> new PeerLinks.PeerAddress(id, "127.0.0.1", port))
        .orElse(new PeerLinks.PeerAddress(id, member.host(), member.peerPort()));
  }

  private static Optional<Integer> route(Member member) {
    return Optional.ofNullable(Integer.getInteger(ROUTE + member.id()))
        .filter(_ -> !member.moved());
  }

  @Override
  public void onPeerConnected(int peer, PeerIdentity identity) {
    identity
        .address()
        .filter(own -> !own.host().isEmpty() && own.peerPort() > 0 && own.peerPort() < 1 << 16)
        .ifPresent(own -> named.put(peer, own));
  }

  @Override
  public Optional<PeerLinks.PeerAddress> alternate(int peer, boolean isLinked) {
    Member member = listed.get(peer);
    if (member == null || route(member).isPresent()) {
      return Optional.empty();
    }
    return Optional.ofNullable(named.get(peer))
        .map(own -> new PeerLinks.PeerAddress(peer, own.host(), own.peerPort()))
        .or(() ->
            inFile(config, member.id())
                .filter(_ -> !isLinked)
                .map(line -> new PeerLinks.PeerAddress(peer, line.host(), line.peerPort())));
  }

  /// The address at which the others reach `self`: that in the file if it is this machine's, or
  /// else the one in the member list.
  ///
  /// @throws ConfigException if neither the log nor the file has `self`
  static Member own(ServerConfig config, ServerId self, StoredLog stored) throws ConfigException {
    Membership latest =
        stored.memberships().isEmpty()
            ? new Membership(0, config.servers())
            : stored.memberships().getLast();
    Optional<Member> known = latest.member(self);
    Optional<Member> inFile = inFile(config, self);
    if (known.isEmpty()) {
      return config.server(self);
    }
    Optional<Member> here =
        Stream.concat(inFile.stream(), known.stream()).filter(config::isLocal).findFirst();
    Member own = here.orElse(inFile.orElse(known.get()));
    if (!own.sameAddress(known.get())) {
      log.info(
          "server {} is at {} now, and was at {}: the others follow when they have reached it",
          self,
          MemberReader.text(own),
          MemberReader.text(known.get()));
    }
    return own;
  }

  /// Tells clients the address of a server without others, which nobody else can.
  static void adopt(
      Member own,
      Membership known,
      Function<MemberChange, CompletableFuture<ChangeResult>> change) {
    Optional<Member> listed = known.member(own.id());
    if (known.isBootstrapped()
        && known.members().size() == 1
        && listed.isPresent()
        && !listed.get().sameAddress(own)) {
      var _ =
          change
              .apply(new MemberChange.Move(own.id(), own.host(), own.clientPort(), own.peerPort()))
              .whenComplete((_, failure) -> {
                if (failure != null) {
                  log.warn("clients are told the old address of this server", failure);
                }
              });
    }
  }

  private static Optional<Member> inFile(ServerConfig config, ServerId id) {
    return config.servers().stream().filter(member -> member.id().equals(id)).findFirst();
  }
}
