/// The client writes that only this server had when it moved to a later timeline ([RescuedWrites]).
/// They are kept in `rescued.db`, and resubmitted one at a time, under their original request ids
/// (survivor rules 7 and 9).
package holdfast.storage.rescue;
