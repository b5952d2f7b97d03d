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
import java.util.Set;
import java.util.regex.Pattern;

/// Shows events and messages as lines, for all clients that see the same bytes.
///
/// @param nick who is told; empty where it makes no difference
/// @param session signs the links to files; empty like `nick`
record EventLines(
    IrcConnection.Shared shared,
    String nick,
    Set<Capability> capabilities,
    Optional<ChatSession> session)
    implements SharedEvent.Format {
  /// The capabilities that these lines depend on. Clients that differ in others share an encoding.
  static final Set<Capability> CAPABILITIES =
      Set.of(
          Capability.ACCOUNT_TAG,
          Capability.AWAY_NOTIFY,
          Capability.BATCH,
          Capability.CHATHISTORY,
          Capability.EXTENDED_JOIN,
          Capability.MESSAGE_TAGS,
          Capability.MULTILINE,
          Capability.SERVER_TIME);

  /// A room's message with more characters is encoded once for all receivers. What only one of them
  /// sees follows it in lines of its own.
  private static final int PERSONAL_CHARS_MAX = 400;

  /// Lines for the clients of one account.
  static EventLines of(IrcClient client) {
    return new EventLines(
        client.shared(), client.nick(), client.eventCapabilities(), Optional.of(client.session()));
  }

  /// These lines for every client with the same capabilities.
  EventLines forAnybody() {
    return new EventLines(shared, "", capabilities, Optional.empty());
  }

  /// The most widely shared format that shows `message` correctly. Links are signed for a session,
  /// and direct messages and messages that notify the receiver name it.
  EventLines sharedFor(ServerEvent.Message message) {
    if (isLong(message)) {
      return forAnybody();
    }
    if (!message.files().isEmpty()) {
      return this;
    }
    return message.conversation().startsWith("#") && !message.isFor(nick)
        ? forAnybody()
        : new EventLines(shared, nick, capabilities, Optional.empty());
  }

  private static boolean isLong(ServerEvent.Message message) {
    return message.conversation().startsWith("#") && message.text().length() > PERSONAL_CHARS_MAX;
  }

  /// The lines that follow `sharedFor(message)` for this account: links, and its name as an alert.
  List<ServerLine> personalLines(ServerEvent.Message message) {
    if (!isLong(message) || (message.files().isEmpty() && !message.isFor(nick))) {
      return List.of();
    }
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
    return ServerLine.encode(lines(event), capabilities);
  }

  /// The lines of an event. `EventStream` shows the other kinds itself, for each client.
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
                  !nick.isEmpty() && m.isFor(nick)));
      case ServerEvent.Room room -> room(room);
      case ServerEvent.Announcement a ->
          plain("@" + server, server, "NOTICE", a.text()).stream()
              .map(line -> new ServerLine(timeTag(a.time()), server, "NOTICE", line.params()))
              .toList();
      case ServerEvent.Presence p
          when capabilities.contains(Capability.AWAY_NOTIFY) && !p.username().equals(nick) ->
          List.of(away(p));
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
  ServerLine join(String name, boolean isGuest, String room) {
    return new ServerLine(
        isGuest ? Map.of() : Map.of("account", name),
        shared.source(name),
        "JOIN",
        capabilities.contains(Capability.EXTENDED_JOIN)
            ? List.of(room, isGuest ? "*" : name, shared.profiles().of(name).realName())
            : List.of(room));
  }

  // ---- messages

  /// A message as it is in an event or in history.
  ///
  /// @param conversation `#room` or `@account`, as the receiver names it
  /// @param notifies the receiver is to be alerted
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

  /// The lines of a message from history.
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

  /// The text, and a line with a link for each file.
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

  /// One line for each of the message's own, and more for long ones. Several lines are a batch for
  /// clients that know that form. Only the first line has the message's id.
  private List<ServerLine> message(Message message) {
    String conversation = message.conversation();
    MessageId id = MessageId.of(conversation, nick, message.seq(), message.time());
    shared.recent().add(conversation, nick, id, message.sender());
    Map<String, String> tags = new LinkedHashMap<>(timeTag(message.time()));
    tags.put("msgid", id.toString());
    if (!message.guest()) {
      tags.put("account", message.sender());
    }
    Optional<MessageId.Shown> answered =
        message.replyTo().flatMap(seq -> shared.recent().find(conversation, nick, seq));
    answered.ifPresent(other -> tags.put("+draft/reply", other.id().toString()));
    String text = answered.map(other -> addressed(message, other.sender())).orElse(message.text());
    if (message.notifies() && !hasNick(text)) {
      text += " (@" + nick + ")"; // IRC clients alert to their user's name only.
    }
    List<ServerLine> plain =
        plain(conversation, message.sender(), message.notice() ? "NOTICE" : "PRIVMSG", text);
    List<ServerLine> lines = new ArrayList<>();
    if (plain.size() > 1 && isMultiline()) {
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

  /// The text of an answer. Clients that do not show what it refers to get it as people write it on
  /// IRC: with the other's name in front.
  private String addressed(Message message, String other) {
    String text = message.text();
    boolean isClear =
        capabilities.contains(Capability.CHATHISTORY)
            || !message.conversation().startsWith("#")
            || other.equals(message.sender())
            || text.startsWith("/")
            || text.regionMatches(true, text.startsWith("@") ? 1 : 0, other, 0, other.length());
    return isClear ? text : other + ": " + text;
  }

  /// Whether `text` has the receiver's name as a word, which is what IRC clients look for.
  private boolean hasNick(String text) {
    return Pattern.compile("(?i)(?<![\\w-])" + Pattern.quote(nick) + "(?![\\w-])")
        .matcher(text)
        .find();
  }

  private boolean isMultiline() {
    return capabilities.contains(Capability.MULTILINE) && capabilities.contains(Capability.BATCH);
  }

  /// A text that `sender` wrote in a conversation, without tags.
  List<ServerLine> plain(String conversation, String sender, String command, String text) {
    String source = shared.source(sender);
    String target = target(conversation, sender);
    int frame = (":" + source + " " + command + " " + target + " :").getBytes(UTF_8).length;
    return ServerLine.wrap(text, ClientLine.BYTES_MAX - frame, isMultiline()).stream()
        .map(part -> new ServerLine(source, command, target, part))
        .toList();
  }

  /// Where something that `sender` did in a conversation is shown.
  String target(String conversation, String sender) {
    if (conversation.startsWith("#")) {
      return conversation;
    }
    return sender.equals(nick) ? conversation.substring(1) : nick;
  }
}
