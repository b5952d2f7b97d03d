package holdfast.simulation;

import holdfast.api.RequestHeader.AckLevel;
import holdfast.api.service.RequestRefused;
import holdfast.chat.Command;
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

/// Somebody who sends texts through one server, with a number of them under way at any time.
final class LongTexts {
  private static final int FIRST_CLIENT = 1_000;

  private final World world;
  private final ServerProcess process;
  private final int client;
  private final int characters;
  private final long pauseUs;
  private final long account;
  private final WriteSession session = new WriteSession();
  private int made;
  private int answered;
  private int refused;
  private boolean stopped;

  LongTexts(World world, ServerProcess process, int characters) {
    this(world, process, FIRST_CLIENT, characters, 0);
  }

  /// @param client tells people from each other
  /// @param pauseUs between an answer and the next text
  LongTexts(World world, ServerProcess process, int client, int characters, long pauseUs) {
    this.client = client;
    this.pauseUs = pauseUs;
    this.world = world;
    this.process = process;
    this.characters = characters;
    this.account = world.directory().anyAccount(new SplittableRandom(FIRST_CLIENT)).orElseThrow();
  }

  void begin(int underWay) {
    for (int i = 0; i < underWay; i++) {
      process.arrive(this::next);
    }
  }

  int answered() {
    return answered;
  }

  int refused() {
    return refused;
  }

  /// Sends no more.
  void stop() {
    stopped = true;
  }

  private void continueLater() {
    if (pauseUs == 0) {
      process.arrive(this::next);
    } else {
      world.agenda().after(pauseUs, () -> process.arrive(this::next));
    }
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
            "text-" + client + "-" + made,
            new Digest(client, made),
            Optional.empty());
    String text = "x".repeat(characters);
    Request request =
        new Request(
            client,
            made,
            key,
            AckLevel.MAJORITY,
            time ->
                new Command.Send(
                    time, key, ConversationId.direct(account, account), text, Optional.empty()));
    world.laws().asked(request);
    process
        .office()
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
      world.agenda().after(1, () -> world.laws().acknowledged(request, outcome));
      answered++;
      continueLater();
    }

    @Override
    public void accepted() {
      throw new IllegalStateException("nobody asked for that");
    }

    @Override
    public void failed(RequestRefused refusal) {
      refused++;
      continueLater();
    }
  }
}
