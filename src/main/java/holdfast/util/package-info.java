/// Small helpers that know nothing of chat or replication: invariants that stay on in production
/// ([Check]), the end of the process when a thread must not die ([ProcessEnd]), the asynchronous
/// log ([LogQueue], [LogThrottle]), files that only their owner can read ([OwnerOnly]), durations,
/// this machine's addresses ([OwnHost]), one-time passwords ([SpokenSecret]), and the annotations
/// that records carry for the wire, such as [Since].
///
/// Imports nothing of Holdfast; every package may import it.
package holdfast.util;
