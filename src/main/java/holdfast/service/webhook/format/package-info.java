/// Converts the HTTP body of a webhook into a message. Start at [WebhookBody], a pure function of
/// headers and bytes. Each sender's JSON has a class of its own, and [OtherJson] reads the rest.
///
/// A message always includes the outcome that its sender reported. A body that cannot be shown is
/// refused, so that its sender logs a failure.
package holdfast.service.webhook.format;
