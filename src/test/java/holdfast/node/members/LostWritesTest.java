package holdfast.node.members;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.replication.log.LogPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// A log is the list of its entries' terms.
final class LostWritesTest {
  private static final int CASES = 500;

  @Test
  void writesAreLostExactlyIfTheyFollowThePointOfTheRollback() {
    Random random = new Random(1);
    for (int i = 0; i < CASES; i++) {
      List<Long> before = extended(List.of(), 1, random);
      int kept = 1 + random.nextInt(before.size());
      List<Long> after = extended(before.subList(0, kept), before.getLast() + 1, random);
      int committed = 1 + random.nextInt(before.size());
      assertEquals(committed > kept, isLost(before, committed, after, after.size()), "case " + i);
    }
  }

  @Test
  void serversWithOneHistoryLoseNothingHoweverFarEitherLags() {
    Random random = new Random(2);
    for (int i = 0; i < CASES; i++) {
      List<Long> log = extended(List.of(), 1, random);
      int peer = 1 + random.nextInt(log.size());
      assertFalse(isLost(log, peer, log, random.nextInt(log.size() + 1)), "case " + i);
    }
  }

  private static boolean isLost(List<Long> peer, int peerCommit, List<Long> own, int ownCommit) {
    return LostWrites.isLost(
        new LogPosition(peer.get(peerCommit - 1), peerCommit),
        ownCommit,
        index -> Optional.of(index == 0 ? 0 : own.get((int) index - 1)));
  }

  private static List<Long> extended(List<Long> start, long firstTerm, Random random) {
    List<Long> log = new ArrayList<>(start);
    long term = firstTerm;
    for (int left = 1 + random.nextInt(10); left > 0; left--) {
      log.add(term);
      term += random.nextInt(2);
    }
    return log;
  }
}
