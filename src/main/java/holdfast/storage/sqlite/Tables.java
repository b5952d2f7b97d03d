package holdfast.storage.sqlite;

import static java.util.stream.Collectors.groupingBy;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/// The catalogue of the tables of `holdfast.db`. Snapshots, checksum voting, `check`, `restore` and
/// the deletion of an account, a room or a message follow from it. `TablesTest` compares it with
/// the schema.
public final class Tables {
  /// How a table's rows change, which determines how a snapshot copies them.
  public enum Kind {
    /// Keyed by message id. Every change to a row also adds a `message_change` row for its message.
    BY_MESSAGE,
    /// Keyed by the ascending id of a command. Rows are never changed or deleted.
    APPEND_ONLY,
    /// Like `APPEND_ONLY`, except that rows are deleted when the `ClearedPrefix` passes them. Those
    /// that remain then are never changed or deleted.
    CLEARED,
    /// Small, and copied as a whole.
    MUTABLE,
    /// Derived by each server (see `ConversationIndex`), and neither copied nor compared.
    LOCAL
  }

  /// What a column means to the code that handles all tables alike. Giving a released column an
  /// `OF_` role would change the replay of older logs: write a rule with a command version instead.
  public enum Role {
    /// Nothing. It is the role of a column that is listed without one.
    PLAIN,
    /// The cluster time of a command. `restore` sets it back if it lies in the future.
    TIME,
    /// A deadline. `restore` moves it back by as much as the clocks were ahead.
    EXPIRY,
    /// The account with whose deletion the row is deleted.
    OF_ACCOUNT,
    /// The room with whose closing the row is deleted.
    OF_ROOM,
    /// The message with whose deletion the row is deleted.
    OF_MESSAGE,
    /// An account, room or message whose deletion leaves the row, unless a rule removes it.
    KEPT
  }

  public record Column(String table, String name, Role role) {}

  record Table(String name, Kind kind, int since, String bound, List<Column> columns) {}

  /// A table's first line has its name, its [Kind], the schema version that adds it, and what
  /// bounds it or with what it grows. The indented lines list its columns, each with its [Role].
  /// Servers copy and compare the tables in this order, so keep the order of the released ones.
  private static final String CATALOGUE =
      """
      message | BY_MESSAGE | 1 | grows with messages, until they expire or are purged
        id low high seq sender:kept time:time text reply_to:kept reply_to_seq request_id
        payload_high payload_low edited:time deleted notice files original_time broadcast
      reaction | BY_MESSAGE | 1 | MessageRules.REACTIONS_MAX per message
        message:of_message id emoji account:kept
      expired_reply | BY_MESSAGE | 5 | grows with expired replies
        id root root_seq
      mark | CLEARED | 1 | the read marks of ChatLimits.requestAgeMs; see ClearingRules
        id account:kept low high seq
      room_event | APPEND_ONLY | 1 | grows with changes to rooms and their members
        id part room:kept change account:kept by:kept detail
      request | CLEARED | 1 | the writes of ChatLimits.requestAgeMs, and grows with room_event
        id time:time principal key_high key_low payload_high payload_low code message
      message_change | APPEND_ONLY | 1 | grows with edits, deletions, reactions and expired messages
        id part kind message:kept low high seq account:kept emoji
      mention | APPEND_ONLY | 1 | grows with mentions
        id account:kept room:kept seq
      announcement | APPEND_ONLY | 1 | grows with announcements
        id time:time text until:expiry
      file | APPEND_ONLY | 1 | grows with attachments
        id part file account:kept size time:time
      account | MUTABLE | 1 | grows with accounts, including deleted ones
        id username password_hash generation created:time last_seen:time deleted:time
        disabled:time reset:time uninvited identity creator:kept token_floor kind
        responsible:kept password_issuer:kept
      room | MUTABLE | 1 | grows with rooms, including closed ones
        id name topic private closed:time members pins archiver:kept keeper:kept keeper_role
        closing last_owners guests_only on_hold
      room_member | MUTABLE | 1 | ChatLimits.roomMembersMax per room
        room:kept account:kept role joined joined_seq
      invitation | MUTABLE | 1 | ChatLimits.invitationsMax per room
        room:of_room account:of_account
      invite_code | MUTABLE | 1 | InviteRules.CODES_MAX valid ones per room
        high low room:of_room by:of_account uses until:expiry made external_rooms
      ban | MUTABLE | 1 | ChatLimits.bansMax per room
        room:of_room account:of_account by:kept time:time
      block | MUTABLE | 1 | ChatLimits.blocksMax per account
        account:of_account blocked:kept
      login_session | MUTABLE | 1 | SessionLimits per account
        account:kept id client begin:time last_seen:time ended asker push_endpoint push_p256dh
        push_auth
      preference | MUTABLE | 1 | ChatLimits.preferencesMax and Preferences.PER_KIND_MAX per account
        account:of_account name value
      profile | MUTABLE | 1 | one per account
        account:of_account name folded since:time names faces face_id face
      saved | MUTABLE | 1 | ChatRules.SAVED_MAX per account
        account:of_account message:kept
      message_flag | MUTABLE | 2 | MessageFlag.messagesMax per account and flag
        account:of_account flag message:kept thread named
      administrator | MUTABLE | 2 | one per account
        account:of_account
      admin_action | MUTABLE | 2 | grows with audited actions, until they expire; see AdminAction
        id time:time by:kept kind account:kept room:kept detail
      room_option | MUTABLE | 2 | one per room
        room:kept title posting is_group reserves_all
      webhook | MUTABLE | 1 | WebhookRules.WEBHOOKS_MAX per room
        high low room:of_room account:kept by:kept used:time
      import_item | MUTABLE | 2 | grows with imported accounts and conversations
        id source account:kept low high locked
      expired_prefix | MUTABLE | 5 | one per conversation
        low high seq message:kept id part
      former_name | MUTABLE | 6 | ChatLimits.ALIASES_MAX per account or room
        id part account:kept room:kept name retired
      deletion_reason | MUTABLE | 6 | grows with deletions that have a reason, until their messages go
        message:of_message account:kept reason
      event_text | MUTABLE | 6 | grows with announcements, and with departures that have a reason
        id part account:kept room:kept text
      last_mark | MUTABLE | 6 | one per conversation and reader
        id account:kept low high seq
      timeline | MUTABLE | 1 | EntryId.TIMELINE_NUMBER_MAX
        timeline first_id
      state | MUTABLE | 1 | one row
        one applied_index applied_term applied_id running_digest time:time command_version
        cluster_id key_salt token_key held_id held_since:time held_until:time
      message_index | LOCAL | 1 | grows with messages
        low high last_seq ids
      read_position | LOCAL | 1 | one per conversation and reader
        low high account:kept seq
      account_conversation | LOCAL | 1 | two per direct conversation
        account:kept low high
      reply | LOCAL | 2 | one per reply
        low high seq root_seq sender:kept broadcast
      merge_point | LOCAL | 1 | one row
        one id
      """;

  static final List<Table> ALL =
      Stream.of(CATALOGUE.split("\n(?=\\w)", -1)).map(Tables::parse).toList();

  /// The tables that all servers have alike, at the newest schema version.
  public static final List<String> REPLICATED = replicated(Schema.MAIN.version());

  private static final Map<Role, List<Column>> BY_ROLE =
      ALL.stream().flatMap(table -> table.columns.stream()).collect(groupingBy(Column::role));

  private Tables() {}

  private static Table parse(String entry) {
    String[] fields = entry.strip().split(" \\| |\n +", 5);
    String name = fields[0];
    List<Column> columns =
        Stream.of(fields[4].split("\\s+", -1))
            .map(word -> (word + ":plain").split(":", -1))
            .map(word -> new Column(name, word[0], Role.valueOf(word[1].toUpperCase(Locale.ROOT))))
            .toList();
    return new Table(
        name, Kind.valueOf(fields[1]), Integer.parseInt(fields[2]), fields[3], columns);
  }

  /// Returns the tables of the given kinds that exist at a schema version.
  public static List<String> names(int schema, Kind... kinds) {
    return ALL.stream()
        .filter(table -> table.since <= schema && List.of(kinds).contains(table.kind))
        .map(Table::name)
        .toList();
  }

  public static List<String> replicated(int schema) {
    return names(schema, Kind.BY_MESSAGE, Kind.APPEND_ONLY, Kind.CLEARED, Kind.MUTABLE);
  }

  /// Returns the tables to which commands append rows under their own ids.
  public static List<String> appended(int schema) {
    return names(schema, Kind.APPEND_ONLY, Kind.CLEARED);
  }

  /// Returns a table's first column, with which its primary key begins.
  public static String keyOf(String table) {
    return named(table).columns.getFirst().name;
  }

  private static Table named(String name) {
    return ALL.stream().filter(table -> table.name.equals(name)).findFirst().orElseThrow();
  }

  /// Returns the columns with this role that the database has at its schema version.
  public static List<Column> columns(Sqlite main, Role role) {
    int schema = Schema.versionOf(main);
    return BY_ROLE.get(role).stream()
        .filter(column -> named(column.table).since <= schema)
        .filter(column -> !Schema.MAIN.addsAfter(schema, column.table, column.name))
        .toList();
  }

  /// Deletes the rows that belong to the account, room or message `id`.
  public static void deleteRows(Sqlite main, Role owner, long id) {
    for (Column column : columns(main, owner)) {
      main.query("DELETE FROM " + column.table + " WHERE " + column.name + " = ?")
          .with(id)
          .update();
    }
  }
}
