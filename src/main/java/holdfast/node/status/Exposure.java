package holdfast.node.status;

import holdfast.chat.model.Registration;
import java.util.Optional;

/// Says who can reach this server, and what follows for sign-up while no registration mode is
/// chosen. A *trial* is a cluster whose first account was created when only its own machine could
/// connect. It admits outsiders only with an invitation. `TrialGuard` enforces that.
///
/// @param isOnNetwork whether other machines can connect, directly or through a proxy
/// @param hasProxy whether a web connection from loopback may come from another machine
/// @param wasOnNetwork whether the cluster was on the network under an earlier release, which did
///   not store [Registration#PUBLIC_PREFERENCE]
public record Exposure(boolean isOnNetwork, boolean hasProxy, boolean wasOnNetwork) {
  public static final Exposure LOOPBACK = new Exposure(false, false, false);

  /// Returns whether a connection may come from another machine.
  public boolean isOutsider(boolean isLoopback, boolean isWeb) {
    return !isLoopback || (isWeb && hasProxy);
  }

  /// Returns the mode that applies to outsiders once the cluster has accounts.
  ///
  /// @param chosen the value of `Registration.PREFERENCE`
  /// @param isPublic the value of `Registration.PUBLIC_PREFERENCE`
  public Registration forOutsiders(Optional<String> chosen, Optional<String> isPublic) {
    return chosen.isEmpty() && !isPublic.map(Boolean::parseBoolean).orElse(wasOnNetwork)
        ? Registration.TEAM
        : Registration.ofPreference(chosen);
  }
}
