package holdfast.server.irc;

import static java.nio.charset.StandardCharsets.UTF_8;

import holdfast.api.ErrorCode;
import holdfast.api.service.Answer;
import holdfast.api.service.ChatService;
import holdfast.api.service.ChatSession;
import holdfast.api.service.ClientChannel;
import holdfast.api.service.ClientProtocol;
import holdfast.api.service.SharedEvent;
import holdfast.transport.LineHandler;
import holdfast.wire.ErrorSentences;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/// The IRC protocol on one connection. Each line is answered before the next one is read, so that
/// nothing overtakes anything, not even while a password is hashed.
public final class IrcConnection implements LineHandler, ClientProtocol {
  /// A line with more bytes closes the connection; one beyond the protocol's own limits is skipped.
  public static final int LINE_BYTES_MAX = 64 << 10;

  /// Its objects, and what a client may have said before it has signed in.
  private static final int OWN_BYTES = 6 << 10;

  /// Methods of HTTP: a web page must not have a browser speak to this port.
  private static final Set<String> HTTP =
      Set.of("GET", "POST", "PUT", "HEAD", "OPTIONS", "DELETE", "PATCH", "CONNECT");

  /// IRC clients answer PING by themselves, so that one whose machine has gone is noticed soon.
  private static final Duration SILENCE_MAX = Duration.ofMinutes(2);

  /// The reason for closing is on its way by then.
  private static final long LEAVE_PAUSE_MS = 100;

  private final ClientChannel channel;
  private final ChatSession session;
  private final IrcClient client;
  private final Commands commands;

  private final Duration silenceMax;

  /// Asks the client for signs of life; cancelled at the end, since it keeps all that the
  /// connection held. Owned by the I/O thread.
  private Optional<ScheduledFuture<?>> keepAlive = Optional.empty();

  /// A line is being answered.
  private volatile boolean isBusy;

  /// What all connections have in common.
  ///
  /// @param name how clients see the server, the same at every one of the cluster
  /// @param idleMax a client that says nothing for so long is disconnected
  /// @param times of the messages that clients were shown last
  /// @param profiles of their users
  public record Settings(
      String name, String version, Duration idleMax, MessageTimes times, Profiles profiles) {}

  public IrcConnection(ChatService service, ClientChannel channel, Settings settings) {
    this.channel = channel;
    this.session = service.open(channel, this);
    this.client =
        new IrcClient(
            session,
            channel,
            settings.name(),
            settings.version(),
            settings.times(),
            settings.profiles());
    this.commands = new Commands(client);
    this.silenceMax =
        settings.idleMax().compareTo(SILENCE_MAX) < 0 ? settings.idleMax() : SILENCE_MAX;
  }

  /// Asks for a sign of life now and then: a client that has signed in may listen for hours.
  private ScheduledFuture<?> keepAlive() {
    channel.closeAfterSilence(silenceMax);
    long pingEveryMs = silenceMax.toMillis() / 3;
    return ForkJoinPool.commonPool()
        .scheduleWithFixedDelay(
            () -> client.send(line("PING", "alive")),
            pingEveryMs,
            pingEveryMs,
            TimeUnit.MILLISECONDS);
  }

  private static byte[] line(String command, String text) {
    return new ServerLine("", command, text).encode(Set.of());
  }

  /// The last line to a client.
  public static byte[] error(Answer.Refused reason) {
    return line("ERROR", "Closing link: " + ErrorSentences.of(reason));
  }

  // ---- what the client sends

  @Override
  public boolean onLine(byte[] bytes) {
    isBusy = true;
    Optional<ClientLine.Fault> fault = ClientLine.fault(bytes);
    ClientLine line =
        fault.isPresent() ? ClientLine.EMPTY : ClientLine.parse(new String(bytes, UTF_8));
    Optional<String> label =
        Optional.ofNullable(line.tags().get("label"))
            .filter(_ -> client.has(Capability.LABELED_RESPONSE));
    Reply reply = new Reply(client, label, bytes.length, () -> isBusy = false);
    if (fault.isPresent()) {
      refuse(fault.get(), reply);
    } else if (!client.isWelcome() && HTTP.contains(line.command())) {
      reply.end("this port speaks IRC");
    } else {
      reply.attempt(() -> commands.run(line, reply));
    }
    client.send(reply.proceed());
    return onResume();
  }

  private static void refuse(ClientLine.Fault fault, Reply reply) {
    switch (fault) {
      case TOO_LONG -> reply.numeric(Numeric.TOO_LONG);
      case NOT_UTF_8 ->
          reply.line(
              new ServerLine(
                  reply.client().server(),
                  "FAIL",
                  "*",
                  "INVALID_UTF8",
                  "Your line was skipped: it is not UTF-8"));
    }
  }

  @Override
  public boolean onResume() {
    if (client.isWelcome() && keepAlive.isEmpty() && !channel.isClosed()) {
      keepAlive = Optional.of(keepAlive());
    }
    return session.isReady() && !isBusy;
  }

  @Override
  public void onTooLarge() {
    endWith(ErrorCode.FRAME_TOO_LARGE, "the line is too long");
  }

  @Override
  public void onPlainRefused(byte[] begin) {
    endWith(
        ErrorCode.TLS_REQUIRED,
        "this server takes only encrypted connections from other machines: switch TLS on");
  }

  private void endWith(ErrorCode code, String message) {
    session.endWith(new Answer.Refused(code, message), IrcConnection::ended);
  }

  private static byte[] ended(Answer last) {
    return last instanceof Answer.Refused refused ? error(refused) : new byte[0];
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
    client.profiles().remove(client);
    session.onClosed(why);
  }

  @Override
  public int ownBytes() {
    return OWN_BYTES;
  }

  // ---- what the client is told

  @Override
  public byte[] event(SharedEvent event) {
    return commands.events().event(event);
  }

  /// An IRC client cannot be asked to leave, or to sign in again: it reconnects when the connection
  /// ends.
  @Override
  public byte[] notice(Answer.Refused notice) {
    Reply.later(LEAVE_PAUSE_MS, session::end);
    return error(notice);
  }

  @Override
  public boolean isOneByOne() {
    return true;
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

  @Override
  public void resume() {
    channel.resume();
  }
}
