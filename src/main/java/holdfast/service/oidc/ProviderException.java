package holdfast.service.oidc;

/// Thrown if the provider is unreachable or its response is unusable. The message never contains a
/// token or a code. The exception has no cause, because the libraries' exceptions quote their
/// input.
final class ProviderException extends Exception {
  private static final long serialVersionUID = 1L;

  ProviderException(String message) {
    super(message, null, false, false);
  }
}
