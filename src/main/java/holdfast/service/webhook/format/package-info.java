/// Converts the HTTP body of a webhook into a message. Start at [WebhookBody], a pure function of
/// headers and bytes. Each sender's JSON has a class of its own, and [OtherJson] reads the rest.
///
/// A message always includes the outcome that its sender reported. A body that cannot be shown is
/// rejected, so that its sender logs a failure.
///
/// Time and memory are linear in the size of the body. A format must therefore never repeat a value
/// for each element of a list, or search one value for another, unless a constant bounds the cost.
/// Each format has a fuzz target whose corpus includes such bodies at maximum size.
package holdfast.service.webhook.format;
