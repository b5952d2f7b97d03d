package holdfast.console;

import holdfast.api.OkPayload;
import holdfast.console.Arguments.BadLineException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Collectors;

/// The names of the accounts and rooms that the console has seen. The collections are concurrent,
/// because tab completion reads them without the lock.
final class KnownNames {
  /// Maximum number of rooms that an error lists.
  private static final int LISTED_MAX = 10;

  private final Set<String> people = new ConcurrentSkipListSet<>();

  private final Set<String> rooms = new ConcurrentSkipListSet<>();

  /// Real names in lower case, by account.
  private final Map<String, String> realNames = new ConcurrentSkipListMap<>();

  /// Titles by room.
  private final Map<String, String> titles = new ConcurrentSkipListMap<>();

  Completion completion() {
    return new Completion(people, realNames, rooms, titles);
  }

  /// Records an `@account` or a `#room`.
  void learn(String name) {
    if (name.startsWith("@")) {
      people.add(name.substring(1));
    } else if (name.startsWith("#")) {
      rooms.add(name);
    }
  }

  /// Records the names for completion, and returns `listed`.
  OkPayload.Users learn(OkPayload.Users listed) {
    for (OkPayload.User user : listed.users()) {
      people.add(user.username());
      user.name().ifPresent(name -> realNames.put(user.username(), name.toLowerCase(Locale.ROOT)));
    }
    return listed;
  }

  /// Records the names for completion, and returns `listed`.
  OkPayload.Rooms learn(OkPayload.Rooms listed) {
    for (OkPayload.RoomInfo room : listed.rooms()) {
      rooms.add(room.room());
      learnTitle(room.room(), room.options().title().orElse(""));
    }
    return listed;
  }

  /// @param title the room's title, or an empty string if it has none
  void learnTitle(String room, String title) {
    if (title.isEmpty()) {
      titles.remove(room);
    } else {
      titles.put(room, title);
    }
  }

  /// Returns a room's title, or an empty string.
  String title(String room) {
    return titles.getOrDefault(room, "");
  }

  /// Returns a conversation's name, preceded by its title if that is known.
  String label(String name) {
    return Optional.ofNullable(titles.get(name))
        .map(title -> TerminalSanitizer.line(title) + " (" + name + ")")
        .orElse(name);
  }

  /// Returns the single element of `rooms`.
  ///
  /// @throws BadLineException if there are several; its message lists them
  String only(List<String> rooms) {
    if (rooms.size() > 1) {
      throw new BadLineException("Several rooms match. " + suggestions(rooms));
    }
    return rooms.getFirst();
  }

  String suggestions(List<String> rooms) {
    String end = rooms.size() > LISTED_MAX ? " and " + (rooms.size() - LISTED_MAX) + " more." : ".";
    return rooms.isEmpty()
        ? "/rooms lists all rooms."
        : rooms.stream()
            .limit(LISTED_MAX)
            .map(this::label)
            .collect(Collectors.joining(", ", "Use one of these names: ", end));
  }
}
