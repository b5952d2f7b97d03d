/// Starts and stops a server. [Server] opens the data directory and connects the subjects:
/// `Clients`, `Node`, `Services`, [Gateways] and [LinkedPeers]. `docs/DESIGN.md` lists the threads.
/// Also here: the ports ([ClientPorts], [IrcPort], [WebPort], [HttpEndpoints]), finding and joining
/// the other servers ([ServerAddresses], [JoinClient]), the [Watchdog] and the [GracefulStop].
///
/// A request travels from `gateway` (a protocol becomes requests) through `service` (requests
/// become commands and answers) to `node` (the replica thread). `session` knows who is connected.
/// None of them imports this package.
package holdfast.server;
