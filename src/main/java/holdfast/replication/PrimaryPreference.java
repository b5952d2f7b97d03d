package holdfast.replication;

import holdfast.replication.log.ServerId;
import java.util.List;
import java.util.Set;

/// The operator's preference as to which server should be primary. Preferred servers start
/// elections earlier than others. Safety does not depend on this preference.
///
/// @param lowest whether servers with lower ids are preferred; `order` is then empty
/// @param order the servers in descending order of preference; unlisted servers share the last rank
public record PrimaryPreference(boolean lowest, List<ServerId> order) {
  /// A server delays its election by one interval for each more preferred server, but by at most
  /// this many intervals. Electing a primary quickly matters more than electing the preferred
  /// server.
  private static final int PREFERRED_MAX = 3;

  /// No preference.
  public static final PrimaryPreference NONE = new PrimaryPreference(false, List.of());

  public PrimaryPreference {
    order = List.copyOf(order);
  }

  /// Returns how many of `voters` are preferred to `self` and not known to have died, at most
  /// `PREFERRED_MAX`.
  int preferredTo(ServerId self, List<ServerId> voters, Set<ServerId> dead) {
    long preferred =
        voters.stream().filter(voter -> prefers(voter, self) && !dead.contains(voter)).count();
    return (int) Math.min(preferred, PREFERRED_MAX);
  }

  public boolean prefers(ServerId one, ServerId other) {
    return rank(one) < rank(other);
  }

  int rank(ServerId server) {
    if (lowest) {
      return server.value();
    }
    int place = order.indexOf(server);
    return place < 0 ? order.size() : place;
  }
}
