package holdfast.storage.chat;

import holdfast.chat.ChatEvent;
import java.util.List;

/// The events that an account missed while it was offline.
public sealed interface MissedEvents {
  /// The part of a position after all events of its command.
  int WHOLE_COMMAND = Integer.MAX_VALUE;

  /// Events in log order. One call reads a limited range of the log, so a page may have few events
  /// or none and still have `more`. Continue from (`lastId`, `lastPart`).
  ///
  /// @param lastId with `lastPart`, the position up to which the log was searched
  record Page(List<ChatEvent> events, long lastId, int lastPart, boolean more)
      implements MissedEvents {
    public Page {
      events = List.copyOf(events);
    }
  }

  /// The position is of another timeline or ahead of this server, or too much has happened since:
  /// the client must reload.
  record TooOld() implements MissedEvents {}
}
