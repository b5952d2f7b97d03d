package holdfast.wire.peer;

import java.util.Optional;

/// Creates peer identities for tests.
public final class TestIdentities {
  private TestIdentities() {}

  /// Returns the identity of an empty server that can read all command versions.
  public static PeerIdentity of(Optional<String> clusterId, String memberKey, String bootId) {
    return new PeerIdentity(
        clusterId, memberKey, bootId, PeerIdentity.ALL_COMMANDS, DirectoryContent.EMPTY);
  }
}
