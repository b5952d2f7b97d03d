/// Jetty, embedded for the web port and the metrics port. Jetty speaks HTTP/1.1, HTTP/2, WebSocket
/// and TLS; this package adds what all client ports share: the limits on connections, memory and
/// handshakes, and plain text beside TLS. Start with [HttpServer]. Handlers see an [Exchange].
package holdfast.gateway.http;
