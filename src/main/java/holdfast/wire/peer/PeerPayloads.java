package holdfast.wire.peer;

import static holdfast.util.As.Form.FLAT;
import static holdfast.util.As.Form.NULLABLE;
import static holdfast.util.As.Form.RAW;
import static holdfast.wire.FrameException.require;
import static holdfast.wire.Json.INTEGER_MAX;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.replication.PeerMessage;
import holdfast.replication.PeerMessage.VoteDenial;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.util.As;
import holdfast.util.RecordShape;
import holdfast.wire.ChangeFields;
import holdfast.wire.FrameException;
import java.util.List;
import java.util.Optional;

/// The payloads of the frames whose fields differ from their records' components. The numbers that
/// the core computes with are bounded, so that they cannot overflow.
final class PeerPayloads {
  /// All records of this class.
  static final List<Class<?>> TYPES = List.of(PeerPayloads.class.getDeclaredClasses());

  private PeerPayloads() {}

  record Commit(@As(max = INTEGER_MAX) long commitIndex) {}

  record RequestVote(
      boolean preVote,
      boolean takeOver,
      @As(max = INTEGER_MAX) long lastLogIndex,
      @As(max = INTEGER_MAX) long lastLogTerm) {
    static RequestVote of(PeerMessage.RequestVote m) {
      return new RequestVote(m.preVote(), m.takeOver(), m.last().index(), m.last().term());
    }

    PeerMessage message(long term) {
      return new PeerMessage.RequestVote(
          term, preVote, takeOver, new LogPosition(lastLogTerm, lastLogIndex));
    }
  }

  record VoteResponse(
      boolean preVote,
      boolean granted,
      Optional<VoteDenial> reason,
      @As(max = INTEGER_MAX) long time) {
    static VoteResponse of(PeerFrame.VoteResponse frame) {
      PeerMessage.VoteResponse m = frame.message();
      return new VoteResponse(m.preVote(), m.granted(), m.denial(), frame.time());
    }

    PeerFrame frame(long term) throws FrameException {
      Optional<VoteDenial> denial =
          granted ? Optional.empty() : Optional.of(require("reason", reason));
      return new PeerFrame.VoteResponse(new PeerMessage.VoteResponse(term, preVote, denial), time);
    }
  }

  record Replicate(
      @As(max = INTEGER_MAX) long prevLogIndex,
      @As(max = INTEGER_MAX) long prevLogTerm,
      @As(max = INTEGER_MAX) long commitIndex,
      List<Entry> entries) {
    static Replicate of(PeerMessage.Replicate m) {
      List<Entry> entries =
          m.entries().stream().map(e -> new Entry(e.index(), e.term(), e.command())).toList();
      return new Replicate(m.prev().index(), m.prev().term(), m.commitIndex(), entries);
    }

    PeerMessage message(long term) {
      return new PeerMessage.Replicate(
          term,
          new LogPosition(prevLogTerm, prevLogIndex),
          entries.stream().map(e -> new LogEntry(e.index(), e.term(), e.command())).toList(),
          commitIndex);
    }
  }

  record Entry(
      @As(max = INTEGER_MAX) long index,
      @As(max = INTEGER_MAX) long term,
      @As(RAW) byte[] command) {}

  /// REPLICATE_ACK: either `matchIndex`, or the other three.
  record ReplicateAck(
      @As(max = INTEGER_MAX) Optional<Long> matchIndex,
      @As(max = INTEGER_MAX) Optional<Long> prevLogIndex,
      @As(max = INTEGER_MAX) Optional<Long> conflictIndex,
      @As(max = INTEGER_MAX) Optional<Long> conflictTerm) {
    static ReplicateAck of(PeerMessage.ReplicateAck m) {
      return new ReplicateAck(
          Optional.of(m.matchIndex()), Optional.empty(), Optional.empty(), Optional.empty());
    }

    static ReplicateAck of(PeerMessage.ReplicateConflict m) {
      return new ReplicateAck(
          Optional.empty(),
          Optional.of(m.prevIndex()),
          Optional.of(m.conflict().index()),
          Optional.of(m.conflict().term()));
    }

    PeerMessage message(long term) throws FrameException {
      if (matchIndex.isPresent()) {
        return new PeerMessage.ReplicateAck(term, matchIndex.get());
      }
      return new PeerMessage.ReplicateConflict(
          term,
          require("prev_log_index", prevLogIndex),
          new LogPosition(
              require("conflict_term", conflictTerm), require("conflict_index", conflictIndex)));
    }
  }

  record Forward(
      @As(max = INTEGER_MAX) long session,
      @As(max = INTEGER_MAX) long number,
      AckLevel ack,
      @As(RAW) byte[] command) {
    static Forward of(PeerFrame.Forward f) {
      return new Forward(f.session(), f.number(), f.ack(), f.command());
    }

    PeerFrame frame(long term) {
      return new PeerFrame.Forward(term, session, number, command, ack);
    }
  }

  /// FORWARD_REPLY: either `code` and `expected`, or the three fields before them.
  record ForwardReply(
      @As(max = INTEGER_MAX) long session,
      @As(max = INTEGER_MAX) long number,
      @As(max = INTEGER_MAX) Optional<Long> index,
      @As(max = INTEGER_MAX) Optional<Long> entryTerm,
      Optional<Integer> acked,
      Optional<String> code,
      @As(max = INTEGER_MAX) Optional<Long> expected) {
    static ForwardReply of(PeerFrame.Forwarded f) {
      return new ForwardReply(
          f.session(),
          f.number(),
          Optional.of(f.index()),
          Optional.of(f.entryTerm()),
          Optional.of(f.acked()),
          Optional.empty(),
          Optional.empty());
    }

    static ForwardReply of(PeerFrame.ForwardRefused f) {
      return new ForwardReply(
          f.session(),
          f.number(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.of(f.code()),
          Optional.of(f.expected()));
    }

    PeerFrame frame(long term) throws FrameException {
      if (code.isPresent()) {
        return new PeerFrame.ForwardRefused(
            term, session, number, code.get(), require("expected", expected));
      }
      return new PeerFrame.Forwarded(
          term,
          session,
          number,
          require("index", index),
          require("entry_term", entryTerm),
          require("acked", acked));
    }
  }

  /// READ_INDEX_REPLY; `index` is `null` if it is refused.
  record ReadIndexReply(
      @As(max = INTEGER_MAX) long readId,
      @As(value = NULLABLE, max = INTEGER_MAX) Optional<Long> index) {
    static ReadIndexReply of(PeerFrame.ReadIndexReply f) {
      return new ReadIndexReply(f.readId(), Optional.of(f.index()).filter(index -> index >= 0));
    }

    PeerFrame frame(long term) {
      return new PeerFrame.ReadIndexReply(term, readId, index.orElse(-1L));
    }
  }

  record Change(
      @As(max = INTEGER_MAX) long changeId,
      String change,
      ServerId subject,
      @As(FLAT) ChangeFields fields,
      Optional<String> memberKey) {
    static Change of(PeerFrame.Change f) {
      MemberChange change = f.change();
      Optional<String> key =
          switch (change) {
            case MemberChange.Add(Member member) -> member.key();
            case MemberChange.Replace(_, Member successor) -> successor.key();
            case MemberChange.Remove _, MemberChange.Move _, MemberChange.Transfer _ ->
                Optional.empty();
          };
      String kind = RecordShape.of(change.getClass()).typeName();
      return new Change(f.changeId(), kind, change.subject(), ChangeFields.of(change), key);
    }

    PeerFrame frame(long term) throws FrameException {
      MemberChange asked =
          switch (change) {
            case "ADD" -> fields.add(subject, memberKey);
            case "REMOVE" -> new MemberChange.Remove(subject);
            case "MOVE" -> fields.move(subject);
            case "REPLACE" -> fields.replace(subject, memberKey);
            case "TRANSFER" -> new MemberChange.Transfer(subject);
            default ->
                throw FrameException.badRequest("`change` is not one that this version knows");
          };
      return new PeerFrame.Change(term, changeId, asked);
    }
  }
}
