/// The replicated state machine: accounts, rooms, messages and their rules. Every server applies
/// the same commands in log order and gets the same result. Like the replication core, this package
/// is pure: it uses no clock, I/O, threads or random source.
///
/// Start with [ChatMachine], which applies a [Command] to a [ChatState]. [ChatRules] dispatches
/// each command to the class for its subject, such as [AccountRules], [RoomMemberRules] or
/// [MessageRules]. Each change that clients see is a [ChatEvent]. [RunningDigest] lets servers
/// compare their states, and [SearchQuery] parses searches.
///
/// Two numbers identify a message. Its *id* is the log position of the command that sent it. Its
/// *seq* is its sequence number within its conversation, which is what clients see.
package holdfast.chat;
