package holdfast.server;

import holdfast.api.ClientRequest;
import holdfast.api.OkPayload;
import holdfast.api.PayloadDigest;
import holdfast.api.RequestHeader;
import holdfast.api.ServerEvent;
import holdfast.chat.Command;
import holdfast.chat.model.Audience;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.RequestKey;
import holdfast.replication.PeerMessage;
import holdfast.replication.log.LogEntry;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.ServerId;
import holdfast.wire.ClientCodec;
import holdfast.wire.CommandCodec;
import holdfast.wire.FrameException;
import holdfast.wire.peer.PeerCodec;
import holdfast.wire.peer.PeerFrame;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/// Loads jackson-databind once per process, while the store is opening. Otherwise it would be
/// loaded on the replica thread, which would delay heartbeats and could cause an election. Only the
/// most common records are warmed up; each of the others takes just a few milliseconds on first
/// use.
final class CodecWarmUp {
  private static final CompletableFuture<Void> DONE = new CompletableFuture<>();
  private static final AtomicBoolean STARTED = new AtomicBoolean();

  private CodecWarmUp() {}

  /// Starts the warm-up on a separate thread, unless it has already started.
  static void begin() {
    if (!STARTED.getAndSet(true)) {
      CompletableFuture<Void> _ =
          DONE.completeAsync(
              CodecWarmUp::run,
              task -> Thread.ofPlatform().name("codec-warm-up").daemon().start(task));
    }
  }

  /// Waits for the warm-up to finish.
  static void await() {
    begin();
    DONE.join();
  }

  private static Void run() {
    PeerCodec.prepare();
    try {
      encodeAndDecodeAWrite();
      encodeAndDecodeAnElection();
      encodeAndDecodeOwnCommands();
    } catch (FrameException | CommandCodec.UnreadableCommandException e) {
      throw new IllegalStateException(
          "codec warm-up failed: a sample frame or command could not be decoded after encoding", e);
    }
    return null;
  }

  /// Encodes and decodes a sample chat message with every codec involved. Building the codecs is
  /// not enough, because Jackson links a record's accessors only when they are first called.
  private static void encodeAndDecodeAWrite()
      throws FrameException, CommandCodec.UnreadableCommandException {
    ClientRequest request =
        new ClientRequest.Send(RequestHeader.of("1"), "#a", "a", Optional.empty());
    ClientCodec.parse(withoutNewline(ClientCodec.request(Optional.of("1"), request)));
    RequestKey key = new RequestKey(1, Optional.empty(), "1", PayloadDigest.of(request));
    byte[] body =
        CommandCodec.body(
            new Command.Send(
                0,
                key,
                ConversationId.room(1),
                MessageContent.plain("a"),
                Optional.empty(),
                Optional.of(new Audience(List.of(1L), false))));
    LogEntry entry = new LogEntry(1, 1, CommandCodec.stamp(body, 1));
    CommandCodec.decode(entry.command());
    encodeAndDecode(
        new PeerFrame.Forward(1, 1, 1, body, RequestHeader.AckLevel.MAJORITY),
        new PeerFrame.Core(new PeerMessage.Replicate(1, LogPosition.NONE, List.of(entry), 0)),
        new PeerFrame.Core(new PeerMessage.ReplicateAck(1, 1)),
        new PeerFrame.Core(new PeerMessage.Commit(1, 1)));
    ClientCodec.ok(Optional.of("1"), new OkPayload.Sent("#a", 1, 1, "", OptionalInt.empty()));
    ClientCodec.event(
        new ServerEvent.Message("#a", 1, "a", "a", 1, Optional.empty(), Optional.empty(), ""));
  }

  /// A server would otherwise first use these frames when the primary has failed, while writes
  /// wait.
  private static void encodeAndDecodeAnElection() throws FrameException {
    encodeAndDecode(
        new PeerFrame.Core(new PeerMessage.RequestVote(1, true, false, LogPosition.NONE)),
        new PeerFrame.VoteResponse(
            new PeerMessage.VoteResponse(1, true, Optional.of(PeerMessage.VoteDenial.LOG_BEHIND)),
            1));
  }

  private static void encodeAndDecode(PeerFrame... frames) throws FrameException {
    for (PeerFrame frame : frames) {
      PeerCodec.decode(withoutNewline(PeerCodec.encode(new ServerId(1), frame)));
    }
  }

  /// Encodes and decodes samples of the commands that a server generates on its own soon after
  /// starting.
  private static void encodeAndDecodeOwnCommands() throws CommandCodec.UnreadableCommandException {
    for (Command command :
        List.of(
            new Command.Noop(),
            new Command.Seen(0, List.of(1L)),
            new Command.Sessions(0, List.of(new Command.SeenSession(1, 1, 1, "a", 1))))) {
      CommandCodec.decode(CommandCodec.stamp(CommandCodec.body(command), 1));
    }
  }

  private static byte[] withoutNewline(byte[] line) {
    return Arrays.copyOf(line, line.length - 1);
  }
}
