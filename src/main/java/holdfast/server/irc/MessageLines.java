package holdfast.server.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Shows a message as lines: one for each of its own, and more for long ones.
///
/// @param server the host in everybody's source
/// @param nick who is shown the message
/// @param times remembers what was shown, so that answers can refer to it
public record MessageLines(
    String server, String nick, Set<Capability> capabilities, MessageTimes times) {
  /// Lines for one client.
  public MessageLines(IrcClient client) {
    this(client.server(), client.nick(), client.capabilities(), client.times());
  }

  /// A message as it is in an event or in history.
  ///
  /// @param conversation `#room` or `@account`, as the receiver names it
  public record Shown(
      String conversation,
      long seq,
      String sender,
      String text,
      long time,
      Optional<Long> replyTo,
      boolean guest,
      boolean notice,
      boolean all) {
    static Shown of(ServerEvent.Message message) {
      return new Shown(
          message.conversation(),
          message.seq(),
          message.sender(),
          message.text(),
          message.time(),
          message.replyTo(),
          message.guest(),
          message.notice(),
          message.all());
    }

    public static Shown of(String conversation, OkPayload.HistoryMessage message) {
      return new Shown(
          conversation,
          message.seq(),
          message.sender(),
          message.text(),
          message.time(),
          message.replyTo(),
          message.guest(),
          message.notice(),
          false);
    }
  }

  /// Several lines are a batch for who knows that form. Only the first line has the message's id.
  public List<ServerLine> of(Shown message) {
    MessageId id = MessageId.of(message.conversation(), nick, message.seq(), message.time());
    times.add(id, message.sender());
    Map<String, String> tags = new LinkedHashMap<>();
    tags.put("time", ServerLine.time(message.time()));
    tags.put("msgid", id.toString());
    if (!message.guest()) {
      tags.put("account", message.sender());
    }
    Optional<MessageTimes.Shown> answered =
        message.replyTo().flatMap(seq -> times.neighbour(id, seq));
    answered.ifPresent(other -> tags.put("+draft/reply", other.id().toString()));
    String text = answered.map(other -> addressed(message, other.sender())).orElse(message.text());
    if (message.all() && !message.sender().equals(nick)) {
      text += " (@" + nick + ")"; // IRC clients alert to their user's name only.
    }
    List<ServerLine> plain = plain(message, message.notice() ? "NOTICE" : "PRIVMSG", text);
    boolean isBatch = plain.size() > 1 && isMultiline();
    return isBatch ? batch(message, id, tags, plain) : tagged(tags, plain);
  }

  /// The text of an answer. Clients that do not show what it refers to get it as people write it on
  /// IRC: with the other's name in front.
  private String addressed(Shown message, String other) {
    String text = message.text();
    boolean isClear =
        capabilities.contains(Capability.CHATHISTORY)
            || !message.conversation().startsWith("#")
            || other.equals(message.sender())
            || text.startsWith("/")
            || text.regionMatches(true, text.startsWith("@") ? 1 : 0, other, 0, other.length());
    return isClear ? text : other + ": " + text;
  }

  private boolean isMultiline() {
    return capabilities.contains(Capability.MULTILINE) && capabilities.contains(Capability.BATCH);
  }

  private static List<ServerLine> tagged(Map<String, String> tags, List<ServerLine> plain) {
    List<ServerLine> lines = new ArrayList<>();
    for (ServerLine line : plain) {
      lines.add(line.tagged(tags));
      tags.remove("msgid");
      tags.remove("+draft/reply");
    }
    return lines;
  }

  private List<ServerLine> batch(
      Shown message, MessageId id, Map<String, String> tags, List<ServerLine> plain) {
    String source = source(message.sender());
    List<ServerLine> lines = new ArrayList<>();
    lines.add(
        new ServerLine(source, "BATCH", "+" + id, "draft/multiline", target(message)).tagged(tags));
    plain.forEach(line -> lines.add(line.with("batch", id.toString())));
    lines.add(new ServerLine(source, "BATCH", "-" + id));
    return lines;
  }

  /// A text from the sender of a message, where that message is.
  List<ServerLine> plain(Shown message, String command, String text) {
    String source = source(message.sender());
    String target = target(message);
    int frame = (":" + source + " " + command + " " + target + " :").getBytes(UTF_8).length;
    return MessageText.lines(text, ClientLine.BYTES_MAX - frame, isMultiline()).stream()
        .map(part -> new ServerLine(source, command, target, part))
        .toList();
  }

  String source(String name) {
    return name + "!" + name + "@" + server;
  }

  /// A direct message goes to the other one, or comes to the receiver.
  private String target(Shown message) {
    return target(message.conversation(), message.sender());
  }

  /// Where something that `sender` did in a conversation is shown.
  String target(String conversation, String sender) {
    if (conversation.startsWith("#")) {
      return conversation;
    }
    return sender.equals(nick) ? conversation.substring(1) : nick;
  }
}
