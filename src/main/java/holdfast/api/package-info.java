/// The requests, responses, events and errors of the chat, independent of the wire protocol. This
/// package does no parsing and no I/O.
///
/// Start with [ClientRequest]. Responses are in [OkPayload], events in [ServerEvent], errors in
/// [ErrorCode], and operators' requests in [UserAdmin], [ServerAdmin] and [ImportAdmin]. [Rules]
/// validates fields. The package imports only value types from `chat` and `replication`.
package holdfast.api;
