/// The JSON protocol (docs/PROTOCOL.md) over TCP and WebSocket, and the page's files over HTTP. All
/// share the I/O threads, budgets and limits of client connections. Start with [JsonConnection] and
/// [WebConnection].
///
/// [HttpPort] serves health checks and metrics to operators. [ServerMetrics] lists the metrics.
package holdfast.server.web;
