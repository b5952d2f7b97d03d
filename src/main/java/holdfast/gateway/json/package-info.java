/// The JSON protocol (docs/PROTOCOL.md): one object per line on the client port, one per frame on a
/// WebSocket. Start with [JsonConnection].
package holdfast.gateway.json;
