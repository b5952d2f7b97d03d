/// What the web port serves to browsers and webhook senders: the web client's files, WebSockets,
/// downloads and webhooks. Start with [WebSite].
package holdfast.gateway.web;
