/// What happens to committed entries: [Applier] gives them to the chat, and [LogCompaction] deletes
/// old ones as [LogCut] decides.
package holdfast.node.log;
