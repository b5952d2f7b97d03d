/// Request deduplication: a retried request returns its original outcome instead of being applied
/// twice. Start with [RequestTable].
///
/// Entries are evicted by command time and by count. Both follow from the log, so every server
/// evicts the same entries. Expiry is suspended while a member without a vote may still return with
/// writes of its own ([DedupFreeze]).
///
/// The tables are primitive arrays with 40 bytes per request, because two million objects would
/// cause long garbage collection pauses.
package holdfast.chat.dedup;
