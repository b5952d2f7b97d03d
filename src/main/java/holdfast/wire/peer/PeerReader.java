package holdfast.wire.peer;

import holdfast.api.ErrorCode;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.ServerStatus;
import holdfast.replication.PeerMessage;
import holdfast.replication.PeerMessage.VoteDenial;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.util.RecordShape;
import holdfast.wire.CanonicalJson;
import holdfast.wire.FrameException;
import holdfast.wire.Json;
import holdfast.wire.JsonArrays;
import holdfast.wire.JsonFields;
import holdfast.wire.RecordCodec;
import holdfast.wire.Utf8;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.core.JsonParser;

/// Reads the peer port's frames.
final class PeerReader {
  /// Those that are bound to their records, by `type`.
  private static final Map<String, Class<? extends PeerFrame>> BOUND =
      RecordCodec.byTypeName(
          List.of(
              PeerFrame.Heartbeat.class,
              PeerFrame.HeartbeatAck.class,
              PeerFrame.ReadIndex.class,
              PeerFrame.SnapshotOffer.class,
              PeerFrame.SnapshotRows.class,
              PeerFrame.SnapshotAck.class,
              PeerFrame.ChangeReply.class,
              PeerFrame.Presence.class,
              PeerFrame.Warnings.class,
              PeerFrame.DiskFull.class,
              PeerFrame.Typing.class,
              PeerFrame.ScrubAsk.class,
              PeerFrame.ScrubReply.class,
              PeerFrame.ScrubResult.class));

  private static final Map<String, Class<? extends PeerFrame.FileFrame>> OF_FILES =
      RecordCodec.byTypeName(RecordShape.records(PeerFrame.FileFrame.class));

  private final JsonFields payload;
  private final long term;

  private PeerReader(JsonFields payload, long term) {
    this.payload = payload;
    this.term = term;
  }

  static PeerCodec.PeerReceived read(byte[] line) throws FrameException {
    Utf8.check(line);
    Optional<PeerCodec.PeerReceived> hot = FastPeerReader.read(line);
    if (hot.isPresent()) {
      return hot.get();
    }
    JsonFields frame = fields(line, (name, parser) -> nested(line, name, parser));
    String type = frame.needText("type");
    ServerId from = JsonArrays.serverId(frame.needText("server_id"));
    JsonFields payload = frame.needNested("payload", JsonFields.class, "an object");
    PeerReader reader = new PeerReader(payload, frame.needCount("term"));
    return new PeerCodec.PeerReceived(from, reader.frame(type));
  }

  /// The frame's own fields, with `payload` as fields in turn; `inPayload` reads what is nested
  /// there.
  static JsonFields envelope(byte[] line, JsonFields.Nested inPayload) throws FrameException {
    Utf8.check(line);
    return fields(line, inPayload);
  }

  private static JsonFields fields(byte[] line, JsonFields.Nested inPayload) throws FrameException {
    return JsonFields.document(
        line,
        (name, parser) ->
            name.equals("payload")
                ? JsonFields.of(parser, inPayload)
                : JsonFields.Nested.skip(parser));
  }

  private static Object nested(byte[] line, String name, JsonParser parser) throws FrameException {
    if (name.equals("command") && parser.isExpectedStartObjectToken()) {
      return JsonFields.slice(line, parser);
    }
    if (name.equals("entries") && parser.isExpectedStartArrayToken()) {
      return JsonArrays.rows(parser, (field, at) -> nested(line, field, at));
    }
    return JsonFields.Nested.KEPT.read(name, parser);
  }

  private PeerFrame frame(String type) throws FrameException {
    if (OF_FILES.containsKey(type)) {
      return RecordCodec.read(OF_FILES.get(type), payload);
    }
    return switch (type) {
      case "REPLICATE" -> new PeerFrame.Core(replicate());
      case "REPLICATE_ACK" -> new PeerFrame.Core(replicateAck());
      case "REQUEST_VOTE" ->
          new PeerFrame.Core(
              new PeerMessage.RequestVote(
                  term,
                  payload.needFlag("pre_vote"),
                  payload.needFlag("take_over"),
                  position("last_log")));
      case "VOTE_RESPONSE" -> new PeerFrame.VoteResponse(voteResponse(), count("time"));
      case "COMMIT" -> new PeerFrame.Core(new PeerMessage.Commit(term, count("commit_index")));
      case "TAKE_OVER" -> new PeerFrame.Core(new PeerMessage.TakeOver(term));
      case "TAKE_ME_IN" -> new PeerFrame.Core(new PeerMessage.TakeMeIn(term));
      case "FORWARD" -> forward();
      case "FORWARD_REPLY" -> forwardReply();
      case "READ_INDEX_REPLY" ->
          new PeerFrame.ReadIndexReply(
              term, count("read_id"), payload.integer("index", 0, Json.INTEGER_MAX).orElse(-1L));
      case "CHANGE" -> new PeerFrame.Change(term, count("change_id"), change());
      case "PROBE", "PROBE_REPLY" -> new PeerFrame.Obsolete();
      default -> bound(type);
    };
  }

  private PeerMessage replicate() throws FrameException {
    return new PeerMessage.Replicate(
        term, position("prev_log"), JsonArrays.entries(payload), count("commit_index"));
  }

  private PeerMessage replicateAck() throws FrameException {
    if (payload.has("match_index")) {
      return new PeerMessage.ReplicateAck(term, count("match_index"));
    }
    return new PeerMessage.ReplicateConflict(term, count("prev_log_index"), position("conflict"));
  }

  private PeerFrame bound(String type) throws FrameException {
    if (!BOUND.containsKey(type)) {
      throw new FrameException(ErrorCode.UNKNOWN_TYPE, "unknown `type`");
    }
    PeerFrame frame = RecordCodec.read(BOUND.get(type), payload.with("term", term));
    if (frame instanceof PeerFrame.Heartbeat heartbeat) {
      if (heartbeat.report().isPresent()) {
        for (ServerStatus row : heartbeat.report().get().servers()) {
          JsonArrays.serverId(row.serverId());
        }
      }
    }
    return frame;
  }

  private PeerMessage.VoteResponse voteResponse() throws FrameException {
    boolean preVote = payload.needFlag("pre_vote");
    if (payload.needFlag("granted")) {
      return new PeerMessage.VoteResponse(term, preVote, Optional.empty());
    }
    String reason = payload.needText("reason");
    for (VoteDenial denial : VoteDenial.values()) {
      if (denial.name().equals(reason)) {
        return new PeerMessage.VoteResponse(term, preVote, Optional.of(denial));
      }
    }
    throw FrameException.badRequest("`reason` is not one that this version knows");
  }

  private PeerFrame forward() throws FrameException {
    return new PeerFrame.Forward(
        term,
        count("session"),
        count("number"),
        JsonArrays.command(payload),
        ack(payload.needText("ack"))
            .orElseThrow(
                () -> FrameException.badRequest("`ack` must be majority, all or primary")));
  }

  /// Empty for any other text.
  static Optional<AckLevel> ack(String text) {
    return switch (text) {
      case "all" -> Optional.of(AckLevel.ALL);
      case "majority" -> Optional.of(AckLevel.MAJORITY);
      case "primary" -> Optional.of(AckLevel.PRIMARY);
      default -> Optional.empty();
    };
  }

  private PeerFrame forwardReply() throws FrameException {
    long session = count("session");
    long number = count("number");
    if (payload.has("code")) {
      return new PeerFrame.ForwardRefused(
          term, session, number, payload.needText("code"), count("expected"));
    }
    return new PeerFrame.Forwarded(
        term, session, number, count("index"), count("entry_term"), payload.needInt("acked"));
  }

  private MemberChange change() throws FrameException {
    ServerId subject = JsonArrays.serverId(payload.needText("subject"));
    return switch (payload.needText("change")) {
      case "ADD" -> new MemberChange.Add(newcomer(subject));
      case "REMOVE" -> new MemberChange.Remove(subject);
      case "MOVE" ->
          new MemberChange.Move(
              subject,
              JsonArrays.host(payload),
              JsonArrays.port(payload, "client_port"),
              JsonArrays.port(payload, "peer_port"));
      case "REPLACE" ->
          new MemberChange.Replace(
              subject, newcomer(JsonArrays.serverId(payload.needText("successor"))));
      case "TRANSFER" -> new MemberChange.Transfer(subject);
      default -> throw FrameException.badRequest("`change` is not one that this version knows");
    };
  }

  /// Whoever comes has no vote.
  private Member newcomer(ServerId id) throws FrameException {
    return new Member(
        id,
        JsonArrays.host(payload),
        JsonArrays.port(payload, "client_port"),
        JsonArrays.port(payload, "peer_port"),
        false,
        payload.text("member_key"));
  }

  private LogPosition position(String prefix) throws FrameException {
    return new LogPosition(count(prefix + "_term"), count(prefix + "_index"));
  }

  private long count(String name) throws FrameException {
    return payload.needCount(name);
  }

  /// The peer frames that every message needs, read without a parser if they are as `PeerCodec`
  /// writes them: REPLICATE, FORWARD and its reply. `PeerReader` reads all frames.
  private static final class FastPeerReader {
    private FastPeerReader() {}

    /// The frame, if it is one of these and written so.
    static Optional<PeerCodec.PeerReceived> read(byte[] line) throws FrameException {
      CanonicalJson json = new CanonicalJson(line).open();
      String type = json.name("type").text();
      long term = json.name("term").integer(0, Json.INTEGER_MAX);
      String from = json.name("server_id").text();
      json.name("payload").open();
      if (!json.fits()) {
        return Optional.empty();
      }
      Optional<PeerFrame> frame =
          switch (type) {
            case "REPLICATE" -> Optional.of(new PeerFrame.Core(replicate(json, term)));
            case "FORWARD" -> forward(json, term);
            case "FORWARD_REPLY" -> Optional.of(forwarded(json, term));
            default -> Optional.empty();
          };
      return frame.isPresent() && json.close().close().fitsToTheEnd()
          ? Optional.of(new PeerCodec.PeerReceived(JsonArrays.serverId(from), frame.get()))
          : Optional.empty();
    }

    private static PeerMessage replicate(CanonicalJson json, long term) {
      long prevIndex = count(json, "prev_log_index");
      long prevTerm = count(json, "prev_log_term");
      long commitIndex = count(json, "commit_index");
      List<LogEntry> entries = new ArrayList<>();
      json.name("entries").openList();
      while (json.fits() && json.hasOpening()) {
        long index = count(json.open(), "index");
        entries.add(new LogEntry(index, count(json, "term"), json.name("command").object()));
        json.close();
      }
      json.closeList();
      return new PeerMessage.Replicate(
          term, new LogPosition(prevTerm, prevIndex), entries, commitIndex);
    }

    private static Optional<PeerFrame> forward(CanonicalJson json, long term) {
      long session = count(json, "session");
      long number = count(json, "number");
      Optional<AckLevel> ack = PeerReader.ack(json.name("ack").text());
      byte[] command = json.name("command").object();
      return ack.map(known -> new PeerFrame.Forward(term, session, number, command, known));
    }

    private static PeerFrame forwarded(CanonicalJson json, long term) {
      return new PeerFrame.Forwarded(
          term,
          count(json, "session"),
          count(json, "number"),
          count(json, "index"),
          count(json, "entry_term"),
          (int) json.name("acked").integer(0, Integer.MAX_VALUE));
    }

    private static long count(CanonicalJson json, String name) {
      return json.name(name).integer(0, Json.INTEGER_MAX);
    }
  }
}
