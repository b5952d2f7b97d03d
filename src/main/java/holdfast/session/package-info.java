/// Client connections, independent of their protocol: their logins, their open requests, and the
/// events pushed to them, each once and in log order.
///
/// [Clients] assembles the parts that any thread may use, and [SessionRegistry] those that the
/// replica thread owns. Start with [ClientConnection], [LocalClient] and [EventPublisher].
/// [CatchUp] and [RecentEvents] bring a client up to date after a reconnect. [Presence],
/// [TypingNotifier] and [GuestRegistry] track who is online, who is typing, and which guests have
/// left. This package does not import `node`, `service`, `gateway` or `server`.
package holdfast.session;
