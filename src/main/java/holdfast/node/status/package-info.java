/// What a node tells its server and its operator: the published [ClusterView], the table of STATUS,
/// health, the log of slow writes, and warnings. [Condition] has the sentences that operators read.
package holdfast.node.status;
