package holdfast.server.irc;

import holdfast.api.EventCursor;
import holdfast.api.ServerEvent;
import holdfast.api.service.SharedEvent;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Decides which events an IRC client sees, and shows them as lines. What the client missed comes
/// as messages only: rooms are shown as they are now.
public final class EventStream {
  private static final byte[] NOTHING = {};

  private final IrcClient client;
  private final DevicePlace place;
  private final ReadMarkers markers;
  private final MessageNotes notes;
  private final Consumer<String> entered;

  /// Events are shown. Before that, the client is still being told of its rooms.
  private volatile boolean isOpen;

  /// The last user who was shown as gone, and by which command.
  private volatile String lastQuit = "";

  /// Events up to this cursor happened before the client was told of its rooms.
  private volatile String missedUntil = "";

  /// @param entered is called with the name of a room that the account has entered elsewhere, after
  ///   the line that says so
  public EventStream(IrcClient client, Consumer<String> entered) {
    this.client = client;
    this.place = new DevicePlace(client);
    this.markers = new ReadMarkers(client);
    this.notes = new MessageNotes(client);
    this.entered = entered;
  }

  public DevicePlace place() {
    return place;
  }

  public ReadMarkers markers() {
    return markers;
  }

  /// From now on events are shown.
  ///
  /// @param until the last one that is older than what the client was told of its rooms
  public void open(String until) {
    missedUntil = until;
    isOpen = true;
  }

  /// The lines that show an event. Called on the replica thread, or while the client catches up.
  public byte[] event(SharedEvent event) {
    if (!isOpen) {
      return NOTHING;
    }
    return switch (event.event()) {
      case ServerEvent.Message message -> message(event, message);
      case ServerEvent.Room room -> isMissed(room.cursor()) ? NOTHING : room(event, room);
      case ServerEvent.Presence presence -> presence(event, presence);
      case ServerEvent.Announcement _ -> event.in(format(client.nick()));
      case ServerEvent.MessageEdited edited -> {
        if (!isMissed(edited.cursor())) {
          notes.edited(edited);
        }
        yield NOTHING;
      }
      case ServerEvent.Read read -> {
        markers.event(read);
        yield NOTHING;
      }
      case ServerEvent.MessageDeleted deleted ->
          isMissed(deleted.cursor()) ? NOTHING : show(deleted.cursor(), notes.deleted(deleted));
      case ServerEvent.Reaction reaction ->
          isMissed(reaction.cursor()) ? NOTHING : show(reaction.cursor(), notes.reaction(reaction));
      case ServerEvent.Typing typing ->
          client.has(Capability.MESSAGE_TAGS)
              ? notes.typing(typing).encode(client.capabilities())
              : NOTHING;
      case ServerEvent.Cluster _ -> NOTHING;
    };
  }

  private byte[] presence(SharedEvent event, ServerEvent.Presence presence) {
    byte[] away = event.in(format(""));
    String name = presence.username();
    if (!client.monitored().contains(name)) {
      return away;
    }
    Numeric numeric = presence.online() ? Numeric.MONITOR_ONLINE : Numeric.MONITOR_OFFLINE;
    String shown = presence.online() ? client.source(name) : name;
    return new ServerLine(client.server(), numeric.code(), client.nick(), shown)
        .encode(client.capabilities());
  }

  private boolean isMissed(String cursor) {
    return !missedUntil.isEmpty() && !EventCursor.isAfter(cursor, missedUntil);
  }

  private EventLines format(String nick) {
    return new EventLines(client, nick);
  }

  private byte[] message(SharedEvent event, ServerEvent.Message message) {
    if (message.deleted() || isShownAlready(message)) {
      return NOTHING;
    }
    boolean isRoom = message.conversation().startsWith("#");
    byte[] lines = show(event, message.cursor(), format(isRoom ? "" : client.nick()));
    if (client.has(Capability.CHATHISTORY)) {
      // It keeps its place itself.
      return lines;
    }
    Optional<ServerLine> ping = place.onShown(message.cursor());
    Optional<Reply> asker = client.askerOf(message.cursor());
    if (ping.isPresent() && asker.isPresent()) {
      asker.get().after(ping.get());
      return lines;
    }
    return ping.isEmpty() ? lines : join(lines, ping.get().encode(client.capabilities()));
  }

  /// The lines of an event, or nothing if they belong to an answer.
  private byte[] show(SharedEvent event, String cursor, EventLines format) {
    Optional<Reply> asker = client.askerOf(cursor);
    boolean isToSelf =
        event.event() instanceof ServerEvent.Message message
            && message.conversation().equals("@" + client.nick())
            && message.requestId().map(client::isOwn).orElse(false)
            && client.has(Capability.ECHO_MESSAGE);
    if (asker.isPresent()) {
      List<ServerLine> lines = format.lines(event.event());
      lines.forEach(asker.get()::line);
      if (isToSelf) {
        lines.forEach(asker.get()::after);
      }
      return NOTHING;
    }
    byte[] lines = event.in(format);
    return isToSelf ? join(lines, lines) : lines;
  }

  /// Shows the lines, or adds them to the answer that they belong to.
  private byte[] show(String cursor, List<ServerLine> lines) {
    Optional<Reply> asker = client.askerOf(cursor);
    if (asker.isPresent()) {
      lines.forEach(asker.get()::line);
      return NOTHING;
    }
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    lines.forEach(line -> all.writeBytes(line.encode(client.capabilities())));
    return all.toByteArray();
  }

  /// A client without echo-message shows its own messages when they are typed. Those to oneself
  /// arrive all the same.
  private boolean isShownAlready(ServerEvent.Message message) {
    if (client.has(Capability.ECHO_MESSAGE) || message.requestId().isEmpty()) {
      return false;
    }
    String request = message.requestId().get();
    boolean isToSelf = message.conversation().equals("@" + client.nick());
    return isMissed(message.cursor())
        ? client.isOfDevice(request)
        : client.isOwn(request) && !isToSelf;
  }

  /// Whether the client was told already that this user is gone: IRC says it once, not for each
  /// room.
  private boolean isQuitShown(ServerEvent.Room room) {
    if (!room.gone()) {
      return false;
    }
    String quit =
        room.username() + " " + room.cursor().substring(0, room.cursor().lastIndexOf('.'));
    boolean isShown = quit.equals(lastQuit);
    lastQuit = quit;
    return isShown;
  }

  private byte[] room(SharedEvent event, ServerEvent.Room room) {
    if (isQuitShown(room)) {
      return NOTHING;
    }
    boolean isOwn = room.username().equals(client.nick());
    switch (room.change()) {
      case "created", "joined" -> {
        if (isOwn) {
          if (!client.rooms().add(room.room())) {
            return NOTHING;
          }
          entered.accept(room.room());
        } else if (client.has(Capability.AWAY_NOTIFY)) {
          Optional<ServerLine> away = client.profiles().away(client, room.username());
          if (away.isPresent()) {
            return join(
                show(event, room.cursor(), format("")), away.get().encode(client.capabilities()));
          }
        }
      }
      case "left", "kicked" -> {
        if (isOwn) {
          client.rooms().remove(room.room());
        }
      }
      case "invited" -> {
        if (!isOwn && !client.has(Capability.INVITE_NOTIFY)) {
          return NOTHING;
        }
      }
      default -> {}
    }
    return show(event, room.cursor(), format(""));
  }

  private static byte[] join(byte[] first, byte[] second) {
    ByteArrayOutputStream both = new ByteArrayOutputStream(first.length + second.length);
    both.writeBytes(first);
    both.writeBytes(second);
    return both.toByteArray();
  }
}
