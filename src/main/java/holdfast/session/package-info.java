/// Client connections, independent of their protocol: their logins, their open requests, and the
/// events pushed to them, each once and in log order.
///
/// [Clients] assembles what any thread may use, [SessionRegistry] what the replica thread owns.
/// Start with [ClientConnection] and [EventPublisher]. [CatchUp] brings a client up to date after a
/// reconnect. Imports no other part of a server.
package holdfast.session;
