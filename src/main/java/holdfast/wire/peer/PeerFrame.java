package holdfast.wire.peer;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.ServerStats;
import holdfast.api.ServerStatus;
import holdfast.api.StatusCondition;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.StoredFile;
import holdfast.replication.PeerMessage;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import holdfast.replication.member.MemberChange;
import java.util.List;
import java.util.Optional;

/// A frame between servers, without the envelope fields `type` and `server_id`. Its term, if it has
/// one, is encoded in the envelope instead of the payload.
@JsonIgnoreProperties(value = "term", allowSetters = true)
public sealed interface PeerFrame {
  /// A message of the replication core. HEARTBEAT, HEARTBEAT_ACK and VOTE_RESPONSE carry additional
  /// fields, so they have their own records.
  record Core(PeerMessage message) implements PeerFrame {}

  /// A HEARTBEAT frame. At least once per second, it includes the primary's cluster report, from
  /// which backups respond to STATUS requests.
  record Heartbeat(
      @JsonUnwrapped PeerMessage.Heartbeat message, @JsonUnwrapped Optional<ClusterReport> report)
      implements PeerFrame {}

  /// The primary's report on the cluster.
  ///
  /// @param servers the status of each server, as shown by STATUS
  /// @param failuresTolerated how many more voter failures the cluster tolerates
  /// @param failuresAwaitingFiles see `OkPayload.Status`
  /// @param time the cluster time, in milliseconds since the epoch
  /// @param push the progress of push notifications, or empty if the primary does not know it yet
  /// @param seen the last committed entry that each member was seen to have
  record ClusterReport(
      List<ServerStatus> servers,
      @JsonInclude(NON_DEFAULT) int failuresTolerated,
      @JsonInclude(NON_DEFAULT) int failuresAwaitingFiles,
      long time,
      Optional<PushProgress> push,
      @JsonInclude(NON_EMPTY) List<SeenPosition> seen) {
    /// Creates the report of a primary that does not know the progress of push notifications yet.
    public ClusterReport(List<ServerStatus> servers, int failuresTolerated, long time) {
      this(servers, failuresTolerated, 0, time, Optional.empty(), List.of());
    }
  }

  /// How far the sending of push notifications has progressed. Notifications have been sent for all
  /// messages up to the message id `upTo`, except to the accounts listed in `backlogs`.
  record PushProgress(long upTo, List<PushBacklog> backlogs) {}

  /// A backlog of push notifications: `account` has not yet been notified of the messages whose id
  /// is `from` or higher.
  record PushBacklog(long account, long from) {}

  record HeartbeatAck(@JsonUnwrapped PeerMessage.HeartbeatAck message, @JsonUnwrapped Report report)
      implements PeerFrame {}

  /// A response to a vote request.
  ///
  /// @param time the voter's wall-clock time, in milliseconds since the epoch
  record VoteResponse(PeerMessage.VoteResponse message, long time) implements PeerFrame {}

  /// Reports whether the sender's disk is full. This needs its own frame, because a server with a
  /// full disk does not acknowledge heartbeats.
  record DiskFull(@JacksonInject("term") long term, boolean full) implements PeerFrame {}

  /// A backup's report on itself.
  ///
  /// @param time the backup's wall-clock time, in milliseconds since the epoch
  /// @param digestIndex the last log index included in `digest`: a multiple of 1,000, or 0
  /// @param digest the running digest at `digestIndex`, in hex; used to detect diverging replicas
  /// @param syncMs the backup's fsync latency in milliseconds, rounded down
  /// @param rescue counts the backup's writes from an earlier timeline, if it has any
  /// @param doubt known or suspected corruption of the backup's database, if any
  /// @param filesIndex the log index up to which the backup has all attached files, not counting
  ///   files that are lost. Every supported release sends this field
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
      Optional<Corruption> doubt,
      Optional<Long> filesIndex) {}

  /// Known or suspected corruption of a backup's database.
  ///
  /// @param damaged whether the database is known to be corrupt, so that the backup needs a
  ///   snapshot
  /// @param request a number that identifies the backup's request for a scrub, or 0 if there is no
  ///   request. A scrub compares the database rows of all servers. The backup requests another
  ///   scrub by sending a different number
  record Corruption(
      @JsonInclude(NON_DEFAULT) boolean damaged, @JsonInclude(NON_DEFAULT) long request) {
    public static final Corruption NONE = new Corruption(false, 0);
  }

  /// Counts the writes that a server accepted in an earlier timeline and that are missing from the
  /// current timeline.
  ///
  /// @param waiting the writes that have yet to be replayed in the current timeline
  /// @param unreplayable the writes that could not be replayed
  record Rescue(@JsonProperty("rescuing") long waiting, long unreplayable) {
    public static final Rescue NONE = new Rescue(0, 0);
  }

  /// A frame that carries a write or a read index request to the primary, or that carries the
  /// primary's response.
  sealed interface RequestFrame extends PeerFrame {}

  /// A client write that is forwarded to the primary.
  ///
  /// @param session identifies the client connection on the sender
  /// @param number the sequence number, which starts at 1 for each session and term
  /// @param command the encoded command, without a timestamp
  record Forward(long term, long session, long number, byte[] command, AckLevel ack)
      implements RequestFrame {}

  /// Tells the forwarding server at which log position the primary has appended its write. With
  /// ack=all, this frame is sent when the entry is committed, and `acked` is the number of voters
  /// that have the entry. With ack=primary, it is sent as soon as the entry is on the primary's
  /// disk.
  record Forwarded(long term, long session, long number, long index, long entryTerm, int acked)
      implements RequestFrame {}

  /// Reports that the primary did not append a forwarded write. The code `GAP` means that an
  /// earlier write of the session is missing. The forwarding server must then resend its writes,
  /// starting with the sequence number `expected`.
  record ForwardRejected(long term, long session, long number, String code, long expected)
      implements RequestFrame {
    public static final String GAP = "GAP";
  }

  record ReadIndex(@JacksonInject("term") long term, long readId) implements RequestFrame {}

  /// The response to READ_INDEX. `index` is -1 if the request was rejected.
  record ReadIndexReply(long term, long readId, long index) implements RequestFrame {}

  /// The primary's offer to send a snapshot to another server.
  ///
  /// @param logIndex together with `logTerm`, identifies a log entry. If the receiver already has
  ///   this entry, it needs no snapshot. If the receiver is on an earlier timeline, the primary
  ///   names the last entry before the start of the current timeline
  /// @param replaces true if the receiver's log is complete, and the snapshot only replaces its
  ///   lost or corrupt database. `logIndex` is then 0
  record SnapshotOffer(
      @JacksonInject("term") long term, long logTerm, long logIndex, boolean replaces)
      implements PeerFrame {}

  /// One part of a snapshot, sent to the server that requested this part.
  record SnapshotRows(@JacksonInject("term") long term, @JsonUnwrapped SnapshotPart part)
      implements PeerFrame {}

  /// The receiver's progress with a snapshot.
  ///
  /// @param reached the `SnapshotPart.to` position of the last part received
  /// @param lastIndex the last index of the receiver's log, once the transfer has ended
  record SnapshotAck(@JacksonInject("term") long term, State state, String reached, long lastIndex)
      implements PeerFrame {
    /// The state of the transfer.
    public enum State {
      /// The receiver requests the next part of the snapshot, which follows the position `reached`.
      RECEIVING,
      /// The snapshot is complete and is being verified.
      PREPARING,
      /// The receiver is restarting to install the snapshot.
      INSTALLING,
      /// The snapshot is installed, or is not needed.
      ENDED,
      /// The receiver cannot accept a snapshot now.
      REFUSED
    }
  }

  /// A membership change that is forwarded to the primary. The sender retries until the response is
  /// DONE or REFUSED.
  ///
  /// @param changeId the id that the sender assigned to the change
  record Change(long term, long changeId, MemberChange change) implements PeerFrame {}

  /// The primary's response to CHANGE.
  ///
  /// @param reason the reason why the change is not done, or an empty string if it is done
  record ChangeReply(
      @JacksonInject("term") long term,
      long changeId,
      Progress progress,
      @JsonProperty("reason") String reason)
      implements PeerFrame {
    /// The state of the change.
    public enum Progress {
      /// The change is committed.
      DONE,
      /// The change is in progress or waiting. The sender must retry.
      LATER,
      /// The change is not allowed.
      REFUSED
    }
  }

  /// The accounts that are online on the sending server. If `all` is true, the frame carries one
  /// part of the complete list, and `first` marks the first part. If `all` is false, the frame is
  /// an incremental update.
  record Presence(
      @JacksonInject("term") long term,
      boolean all,
      boolean first,
      List<Long> online,
      List<Long> offline)
      implements PeerFrame {}

  /// The sender's warnings for operators. A primary includes warnings about the whole cluster. The
  /// frame is resent while the warnings apply, and an empty list clears them.
  ///
  /// @param conditions the same warnings with their codes, in the same order
  record Warnings(
      @JacksonInject("term") long term,
      List<String> warnings,
      @JsonInclude(NON_EMPTY) List<StatusCondition> conditions)
      implements PeerFrame {}

  /// `account` is typing in `conversation`.
  record Typing(long term, long account, ConversationId conversation) implements PeerFrame {}

  /// A frame of a scrub, in which the primary compares the database rows of all servers. Row keys
  /// are sent as decimal strings, because they use all 64 bits, which not every JSON parser can
  /// represent.
  sealed interface ScrubFrame extends PeerFrame {
    @JacksonInject("term")
    long term();
  }

  /// Requests the digest of a slice of rows from `table`. The slice begins at the key `from`. The
  /// receiver reads the rows as they are when its applied index equals `index`. It responds only if
  /// it runs the Holdfast release named in `version`.
  record ScrubAsk(long term, long number, String version, long index, String table, String from)
      implements ScrubFrame {
    public ScrubAsk {
      from = Long.toString(Long.parseLong(from));
    }
  }

  /// The response to SCRUB_ASK.
  ///
  /// @param digest the digest of the slice, or empty if the sender's database is corrupt
  /// @param next the first key of the next slice, or empty at the end of the table
  /// @param tookUs how long hashing took, in microseconds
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

  /// The result of the last complete scrub round, which began at the log index `index`.
  ///
  /// @param number the number of the round's last SCRUB_ASK, or 0 if the round ran in an earlier
  ///   term
  record ScrubResult(
      long term, long index, List<ScrubGroup> groups, @JsonInclude(NON_DEFAULT) long number)
      implements ScrubFrame {}

  /// Assigns a server to a group in the result of a scrub. Servers in the same group have equal
  /// rows, unless the group is `CORRUPT`.
  ///
  /// @param unverified whether the server's rows came from a snapshot that no scrub round has
  ///   confirmed yet. The server is then excluded from checksum voting, because it would have
  ///   copied any corruption from the snapshot's sender
  record ScrubGroup(ServerId serverId, int group, @JsonInclude(NON_DEFAULT) boolean unverified) {
    public static final int CORRUPT = 0;
  }

  /// A frame about attached files. Files are immutable, so these frames need no term and are valid
  /// in every timeline.
  sealed interface FileFrame extends PeerFrame {}

  /// Announces a new file. The receiver fetches it, and responds with FILE_HELD.
  record FileOffer(StoredFile file) implements FileFrame {}

  /// Confirms that the sender has a durable copy of `file`. The sender keeps the copy for an hour
  /// even if no message refers to it.
  record FileHeld(StoredFile file) implements FileFrame {}

  /// Requests up to `length` bytes from the offset `at`.
  record FileAsk(StoredFile file, long at, int length) implements FileFrame {}

  /// The response to FILE_ASK. `bytes` is empty if the sender has no intact copy.
  record FilePiece(StoredFile file, long at, byte[] bytes) implements FileFrame {}

  /// Requests a FILE_REPORT.
  record FileQuery() implements FileFrame {}

  /// Reports how many attached files the sender is missing. `asOf` is the id of the last command
  /// whose attachments are included in the count.
  record FileReport(long asOf, int lacking) implements FileFrame {}
}
