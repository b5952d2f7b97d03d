package holdfast.api;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Opaque text for clients that stands for numbers in the history of one cluster, like
/// `c2.3fa9c012.2s.0`. The cluster is named by the first 32 bits of its random id. Every `restore`
/// founds a cluster with a new id, so a token of another history is recognised, even if both
/// histories have commands with the same id.
///
/// @param tag names the cluster
record ClusterToken(String tag, List<Long> numbers) {
  private static final char FORMAT_VERSION = '2';
  private static final int TAG_DIGITS = 8;

  ClusterToken {
    numbers = List.copyOf(numbers);
  }

  /// @param kind a letter that tells tokens of different uses apart
  /// @param clusterId 128 bits, hex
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

  /// Reads a token with `count` numbers. Empty if no server gave out this text.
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

  /// Numbers of 0 or more in base 36, each in exactly one form.
  static final class Base36 {
    private static final int BASE = 36;

    /// Digits of the largest long.
    private static final int DIGITS_MAX = 13;

    private Base36() {}

    static String text(long value) {
      return Long.toString(value, BASE);
    }

    /// The number up to `max`, or empty if the text is not its one form.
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
