package holdfast.gateway.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import holdfast.api.service.ChatSession;
import holdfast.api.service.SharedEvent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The format in which events and messages are sent to an IRC client. Clients whose `EventLines`
/// are equal share the same bytes, so an event is encoded only once for all of them. Those bytes
/// have all tags: `ServerLine.write` removes some, on each connection's own thread.
///
/// @param nick the receiver's nick, or an empty string if the lines do not depend on it
/// @param isMultiline whether a text of several lines is sent as a batch
/// @param showsReplies whether the client can show the message that another replies to
/// @param hasExtendedJoin whether JOIN has an account and a real name
/// @param session the session that signs file links, or empty if the lines contain no links
record EventLines(
    IrcConnection.Shared shared,
    String nick,
    boolean isMultiline,
    boolean showsReplies,
    boolean hasExtendedJoin,
    Optional<ChatSession> session)
    implements SharedEvent.Format {
  /// Maximum length of a message that is formatted separately for different receivers. A longer
  /// message is shared by all receivers, and its receiver-specific parts are sent after it as
  /// separate lines.
  private static final int PERSONAL_CHARS_MAX = 400;

  private static final int PERSONAL_LINES_MAX = 4;

  /// Returns the format that is specific to `client`.
  static EventLines of(IrcClient client) {
    return new EventLines(
        client.shared(),
        client.nick(),
        client.has(Capability.MULTILINE) && client.has(Capability.BATCH),
        client.has(Capability.CHATHISTORY),
        client.has(Capability.EXTENDED_JOIN),
        Optional.of(client.session()));
  }

  /// Returns the format of events other than messages, which does not depend on the receiver.
  EventLines forAllClients() {
    return new EventLines(shared, "", false, false, hasExtendedJoin, Optional.empty());
  }

  /// Returns the format in which to encode `message` for this client. All receivers of a long
  /// message in a room share at most four formats; see `personalFor`. A direct message, or a short
  /// one that notifies the receiver, also depends on the nick. A short message with files depends
  /// on the session, which signs their links.
  EventLines sharedFor(ServerEvent.Message message) {
    boolean isShort = !isLong(message);
    boolean hasNick = !message.conversation().startsWith("#") || (isShort && message.isFor(nick));
    return new EventLines(
        shared,
        hasNick ? nick : "",
        isMultiline,
        showsReplies && message.replyTo().isPresent(),
        false,
        session.filter(_ -> isShort && !message.files().isEmpty()));
  }

  /// Returns the format of this receiver's `personalLines`, or empty if it gets none.
  Optional<EventLines> personalFor(ServerEvent.Message message) {
    Optional<ChatSession> signer = session.filter(_ -> !message.files().isEmpty());
    return (signer.isPresent() || message.isFor(nick)) && isLong(message)
        ? Optional.of(new EventLines(shared, nick, false, false, false, signer))
        : Optional.empty();
  }

  private static boolean isLong(ServerEvent.Message message) {
    String text = message.text();
    return text.length() > PERSONAL_CHARS_MAX
        || (text.indexOf('\n') >= 0 && text.lines().skip(PERSONAL_LINES_MAX).findAny().isPresent());
  }

  /// Returns the extra lines that this receiver gets after a long message, which it shares with
  /// other receivers. The lines contain the file links and, if the message should alert the
  /// receiver, the receiver's nick.
  List<ServerLine> personalLines(ServerEvent.Message message) {
    List<String> texts = links(message.files());
    if (message.isFor(nick)) {
      texts.add("(@" + nick + ")");
    }
    String command = message.notice() ? "NOTICE" : "PRIVMSG";
    return texts.stream()
        .flatMap(text -> plain(message.conversation(), message.sender(), command, text).stream())
        .map(line -> line.tagged(timeTag(message.time())))
        .toList();
  }

  @Override
  public byte[] encode(ServerEvent event) {
    return ServerLine.encode(lines(event));
  }

  /// Returns the lines of an event. Returns an empty list for event types that `EventStream`
  /// formats separately for each client.
  List<ServerLine> lines(ServerEvent event) {
    String server = shared.name();
    return switch (event) {
      case ServerEvent.Message m ->
          message(
              new Message(
                  m.conversation(),
                  m.seq(),
                  m.sender(),
                  isLong(m) ? m.text() : withFiles(m.text(), m.files()),
                  m.time(),
                  m.replyTo(),
                  m.guest(),
                  m.notice(),
                  !nick.isEmpty() && m.isFor(nick) && !isLong(m)));
      case ServerEvent.Room room -> room(room);
      case ServerEvent.Announcement a ->
          plain("@" + server, server, "NOTICE", a.text()).stream()
              .map(line -> new ServerLine(timeTag(a.time()), server, "NOTICE", line.params()))
              .toList();
      case ServerEvent.Presence p -> List.of(away(p));
      case ServerEvent _ -> List.of();
    };
  }

  // ---- rooms and presence

  private List<ServerLine> room(ServerEvent.Room event) {
    String who = shared.source(event.username());
    String by = shared.source(event.by());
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
                      event.banned() ? "banned" : reason(event).orElse(event.by())));
          case "invited" -> List.of(new ServerLine(by, "INVITE", event.username(), room));
          case "topic" -> List.of(new ServerLine(by, "TOPIC", room, event.topic().orElse("")));
          case "private" -> List.of(new ServerLine(by, "MODE", room, "+i"));
          case "public" -> List.of(new ServerLine(by, "MODE", room, "-i"));
          case "role" -> List.of(role(by, event));
          case "added" ->
              List.of(
                  new ServerLine(
                      shared.name(),
                      "NOTICE",
                      room,
                      event.added()
                          + " people were added"
                          + (event.external() ? ", including external ones" : "")));
          case "all_reserved" ->
              List.of(
                  new ServerLine(
                      shared.name(), "NOTICE", room, "@all is now reserved for moderators"));
          case "all_allowed" ->
              List.of(
                  new ServerLine(shared.name(), "NOTICE", room, "All members can now use @all"));
          case "held" ->
              List.of(
                  new ServerLine(
                      shared.name(),
                      "NOTICE",
                      room,
                      "This room is on hold: nothing in it can be deleted or edited"));
          case "hold_lifted" ->
              List.of(
                  new ServerLine(shared.name(), "NOTICE", room, "This room is no longer on hold"));
          default -> List.of();
        };
    Map<String, String> tags =
        new LinkedHashMap<>(event.time().map(EventLines::timeTag).orElse(Map.of()));
    if (!event.guest() && !event.by().isEmpty() && !event.change().equals("added")) {
      // A JOIN comes from the new member, even if another has added them.
      tags.put("account", event.added() > 0 ? event.username() : event.by());
    }
    Stream<ServerLine> notice =
        event.external() && event.change().equals("joined")
            ? Stream.of(
                new ServerLine(shared.name(), "NOTICE", room, event.username() + " is external"))
            : Stream.empty();
    return Stream.concat(lines.stream().map(line -> line.tagged(tags)), notice).toList();
  }

  private ServerLine away(ServerEvent.Presence presence) {
    String source = shared.source(presence.username());
    return Optional.of("not connected")
        .filter(_ -> !presence.online())
        .or(() -> shared.profiles().of(presence.username()).away())
        .map(why -> new ServerLine(source, "AWAY", why))
        .orElse(new ServerLine(source, "AWAY"));
  }

  private static ServerLine left(String who, ServerEvent.Room event) {
    if (event.gone()) {
      return new ServerLine(who, "QUIT", event.reason().orElse("has left"));
    }
    return reason(event).isEmpty()
        ? new ServerLine(who, "PART", event.room())
        : new ServerLine(who, "PART", event.room(), reason(event).get());
  }

  private static Optional<String> reason(ServerEvent.Room event) {
    return event.deleted() ? Optional.of("the room was deleted") : event.reason();
  }

  private static Map<String, String> timeTag(long time) {
    return Map.of("time", ServerLine.time(time));
  }

  /// Returns the MODE line for a role change. The event does not include the previous role, so the
  /// line also removes the modes of all roles above the new role.
  private static ServerLine role(String by, ServerEvent.Room event) {
    String name = event.username();
    return switch (event.role().orElse("")) {
      case "owner" -> new ServerLine(by, "MODE", event.room(), "+o", name);
      case "moderator" -> new ServerLine(by, "MODE", event.room(), "-o+h", name, name);
      default -> new ServerLine(by, "MODE", event.room(), "-oh", name, name);
    };
  }

  /// Returns the JOIN line for `name`.
  ServerLine join(String name, boolean isGuest, String room) {
    return new ServerLine(
        isGuest ? Map.of() : Map.of("account", name),
        shared.source(name),
        "JOIN",
        hasExtendedJoin
            ? List.of(room, isGuest ? "*" : name, shared.profiles().of(name).realName())
            : List.of(room));
  }

  // ---- messages

  /// A message from an event or from history.
  ///
  /// @param conversation `#room` or `@account`, from the receiver's point of view
  /// @param notifies whether the message should alert the receiver
  private record Message(
      String conversation,
      long seq,
      String sender,
      String text,
      long time,
      Optional<Long> replyTo,
      boolean guest,
      boolean notice,
      boolean notifies) {}

  /// Returns the lines of a message from history.
  List<ServerLine> message(String conversation, OkPayload.HistoryMessage m) {
    return message(
        new Message(
            conversation,
            m.seq(),
            m.sender(),
            withFiles(m.text(), m.files()),
            m.time(),
            m.replyTo(),
            m.guest(),
            m.notice(),
            false));
  }

  /// Returns the text, followed by a line with a link for each file.
  private String withFiles(String text, List<OkPayload.FileInfo> files) {
    if (files.isEmpty()) {
      return text;
    }
    List<String> lines = new ArrayList<>(OkPayload.FileInfo.caption(text, files).stream().toList());
    lines.addAll(links(files));
    return String.join("\n", lines);
  }

  private List<String> links(List<OkPayload.FileInfo> files) {
    List<String> lines = new ArrayList<>();
    files.forEach(file -> lines.add(file.line(session.flatMap(own -> own.fileLink(file.file())))));
    return lines;
  }

  /// Returns one IRC line per line of the message, and wraps long lines. If there are several
  /// lines, clients that support `draft/multiline` get them as one batch. Only the first line
  /// carries the message's id.
  private List<ServerLine> message(Message message) {
    String conversation = message.conversation();
    MessageId id = shared.recent().idOf(conversation, nick, message.seq(), message.time());
    shared.recent().add(conversation, nick, id, message.sender());
    Map<String, String> tags = new LinkedHashMap<>(timeTag(message.time()));
    tags.put("msgid", id.toString());
    if (!message.guest()) {
      tags.put("account", message.sender());
    }
    Optional<MessageId.Shown> original =
        message.replyTo().flatMap(seq -> shared.recent().find(conversation, nick, seq));
    original.ifPresent(other -> tags.put("+draft/reply", other.id().toString()));
    String text = original.map(other -> addressed(message, other.sender())).orElse(message.text());
    if (message.notifies() && !hasNick(text)) {
      text += " (@" + nick + ")"; // IRC clients alert only on their user's nick.
    }
    List<ServerLine> plain =
        plain(conversation, message.sender(), message.notice() ? "NOTICE" : "PRIVMSG", text);
    List<ServerLine> lines = new ArrayList<>();
    if (plain.size() > 1 && isMultiline) {
      String source = shared.source(message.sender());
      String target = target(conversation, message.sender());
      lines.add(new ServerLine(source, "BATCH", "+" + id, "draft/multiline", target).tagged(tags));
      plain.forEach(line -> lines.add(line.with("batch", id.toString())));
      lines.add(new ServerLine(source, "BATCH", "-" + id));
    } else {
      for (ServerLine line : plain) {
        lines.add(line.tagged(tags));
        tags.remove("msgid");
        tags.remove("+draft/reply");
      }
    }
    return lines;
  }

  /// Returns the text of `message`, which replies to a message from the user `other`. If the client
  /// cannot show the original message, the text is prefixed with that user's nick, as is customary
  /// on IRC.
  private String addressed(Message message, String other) {
    String text = message.text();
    boolean isClear =
        showsReplies
            || !message.conversation().startsWith("#")
            || other.equals(message.sender())
            || text.startsWith("/")
            || text.regionMatches(true, text.startsWith("@") ? 1 : 0, other, 0, other.length());
    return isClear ? text : other + ": " + text;
  }

  /// Returns whether `text` contains the receiver's nick as a word. IRC clients alert their user
  /// only if it does.
  private boolean hasNick(String text) {
    return Pattern.compile("(?i)(?<![\\w-])" + Pattern.quote(nick) + "(?![\\w-])")
        .matcher(text)
        .find();
  }

  /// Returns the untagged lines for a text that `sender` wrote in a conversation.
  List<ServerLine> plain(String conversation, String sender, String command, String text) {
    String source = shared.source(sender);
    String target = target(conversation, sender);
    int frame = (":" + source + " " + command + " " + target + " :").getBytes(UTF_8).length;
    return ServerLine.wrap(text, ClientLine.BYTES_MAX - frame, isMultiline).stream()
        .map(part -> new ServerLine(source, command, target, part))
        .toList();
  }

  /// Returns the IRC target (a channel or a nick) of a line that `sender` sends to a conversation.
  String target(String conversation, String sender) {
    if (conversation.startsWith("#")) {
      return conversation;
    }
    return sender.equals(nick) ? conversation.substring(1) : nick;
  }
}
