package holdfast.server.irc;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// HELP: the commands that people type, with their parameters.
final class Help {
  private static final String ALL = "index";

  private static final List<String> USAGES =
      List.of(
          "JOIN #room: enters a room, or creates it",
          "PART #room [:reason]: gives up the membership",
          "PRIVMSG target :text: sends a message to a room or a user",
          "NOTICE target :text: the same, and no program may answer it",
          "TOPIC #room [:text]: shows or sets the topic",
          "INVITE name #room: lets somebody join a private room",
          "KICK #room name [:reason]: removes a member",
          "MODE #room +o|+h|-o|-h name: makes an owner, a moderator, or a plain member",
          "MODE #room +i|-i: makes the room private or public",
          "MODE #room +b|-b name!*@*: bans an account, or ends that; without a name, lists the bans",
          "NAMES #room: lists the members",
          "LIST [pattern]: lists the rooms",
          "WHOIS name: tells who somebody is",
          "AWAY [:reason]: tells others that you are away, or back",
          "CHATHISTORY LATEST target * 50: shows earlier messages",
          "REDACT target msgid [:reason]: deletes a message",
          "REGISTER * * password: makes an account");

  private Help() {}

  static void help(ClientLine line, Reply reply) {
    Optional<String> command = line.param(0).map(word -> word.toUpperCase(Locale.ROOT));
    List<String> found =
        USAGES.stream()
            .filter(usage -> command.isEmpty() || usage.startsWith(command.get() + " "))
            .toList();
    String subject = line.param(0).orElse(ALL);
    if (found.isEmpty()) {
      reply.numeric(Numeric.HELP_NOT_FOUND, subject);
      return;
    }
    reply.numeric(Numeric.HELP_START, subject, "Commands of this server");
    found.forEach(usage -> reply.numeric(Numeric.HELP_TEXT, subject, usage));
    reply.numeric(Numeric.END_OF_HELP, subject, "HELP COMMAND shows one");
  }
}
