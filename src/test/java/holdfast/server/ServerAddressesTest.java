package holdfast.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ConfigException;
import holdfast.config.ServerConfig;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.transport.PeerLinks;
import holdfast.wire.peer.PeerIdentity;
import holdfast.wire.peer.TestIdentities;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ServerAddressesTest {
  private static final ServerId TWO = new ServerId(2);
  private static final Member TWO_IN_FILE = at(2, 8092, 9982);
  private static final Member TWO_IN_LOG = at(2, 8092, 8082);

  @TempDir Path directory;
  private ServerConfig config;

  private static Member at(int id, int clientPort, int peerPort) {
    return new Member(
        new ServerId(id), "127.0.0.1", clientPort, peerPort, true, Optional.of("k" + id));
  }

  private static StoredLog stating(Member... members) {
    Membership stated = new Membership(1, List.of(members));
    LogPosition first = new LogPosition(1, 1);
    return new StoredLog(
        new HardState(1, Optional.empty()),
        LogPosition.NONE,
        first,
        List.of(first),
        List.of(stated),
        new Membership(0, List.of()),
        1,
        1,
        true,
        0);
  }

  @BeforeEach
  void readTheFile() throws IOException, ConfigException {
    Path file = directory.resolve("servers.properties");
    Files.writeString(file, "server.1=127.0.0.1:8091:8081\nserver.2=127.0.0.1:8092:9982\n");
    config = ServerConfig.load(file, Map.of(), List.of());
  }

  private static PeerLinks.PeerAddress dialled(Member member) {
    return new PeerLinks.PeerAddress(member.id().value(), member.host(), member.peerPort());
  }

  @Test
  void membersAreDialledAtTheAddressInTheLogAndOtherwiseAtThatInTheFile() {
    ServerAddresses addresses = new ServerAddresses(config);
    assertEquals(dialled(TWO_IN_LOG), addresses.of(TWO_IN_LOG));
    assertEquals(Optional.of(dialled(TWO_IN_FILE)), addresses.alternate(2, false));
    assertEquals(Optional.empty(), addresses.alternate(2, true), "an open link is kept");
  }

  @Test
  void advertisedAddressIsTriedEvenWhileConnected() {
    ServerAddresses addresses = new ServerAddresses(config);
    addresses.of(TWO_IN_LOG);
    PeerIdentity.Address named = new PeerIdentity.Address("10.0.0.9", 8092, 8082);
    PeerIdentity identity = TestIdentities.of(Optional.empty(), "k2", "boot");
    addresses.onPeerConnected(2, identity.at(Optional.of(named)));
    assertEquals(
        Optional.of(new PeerLinks.PeerAddress(2, "10.0.0.9", 8082)), addresses.alternate(2, true));
  }

  @Test
  void serverListensAtTheAddressInItsOwnFile() throws ConfigException {
    assertTrue(ServerAddresses.own(config, TWO, stating(TWO_IN_LOG)).sameAddress(TWO_IN_FILE));
  }

  @Test
  void onlyServerListensAtTheAddressInItsFileAlthoughItWasMoved() throws ConfigException {
    Member moved = TWO_IN_LOG.movedTo("127.0.0.1", 7792, 7782);
    assertTrue(ServerAddresses.own(config, TWO, stating(moved)).sameAddress(TWO_IN_FILE));
  }

  @Test
  void joinedServerListensAtTheAddressInTheLog() throws ConfigException {
    assertEquals(
        at(6, 8096, 8086),
        ServerAddresses.own(config, new ServerId(6), stating(TWO_IN_LOG, at(6, 8096, 8086))));
  }

  @Test
  void unknownServerIsRejected() {
    assertThrows(
        ConfigException.class,
        () -> ServerAddresses.own(config, new ServerId(7), stating(TWO_IN_LOG)));
  }
}
