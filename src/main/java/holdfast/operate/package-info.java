/// The logic behind the operator commands that runs outside a server: starting and stopping
/// processes ([LocalServers], [Systemd], [RestartOrder]), talking to running servers
/// ([OperatorClient], [ClusterStatus]), and restoring a cluster ([Recovery], [NewCluster],
/// [RestoreTrial]). The `command` package parses the arguments and prints the results.
package holdfast.operate;
