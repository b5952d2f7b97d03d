package holdfast.service.webhook.format;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.InvalidRequestException;
import holdfast.api.RequestHeader;
import holdfast.api.service.RequestRejectedException;
import holdfast.wire.ErrorMessages;

/// The message extracted from a webhook's body.
///
/// @param notifiesRoom whether the sender asked to notify all members, with Slack's `<!channel>`,
///   `<!here>` or `<!everyone>`. A literal `@all` never notifies them, because the body may quote
///   untrusted text.
public record WebhookMessage(String text, boolean notifiesRoom) {
  static WebhookMessage of(String text) {
    return new WebhookMessage(text, false);
  }

  /// Returns the request that posts this message.
  ///
  /// @throws RequestRejectedException BAD_REQUEST if the secret or the text is not valid
  public ClientRequest.PostWebhook toRequest(RequestHeader header, String secret)
      throws RequestRejectedException {
    try {
      return new ClientRequest.PostWebhook(header, secret, text, notifiesRoom);
    } catch (InvalidRequestException e) {
      throw new RequestRejectedException(ErrorCode.BAD_REQUEST, ErrorMessages.of(e));
    }
  }
}
