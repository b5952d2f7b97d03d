package holdfast.server.irc;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.api.ServerStatus;
import java.time.Instant;
import java.util.List;

/// Commands about the server: greeting, PING, LUSERS, MOTD, VERSION, TIME, INFO.
final class ServerQueries {
  private static final List<String> SUPPORTED =
      List.of(
          "NETWORK=%s CASEMAPPING=ascii CHANTYPES=# PREFIX=(oh)@% CHANMODES=b,,,int CHANNELLEN=33 NICKLEN=32 USERLEN=32 TOPICLEN=512 MODES=4",
          "TARGMAX=PRIVMSG:4,NOTICE:4,TAGMSG:1,JOIN:,PART:,KICK:4,NAMES:1,WHOIS:1 ELIST=MU SAFELIST WHOX UTF8ONLY MONITOR=100 CHATHISTORY=200 MSGREFTYPES=msgid,timestamp CLIENTTAGDENY=*,-reply,-draft/reply,-draft/react,-draft/unreact,-typing");

  /// 001 to 005, LUSERS and MOTD, then `next`.
  void greet(Reply reply, Runnable next) {
    IrcClient client = reply.client();
    String server = client.server();
    String version = "holdfast-" + client.version();
    reply.numeric(Numeric.WELCOME, "Welcome to the " + server + " network, " + client.source());
    reply.numeric(Numeric.YOUR_HOST, "Your host is " + server + ", running version " + version);
    reply.numeric(Numeric.CREATED, "Any server of this cluster has your rooms and your history");
    reply.numeric(Numeric.MY_INFO, server, version, "i", "bhinot", "bho");
    for (String words : SUPPORTED) {
      reply.numeric(Numeric.SUPPORT, words.replace("%s", server).split(" "));
    }
    lusers(
        reply,
        () -> {
          motd(reply);
          next.run();
        });
  }

  void lusers(Reply reply, Runnable next) {
    reply.ask(
        new ClientRequest.Status(RequestHeader.PLAIN),
        OkPayload.Status.class,
        status -> {
          long clients = status.servers().stream().mapToLong(ServerStatus::clients).sum();
          long up = status.servers().stream().filter(ServerStatus::up).count();
          reply.numeric(
              Numeric.LUSERS_CLIENTS,
              "There are %d users and 0 invisible on %d servers".formatted(clients, up));
          reply.numeric(Numeric.LUSERS_OPERATORS, "0");
          reply.numeric(Numeric.LUSERS_UNKNOWN, "0");
          reply.numeric(
              Numeric.LUSERS_ME, "I have %d clients and %d servers".formatted(clients, up));
          // How many there have ever been is not known.
          reply.numeric(Numeric.LUSERS_LOCAL, "Current local users " + clients);
          reply.numeric(Numeric.LUSERS_GLOBAL, "Current global users " + clients);
          next.run();
        },
        _ -> next.run());
  }

  void motd(Reply reply) {
    String server = reply.client().server();
    reply.numeric(Numeric.MOTD_START, "- " + server + " Message of the day -");
    reply.numeric(
        Numeric.MOTD,
        "- When this server ends, connect to another one of the cluster: you miss nothing.");
    reply.numeric(Numeric.END_OF_MOTD);
  }

  void version(Reply reply) {
    IrcClient client = reply.client();
    reply.numeric(Numeric.VERSION, "holdfast-" + client.version(), client.server(), "");
  }

  void time(Reply reply) {
    reply.numeric(Numeric.TIME, reply.client().server(), Instant.now().toString());
  }

  void info(Reply reply) {
    reply.numeric(Numeric.INFO, "Holdfast " + reply.client().version() + ", a chat cluster");
    reply.numeric(Numeric.END_OF_INFO);
  }

  /// The client may be waiting for everything that it asked before to have its effect.
  void ping(ClientLine line, Reply reply) {
    if (line.param(0).isEmpty()) {
      reply.numeric(Numeric.MORE_PARAMS, "PING");
      return;
    }
    String server = reply.client().server();
    ServerLine pong = new ServerLine(server, "PONG", server, line.params().getFirst());
    reply.afterEvents(() -> reply.line(pong));
  }
}
