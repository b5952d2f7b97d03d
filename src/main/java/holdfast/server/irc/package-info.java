/// The IRC protocol (docs/GUIDE.md), on top of [holdfast.api.service]: rooms are channels, accounts
/// are nicks, and a client that reconnects to any server of the cluster gets what it missed.
///
/// Start with [IrcConnection], then [Commands] and [EventStream].
package holdfast.server.irc;
