package holdfast.replication.member;

import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;

/// A membership change requested by an operator or by a joining server. It describes the desired
/// result, not the steps. The caller resends the request to the current primary until the response
/// is `ChangeStep.Done`.
public sealed interface MemberChange {
  /// Returns the id of the member being changed.
  ServerId subject();

  /// Adds `member`, initially as a learner. If its id is already in the membership and `member` has
  /// a member key, only the address is updated. If `member` has no key, the cluster records the key
  /// of the first server that connects with this id.
  record Add(Member member) implements MemberChange {
    @Override
    public ServerId subject() {
      return member.id();
    }
  }

  /// Removes `subject`; its id is never assigned again.
  record Remove(ServerId subject) implements MemberChange {}

  /// Changes the address of `subject`.
  record Move(ServerId subject, String host, int clientPort, int peerPort)
      implements MemberChange {}

  /// Removes `subject`, then adds `successor`.
  record Replace(ServerId subject, Member successor) implements MemberChange {}

  /// Makes `subject` primary.
  record Transfer(ServerId subject) implements MemberChange {}
}
