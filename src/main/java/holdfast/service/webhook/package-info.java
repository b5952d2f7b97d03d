/// Incoming webhooks. [WebhookPosts] checks the secret and the limits, and posts the message that
/// the package `format` has read from the body.
package holdfast.service.webhook;
