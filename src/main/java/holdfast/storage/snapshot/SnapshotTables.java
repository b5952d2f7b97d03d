package holdfast.storage.snapshot;

import java.util.List;
import java.util.stream.Stream;

/// The replicated tables, grouped by how their rows change. That determines how a snapshot copies
/// them.
public final class SnapshotTables {
  /// Tables whose rows are never changed or deleted and whose `id` ascends.
  public static final List<String> APPEND_ONLY =
      List.of("mark", "room_event", "request", "message_change", "mention", "announcement", "file");

  /// The tables of messages and their reactions, both keyed by message id. Every change to one of
  /// their rows also adds a `message_change` row for the affected message.
  public static final List<String> OF_MESSAGES = List.of("message", "reaction");

  /// Small tables that are copied as a whole.
  public static final List<String> MUTABLE =
      List.of(
          "account",
          "room",
          "room_member",
          "invitation",
          "invite_code",
          "ban",
          "block",
          "login_session",
          "preference",
          "profile",
          "saved",
          "message_flag",
          "administrator",
          "admin_action",
          "room_option",
          "webhook",
          "import_item",
          "timeline",
          "state");

  /// All replicated tables.
  public static final List<String> ALL =
      Stream.of(OF_MESSAGES, APPEND_ONLY, MUTABLE).flatMap(List::stream).toList();

  private SnapshotTables() {}
}
