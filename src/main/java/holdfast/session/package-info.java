/// Client connections, independent of their protocol: their logins, their open requests, and the
/// events pushed to them, each once and in log order.
///
/// [Clients] assembles what any thread may use, [SessionRegistry] what the replica thread owns.
/// Start with [ClientConnection] and [EventPublisher]. [CatchUp] and [RecentEvents] bring a client
/// up to date after a reconnect. [Presence], [TypingNotifier] and [GuestRegistry] track who is
/// online, who types, and which guests have left. Imports no other part of a server.
package holdfast.session;
