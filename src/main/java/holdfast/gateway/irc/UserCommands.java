package holdfast.gateway.irc;

import holdfast.api.ClientRequest;
import holdfast.api.InvalidRequestException;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.chat.model.AccountKind;
import holdfast.wire.ErrorMessages;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/// Handles WHO, WHOIS, WHOWAS, ISON, USERHOST, AWAY, SETNAME and MONITOR.
final class UserCommands {
  /// The away message of an account that is not connected.
  private static final String OFFLINE = "is not connected, and will get messages later";

  private static final String PENDING = "has not signed in yet, and will get messages later";

  private static final OkPayload.Users NO_USERS = new OkPayload.Users(List.of(), false);

  /// The WHOX fields in the order in which they appear in the reply.
  private static final String WHOX_FIELDS = "tcuihsnfdlaor";

  /// Maximum number of names that one client may watch with MONITOR, as advertised in ISUPPORT
  /// (005).
  private static final int MONITORED_MAX = 100;

  /// The number of names per line in a MONITOR reply.
  private static final int LINE_NAMES = 5;

  private final Reply reply;
  private final IrcClient client;
  private final Profiles profiles;

  /// One account in a WHO reply.
  ///
  /// @param room the room, or `*` if the query is not about a room
  /// @param prefix the prefix for the account's role in that room
  private record Row(
      String room,
      String name,
      boolean online,
      String prefix,
      boolean guest,
      Optional<AccountKind> kind) {}

  UserCommands(Reply reply) {
    this.reply = reply;
    this.client = reply.client();
    this.profiles = client.shared().profiles();
  }

  void who(ClientLine line) {
    String mask = line.param(0).orElse("*");
    Optional<String> fields = line.param(1).filter(text -> text.startsWith("%"));
    Optional<String> room = NameSyntax.room(mask);
    if (!mask.startsWith("#")) {
      Optional<String> after = Optional.empty();
      do {
        OkPayload.Users page = users(mask, after, Reply.PAGE);
        for (OkPayload.User user : page.users()) {
          row(fields, new Row("*", user.username(), user.online(), "", user.guest(), user.kind()));
        }
        after = Reply.nextPage(page.more(), page.users(), OkPayload.User::username);
      } while (after.isPresent());
    } else if (room.isPresent()) {
      new RoomCommands(reply)
          .members(
              room.get(),
              m ->
                  row(
                      fields,
                      new Row(
                          room.get(),
                          m.username(),
                          m.online(),
                          RoomCommands.prefix(m.role()),
                          m.guest(),
                          m.kind())));
    }
    reply.numeric(Numeric.END_OF_WHO, mask);
  }

  private void row(Optional<String> fields, Row row) {
    Profiles.Profile profile = profiles.of(row.name());
    boolean isHere = row.online() && profile.away().isEmpty();
    String flags = (isHere ? "H" : "G") + row.prefix() + (isBot(row.kind()) ? "B" : "");
    // IRC has no flag for this. The mark comes first, because a long real name is cut off.
    String realName = (isExternal(row.kind()) ? "(external) " : "") + profile.realName();
    if (fields.isEmpty()) {
      reply.numeric(
          Numeric.WHO,
          row.room(),
          profile.user(),
          client.server(),
          client.server(),
          row.name(),
          flags,
          "0 " + realName);
      return;
    }
    String[] asked = fields.get().substring(1).split(",", 2);
    List<String> values = new ArrayList<>();
    for (int i = 0; i < WHOX_FIELDS.length(); i++) {
      char field = WHOX_FIELDS.charAt(i);
      if (asked[0].indexOf(field) >= 0) {
        values.add(
            switch (field) {
              case 't' -> asked.length > 1 && !asked[1].isEmpty() ? asked[1] : "0";
              case 'c' -> row.room();
              case 'i' -> "255.255.255.255";
              case 'h', 's' -> client.server();
              case 'f' -> flags;
              case 'd', 'l' -> "0";
              case 'o' -> "n/a";
              case 'a' -> row.guest() ? "0" : row.name();
              case 'u' -> profile.user();
              case 'r' -> realName;
              default -> row.name();
            });
      }
    }
    reply.numeric(Numeric.WHOX, values.toArray(String[]::new));
  }

  private static boolean isBot(Optional<AccountKind> kind) {
    return kind.equals(AccountKind.BOT.mark());
  }

  private static boolean isExternal(Optional<AccountKind> kind) {
    return kind.equals(AccountKind.EXTERNAL.mark());
  }

  /// Returns a page of the users that match a name or pattern. An invalid pattern matches none.
  private OkPayload.Users users(String pattern, Optional<String> after, int limit) {
    String folded = NameSyntax.fold(pattern);
    if (!folded.matches("[a-z0-9_.*-]{1,32}") || folded.split("\\*+", -1).length >= 5) {
      return NO_USERS;
    }
    ClientRequest request =
        new ClientRequest.Users(RequestHeader.PLAIN, folded.replaceAll("\\*+", "*"), after, limit);
    return reply.tryRequest(request, OkPayload.Users.class).orElse(NO_USERS);
  }

  private Optional<OkPayload.User> user(String name) {
    return users(name, Optional.empty(), 1).users().stream().findFirst();
  }

  void whois(ClientLine line) {
    if (line.params().isEmpty()) {
      reply.numeric(Numeric.NO_NICK_GIVEN);
      return;
    }
    String asked = line.params().getLast();
    Optional<OkPayload.User> found = asked.contains("*") ? Optional.empty() : user(asked);
    if (found.isEmpty()) {
      reply.numeric(Numeric.NO_SUCH_NICK, asked);
    } else {
      OkPayload.User user = found.get();
      String name = user.username();
      Profiles.Profile profile = profiles.of(name);
      reply.numeric(
          Numeric.WHOIS_USER,
          name,
          profile.user(),
          client.server(),
          "*",
          user.name().orElse(profile.realName()));
      reply.numeric(Numeric.WHOIS_SERVER, name, client.server(), "Holdfast");
      reportIfAway(user);
      if (isBot(user.kind())) {
        reply.numeric(Numeric.WHOIS_BOT, name);
      } else if (isExternal(user.kind())) {
        reply.numeric(Numeric.WHOIS_EXTERNAL, name);
      }
      if (!user.guest()) {
        reply.numeric(Numeric.WHOIS_ACCOUNT, name, name);
      }
    }
    reply.numeric(Numeric.END_OF_WHOIS, asked);
  }

  /// Adds an AWAY numeric if the account is away or not connected.
  void reportIfAway(String account) {
    user(account).ifPresent(this::reportIfAway);
  }

  private void reportIfAway(OkPayload.User user) {
    (user.online()
            ? profiles.of(user.username()).away()
            : Optional.of(user.pending() ? PENDING : OFFLINE))
        .ifPresent(why -> reply.numeric(Numeric.AWAY, user.username(), why));
  }

  /// Handles WHOWAS. Former nicks stay aliases, which WHOIS resolves.
  void whowas(ClientLine line) {
    Optional<String> name = line.param(0);
    if (name.isEmpty()) {
      reply.numeric(Numeric.NO_NICK_GIVEN);
    } else {
      reply.numeric(Numeric.WAS_NO_SUCH_NICK, name.get());
      reply.numeric(Numeric.END_OF_WHOWAS, name.get());
    }
  }

  void ison(ClientLine line) {
    reply.numeric(Numeric.ISON, String.join(" ", online(names(line))));
  }

  void userhost(ClientLine line) {
    List<String> found = new ArrayList<>();
    for (String name : online(names(line))) {
      Profiles.Profile profile = profiles.of(name);
      found.add(
          name
              + (profile.away().isPresent() ? "=-" : "=+")
              + profile.user()
              + "@"
              + client.server());
    }
    reply.numeric(Numeric.USERHOST, String.join(" ", found));
  }

  private static List<String> names(ClientLine line) {
    return line.params().stream()
        .flatMap(text -> List.of(text.split(" ")).stream())
        .filter(text -> NameSyntax.account(text).isPresent())
        .toList();
  }

  /// Returns those of the given accounts that are connected.
  private List<String> online(List<String> names) {
    return names.stream()
        .flatMap(name -> user(name).stream())
        .filter(OkPayload.User::online)
        .map(OkPayload.User::username)
        .toList();
  }

  void away(ClientLine line) {
    Optional<String> why = line.param(0).flatMap(ClientLine::reason);
    profiles.setAway(client, why);
    reply.numeric(why.isPresent() ? Numeric.NOW_AWAY : Numeric.NO_LONGER_AWAY);
  }

  /// Sets the account's real name. The resulting event confirms the change to the client.
  void setname(ClientLine line) {
    try {
      reply.request(
          new ClientRequest.SetProfile(
              RequestHeader.PLAIN, Optional.of(line.param(0).orElse("")), Optional.empty()),
          OkPayload.Written.class);
    } catch (InvalidRequestException e) {
      reply.fail("SETNAME", "INVALID_REALNAME", ErrorMessages.of(e));
    } catch (Reply.RejectedException e) {
      reply.fail("SETNAME", "CANNOT_CHANGE_REALNAME", e.getMessage());
    }
  }

  // ---- MONITOR

  /// Changes or lists the accounts whose presence the client watches.
  void monitor(ClientLine line) {
    Set<String> monitored = client.monitored();
    switch (line.param(0).orElse("").toUpperCase(Locale.ROOT)) {
      case "+" -> watch(line.list(1));
      case "-" -> line.list(1).forEach(name -> monitored.remove(NameSyntax.fold(name)));
      case "C" -> monitored.clear();
      case "L" -> {
        lines(Numeric.MONITOR_LIST, monitored.stream().sorted().toList());
        reply.numeric(Numeric.END_OF_MONITOR_LIST);
      }
      case "S" -> status(monitored.stream().sorted().toList());
      default -> reply.numeric(Numeric.MORE_PARAMS, "MONITOR");
    }
  }

  private void watch(List<String> names) {
    Set<String> monitored = client.monitored();
    List<String> added = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      String name = NameSyntax.fold(names.get(i));
      if (monitored.size() >= MONITORED_MAX && !monitored.contains(name)) {
        String rest = String.join(",", names.subList(i, names.size()));
        reply.numeric(Numeric.MONITOR_LIST_FULL, "" + MONITORED_MAX, rest);
        break;
      }
      if (NameSyntax.account(name).isPresent() && monitored.add(name)) {
        added.add(name);
      }
    }
    status(added);
  }

  /// Reports which of the accounts are online. Accounts that do not exist are reported as offline.
  /// So is the former name of an account, which the list then watches under its current name.
  void status(List<String> asked) {
    Set<String> names = new LinkedHashSet<>(asked);
    Set<String> online = new LinkedHashSet<>();
    for (String name : asked) {
      user(name)
          .ifPresent(user -> {
            String current = user.username();
            if (!current.equals(name) && client.monitored().remove(name)) {
              client.monitored().add(current);
              names.add(current);
            }
            if (user.online() && names.contains(current)) {
              online.add(current);
            }
          });
    }
    lines(Numeric.MONITOR_ONLINE, online.stream().map(client.shared()::source).toList());
    lines(Numeric.MONITOR_OFFLINE, names.stream().filter(name -> !online.contains(name)).toList());
  }

  private void lines(Numeric numeric, List<String> names) {
    for (int i = 0; i < names.size(); i += LINE_NAMES) {
      reply.numeric(
          numeric, String.join(",", names.subList(i, Math.min(i + LINE_NAMES, names.size()))));
    }
  }
}
