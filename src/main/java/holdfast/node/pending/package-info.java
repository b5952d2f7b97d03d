/// Requests that wait for the cluster. [RequestRouter] connects the parts: [PendingWrites] holds
/// the writes of this server's clients, [ReadIndexWaiters] holds their linearizable reads, and
/// `Proposals` passes both to the core on the primary.
package holdfast.node.pending;
