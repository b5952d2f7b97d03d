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

/// Decides at which address this server listens, and at which addresses it dials the other servers.
///
/// Members are normally dialled at their addresses in the cluster's membership. If a server's own
/// config file gives it a different address, the server has moved: it listens at the new address
/// and advertises that address to its peers. A peer keeps using the new address once it has reached
/// the server there and verified the server's member key. `MembershipManager` then updates the
/// membership. Other addresses of the machine, such as those of a VPN or of containers, are never
/// advertised.
///
/// While a member is unreachable, it is also dialled at its address in the local config file, in
/// case all servers have moved at once.
final class ServerAddresses implements PeerLinks.AlternateAddresses {
  private static final Logger log = LoggerFactory.getLogger(ServerAddresses.class);

  /// Prefix of the system properties with which tests put proxies between servers.
  /// `holdfast.route.N` is the local port of the proxy to server N. The proxy is used until server
  /// N changes its address.
  private static final String ROUTE = "holdfast.route.";

  private final ServerConfig config;

  /// The members being dialled, by id.
  private final Map<Integer, Member> listed = new ConcurrentHashMap<>();

  private final Map<Integer, PeerIdentity.Address> advertised = new ConcurrentHashMap<>();

  ServerAddresses(ServerConfig config) {
    this.config = config;
  }

  /// Returns the address at which to dial `member`.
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
        .filter(PeerIdentity.Address::canBeDialled)
        .ifPresent(own -> advertised.put(peer, own));
  }

  @Override
  public Optional<PeerLinks.PeerAddress> alternate(int peer, boolean isLinked) {
    Member member = listed.get(peer);
    if (member == null || route(member).isPresent()) {
      return Optional.empty();
    }
    return Optional.ofNullable(advertised.get(peer))
        .map(own -> new PeerLinks.PeerAddress(peer, own.host(), own.peerPort()))
        .or(() ->
            inFile(config, member.id())
                .filter(_ -> !isLinked)
                .map(line -> new PeerLinks.PeerAddress(peer, line.host(), line.peerPort())));
  }

  /// Returns the address at which other servers reach `self`. The address in the config file is
  /// preferred. If that address does not belong to this machine but the address in the membership
  /// does, the latter is used.
  ///
  /// @throws ConfigException if neither the log nor the config file lists `self`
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
          "server {} has moved to {} from {}: the other servers will adopt the new address once they reach it",
          self,
          MemberReader.text(own),
          MemberReader.text(known.get()));
    }
    return own;
  }

  /// Updates this server's address in the membership if this server is the only member, so that
  /// clients learn the new address. In a larger cluster, the other servers make that update.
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
                  log.warn(
                      "cannot update this server's address in the membership: clients are still given the old address",
                      failure);
                }
              });
    }
  }

  private static Optional<Member> inFile(ServerConfig config, ServerId id) {
    return config.servers().stream().filter(member -> member.id().equals(id)).findFirst();
  }
}
