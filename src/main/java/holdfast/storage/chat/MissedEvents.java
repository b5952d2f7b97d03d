package holdfast.storage.chat;

import holdfast.chat.ChatEvent;
import java.util.List;

/// The events that an account missed while it was offline.
public sealed interface MissedEvents {
  /// The part number that stands for "after all events of this command". Each event of a command
  /// has a part number, and no event has a number this high.
  int WHOLE_COMMAND = Integer.MAX_VALUE;

  /// A page of events in log order. One call scans a limited range of the log, so a page may have
  /// few events or none and still have `more`. The next call continues after (`lastId`,
  /// `lastPart`), the last position that was scanned.
  record Page(List<ChatEvent> events, long lastId, int lastPart, boolean more)
      implements MissedEvents {
    public Page {
      events = List.copyOf(events);
    }
  }

  /// The client cannot catch up and must reload: its position belongs to another timeline, is ahead
  /// of this server, or is too far behind.
  record TooOld() implements MissedEvents {}
}
