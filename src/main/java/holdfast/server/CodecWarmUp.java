package holdfast.server;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.ServerEvent;
import holdfast.chat.Command;
import holdfast.wire.Json;
import holdfast.wire.peer.PeerCodec;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/// Loads jackson-databind while the store opens, once per process. On the replica thread its first
/// use would delay heartbeats, and could cause an election. Other records take a few milliseconds
/// each when they are first used.
final class CodecWarmUp {
  private static final CompletableFuture<Void> DONE = new CompletableFuture<>();
  private static final AtomicBoolean BEGUN = new AtomicBoolean();

  private CodecWarmUp() {}

  /// Starts the warm-up on a thread of its own, unless it has begun.
  static void begin() {
    if (!BEGUN.getAndSet(true)) {
      CompletableFuture<Void> _ =
          DONE.completeAsync(
              CodecWarmUp::run,
              task -> Thread.ofPlatform().name("codec-warm-up").daemon().start(task));
    }
  }

  /// Waits for the end of the warm-up.
  static void await() {
    begin();
    DONE.join();
  }

  private static Void run() {
    PeerCodec.prepare();
    Json.prepare(
        List.of(
            ClientRequest.Send.class,
            Command.Send.class,
            OkPayload.Sent.class,
            ServerEvent.Message.class));
    return null;
  }
}
