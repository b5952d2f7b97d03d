/// HTTP and WebSocket for browsers and senders of webhooks: the page's files, downloads, and the
/// checks of `Host` and `Origin`. Start with [WebConnection].
package holdfast.gateway.web;
