/// Converts the HTTP body of a webhook into a message. Start at [WebhookBody], a pure function of
/// headers and bytes. Each well-known sender has its own format class, and [OtherJson] reads the
/// JSON of all other senders.
///
/// A message always includes the outcome that its sender reported. A body that cannot be shown is
/// rejected, so that its sender logs a failure.
///
/// Time and memory must stay linear in the size of the body. A format must therefore not repeat a
/// value for each element of a list, or search for one value in another, unless that value's length
/// is limited. Each format has a fuzz target whose corpus includes maximum-size bodies that try to
/// exploit both patterns.
package holdfast.service.webhook.format;
