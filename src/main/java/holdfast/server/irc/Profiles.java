package holdfast.server.irc;

import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// What the IRC clients of this server say about their users: names, and that they are away. Other
/// servers do not know it. Thread-safe.
public final class Profiles {
  /// Others are told a new reason for being away once in this time, and in between only the fact:
  /// it is a text that they did not ask for.
  private static final long REASON_EVERY_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Map<String, Set<IrcClient>> clients = new ConcurrentHashMap<>();

  /// What one client says, without control characters: some clients print them to a terminal.
  ///
  /// @param away why the user is away; empty: they are not
  public record Profile(String user, String realName, Optional<String> away) {
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cntrl}\\x{80}-\\x{9F}]");

    public Profile {
      user = printable(user);
      realName = printable(realName);
      away = away.map(Profile::printable);
    }

    private static String printable(String text) {
      return CONTROL.matcher(text).replaceAll("");
    }
  }

  /// What is said about an account. One with several clients is away if all of them say so.
  public Profile of(String account) {
    return clients.getOrDefault(account, Set.of()).stream()
        .map(IrcClient::profile)
        .min(Comparator.comparing(profile -> profile.away().isPresent()))
        .orElse(new Profile(account, account, Optional.empty()));
  }

  /// The client was welcomed.
  void add(IrcClient client) {
    clients.compute(
        client.nick(),
        (_, present) -> {
          Set<IrcClient> all = present == null ? ConcurrentHashMap.newKeySet() : present;
          all.add(client);
          return all;
        });
  }

  /// The client's connection has ended.
  public void remove(IrcClient client) {
    clients.computeIfPresent(
        client.nick(),
        (_, present) -> {
          present.remove(client);
          return present.isEmpty() ? null : present;
        });
  }

  /// The line by which `client` learns that an account is away, if it is.
  public Optional<ServerLine> away(IrcClient client, String account) {
    return of(account).away().map(text -> new ServerLine(client.source(account), "AWAY", text));
  }

  /// Sets why the client's user is away, or that they are not, and tells the others.
  public void setAway(IrcClient client, Optional<String> why) {
    Profile old = of(client.nick());
    Profile own = client.profile();
    client.setProfile(new Profile(own.user(), own.realName(), why));
    if (!of(client.nick()).away().equals(old.away())) {
      ServerLine line =
          of(client.nick())
              .away()
              .map(text -> client.maySayWhy(REASON_EVERY_NANOS) ? text : "away")
              .map(text -> new ServerLine(client.source(), "AWAY", text))
              .orElse(new ServerLine(client.source(), "AWAY"));
      clients.values().stream()
          .flatMap(Set::stream)
          .filter(other -> isToldOf(client, other))
          .forEach(other -> other.send(line.encode(other.capabilities())));
    }
  }

  private static boolean isToldOf(IrcClient client, IrcClient other) {
    boolean isWatching =
        other.has(Capability.EXTENDED_MONITOR) && other.monitored().contains(client.nick());
    return other.has(Capability.AWAY_NOTIFY)
        && !other.nick().equals(client.nick())
        && (isWatching || !Collections.disjoint(other.rooms(), client.rooms()));
  }
}
