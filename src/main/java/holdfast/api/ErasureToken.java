package holdfast.api;

/// The pagination token of REMOVE_MESSAGES.
///
/// @param after the id of the last message that was examined
/// @param hasHeld whether an earlier step has left something in a room on hold. The last step must
///   know that, and may run on another server
public record ErasureToken(long after, boolean hasHeld) {
  public static final ErasureToken START = new ErasureToken(0, false);

  private static final String HELD = "+held";

  /// Parses the result of [#text].
  ///
  /// @throws InvalidRequestException if the token is malformed
  public static ErasureToken parse(String text) {
    boolean hasHeld = text.endsWith(HELD);
    String position = hasHeld ? text.substring(0, text.length() - HELD.length()) : text;
    return new ErasureToken(SearchToken.parse(position), hasHeld);
  }

  public String text() {
    return SearchToken.text(after) + (hasHeld ? HELD : "");
  }
}
