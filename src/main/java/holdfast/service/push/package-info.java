/// Notifications for closed pages (Web Push, RFC 8030). On the primary, [PushSender] follows new
/// messages, [PushQueue] decides when a notification is due, and [WebPush] delivers it.
package holdfast.service.push;
