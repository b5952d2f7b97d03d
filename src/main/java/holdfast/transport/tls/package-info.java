/// Zero-configuration TLS for the client and peer ports: the certificate authority that every
/// server derives from `cluster.secret`, the certificates that it issues, server verification by
/// clients, and `SSLSocket` handshakes. Knows nothing about lines or protocols.
///
/// Start with [ClusterAuthority] (servers) and [ServerTrust] (clients).
package holdfast.transport.tls;
