/// Limits the processing time, the written bytes and the requests in flight of each account,
/// whatever it sends and however many connections it has. Start with [Quota]. `ConnectionBudget`
/// limits an account's memory. This package imports only `util`.
package holdfast.quota;
