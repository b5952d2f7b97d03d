package holdfast.storage.snapshot;

import holdfast.storage.sqlite.Schema;
import java.util.List;
import java.util.stream.Stream;

/// The replicated tables, grouped by how their rows change. That determines how a snapshot copies
/// them.
public final class SnapshotTables {
  /// Tables whose rows are never changed or deleted and whose `id` ascends.
  public static final List<String> APPEND_ONLY =
      List.of("mark", "room_event", "request", "message_change", "mention", "announcement", "file");

  /// The tables of messages, their reactions and their remains, all keyed by message id. Every
  /// change to one of their rows also adds a `message_change` row for the affected message.
  public static final List<String> OF_MESSAGES = List.of("message", "reaction", "expired_reply");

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
          "expired_prefix",
          "timeline",
          "state");

  /// All replicated tables.
  public static final List<String> ALL =
      Stream.of(OF_MESSAGES, APPEND_ONLY, MUTABLE).flatMap(List::stream).toList();

  private static final List<String> SINCE_1_5 = List.of("expired_reply", "expired_prefix");

  private SnapshotTables() {}

  /// Returns whether a server's database has the table at the given schema version.
  public static boolean exists(String table, int schema) {
    return schema >= Schema.VERSION_1_5 || !SINCE_1_5.contains(table);
  }

  /// Returns those of `tables` that a server's database has at the given schema version.
  public static List<String> existing(List<String> tables, int schema) {
    return tables.stream().filter(table -> exists(table, schema)).toList();
  }
}
