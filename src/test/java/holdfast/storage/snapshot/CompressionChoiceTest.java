package holdfast.storage.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Parts are compressed only on slow links.
final class CompressionChoiceTest {
  private static final int PARTS = 100;

  private final CompressionChoice choice = new CompressionChoice();

  /// Returns how many parts are compressed if each takes a millisecond to read.
  private long compressed(long waitMs, int partsPerWait) {
    return IntStream.range(0, PARTS)
        .mapToLong(part -> part % partsPerWait == 0 ? TimeUnit.MILLISECONDS.toNanos(waitMs) : 0)
        .filter(waited -> choice.shouldCompress(waited, TimeUnit.MILLISECONDS.toNanos(1)))
        .count();
  }

  @Test
  void allPartsAreCompressedOnASlowLinkEvenIfTheyAreSentInBursts() {
    assertEquals(PARTS, compressed(100, 4));
  }

  @Test
  void theChoiceAdaptsToTheLink() {
    compressed(2, 1);
    assertEquals(0, compressed(2, 1));
    compressed(20, 1);
    assertEquals(PARTS, compressed(20, 1));
  }
}
