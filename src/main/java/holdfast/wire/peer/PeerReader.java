package holdfast.wire.peer;

import holdfast.api.ErrorCode;
import holdfast.api.ServerStatus;
import holdfast.replication.PeerMessage;
import holdfast.util.RecordShape;
import holdfast.wire.Envelope;
import holdfast.wire.FrameException;
import java.util.Map;
import java.util.Set;

/// Reads the peer port's frames.
final class PeerReader {
  /// The frames that have a record in `PeerPayloads`, or no `type` of their own.
  private static final Set<Class<?>> NOT_BOUND =
      Set.of(
          PeerFrame.Core.class,
          PeerFrame.Obsolete.class,
          PeerFrame.VoteResponse.class,
          PeerFrame.Forward.class,
          PeerFrame.Forwarded.class,
          PeerFrame.ForwardRefused.class,
          PeerFrame.ReadIndexReply.class,
          PeerFrame.Change.class);

  /// The frames that are bound directly, by `type`.
  static final Map<String, Class<? extends PeerFrame>> BOUND =
      RecordShape.byTypeName(PeerFrame.class);

  static {
    BOUND.values().removeAll(NOT_BOUND);
  }

  private PeerReader() {}

  static PeerCodec.PeerReceived read(byte[] line) throws FrameException {
    return Envelope.readPeerFrame(
        line,
        (head, payload) ->
            new PeerCodec.PeerReceived(
                head.sender(), frame(head.type(), head.count("term"), payload)));
  }

  private static PeerFrame frame(String type, long term, Envelope.Binder payload)
      throws FrameException {
    return switch (type) {
      case "REPLICATE" ->
          new PeerFrame.Core(payload.bind(PeerPayloads.Replicate.class).message(term));
      case "REPLICATE_ACK" ->
          new PeerFrame.Core(payload.bind(PeerPayloads.ReplicateAck.class).message(term));
      case "REQUEST_VOTE" ->
          new PeerFrame.Core(payload.bind(PeerPayloads.RequestVote.class).message(term));
      case "COMMIT" ->
          new PeerFrame.Core(
              new PeerMessage.Commit(term, payload.bind(PeerPayloads.Commit.class).commitIndex()));
      case "TAKE_OVER" -> new PeerFrame.Core(payload.bind(PeerMessage.TakeOver.class));
      case "TAKE_ME_IN" -> new PeerFrame.Core(payload.bind(PeerMessage.TakeMeIn.class));
      case "VOTE_RESPONSE" -> payload.bind(PeerPayloads.VoteResponse.class).frame(term);
      case "FORWARD" -> payload.bind(PeerPayloads.Forward.class).frame(term);
      case "FORWARD_REPLY" -> payload.bind(PeerPayloads.ForwardReply.class).frame(term);
      case "READ_INDEX_REPLY" -> payload.bind(PeerPayloads.ReadIndexReply.class).frame(term);
      case "CHANGE" -> payload.bind(PeerPayloads.Change.class).frame(term);
      case "PROBE", "PROBE_REPLY" -> payload.bind(PeerFrame.Obsolete.class);
      default -> bound(type, payload);
    };
  }

  private static PeerFrame bound(String type, Envelope.Binder payload) throws FrameException {
    if (!BOUND.containsKey(type)) {
      throw new FrameException(ErrorCode.UNKNOWN_TYPE, "unknown `type`");
    }
    PeerFrame frame = payload.bind(BOUND.get(type));
    if (frame instanceof PeerFrame.Heartbeat heartbeat && heartbeat.report().isPresent()) {
      for (ServerStatus row : heartbeat.report().get().servers()) {
        Envelope.serverId(row.serverId());
      }
    }
    return frame;
  }
}
