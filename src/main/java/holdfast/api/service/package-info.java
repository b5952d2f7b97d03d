/// The interface between the chat service and its wire protocols, such as `gateway.json`.
///
/// A protocol has one object per connection. That object opens a [ChatSession] on the connection's
/// [ClientChannel], parses the input into [holdfast.api.ClientRequest]s, and encodes the session's
/// output: one [Response] per request, events, and notices. Rules, ordering, limits, back-pressure
/// and memory accounting are the same for all protocols.
///
/// Start with [ChatSession].
package holdfast.api.service;
