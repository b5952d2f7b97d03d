package holdfast.api;

import holdfast.api.ClusterToken.Base36;
import java.util.Optional;

/// Where a search or a list of pins goes on, as clients see it: opaque text that stands for the id
/// of the oldest message looked at, or the `seq` of the last pin.
public final class SearchToken {
  private static final String PREFIX = "s1.";

  private SearchToken() {}

  public static String text(long id) {
    return PREFIX + Base36.text(id);
  }

  /// The id that `text` was made of.
  ///
  /// @throws InvalidRequestException for anything else
  public static long parse(String text) {
    if (text.startsWith(PREFIX)) {
      Optional<Long> id = Base36.parse(text.substring(PREFIX.length()), Long.MAX_VALUE);
      if (id.isPresent()) {
        return id.get();
      }
    }
    throw new InvalidRequestException("`before` is not a `next` that a server gave out");
  }
}
