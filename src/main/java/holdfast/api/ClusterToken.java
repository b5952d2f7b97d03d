package holdfast.api;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// An opaque token that refers to a position in the history of one cluster, such as
/// `c2.3fa9c012.2s.0`. The token includes the first 32 bits of the cluster's random id. Every
/// `restore` creates a cluster with a new id, so a token from before a restore is recognized as
/// foreign, even if the new cluster has a command with the same id.
///
/// @param tag the prefix of the cluster id
record ClusterToken(String tag, List<Long> numbers) {
  private static final char FORMAT_VERSION = '2';
  private static final int TAG_DIGITS = 8;

  ClusterToken {
    numbers = List.copyOf(numbers);
  }

  /// Formats a token.
  ///
  /// @param kind a letter that distinguishes the types of token
  /// @param clusterId 128 bits in hexadecimal
  static String text(char kind, String clusterId, long... numbers) {
    StringBuilder text = new StringBuilder().append(kind).append(FORMAT_VERSION).append('.');
    text.append(tagOf(clusterId));
    for (long number : numbers) {
      text.append('.').append(Base36.text(number));
    }
    return text.toString();
  }

  private static String tagOf(String clusterId) {
    return clusterId.substring(0, TAG_DIGITS);
  }

  /// Parses a token with `count` numbers. Returns empty if the text is malformed.
  static Optional<ClusterToken> read(char kind, String text, int count) {
    String[] fields = text.split("\\.", -1);
    if (fields.length != 2 + count
        || !fields[0].equals("" + kind + FORMAT_VERSION)
        || !isTag(fields[1])) {
      return Optional.empty();
    }
    List<Long> numbers = new ArrayList<>();
    for (int i = 2; i < fields.length; i++) {
      Base36.parse(fields[i], Long.MAX_VALUE).ifPresent(numbers::add);
    }
    return numbers.size() == count
        ? Optional.of(new ClusterToken(fields[1], numbers))
        : Optional.empty();
  }

  private static boolean isTag(String text) {
    return text.length() == TAG_DIGITS
        && text.chars().allMatch(c -> (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'));
  }

  boolean belongsTo(String clusterId) {
    return tag.equals(tagOf(clusterId));
  }

  /// The canonical base-36 encoding of non-negative numbers.
  static final class Base36 {
    private static final int BASE = 36;

    /// The number of digits of `Long.MAX_VALUE` in base 36.
    private static final int DIGITS_MAX = 13;

    private Base36() {}

    static String text(long value) {
      return Long.toString(value, BASE);
    }

    /// Parses a number. Returns empty if it exceeds `max` or the text is not canonical.
    static Optional<Long> parse(String text, long max) {
      if (text.isEmpty() || text.length() > DIGITS_MAX) {
        return Optional.empty();
      }
      long value = 0;
      for (int i = 0; i < text.length(); i++) {
        char c = text.charAt(i);
        int digit = c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'z' ? c - 'a' + 10 : -1;
        if (digit < 0 || value > (max - digit) / BASE) {
          return Optional.empty();
        }
        value = value * BASE + digit;
      }
      return text(value).equals(text) ? Optional.of(value) : Optional.empty();
    }
  }
}
