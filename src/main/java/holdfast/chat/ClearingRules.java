package holdfast.chat;

import holdfast.chat.dedup.ClearedPrefix;
import holdfast.chat.dedup.DedupFreeze;

/// The rules for [Command.Clear], which deletes the rows of requests that have expired (DESIGN,
/// rule 43). The command changes no later outcome: it only extends the [ClearedPrefix] over
/// requests that deduplication already ignores.
final class ClearingRules {
  private final ChatState state;
  private final long requestAgeMs;

  ClearingRules(ChatState state, long requestAgeMs) {
    this.state = state;
    this.requestAgeMs = requestAgeMs;
  }

  /// Clears up to `requests` of the oldest requests, with their read marks.
  void clear(long id, int requests) {
    DedupFreeze freeze = state.dedupFreeze();
    if (freeze.outside()) {
      return;
    }
    long since = freeze.retentionStart(state.time(), requestAgeMs);
    long after = state.cleared().upTo();
    int limit = Math.clamp(requests, 0, Command.Clear.REQUESTS_MAX);
    long upTo = state.lastRequestBefore(since, after, limit);
    if (upTo > after) {
      state.clearRows(after, upTo);
      state.setPreference(0, ClearedPrefix.PREFERENCE, new ClearedPrefix(upTo, id).text());
    }
  }
}
