/// The replicated state machine: accounts, rooms, messages and their rules. Every server applies
/// the same commands in log order and gets the same result. Pure, as the replication core is.
///
/// Start with [ChatMachine], which applies a [Command] to a [ChatState]. [ChatRules] passes it to
/// the rules of its subject: [AccountRules], [RoomRules], [InviteRules], [MessageRules] or
/// [WebhookRules]. Each change that clients see is a [ChatEvent]. [RunningDigest] lets servers
/// compare their states, and [SearchQuery] parses searches.
package holdfast.chat;
