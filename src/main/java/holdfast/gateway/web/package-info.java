/// What the web port serves to browsers and senders of webhooks: the page's files, WebSockets,
/// downloads and posts. Start with [WebSite].
package holdfast.gateway.web;
