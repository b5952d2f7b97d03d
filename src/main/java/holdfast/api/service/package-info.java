/// The chat service as protocols use it. The JSON protocol (`gateway.json`) is its first user.
///
/// A protocol is a class for one connection. It opens a [ChatSession] on the connection's
/// [ClientChannel], makes a [holdfast.api.ClientRequest] of what the client sends, and encodes what
/// the session gives it: an [Answer] for each request, events, and notices. Everything else is the
/// same for all protocols: rules, order, limits, back-pressure, and memory.
///
/// Start with [ChatSession].
package holdfast.api.service;
