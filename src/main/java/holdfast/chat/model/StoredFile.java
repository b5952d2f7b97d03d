package holdfast.chat.model;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Identifies an uploaded file. Its content is stored outside the log, on every server.
///
/// @param id 128 random bits in hexadecimal, chosen by the client
/// @param account the uploader, which is the only account that may attach the file
/// @param size in bytes
/// @param sha256 the checksum of the content in hexadecimal, which verifies every copy
public record StoredFile(String id, long account, long size, String sha256) {
  public static final long BYTES_MAX = 100L << 20;

  /// The minimum number of bytes charged against a quota for one file. Because of this minimum, a
  /// quota also limits the number of files.
  public static final long CHARGE_BYTES_MIN = 16L << 10;

  private static final Pattern ID = Pattern.compile("[0-9a-f]{32}");
  private static final Pattern SHA_256 = Pattern.compile("[0-9a-f]{64}");
  private static final Pattern KEY =
      Pattern.compile("(" + ID + ")-([0-9]{1,18})-([0-9]{1,9})-(" + SHA_256 + ")");

  /// Validates the fields, because they come from other servers and become part of a path.
  public StoredFile {
    if (!isId(id) || size < 1 || size > BYTES_MAX || !SHA_256.matcher(sha256).matches()) {
      throw new IllegalArgumentException("a file has an invalid id, size or SHA-256");
    }
  }

  public static boolean isId(String text) {
    return ID.matcher(text).matches();
  }

  /// Returns all fields as one string, which is also the file's name on disk.
  public String key() {
    return id + "-" + account + "-" + size + "-" + sha256;
  }

  /// Parses the result of [#key]. Returns empty if the text is malformed.
  public static Optional<StoredFile> ofKey(String key) {
    Matcher parts = KEY.matcher(key);
    if (!parts.matches()) {
      return Optional.empty();
    }
    long account = Long.parseLong(parts.group(2));
    return Optional.of(Long.parseLong(parts.group(3)))
        .filter(size -> size >= 1 && size <= BYTES_MAX)
        .map(size -> new StoredFile(parts.group(1), account, size, parts.group(4)));
  }

  /// Returns the number of bytes charged against quotas for a file of this size.
  public static long charge(long size) {
    return Math.max(size, CHARGE_BYTES_MIN);
  }
}
