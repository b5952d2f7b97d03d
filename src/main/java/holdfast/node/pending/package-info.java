/// Requests that wait for the cluster. [PendingWrites] sends writes to the primary, [Proposals]
/// passes them to the core there, and [ReadIndexWaiters] holds linearizable reads.
package holdfast.node.pending;
