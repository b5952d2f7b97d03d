package holdfast.server.replica;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.replication.log.ServerId;
import holdfast.server.session.PendingWrite;
import holdfast.server.session.WriteSession;

/// The source of a proposal, which gets its result.
sealed interface ProposalOrigin {
  /// The servers that must have it on disk before it is acknowledged.
  AckLevel ack();

  /// A client of this server.
  record Local(WriteSession session, PendingWrite write) implements ProposalOrigin {
    @Override
    public AckLevel ack() {
      return write.ack;
    }
  }

  /// A client of another server, which forwarded the write.
  record Remote(ServerId from, long session, long number, AckLevel ack) implements ProposalOrigin {}

  /// This server itself. Nothing waits for the result.
  record Own() implements ProposalOrigin {
    @Override
    public AckLevel ack() {
      return AckLevel.MAJORITY;
    }
  }
}
