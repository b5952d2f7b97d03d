package holdfast.wire.peer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import holdfast.api.ConditionCode;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.ServerStats;
import holdfast.api.ServerStatus;
import holdfast.api.StatusCondition;
import holdfast.api.TestPayloads;
import holdfast.chat.Command;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.StoredFile;
import holdfast.replication.PeerMessage;
import holdfast.replication.PeerMessage.ElectionTiming;
import holdfast.replication.PeerMessage.VoteDenial;
import holdfast.replication.TestEvents;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.replication.member.MemberChange;
import holdfast.util.Check;
import holdfast.wire.CommandCodec;
import holdfast.wire.FrameException;
import holdfast.wire.Json;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

public class PeerCodecTest {
  private static final StoredFile FILE = new StoredFile("a".repeat(32), 5, 9, "b".repeat(64));
  private static final ServerId SELF = new ServerId(2);
  private static final long BIG = Json.INTEGER_MAX;
  private static final SnapshotPart PART =
      new SnapshotPart("a 1", "b 2", 3, true, BIG, new byte[] {-1, 0, 77});

  private static final Member NEWCOMER =
      new Member(new ServerId(6), "10.0.0.6", 8096, 8086, false, Optional.empty());

  private static byte[] line(PeerFrame frame) {
    byte[] line = PeerCodec.encode(SELF, frame);
    assertEquals('\n', line[line.length - 1]);
    return java.util.Arrays.copyOf(line, line.length - 1);
  }

  private static LogEntry entry(long index, long term, String command) {
    return new LogEntry(index, term, command.getBytes(UTF_8));
  }

  private static ServerStatus status(String id) {
    return new ServerStatus(
        id,
        "10.0.0." + id,
        8091,
        8081,
        "BACKUP",
        7,
        true,
        12,
        11,
        10,
        true,
        3,
        4,
        "0.1.0",
        Optional.of(TestPayloads.stats(1_790_000_000_000L, 1, BIG, Optional.of(BIG))),
        Optional.empty(),
        Optional.empty());
  }

  private static PeerFrame.Report report(
      Optional<ServerStats> vitals, Optional<PeerFrame.Rescue> rescue) {
    long syncMs = vitals.isPresent() ? 200 : 0;
    return new PeerFrame.Report(
        0,
        1_790_000_000_000L,
        1_000,
        "00ff",
        3,
        "0.1.0",
        vitals,
        syncMs,
        rescue,
        Optional.empty(),
        Optional.empty());
  }

  private static final PeerMessage.Heartbeat HEARTBEAT =
      new PeerMessage.Heartbeat(7, 43, 100, new ElectionTiming(90, 31, 1));

  /// Returns every frame whose record compares by value. Frames with byte arrays have their own
  /// tests.
  public static List<PeerFrame> frames() {
    return Stream.concat(firstFrames().stream(), laterFrames().stream()).toList();
  }

  private static List<PeerFrame> firstFrames() {
    return List.of(
        new PeerFrame.Core(new PeerMessage.RequestVote(7, true, false, new LogPosition(6, 41))),
        new PeerFrame.Core(new PeerMessage.RequestVote(BIG, false, true, LogPosition.NONE)),
        new PeerFrame.VoteResponse(
            new PeerMessage.VoteResponse(7, true, Optional.empty()), 1_700_000_000_000L),
        new PeerFrame.VoteResponse(
            new PeerMessage.VoteResponse(7, false, Optional.of(VoteDenial.LOG_BEHIND)), 5),
        new PeerFrame.Core(new PeerMessage.Replicate(7, new LogPosition(6, 41), List.of(), 40)),
        new PeerFrame.Core(
            new PeerMessage.Replicate(
                7,
                new LogPosition(6, 41),
                List.of(
                    entry(42, 6, "{\"v\":1,\"type\":\"NOOP\"}"),
                    entry(
                        43,
                        7,
                        "{\"v\":1,\"time\":5,\"type\":\"SEND\",\"text\":\"zoë 🐙 \\\"}{\\\\\"}")),
                BIG)),
        new PeerFrame.Core(new PeerMessage.ReplicateAck(7, 43)),
        new PeerFrame.Core(new PeerMessage.ReplicateConflict(7, 41, new LogPosition(5, 30))),
        new PeerFrame.Core(new PeerMessage.ReplicateConflict(7, 41, new LogPosition(0, 31))),
        new PeerFrame.Core(new PeerMessage.Commit(7, 12)),
        new PeerFrame.Core(new PeerMessage.TakeOver(7)),
        new PeerFrame.Core(new PeerMessage.TakeMeIn(7)),
        new PeerFrame.Heartbeat(HEARTBEAT, Optional.empty()),
        new PeerFrame.Heartbeat(
            HEARTBEAT,
            Optional.of(new PeerFrame.ClusterReport(List.of(status("1"), status("2")), 0, 0))),
        new PeerFrame.Heartbeat(
            HEARTBEAT, Optional.of(new PeerFrame.ClusterReport(List.of(), 0, 0))),
        new PeerFrame.Heartbeat(
            HEARTBEAT, Optional.of(new PeerFrame.ClusterReport(List.of(), 1, 0))),
        new PeerFrame.Heartbeat(
            HEARTBEAT, Optional.of(new PeerFrame.ClusterReport(List.of(), 1, 1_795_219_200_000L))),
        new PeerFrame.HeartbeatAck(
            TestEvents.heartbeatAck(7, 100, 43, 42),
            report(Optional.of(TestPayloads.stats(7, 8, 9, Optional.empty())), Optional.empty())),
        new PeerFrame.HeartbeatAck(
            TestEvents.heartbeatAck(7, 100, 43, 42),
            report(Optional.empty(), Optional.of(new PeerFrame.Rescue(12, 3)))),
        new PeerFrame.Forwarded(7, 3, 9, 44, 7, 5),
        new PeerFrame.Warnings(7, List.of("disk full at server 2", "its clock is off"), List.of()),
        new PeerFrame.Warnings(7, List.of(), List.of()),
        new PeerFrame.Warnings(
            7,
            List.of("full"),
            List.of(StatusCondition.of(ConditionCode.DISK_FULL, new ServerId(2), "full"))),
        new PeerFrame.DiskFull(0, true),
        new PeerFrame.Typing(0, BIG, ConversationId.direct(4, BIG)),
        new PeerFrame.Typing(0, 4, ConversationId.room(9)),
        new PeerFrame.ForwardRejected(7, 3, 9, "GAP", 8),
        new PeerFrame.ReadIndex(7, 12),
        new PeerFrame.ReadIndexReply(7, 12, 44),
        new PeerFrame.ReadIndexReply(7, 12, 0),
        new PeerFrame.ReadIndexReply(7, 12, -1),
        new PeerFrame.SnapshotOffer(7, 6, 41, true),
        new PeerFrame.SnapshotRows(7, PART),
        new PeerFrame.SnapshotAck(7, PeerFrame.SnapshotAck.State.RECEIVING, "a 1", 0),
        new PeerFrame.SnapshotAck(7, PeerFrame.SnapshotAck.State.ENDED, "", 44),
        new PeerFrame.Change(7, 3, new MemberChange.Add(NEWCOMER)),
        new PeerFrame.Change(7, 3, new MemberChange.Add(NEWCOMER.withKey("00ff"))),
        new PeerFrame.Change(7, 3, new MemberChange.Remove(new ServerId(2))),
        new PeerFrame.Change(7, 3, new MemberChange.Move(new ServerId(2), "::1", 1, 2)),
        new PeerFrame.Change(7, 3, new MemberChange.Replace(new ServerId(2), NEWCOMER)),
        new PeerFrame.Change(7, 3, new MemberChange.Transfer(new ServerId(2))),
        new PeerFrame.ChangeReply(7, 3, PeerFrame.ChangeReply.Progress.DONE, ""),
        new PeerFrame.ChangeReply(7, 3, PeerFrame.ChangeReply.Progress.REFUSED, "why"),
        new PeerFrame.Presence(7, true, true, List.of(1L, Long.MAX_VALUE), List.of()),
        new PeerFrame.Presence(7, false, false, List.of(), List.of(5L)));
  }

  private static List<PeerFrame> laterFrames() {
    return List.of(
        new PeerFrame.Heartbeat(
            HEARTBEAT,
            Optional.of(
                new PeerFrame.ClusterReport(
                    List.of(),
                    1,
                    0,
                    0,
                    Optional.of(
                        new PeerFrame.PushProgress(BIG, List.of(new PeerFrame.PushBacklog(4, 17)))),
                    List.of()))),
        new PeerFrame.ScrubAsk(7, 3, "1.0", 77, "message", Long.toString(Long.MIN_VALUE)),
        new PeerFrame.ScrubReply(7, 3, Optional.of("ab"), Optional.of("-5"), 900, false),
        new PeerFrame.ScrubReply(7, 3, Optional.empty(), Optional.empty(), 0, false),
        new PeerFrame.ScrubResult(
            7, 77, List.of(new PeerFrame.ScrubGroup(new ServerId(1), 2, false)), 0),
        new PeerFrame.FileOffer(FILE),
        new PeerFrame.FileHeld(FILE),
        new PeerFrame.FileAsk(FILE, 4, 4_096),
        new PeerFrame.FileQuery(),
        new PeerFrame.FileReport(77, 2),
        new PeerFrame.ScrubResult(7, 77, List.of(), 3),
        new PeerFrame.HeartbeatAck(
            TestEvents.heartbeatAck(7, 100, 43, 42),
            new PeerFrame.Report(
                0,
                0,
                0,
                "",
                0,
                "1.1.0",
                Optional.empty(),
                0,
                Optional.empty(),
                Optional.of(new PeerFrame.Corruption(true, 2)),
                Optional.of(40L))),
        new PeerFrame.VoteResponse(
            new PeerMessage.VoteResponse(7, false, Optional.of(VoteDenial.ROLLED_BACK)), 5),
        new PeerFrame.Heartbeat(
            HEARTBEAT,
            Optional.of(
                new PeerFrame.ClusterReport(
                    List.of(),
                    1,
                    0,
                    0,
                    Optional.empty(),
                    List.of(new SeenPosition(new ServerId(3), 7, BIG))))));
  }

  @ParameterizedTest
  @MethodSource("frames")
  void everyFrameSurvivesARoundTrip(PeerFrame frame) throws FrameException {
    PeerCodec.PeerReceived received = PeerCodec.decode(line(frame));
    assertEquals(SELF, received.from());
    assertEquals(frame, received.frame());
  }

  @Test
  void placementInAHeartbeatOfVersion100IsIgnored() throws FrameException {
    String sent =
        """
        {"type":"HEARTBEAT","term":7,"server_id":"2","payload":{"commit_index":43,"round":100,\
        "timing":{"timeout_ticks":90,"round_trip_ticks":31,"rank":1},\
        "servers":[],"failures_tolerated":1,"time":0,"placement":"it is where it is"}}\
        """;
    assertEquals(
        new PeerFrame.Heartbeat(
            HEARTBEAT, Optional.of(new PeerFrame.ClusterReport(List.of(), 1, 0))),
        PeerCodec.decode(sent.getBytes(UTF_8)).frame());
  }

  @Test
  void everyFrameHasExactlyTheFourFields() {
    for (PeerFrame frame : frames()) {
      assertEquals(
          List.of("type", "term", "server_id", "payload"),
          List.copyOf(new JsonMapper().readTree(line(frame)).propertyNames()));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "{ \"v\" : 1 ,\t\"a\":[1, 2.50e+3,{\"b\":{}}] }",
        "{\"v\":1,\"text\":\"ä€𝄞 \\u00e4 }\\\"]{\"}",
        "{\"v\":1,\"ключ\":\"значение\",\"x\":-0.0}"
      })
  void aCommandIsSlicedOutAsExactlyItsBytes(String command) throws FrameException {
    byte[] bytes = command.getBytes(UTF_8);
    // Multi-byte characters precede the command, so counting characters instead of bytes would
    // fail.
    byte[] forward =
        ("{\"type\":\"FORWARD\",\"note\":\"ääää€€𝄞\",\"term\":7,\"server_id\":\"2\",\"payload\":"
                + "{\"note\":\"𝄞𝄞\",\"command\":"
                + command
                + " ,\"session\":3,\"number\":1,\"ack\":\"majority\"}}")
            .getBytes(UTF_8);
    PeerFrame.Forward received = (PeerFrame.Forward) PeerCodec.decode(forward).frame();
    assertArrayEquals(bytes, received.command());

    byte[] replicate =
        line(
            new PeerFrame.Core(
                new PeerMessage.Replicate(
                    7, LogPosition.NONE, List.of(entry(1, 7, command), entry(2, 7, command)), 0)));
    PeerFrame.Core core = (PeerFrame.Core) PeerCodec.decode(replicate).frame();
    PeerMessage.Replicate message = (PeerMessage.Replicate) core.message();
    assertArrayEquals(bytes, message.entries().get(0).command());
    assertArrayEquals(bytes, message.entries().get(1).command());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "{'v':9,'type':'NOOP'}",
        "{'v':1,'type':'TELEPORT','to':[{'index':9}]}",
        "{'v':1,'time':5,'type':'SEEN'}",
        "{'v':1,'time':5,'type':'SET_ROLE','role':2147483648}",
        "{'v':1,'time':5,'type':'SEEN','accounts':[[{'index':9}]],'term':9}",
        "{'v':1,'time':5,'type':'SEND','files':[{'content':{'id':{}}}],'term':9}",
        "{'v':1,'time':5,'type':'PURGE','room':0,'messages':[1]}",
        "{'v':1,'time':5,'type':'FOUND','cluster_id':'a','token_key':'!','members':[]}"
      })
  void anUnreadableEntryIsPassedOnBetweenDecodedOnes(String unreadable) throws FrameException {
    String noop = new String(CommandCodec.noop(), UTF_8);
    List<LogEntry> entries =
        List.of(entry(1, 7, noop), entry(2, 7, unreadable.replace('\'', '"')), entry(3, 7, noop));
    PeerFrame frame = replicate(entries);

    PeerCodec.PeerReceived received = PeerCodec.decode(line(frame));

    assertEquals(frame, received.frame());
    assertEquals(
        List.of(
            new PeerCodec.DecodedEntry(entries.getFirst(), new Command.Noop()),
            new PeerCodec.DecodedEntry(entries.getLast(), new Command.Noop())),
        received.decoded());
  }

  @Test
  void aMalformedCommandIsAMalformedFrame() {
    byte[] line = line(replicate(List.of(entry(1, 7, "{\"v\":1,\"type\":\"NOOP\",\"x\":01}"))));
    assertThrows(FrameException.class, () -> PeerCodec.decode(line));
  }

  private static PeerFrame replicate(List<LogEntry> entries) {
    return new PeerFrame.Core(new PeerMessage.Replicate(7, LogPosition.NONE, entries, 0));
  }

  @Test
  void aCommandWithTheLongestTextSurvivesARoundTrip() throws FrameException {
    String command = "{\"v\":1,\"text\":\"" + "🐙".repeat(8_192) + "\"}";
    PeerFrame frame = new PeerFrame.Forward(7, 3, 1, command.getBytes(UTF_8), AckLevel.PRIMARY);
    PeerFrame.Forward received = (PeerFrame.Forward) PeerCodec.decode(line(frame)).frame();
    assertEquals(command, new String(received.command(), UTF_8));
  }

  @Test
  void aHeartbeatWithoutItsOwnFrameIsABug() {
    assertThrows(
        Check.InvariantException.class,
        () -> PeerCodec.encode(SELF, new PeerFrame.Core(HEARTBEAT)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "PING",
        "[]",
        "{\"type\":\"TAKE_OVER\",\"term\":7,\"server_id\":\"2\"}",
        "{\"type\":\"TAKE_OVER\",\"term\":7,\"server_id\":2,\"payload\":{}}",
        "{\"type\":\"TAKE_OVER\",\"term\":7,\"server_id\":\"02\",\"payload\":{}}",
        "{\"type\":\"TAKE_OVER\",\"term\":7,\"server_id\":\"0\",\"payload\":{}}",
        "{\"type\":\"TAKE_OVER\",\"term\":7,\"server_id\":\"4096\",\"payload\":{}}",
        "{\"type\":\"TAKE_OVER\",\"term\":-1,\"server_id\":\"2\",\"payload\":{}}",
        "{\"type\":\"TAKE_OVER\",\"term\":9007199254740992,\"server_id\":\"2\",\"payload\":{}}",
        "{\"type\":\"TAKE_OVER\",\"term\":7.0,\"server_id\":\"2\",\"payload\":{}}",
        "{\"type\":\"take_over\",\"term\":7,\"server_id\":\"2\",\"payload\":{}}",
        "{\"type\":\"TYPING\",\"term\":7,\"server_id\":\"2\",\"payload\":"
            + "{\"account\":1,\"low\":2,\"high\":1}}",
        "{\"type\":\"COMMIT\",\"term\":7,\"server_id\":\"2\",\"payload\":{}}",
        "{\"type\":\"READ_INDEX_REPLY\",\"term\":7,\"server_id\":\"2\",\"payload\":"
            + "{\"read_id\":1,\"index\":9007199254740992}}",
        "{\"type\":\"TAKE_OVER\",\"term\":7,\"server_id\":\"2\",\"payload\":{}} {}",
        "{\"type\":\"FORWARD\",\"term\":7,\"server_id\":\"2\",\"payload\":{\"session\":1,"
            + "\"number\":1,\"ack\":\"all\",\"command\":\"text\"}}",
        "{\"type\":\"VOTE_RESPONSE\",\"term\":7,\"server_id\":\"2\",\"payload\":"
            + "{\"pre_vote\":true,\"granted\":false}}",
        "{\"type\":\"REPLICATE\",\"term\":7,\"server_id\":\"2\",\"payload\":{\"prev_log_index\":0,"
            + "\"prev_log_term\":0,\"commit_index\":0,\"entries\":[1]}}",
      })
  void aBadFrameIsRejected(String frame) {
    assertThrows(FrameException.class, () -> PeerCodec.decode(frame.getBytes(UTF_8)));
  }

  @Test
  void fieldsOfANewerVersionAreIgnored() throws FrameException {
    byte[] line =
        ("{\"type\":\"TAKE_OVER\",\"term\":7,\"server_id\":\"2\",\"new\":[{}],"
                + "\"payload\":{\"new\":{\"command\":[]}}}")
            .getBytes(UTF_8);
    assertEquals(new PeerFrame.Core(new PeerMessage.TakeOver(7)), PeerCodec.decode(line).frame());
  }
}
