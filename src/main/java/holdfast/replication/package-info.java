/// The replication core, after the Raft thesis: elections, log replication, membership changes,
/// read indexes. Pure: no clock, disk, network, thread or random source. Events go in, effects come
/// out.
///
/// Start with [Replica]: `step` takes an [Event] and returns [Effects]. [Elections] and [VoteRules]
/// decide votes; [Primary] and [Progress] replicate the log, at the pace of [SendWindow].
/// [PeerMessage] lists what replicas send to each other.
package holdfast.replication;
