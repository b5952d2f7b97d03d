package holdfast.simulation;

import holdfast.chat.model.ConversationId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// The ids of the accounts, rooms and messages whose creation was acknowledged to a client. They
/// are all committed, so all clients can share them.
final class KnownIds {
  /// An acknowledged message.
  record Known(ConversationId conversation, long id) {}

  private final List<Long> accounts = new ArrayList<>();
  private final List<Long> rooms = new ArrayList<>();
  private final List<Known> messages = new ArrayList<>();

  void addAccount(long id) {
    accounts.add(id);
  }

  void addRoom(long id) {
    rooms.add(id);
  }

  void addMessage(ConversationId conversation, long id) {
    messages.add(new Known(conversation, id));
  }

  Optional<Long> anyAccount(RandomGenerator random) {
    return any(accounts, random);
  }

  Optional<Long> anyRoom(RandomGenerator random) {
    return any(rooms, random);
  }

  Optional<Known> anyMessage(RandomGenerator random) {
    return any(messages, random);
  }

  private static <T> Optional<T> any(List<T> list, RandomGenerator random) {
    return list.isEmpty() ? Optional.empty() : Optional.of(list.get(random.nextInt(list.size())));
  }

  List<Long> accounts() {
    return List.copyOf(accounts);
  }
}
