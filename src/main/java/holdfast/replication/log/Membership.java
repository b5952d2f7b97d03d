package holdfast.replication.log;

import holdfast.util.Check;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// The members of the cluster, ordered by id, as stated by one log entry. `index` is that entry's
/// index. It is 0 for the list from the configuration file, which is in force until the log has the
/// founding entry.
///
/// @param term the term of that entry; 0 for the configured list
/// @param retired ids of former members, ascending; they are never assigned again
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
      Check.that(!retired.contains(member.id()), "server id %s is given again", member.id());
    }
  }

  /// A membership of the first timeline, or one that is not in a log yet.
  public Membership(long index, List<Member> members, List<ServerId> retired) {
    this(index, 0, members, retired);
  }

  /// A membership without retired ids.
  public Membership(long index, List<Member> members) {
    this(index, members, List.of());
  }

  /// Returns whether a log entry states this membership, rather than the configuration file.
  public boolean founded() {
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

  /// Returns whether votes and acknowledgements of `id` count: it must be a voter whose key the log
  /// has. Before the founding entry every configured voter counts.
  public boolean counts(ServerId id) {
    return member(id).map(m -> m.voter() && (!founded() || m.key().isPresent())).orElse(false);
  }

  /// Returns whether `id` belonged to a former member.
  public boolean isRetired(ServerId id) {
    return retired.contains(id);
  }

  /// This membership with `changed` added, or put in place of the member with its id.
  public Membership with(Member changed) {
    List<Member> changedMembers = new ArrayList<>(members);
    changedMembers.removeIf(member -> member.id().equals(changed.id()));
    changedMembers.add(changed);
    return new Membership(index, term, changedMembers, retired);
  }

  /// This membership without the member `id`, which is retired.
  public Membership without(ServerId id) {
    List<Member> others = new ArrayList<>(members);
    List<ServerId> left = new ArrayList<>(retired);
    if (others.removeIf(member -> member.id().equals(id))) {
      left.add(id);
    }
    return new Membership(index, term, others, left);
  }

  /// Returns whether both have the same members and retired ids, regardless of their log positions.
  public boolean statesSame(Membership other) {
    return members.equals(other.members) && retired.equals(other.retired);
  }

  /// Returns whether this membership founded a timeline, given the membership `before` it.
  boolean foundsAfter(Membership before) {
    return before.founded() && !Timeline.of(term).equals(Timeline.of(before.term));
  }

  /// Describes what differs from `before` in members, votes and addresses, for logs.
  public List<String> changesSince(Membership before) {
    List<String> changes = new ArrayList<>();
    for (Member old : before.members()) {
      if (member(old.id()).isEmpty()) {
        changes.add("server %s is removed".formatted(old.id()));
      }
    }
    for (Member member : members) {
      Optional<Member> old = before.member(member.id());
      if (old.isEmpty()) {
        changes.add(
            "server %s is added%s".formatted(member.id(), member.voter() ? "" : " as a learner"));
        continue;
      }
      if (member.voter() != old.get().voter()) {
        changes.add(
            "server %s %s"
                .formatted(
                    member.id(), member.voter() ? "has caught up and votes" : "has no vote now"));
      }
      if (!member.sameAddress(old.get())) {
        changes.add(
            "server %s is at %s:%d:%d"
                .formatted(member.id(), member.host(), member.clientPort(), member.peerPort()));
      }
    }
    return changes;
  }
}
