/// The IRC protocol (docs/GUIDE.md), on top of [holdfast.api.service]. Rooms are channels, accounts
/// are nicks, and a client that reconnects to any server of the cluster gets the messages that it
/// missed.
///
/// Start with [IrcConnection], which lists the commands. Each command runs on the client's virtual
/// thread, and sends blocking requests through [Reply]. [EventStream] delivers events.
package holdfast.gateway.irc;
