package holdfast.service.oidc;

/// Thrown if the provider is unreachable or its response is unusable. The message never contains a
/// token or a code. No cause is attached, because a library's exception may quote a token.
final class ProviderException extends Exception {
  private static final long serialVersionUID = 1L;

  ProviderException(String message) {
    super(message, null, false, false);
  }
}
