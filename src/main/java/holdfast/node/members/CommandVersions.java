package holdfast.node.members;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.wire.CommandCodec;
import holdfast.wire.peer.PeerIdentity;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/// Tracks which command versions the members can read. A server stops applying the log at a command
/// that it cannot read, so a new type of command may be logged only after every member has reported
/// support for it. A `Command.Members` entry then raises the cluster's command version, and older
/// servers are rejected from then on. Owned by the replica thread.
public final class CommandVersions {
  private final ServerId self;
  private final int ownVersion;
  private final IntSupplier inUse;
  private final Supplier<Membership> membership;

  /// The newest command version that each server can read, according to its last handshake.
  private final Map<ServerId, Integer> reported = new HashMap<>();

  /// @param ownVersion the newest command version that this server can read
  /// @param inUse the newest command version that the applied log allows
  /// @param membership the latest membership
  public CommandVersions(
      ServerId self, int ownVersion, IntSupplier inUse, Supplier<Membership> membership) {
    this.self = self;
    this.ownVersion = ownVersion;
    this.inUse = inUse;
    this.membership = membership;
  }

  void onHandshake(ServerId server, int version) {
    reported.put(server, version);
  }

  int inUse() {
    return inUse.getAsInt();
  }

  /// Returns the newest command version that all of `members` can read. The result is never lower
  /// than the command version already in use. Members without a member key have never connected,
  /// and are ignored. If such a member turns out to be too old, it is rejected when it connects.
  public int common(Membership members) {
    int common = ownVersion;
    for (Member member : members.members()) {
      if (member.key().isPresent()) {
        common = Math.min(common, versionOf(member.id()));
      }
    }
    return Math.max(common, inUse());
  }

  /// Assumes the oldest supported version for a server that has not connected. If it is older, it
  /// is rejected when it does.
  private int versionOf(ServerId server) {
    return server.equals(self)
        ? ownVersion
        : reported.getOrDefault(server, PeerIdentity.COMMAND_VERSION_MIN);
  }

  /// Returns the members for which a primary of the last release may be keeping the log below that
  /// release's version, so that this server accepts no writes.
  List<ServerId> delayingWrites() {
    if (inUse() >= PeerIdentity.COMMAND_VERSION_MIN) {
      return List.of();
    }
    return membership.get().members().stream()
        .filter(member -> member.key().isPresent())
        .map(Member::id)
        .filter(id -> !id.equals(self) && !reported.containsKey(id))
        .toList();
  }

  /// Returns a rejection if `command` needs a newer command version than the locally applied log
  /// allows. This server may not have applied the entry that raised the command version yet, so the
  /// caller must confirm a read index before it treats the rejection as final. The rejection can be
  /// retried if the primary raises the command version far enough without waiting for any member.
  ///
  /// Every command needs the last release's version, because clients rely on its rules. Below that
  /// version, leaving a room would delete its messages without a warning.
  public Optional<RequestRejectedException> rejection(byte[] command) {
    int version = Math.max(CommandCodec.versionOf(command), PeerIdentity.COMMAND_VERSION_MIN);
    if (version <= inUse()) {
      return Optional.empty();
    }
    if (version <= PeerIdentity.COMMAND_VERSION_MIN) {
      return Optional.of(
          new RequestRejectedException(
              ErrorCode.BUSY,
              "write rejected: the cluster has not migrated the data of an older release yet; retry soon, or see `status`"));
    }
    List<String> reasons = new ArrayList<>();
    for (Member member : membership.get().members()) {
      if (member.key().isPresent() && versionOf(member.id()) < version) {
        boolean isKnown = reported.containsKey(member.id()) || member.id().equals(self);
        reasons.add(
            isKnown
                ? "server %s runs an older version of Holdfast; upgrade it first"
                    .formatted(member.id())
                : "server %s has not been seen running this release; start it, or remove it"
                    .formatted(member.id()));
      }
    }
    if (reasons.isEmpty()) {
      reasons.add(
          "the primary has not yet confirmed that every server is upgraded; check `status`");
    }
    return Optional.of(
        new RequestRejectedException(
            ErrorCode.UNKNOWN_TYPE, "not available yet: " + String.join("; ", reasons)));
  }
}
