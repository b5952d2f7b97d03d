/// Client connections: their state, replies and limits, and the events pushed to them, each once
/// and in log order. Knows no protocol: requests are dispatched in `server.request`.
///
/// Start with [ClientConnection] and [EventPublisher]. [CatchUp] brings a client up to date after a
/// reconnect.
package holdfast.server.session;
