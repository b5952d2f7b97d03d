/// The chat tables: written by the replica thread through [SqliteChatState], read by the reader
/// threads.
///
/// `SqliteChatState.addMessage` writes the row of a message. The queries are in the classes named
/// `…Reads`, and [MissedEventsScan] finds the events that a client missed.
package holdfast.storage.chat;
