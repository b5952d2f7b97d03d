package holdfast.gateway.irc;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerStatus;
import holdfast.gateway.irc.Reply.RejectedException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// Handles the greeting and the commands about the server and the connection: PING, QUIT, LUSERS,
/// MOTD, VERSION, INFO and HELP.
final class ServerQueries {
  private static final List<String> SUPPORTED =
      List.of(
          "NETWORK=%s CASEMAPPING=ascii CHANTYPES=# PREFIX=(oh)@% CHANMODES=b,,,int CHANNELLEN=33 NICKLEN=32 NAMELEN=48 USERLEN=32 TOPICLEN=512 MODES=4",
          "TARGMAX=PRIVMSG:4,NOTICE:,TAGMSG:1,JOIN:,PART:,KICK:,NAMES:1,WHOIS:1 ELIST=MU SAFELIST WHOX BOT=B UTF8ONLY MONITOR=100 CHATHISTORY=200 MSGREFTYPES=msgid,timestamp CLIENTTAGDENY=*,-reply,-draft/reply,-draft/react,-draft/unreact,-typing");

  /// The help text: the commands that users type, with their parameters.
  private static final List<String> USAGES =
      List.of(
          "JOIN #room: joins a room, or creates it",
          "PART #room [:reason]: leaves a room",
          "PRIVMSG target :text: sends a message to a room or a user",
          "NOTICE target :text: sends a message that bots must not reply to",
          "TOPIC #room [:text]: shows or sets the topic",
          "INVITE name #room: lets a user join a private room",
          "KICK #room name [:reason]: removes a member",
          "MODE #room +o|+h|-o|-h name: makes a user an owner, a moderator, or a plain member",
          "MODE #room +i|-i: makes the room private or public",
          "MODE #room +b|-b name!*@*: bans or unbans an account; without a name, lists the bans",
          "NAMES #room: lists the members",
          "LIST [pattern]: lists the rooms",
          "WHOIS name: shows information about a user",
          "AWAY [:reason]: marks you as away or, without a reason, as back",
          "SETNAME :name: sets your real name",
          "CHATHISTORY LATEST target * 50: shows earlier messages",
          "REDACT target msgid [:reason]: deletes a message",
          "REGISTER * * password: creates an account");

  private ServerQueries() {}

  /// Sends numerics 001 to 005, LUSERS and MOTD.
  static void greet(Reply reply) {
    IrcClient client = reply.client();
    String server = client.server();
    String version = "holdfast-" + client.shared().version();
    reply.numeric(Numeric.WELCOME, "Welcome to the " + server + " network, " + client.source());
    reply.numeric(Numeric.YOUR_HOST, "Your host is " + server + ", running version " + version);
    reply.numeric(Numeric.CREATED, "Any server of this cluster has your rooms and your history");
    reply.numeric(Numeric.MY_INFO, server, version, "i", "bhinot", "bho");
    for (String words : SUPPORTED) {
      reply.numeric(Numeric.SUPPORT, words.replace("%s", server).split(" "));
    }
    lusers(reply);
    motd(reply);
  }

  static void lusers(Reply reply) {
    Optional<OkPayload.Status> status =
        reply.tryRequest(new ClientRequest.Status(RequestHeader.PLAIN), OkPayload.Status.class);
    if (status.isEmpty()) {
      return;
    }
    long clients = status.get().servers().stream().mapToLong(ServerStatus::clients).sum();
    long up = status.get().servers().stream().filter(ServerStatus::up).count();
    reply.numeric(
        Numeric.LUSERS_CLIENTS,
        "There are %d users and 0 invisible on %d servers".formatted(clients, up));
    reply.numeric(Numeric.LUSERS_OPERATORS, "0");
    reply.numeric(Numeric.LUSERS_UNKNOWN, "0");
    reply.numeric(Numeric.LUSERS_ME, "I have %d clients and %d servers".formatted(clients, up));
    // The peak user count is unknown, so it is omitted.
    reply.numeric(Numeric.LUSERS_LOCAL, "Current local users " + clients);
    reply.numeric(Numeric.LUSERS_GLOBAL, "Current global users " + clients);
  }

  static void motd(Reply reply) {
    String server = reply.client().server();
    reply.numeric(Numeric.MOTD_START, "- " + server + " Message of the day -");
    reply.numeric(
        Numeric.MOTD,
        "- If this server goes down, connect to any other server in the cluster: you won't miss a message.");
    reply.numeric(Numeric.END_OF_MOTD);
  }

  static void version(Reply reply) {
    IrcClient client = reply.client();
    reply.numeric(Numeric.VERSION, "holdfast-" + client.shared().version(), client.server(), "");
  }

  static void info(Reply reply) {
    reply.numeric(
        Numeric.INFO, "Holdfast " + reply.client().shared().version() + ", a chat cluster");
    reply.numeric(Numeric.END_OF_INFO);
  }

  static void help(ClientLine line, Reply reply) {
    Optional<String> command = line.param(0).map(word -> word.toUpperCase(Locale.ROOT));
    List<String> found =
        USAGES.stream()
            .filter(usage -> command.isEmpty() || usage.startsWith(command.get() + " "))
            .toList();
    String subject = line.param(0).orElse("index");
    if (found.isEmpty()) {
      reply.numeric(Numeric.HELP_NOT_FOUND, subject);
      return;
    }
    reply.numeric(Numeric.HELP_START, subject, "Commands of this server");
    found.forEach(usage -> reply.numeric(Numeric.HELP_TEXT, subject, usage));
    reply.numeric(Numeric.END_OF_HELP, subject, "Use HELP COMMAND to show a single command");
  }

  /// Responds to PING after all earlier commands have taken effect, because clients use PING as a
  /// barrier.
  static void ping(ClientLine line, Reply reply) {
    reply.awaitEvents(() -> {});
    reply.client().runWaiting(Long.MAX_VALUE);
    reply.line("PONG", reply.client().server(), line.params().getFirst());
  }

  /// Handles QUIT. The session closes the connection right after it responds with OK. The reply is
  /// therefore sent from the request's callback, which runs before the connection closes.
  static void quit(Reply reply) {
    try {
      reply.request(
          new ClientRequest.Quit(RequestHeader.PLAIN),
          () -> {
            reply.line(ServerLine.closing("you have quit"));
            reply.finish();
          });
    } catch (RejectedException e) {
      reply.end(e.getMessage());
    }
  }
}
