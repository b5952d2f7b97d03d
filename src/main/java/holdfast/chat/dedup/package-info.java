/// Request deduplication: a retried request returns its original outcome instead of being applied
/// twice. Start with [RequestTable].
///
/// Entries are evicted when they are too old, judged by the commands' timestamps, or when the table
/// is full. Both conditions depend only on the log, so every server evicts the same entries. Expiry
/// is suspended while a cluster member may still have writes from another timeline to resubmit
/// ([DedupFreeze]), and while the cluster time jumps. [RequestAges] lets entries expire although
/// such freezes follow each other. The rows of expired entries are deleted ([ClearedPrefix]).
///
/// The tables are primitive arrays with 40 bytes per request, because two million objects would
/// cause long garbage collection pauses.
package holdfast.chat.dedup;
