/// The configuration of a server: `servers.properties`, environment variables and `--set`, read,
/// checked and typed.
///
/// Start with [ServerConfig]; [ConfigKey] lists all keys with defaults and bounds. [ClusterSecret]
/// derives keys such as the [OperatorKey], [ServersFile] edits the file, and [Enrollment] is what a
/// new machine needs to join.
package holdfast.config;
