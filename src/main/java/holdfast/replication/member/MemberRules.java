package holdfast.replication.member;

import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// The rules for membership changes (thesis §4.1–4.3). The methods have no side effects.
///
/// @param current the latest membership, which is committed
/// @param responsive tests whether a member acknowledged a heartbeat recently and is not known to
///   have died
/// @param inSync tests whether a member can acknowledge new entries now (`Replica.isInSync`)
/// @param staysInSync tests whether a learner has been in sync for `ReplicaSettings.caughtUpTicks`
/// @param survivor whether survivor mode is on. All voters of a new membership must then be in
///   sync, and not just a quorum, because a voter that failed during the change would keep the
///   others from continuing (DESIGN, rule 27).
public record MemberRules(
    ServerId self,
    Membership current,
    Predicate<ServerId> responsive,
    Predicate<ServerId> inSync,
    Predicate<ServerId> staysInSync,
    boolean survivor) {
  /// What to do in survivor mode if several voters are lost, since none of them can be removed.
  public static final String SURVIVOR_REMEDY =
      "set survivor.takeover=off on all running servers, and stop and start them (writes pause meanwhile): that setting allows no change of voters while several are down. Then follow `status`, and restore the setting";

  /// Part of each rejection of a former member's id. Rejections share one error code, so
  /// `supervise`, also of older releases, looks for this phrase before it tries the next id.
  public static final String FORMER_MEMBER = "former member";

  /// Like [#FORMER_MEMBER], for the id of a current member.
  public static final String ALREADY_A_MEMBER = "already a member";

  /// Returns the reason why `wanted` must not become the next membership, or empty if it is
  /// allowed. `wanted` may differ from the current membership in at most one member (thesis §4.1).
  /// Recording a member's key for the first time does not count as a difference.
  public Optional<ChangeDenial> denialOf(Membership wanted) {
    List<ServerId> changed = new ArrayList<>();
    for (Member member : wanted.members()) {
      Optional<Member> before = current.member(member.id());
      if (before.isEmpty()) {
        changed.add(member.id());
      } else if (!before.get().equals(member)) {
        boolean keyOnly =
            before.get().key().isEmpty()
                && member.key().map(before.get()::withKey).equals(Optional.of(member));
        if (!keyOnly) {
          changed.add(member.id());
        }
      }
    }
    Membership expected = current;
    for (Member member : current.members()) {
      if (wanted.member(member.id()).isEmpty()) {
        changed.add(member.id());
        expected = expected.without(member.id());
      }
    }
    if (changed.size() > 1 || !wanted.retired().equals(expected.retired())) {
      return Optional.of(ChangeDenial.NOT_ONE_CHANGE);
    }
    return changed.stream().findFirst().flatMap(id -> denialOf(wanted, id));
  }

  private Optional<ChangeDenial> denialOf(Membership wanted, ServerId id) {
    Optional<Member> before = current.member(id);
    Optional<Member> after = wanted.member(id);
    boolean votedBefore = current.isVoter(id);
    boolean votes = wanted.isVoter(id);
    if (before.isEmpty() && current.isRetired(id)) {
      return Optional.of(ChangeDenial.ID_RETIRED);
    }
    if (before.isEmpty() && votes) {
      return Optional.of(ChangeDenial.NOT_A_LEARNER);
    }
    if (before.isEmpty() && current.members().size() >= Membership.MEMBERS_MAX) {
      return Optional.of(ChangeDenial.TOO_MANY);
    }
    if (before.isPresent()
        && after.isPresent()
        && before.get().key().isPresent()
        && !before.get().key().equals(after.get().key())) {
      return Optional.of(ChangeDenial.NOT_ONE_CHANGE);
    }
    if (!votedBefore && votes && !staysInSync.test(id)) {
      return Optional.of(ChangeDenial.NOT_CAUGHT_UP);
    }
    if (id.equals(self) && votedBefore && !votes) {
      return Optional.of(ChangeDenial.IS_PRIMARY);
    }
    return votedBefore != votes && !hasEnoughInSync(wanted)
        ? Optional.of(ChangeDenial.TOO_FEW_IN_SYNC)
        : Optional.empty();
  }

  /// Returns whether the new membership `wanted` has enough in-sync voters to commit the change and
  /// the entries that follow it. A learner that is being promoted is not counted, so that the
  /// existing voters can continue even if the learner fails right after its promotion. In a cluster
  /// with only one voter, the learner is counted, because that cluster could otherwise never get a
  /// second voter.
  private boolean hasEnoughInSync(Membership wanted) {
    if (survivor) {
      return wanted.voters().stream().allMatch(inSync);
    }
    boolean oneVoter = current.voters().size() == 1;
    return Quorum.reached(
        wanted, voter -> inSync.test(voter) && (oneVoter || current.isVoter(voter)));
  }

  // ---- the next step of a change

  public ChangeStep nextStep(MemberChange change) {
    return switch (change) {
      case MemberChange.Add(Member member) -> toAdd(member);
      case MemberChange.Remove(ServerId id) -> toRemove(id);
      case MemberChange.Move move -> toMove(move);
      case MemberChange.Replace(ServerId id, Member successor) -> toReplace(id, successor);
      case MemberChange.Transfer(ServerId id) -> toTransfer(id);
    };
  }

  private ChangeStep toAdd(Member wanted) {
    Optional<Member> present = current.member(wanted.id());
    if (present.isEmpty()) {
      return reasonNotToAdd(wanted)
          .<ChangeStep>map(ChangeStep.Rejected::new)
          .orElseGet(() -> new ChangeStep.Propose(current.with(wanted.withVote(false))));
    }
    Member member = present.get();
    boolean otherKey =
        wanted.key().isPresent() && member.key().isPresent() && !wanted.key().equals(member.key());
    if (otherKey) {
      return new ChangeStep.Rejected(
          "server %s is %s, but joined with another data directory"
                  .formatted(wanted.id(), ALREADY_A_MEMBER)
              + "; the new directory may be missing votes and messages. Restore the old directory or,"
              + " if it is lost, replace the member with a new server that has an unused id");
    }
    if (!member.sameAddress(wanted) && wanted.key().isEmpty()) {
      return new ChangeStep.Rejected(
          "server %s is %s at %s:%d:%d; to change its address, use `holdfast move`"
              .formatted(
                  wanted.id(),
                  ALREADY_A_MEMBER,
                  member.host(),
                  member.clientPort(),
                  member.peerPort()));
    }
    Member next = member.movedTo(wanted.host(), wanted.clientPort(), wanted.peerPort());
    if (member.key().isEmpty() && wanted.key().isPresent()) {
      next = next.withKey(wanted.key().get());
    }
    return toChange(member, next);
  }

  private Optional<String> reasonNotToAdd(Member wanted) {
    if (current.isRetired(wanted.id())) {
      return Optional.of(
          "the id %s belonged to a %s, and ids are never reused; choose a new id"
              .formatted(wanted.id(), FORMER_MEMBER));
    }
    if (current.members().size() >= Membership.MEMBERS_MAX) {
      return Optional.of(
          "the cluster already has the maximum of %d members".formatted(current.members().size()));
    }
    for (Member member : current.members()) {
      if (wanted.key().isPresent() && wanted.key().equals(member.key())) {
        return Optional.of(
            "this data directory belongs to server %s; start the new server with an empty data directory"
                .formatted(member.id()));
      }
    }
    return collision(wanted);
  }

  private Optional<String> collision(Member wanted) {
    for (Member member : current.members()) {
      if (!member.id().equals(wanted.id()) && member.collidesWith(wanted)) {
        return Optional.of(
            "the address %s:%d:%d shares a port with server %s"
                .formatted(wanted.host(), wanted.clientPort(), wanted.peerPort(), member.id()));
      }
    }
    return Optional.empty();
  }

  private ChangeStep toMove(MemberChange.Move move) {
    Optional<Member> present = current.member(move.subject());
    return present.isEmpty()
        ? notAMember(move.subject())
        : toChange(
            present.get(), present.get().movedTo(move.host(), move.clientPort(), move.peerPort()));
  }

  private ChangeStep toChange(Member member, Member next) {
    if (next.equals(member)) {
      return new ChangeStep.Done();
    }
    return collision(next)
        .<ChangeStep>map(ChangeStep.Rejected::new)
        .orElseGet(() -> new ChangeStep.Propose(current.with(next)));
  }

  private ChangeStep toRemove(ServerId id) {
    if (current.isRetired(id)) {
      return new ChangeStep.Done();
    }
    if (current.member(id).isEmpty()) {
      return notAMember(id);
    }
    Membership wanted = current.without(id);
    if (current.isVoter(id) && !hasEnoughInSync(wanted)) {
      return new ChangeStep.Rejected(tooFew(id, wanted));
    }
    return id.equals(self)
        ? new ChangeStep.HandOver(Optional.empty())
        : new ChangeStep.Propose(wanted);
  }

  private String tooFew(ServerId id, Membership wanted) {
    List<ServerId> voters = wanted.voters();
    if (voters.isEmpty()) {
      return "server %s is the only voter and cannot be removed".formatted(id);
    }
    List<String> remedies = new ArrayList<>();
    for (ServerId voter : voters) {
      if (!inSync.test(voter)) {
        remedies.add(
            responsive.test(voter)
                ? notInSync(voter) + ": wait until it has caught up"
                : "server %s is not responding: start it%s"
                    .formatted(
                        voter,
                        hasEnoughInSync(current.without(voter)) ? ", or remove it first" : ""));
      }
    }
    if (survivor && current.voters().stream().filter(responsive.negate()).count() > 1) {
      remedies.add("if the servers that are down are gone for good, " + SURVIVOR_REMEDY);
    }
    return "server %s is needed and cannot be removed yet: %d voters would remain, with only %d of them in sync, but writes need %d; %s"
        .formatted(
            id,
            voters.size(),
            voters.stream().filter(inSync).count(),
            survivor ? voters.size() : wanted.quorum(),
            String.join("; ", remedies));
  }

  private static String notInSync(ServerId id) {
    return "server %s is not in sync yet (`status` shows its progress)".formatted(id);
  }

  /// Returns the next step of a replacement. The old member is removed before its successor is
  /// added. Adding the successor first could enlarge the quorum while the old member, which may be
  /// dead, still counts as a voter. The successor is validated before the removal, so that an
  /// invalid request removes nothing.
  private ChangeStep toReplace(ServerId id, Member successor) {
    if (id.equals(successor.id())) {
      return new ChangeStep.Rejected(
          "server %s cannot replace itself: ids are never reused".formatted(id));
    }
    if (current.member(id).isEmpty()) {
      return current.isRetired(id) ? toAdd(successor) : notAMember(id);
    }
    ChangeStep addition =
        new MemberRules(self, current.without(id), responsive, inSync, staysInSync, survivor)
            .toAdd(successor);
    return addition instanceof ChangeStep.Rejected ? addition : toRemove(id);
  }

  private ChangeStep toTransfer(ServerId id) {
    if (id.equals(self)) {
      return new ChangeStep.Done();
    }
    if (current.member(id).isEmpty()) {
      return notAMember(id);
    }
    if (!current.counts(id)) {
      return new ChangeStep.Rejected(
          "server %s is not a voter, so it cannot be primary".formatted(id));
    }
    if (!responsive.test(id)) {
      return new ChangeStep.Rejected(
          "server %s is not responding, so it cannot be primary now".formatted(id));
    }
    return inSync.test(id)
        ? new ChangeStep.HandOver(Optional.of(id))
        : new ChangeStep.Later(notInSync(id));
  }

  private static ChangeStep notAMember(ServerId id) {
    return new ChangeStep.Rejected("server %s is not a member".formatted(id));
  }

  /// Returns a membership in which the first voter that matches `gone` is demoted to learner, or
  /// empty if no voter can be demoted. At least two voters always remain.
  public Optional<Membership> demotion(Predicate<ServerId> gone) {
    for (Member member : current.members()) {
      Membership wanted = current.with(member.withVote(false));
      boolean may = member.voter() && !member.id().equals(self) && wanted.voters().size() >= 2;
      if (may && gone.test(member.id()) && denialOf(wanted).isEmpty()) {
        return Optional.of(wanted);
      }
    }
    return Optional.empty();
  }

  /// Returns a membership in which the first eligible learner is promoted to voter, or empty if no
  /// learner is eligible.
  public Optional<Membership> promotion() {
    for (Member member : current.members()) {
      Membership wanted = current.with(member.withVote(true));
      if (!member.voter() && member.key().isPresent() && denialOf(wanted).isEmpty()) {
        return Optional.of(wanted);
      }
    }
    return Optional.empty();
  }

  /// Why a primary rejects a new membership.
  public enum ChangeDenial {
    /// The primary has not committed an entry of its own term yet, or the cluster is not
    /// bootstrapped.
    NOT_READY,
    /// The previous change is not committed.
    CHANGE_PENDING,
    HANDING_OVER,
    /// More than one member would change, or a member's recorded key would change.
    NOT_ONE_CHANGE,
    /// The id belonged to a former member.
    ID_RETIRED,
    /// There are already `Membership.MEMBERS_MAX` members.
    TOO_MANY,
    /// A new member must start as a learner.
    NOT_A_LEARNER,
    /// A learner must have been in sync for a while before it is promoted.
    NOT_CAUGHT_UP,
    /// The primary cannot remove or demote itself.
    IS_PRIMARY,
    /// Too few voters of the new membership are in sync.
    TOO_FEW_IN_SYNC
  }

  /// The next step that a primary must take to carry out a `MemberChange`.
  public sealed interface ChangeStep {
    /// The change is made and committed.
    record Done() implements ChangeStep {}

    /// The change cannot start yet, or is in progress. The caller must retry.
    record Later(String reason) implements ChangeStep {}

    /// The caller must submit `Event.ChangeProposed` with this membership, and then retry.
    record Propose(Membership wanted) implements ChangeStep {}

    /// Another server must become primary first. The caller must submit `Event.TakeOverRequested`,
    /// and then retry at the new primary.
    record HandOver(Optional<ServerId> target) implements ChangeStep {}

    /// The change is not allowed. `reason` is a message for the operator.
    record Rejected(String reason) implements ChangeStep {}
  }
}
