/// Converts the HTTP body of a webhook into a message. Start at [WebhookBody], a pure function of
/// headers and bytes. Each sender's JSON has a class of its own, and [OtherJson] reads the rest.
///
/// A message always includes the outcome that its sender reported. A body that cannot be shown is
/// refused, so that its sender logs a failure.
///
/// Time and memory are linear in the size of the body. So a format never repeats a value for each
/// element of a list, and never searches one value for another, unless a constant bounds that. Each
/// format has a fuzz target, whose corpus has such bodies at maximum size.
package holdfast.service.webhook.format;
