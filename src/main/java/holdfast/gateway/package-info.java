/// The protocols that a server speaks with the outside, one sub-package each: `json`, `irc`, `web`
/// and `metrics`. A gateway turns bytes into requests for [holdfast.api.service.ChatService], and
/// answers and events into bytes. It decides nothing about the chat.
package holdfast.gateway;
