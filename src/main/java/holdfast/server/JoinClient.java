package holdfast.server;

import holdfast.config.ClusterSecret;
import holdfast.config.ConfigException;
import holdfast.config.ConfigParsers;
import holdfast.config.LocalSecret;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.server.keys.ServerKeys;
import holdfast.storage.SqliteStore;
import holdfast.transport.PeerJoin;
import holdfast.transport.PeerLinks;
import holdfast.transport.tls.KeySalt;
import holdfast.wire.peer.DirectoryContent;
import holdfast.wire.peer.HandshakeFrame;
import holdfast.wire.peer.PeerIdentity;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/// Asks a cluster to accept this server as a new member, or as a returning member with a new
/// address.
public final class JoinClient {

  /// Maximum number of attempts to reach the seed, which is the member that this server contacts to
  /// join.
  private static final int ATTEMPTS_MAX = 3;

  private final Member own;
  private final String seedHost;
  private final int seedPort;

  /// The members returned by the first successful join. They are cached because this server may
  /// restart within the same process to install a snapshot, and the seed may be down by then.
  private Optional<List<Member>> members = Optional.empty();

  private JoinClient(Member own, String seedHost, int seedPort) {
    this.own = own;
    this.seedHost = seedHost;
    this.seedPort = seedPort;
  }

  /// Creates a client from command-line arguments.
  ///
  /// @param address HOST:CLIENT_PORT:PEER_PORT of this server
  /// @param seed HOST:PEER_PORT of any member
  /// @throws ConfigException if an argument is malformed, or the host is another machine and there
  ///   is no secret
  public static JoinClient of(ServerConfig config, ServerId id, String address, String seed)
      throws ConfigException {
    Member own = at(config, id, address);
    int colon = seed.lastIndexOf(':');
    OptionalInt port = ConfigParsers.port(seed.substring(colon + 1));
    if (colon <= 0 || port.isEmpty()) {
      throw new ConfigException("--seed '" + seed + "' must be HOST:PEER_PORT of a member");
    }
    return new JoinClient(
        own, seed.substring(0, colon).replaceAll("[\\[\\]]", ""), port.getAsInt());
  }

  /// Creates the `Member` for a new server from the address given on the command line.
  ///
  /// @param address HOST:CLIENT_PORT:PEER_PORT, or only HOST to use the first server's ports
  /// @throws ConfigException if the address is malformed, or the host is another machine and there
  ///   is no cluster secret
  public static Member at(ServerConfig config, ServerId id, String address) throws ConfigException {
    Member member =
        MemberReader.newMember(id, address, config.servers().getFirst(), config.missingSecret());
    if (MemberReader.isLoopback(member.host())
        && config.servers().stream()
            .noneMatch(one -> one.id().equals(id) || MemberReader.isLoopback(one.host()))) {
      throw new ConfigException(
          "the other servers cannot reach %s; give the machine's network address"
              .formatted(member.host()));
    }
    return member;
  }

  /// Returns the joining member.
  public Member own() {
    return own;
  }

  /// Joins the cluster, unless an earlier call has done so, and returns all members, including this
  /// server.
  List<Member> admitted(ServerConfig config, ClusterSecret secret, SqliteStore store)
      throws StartException {
    if (members.isEmpty()) {
      members = Optional.of(join(config, secret, store));
    }
    return members.get();
  }

  private List<Member> join(ServerConfig config, ClusterSecret secret, SqliteStore store)
      throws StartException {
    HandshakeFrame reply = sendJoin(config, secret, store, 1);
    return switch (reply) {
      case HandshakeFrame.Joined(_, List<Member> all) -> all;
      case HandshakeFrame.JoinRejected(_, String reason) ->
          throw new StartException(
              StartException.REJECTED, "server %s may not join: %s".formatted(own.id(), reason));
      case HandshakeFrame.Hello _,
          HandshakeFrame.Welcome _,
          HandshakeFrame.Proof _,
          HandshakeFrame.Identity _,
          HandshakeFrame.Rejected _,
          HandshakeFrame.Join _ ->
          throw new IllegalStateException("unexpected response to JOIN: " + reply);
    };
  }

  /// Sends JOIN to the seed (the member that this server contacts to join), and retries after a
  /// failure. An attempt can fail because the seed is still starting, or because a JVM that has
  /// just started is too slow to finish the handshake in time.
  private HandshakeFrame sendJoin(
      ServerConfig config, ClusterSecret secret, SqliteStore store, int attempt)
      throws StartException {
    try {
      return PeerJoin.request(
          links(config, own.id(), secret),
          new PeerIdentity(
              store.clusterId(),
              store.memberKey(),
              "",
              PeerIdentity.ALL_COMMANDS,
              new DirectoryContent(store.lastIndex(), store.reads().accounts(), Optional.empty())),
          new PeerLinks.PeerAddress(0, seedHost, seedPort),
          new PeerJoin.OwnAddress(own.host(), own.clientPort(), own.peerPort()));
    } catch (IOException e) {
      if (attempt < ATTEMPTS_MAX) {
        return sendJoin(config, secret, store, attempt + 1);
      }
      throw new StartException(
          StartException.FAILED, "server %s cannot join: %s".formatted(own.id(), e.getMessage()));
    }
  }

  private static PeerLinks.Settings links(ServerConfig config, ServerId own, ClusterSecret secret) {
    return new ServerKeys(secret, config.clusterName(), KeySalt.ofServer(), Optional::empty)
        .linkSettings(own, Optional.empty());
  }

  /// Returns the reason why a server with `config` could not connect to `member`, such as an
  /// incompatible protocol version. Returns empty if the two are compatible, or if `member` does
  /// not respond. A mismatch of cluster secrets is not reported.
  public static Optional<String> difference(ServerConfig config, Member member) {
    try {
      return PeerJoin.findIncompatibility(
          links(config, member.id(), LocalSecret.forCommand(config)),
          new PeerLinks.PeerAddress(member.id().value(), member.host(), member.peerPort()));
    } catch (ConfigException | IOException e) {
      return Optional.empty();
    }
  }
}
