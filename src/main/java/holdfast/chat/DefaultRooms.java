package holdfast.chat;

import holdfast.chat.model.Room;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// Decides which rooms new accounts join: those that administrators have chosen, and until then
/// `#general`. A default room is always open and public. It changes nothing.
public final class DefaultRooms {
  /// The maximum number of default rooms.
  public static final int ROOMS_MAX = 20;

  /// The preference of account 0 that has the ids of the chosen rooms, separated by spaces. It is
  /// absent until the first choice.
  static final String PREFERENCE = "default-rooms";

  private static final Pattern ID = Pattern.compile("[0-9]+");

  private final JoiningState state;

  public DefaultRooms(JoiningState state) {
    this.state = state;
  }

  /// Returns the ids of the default rooms, in the order in which they were chosen.
  public List<Long> current() {
    List<Long> rooms =
        chosen()
            .orElseGet(() ->
                state.roomNamed(Room.GENERAL).map(Room::id).filter(this::isOfficial).stream()
                    .toList());
    return rooms.stream()
        .filter(id -> state.room(id).filter(r -> !r.closed() && !r.isPrivate()).isPresent())
        .toList();
  }

  /// Returns the stored choice, which may name rooms that have closed since.
  Optional<List<Long>> chosen() {
    return state
        .preference(0, PREFERENCE)
        .map(text -> ID.matcher(text).results().map(id -> Long.valueOf(id.group())).toList());
  }

  /// Returns whether new accounts may be put into a `#general` that nobody has chosen. Without
  /// administrators, any user can create that room, and would moderate everyone who signs up.
  boolean isOfficial(long room) {
    if (state.commandVersion() < Command.VERSION_1_5) {
      return true;
    }
    Optional<Long> first = state.firstAccount();
    Predicate<Long> isTrusted =
        account -> first.equals(Optional.of(account)) || state.isAdministrator(account);
    // An account has the room's id if the command that created the cluster's first account or
    // administrator created the room, too.
    return state
            .creatorOf(room)
            .map(creator -> creator == room || isTrusted.test(creator))
            .orElse(true)
        || state.owners(room).stream().anyMatch(isTrusted);
  }
}
