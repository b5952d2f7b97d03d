package holdfast.session;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// The accounts that are online, by server. Servers exchange this state and never store it. A
/// server whose link is down counts as having no accounts online. Written by the replica thread,
/// read by any thread.
public final class Presence {
  /// Maximum number of accounts tracked per server. Further accounts are shown as offline.
  private static final int ONLINE_MAX = 1_000_000;

  private final ConcurrentHashMap<Integer, Set<Long>> onlineByServer = new ConcurrentHashMap<>();

  /// Maps each connected peer to the cluster time at which its link came up. The cluster time is
  /// taken from the last command applied at that moment.
  private final ConcurrentHashMap<Integer, Long> linkedAt = new ConcurrentHashMap<>();

  void serverLinked(int server, long time) {
    linkedAt.put(server, time);
  }

  /// Returns true if the link to `server` has been up since before `time`, which is a log entry's
  /// timestamp.
  public boolean isLinkedSince(int server, long time) {
    return linkedAt.getOrDefault(server, Long.MAX_VALUE) < time;
  }

  public boolean isOnline(long account) {
    for (Set<Long> online : onlineByServer.values()) {
      if (online.contains(account)) {
        return true;
      }
    }
    return false;
  }

  /// Returns the accounts that are online on `server`.
  Collection<Long> onlineAt(int server) {
    return onlineByServer.getOrDefault(server, Set.of());
  }

  /// Replaces the online accounts of `server`. A long list arrives in several frames, and `online`
  /// is then only the first part. The remaining accounts count as offline until their frames
  /// arrive.
  Change replaceAll(int server, Collection<Long> online) {
    Set<Long> gone = new HashSet<>(onlineAt(server));
    online.forEach(gone::remove);
    return change(server, online, gone);
  }

  /// A cluster-wide change of presence: the accounts that came online, and the accounts that are no
  /// longer connected to any server.
  record Change(List<Long> cameOnline, List<Long> wentOffline) {}

  Change change(int server, Collection<Long> online, Collection<Long> offline) {
    Set<Long> accounts = onlineByServer.computeIfAbsent(server, s -> ConcurrentHashMap.newKeySet());
    List<Long> cameOnline = new ArrayList<>();
    for (long account : online) {
      if (accounts.size() < ONLINE_MAX) {
        if (!isOnline(account)) {
          cameOnline.add(account);
        }
        accounts.add(account);
      }
    }
    List<Long> wentOffline = new ArrayList<>();
    for (long account : offline) {
      if (accounts.remove(account) && !isOnline(account)) {
        wentOffline.add(account);
      }
    }
    return new Change(cameOnline, wentOffline);
  }

  Change serverGone(int server) {
    linkedAt.remove(server);
    Set<Long> gone = onlineByServer.remove(server);
    return new Change(
        List.of(),
        gone == null ? List.of() : gone.stream().filter(account -> !isOnline(account)).toList());
  }
}
