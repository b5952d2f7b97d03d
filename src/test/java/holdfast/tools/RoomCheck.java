package holdfast.tools;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Compares what people wrote in a room with the messages in the database, and these with what each
/// program showed.
final class RoomCheck {
  private final List<String> stored;
  private final List<String> faults = new ArrayList<>();

  /// @param stored the texts of the room's messages, in order
  RoomCheck(List<String> stored) {
    this.stored = stored;
  }

  /// A line that somebody wrote.
  ///
  /// @param mayBeLost it was given to a program whose server was failing
  record Written(String text, boolean mayBeLost) {}

  /// What the checks so far have found; empty if all is well.
  List<String> faults() {
    return List.copyOf(faults);
  }

  /// Checks the lines of one writer, in the order of writing. Returns how many were lost, which
  /// only those may be that were given to a failing server.
  int checkWriter(String name, List<Written> written) {
    Map<String, Integer> places = new HashMap<>();
    for (int i = 0; i < stored.size(); i++) {
      if (places.put(stored.get(i), i) != null) {
        faults.add("twice in the database: " + stored.get(i));
      }
    }
    int lost = 0;
    int last = -1;
    for (Written line : written) {
      int place = places.getOrDefault(line.text(), -1);
      if (place < 0) {
        lost++;
      }
      if (line.mayBeLost()) {
        // It may also have come late.
        continue;
      }
      if (place < 0) {
        faults.add("%s wrote '%s' at a living server, and it is lost".formatted(name, line.text()));
      } else if (place < last) {
        faults.add("%s wrote '%s' later than it stands".formatted(name, line.text()));
      }
      last = Math.max(last, place);
    }
    return lost;
  }

  /// Checks that a program that keeps its log for ever showed each message of others, in order.
  /// Returns those that it showed more than once, as it may after its server has failed.
  ///
  /// @param own the lines that this user wrote, which the program shows when they are typed
  List<String> checkLog(String name, List<String> shown, Set<String> own) {
    Set<String> others = new LinkedHashSet<>();
    List<String> again = new ArrayList<>();
    for (String text : shown) {
      if (!own.contains(text) && !others.add(text)) {
        again.add(text);
      }
    }
    compare(name, stored.stream().filter(text -> !own.contains(text)).toList(), others);
    Set<String> all = new HashSet<>(shown);
    stored.stream()
        .filter(text -> own.contains(text) && !all.contains(text))
        .forEach(text -> faults.add(name + " was never shown their own '" + text + "'"));
    return again;
  }

  /// Checks that a program shows every message once and in order, whoever wrote it.
  void checkScreen(String name, List<String> shown) {
    compare(name, stored, shown);
  }

  private void compare(String name, List<String> expected, Iterable<String> shown) {
    int place = 0;
    for (String text : shown) {
      String next = place < expected.size() ? expected.get(place) : "nothing more";
      if (!next.equals(text)) {
        faults.add("%s was shown '%s' instead of '%s'".formatted(name, text, next));
        return;
      }
      place++;
    }
    if (place < expected.size()) {
      faults.add("%s was never shown '%s'".formatted(name, expected.get(place)));
    }
  }
}
