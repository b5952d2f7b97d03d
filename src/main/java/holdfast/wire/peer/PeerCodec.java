package holdfast.wire.peer;

import holdfast.chat.Command;
import holdfast.replication.PeerMessage;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.ServerId;
import holdfast.util.Check;
import holdfast.util.RecordShape;
import holdfast.wire.FrameException;
import holdfast.wire.Json;
import java.util.List;
import java.util.function.Consumer;
import tools.jackson.core.JsonGenerator;

/// Encodes and decodes the frames that servers exchange after the handshake: `{type, term,
/// server_id, payload}`, in this order. Input lines have no trailing newline; output lines end with
/// one. Commands are embedded and extracted byte for byte.
public final class PeerCodec {
  private PeerCodec() {}

  /// A frame and its claimed sender. The caller must check that the link was authenticated as that
  /// sender.
  ///
  /// @param decoded for a REPLICATE, the entries whose commands this server was able to decode
  public record PeerReceived(ServerId from, PeerFrame frame, List<DecodedEntry> decoded) {}

  /// A log entry, and the command that was decoded from its bytes.
  public record DecodedEntry(LogEntry entry, Command command) {}

  public static byte[] encode(ServerId self, PeerFrame frame) {
    return switch (frame) {
      case PeerFrame.Core(PeerMessage message) -> core(self, message);
      case PeerFrame.Heartbeat f -> bound(self, f.message().term(), f);
      case PeerFrame.HeartbeatAck f -> bound(self, f.message().term(), f);
      case PeerFrame.VoteResponse f ->
          line(self, "VOTE_RESPONSE", f.message().term(), PeerPayloads.VoteResponse.of(f));
      case PeerFrame.Forward f ->
          streamed(self, "FORWARD", f.term(), json -> ReplicationCodecs.write(f, json));
      case PeerFrame.Forwarded f ->
          line(self, "FORWARD_REPLY", f.term(), PeerPayloads.ForwardReply.of(f));
      case PeerFrame.ForwardRejected f ->
          line(self, "FORWARD_REPLY", f.term(), PeerPayloads.ForwardReply.of(f));
      case PeerFrame.ReadIndex f -> bound(self, f.term(), f);
      case PeerFrame.ReadIndexReply f ->
          line(self, "READ_INDEX_REPLY", f.term(), PeerPayloads.ReadIndexReply.of(f));
      case PeerFrame.SnapshotOffer f -> bound(self, f.term(), f);
      case PeerFrame.SnapshotRows f -> bound(self, f.term(), f);
      case PeerFrame.SnapshotAck f -> bound(self, f.term(), f);
      case PeerFrame.Change f -> line(self, "CHANGE", f.term(), PeerPayloads.Change.of(f));
      case PeerFrame.ChangeReply f -> bound(self, f.term(), f);
      case PeerFrame.DiskFull f -> bound(self, f.term(), f);
      case PeerFrame.Presence f -> bound(self, f.term(), f);
      case PeerFrame.Typing f -> bound(self, f.term(), PeerPayloads.Typing.of(f));
      case PeerFrame.Warnings f -> bound(self, f.term(), f);
      case PeerFrame.ScrubFrame f -> bound(self, f.term(), f);
      case PeerFrame.FileFrame f -> bound(self, 0, f);
    };
  }

  /// Encodes SNAPSHOT_ROWS with the rows as bytes, not as base64; see `RawRows`.
  public static byte[] encodeRaw(ServerId self, PeerFrame.SnapshotRows frame) {
    return RawRows.encode(self, frame);
  }

  private static byte[] bound(ServerId self, long term, Object record) {
    return line(self, RecordShape.of(record.getClass()).typeName(), term, record);
  }

  /// Builds the JSON readers and writers for the replica thread in advance, so that their first use
  /// cannot delay a heartbeat. Takes a few tenths of a second in a new process.
  public static void prepare() {
    Json.prepare(PeerPayloads.TYPES);
    Json.prepare(List.of(PeerFrame.Heartbeat.class, PeerFrame.HeartbeatAck.class));
  }

  /// Decodes a frame.
  ///
  /// @throws FrameException if the frame is invalid. The caller must then close the link
  public static PeerReceived decode(byte[] line) throws FrameException {
    return RawRows.isRaw(line) ? RawRows.decode(line) : PeerReader.read(line);
  }

  private static byte[] core(ServerId self, PeerMessage message) {
    return switch (message) {
      case PeerMessage.RequestVote m -> bound(self, m.term(), PeerPayloads.RequestVote.of(m));
      case PeerMessage.Replicate m ->
          streamed(self, "REPLICATE", m.term(), json -> ReplicationCodecs.write(m, json));
      case PeerMessage.ReplicateAck m ->
          streamed(self, "REPLICATE_ACK", m.term(), json -> ReplicationCodecs.write(m, json));
      case PeerMessage.ReplicateConflict m ->
          streamed(self, "REPLICATE_ACK", m.term(), json -> ReplicationCodecs.write(m, json));
      case PeerMessage.Commit m ->
          streamed(self, "COMMIT", m.term(), json -> ReplicationCodecs.write(m, json));
      case PeerMessage.TakeOver _, PeerMessage.TakeMeIn _ -> bound(self, message.term(), message);
      case PeerMessage.Heartbeat _, PeerMessage.HeartbeatAck _, PeerMessage.VoteResponse _ -> {
        Check.that(
            false,
            "cannot encode a heartbeat or vote response as PeerFrame.Core; use its own frame type");
        yield new byte[0];
      }
    };
  }

  /// Encodes a frame, followed by a newline.
  static byte[] line(ServerId self, String type, long term, Object payload) {
    return Json.frame(type, json -> head(self, term, json).writePOJOProperty("payload", payload));
  }

  private static byte[] streamed(
      ServerId self, String type, long term, Consumer<JsonGenerator> payloadFields) {
    return Json.frame(
        type,
        json -> {
          payloadFields.accept(head(self, term, json).writeObjectPropertyStart("payload"));
          json.writeEndObject();
        });
  }

  private static JsonGenerator head(ServerId self, long term, JsonGenerator json) {
    return json.writeNumberProperty("term", term).writeStringProperty("server_id", self.toString());
  }
}
