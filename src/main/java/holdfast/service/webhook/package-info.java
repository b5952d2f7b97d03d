/// Incoming webhooks. [WebhookPosts] checks the secret and the limits, and posts the message that
/// the `format` package has extracted from the body.
package holdfast.service.webhook;
