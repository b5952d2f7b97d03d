/// The memory of past requests. It makes a repeated request return its first outcome instead of
/// being applied twice. Start with [RequestTable].
///
/// Requests are forgotten by command time and by counts, both of which follow from the log, so that
/// every server forgets the same ones. While a member without a vote may still bring writes of its
/// own, nothing is forgotten ([DedupFreeze]).
///
/// The tables are arrays of numbers, 40 bytes for a request: two million objects would cost the
/// garbage collector a long pause.
package holdfast.chat.dedup;
