/// The keys that a server derives from the cluster's secret ([ServerKeys]), and the TLS
/// certificates that it makes with them ([ServerEncryption]).
package holdfast.server.keys;
