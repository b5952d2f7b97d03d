package holdfast.tools;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Compares the messages in the database with what users wrote in a room, and with what each client
/// showed.
final class RoomCheck {
  private final List<String> stored;
  private final List<String> faults = new ArrayList<>();

  /// @param stored the texts of the room's messages, in order
  RoomCheck(List<String> stored) {
    this.stored = stored;
  }

  /// A line that a user wrote.
  ///
  /// @param mayBeLost whether it was typed while the client's server was failing
  record Written(String text, boolean mayBeLost) {}

  /// Returns the faults found so far.
  List<String> faults() {
    return List.copyOf(faults);
  }

  /// Checks one writer's lines, given in the order of writing, and returns how many were lost. Only
  /// lines sent to a failing server may be lost.
  int checkWriter(String name, List<Written> written) {
    Map<String, Integer> positions = new HashMap<>();
    for (int i = 0; i < stored.size(); i++) {
      if (positions.put(stored.get(i), i) != null) {
        faults.add("duplicate in the database: " + stored.get(i));
      }
    }
    int lost = 0;
    int last = -1;
    for (Written line : written) {
      int position = positions.getOrDefault(line.text(), -1);
      if (position < 0) {
        lost++;
      }
      if (line.mayBeLost()) {
        // Such a line may also be stored out of order.
        continue;
      }
      if (position < 0) {
        faults.add(
            "%s wrote '%s' at a healthy server, but it was lost".formatted(name, line.text()));
      } else if (position < last) {
        faults.add("%s wrote '%s' after a line that is stored later".formatted(name, line.text()));
      }
      last = Math.max(last, position);
    }
    return lost;
  }

  /// Checks that an append-only client log contains all messages from other users, in order.
  /// Returns those that it contains more than once, which is allowed after a server failure.
  ///
  /// @param own this user's lines, which the client shows as soon as they are typed
  List<String> checkLog(String name, List<String> shown, Set<String> own) {
    Set<String> others = new LinkedHashSet<>();
    List<String> duplicates = new ArrayList<>();
    for (String text : shown) {
      if (!own.contains(text) && !others.add(text)) {
        duplicates.add(text);
      }
    }
    compare(name, stored.stream().filter(text -> !own.contains(text)).toList(), others);
    Set<String> all = new HashSet<>(shown);
    stored.stream()
        .filter(text -> own.contains(text) && !all.contains(text))
        .forEach(text -> faults.add(name + " was never shown their own '" + text + "'"));
    return duplicates;
  }

  /// Checks that a client shows every message exactly once and in order, including the user's own.
  void checkScreen(String name, List<String> shown) {
    compare(name, stored, shown);
  }

  private void compare(String name, List<String> expected, Iterable<String> shown) {
    int position = 0;
    for (String text : shown) {
      String next = position < expected.size() ? expected.get(position) : "nothing more";
      if (!next.equals(text)) {
        faults.add("%s was shown '%s' instead of '%s'".formatted(name, text, next));
        return;
      }
      position++;
    }
    if (position < expected.size()) {
      faults.add("%s was never shown '%s'".formatted(name, expected.get(position)));
    }
  }
}
