/// The client library: a [ChatClient] that survives failures of its servers. It finds a server,
/// repeats requests safely and resumes the stream of events. [DirectClient] asks one given server
/// instead.
///
/// Start with [ChatClient] and [ClientLoop].
package holdfast.client;
