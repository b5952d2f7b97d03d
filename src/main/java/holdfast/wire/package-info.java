/// The JSON of the protocol: requests, replies and events of the client port, whose records are in
/// `api`; and commands as the log holds them.
///
/// Start with [ClientCodec]; docs/PROTOCOL.md describes every frame. [Json] configures
/// jackson-databind, [MessageCodecs] has the streaming codecs of a chat message, [CommandCodec] is
/// the format of the log, and [ErrorSentences] turns an error into a sentence for people. Imports
/// `chat` and `replication` for their values only.
package holdfast.wire;
