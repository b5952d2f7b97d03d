package holdfast.chat.model;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.chat.RunningDigest;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Digests are stored on disk and compared between servers of different versions. This test
/// rebuilds their input independently of the production code.
class DigestTest {
  private static final int ROUNDS = 2_000;
  private static final List<RejectionCode> REJECTION_CODES =
      List.copyOf(EnumSet.allOf(RejectionCode.class));

  private final SplittableRandom random = new SplittableRandom(1);
  private final MessageDigest sha = Digest.sha256();

  private byte[] bytes() {
    byte[] bytes = new byte[random.nextInt(10) == 0 ? random.nextInt(10_000) : random.nextInt(70)];
    random.nextBytes(bytes);
    return bytes;
  }

  private void addNumbers(long... numbers) {
    for (long number : numbers) {
      sha.update(ByteBuffer.allocate(Long.BYTES).putLong(number).flip());
    }
  }

  @Test
  void aDigestCoversEachPartWithItsLength() {
    for (int round = 0; round < ROUNDS; round++) {
      byte[][] parts = new byte[random.nextInt(5)][];
      for (int i = 0; i < parts.length; i++) {
        parts[i] = bytes();
        sha.update(ByteBuffer.allocate(Integer.BYTES).putInt(parts[i].length).flip());
        sha.update(parts[i]);
      }
      byte[] expected = Arrays.copyOf(sha.digest(), Digest.BYTES);
      Digest digest = Digest.of(parts);
      assertArrayEquals(expected, digest.toBytes());
      assertEquals(digest, Digest.fromBytes(expected));
    }
  }

  @Test
  void theRunningDigestCoversIndexCommandAndOutcome() {
    RunningDigest digest = new RunningDigest();
    for (int round = 0; round < ROUNDS; round++) {
      long index = random.nextLong();
      byte[] command = bytes();
      sha.update(digest.value());
      addNumbers(index, command.length);
      sha.update(command);
      digest.add(index, command, outcome());
      assertArrayEquals(sha.digest(), digest.value());
    }
  }

  /// Returns a random outcome, and adds it to `sha`.
  private Outcome outcome() {
    long id = random.nextLong();
    return switch (random.nextInt(3)) {
      case 0 -> {
        addNumbers(1, id);
        yield new Outcome.Done(id);
      }
      case 1 -> {
        long low = random.nextLong(Long.MAX_VALUE);
        long high = random.nextLong(low, Long.MAX_VALUE);
        long seq = random.nextLong();
        long time = random.nextLong();
        addNumbers(2, id, low, high, seq, time);
        yield new Outcome.Sent(id, new ConversationId(low, high), seq, time);
      }
      default -> {
        RejectionCode code = REJECTION_CODES.get(random.nextInt(REJECTION_CODES.size()));
        addNumbers(3, id);
        code.name().chars().forEach(c -> sha.update(new byte[] {(byte) (c >>> 8), (byte) c}));
        yield new Outcome.Rejected(id, code, "");
      }
    };
  }
}
