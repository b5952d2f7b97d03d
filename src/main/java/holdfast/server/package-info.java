/// Starts and stops a server. [Server] opens the data directory and connects the components:
/// `Clients`, `Node`, `Services`, [Gateways] and [LinkedPeers]. `docs/DESIGN.md` lists the threads.
/// This package also contains the ports ([ClientPorts], [IrcPort], [WebPort], [HttpEndpoints]), the
/// code that locates and joins other servers ([ServerAddresses], [JoinClient]), the [Watchdog] and
/// the [GracefulShutdown].
///
/// A request travels from `gateway`, which parses a protocol into requests, through `service`,
/// which turns requests into commands and responses, to `node`, the replica thread. `session`
/// tracks the connected clients. None of these packages imports this one.
package holdfast.server;
