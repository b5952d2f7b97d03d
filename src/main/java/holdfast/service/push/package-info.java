/// Push notifications, which reach users whose web client is closed (Web Push, RFC 8030). On the
/// primary, [PushSender] polls for new messages, [PushQueue] decides when a notification is due,
/// and [WebPush] delivers it.
package holdfast.service.push;
