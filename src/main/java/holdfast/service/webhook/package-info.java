/// Incoming webhooks. [WebhookText] turns a sender's body into text, and [WebhookPosts] posts it.
package holdfast.service.webhook;
