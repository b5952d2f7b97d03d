/// Reads and validates a server's configuration from `servers.properties`, environment variables
/// and `--set`.
///
/// Start with [ServerConfig]; [ConfigKey] lists all keys with their defaults and bounds.
/// [ClusterSecret] derives keys such as the [OperatorKey], [ServersFile] edits the file, and
/// [Enrollment] carries what a new machine needs to join.
package holdfast.config;
