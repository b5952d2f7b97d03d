package holdfast.gateway.irc;

import holdfast.api.EventCursor;
import holdfast.api.OkPayload.HistoryMessage;
import holdfast.api.ServerEvent;
import holdfast.api.service.SharedEvent;
import holdfast.gateway.irc.Reply.RejectedException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/// Decides which events an IRC client sees, and formats them as lines. A client that reconnects
/// gets the messages, edits, deletions and invitations that it missed, and a PART for each room
/// that it is no longer in. Other missed events are skipped, because the client is sent the current
/// state of its rooms at sign-in.
final class EventStream {
  /// The notice about a deleted message gives the message's age in minutes if the age is less than
  /// this many minutes, and in hours otherwise.
  private static final int MINUTES_MAX = 120;

  /// The changes of the user's own membership that are replayed.
  private static final Set<String> REPLAYED_CHANGES = Set.of("invited", "left", "kicked");

  private static final byte[] NOTHING = {};

  private final IrcClient client;
  private final DeviceCursor deviceCursor;
  private final PrimaryWatch primaryWatch;

  /// The rooms whose members are about to be sent.
  private final Set<String> namesDue = ConcurrentHashMap.newKeySet();

  /// Whether events are delivered. False while the client is still receiving its list of rooms.
  private volatile boolean isOpen;

  /// Identifies the last QUIT that was sent: the user, and the log entry that caused it.
  private volatile String lastQuit = "";

  /// The cursor of the last event that happened before the client received its list of rooms.
  /// Events up to this cursor are the events that the client missed while it was offline.
  private volatile String missedUntil = "";

  /// A long message followed by its personal lines. It is a format, so that the connections of an
  /// account share one copy. `shared` is compared by identity.
  private record WithPersonalLines(byte[] shared, EventLines own) implements SharedEvent.Format {
    @Override
    public byte[] encode(ServerEvent event) {
      return join(shared, ServerLine.encode(own.personalLines((ServerEvent.Message) event)));
    }
  }

  EventStream(IrcClient client) {
    this.client = client;
    this.deviceCursor = new DeviceCursor(client);
    this.primaryWatch = new PrimaryWatch(client);
  }

  DeviceCursor deviceCursor() {
    return deviceCursor;
  }

  /// Starts delivering events.
  ///
  /// @param until the cursor of the last event that happened before the client was sent its list of
  ///   rooms
  void open(String until) {
    missedUntil = until;
    isOpen = true;
    // CLUSTER events report only changes, and the server may already lack a primary.
    primaryWatch.checkSoon();
  }

  /// Returns the encoded lines of an event. Called on the replica thread, or while the client
  /// catches up.
  byte[] event(SharedEvent event) {
    if (!isOpen) {
      return NOTHING;
    }
    return switch (event.event()) {
      case ServerEvent.Message message -> message(event, message);
      case ServerEvent.Room room ->
          isMissed(room.cursor()) ? missedRoom(event, room) : room(event, room);
      case ServerEvent.Renamed(var old, var name, _) when old.equals(name) -> NOTHING;
      case ServerEvent.Renamed renamed -> {
        client.shared().recent().onRenamed(renamed);
        client.markers().onRenamed(renamed.oldName(), renamed.name());
        yield renamed.name().startsWith("@") ? nick(renamed) : roomRenamed(renamed);
      }
      case ServerEvent.Presence presence -> presence(event, presence);
      case ServerEvent.Announcement announcement -> {
        client.sendUnsolicited(
            announcement.text().length(),
            reply -> EventLines.of(client).lines(announcement).forEach(reply::line));
        yield NOTHING;
      }
      case ServerEvent.MessageEdited edited ->
          withPing(
              edited.cursor(), isMissed(edited.cursor()) ? missedEdit(edited) : edited(edited));
      case ServerEvent.MessageDeleted deleted ->
          withPing(
              deleted.cursor(),
              isMissed(deleted.cursor())
                  ? missedDeletion(deleted)
                  : show(deleted.cursor(), deleted(deleted)));
      case ServerEvent.Reaction reaction ->
          isMissed(reaction.cursor()) ? NOTHING : show(reaction.cursor(), reaction(reaction));
      case ServerEvent.Read read -> read(read);
      case ServerEvent.Typing typing ->
          client.has(Capability.MESSAGE_TAGS)
              ? tagmsg(typing.conversation(), typing.username()).with("+typing", "active").encode()
              : NOTHING;
      case ServerEvent.Profile(String username, Optional<String> name, _) ->
          client.has(Capability.SETNAME)
              ? new ServerLine(client.shared().source(username), "SETNAME", name.orElse(username))
                  .encode()
              : NOTHING;
      case ServerEvent.Cluster _ -> {
        primaryWatch.checkSoon();
        yield NOTHING;
      }
      case ServerEvent.CaughtUp _ -> {
        client.replay().end();
        yield NOTHING;
      }
      case ServerEvent.Expired _,
          ServerEvent.FilesRemoved _,
          ServerEvent.Seen _,
          ServerEvent.Preference _ ->
          NOTHING;
    };
  }

  private boolean isMissed(String cursor) {
    return !missedUntil.isEmpty() && !EventCursor.isAfter(cursor, missedUntil);
  }

  /// Reports a renamed account. A client learns its own nick at sign-in, so that is not replayed.
  private byte[] nick(ServerEvent.Renamed event) {
    String old = event.oldName().substring(1);
    String name = event.name().substring(1);
    List<String> watched = Stream.of(old, name).filter(client.monitored()::contains).toList();
    if (!watched.isEmpty()) {
      client.sendUnsolicited(0, reply -> new UserCommands(reply).status(watched));
    }
    if (name.equals(client.nick())) {
      return NOTHING;
    }
    if (old.equals(client.nick())) {
      client.onRenamed(name);
    }
    return new ServerLine(client.shared().source(old), "NICK", name).encode();
  }

  /// Moves the client to a renamed room with PART and JOIN, which every client understands. If it
  /// has missed the event, it has joined the new name at sign-in.
  private byte[] roomRenamed(ServerEvent.Renamed event) {
    String name = event.name();
    String old = event.oldName();
    byte[] lines = new ServerLine(client.source(), "PART", old, "renamed to " + name).encode();
    if (client.rooms().remove(old) && client.rooms().add(name)) {
      lines =
          join(lines, EventLines.of(client).join(client.nick(), client.isGuest(), name).encode());
      client.sendUnsolicited(
          0,
          reply -> {
            reply.awaitEvents(() -> {});
            new RoomCommands(reply).topicAndNames(name);
          });
    }
    return withPing(event.cursor(), lines);
  }

  private byte[] presence(SharedEvent event, ServerEvent.Presence presence) {
    String name = presence.username();
    if (!client.monitored().contains(name)) {
      return client.has(Capability.AWAY_NOTIFY)
          ? event.encode(EventLines.of(client).forAllClients())
          : NOTHING;
    }
    Numeric numeric = presence.online() ? Numeric.MONITOR_ONLINE : Numeric.MONITOR_OFFLINE;
    String shown = presence.online() ? client.shared().source(name) : name;
    return new ServerLine(client.server(), numeric.code(), client.nick(), shown).encode();
  }

  private byte[] message(SharedEvent event, ServerEvent.Message message) {
    if (isShownAlready(message)) {
      return NOTHING;
    }
    boolean isMissed = isMissed(message.cursor());
    if (isMissed) {
      client.replay().onMessage(message.conversation(), message.seq());
    }
    // A client with CHATHISTORY requests the messages that it has missed.
    if (message.deleted() || (isMissed && client.has(Capability.CHATHISTORY))) {
      return withPing(message.cursor(), NOTHING);
    }
    EventLines format = EventLines.of(client);
    byte[] lines = show(event, message.cursor(), format.sharedFor(message));
    Optional<EventLines> personal = format.personalFor(message);
    if (personal.isPresent()) {
      lines = event.encode(new WithPersonalLines(lines, personal.get()));
    }
    return withPing(message.cursor(), lines);
  }

  /// Appends the PING with which the client confirms the event at `cursor`, if one is due. A
  /// confirmed event is not replayed.
  private byte[] withPing(String cursor, byte[] lines) {
    if (client.replay().postpone(reply -> deviceCursor.onWritten(cursor).ifPresent(reply::line))) {
      return lines;
    }
    Optional<ServerLine> ping = deviceCursor.onWritten(cursor);
    Optional<Reply> currentReply = client.replyFor(cursor);
    if (ping.isPresent() && currentReply.isPresent()) {
      currentReply.get().after(ping.get());
      return lines;
    }
    return ping.isEmpty() ? lines : join(lines, ping.get().encode());
  }

  /// Returns the encoded lines of an event. If the event belongs to a labeled reply, adds the lines
  /// to that reply instead and returns no bytes.
  private byte[] show(SharedEvent event, String cursor, EventLines format) {
    Optional<Reply> currentReply = client.replyFor(cursor);
    boolean isToSelf =
        event.event() instanceof ServerEvent.Message message
            && message.conversation().equals("@" + client.nick())
            && message.requestId().map(client::isOwn).orElse(false)
            && client.has(Capability.ECHO_MESSAGE);
    if (currentReply.isPresent()) {
      List<ServerLine> lines = format.lines(event.event());
      lines.forEach(currentReply.get()::line);
      if (isToSelf) {
        lines.forEach(currentReply.get()::after);
      }
      return NOTHING;
    }
    byte[] lines = event.encode(format);
    return isToSelf ? join(lines, lines) : lines;
  }

  /// Returns the encoded lines, or adds them to the labeled reply that they belong to.
  private byte[] show(String cursor, List<ServerLine> lines) {
    Optional<Reply> currentReply = client.replyFor(cursor);
    currentReply.ifPresent(reply -> lines.forEach(reply::line));
    return currentReply.isPresent() ? NOTHING : ServerLine.encode(lines);
  }

  /// Returns whether the client has already displayed this message. A client without `echo-message`
  /// displays its own messages as they are typed, so they are not sent back to it. The exception is
  /// a message that the user addresses to their own nick.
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

  /// Returns whether the client was already sent the QUIT line for this event. A user who is gone
  /// causes one event per room, but an IRC client expects only one QUIT.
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
    Optional<String> away = Optional.empty();
    switch (room.change()) {
      case "created", "joined" -> {
        if (isOwn) {
          client.leftRooms().remove(room.room());
          if (!client.rooms().add(room.room())) {
            return NOTHING;
          }
          // The user joined the room from another of their clients. Send this client the room's
          // topic and member names after the JOIN line.
          sendTopicAndNames(room.room());
        } else if (client.has(Capability.AWAY_NOTIFY)) {
          away = client.shared().profiles().of(room.username()).away();
        }
      }
      // The members got no JOIN for these accounts.
      case "added" -> sendTopicAndNames(room.room());
      case "left", "kicked" -> {
        if (isOwn) {
          client.rooms().remove(room.room());
          client.leftRooms().onLeft(room.room());
          client.chargeState();
        }
      }
      case "invited" -> {
        if (isOwn) {
          client.leftRooms().remove(room.room());
        } else if (!client.has(Capability.INVITE_NOTIFY)) {
          return NOTHING;
        }
      }
      default -> {}
    }
    byte[] lines = show(event, room.cursor(), EventLines.of(client).forAllClients());
    if (isOwn && REPLAYED_CHANGES.contains(room.change())) {
      return withPing(room.cursor(), lines);
    }
    String source = client.shared().source(room.username());
    return away.map(why -> join(lines, new ServerLine(source, "AWAY", why).encode())).orElse(lines);
  }

  /// Sends a room's topic and members in the background, unless that is queued already.
  private void sendTopicAndNames(String room) {
    if (namesDue.add(room)) {
      client.sendUnsolicited(
          0,
          reply -> {
            namesDue.remove(room);
            reply.awaitEvents(() -> {});
            new RoomCommands(reply).topicAndNames(room);
          });
    }
  }

  /// Reports a missed invitation that is still open, or the end of a membership. A removal is sent
  /// as PART, too, because some clients answer KICK with JOIN.
  private byte[] missedRoom(SharedEvent event, ServerEvent.Room room) {
    String name = room.room();
    if (!room.username().equals(client.nick()) || !REPLAYED_CHANGES.contains(room.change())) {
      return NOTHING;
    }
    byte[] lines = NOTHING;
    if (room.change().equals("invited")) {
      if (client.replay().takeInvitation(name)) {
        lines = event.encode(EventLines.of(client).forAllClients());
      }
    } else if (!client.rooms().contains(name) && client.leftRooms().add(name)) {
      String how = room.change().equals("left") ? "left" : "removed by " + room.by();
      String why = room.deleted() ? "the room was deleted" : how;
      lines = new ServerLine(client.source(), "PART", name, why + " while disconnected").encode();
      client.chargeState();
    } else if (room.deleted() && client.rooms().contains(name)) {
      String text =
          name + " was deleted while you were disconnected. This is another room with that name";
      lines = new ServerLine(client.server(), "NOTICE", name, text).encode();
    }
    return withPing(room.cursor(), lines);
  }

  private static byte[] join(byte[] first, byte[] second) {
    return ByteBuffer.allocate(first.length + second.length).put(first).put(second).array();
  }

  /// Handles a read marker that has advanced, possibly on another device.
  private byte[] read(ServerEvent.Read read) {
    String conversation = read.conversation();
    boolean isNewer =
        read.username().equals(client.nick()) && client.markers().learn(conversation, read.seq());
    if (isNewer) {
      client.chargeState();
    }
    if (isNewer && client.has(Capability.READ_MARKER)) {
      client.sendUnsolicited(0, reply -> client.markers().show(reply, conversation));
    }
    return NOTHING;
  }

  // ---- changes to earlier messages

  private byte[] edited(ServerEvent.MessageEdited event) {
    String conversation = event.conversation();
    lookUp(
        event.cursor(),
        conversation,
        event.seq(),
        event.text().length(),
        message -> edit(conversation, message, event.text(), event.edited()));
    return NOTHING;
  }

  /// Returns an edit as a NOTICE that refers to the message, because IRC has no edits.
  private List<ServerLine> edit(
      String conversation, MessageId.Shown message, String text, long time) {
    Map<String, String> tags =
        Map.of("time", ServerLine.time(time), "+draft/reply", message.id().toString());
    return EventLines.of(client)
        .plain(conversation, message.sender(), "NOTICE", "(edited) " + text)
        .stream()
        .map(line -> line.tagged(tags))
        .toList();
  }

  /// Queues the report of a missed edit. It reads the text again, so that the queue holds none.
  private byte[] missedEdit(ServerEvent.MessageEdited event) {
    String conversation = event.conversation();
    long seq = event.seq();
    Consumer<Reply> report =
        reply ->
            readMessage(reply, conversation, seq)
                .filter(message -> !message.deleted() && message.edited().isPresent())
                .map(message ->
                    edit(
                        conversation,
                        shown(conversation, message),
                        message.text(),
                        message.edited().get()))
                .ifPresent(lines -> lines.forEach(reply::line));
    if (client.replay().isKnown(conversation, seq)) {
      client.replay().addChange(conversation, seq, report);
    }
    return NOTHING;
  }

  /// Queues the report of a missed deletion, for the messages that the device has.
  private byte[] missedDeletion(ServerEvent.MessageDeleted event) {
    String conversation = event.conversation();
    List<Long> seqs =
        event.seqs().stream().filter(seq -> client.replay().isKnown(conversation, seq)).toList();
    if (!seqs.isEmpty()) {
      var known =
          new ServerEvent.MessageDeleted(
              conversation, seqs, event.by(), event.reason(), event.hidden(), event.cursor());
      client
          .replay()
          .addChange(conversation, seqs.getLast(), reply -> deleted(known).forEach(reply::line));
    }
    return NOTHING;
  }

  /// Returns the lines that report a deletion. Some lines can only be built after the deleted
  /// message has been looked up. Those lines are not returned, but are sent later by a background
  /// task.
  private List<ServerLine> deleted(ServerEvent.MessageDeleted event) {
    String source = client.shared().source(event.by());
    String target = EventLines.of(client).target(event.conversation(), event.by());
    if (!client.has(Capability.MESSAGE_REDACTION)) {
      lookUp(
          event.cursor(),
          event.conversation(),
          event.seqs().getLast(),
          reasonLength(event),
          last -> List.of(new ServerLine(source, "NOTICE", target, deletion(event, last))));
      return List.of();
    }
    Function<String, ServerLine> redact =
        id ->
            event.reason().isEmpty()
                ? new ServerLine(source, "REDACT", target, id)
                : new ServerLine(source, "REDACT", target, id, event.reason().get());
    LongFunction<List<ServerLine>> lines =
        seq -> withId(event.cursor(), event.conversation(), seq, reasonLength(event), redact);
    if (event.seqs().size() == 1) {
      return lines.apply(event.seqs().getFirst());
    }
    // Dozens of lines for each client would take the replica thread too long.
    client.sendUnsolicited(
        reasonLength(event),
        reply -> event.seqs().forEach(seq -> lines.apply(seq).forEach(reply::line)));
    return List.of();
  }

  private static int reasonLength(ServerEvent.MessageDeleted event) {
    return event.reason().map(String::length).orElse(0);
  }

  /// Returns the text of the notice that reports a deletion to a client without
  /// `draft/message-redaction`. Such a client keeps displaying the deleted message.
  private String deletion(ServerEvent.MessageDeleted event, MessageId.Shown last) {
    int count = event.seqs().size();
    String whose = last.sender().equals(event.by()) ? "my" : last.sender() + "'s";
    long minutes = Duration.ofMillis(client.session().clusterTime() - last.id().time()).toMinutes();
    return "(deleted) %s from %s ago%s"
        .formatted(
            count == 1 ? whose + " message" : count + " messages, the last",
            minutes < MINUTES_MAX ? minutes + " min" : minutes / 60 + " h",
            event.reason().map(": "::concat).orElse(""));
  }

  /// Returns the line that reports a reaction. The list is empty if the line is sent later in the
  /// background (see `withId`), or if the client gets no line. For example, a client without
  /// `echo-message` gets no line for its own reaction, which it has already displayed.
  private List<ServerLine> reaction(ServerEvent.Reaction event) {
    boolean isOwn = event.username().equals(client.nick());
    if (!client.has(Capability.MESSAGE_TAGS) || (isOwn && !client.has(Capability.ECHO_MESSAGE))) {
      return List.of();
    }
    ServerLine line = tagmsg(event.conversation(), event.username());
    String kind = event.removed() ? "+draft/unreact" : "+draft/react";
    return withId(
        event.cursor(),
        event.conversation(),
        event.seq(),
        event.emoji().length(),
        id ->
            line.tagged(
                Map.of("account", event.username(), "+draft/reply", id, kind, event.emoji())));
  }

  private ServerLine tagmsg(String conversation, String sender) {
    String target = EventLines.of(client).target(conversation, sender);
    return new ServerLine(client.shared().source(sender), "TAGMSG", target);
  }

  /// Builds a line that refers to a message by its msgid. Events identify a message only by its
  /// `seq`. If the msgid is in the cache of recent messages, returns the line. Otherwise returns an
  /// empty list, looks up the message in the background, and sends the line then.
  private List<ServerLine> withId(
      String cursor,
      String conversation,
      long seq,
      int textLength,
      Function<String, ServerLine> line) {
    Optional<MessageId.Shown> known =
        client.shared().recent().find(conversation, client.nick(), seq);
    if (known.isEmpty()) {
      lookUp(
          cursor,
          conversation,
          seq,
          textLength,
          message -> List.of(line.apply(message.id().toString())));
    }
    return known.map(shown -> List.of(line.apply(shown.id().toString()))).orElse(List.of());
  }

  /// Looks up a message in the background, passes it to the function `lines`, and sends the result
  /// to the client. The function is called even if the message is marked as deleted.
  ///
  /// @param cursor the cursor of the event that refers to the message
  /// @param textLength the number of characters that `lines` holds
  private void lookUp(
      String cursor,
      String conversation,
      long seq,
      int textLength,
      Function<MessageId.Shown, List<ServerLine>> lines) {
    client.sendUnsolicited(
        textLength,
        reply ->
            client
                .shared()
                .recent()
                .find(cursor, client.nick(), seq)
                .or(() -> read(reply, cursor, conversation, seq))
                .ifPresent(message -> lines.apply(message).forEach(reply::line)));
  }

  /// Reads a message, and caches it for the other receivers of the event at `cursor`. The room's
  /// name would not be a safe key, because it may have belonged to another room.
  private Optional<MessageId.Shown> read(
      Reply reply, String cursor, String conversation, long seq) {
    Optional<MessageId.Shown> found =
        readMessage(reply, conversation, seq).map(message -> shown(conversation, message));
    found.ifPresent(message ->
        client.shared().recent().add(cursor, client.nick(), message.id(), message.sender()));
    return found;
  }

  private static Optional<HistoryMessage> readMessage(Reply reply, String conversation, long seq) {
    try {
      return new History(reply, conversation).atOrBefore(seq).filter(one -> one.seq() == seq);
    } catch (RejectedException _) {
      return Optional.empty(); // The client has left the room meanwhile.
    }
  }

  private MessageId.Shown shown(String conversation, HistoryMessage message) {
    MessageId id =
        client.shared().recent().idOf(conversation, client.nick(), message.seq(), message.time());
    return new MessageId.Shown(id, message.sender());
  }
}
