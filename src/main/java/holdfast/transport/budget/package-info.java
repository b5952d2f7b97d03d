/// Fair sharing of resources among connections, for all ports and protocols: memory
/// ([ConnectionBudget]) and turns ([FairQueue]), accounted by address ([Origin]).
package holdfast.transport.budget;
