package holdfast.util;

import java.net.URI;
import java.util.regex.Pattern;

/// An allowlist of the hosts that URLs from untrusted input may point to. It protects against
/// server-side request forgery. Blocking private addresses would not be enough, because the owner
/// of a host name can make that name resolve to any address. Callers must also check the target of
/// each redirect.
///
/// @param names a pattern that must match the entire host name
public record TrustedHosts(Pattern names) {
  public static final int HTTPS_PORT = 443;

  /// Returns whether `url` is an HTTPS URL of a trusted host, on the default port.
  public boolean allows(URI url) {
    return "https".equals(url.getScheme())
        && url.getRawUserInfo() == null
        && (url.getPort() == -1 || url.getPort() == HTTPS_PORT)
        && url.getHost() != null
        && names.matcher(url.getHost()).matches();
  }
}
