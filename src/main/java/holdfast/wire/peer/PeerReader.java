package holdfast.wire.peer;

import static holdfast.wire.JsonValues.required;

import holdfast.api.ErrorCode;
import holdfast.api.ServerStatus;
import holdfast.replication.PeerMessage;
import holdfast.replication.log.ServerId;
import holdfast.util.RecordShape;
import holdfast.wire.Envelope;
import holdfast.wire.FrameException;
import holdfast.wire.Json;
import holdfast.wire.JsonValues;
import holdfast.wire.Utf8;
import holdfast.wire.peer.PeerCodec.DecodedEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.core.JsonParser;

/// Parses a frame from an authenticated peer in one pass. This requires `payload` to come after
/// `type` and `term`.
final class PeerReader {
  /// The frames that are not bound directly to their records, because they need a separate payload
  /// codec or have no `type` of their own.
  private static final Set<Class<?>> NOT_BOUND =
      Set.of(
          PeerFrame.Core.class,
          PeerFrame.VoteResponse.class,
          PeerFrame.Forward.class,
          PeerFrame.Forwarded.class,
          PeerFrame.ForwardRejected.class,
          PeerFrame.ReadIndexReply.class,
          PeerFrame.Typing.class,
          PeerFrame.Change.class);

  /// The frames that are bound directly to their records, by `type`.
  static final Map<String, Class<? extends PeerFrame>> BOUND =
      RecordShape.byTypeName(PeerFrame.class);

  static {
    BOUND.values().removeAll(NOT_BOUND);
  }

  private PeerReader() {}

  static PeerCodec.PeerReceived read(byte[] line) throws FrameException {
    Utf8.check(line);
    return Json.parse(line, parser -> read(parser, line));
  }

  private static PeerCodec.PeerReceived read(JsonParser parser, byte[] line) throws FrameException {
    String type = null;
    Long term = null;
    ServerId sender = null;
    PeerFrame frame = null;
    List<DecodedEntry> decoded = new ArrayList<>();
    while (JsonValues.nextField(parser)) {
      switch (parser.currentName()) {
        case "type" -> type = JsonValues.string(parser);
        case "term" -> term = JsonValues.count(parser, Json.INTEGER_MAX);
        case "server_id" -> sender = JsonValues.serverId(parser);
        case "payload" ->
            frame = frame(required("type", type), required("term", term), parser, line, decoded);
        default -> parser.skipChildren();
      }
    }
    return new PeerCodec.PeerReceived(
        required("server_id", sender), required("payload", frame), decoded);
  }

  private static PeerFrame frame(
      String type, long term, JsonParser payload, byte[] line, List<DecodedEntry> decoded)
      throws FrameException {
    JsonValues.expectObject(payload);
    return switch (type) {
      case "FORWARD" -> ReplicationCodecs.readForward(term, payload, line);
      case "REPLICATE" ->
          new PeerFrame.Core(ReplicationCodecs.readReplicate(term, payload, line, decoded));
      case "REPLICATE_ACK" -> new PeerFrame.Core(ReplicationCodecs.readAck(term, payload));
      case "COMMIT" -> new PeerFrame.Core(ReplicationCodecs.readCommit(term, payload));
      case "REQUEST_VOTE" ->
          new PeerFrame.Core(Json.bind(PeerPayloads.RequestVote.class, payload).message(term));
      case "TAKE_OVER" -> new PeerFrame.Core(bind(PeerMessage.TakeOver.class, term, payload));
      case "TAKE_ME_IN" -> new PeerFrame.Core(bind(PeerMessage.TakeMeIn.class, term, payload));
      case "VOTE_RESPONSE" -> Json.bind(PeerPayloads.VoteResponse.class, payload).frame(term);
      case "FORWARD_REPLY" -> Json.bind(PeerPayloads.ForwardReply.class, payload).frame(term);
      case "READ_INDEX_REPLY" -> Json.bind(PeerPayloads.ReadIndexReply.class, payload).frame(term);
      case "CHANGE" -> Json.bind(PeerPayloads.Change.class, payload).frame(term);
      case "TYPING" -> Json.bind(PeerPayloads.Typing.class, payload).frame(term);
      default -> bound(type, term, payload);
    };
  }

  private static <T> T bind(Class<T> type, long term, JsonParser payload) {
    return Json.bind(type, payload, Map.of("term", term));
  }

  private static PeerFrame bound(String type, long term, JsonParser payload) throws FrameException {
    if (!BOUND.containsKey(type)) {
      throw new FrameException(ErrorCode.UNKNOWN_TYPE, "the frame has an unknown `type`");
    }
    PeerFrame frame = bind(BOUND.get(type), term, payload);
    if (frame instanceof PeerFrame.Heartbeat heartbeat && heartbeat.report().isPresent()) {
      for (ServerStatus row : heartbeat.report().get().servers()) {
        Envelope.serverId(row.serverId());
      }
    }
    return frame;
  }
}
