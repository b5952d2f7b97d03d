/// Metrics and health checks for operators. [HttpPort] serves them, and [ServerMetrics] lists the
/// metrics.
package holdfast.gateway.metrics;
