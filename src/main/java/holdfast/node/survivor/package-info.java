/// Last-survivor operation (docs/DESIGN.md). [SurvivorTakeover] lets a server continue alone, and
/// [RescuedWriteReplayer] replays the writes of a lost timeline.
package holdfast.node.survivor;
