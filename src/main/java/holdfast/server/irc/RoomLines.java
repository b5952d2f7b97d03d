package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// What a client is told of a room that it enters: topic and members. Commands about rooms use its
/// questions, too.
final class RoomLines {
  static final int PAGE = 200;

  /// Characters of names in one line, which leaves room for the line's beginning.
  private static final int NAMES_CHARACTERS_MAX = 380;

  private RoomLines() {}

  /// The line that the client has joined.
  static void join(Reply reply, String room) {
    IrcClient client = reply.client();
    reply.line(new EventLines(client, "").join(client.nick(), client.isGuest(), room));
  }

  /// Topic and names, then `next`.
  static void topicAndNames(Reply reply, String room, ReadMarkers markers, Runnable next) {
    about(
        reply,
        room,
        info -> {
          info.map(OkPayload.RoomInfo::topic)
              .filter(topic -> !topic.isEmpty())
              .ifPresent(topic -> reply.numeric(Numeric.TOPIC, room, topic));
          Runnable names =
              reply.client().has(Capability.NO_IMPLICIT_NAMES)
                  ? next
                  : () -> names(reply, room, info.map(r -> r.isPrivate()).orElse(false), next);
          if (reply.client().has(Capability.READ_MARKER)) {
            markers.show(reply, room, names);
          } else {
            names.run();
          }
        });
  }

  /// The names of a room's members, then `next`. Strangers see those of a public room.
  static void names(Reply reply, String room, boolean isPrivate, Runnable next) {
    List<String> names = new ArrayList<>();
    members(
        reply,
        room,
        (members, more) -> {
          members.forEach(member -> names.add(name(reply.client(), member)));
          if (!more) {
            for (String line : lines(names)) {
              reply.numeric(Numeric.NAMES, isPrivate ? "@" : "=", room, line);
            }
            reply.numeric(Numeric.END_OF_NAMES, room);
            next.run();
          }
        });
  }

  private static String name(IrcClient client, OkPayload.MemberInfo member) {
    String name =
        client.has(Capability.USERHOST_IN_NAMES)
            ? client.source(member.username())
            : member.username();
    return prefix(member.role()) + name;
  }

  /// The sign of a role: `@`, `%` or none.
  static String prefix(String role) {
    return switch (role) {
      case "owner" -> "@";
      case "moderator" -> "%";
      default -> "";
    };
  }

  private static List<String> lines(List<String> names) {
    List<String> lines = new ArrayList<>();
    StringBuilder line = new StringBuilder();
    for (String name : names) {
      if (!line.isEmpty() && line.length() + name.length() >= NAMES_CHARACTERS_MAX) {
        lines.add(line.toString());
        line.setLength(0);
      }
      line.append(line.isEmpty() ? "" : " ").append(name);
    }
    if (!line.isEmpty()) {
      lines.add(line.toString());
    }
    return lines;
  }

  /// What the client may know of a room; empty if it is not there, or private and not the client's.
  static void about(Reply reply, String room, Consumer<Optional<OkPayload.RoomInfo>> then) {
    reply.ask(
        new ClientRequest.Rooms(RequestHeader.PLAIN, room, Optional.empty(), 1),
        OkPayload.Rooms.class,
        rooms -> then.accept(rooms.rooms().stream().findFirst()),
        _ -> then.accept(Optional.empty()));
  }

  /// The members of a room, in pages; the second argument says whether one more follows. A room
  /// that the client may not see has none.
  static void members(
      Reply reply, String room, BiConsumer<List<OkPayload.MemberInfo>, Boolean> page) {
    members(reply, room, Optional.empty(), page);
  }

  private static void members(
      Reply reply,
      String room,
      Optional<String> after,
      BiConsumer<List<OkPayload.MemberInfo>, Boolean> page) {
    reply.ask(
        new ClientRequest.Members(RequestHeader.PLAIN, room, after, PAGE),
        OkPayload.Members.class,
        answer -> {
          page.accept(answer.members(), answer.more());
          if (answer.more()) {
            members(reply, room, Optional.of(answer.members().getLast().username()), page);
          }
        },
        _ -> page.accept(List.of(), false));
  }
}
