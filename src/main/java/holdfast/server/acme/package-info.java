/// Obtains and renews the cluster's certificate from a public CA such as Let's Encrypt (ACME, RFC
/// 8555). Start with [AcmeOrders].
package holdfast.server.acme;
