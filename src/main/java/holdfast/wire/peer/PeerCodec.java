package holdfast.wire.peer;

import holdfast.api.ErrorCode;
import holdfast.replication.PeerMessage;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.util.Check;
import holdfast.util.RecordShape;
import holdfast.wire.FrameException;
import holdfast.wire.Json;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.List;

/// The peer port's frames as bytes, after the handshake: `{type, term, server_id, payload}`, in
/// this order. Lines go in without their newline and come out with it. A command is embedded as its
/// own bytes, and sliced out as exactly those.
public final class PeerCodec {
  private PeerCodec() {}

  /// A frame and the server that says it sent it: the caller checks that this is the server its
  /// link was authenticated as.
  public record PeerReceived(ServerId from, PeerFrame frame) {}

  public static byte[] encode(ServerId self, PeerFrame frame) {
    return switch (frame) {
      case PeerFrame.Core(PeerMessage message) -> core(self, message);
      case PeerFrame.Heartbeat f -> bound(self, f.message().term(), f);
      case PeerFrame.HeartbeatAck f -> bound(self, f.message().term(), f);
      case PeerFrame.VoteResponse f ->
          line(self, "VOTE_RESPONSE", f.message().term(), PeerPayloads.VoteResponse.of(f));
      case PeerFrame.Forward f -> line(self, "FORWARD", f.term(), PeerPayloads.Forward.of(f));
      case PeerFrame.Forwarded f ->
          line(self, "FORWARD_REPLY", f.term(), PeerPayloads.ForwardReply.of(f));
      case PeerFrame.ForwardRefused f ->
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
      case PeerFrame.Typing f -> bound(self, f.term(), f);
      case PeerFrame.Warnings f -> bound(self, f.term(), f);
      case PeerFrame.ScrubFrame f -> bound(self, f.term(), f);
      case PeerFrame.FileFrame f -> bound(self, 0, f);
      case PeerFrame.Obsolete _ ->
          throw new IllegalArgumentException("obsolete frames are never sent");
    };
  }

  /// The same with the rows as bytes, not as base64; see `RawRows`.
  public static byte[] encodeRaw(ServerId self, PeerFrame.SnapshotRows frame) {
    return RawRows.encode(self, frame);
  }

  private static byte[] bound(ServerId self, long term, Object record) {
    return line(self, RecordShape.of(record.getClass()).typeName(), term, record);
  }

  /// Builds the readers and writers that the replica thread needs, so that their first use cannot
  /// delay a heartbeat. Takes a few tenths of a second in a new process.
  public static void prepare() {
    Json.prepare(PeerPayloads.TYPES);
    Json.prepare(List.of(PeerFrame.Heartbeat.class, PeerFrame.HeartbeatAck.class));
  }

  /// Reads a frame.
  ///
  /// @throws FrameException if it is none of ours; the link it came on is to be closed
  public static PeerReceived decode(byte[] line) throws FrameException {
    return RawRows.isRaw(line) ? RawRows.decode(line) : PeerReader.read(line);
  }

  private static byte[] core(ServerId self, PeerMessage message) {
    return switch (message) {
      case PeerMessage.RequestVote m -> bound(self, m.term(), PeerPayloads.RequestVote.of(m));
      case PeerMessage.Replicate m -> bound(self, m.term(), PeerPayloads.Replicate.of(m));
      case PeerMessage.ReplicateAck m -> bound(self, m.term(), PeerPayloads.ReplicateAck.of(m));
      case PeerMessage.ReplicateConflict m ->
          bound(self, m.term(), PeerPayloads.ReplicateAck.of(m));
      case PeerMessage.Commit m -> bound(self, m.term(), new PeerPayloads.Commit(m.commitIndex()));
      case PeerMessage.TakeOver _, PeerMessage.TakeMeIn _ -> bound(self, message.term(), message);
      case PeerMessage.Heartbeat _, PeerMessage.HeartbeatAck _, PeerMessage.VoteResponse _ -> {
        Check.that(false, "heartbeats and votes travel as frames of their own");
        yield new byte[0];
      }
    };
  }

  /// Returns a frame with its newline.
  static byte[] line(ServerId self, String type, long term, Object payload) {
    return Json.frame(
        type,
        json ->
            json.writeNumberProperty("term", term)
                .writeStringProperty("server_id", self.toString()),
        payload);
  }

  /// SNAPSHOT_ROWS with its rows as bytes, for which base64 would take a third more: a zero byte,
  /// the frame as JSON with empty `rows`, another zero byte, and the rows. Bytes that end a line
  /// are escaped there.
  private static final class RawRows {
    private static final byte[] NO_ROWS = {};

    /// Before and after the JSON text, which has none.
    private static final byte BORDER = 0;

    private static final byte ESCAPE = 0x1b;

    /// Makes another byte of an escaped one, and back.
    private static final byte CHANGE = 0x40;

    private RawRows() {}

    /// Where the JSON text of such a line ends; 0 if it is another frame.
    private static int border(byte[] line) {
      if (line.length == 0 || line[0] != BORDER) {
        return 0;
      }
      for (int i = 1; i < line.length; i++) {
        if (line[i] == BORDER) {
          return i;
        }
      }
      return 0;
    }

    static boolean isRaw(byte[] line) {
      return border(line) > 0;
    }

    private static boolean isEscaped(byte value) {
      return value == '\n' || value == '\r' || value == ESCAPE;
    }

    static byte[] encode(ServerId self, PeerFrame.SnapshotRows frame) {
      byte[] rows = frame.part().rows();
      byte[] head =
          PeerCodec.encode(
              self, new PeerFrame.SnapshotRows(frame.term(), withRows(frame.part(), NO_ROWS)));
      ByteArrayOutputStream line =
          new ByteArrayOutputStream(head.length + rows.length + rows.length / 50 + 2);
      line.write(BORDER);
      // Without its newline.
      line.write(head, 0, head.length - 1);
      line.write(BORDER);
      for (byte value : rows) {
        if (isEscaped(value)) {
          line.write(ESCAPE);
          line.write(value ^ CHANGE);
        } else {
          line.write(value);
        }
      }
      line.write('\n');
      return line.toByteArray();
    }

    static PeerCodec.PeerReceived decode(byte[] line) throws FrameException {
      int border = border(line);
      PeerCodec.PeerReceived head = PeerReader.read(Arrays.copyOfRange(line, 1, border));
      if (!(head.frame() instanceof PeerFrame.SnapshotRows frame)) {
        throw bad();
      }
      byte[] rows = new byte[line.length - border - 1];
      int length = 0;
      for (int i = border + 1; i < line.length; i++) {
        byte value = line[i];
        if (value == ESCAPE) {
          i++;
          value = i < line.length ? (byte) (line[i] ^ CHANGE) : 0;
          if (!isEscaped(value)) {
            throw bad();
          }
        }
        rows[length++] = value;
      }
      return new PeerCodec.PeerReceived(
          head.from(),
          new PeerFrame.SnapshotRows(
              frame.term(), withRows(frame.part(), Arrays.copyOf(rows, length))));
    }

    private static FrameException bad() {
      return new FrameException(ErrorCode.BAD_FRAME, "no SNAPSHOT_ROWS with bytes");
    }

    private static SnapshotPart withRows(SnapshotPart part, byte[] rows) {
      return new SnapshotPart(
          part.from(), part.to(), part.schema(), part.last(), part.bytes(), rows);
    }
  }
}
