package holdfast.simulation;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RequestKey;
import holdfast.session.PendingWrite;
import holdfast.session.WriteReply;
import holdfast.session.WriteSession;
import holdfast.wire.CommandCodec;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SplittableRandom;

/// Sends messages of a fixed size through one server, with a fixed number of them in flight.
final class BulkWriter {
  private static final int CLIENT = 1_000;

  private final World world;
  private final ServerProcess process;
  private final int characters;
  private final long account;
  private final WriteSession session = new WriteSession();
  private int made;
  private int acknowledged;
  private int rejected;
  private boolean stopped;

  BulkWriter(World world, ServerProcess process, int characters) {
    this.world = world;
    this.process = process;
    this.characters = characters;
    this.account = world.knownIds().anyAccount(new SplittableRandom(CLIENT)).orElseThrow();
  }

  void begin(int inFlight) {
    for (int i = 0; i < inFlight; i++) {
      process.arrive(this::next);
    }
  }

  int acknowledged() {
    return acknowledged;
  }

  int rejected() {
    return rejected;
  }

  /// Stops sending.
  void stop() {
    stopped = true;
  }

  private void next() {
    if (stopped) {
      return;
    }
    made++;
    RequestKey key =
        new RequestKey(
            account,
            Optional.empty(),
            "text-" + CLIENT + "-" + made,
            new Digest(CLIENT, made),
            Optional.empty());
    String text = "x".repeat(characters);
    Request request =
        new Request(
            CLIENT,
            made,
            key,
            AckLevel.MAJORITY,
            time ->
                TestCommands.send(
                    time, key, ConversationId.direct(account, account), text, Optional.empty()));
    world.invariants().requested(request);
    process
        .driver()
        .pendingWrites()
        .submit(
            session,
            new PendingWrite(
                key,
                CommandCodec.body(request.at().apply(0)),
                request.ack(),
                false,
                new Reply(request),
                process.nanos()));
  }

  private final class Reply implements WriteReply {
    private final Request request;

    Reply(Request request) {
      this.request = request;
    }

    @Override
    public void applied(Outcome outcome, boolean repeat, OptionalInt acked) {
      world.scheduler().after(1, () -> world.invariants().acknowledged(request, outcome));
      acknowledged++;
      process.arrive(BulkWriter.this::next);
    }

    @Override
    public void accepted() {
      throw new IllegalStateException("ack=primary was not requested");
    }

    @Override
    public void failed(RequestRejectedException rejection) {
      rejected++;
      process.arrive(BulkWriter.this::next);
    }
  }
}
