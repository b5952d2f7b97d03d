package holdfast.client;

import holdfast.api.ServerAddress;
import holdfast.transport.tls.ServerTrust;
import holdfast.util.OwnerOnly;
import holdfast.util.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/// The addresses that a client may try: the configured ones and the cluster's members as last
/// reported. Owned by the client's loop.
final class KnownServers {
  /// Maximum number of addresses. If the cluster has more, only the first ones are kept.
  static final int TARGETS_MAX = 256;

  /// Maximum number of simultaneous connection attempts.
  static final int ATTEMPTS_MAX = 16;

  private final Map<HostPort, KnownServer> targets = new LinkedHashMap<>();
  private final List<HostPort> configured;
  private final ClientTimeouts timeouts;
  private final Random random;
  private Optional<Path> file = Optional.empty();
  private List<HostPort> saved = List.of();

  KnownServers(List<HostPort> configured, ClientTimeouts timeouts, Random random, long now) {
    this.configured = configured;
    this.timeouts = timeouts;
    this.random = random;
    configured.forEach(address -> targets.put(address, new KnownServer(address, now)));
  }

  /// Adds the members that an earlier client saved in `from`, and saves changes there. The
  /// configured addresses get a head start. Another machine is tried only if the cluster's key is
  /// known, because its address may have a new owner.
  void restore(Path from, ServerTrust trust, long now) {
    file = Optional.of(from);
    long due = now + timeouts.searchNotice().toNanos();
    try {
      saved = TextFile.read(from).lines().flatMap(line -> HostPort.parse(line).stream()).toList();
      for (HostPort address : saved.stream().limit(TARGETS_MAX).toList()) {
        if (trust.knowsKey() || address.host().matches("127\\.[0-9.]+|::1|localhost")) {
          targets.putIfAbsent(address, new KnownServer(address, due));
        }
      }
    } catch (IOException e) {
      // There is no file at the first start.
    }
  }

  private void save(Path to, List<HostPort> members) {
    saved = members;
    try {
      OwnerOnly.createDirectories(to.getParent());
      Files.write(to, members.stream().map(HostPort::toString).toList());
    } catch (IOException e) {
      // A script may have no home directory. Its next start has only the configured addresses.
    }
  }

  /// Replaces the known members with the list that a server has just reported.
  void learn(List<ServerAddress> members, long now) {
    if (members.isEmpty()) {
      return;
    }
    List<HostPort> known =
        members.stream().map(member -> new HostPort(member.host(), member.clientPort())).toList();
    file.filter(_ -> !known.equals(saved)).ifPresent(to -> save(to, known));
    targets
        .values()
        .removeIf(target ->
            !target.attempting()
                && !configured.contains(target.address())
                && !known.contains(target.address()));
    for (HostPort address : known) {
      if (targets.size() < TARGETS_MAX) {
        targets.computeIfAbsent(address, unknown -> new KnownServer(unknown, now));
      }
    }
  }

  /// Schedules the first connection attempts of a search. The servers are tried in random order,
  /// with a short delay between them.
  void spread(long now) {
    List<KnownServer> order = new ArrayList<>(targets.values());
    Collections.shuffle(order, random);
    long step = timeouts.stagger().toNanos();
    for (int rank = 0; rank < order.size(); rank++) {
      long offset = rank == 0 ? 0 : (rank - 1) * step + (long) (step * (1 + random.nextDouble()));
      order.get(rank).notBefore(now + offset);
    }
  }

  /// Returns the servers that are due for a connection attempt, but no more than `ATTEMPTS_MAX`
  /// allows.
  List<KnownServer> due(long now) {
    long room = ATTEMPTS_MAX - targets.values().stream().filter(KnownServer::attempting).count();
    return targets.values().stream()
        .filter(target -> !target.attempting() && now - target.nextAttemptAt() >= 0)
        .limit(Math.max(0, room))
        .toList();
  }

  /// Returns the nanoseconds until the next attempt is due, from 0 to `limit`.
  long untilDue(long now, long limit) {
    long soonest = limit;
    int attempting = 0;
    for (KnownServer target : targets.values()) {
      if (target.attempting()) {
        attempting++;
      } else {
        soonest = Math.min(soonest, Math.max(0, target.nextAttemptAt() - now));
      }
    }
    return attempting >= ATTEMPTS_MAX ? limit : soonest;
  }

  /// Returns true if a server of the [PreferredCluster] still runs, as far as is known.
  boolean hasOwnCluster() {
    return targets.values().stream().anyMatch(KnownServer::runsOwnCluster);
  }

  int size() {
    return targets.size();
  }

  void failed(KnownServer target, long now) {
    target.failed(now, timeouts, random.nextDouble());
  }
}
