/// What keeps a server's copy complete and known to its other parts: applied entries, the published
/// view of the cluster, snapshots, founding and daily backups.
///
/// Start with [Applier] and [ClusterView]. [SnapshotManager] sends and receives snapshots, compacts
/// the log and compares digests. [FoundingDecision] decides when servers without data found a
/// cluster, [BackupSchedule] which server makes the daily backup. [Condition] has the sentences
/// that operators read in STATUS and in the log.
package holdfast.server.cluster;
