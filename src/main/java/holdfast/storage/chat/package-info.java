/// The chat tables. The replica thread writes them through [SqliteChatState], and the reader
/// threads query them.
///
/// Start with `SqliteChatState.addMessage`, which writes the row of a message. The queries are in
/// the classes that [ReadView] offers, and [MissedEventsScan] finds the events that a client
/// missed.
package holdfast.storage.chat;
