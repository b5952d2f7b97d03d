/// Small helpers that know nothing of chat or replication: invariants that stay on in production
/// ([Check]), the end of the process when a thread must not die ([ProcessEnd]), the asynchronous
/// log, files that only their owner can read, and durations for monitoring.
///
/// Imports nothing of Holdfast; every package may import it.
package holdfast.util;
