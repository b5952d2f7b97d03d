package holdfast.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Optional;

/// The settings for single sign-on with OpenID Connect.
///
/// @param issuer the provider's URL, exactly as its ID tokens have it
/// @param clientId the id under which the chat is registered at the provider
/// @param secretFile holds the client secret, and is read at each use; empty: a public client
/// @param allow who may enter
public record OidcConfig(
    String issuer, String clientId, Optional<Path> secretFile, AllowList allow) {
  /// The provider's host name, which the page shows.
  public String host() {
    return URI.create(issuer).getHost();
  }

  /// Whether secrets may be sent to `url`: it uses HTTPS, or HTTP on loopback.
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

  /// Whether `uri` names this machine.
  public static boolean isLoopback(URI uri) {
    return uri.getHost().equals("[::1]") || MemberReader.isLoopback(uri.getHost());
  }
}
