package holdfast.wire.peer;

import holdfast.replication.PeerMessage;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.util.Check;
import holdfast.wire.FrameException;
import holdfast.wire.JsonWriter;
import holdfast.wire.RecordCodec;
import holdfast.wire.RequestWriter;
import java.util.Locale;
import java.util.Optional;

/// The peer port's frames as bytes, after the handshake: `{type, term, server_id, payload}`, in
/// this order. Lines go in without their newline and come out with it. A command is embedded as its
/// own bytes, and sliced out as exactly those.
public final class PeerCodec {
  /// Bytes of a frame beyond its commands, roughly.
  private static final int FRAME_BYTES = 256;

  /// Bytes of an entry beyond its command, at most.
  private static final int ENTRY_BYTES = 72;

  private PeerCodec() {}

  /// A frame and the server that says it sent it: the caller checks that this is the server its
  /// link was authenticated as.
  public record PeerReceived(ServerId from, PeerFrame frame) {}

  public static byte[] encode(ServerId self, PeerFrame frame) {
    return switch (frame) {
      case PeerFrame.Core(PeerMessage message) -> core(self, message);
      case PeerFrame.Heartbeat f -> bound(self, f.message().term(), f);
      case PeerFrame.HeartbeatAck f -> bound(self, f.message().term(), f);
      case PeerFrame.VoteResponse(PeerMessage.VoteResponse m, long time) ->
          voteResponse(self, m, time);
      case PeerFrame.Forward f ->
          end(
              numbered(self, "FORWARD", f.term(), f.session(), f.number(), f.command().length)
                  .field("ack", f.ack().name().toLowerCase(Locale.ROOT))
                  .rawField("command", f.command()));
      case PeerFrame.Forwarded f ->
          end(
              numbered(self, "FORWARD_REPLY", f.term(), f.session(), f.number(), 0)
                  .field("index", f.index())
                  .field("entry_term", f.entryTerm())
                  .field("acked", f.acked()));
      case PeerFrame.ForwardRefused f ->
          end(
              numbered(self, "FORWARD_REPLY", f.term(), f.session(), f.number(), 0)
                  .field("code", f.code())
                  .field("expected", f.expected()));
      case PeerFrame.ReadIndex f -> bound(self, f.term(), f);
      case PeerFrame.ReadIndexReply f -> {
        JsonWriter json = head(self, "READ_INDEX_REPLY", f.term(), 0).field("read_id", f.readId());
        yield end(f.index() < 0 ? json.nullField("index") : json.field("index", f.index()));
      }
      case PeerFrame.SnapshotOffer f -> bound(self, f.term(), f);
      case PeerFrame.SnapshotRows f -> bound(self, f.term(), f);
      case PeerFrame.SnapshotAck f -> bound(self, f.term(), f);
      case PeerFrame.Change f -> change(self, f);
      case PeerFrame.ChangeReply f -> bound(self, f.term(), f);
      case PeerFrame.DiskFull f -> bound(self, f.term(), f);
      case PeerFrame.Presence f -> bound(self, f.term(), f);
      case PeerFrame.Typing f -> bound(self, f.term(), f);
      case PeerFrame.Warnings f -> bound(self, f.term(), f);

      case PeerFrame.ScrubFrame f -> bound(self, f.term(), f);
      case PeerFrame.FileFrame f -> bound(self, 0, f);
      case PeerFrame.Obsolete _ ->
          throw new IllegalArgumentException("obsolete frames are never sent");
    };
  }

  /// Encodes SNAPSHOT_ROWS with the rows as bytes, not as base64; see `RawRows`.
  public static byte[] encodeRaw(ServerId self, PeerFrame.SnapshotRows frame) {
    return RawRows.encode(self, frame);
  }

  private static byte[] bound(ServerId self, long term, PeerFrame frame) {
    JsonWriter json = head(self, RecordCodec.typeName(frame.getClass()), term, 0);
    RecordCodec.write(json, frame, "term");
    return end(json);
  }

  private static byte[] voteResponse(ServerId self, PeerMessage.VoteResponse m, long time) {
    JsonWriter json =
        head(self, "VOTE_RESPONSE", m.term(), 0)
            .field("pre_vote", m.preVote())
            .field("granted", m.granted());
    m.denial().ifPresent(denial -> json.field("reason", denial.name()));
    return end(json.field("time", time));
  }

  /// Reads a frame.
  ///
  /// @throws FrameException if it is none of ours; the link it came on is to be closed
  public static PeerReceived decode(byte[] line) throws FrameException {
    return RawRows.isRaw(line) ? RawRows.decode(line) : PeerReader.read(line);
  }

  private static byte[] core(ServerId self, PeerMessage message) {
    return switch (message) {
      case PeerMessage.RequestVote m ->
          end(
              head(self, "REQUEST_VOTE", m.term(), 0)
                  .field("pre_vote", m.preVote())
                  .field("take_over", m.takeOver())
                  .field("last_log_index", m.last().index())
                  .field("last_log_term", m.last().term()));
      case PeerMessage.Replicate m -> replicate(self, m);
      case PeerMessage.ReplicateAck m ->
          end(head(self, "REPLICATE_ACK", m.term(), 0).field("match_index", m.matchIndex()));
      case PeerMessage.ReplicateConflict m ->
          end(
              head(self, "REPLICATE_ACK", m.term(), 0)
                  .field("prev_log_index", m.prevIndex())
                  .field("conflict_index", m.conflict().index())
                  .field("conflict_term", m.conflict().term()));
      case PeerMessage.Commit m ->
          end(head(self, "COMMIT", m.term(), 0).field("commit_index", m.commitIndex()));
      case PeerMessage.TakeOver m -> end(head(self, "TAKE_OVER", m.term(), 0));
      case PeerMessage.TakeMeIn m -> end(head(self, "TAKE_ME_IN", m.term(), 0));
      case PeerMessage.Heartbeat _, PeerMessage.HeartbeatAck _, PeerMessage.VoteResponse _ -> {
        Check.that(false, "heartbeats and votes travel as frames of their own");
        yield new byte[0];
      }
    };
  }

  private static byte[] replicate(ServerId self, PeerMessage.Replicate m) {
    int bytes = 0;
    for (LogEntry entry : m.entries()) {
      bytes += entry.command().length + ENTRY_BYTES;
    }
    JsonWriter json =
        head(self, "REPLICATE", m.term(), bytes)
            .field("prev_log_index", m.prev().index())
            .field("prev_log_term", m.prev().term())
            .field("commit_index", m.commitIndex())
            .name("entries")
            .openList();
    for (LogEntry entry : m.entries()) {
      json.open()
          .field("index", entry.index())
          .field("term", entry.term())
          .rawField("command", entry.command())
          .close();
    }
    return end(json.closeList());
  }

  private static byte[] change(ServerId self, PeerFrame.Change f) {
    JsonWriter json =
        head(self, "CHANGE", f.term(), 0)
            .field("change_id", f.changeId())
            .field("change", RecordCodec.typeName(f.change().getClass()));
    RequestWriter.change(json, "subject", f.change());
    Optional<String> key =
        switch (f.change()) {
          case MemberChange.Add(Member member) -> member.key();
          case MemberChange.Replace(_, Member successor) -> successor.key();
          case MemberChange.Remove _, MemberChange.Move _, MemberChange.Transfer _ ->
              Optional.empty();
        };
    key.ifPresent(text -> json.field("member_key", text));
    return end(json);
  }

  private static JsonWriter numbered(
      ServerId self, String type, long term, long session, long number, int more) {
    return head(self, type, term, more).field("session", session).field("number", number);
  }

  /// Opens the frame and its payload.
  static JsonWriter head(ServerId self, String type, long term, int more) {
    return new JsonWriter(FRAME_BYTES + more)
        .open()
        .field("type", type)
        .field("term", term)
        .field("server_id", self.toString())
        .name("payload")
        .open();
  }

  private static byte[] end(JsonWriter json) {
    return json.close().close().toLine();
  }
}
