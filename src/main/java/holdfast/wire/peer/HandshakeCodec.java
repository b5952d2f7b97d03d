package holdfast.wire.peer;

import static holdfast.wire.FrameException.require;

import holdfast.api.ErrorCode;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.wire.CommandCodec;
import holdfast.wire.Envelope;
import holdfast.wire.FrameException;
import java.util.List;
import java.util.Optional;

/// Encodes and decodes handshake frames. Input lines have no trailing newline; output lines end
/// with one.
public final class HandshakeCodec {
  /// The peer protocol versions that this server supports. Protocol versions 1 and 2 were used by
  /// builds before release 1.0. Those builds must never be able to connect, because they numbered
  /// command versions and frame versions differently.
  public static final HandshakeFrame.Versions PROTOCOL = new HandshakeFrame.Versions(3, 3);

  /// The payload of JOIN_REPLY. It has `clusterId` and `members` if `accepted` is true, and `code`
  /// and `reason` otherwise.
  private record JoinReply(
      boolean accepted,
      Optional<String> clusterId,
      Optional<List<Member>> members,
      Optional<String> code,
      Optional<String> reason) {
    HandshakeFrame frame() throws FrameException {
      return accepted
          ? new HandshakeFrame.Joined(
              require("cluster_id", clusterId), CommandCodec.distinct(require("members", members)))
          : new HandshakeFrame.JoinRejected(require("code", code), require("reason", reason));
    }
  }

  private HandshakeCodec() {}

  /// A frame, and the server id that its sender claims to have.
  public record Received(int from, HandshakeFrame frame) {}

  /// Encodes a frame from the server with the id `self`.
  public static byte[] encode(int self, HandshakeFrame frame) {
    return PeerCodec.line(new ServerId(self), type(frame), 0, payload(frame));
  }

  private static Object payload(HandshakeFrame frame) {
    if (frame instanceof HandshakeFrame.Joined(String clusterId, List<Member> members)) {
      return new JoinReply(
          true, Optional.of(clusterId), Optional.of(members), Optional.empty(), Optional.empty());
    }
    if (frame instanceof HandshakeFrame.JoinRejected(String code, String reason)) {
      return new JoinReply(
          false, Optional.empty(), Optional.empty(), Optional.of(code), Optional.of(reason));
    }
    return frame;
  }

  private static String type(HandshakeFrame frame) {
    return switch (frame) {
      case HandshakeFrame.Hello _ -> "PEER_HELLO";
      case HandshakeFrame.Welcome _ -> "PEER_WELCOME";
      case HandshakeFrame.Proof _ -> "PEER_PROOF";
      case HandshakeFrame.Identity _ -> "PEER_IDENTITY";
      case HandshakeFrame.Rejected _ -> "PEER_REFUSED";
      case HandshakeFrame.Join _ -> "JOIN";
      case HandshakeFrame.Joined _, HandshakeFrame.JoinRejected _ -> "JOIN_REPLY";
    };
  }

  /// Decodes a frame.
  ///
  /// @throws FrameException if it is not a valid handshake frame
  public static Received decode(byte[] line) throws FrameException {
    Envelope frame = Envelope.of(line);
    return new Received(frame.sender().value(), frame(frame));
  }

  private static HandshakeFrame frame(Envelope frame) throws FrameException {
    return switch (frame.type()) {
      case "PEER_HELLO" -> frame.payload(HandshakeFrame.Hello.class);
      case "PEER_WELCOME" -> frame.payload(HandshakeFrame.Welcome.class);
      case "PEER_PROOF" -> frame.payload(HandshakeFrame.Proof.class);
      case "PEER_IDENTITY" -> frame.payload(HandshakeFrame.Identity.class);
      case "PEER_REFUSED" -> frame.payload(HandshakeFrame.Rejected.class);
      case "JOIN" -> {
        HandshakeFrame.Join join = frame.payload(HandshakeFrame.Join.class);
        if (join.host().isEmpty()) {
          throw FrameException.badRequest("`host` is empty");
        }
        yield join;
      }
      case "JOIN_REPLY" -> frame.payload(JoinReply.class).frame();
      default ->
          throw new FrameException(ErrorCode.UNKNOWN_TYPE, "the frame is not a handshake frame");
    };
  }
}
