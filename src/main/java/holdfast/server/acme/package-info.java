/// Gets the cluster's certificate from a public authority such as Let's Encrypt (ACME, RFC 8555),
/// and renews it. Start with [AcmeOrders].
package holdfast.server.acme;
