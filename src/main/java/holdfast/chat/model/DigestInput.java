package holdfast.chat.model;

import java.security.MessageDigest;
import java.util.Arrays;

/// A buffer that collects the input of a digest. Numbers are written big-endian.
public final class DigestInput {
  private final byte[] bytes;
  private int size;

  /// Creates a buffer for at most `max` bytes.
  public DigestInput(int max) {
    bytes = new byte[max];
  }

  public DigestInput put(long number) {
    for (int shift = Long.SIZE - Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
      bytes[size++] = (byte) (number >>> shift);
    }
    return this;
  }

  DigestInput putInt(int number) {
    for (int shift = Integer.SIZE - Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
      bytes[size++] = (byte) (number >>> shift);
    }
    return this;
  }

  public DigestInput put(byte[] more) {
    System.arraycopy(more, 0, bytes, size, more.length);
    size += more.length;
    return this;
  }

  public byte[] digest(MessageDigest sha) {
    sha.update(bytes, 0, size);
    return sha.digest();
  }

  byte[] toBytes() {
    return Arrays.copyOf(bytes, size);
  }
}
