/// Embedded Jetty for the web port and the metrics port. Jetty speaks HTTP/1.1, HTTP/2, WebSocket
/// and TLS; this package adds the connection and memory limits that all client ports share, and
/// fairness between addresses. Start with [HttpServer]. Handlers see an [Exchange].
package holdfast.gateway.http;
