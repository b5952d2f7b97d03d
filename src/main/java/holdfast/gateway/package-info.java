/// The protocols that a server speaks with clients, one subpackage each: `json`, `irc`, `web` and
/// `metrics`. A gateway turns bytes into requests for [holdfast.api.service.ChatService], and turns
/// responses and events into bytes. It contains no chat logic.
package holdfast.gateway;
