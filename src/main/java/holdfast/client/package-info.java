/// The client library. [ChatClient] survives server failures: it finds a server, retries requests
/// safely and resumes the event stream. [DirectClient] talks to one specific server instead.
///
/// Start with [ChatClient] and [ClientLoop].
package holdfast.client;
