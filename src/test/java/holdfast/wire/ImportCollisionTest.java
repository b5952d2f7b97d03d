package holdfast.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.util.Facts;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import org.junit.jupiter.api.Test;

/// An operator's request is parsed before it is rejected, so any client can send one. The test
/// compares the CPU times of two frames of equal size, so the machine's speed does not matter.
final class ImportCollisionTest {
  /// With a hash set of records, colliding reactions take about a hundred times as long.
  private static final int SLOWDOWN_MAX = 10;

  /// The cheapest of this many runs counts, because the first runs are interpreted.
  private static final int RUNS = 5;

  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

  /// Returns a frame whose reactions are all sequences of eight of these blocks.
  private static byte[] frame(String... blocks) {
    List<String> emoji = List.of("");
    for (int i = 0; i < 8; i++) {
      emoji = emoji.stream().flatMap(start -> List.of(blocks).stream().map(start::concat)).toList();
    }
    String reactions =
        emoji.stream().map("{'emoji':'%s','by':'a'}"::formatted).collect(joining(","));
    return ("{'type':'IMPORT_MESSAGES','payload':{'messages':[{'item':1,'seq':1,'sender':'a',"
            + "'time':1,'text':'a','reactions':[%s]}]}}".formatted(reactions))
        .replace('\'', '"')
        .getBytes(UTF_8);
  }

  private static long nanosToReject(byte[] frame) {
    long least = Long.MAX_VALUE;
    for (int run = 0; run < RUNS; run++) {
      long before = THREADS.getCurrentThreadCpuTime();
      FrameException rejected = assertThrows(FrameException.class, () -> ClientCodec.parse(frame));
      least = Math.min(least, THREADS.getCurrentThreadCpuTime() - before);
      Facts.assertMentions(rejected.getMessage(), "reactions", "at most");
    }
    return least;
  }

  @Test
  void reactionsWithEqualHashCodesCostNoMoreThanOthers() {
    long distinct = nanosToReject(frame("Aa", "Bb", "Cc"));
    long colliding = nanosToReject(frame("Aa", "BB", "C#"));
    assertTrue(colliding < SLOWDOWN_MAX * distinct, colliding + " ns against " + distinct);
  }
}
