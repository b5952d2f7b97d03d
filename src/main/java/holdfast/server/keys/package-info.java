/// The keys that a server derives from the cluster secret ([ServerKeys]), and the TLS certificates
/// that it issues with them ([ServerEncryption]).
package holdfast.server.keys;
