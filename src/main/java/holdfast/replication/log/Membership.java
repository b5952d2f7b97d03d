package holdfast.replication.log;

import holdfast.util.Check;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The members of the cluster, ordered by id, as recorded in one log entry. Until the log has a
/// bootstrap entry, the membership comes from the configuration file.
///
/// @param index the index of the entry, or 0 for the configured membership
/// @param term the term of the entry, or 0 for the configured membership
/// @param retired the ids of former members in ascending order; they are never reused
public record Membership(long index, long term, List<Member> members, List<ServerId> retired) {
  /// The maximum number of members, learners included.
  public static final int MEMBERS_MAX = 64;

  public Membership {
    retired = retired.stream().sorted().distinct().toList();
    List<Member> sorted = new ArrayList<>(members);
    sorted.sort(Comparator.comparing(Member::id));
    for (int i = 1; i < sorted.size(); i++) {
      Check.that(
          !sorted.get(i).id().equals(sorted.get(i - 1).id()),
          "server id %s is listed twice",
          sorted.get(i).id());
    }
    members = List.copyOf(sorted);
    for (Member member : members) {
      Check.that(
          !retired.contains(member.id()),
          "server id %s is retired and cannot be reused",
          member.id());
    }
  }

  /// Creates a membership with term 0. Use this for a membership that belongs to the first
  /// timeline, or that has not been appended to a log yet.
  public Membership(long index, List<Member> members, List<ServerId> retired) {
    this(index, 0, members, retired);
  }

  /// Creates a membership without retired ids.
  public Membership(long index, List<Member> members) {
    this(index, members, List.of());
  }

  /// Returns whether this membership comes from a log entry, and not from the configuration file.
  public boolean isBootstrapped() {
    return index > 0;
  }

  public Optional<Member> member(ServerId id) {
    for (Member member : members) {
      if (member.id().equals(id)) {
        return Optional.of(member);
      }
    }
    return Optional.empty();
  }

  public List<ServerId> voters() {
    List<ServerId> voters = new ArrayList<>(members.size());
    for (Member member : members) {
      if (member.voter()) {
        voters.add(member.id());
      }
    }
    return Collections.unmodifiableList(voters);
  }

  public int quorum() {
    return voters().size() / 2 + 1;
  }

  public boolean isVoter(ServerId id) {
    return member(id).map(Member::voter).orElse(false);
  }

  /// Returns whether votes and acknowledgements from `id` count. It must be a voter whose key is in
  /// the log. Before bootstrap, every configured voter counts.
  public boolean counts(ServerId id) {
    return member(id)
        .map(m -> m.voter() && (!isBootstrapped() || m.key().isPresent()))
        .orElse(false);
  }

  /// Returns whether `id` belonged to a former member.
  public boolean isRetired(ServerId id) {
    return retired.contains(id);
  }

  /// Returns a copy in which `changed` is added, or replaces the member with the same id.
  public Membership with(Member changed) {
    List<Member> changedMembers = new ArrayList<>(members);
    changedMembers.removeIf(member -> member.id().equals(changed.id()));
    changedMembers.add(changed);
    return new Membership(index, term, changedMembers, retired);
  }

  /// Returns a copy in which the member `id` is removed and its id is retired.
  public Membership without(ServerId id) {
    List<Member> others = new ArrayList<>(members);
    List<ServerId> left = new ArrayList<>(retired);
    if (others.removeIf(member -> member.id().equals(id))) {
      left.add(id);
    }
    return new Membership(index, term, others, left);
  }

  /// Returns whether this membership and `other` have the same members and retired ids, regardless
  /// of their log positions.
  public boolean hasSameMembers(Membership other) {
    return members.equals(other.members) && retired.equals(other.retired);
  }

  /// Returns whether this membership starts a new timeline, given the previous membership `before`.
  boolean startsTimelineAfter(Membership before) {
    return before.isBootstrapped() && !Timeline.of(term).equals(Timeline.of(before.term));
  }

  /// Describes the changes to members, votes and addresses since `before`, for log messages.
  public List<String> changesSince(Membership before) {
    List<String> changes = new ArrayList<>();
    for (Member old : before.members()) {
      if (member(old.id()).isEmpty()) {
        changes.add("server %s was removed".formatted(old.id()));
      }
    }
    for (Member member : members) {
      Optional<Member> old = before.member(member.id());
      if (old.isEmpty()) {
        changes.add(
            "server %s was added%s".formatted(member.id(), member.voter() ? "" : " as a learner"));
        continue;
      }
      if (member.voter() != old.get().voter()) {
        changes.add(
            "server %s %s"
                .formatted(
                    member.id(),
                    member.voter() ? "has caught up and is now a voter" : "is no longer a voter"));
      }
      if (!member.sameAddress(old.get())) {
        changes.add(
            "server %s is now at %s:%d:%d"
                .formatted(member.id(), member.host(), member.clientPort(), member.peerPort()));
      }
    }
    return changes;
  }
}
