package holdfast.gateway.irc;

import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;

/// The profiles that this server's IRC clients have set: user name, real name and away status. They
/// are not replicated to other servers. Thread-safe.
final class Profiles {
  private final Map<String, Connected> accounts = new ConcurrentHashMap<>();

  /// An account with at least one client.
  ///
  /// @param shown the client whose profile stands for the account. It is kept up to date, because
  ///   the replica thread asks for the profile once per receiver of an event.
  private record Connected(
      Set<IrcClient> clients, AtomicReference<IrcClient> shown, AwayRate awayRate) {
    synchronized void update() {
      clients.stream()
          .min(Comparator.comparing(client -> client.profile().away().isPresent()))
          .ifPresent(shown::set);
    }
  }

  /// One client's profile. Control characters are removed, because some clients print them to a
  /// terminal.
  ///
  /// @param away the away message, or empty if the user is not away
  record Profile(String user, String realName, Optional<String> away) {
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cntrl}\\x{80}-\\x{9F}]");

    Profile {
      user = printable(user);
      realName = printable(realName);
      away = away.map(Profile::printable);
    }

    private static String printable(String text) {
      return CONTROL.matcher(text).replaceAll("");
    }
  }

  /// Returns an account's profile. An account with several clients is away only if all of them are.
  Profile of(String account) {
    return Optional.ofNullable(accounts.get(account))
        .map(connected -> connected.shown().get().profile())
        .orElse(new Profile(account, account, Optional.empty()));
  }

  /// Adds a client that has completed registration.
  void add(IrcClient client) {
    accounts.compute(
        client.nick(),
        (_, present) -> {
          Connected account =
              present == null
                  ? new Connected(
                      ConcurrentHashMap.newKeySet(), new AtomicReference<>(client), new AwayRate())
                  : present;
          account.clients().add(client);
          account.update();
          return account;
        });
  }

  /// Removes a client whose connection has ended.
  void remove(IrcClient client) {
    accounts.computeIfPresent(
        client.nick(),
        (_, present) -> {
          present.clients().remove(client);
          present.update();
          return present.clients().isEmpty() ? null : present;
        });
  }

  /// Sets or clears the client's away message, and notifies the other users.
  void setAway(IrcClient client, Optional<String> why) {
    Profile old = of(client.nick());
    Profile own = client.profile();
    client.setProfile(new Profile(own.user(), own.realName(), why));
    Connected account = accounts.get(client.nick());
    if (account == null) {
      return;
    }
    account.update();
    if (!of(client.nick()).away().equals(old.away())) {
      account.awayRate().onChange(() -> notifyAway(client, account));
    }
  }

  private void notifyAway(IrcClient client, Connected account) {
    if (account.clients().isEmpty()) {
      return; // The account is now offline, which a presence event reports.
    }
    ServerLine line =
        of(client.nick())
            .away()
            .map(text -> account.awayRate().takeReason() ? text : "away")
            .map(text -> new ServerLine(client.source(), "AWAY", text))
            .orElse(new ServerLine(client.source(), "AWAY"));
    accounts.values().stream()
        .flatMap(connected -> connected.clients().stream())
        .filter(other -> shouldNotify(client, other))
        .forEach(other -> other.send(line));
  }

  private static boolean shouldNotify(IrcClient client, IrcClient other) {
    // Anyone can be monitored by name, even an account that does not exist for an external one.
    boolean isWatching =
        other.has(Capability.EXTENDED_MONITOR)
            && !other.session().isExternal()
            && other.monitored().contains(client.nick());
    return other.has(Capability.AWAY_NOTIFY)
        && !other.nick().equals(client.nick())
        && (isWatching || !Collections.disjoint(other.rooms(), client.rooms()));
  }
}
