package holdfast.operate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.storage.restore.OfflineDirectory;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Possible losses, depending on which directories survive.
final class RecoveryTest {
  private static final List<Member> VOTERS =
      List.of(
          new Member(new ServerId(1), "localhost", 1, 1, true, Optional.of("one")),
          new Member(new ServerId(2), "localhost", 2, 2, true, Optional.of("two")),
          new Member(new ServerId(3), "localhost", 3, 3, true, Optional.of("three")));

  private static Recovery missing(int voters) {
    return missing(voters, false);
  }

  private static Recovery missing(int voters, boolean isInDoubt) {
    OfflineDirectory left =
        new OfflineDirectory(
            Path.of("server-1"),
            "one",
            "cluster",
            new LogPosition(1, 9),
            9,
            0,
            new Membership(1, VOTERS),
            isInDoubt);
    return new Recovery(List.of(left), left, VOTERS.subList(3 - voters, 3));
  }

  @Test
  void missingMajorityMayHaveAcknowledgedWrites() {
    assertEquals(false, missing(1).mayHaveLost(false));
    assertEquals(true, missing(2).mayHaveLost(false));
  }

  @Test
  void missingSoloServerMayHaveAcknowledgedWrites() {
    assertEquals(false, missing(0).mayHaveLost(true));
    assertEquals(true, missing(1).mayHaveLost(true));
  }

  @Test
  void survivorWithCorruptLastRecordMayHaveLostWrites() {
    assertFalse(missing(1, false).mayHaveLost(false));
    assertTrue(missing(1, true).mayHaveLost(false));
  }
}
