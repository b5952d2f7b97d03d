package holdfast.api;

import holdfast.replication.log.Timeline;

/// Formats the `term` of a frame for display, so that clients need not know how terms are packed.
public final class TermText {
  private TermText() {}

  /// Returns the term's number prefixed with its timeline, as in `1.3:7` for term 7 of timeline
  /// 1.3. In the first timeline, returns only the number.
  public static String of(long term) {
    return Timeline.termText(term);
  }
}
