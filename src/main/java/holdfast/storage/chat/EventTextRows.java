package holdfast.storage.chat;

import holdfast.chat.ChatEvent;
import holdfast.chat.RoomChangeDetail;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;

/// Reads and writes the table `event_text`, which holds announcements and the reasons for leaving a
/// room or removing a member. An erasure must delete those texts, but snapshots in flight and
/// checksum voting rely on the rows of events never changing. Before schema version 6, the texts
/// are in those rows.
record EventTextRows(Sqlite main) {
  boolean exists() {
    return Schema.isAtLeast(main, Schema.VERSION_1_6);
  }

  /// Stores the text of an event by `author`.
  ///
  /// @param room 0 for an announcement
  void add(ChatEvent event, long author, long room, String text) {
    main.query("INSERT INTO event_text(id, part, account, room, text) VALUES (?, ?, ?, ?, ?)")
        .with(event.id(), event.part(), author, room)
        .set(5, text)
        .update();
  }

  /// Returns a query for the id, time and text of the announcements that are neither expired nor
  /// erased. It ends in a condition, to which more can be added.
  String activeAnnouncements() {
    return (exists()
            ? "SELECT id, time, t.text FROM announcement CROSS JOIN event_text t USING (id)"
            : "SELECT id, time, text FROM announcement")
        + " WHERE (until = 0 OR until > (SELECT time FROM state))";
  }

  boolean isErased(long announcement) {
    return exists()
        && main.query("SELECT count(*) FROM event_text WHERE id = ?").with(announcement).number()
            == 0;
  }

  /// Completes an event from `room_event` with its reason, unless that has been erased.
  ChatEvent.RoomChanged withReason(ChatEvent.RoomChanged event) {
    if (!(event.detail() instanceof RoomChangeDetail.Reason) || !exists()) {
      return event;
    }
    return event.with(
        main.query("SELECT text FROM event_text WHERE id = ? AND part = ?")
            .with(event.id(), event.part())
            .<RoomChangeDetail>first(row -> new RoomChangeDetail.Reason(row.getString(1)))
            .orElseGet(RoomChangeDetail.None::new));
  }

  /// Deletes the account's texts, except in rooms on hold.
  void erase(long author) {
    main.query(
            "DELETE FROM event_text WHERE account = ?"
                + " AND room NOT IN (SELECT id FROM room WHERE on_hold)")
        .with(author)
        .update();
  }
}
