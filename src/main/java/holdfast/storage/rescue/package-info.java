/// The client writes that only this server had when it moved to a later timeline ([RescuedWrites]).
/// They are kept in `rescued.db`, and resubmitted one at a time, under their original request ids
/// (DESIGN, rules 32 and 34).
package holdfast.storage.rescue;
