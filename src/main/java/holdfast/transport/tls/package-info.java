/// TLS for both ports without configuration: the certificate authority that every server derives
/// from `cluster.secret`, the certificates it issues, how clients verify a server, and the
/// handshakes of `SSLSocket`. Has no knowledge of lines or protocols.
///
/// Start with [ClusterAuthority] (servers) and [ServerTrust] (clients).
package holdfast.transport.tls;
