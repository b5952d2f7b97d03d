/// How much one client may use: rates of requests ([RateLimits]) and the disk space of strangers
/// ([DiskBudget]).
package holdfast.session.limits;
