package holdfast.wire;

import static holdfast.wire.FrameException.require;

import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.util.Max;
import java.util.Optional;

/// The optional fields of a membership change, used both in client requests and between servers.
/// They exclude the kind of change and its subject, which is the member being changed.
///
/// @param successor the server that replaces the subject
/// @param host the host on which the new or moved member listens
public record ChangeFields(
    Optional<ServerId> successor,
    Optional<String> host,
    @Max(Max.PORT) Optional<Integer> clientPort,
    @Max(Max.PORT) Optional<Integer> peerPort) {
  /// Extracts the fields from `change`. Fields that do not apply to its kind are empty.
  public static ChangeFields of(MemberChange change) {
    return switch (change) {
      case MemberChange.Add(Member member) ->
          at(Optional.empty(), member.host(), member.clientPort(), member.peerPort());
      case MemberChange.Move move ->
          at(Optional.empty(), move.host(), move.clientPort(), move.peerPort());
      case MemberChange.Replace(_, Member next) ->
          at(Optional.of(next.id()), next.host(), next.clientPort(), next.peerPort());
      case MemberChange.Remove _, MemberChange.Transfer _ ->
          new ChangeFields(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
    };
  }

  private static ChangeFields at(
      Optional<ServerId> successor, String host, int clientPort, int peerPort) {
    return new ChangeFields(
        successor, Optional.of(host), Optional.of(clientPort), Optional.of(peerPort));
  }

  /// Returns the change that adds `subject`.
  public MemberChange.Add add(ServerId subject, Optional<String> key) throws FrameException {
    return new MemberChange.Add(learner(subject, key));
  }

  /// Returns the membership change that replaces the member `subject` with `successor`.
  public MemberChange.Replace replace(ServerId subject, Optional<String> key)
      throws FrameException {
    return new MemberChange.Replace(subject, learner(require("successor", successor), key));
  }

  /// Returns the change that moves `subject`.
  public MemberChange.Move move(ServerId subject) throws FrameException {
    Member moved = learner(subject, Optional.empty());
    return new MemberChange.Move(subject, moved.host(), moved.clientPort(), moved.peerPort());
  }

  private Member learner(ServerId id, Optional<String> key) throws FrameException {
    if (require("host", host).isEmpty()) {
      throw FrameException.badRequest("`host` is empty");
    }
    return new Member(
        id,
        host.orElseThrow(),
        require("client_port", clientPort),
        require("peer_port", peerPort),
        false,
        key);
  }
}
