/// JSON encoding of the client protocol (requests, responses and events, whose records are in
/// `api`) and of log commands.
///
/// Start with [ClientCodec]; docs/PROTOCOL.md describes every frame. [Json] configures
/// jackson-databind, [MessageCodecs] has the streaming codecs for chat messages, [CommandCodec]
/// defines the log format, and [ErrorMessages] turns errors into messages for users. Uses only
/// value types from `chat` and `replication`.
package holdfast.wire;
