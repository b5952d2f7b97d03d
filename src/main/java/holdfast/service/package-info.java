/// Turns requests into commands and answers, for all protocols alike. [Services] assembles them.
/// [RequestDispatcher] passes each request to the sub-package of its subject: reads are answered
/// from this server's copy, and writes become commands for the replica thread.
///
/// Runs on the virtual threads of connections. Imports `node` and `session`, and no gateway.
package holdfast.service;
