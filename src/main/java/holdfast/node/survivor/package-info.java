/// The last survivor (docs/DESIGN.md). [SurvivorTakeover] lets a server continue alone, and
/// [RescuedWriteReplayer] logs the writes of a lost timeline again.
package holdfast.node.survivor;
