/// What the operator's commands do outside a server: start and stop processes ([BackgroundProcess],
/// [Supervisor], [Systemd], [RestartOrder]), talk to running servers ([OperatorClient],
/// [ClusterStatus]), and restore a cluster ([Recovery], [NewCluster], [RestoreTrial]). `command`
/// parses the arguments and prints the results.
package holdfast.operate;
