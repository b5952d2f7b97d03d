package holdfast.wire.peer;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static holdfast.wire.FrameException.require;
import static holdfast.wire.Json.INTEGER_MAX;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.chat.model.ConversationId;
import holdfast.replication.PeerMessage;
import holdfast.replication.PeerMessage.VoteDenial;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.member.MemberChange;
import holdfast.util.Max;
import holdfast.util.RecordShape;
import holdfast.wire.ChangeFields;
import holdfast.wire.FrameException;
import java.util.List;
import java.util.Optional;

/// The JSON payloads of the frames that cannot be bound directly, because their JSON fields differ
/// from the components of their records. Numbers that reach the replication core have an upper
/// bound, so that arithmetic on them cannot overflow.
final class PeerPayloads {
  /// All records declared in this class.
  static final List<Class<?>> TYPES = List.of(PeerPayloads.class.getDeclaredClasses());

  private PeerPayloads() {}

  record RequestVote(
      boolean preVote,
      boolean takeOver,
      @Max(INTEGER_MAX) long lastLogIndex,
      @Max(INTEGER_MAX) long lastLogTerm) {
    static RequestVote of(PeerMessage.RequestVote m) {
      return new RequestVote(m.preVote(), m.takeOver(), m.last().index(), m.last().term());
    }

    PeerMessage message(long term) {
      return new PeerMessage.RequestVote(
          term, preVote, takeOver, new LogPosition(lastLogTerm, lastLogIndex));
    }
  }

  /// @param rolledBack stands for `VoteDenial.ROLLED_BACK`. Release 1.4 would reject that as a
  ///   `reason`, so it reads LOG_BEHIND
  record VoteResponse(
      boolean preVote,
      boolean granted,
      Optional<VoteDenial> reason,
      @JsonInclude(NON_DEFAULT) boolean rolledBack,
      @Max(INTEGER_MAX) long time) {
    static VoteResponse of(PeerFrame.VoteResponse frame) {
      PeerMessage.VoteResponse m = frame.message();
      boolean rolledBack = m.denial().equals(Optional.of(VoteDenial.ROLLED_BACK));
      Optional<VoteDenial> reason = rolledBack ? Optional.of(VoteDenial.LOG_BEHIND) : m.denial();
      return new VoteResponse(m.preVote(), m.granted(), reason, rolledBack, frame.time());
    }

    PeerFrame frame(long term) throws FrameException {
      Optional<VoteDenial> denial =
          granted
              ? Optional.empty()
              : Optional.of(rolledBack ? VoteDenial.ROLLED_BACK : require("reason", reason));
      return new PeerFrame.VoteResponse(new PeerMessage.VoteResponse(term, preVote, denial), time);
    }
  }

  record Typing(long account, long low, long high) {
    /// Validates the ids during binding, so that an invalid conversation is reported as an invalid
    /// frame.
    Typing {
      ConversationId _ = new ConversationId(low, high);
    }

    static Typing of(PeerFrame.Typing f) {
      return new Typing(f.account(), f.conversation().low(), f.conversation().high());
    }

    PeerFrame frame(long term) {
      return new PeerFrame.Typing(term, account, new ConversationId(low, high));
    }
  }

  /// The payload of FORWARD_REPLY. It has `index`, `entryTerm` and `acked` on success, and `code`
  /// and `expected` on rejection.
  record ForwardReply(
      @Max(INTEGER_MAX) long session,
      @Max(INTEGER_MAX) long number,
      @Max(INTEGER_MAX) Optional<Long> index,
      @Max(INTEGER_MAX) Optional<Long> entryTerm,
      Optional<Integer> acked,
      Optional<String> code,
      @Max(INTEGER_MAX) Optional<Long> expected) {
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

    static ForwardReply of(PeerFrame.ForwardRejected f) {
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
        return new PeerFrame.ForwardRejected(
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

  /// The payload of READ_INDEX_REPLY. `index` is `null` if the request was rejected.
  record ReadIndexReply(
      @Max(INTEGER_MAX) long readId, @JsonInclude(ALWAYS) @Max(INTEGER_MAX) Optional<Long> index) {
    static ReadIndexReply of(PeerFrame.ReadIndexReply f) {
      return new ReadIndexReply(f.readId(), Optional.of(f.index()).filter(index -> index >= 0));
    }

    PeerFrame frame(long term) {
      return new PeerFrame.ReadIndexReply(term, readId, index.orElse(-1L));
    }
  }

  record Change(
      @Max(INTEGER_MAX) long changeId,
      String change,
      ServerId subject,
      @JsonUnwrapped ChangeFields fields,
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
      MemberChange requested =
          switch (change) {
            case "ADD" -> fields.add(subject, memberKey);
            case "REMOVE" -> new MemberChange.Remove(subject);
            case "MOVE" -> fields.move(subject);
            case "REPLACE" -> fields.replace(subject, memberKey);
            case "TRANSFER" -> new MemberChange.Transfer(subject);
            default -> throw FrameException.badRequest("`change` is not supported by this release");
          };
      return new PeerFrame.Change(term, changeId, requested);
    }
  }
}
