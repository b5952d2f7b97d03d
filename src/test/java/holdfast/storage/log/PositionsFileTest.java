package holdfast.storage.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Membership;
import holdfast.replication.log.RollbackState;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PositionsFileTest {
  private static final RollbackState PENDING = new RollbackState(1L << 50, true);

  @TempDir private Path directory;
  private final Map<ServerId, LogPosition> seen = new HashMap<>();

  @BeforeEach
  void saveTheLargestCluster() throws IOException {
    for (int i = 0; i < Membership.MEMBERS_MAX; i++) {
      seen.put(new ServerId(ServerId.MAX - i), new LogPosition(1L << 50, (1L << 40) + i));
    }
    PositionsFile file = new PositionsFile(directory, "key");
    file.saveRollback(PENDING);
    file.saveSeen(seen);
  }

  private void assertEmpty(String memberKey) throws IOException {
    PositionsFile file = new PositionsFile(directory, memberKey);
    assertEquals(List.of(RollbackState.NONE, Map.of()), List.of(file.rollback(), file.seen()));
  }

  @Test
  void eachPartSurvivesARestartAndAChangeOfTheOther() throws IOException {
    PositionsFile file = new PositionsFile(directory, "key");
    assertEquals(PENDING, file.rollback());
    file.saveRollback(new RollbackState(7, false));
    PositionsFile again = new PositionsFile(directory, "key");
    assertEquals(new RollbackState(7, false), again.rollback());
    assertEquals(seen, again.seen());
  }

  @Test
  void fileOfAnotherLogIsIgnored() throws IOException {
    assertEmpty("other key");
  }

  @Test
  void corruptOrShortFileIsIgnoredAndReplaced() throws IOException {
    Path path = directory.resolve("positions");
    byte[] bytes = Files.readAllBytes(path);
    bytes[20] ^= 1;
    for (int length : List.of(bytes.length, 0, 512)) {
      Files.write(path, Arrays.copyOf(bytes, length));
      assertEmpty("key");
    }
    new PositionsFile(directory, "key").saveSeen(seen);
    assertEquals(seen, new PositionsFile(directory, "key").seen());
  }
}
