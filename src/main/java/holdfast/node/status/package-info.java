/// What a node reports to its server and to operators: the published [ClusterView], the STATUS
/// table, health, slow writes and warnings. [Condition] contains the warning texts.
package holdfast.node.status;
