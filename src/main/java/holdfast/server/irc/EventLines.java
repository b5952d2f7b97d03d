package holdfast.server.irc;

import holdfast.api.ServerEvent;
import holdfast.api.service.SharedEvent;
import java.io.ByteArrayOutputStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Writes events for all clients that see the same bytes.
///
/// @param server the host in everybody's source
/// @param nick who is told; empty where it makes no difference
public record EventLines(
    String server, String nick, Set<Capability> capabilities, MessageTimes times, Profiles profiles)
    implements SharedEvent.Format {
  /// Lines for one client.
  public EventLines(IrcClient client, String nick) {
    this(client.server(), nick, client.capabilities(), client.times(), client.profiles());
  }

  @Override
  public byte[] encode(ServerEvent event) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    lines(event).forEach(line -> all.writeBytes(line.encode(capabilities)));
    return all.toByteArray();
  }

  List<ServerLine> lines(ServerEvent event) {
    MessageLines messages = new MessageLines(server, nick, capabilities, times);
    return switch (event) {
      case ServerEvent.Message m -> messages.of(MessageLines.Shown.of(m));
      case ServerEvent.MessageEdited e -> List.of();
      case ServerEvent.MessageDeleted d -> List.of();
      case ServerEvent.Reaction r -> List.of();
      case ServerEvent.Read r -> List.of();
      case ServerEvent.Typing t -> List.of();
      case ServerEvent.Cluster c -> List.of();
      case ServerEvent.Room room -> room(room);
      case ServerEvent.Announcement a ->
          messages
              .plain(
                  new MessageLines.Shown(
                      "@" + server,
                      0,
                      server,
                      a.text(),
                      a.time(),
                      Optional.empty(),
                      false,
                      true,
                      false),
                  "NOTICE",
                  a.text())
              .stream()
              .map(line -> new ServerLine(timeTag(a.time()), server, "NOTICE", line.params()))
              .toList();
      case ServerEvent.Presence p
          when capabilities.contains(Capability.AWAY_NOTIFY) && !p.username().equals(nick) ->
          List.of(away(p));
      case ServerEvent.Presence _ -> List.of();
    };
  }

  private List<ServerLine> room(ServerEvent.Room event) {
    String who = source(event.username());
    String by = source(event.by());
    String room = event.room();
    List<ServerLine> lines =
        switch (event.change()) {
          case "created", "joined" -> List.of(join(event.username(), event.guest(), room));
          case "left" -> List.of(left(who, event));
          case "kicked" ->
              List.of(
                  new ServerLine(
                      by,
                      "KICK",
                      room,
                      event.username(),
                      event.banned() ? "banned" : event.reason().orElse(event.by())));
          case "invited" -> List.of(new ServerLine(by, "INVITE", event.username(), room));
          case "topic" -> List.of(new ServerLine(by, "TOPIC", room, event.topic().orElse("")));
          case "private" -> List.of(new ServerLine(by, "MODE", room, "+i"));
          case "public" -> List.of(new ServerLine(by, "MODE", room, "-i"));
          case "role" -> List.of(role(by, event));
          default -> List.of();
        };
    Map<String, String> tags =
        new LinkedHashMap<>(event.time().map(EventLines::timeTag).orElse(Map.of()));
    if (!event.guest()) {
      tags.put("account", event.by());
    }
    return lines.stream().map(line -> line.tagged(tags)).toList();
  }

  private ServerLine away(ServerEvent.Presence presence) {
    String source = source(presence.username());
    return Optional.of("not connected")
        .filter(_ -> !presence.online())
        .or(() -> profiles.of(presence.username()).away())
        .map(why -> new ServerLine(source, "AWAY", why))
        .orElse(new ServerLine(source, "AWAY"));
  }

  private static ServerLine left(String who, ServerEvent.Room event) {
    if (event.gone()) {
      return new ServerLine(who, "QUIT", event.reason().orElse("has left"));
    }
    return event.reason().isEmpty()
        ? new ServerLine(who, "PART", event.room())
        : new ServerLine(who, "PART", event.room(), event.reason().get());
  }

  private static Map<String, String> timeTag(long time) {
    return Map.of("time", ServerLine.time(time));
  }

  /// What the account was before is not known: what it is not any more is taken away.
  private static ServerLine role(String by, ServerEvent.Room event) {
    String name = event.username();
    return switch (event.role().orElse("")) {
      case "owner" -> new ServerLine(by, "MODE", event.room(), "+o", name);
      case "moderator" -> new ServerLine(by, "MODE", event.room(), "-o+h", name, name);
      default -> new ServerLine(by, "MODE", event.room(), "-oh", name, name);
    };
  }

  /// The line that `name` has joined a room.
  public ServerLine join(String name, boolean isGuest, String room) {
    return new ServerLine(
        isGuest ? Map.of() : Map.of("account", name),
        source(name),
        "JOIN",
        capabilities.contains(Capability.EXTENDED_JOIN)
            ? List.of(room, isGuest ? "*" : name, profiles.of(name).realName())
            : List.of(room));
  }

  private String source(String name) {
    return name + "!" + name + "@" + server;
  }
}
