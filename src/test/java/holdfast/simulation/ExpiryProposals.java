package holdfast.simulation;

import holdfast.chat.ChatState;
import holdfast.chat.Command;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/// Proposes EXPIRE and CLEAR commands while faults are injected. Unlike in production, any server
/// proposes them, from a state that may be stale, and regardless of the setting and of the
/// messages' age. The rules alone must keep every invariant.
final class ExpiryProposals {
  private static final long EVERY_US_MAX = 400 * Scheduler.MS;
  private static final int CONVERSATIONS = 3;
  private static final int MESSAGES_MAX = 8;
  private static final int REQUESTS_MAX = 16;

  private final World world;
  private final RandomGenerator random;
  private boolean isStopped;

  ExpiryProposals(World world, RandomGenerator random) {
    this.world = world;
    this.random = random;
  }

  void begin() {
    if (world.plan().expires()) {
      world.scheduler().after(random.nextLong(EVERY_US_MAX), this::propose);
    }
  }

  void stop() {
    isStopped = true;
  }

  private void propose() {
    if (isStopped) {
      return;
    }
    List<Server> servers = world.servers();
    servers
        .get(random.nextInt(servers.size()))
        .process()
        .ifPresent(process ->
            process.arrive(() -> {
              ChatState state = process.disk().chat();
              if (!isStopped && state.commandVersion() >= Command.VERSION_1_5) {
                process.propose(new Command.Expire(0, oldest(state)));
              }
              if (!isStopped && state.commandVersion() >= Command.VERSION_1_6) {
                process.propose(new Command.Clear(0, 1 + random.nextInt(REQUESTS_MAX)));
              }
            }));
    begin();
  }

  /// Returns the ids of the oldest messages of some conversations, sometimes without the first.
  private List<Long> oldest(ChatState state) {
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i < CONVERSATIONS; i++) {
      world
          .knownIds()
          .anyMessage(random)
          .ifPresent(known -> {
            ConversationId conversation = known.conversation();
            long first = state.expired(conversation).seq() + (random.nextInt(8) == 0 ? 2 : 1);
            for (long seq = first + random.nextInt(MESSAGES_MAX); seq >= first; seq--) {
              state.messageAt(conversation, seq).map(Message::id).ifPresent(ids::add);
            }
          });
    }
    return ids;
  }
}
