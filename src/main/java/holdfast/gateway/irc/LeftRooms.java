package holdfast.gateway.irc;

import holdfast.chat.model.Preferences;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;

/// The rooms that the user has left elsewhere, which an automatic JOIN must not enter or create. A
/// client repeats its autojoin list at every start, so [DeviceCursor] stores them for the device.
/// Thread-safe.
final class LeftRooms {
  /// Oldest first.
  private final SequencedSet<String> rooms = new LinkedHashSet<>();

  /// Those whose next JOIN on this connection is deliberate.
  private final Set<String> known = new HashSet<>();

  /// The rooms that this connection is leaving with PART.
  private final Set<String> parting = new HashSet<>();

  synchronized int size() {
    return rooms.size() + known.size() + parting.size();
  }

  /// Records a room that was left before this connection. Returns false if that is recorded
  /// already.
  synchronized boolean add(String room) {
    return rooms.add(room);
  }

  synchronized void onParting(String room) {
    parting.add(room);
  }

  /// Records that a membership has ended while the client is connected.
  synchronized void onLeft(String room) {
    if (!parting.remove(room)) {
      rooms.add(room);
      known.add(room);
    }
  }

  /// Forgets a room that the user has entered, or is invited to.
  synchronized void remove(String room) {
    rooms.remove(room);
    known.remove(room);
  }

  /// Records a JOIN. Returns true if it is taken for an automatic one.
  synchronized boolean rejectsJoin(String room) {
    return rooms.contains(room) && known.add(room);
  }

  /// Returns the newest rooms that fit into a preference, oldest first.
  synchronized Optional<String> value() {
    String names = "";
    for (String room : rooms.reversed()) {
      String more = (room + " " + names).strip();
      if (more.length() > Preferences.VALUE_CHARACTERS_MAX) {
        break;
      }
      names = more;
    }
    return Optional.of(names).filter(list -> !list.isEmpty());
  }
}
