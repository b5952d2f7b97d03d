package holdfast.node.members;

import holdfast.api.ErrorCode;
import holdfast.api.service.RequestRejectedException;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.wire.CommandCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/// Tracks which command versions the members can read. A server stops applying the log at a command
/// that it cannot read, so a new type of command may be logged only after every member has reported
/// support for it. A `Command.Members` entry then raises the log's version, and older servers are
/// rejected from then on. Owned by the replica thread.
public final class CommandVersions {
  private final ServerId self;
  private final int ownVersion;
  private final IntSupplier inUse;
  private final Supplier<Membership> membership;

  /// The newest version that each server reported in its last handshake.
  private final Map<ServerId, Integer> reported = new HashMap<>();

  /// @param ownVersion the newest version that this server can read
  /// @param inUse the newest version that may be logged, as of the applied log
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

  /// Returns the newest version that all of `members` can read, but at least the version in use. A
  /// member without a key has never connected and is ignored: if it is too old, it is rejected when
  /// it connects.
  public int common(Membership members) {
    int common = ownVersion;
    for (Member member : members.members()) {
      if (member.key().isPresent()) {
        common = Math.min(common, versionOf(member.id()));
      }
    }
    return Math.max(common, inUse());
  }

  private int versionOf(ServerId server) {
    return server.equals(self) ? ownVersion : reported.getOrDefault(server, 1);
  }

  /// Returns why `command` may not be logged according to the locally applied log, or empty if it
  /// may. This server may lag behind the entry that allows the command, so a rejection is final
  /// only after a read index.
  public Optional<RequestRejectedException> rejection(byte[] command) {
    int version = CommandCodec.versionOf(command);
    if (version <= inUse()) {
      return Optional.empty();
    }
    List<String> reasons = new ArrayList<>();
    for (Member member : membership.get().members()) {
      if (member.key().isPresent() && versionOf(member.id()) < version) {
        boolean isKnown = reported.containsKey(member.id()) || member.id().equals(self);
        reasons.add(
            isKnown
                ? "server %s runs an older version; upgrade it first".formatted(member.id())
                : "server %s has not been seen with this version; start it, or remove it"
                    .formatted(member.id()));
      }
    }
    if (reasons.isEmpty()) {
      reasons.add("the primary has not yet seen every server with this version; check `status`");
    }
    return Optional.of(
        new RequestRejectedException(
            ErrorCode.UNKNOWN_TYPE, "not available yet: " + String.join("; ", reasons)));
  }
}
