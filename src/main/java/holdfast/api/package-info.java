/// What clients can ask of the chat, and what they are told: requests, answers, events and errors,
/// the same for every protocol. No JSON, no sockets, no disks.
///
/// Start with [ClientRequest]; answers are in [OkPayload], events in [ServerEvent], errors in
/// [ErrorCode], and the requests of operators in [UserAdmin] and [ServerAdmin]. [Rules] validates
/// fields. Imports `chat` and `replication` for their values only.
package holdfast.api;
