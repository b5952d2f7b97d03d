/// Handles the requests of clients and operators. [RequestDispatcher] passes each to its handler:
/// reads are answered from this server's copy, writes become commands and go through the replica
/// thread.
///
/// [LoginHandler] checks passwords and tokens. Runs on I/O threads and virtual threads.
package holdfast.server.request;
