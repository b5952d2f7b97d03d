package holdfast.wire.peer;

import holdfast.api.ErrorCode;
import holdfast.replication.log.ServerId;
import holdfast.wire.CommandCodec;
import holdfast.wire.FrameException;
import holdfast.wire.JsonArrays;
import holdfast.wire.JsonFields;
import holdfast.wire.JsonWriter;
import holdfast.wire.RecordCodec;
import tools.jackson.core.JsonParser;

/// The handshake's frames as bytes. Lines go in without their newline and come out with it.
public final class HandshakeCodec {
  /// The versions of this protocol that this server speaks. Builds before Holdfast 1.0 spoke 1 and
  /// 2, and numbered commands and frames differently: they must never be linked.
  public static final HandshakeFrame.Versions PROTOCOL = new HandshakeFrame.Versions(3, 3);

  private static final int FRAME_BYTES = 320;

  private HandshakeCodec() {}

  /// A frame and the number that its sender claims.
  public record Received(int from, HandshakeFrame frame) {}

  /// `self`: the sender's number.
  public static byte[] encode(int self, HandshakeFrame frame) {
    JsonWriter json = PeerCodec.head(new ServerId(self), type(frame), 0, FRAME_BYTES);
    switch (frame) {
      case HandshakeFrame.Joined f -> {
        json.field("accepted", true).field("cluster_id", f.clusterId());
        CommandCodec.memberList(json, f.members());
      }
      case HandshakeFrame.JoinRefused _ ->
          RecordCodec.write(json.field("accepted", false), frame, "");
      case HandshakeFrame.Hello _,
          HandshakeFrame.Welcome _,
          HandshakeFrame.Proof _,
          HandshakeFrame.Identity _,
          HandshakeFrame.Refused _,
          HandshakeFrame.Join _ ->
          RecordCodec.write(json, frame, "");
    }
    return json.close().close().toLine();
  }

  private static String type(HandshakeFrame frame) {
    return switch (frame) {
      case HandshakeFrame.Hello _ -> "PEER_HELLO";
      case HandshakeFrame.Welcome _ -> "PEER_WELCOME";
      case HandshakeFrame.Proof _ -> "PEER_PROOF";
      case HandshakeFrame.Identity _ -> "PEER_IDENTITY";
      case HandshakeFrame.Refused _ -> "PEER_REFUSED";
      case HandshakeFrame.Join _ -> "JOIN";
      case HandshakeFrame.Joined _, HandshakeFrame.JoinRefused _ -> "JOIN_REPLY";
    };
  }

  /// Reads a frame.
  ///
  /// @throws FrameException if it is none of the handshake's
  public static Received decode(byte[] line) throws FrameException {
    JsonFields frame = PeerReader.envelope(line, HandshakeCodec::nested);
    String type = frame.needText("type");
    int from = JsonArrays.serverId(frame.needText("server_id")).value();
    JsonFields payload = frame.needNested("payload", JsonFields.class, "an object");
    return new Received(from, frame(type, payload));
  }

  private static HandshakeFrame frame(String type, JsonFields payload) throws FrameException {
    return switch (type) {
      case "PEER_HELLO" -> RecordCodec.read(HandshakeFrame.Hello.class, payload);
      case "PEER_WELCOME" -> RecordCodec.read(HandshakeFrame.Welcome.class, payload);
      case "PEER_PROOF" -> RecordCodec.read(HandshakeFrame.Proof.class, payload);
      case "PEER_IDENTITY" -> RecordCodec.read(HandshakeFrame.Identity.class, payload);
      case "PEER_REFUSED" -> RecordCodec.read(HandshakeFrame.Refused.class, payload);
      case "JOIN" -> {
        JsonArrays.host(payload);
        JsonArrays.port(payload, "client_port");
        JsonArrays.port(payload, "peer_port");
        yield RecordCodec.read(HandshakeFrame.Join.class, payload);
      }
      case "JOIN_REPLY" ->
          payload.needFlag("accepted")
              ? new HandshakeFrame.Joined(
                  payload.needText("cluster_id"), JsonArrays.members(payload))
              : RecordCodec.read(HandshakeFrame.JoinRefused.class, payload);
      default -> throw new FrameException(ErrorCode.UNKNOWN_TYPE, "no frame of the handshake");
    };
  }

  private static Object nested(String name, JsonParser parser) throws FrameException {
    return name.equals("members") && parser.isExpectedStartArrayToken()
        ? JsonArrays.rows(parser, JsonFields.Nested.SKIPPED)
        : JsonFields.Nested.KEPT.read(name, parser);
  }
}
