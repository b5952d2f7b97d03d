package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;

/// Runs the commands of one client, one after the other.
public final class Commands {
  private final IrcClient client;
  private final EventStream events;
  private final ServerQueries server = new ServerQueries();
  private final SignIn signIn;
  private final Multiline multiline = new Multiline();

  public Commands(IrcClient client) {
    this.client = client;
    this.events = new EventStream(client, this::showRoom);
    this.signIn = new SignIn(client, new Welcome(events, server)::run);
  }

  public EventStream events() {
    return events;
  }

  /// The account has entered a room elsewhere: shows topic and names, after the line that says so.
  private void showRoom(String room) {
    Reply.background(
        client,
        reply ->
            reply.afterEvents(
                () -> RoomLines.topicAndNames(reply, room, events.markers(), () -> {})));
  }

  /// Begins a command. `reply` ends with its answer.
  public void run(ClientLine line, Reply reply) {
    switch (line.command()) {
      case "" -> {}
      case "CAP" -> signIn.cap(line, reply);
      case "AUTHENTICATE" -> signIn.authenticate(line, reply);
      case "REGISTER" -> signIn.register(line, reply);
      case "PASS" -> signIn.pass(line, reply);
      case "NICK" -> signIn.nick(line, reply);
      case "USER" -> signIn.user(line, reply);
      case "PING" -> server.ping(line, reply);
      case "PONG" -> pong(line);
      case "QUIT" -> quit(reply);
      default -> {
        if (client.isWelcome()) {
          runSignedIn(line, reply);
        } else {
          reply.numeric(Numeric.NOT_REGISTERED);
        }
      }
    }
  }

  private void runSignedIn(ClientLine line, Reply reply) {
    switch (line.command()) {
      case "JOIN" -> Rooms.join(line, reply, events.markers());
      case "PART" -> Rooms.part(line, reply);
      case "BATCH" -> multiline.batch(line, reply);
      case "PRIVMSG" -> {
        if (!multiline.add(line, reply)) {
          Talk.privmsg(line, reply);
        }
      }
      case "TAGMSG" -> MessageChanges.tagmsg(line, reply);
      case "REDACT" -> MessageChanges.redact(line, reply);
      case "NOTICE" -> Talk.notice(line, reply);
      case "TOPIC" -> Rooms.topic(line, reply);
      case "NAMES" -> Rooms.names(line, reply);
      case "LIST" -> Rooms.list(line, reply);
      case "KICK" -> Rooms.kick(line, reply);
      case "INVITE" -> Rooms.invite(line, reply);
      case "MODE" -> Modes.mode(line, reply);
      case "CHATHISTORY" -> History.chathistory(line, reply);
      case "MARKREAD" -> ReadMarking.markread(line, reply, events.markers());
      case "WHO" -> People.who(line, reply);
      case "MONITOR" -> Monitor.monitor(line, reply);
      case "WHOIS" -> People.whois(line, reply);
      case "WHOWAS" -> People.whowas(line, reply);
      case "ISON" -> People.ison(line, reply);
      case "USERHOST" -> People.userhost(line, reply);
      case "AWAY" -> People.away(line, reply);
      case "HELP", "HELPOP" -> Help.help(line, reply);
      case "LUSERS" -> server.lusers(reply, () -> {});
      case "MOTD" -> server.motd(reply);
      case "VERSION" -> server.version(reply);
      case "TIME" -> server.time(reply);
      case "INFO" -> server.info(reply);
      default -> reply.numeric(Numeric.UNKNOWN_COMMAND, line.command());
    }
  }

  private void pong(ClientLine line) {
    if (client.isWelcome() && !line.params().isEmpty()) {
      events.place().onPong(line.params().getLast());
    }
  }

  private static void quit(Reply reply) {
    reply.ask(
        new ClientRequest.Quit(RequestHeader.PLAIN),
        OkPayload.class,
        _ -> reply.line(new ServerLine("", "ERROR", "Closing link: you have quit")),
        _ -> {});
  }
}
