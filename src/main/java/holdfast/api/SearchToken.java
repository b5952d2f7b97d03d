package holdfast.api;

import holdfast.api.ClusterToken.Base36;
import java.util.Optional;

/// An opaque pagination token for searches and similar lists. It encodes where the previous page
/// ended. Normally that is the id of the oldest item that was examined. For a list of pinned
/// messages, it is the `seq` of the last message on the page.
public final class SearchToken {
  private static final String PREFIX = "s1.";

  private SearchToken() {}

  public static String text(long id) {
    return PREFIX + Base36.text(id);
  }

  /// Returns the id that `text` encodes.
  ///
  /// @throws InvalidRequestException if the token is malformed
  public static long parse(String text) {
    if (text.startsWith(PREFIX)) {
      Optional<Long> id = Base36.parse(text.substring(PREFIX.length()), Long.MAX_VALUE);
      if (id.isPresent()) {
        return id.get();
      }
    }
    throw new InvalidRequestException("`before` is invalid: use `next` from the previous page");
  }
}
