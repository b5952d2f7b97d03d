package holdfast.gateway.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.api.ErrorCode;
import holdfast.api.service.ChatService;
import holdfast.api.service.ChatSession;
import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
import holdfast.api.service.Response;
import holdfast.api.service.SharedEvent;
import holdfast.transport.LineHandler;
import holdfast.wire.ErrorMessages;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/// The IRC protocol on one connection. Each line is handled completely before the next one is read,
/// so commands take effect in order, even while a password is being hashed.
public final class IrcConnection implements LineHandler, ClientProtocol {
  /// The line length above which the connection is closed. IRC's own limit, `ClientLine.BYTES_MAX`,
  /// is much lower. A line that exceeds only IRC's limit is skipped, and the connection stays open.
  public static final int LINE_BYTES_MAX = 64 << 10;

  /// Estimated memory of this connection's objects, and of the input it may retain before sign-in.
  private static final int OVERHEAD_BYTES = 6 << 10;

  /// The HTTP methods. A line that starts with an HTTP method closes the connection, so that a web
  /// page cannot make a browser send IRC commands to this port.
  private static final Set<String> HTTP =
      Set.of("GET", "POST", "PUT", "HEAD", "OPTIONS", "DELETE", "PATCH", "CONNECT");

  /// The idle timeout. It can be short, because IRC clients respond to PING automatically.
  private static final Duration SILENCE_MAX = Duration.ofMinutes(2);

  /// The delay before closing the connection after a notice, so that the notice is sent first.
  private static final long CLOSE_DELAY_MS = 100;

  /// Commands that are allowed before IRC registration is complete.
  private static final Set<String> BEFORE_WELCOME =
      Set.of("CAP", "AUTHENTICATE", "REGISTER", "PASS", "NICK", "USER", "PING", "QUIT");

  /// Commands that require a first parameter.
  private static final Set<String> WITH_PARAMETER =
      Set.of("AUTHENTICATE", "PING", "JOIN", "PART", "TOPIC", "MODE", "INVITE", "TAGMSG");

  private static final ServerLine PING = new ServerLine("", "PING", "alive");

  private final ClientChannel channel;
  private final ChatSession session;
  private final IrcClient client;
  private final EventStream events;
  private final SignIn signIn;

  /// The task that sends periodic PINGs. It must be cancelled on close, or it would prevent the
  /// connection from being garbage-collected. Owned by the connection's thread.
  private Optional<ScheduledFuture<?>> keepAlive = Optional.empty();

  /// The state shared by all IRC connections of a server.
  ///
  /// @param name the server name that clients see, which is the same on all servers of the cluster
  /// @param silenceMax a client that is silent for this long is disconnected
  public record Shared(
      String name,
      String version,
      Duration silenceMax,
      MessageId.Recent recent,
      Profiles profiles) {
    /// Creates the state for a port. `idleMax` is the idle timeout that applies to all protocols.
    public static Shared of(String name, String version, Duration idleMax) {
      Duration silenceMax = idleMax.compareTo(SILENCE_MAX) < 0 ? idleMax : SILENCE_MAX;
      return new Shared(name, version, silenceMax, new MessageId.Recent(), new Profiles());
    }

    /// Returns an account's source prefix, `nick!user@host`.
    String source(String account) {
      return account + "!" + account + "@" + name;
    }
  }

  public IrcConnection(ChatService service, ClientChannel channel, Shared shared) {
    this.channel = channel;
    this.session = service.open(channel, this);
    this.client = new IrcClient(session, channel, shared);
    this.events = new EventStream(client);
    this.signIn = new SignIn(client, events);
  }

  /// Encodes the ERROR line that ends a connection.
  public static byte[] error(Response.Rejected reason) {
    return ServerLine.closing(ErrorMessages.of(reason)).encode();
  }

  // ---- input

  @Override
  public void onLine(byte[] bytes) {
    Optional<ClientLine.Fault> fault = ClientLine.fault(bytes);
    ClientLine line = ClientLine.parse(fault.isPresent() ? "" : new String(bytes, UTF_8));
    String command = line.command();
    Reply reply = new Reply(client, bytes.length);
    reply.setLabel(line.tag("label"));
    if (fault.isPresent()) {
      switch (fault.get()) {
        case TOO_LONG -> reply.numeric(Numeric.TOO_LONG);
        case NOT_UTF_8 -> reply.fail("*", "INVALID_UTF8", "Your line was skipped: it is not UTF-8");
      }
    } else if (command.isEmpty() || command.equals("PONG")) {
      if (client.isRegistered() && !command.isEmpty() && !line.params().isEmpty()) {
        events.deviceCursor().onPong(line.params().getLast());
      }
    } else if (client.isRegistered() || BEFORE_WELCOME.contains(command)) {
      client.runCommand(() -> reply.run(_ -> run(line, reply)));
    } else if (HTTP.contains(command)) {
      reply.end("this port speaks IRC");
    } else {
      reply.numeric(Numeric.NOT_REGISTERED);
    }
    reply.finish();
    channel.flush();
    if (client.isRegistered() && keepAlive.isEmpty()) {
      keepAlive = Optional.of(keepAlive());
    }
  }

  private void run(ClientLine line, Reply reply) {
    if (line.param(0).isEmpty() && WITH_PARAMETER.contains(line.command())) {
      reply.numeric(Numeric.MORE_PARAMS, line.command());
      return;
    }
    switch (line.command()) {
      case "CAP" -> signIn.cap(line, reply);
      case "AUTHENTICATE" -> signIn.authenticate(line, reply);
      case "REGISTER" -> signIn.register(line, reply);
      case "PASS" -> signIn.pass(line, reply);
      case "NICK" -> signIn.nick(line, reply);
      case "USER" -> signIn.user(line, reply);
      case "JOIN" -> new RoomCommands(reply).join(line);
      case "PART" -> new RoomCommands(reply).part(line);
      case "TOPIC" -> new RoomCommands(reply).topic(line);
      case "NAMES" -> new RoomCommands(reply).names(line);
      case "LIST" -> new RoomCommands(reply).list(line);
      case "KICK" -> new RoomCommands(reply).kick(line);
      case "INVITE" -> new RoomCommands(reply).invite(line);
      case "MODE" -> new RoomCommands(reply).mode(line);
      case "BATCH" -> client.multiline().batch(line, reply);
      case "PRIVMSG" -> {
        if (!client.multiline().add(line, reply)) {
          new MessageCommands(reply).privmsg(line);
        }
      }
      case "NOTICE" -> new MessageCommands(reply).notice(line);
      case "TAGMSG" -> new MessageCommands(reply).tagmsg(line);
      case "REDACT" -> new MessageCommands(reply).redact(line);
      case "CHATHISTORY" -> History.chathistory(line, reply);
      case "MARKREAD" -> History.markread(line, reply);
      case "WHO" -> new UserCommands(reply).who(line);
      case "WHOIS" -> new UserCommands(reply).whois(line);
      case "WHOWAS" -> new UserCommands(reply).whowas(line);
      case "ISON" -> new UserCommands(reply).ison(line);
      case "USERHOST" -> new UserCommands(reply).userhost(line);
      case "AWAY" -> new UserCommands(reply).away(line);
      case "SETNAME" -> new UserCommands(reply).setname(line);
      case "MONITOR" -> new UserCommands(reply).monitor(line);
      case "PING" -> ServerQueries.ping(line, reply);
      case "QUIT" -> ServerQueries.quit(reply);
      case "HELP", "HELPOP" -> ServerQueries.help(line, reply);
      case "LUSERS" -> ServerQueries.lusers(reply);
      case "MOTD" -> ServerQueries.motd(reply);
      case "VERSION" -> ServerQueries.version(reply);
      case "INFO" -> ServerQueries.info(reply);
      case "TIME" ->
          reply.numeric(Numeric.TIME, client.server(), ServerLine.time(session.clusterTime()));
      default -> reply.numeric(Numeric.UNKNOWN_COMMAND, line.command());
    }
  }

  /// Starts sending periodic PINGs, because a signed-in client may otherwise be silent for hours.
  private ScheduledFuture<?> keepAlive() {
    Duration silenceMax = client.shared().silenceMax();
    channel.setIdleTimeout(silenceMax);
    long pingEveryMs = silenceMax.toMillis() / 3;
    return ForkJoinPool.commonPool()
        .scheduleWithFixedDelay(
            () -> client.send(PING), pingEveryMs, pingEveryMs, TimeUnit.MILLISECONDS);
  }

  @Override
  public void onTooLarge() {
    endWith(ErrorCode.FRAME_TOO_LARGE, "the line is too long");
  }

  @Override
  public void onPlainRejected() {
    endWith(
        ErrorCode.TLS_REQUIRED,
        "this server accepts only encrypted connections from other machines: enable TLS");
  }

  private void endWith(ErrorCode code, String message) {
    Response.Rejected last = new Response.Rejected(code, message);
    session.endWithError(last, _ -> error(last));
  }

  @Override
  public void onEnd() {
    session.end();
  }

  @Override
  public byte[] onEvicted() {
    return session.onEvicted();
  }

  @Override
  public void onClosed(String why) {
    keepAlive.ifPresent(timer -> timer.cancel(false));
    client.onClosed();
  }

  @Override
  public int overheadBytes() {
    return OVERHEAD_BYTES;
  }

  // ---- output

  @Override
  public byte[] event(SharedEvent event) {
    return events.event(event);
  }

  @Override
  public void write(byte[] frames, OutputStream out) throws IOException {
    ServerLine.write(frames, client.capabilities(), out);
  }

  @Override
  public byte[] probe(SharedEvent cluster) {
    return PING.encode();
  }

  /// Encodes a server notice as an ERROR line, and closes the connection shortly afterwards. IRC
  /// has no way to ask a client to switch servers or to sign in again, but clients reconnect on
  /// their own.
  @Override
  public byte[] notice(Response.Rejected notice) {
    IrcClient.later(CLOSE_DELAY_MS, session::end);
    return error(notice);
  }

  @Override
  public boolean keepsToken() {
    return false;
  }

  @Override
  public boolean seesPresenceInRooms() {
    return true;
  }

  @Override
  public boolean watches(String username) {
    return client.monitored().contains(username);
  }
}
