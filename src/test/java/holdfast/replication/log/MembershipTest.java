package holdfast.replication.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class MembershipTest {
  private static Member member(int id, boolean voter) {
    return new Member(new ServerId(id), "host" + id, 1, 2, voter, Optional.empty());
  }

  @Test
  void changesAreDescribedForLogs() {
    Membership first = new Membership(1, List.of(member(1, true), member(2, true)));
    Membership replaced = first.without(new ServerId(2)).with(member(6, false));
    assertEquals(
        List.of("server 2 was removed", "server 6 was added as a learner"),
        replaced.changesSince(first));
    assertEquals(
        List.of("server 6 has caught up and is now a voter"),
        replaced.with(member(6, true)).changesSince(replaced));
    assertEquals(
        List.of("server 1 is now at there:3:4"),
        first.with(member(1, true).movedTo("there", 3, 4)).changesSince(first));
    assertEquals(List.of(), first.with(member(1, true).withKey("ab")).changesSince(first));
  }
}
