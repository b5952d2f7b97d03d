package holdfast.gateway.irc;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tells an IRC user when the server has been without a primary for longer than an election takes,
/// and when it has one again. Such a server may be cut off from a working majority, and then
/// receives no messages. The client stays connected, because there may be no better server.
/// Thread-safe.
final class PrimaryWatch {
  /// How long a change must last before the user is told. This outlasts an election that needs a
  /// second round, and is about when the web client leaves such a server.
  private static final long DELAY_MS = 3_000;

  private final IrcClient client;

  /// Whether a check is scheduled. There is at most one, however often the primary changes.
  private final AtomicBoolean isScheduled = new AtomicBoolean();

  /// Whether the server has a primary, according to the last notice.
  private volatile boolean toldPrimary = true;

  PrimaryWatch(IrcClient client) {
    this.client = client;
  }

  /// Schedules a check, because the primary may have changed. Never blocks.
  void checkSoon() {
    if (isScheduled.compareAndSet(false, true)) {
      IrcClient.later(DELAY_MS, () -> client.sendUnsolicited(0, this::check));
    }
  }

  /// Asks the server for its primary, and tells the user of a change.
  private void check(Reply reply) {
    isScheduled.set(false);
    reply
        .tryRequest(
            new ClientRequest.Hello(RequestHeader.PLAIN, Optional.empty(), Optional.empty()),
            OkPayload.Hello.class)
        .map(hello -> hello.primary().isPresent())
        .filter(isKnown -> isKnown != toldPrimary)
        .ifPresent(isKnown -> {
          toldPrimary = isKnown;
          reply.line(
              new ServerLine(
                  client.server(),
                  "NOTICE",
                  client.nick(),
                  isKnown
                      ? "This server is in touch with the cluster again."
                      : "This server cannot reach a majority of the cluster, so you may be missing new messages. Connect to another server, or wait."));
        });
  }
}
