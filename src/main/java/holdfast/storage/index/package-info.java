/// What is derived from the rows of the chat, so that they can be found: messages by conversation
/// ([ConversationIndex], the place to start), by their words ([SearchIndexer]), and remembered
/// requests ([DedupTableLoader]). All of it is local to a server and can be built again. It is
/// neither copied nor compared with other servers; [IndexCheck] compares it with the rows.
package holdfast.storage.index;
