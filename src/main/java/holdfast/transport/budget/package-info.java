/// What connections may take from each other: memory ([ConnectionBudget]) and turns ([FairQueue]),
/// counted by address ([Origin]). For every port and protocol.
package holdfast.transport.budget;
