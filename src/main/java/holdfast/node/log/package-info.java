/// Handles committed entries: [Applier] applies them to the chat state machine, and [LogCompaction]
/// deletes old ones.
package holdfast.node.log;
