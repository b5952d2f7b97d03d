package holdfast.wire.peer;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.ServerStats;
import holdfast.api.ServerStatus;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.StoredFile;
import holdfast.replication.PeerMessage;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.replication.member.MemberChange;
import java.util.List;
import java.util.Optional;

/// A frame of the peer port without its `type`, `term` and `server_id`. Core messages carry their
/// term themselves.
@JsonIgnoreProperties(value = "term", allowSetters = true)
public sealed interface PeerFrame {
  /// A message between replicas; `HEARTBEAT`, `HEARTBEAT_ACK` and `VOTE_RESPONSE` travel with more,
  /// see below.
  record Core(PeerMessage message) implements PeerFrame {}

  /// HEARTBEAT, at least once a second with what backups need for STATUS.
  record Heartbeat(
      @JsonUnwrapped PeerMessage.Heartbeat message, @JsonUnwrapped Optional<ClusterReport> report)
      implements PeerFrame {}

  /// What the primary tells of the cluster.
  ///
  /// @param servers the table that STATUS shows
  /// @param failuresTolerated how many more voters may fail
  /// @param failuresAwaitingFiles see `OkPayload.Status`
  /// @param time the cluster's, ms since the epoch
  /// @param push absent: the primary does not know yet
  record ClusterReport(
      List<ServerStatus> servers,
      @JsonInclude(NON_DEFAULT) int failuresTolerated,
      @JsonInclude(NON_DEFAULT) int failuresAwaitingFiles,
      long time,
      Optional<PushProgress> push) {
    /// The report of a primary that does not know the progress of push notifications yet.
    public ClusterReport(List<ServerStatus> servers, int failuresTolerated, long time) {
      this(servers, failuresTolerated, 0, time, Optional.empty());
    }
  }

  /// Push notifications are sent for all messages up to the id `upTo`, except for `backlogs`.
  record PushProgress(long upTo, List<PushBacklog> backlogs) {}

  /// `account` has yet to be notified of the messages from the id `from` on.
  record PushBacklog(long account, long from) {}

  record HeartbeatAck(@JsonUnwrapped PeerMessage.HeartbeatAck message, @JsonUnwrapped Report report)
      implements PeerFrame {}

  /// A vote.
  ///
  /// @param time the voter's wall clock, ms since the epoch
  record VoteResponse(PeerMessage.VoteResponse message, long time) implements PeerFrame {}

  /// The sender's disk is full, so that it stores nothing, or has room again. It acknowledges no
  /// heartbeats meanwhile, which could say so.
  record DiskFull(@JacksonInject("term") long term, boolean full) implements PeerFrame {}

  /// What a backup tells of itself.
  ///
  /// @param time its wall clock, ms since the epoch
  /// @param digestIndex a multiple of 1,000, or 0
  /// @param digest running digest up to there, hex
  /// @param syncMs how long its disk takes for a sync, ms; 0: less than 1
  /// @param rescue absent: there is nothing of an earlier timeline
  /// @param doubt absent: there is none
  /// @param filesIndex it has the files of all commands up to this log index, except for lost ones.
  ///   Version 1.0.0 does not say
  record Report(
      long lagMs,
      long time,
      long digestIndex,
      String digest,
      int clients,
      String version,
      @JsonUnwrapped Optional<ServerStats> vitals,
      @JsonInclude(NON_DEFAULT) long syncMs,
      @JsonUnwrapped Optional<Rescue> rescue,
      Optional<Doubt> doubt,
      Optional<Long> filesIndex) {}

  /// What a backup suspects or knows of its own database.
  ///
  /// @param damaged it needs a snapshot
  /// @param request it asks for a comparison of all rows, once for each number; 0: for none
  record Doubt(@JsonInclude(NON_DEFAULT) boolean damaged, @JsonInclude(NON_DEFAULT) long request) {
    public static final Doubt NONE = new Doubt(false, 0);
  }

  /// How many writes of an earlier timeline a server has that are to be logged again (`waiting`),
  /// and how many could not be.
  record Rescue(@JsonProperty("rescuing") long waiting, long unreplayable) {
    public static final Rescue NONE = new Rescue(0, 0);
  }

  /// A frame that takes a write or a read index to the primary, or its answer back.
  sealed interface RequestFrame extends PeerFrame {}

  /// A client's write: `session` is the connection's number on the sender, `number` runs from 1 for
  /// each session and term. `command` is the bytes of the command without time.
  record Forward(long term, long session, long number, byte[] command, AckLevel ack)
      implements RequestFrame {}

  /// Where it stands: with ack=all at commit, and how many voters have it; with ack=primary as soon
  /// as it is on the primary's disk.
  record Forwarded(long term, long session, long number, long index, long entryTerm, int acked)
      implements RequestFrame {}

  /// The primary did not log it. GAP: an earlier number is missing, forward again from `expected`.
  record ForwardRefused(long term, long session, long number, String code, long expected)
      implements RequestFrame {
    public static final String GAP = "GAP";
  }

  record ReadIndex(@JacksonInject("term") long term, long readId) implements RequestFrame {}

  /// `index` is -1 when refused.
  record ReadIndexReply(long term, long readId, long index) implements RequestFrame {}

  /// The primary offers a snapshot.
  ///
  /// @param logTerm with `logIndex`: a member that has this entry needs no snapshot. For a member
  ///   of an earlier timeline, `logIndex` is the last one before this timeline
  /// @param replaces the member's log lacks nothing, but its database is lost or damaged. Version
  ///   1.0.0 decides that for the member, as of `logIndex`; later ones send 0
  record SnapshotOffer(
      @JacksonInject("term") long term, long logTerm, long logIndex, boolean replaces)
      implements PeerFrame {}

  /// The part of the snapshot that the member asked for.
  record SnapshotRows(@JacksonInject("term") long term, @JsonUnwrapped SnapshotPart part)
      implements PeerFrame {}

  /// The receiver's progress with a snapshot.
  ///
  /// @param reached how far it has got, in the words of the part that it received last
  /// @param lastIndex the end of the receiver's log, if the snapshot has ended
  record SnapshotAck(@JacksonInject("term") long term, State state, String reached, long lastIndex)
      implements PeerFrame {
    /// How far it is.
    public enum State {
      /// The part after `reached` is wanted.
      RECEIVING,
      /// All of it is there and is being verified.
      PREPARING,
      /// The server starts anew with it.
      INSTALLING,
      /// It is installed, or not needed.
      ENDED,
      /// It cannot be taken now.
      REFUSED
    }
  }

  /// What somebody wants of the membership, passed on to the primary; asked again until the answer
  /// is DONE or REFUSED.
  ///
  /// @param changeId the sender's number for it
  record Change(long term, long changeId, MemberChange change) implements PeerFrame {}

  /// How far the primary is with it.
  ///
  /// @param sentence why it is not done, empty if it is
  record ChangeReply(
      @JacksonInject("term") long term,
      long changeId,
      Progress progress,
      @JsonProperty("reason") String sentence)
      implements PeerFrame {
    /// How far it is.
    public enum Progress {
      /// The log states it, for good.
      DONE,
      /// It is under way, or waits; ask again.
      LATER,
      /// It may not be.
      REFUSED
    }
  }

  /// Who is online on the sender: with `all` the whole list (in parts; the first part has `first`),
  /// else a change.
  record Presence(
      @JacksonInject("term") long term,
      boolean all,
      boolean first,
      List<Long> online,
      List<Long> offline)
      implements PeerFrame {}

  /// What an operator should know of the sender, or, if it is primary, of the cluster. Sent again
  /// while it lasts; empty: it is over.
  record Warnings(@JacksonInject("term") long term, List<String> warnings) implements PeerFrame {}

  /// `account` is typing in `conversation`.
  record Typing(long term, long account, ConversationId conversation) implements PeerFrame {}

  /// A frame that only older servers send: PROBE and PROBE_REPLY of version 1.0.0. It is ignored,
  /// whereas a frame of an unknown type closes its link.
  record Obsolete() implements PeerFrame {}

  /// A frame of the comparison of all rows, which the primary leads. Keys are decimal strings,
  /// because they take all 64 bits.
  sealed interface ScrubFrame extends PeerFrame {
    @JacksonInject("term")
    long term();
  }

  /// Asks for the digest of the slice of `table` that begins at the key `from`, as of the applied
  /// index `index`. Only a server that runs `version` answers.
  record ScrubAsk(long term, long number, String version, long index, String table, String from)
      implements ScrubFrame {
    public ScrubAsk {
      from = Long.toString(Long.parseLong(from));
    }
  }

  /// The reply to SCRUB_ASK.
  ///
  /// @param digest absent: the sender's database is damaged
  /// @param next the key at which the next slice begins; absent at the end of the table
  /// @param tookUs how long hashing took
  /// @param unverified see `ScrubGroup`
  record ScrubReply(
      long term,
      long number,
      Optional<String> digest,
      Optional<String> next,
      long tookUs,
      @JsonInclude(NON_DEFAULT) boolean unverified)
      implements ScrubFrame {
    public ScrubReply {
      next = next.map(key -> Long.toString(Long.parseLong(key)));
    }
  }

  /// The result of the last whole round, which began at the log index `index`.
  ///
  /// @param number of the round's last question; 0: the round was in an earlier term
  record ScrubResult(
      long term, long index, List<ScrubGroup> groups, @JsonInclude(NON_DEFAULT) long number)
      implements ScrubFrame {}

  /// Servers with the same `group` have equal rows, unless it is `DAMAGED`.
  ///
  /// @param unverified its rows came from a snapshot that no round has confirmed. They would repeat
  ///   the sender's damage, so they do not count towards a majority
  record ScrubGroup(ServerId serverId, int group, @JsonInclude(NON_DEFAULT) boolean unverified) {
    public static final int DAMAGED = 0;
  }

  /// A frame about the files of messages. Files never change, so these frames need no term and hold
  /// in every timeline.
  sealed interface FileFrame extends PeerFrame {}

  /// The sender has a new file. The receiver fetches it, and answers FILE_HELD.
  record FileOffer(StoredFile file) implements FileFrame {}

  /// The sender has a durable copy, and keeps it for an hour even if no message names it.
  record FileHeld(StoredFile file) implements FileFrame {}

  /// Asks for up to `length` bytes from the offset `at`.
  record FileAsk(StoredFile file, long at, int length) implements FileFrame {}

  /// The reply to FILE_ASK; without bytes if the sender has no intact copy.
  record FilePiece(StoredFile file, long at, byte[] bytes) implements FileFrame {}

  /// Asks for a FILE_REPORT.
  record FileQuery() implements FileFrame {}

  /// How many files of the commands up to the id `asOf` the sender lacks.
  record FileReport(long asOf, int lacking) implements FileFrame {}
}
