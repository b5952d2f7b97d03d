/// The value types of the chat: accounts, rooms, members, messages, ids, and the outcome of a
/// command.
package holdfast.chat.model;
