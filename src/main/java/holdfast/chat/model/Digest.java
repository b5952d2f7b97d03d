package holdfast.chat.model;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/// The first 128 bits of a SHA-256 digest.
public record Digest(long high, long low) {
  public static final int BYTES = 16;

  /// A SHA-256 instance for each thread. It is reused because creating or cloning an instance costs
  /// more than hashing a short input.
  private static final ThreadLocal<MessageDigest> SHA = ThreadLocal.withInitial(Digest::sha256);

  /// Returns the digest of `parts`. Each part is prefixed with its length, so that ("ab","c") and
  /// ("a","bc") differ.
  public static Digest of(byte[]... parts) {
    int length = 0;
    for (byte[] part : parts) {
      length += Integer.BYTES + part.length;
    }
    DigestInput all = new DigestInput(length);
    for (byte[] part : parts) {
      all.putInt(part.length).put(part);
    }
    return fromBytes(all.digest(SHA.get()));
  }

  /// Creates a digest from the first 16 bytes of `bytes`.
  public static Digest fromBytes(byte[] bytes) {
    return new Digest(readLong(bytes, 0), readLong(bytes, Long.BYTES));
  }

  public byte[] toBytes() {
    return new DigestInput(BYTES).put(high).put(low).toBytes();
  }

  /// Returns the eight bytes of the number, big-endian.
  public static byte[] bytesOf(long value) {
    return new DigestInput(Long.BYTES).put(value).toBytes();
  }

  /// Returns the text as big-endian UTF-16. Unlike UTF-8, this encoding keeps unpaired surrogates
  /// distinct.
  public static byte[] bytesOf(String text) {
    byte[] bytes = new byte[2 * text.length()];
    for (int i = 0; i < text.length(); i++) {
      bytes[2 * i] = (byte) (text.charAt(i) >>> 8);
      bytes[2 * i + 1] = (byte) text.charAt(i);
    }
    return bytes;
  }

  private static long readLong(byte[] bytes, int offset) {
    long value = 0;
    for (int i = 0; i < Long.BYTES; i++) {
      value = value << Byte.SIZE | (bytes[offset + i] & 0xff);
    }
    return value;
  }

  public static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java runtime does not support SHA-256", e);
    }
  }
}
