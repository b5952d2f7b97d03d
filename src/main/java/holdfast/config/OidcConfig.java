package holdfast.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Optional;

/// The settings for single sign-on with OpenID Connect.
///
/// @param issuer the provider's URL, exactly as it appears in its ID tokens
/// @param clientId the ID under which Holdfast is registered with the provider
/// @param secretFile the file with the client secret, which is read on each use; empty for a public
///   client
/// @param allow who may sign in
public record OidcConfig(
    String issuer, String clientId, Optional<Path> secretFile, AllowList allow) {
  /// Returns the provider's host name, which the web client displays.
  public String host() {
    return URI.create(issuer).getHost();
  }

  /// Returns true if secrets may be sent to `url`: it uses HTTPS, or HTTP on loopback.
  public static boolean isSecureUrl(String url) {
    try {
      URI uri = new URI(url);
      return uri.getHost() != null
          && uri.getRawFragment() == null
          && ("https".equals(uri.getScheme())
              || ("http".equals(uri.getScheme()) && isLoopback(uri)));
    } catch (URISyntaxException e) {
      return false;
    }
  }

  /// Returns true if `uri` has a loopback host.
  public static boolean isLoopback(URI uri) {
    return uri.getHost().equals("[::1]") || MemberReader.isLoopback(uri.getHost());
  }
}
