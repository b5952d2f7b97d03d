/// Turns requests into commands and responses, independent of the protocol. [Services] assembles
/// the handlers. [RequestDispatcher] passes each request to the right subpackage: reads are served
/// from the local database, and writes become commands for the replica thread.
///
/// Runs on the virtual threads of connections. Imports `node` and `session`, but no gateway.
package holdfast.service;
