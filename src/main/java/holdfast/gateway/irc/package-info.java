/// The IRC protocol (docs/GUIDE.md), on top of [holdfast.api.service]: rooms are channels, accounts
/// are nicks, and a client that reconnects to any server of the cluster gets what it missed.
///
/// Start with [IrcConnection], which has the list of commands. Each runs on the client's virtual
/// thread, and sends requests with blocking calls of [Reply]. [EventStream] shows events.
package holdfast.gateway.irc;
