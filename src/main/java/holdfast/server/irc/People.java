package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.NameSyntax;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// WHO, WHOIS, WHOWAS, ISON, USERHOST and AWAY.
final class People {
  /// What is told of an account without a connection.
  static final String OFFLINE = "is not connected, and gets messages later";

  /// Names that one ISON or USERHOST may have.
  private static final int NAMES_MAX = 32;

  /// The fields of WHOX in the order of the answer.
  private static final String WHOX_FIELDS = "tcuihsnfdlaor";

  private People() {}

  /// One account in the answer to WHO.
  ///
  /// @param room `*` outside of a room
  /// @param prefix the sign of the role in that room
  private record Row(String room, String name, boolean online, String prefix, boolean guest) {}

  static void who(ClientLine line, Reply reply) {
    String mask = line.param(0).orElse("*");
    Optional<String> fields = line.param(1).filter(text -> text.startsWith("%"));
    if (mask.startsWith("#")) {
      Optional<String> room = NameSyntax.room(mask);
      if (room.isEmpty()) {
        reply.numeric(Numeric.END_OF_WHO, mask);
        return;
      }
      RoomLines.members(
          reply,
          room.get(),
          (members, more) -> {
            for (OkPayload.MemberInfo member : members) {
              String prefix = RoomLines.prefix(member.role());
              row(
                  reply,
                  fields,
                  new Row(room.get(), member.username(), member.online(), prefix, member.guest()));
            }
            if (!more) {
              reply.numeric(Numeric.END_OF_WHO, mask);
            }
          });
      return;
    }
    users(
        reply,
        mask,
        RoomLines.PAGE,
        users -> {
          users.forEach(user ->
              row(reply, fields, new Row("*", user.username(), user.online(), "", user.guest())));
          reply.numeric(Numeric.END_OF_WHO, mask);
        });
  }

  private static void row(Reply reply, Optional<String> fields, Row row) {
    IrcClient client = reply.client();
    Profiles.Profile profile = client.profiles().of(row.name());
    boolean isHere = row.online() && profile.away().isEmpty();
    String flags = (isHere ? "H" : "G") + row.prefix();
    if (fields.isEmpty()) {
      reply.numeric(
          Numeric.WHO,
          row.room(),
          profile.user(),
          client.server(),
          client.server(),
          row.name(),
          flags,
          "0 " + profile.realName());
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
              case 'r' -> profile.realName();
              default -> row.name();
            });
      }
    }
    reply.numeric(Numeric.WHOX, values.toArray(String[]::new));
  }

  /// Users by name or pattern; none if it is neither.
  private static void users(
      Reply reply, String pattern, int limit, Consumer<List<OkPayload.User>> then) {
    String folded = NameSyntax.fold(pattern);
    boolean isPattern = folded.matches("[a-z0-9_.*-]{1,32}") && folded.split("\\*+", -1).length < 5;
    if (!isPattern) {
      then.accept(List.of());
      return;
    }
    reply.ask(
        new ClientRequest.Users(
            RequestHeader.PLAIN, folded.replaceAll("\\*+", "*"), Optional.empty(), limit),
        OkPayload.Users.class,
        users -> then.accept(users.users()),
        _ -> then.accept(List.of()));
  }

  static void whois(ClientLine line, Reply reply) {
    if (line.params().isEmpty()) {
      reply.numeric(Numeric.NO_NICK_GIVEN);
      return;
    }
    String name = line.params().getLast();
    users(
        reply,
        name.contains("*") ? "" : name,
        1,
        users -> {
          if (users.isEmpty()) {
            reply.numeric(Numeric.NO_SUCH_NICK, name);
          } else {
            whois(reply, users.getFirst());
          }
          reply.numeric(Numeric.END_OF_WHOIS, name);
        });
  }

  private static void whois(Reply reply, OkPayload.User user) {
    String server = reply.client().server();
    Profiles.Profile profile = reply.client().profiles().of(user.username());
    reply.numeric(
        Numeric.WHOIS_USER, user.username(), profile.user(), server, "*", profile.realName());
    reply.numeric(Numeric.WHOIS_SERVER, user.username(), server, "Holdfast");
    away(reply, user);
    if (!user.guest()) {
      reply.numeric(Numeric.WHOIS_ACCOUNT, user.username(), user.username());
    }
  }

  /// Says that the account is away, if it is.
  static void away(Reply reply, OkPayload.User user) {
    Optional.of(OFFLINE)
        .filter(_ -> !user.online())
        .or(() -> reply.client().profiles().of(user.username()).away())
        .ifPresent(why -> reply.numeric(Numeric.AWAY, user.username(), why));
  }

  /// Names are never given up, so there is nobody who was.
  static void whowas(ClientLine line, Reply reply) {
    Optional<String> name = line.param(0);
    if (name.isEmpty()) {
      reply.numeric(Numeric.NO_NICK_GIVEN);
    } else {
      reply.numeric(Numeric.WAS_NO_SUCH_NICK, name.get());
      reply.numeric(Numeric.END_OF_WHOWAS, name.get());
    }
  }

  static void ison(ClientLine line, Reply reply) {
    online(
        reply,
        names(line),
        found ->
            reply.numeric(
                Numeric.ISON,
                found.stream().map(OkPayload.User::username).collect(Collectors.joining(" "))));
  }

  static void userhost(ClientLine line, Reply reply) {
    String server = reply.client().server();
    online(
        reply,
        names(line),
        found ->
            reply.numeric(
                Numeric.USERHOST,
                found.stream()
                    .map(user -> userhost(reply.client().profiles(), user.username(), server))
                    .collect(Collectors.joining(" "))));
  }

  private static String userhost(Profiles profiles, String name, String server) {
    Profiles.Profile profile = profiles.of(name);
    return name + (profile.away().isPresent() ? "=-" : "=+") + profile.user() + "@" + server;
  }

  private static List<String> names(ClientLine line) {
    return line.params().stream()
        .flatMap(text -> List.of(text.split(" ")).stream())
        .filter(text -> NameSyntax.account(text).isPresent())
        .limit(NAMES_MAX)
        .toList();
  }

  static void online(Reply reply, List<String> names, Consumer<List<OkPayload.User>> then) {
    online(reply, names.iterator(), new ArrayList<>(), then);
  }

  private static void online(
      Reply reply,
      Iterator<String> names,
      List<OkPayload.User> found,
      Consumer<List<OkPayload.User>> then) {
    if (!names.hasNext()) {
      then.accept(found);
      return;
    }
    users(
        reply,
        names.next(),
        1,
        users -> {
          users.stream().filter(OkPayload.User::online).forEach(found::add);
          online(reply, names, found, then);
        });
  }

  static void away(ClientLine line, Reply reply) {
    Optional<String> why = line.param(0).flatMap(MessageText::reason);
    IrcClient client = reply.client();
    client.profiles().setAway(client, why);
    reply.numeric(why.isPresent() ? Numeric.NOW_AWAY : Numeric.NO_LONGER_AWAY);
  }
}
