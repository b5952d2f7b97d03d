/// Shares resources fairly among the connections of all ports and protocols. [ConnectionBudget]
/// limits their memory, and [FairQueue] serves waiting clients round-robin. Both group connections
/// by remote address ([Origin]).
package holdfast.transport.budget;
