package holdfast.storage.chat;

import holdfast.util.Check;
import java.util.List;

/// A page of a list. `more` tells whether there are further items in the requested direction.
public record Page<T>(List<T> items, boolean more) {
  /// The size limit of a page, in characters of message text. The message that exceeds the limit is
  /// the last on the page. The limit bounds memory use, and a frame to a client could not hold more
  /// anyway.
  public static final int TEXTS_MAX = 256 << 10;

  /// The maximum number of items on one page.
  private static final int LIMIT_MAX = 1_000;

  public Page {
    items = List.copyOf(items);
  }

  public static void checkLimit(int limit) {
    Check.that(limit >= 1 && limit <= LIMIT_MAX, "limit %d is not in 1..%d", limit, LIMIT_MAX);
  }

  /// Returns a page with the first `limit` items of `found`, which must have been queried with
  /// `limit + 1`.
  static <T> Page<T> cut(List<T> found, int limit) {
    return found.size() > limit
        ? new Page<>(found.subList(0, limit), true)
        : new Page<>(found, false);
  }
}
