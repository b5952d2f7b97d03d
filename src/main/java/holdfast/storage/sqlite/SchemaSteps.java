package holdfast.storage.sqlite;

import java.util.List;

/// The SQL statements for each schema version. A released step is never changed, because files made
/// by it exist. A step may use only the rows that it finds, so that every server gets the same
/// result.
final class SchemaSteps {
  /// The steps of the main file, from version 1.
  static final List<List<String>> MAIN =
      List.of(
          main1(), main2(), main3(), main4(), main5(), main6(), main7(), main8(), main9(), main10(),
          main11(), main12(), main13());

  /// The full-text index. A file of another version is rebuilt.
  static final List<List<String>> SEARCH = List.of(search());

  private SchemaSteps() {}

  private static List<String> main1() {
    return List.of(
        "CREATE TABLE identity(one INTEGER PRIMARY KEY CHECK (one = 1), member_key TEXT NOT NULL) STRICT",
        // vote 0: no vote
        "CREATE TABLE hard_state(one INTEGER PRIMARY KEY CHECK (one = 1), term INTEGER NOT NULL, vote INTEGER NOT NULL) STRICT",
        // cluster_id '': not founded
        """
        CREATE TABLE state(one INTEGER PRIMARY KEY CHECK (one = 1),
          applied_index INTEGER NOT NULL, applied_id INTEGER NOT NULL,
          running_digest BLOB NOT NULL, time INTEGER NOT NULL,
          cluster_id TEXT NOT NULL, token_key BLOB NOT NULL) STRICT
        """,
        // The position before the first entry that is kept.
        "CREATE TABLE log_start(one INTEGER PRIMARY KEY CHECK (one = 1), term INTEGER NOT NULL, log_index INTEGER NOT NULL) STRICT",
        """
        CREATE TABLE log(first_index INTEGER PRIMARY KEY, count INTEGER NOT NULL,
          term INTEGER NOT NULL, checksum INTEGER NOT NULL, entries BLOB NOT NULL) STRICT
        """,
        "CREATE TABLE term_run(first_index INTEGER PRIMARY KEY, term INTEGER NOT NULL) STRICT",
        "CREATE TABLE membership(log_index INTEGER PRIMARY KEY, term INTEGER NOT NULL, command BLOB NOT NULL) STRICT",
        """
        CREATE TABLE account(id INTEGER PRIMARY KEY, username TEXT NOT NULL UNIQUE,
          password_hash TEXT NOT NULL, generation INTEGER NOT NULL,
          created INTEGER NOT NULL, last_seen INTEGER NOT NULL) STRICT
        """,
        """
        CREATE TABLE room(id INTEGER PRIMARY KEY, name TEXT NOT NULL, topic TEXT NOT NULL,
          private INTEGER NOT NULL, closed INTEGER NOT NULL, members INTEGER NOT NULL) STRICT
        """,
        "CREATE UNIQUE INDEX open_room ON room(name) WHERE closed = 0",
        """
        CREATE TABLE room_member(room INTEGER NOT NULL, account INTEGER NOT NULL,
          role INTEGER NOT NULL, joined INTEGER NOT NULL,
          PRIMARY KEY (room, account)) STRICT, WITHOUT ROWID
        """,
        "CREATE INDEX room_member_by_account ON room_member(account, room, joined)",
        "CREATE INDEX room_member_by_role ON room_member(room, role, joined)",
        // Appended in log order, without another index: five times cheaper than touching a random
        // page for each message. reply_to 0: none. request_id: see RequestIdColumn.
        """
        CREATE TABLE message(id INTEGER PRIMARY KEY, low INTEGER NOT NULL, high INTEGER NOT NULL,
          seq INTEGER NOT NULL, sender INTEGER NOT NULL, time INTEGER NOT NULL, text TEXT NOT NULL,
          reply_to INTEGER NOT NULL, reply_to_seq INTEGER NOT NULL, request_id ANY NOT NULL,
          payload_high INTEGER NOT NULL, payload_low INTEGER NOT NULL) STRICT
        """,
        """
        CREATE TABLE mark(id INTEGER PRIMARY KEY, account INTEGER NOT NULL,
          low INTEGER NOT NULL, high INTEGER NOT NULL, seq INTEGER NOT NULL) STRICT
        """,
        """
        CREATE TABLE room_event(id INTEGER NOT NULL, part INTEGER NOT NULL, room INTEGER NOT NULL,
          change TEXT NOT NULL, account INTEGER NOT NULL, by INTEGER NOT NULL,
          PRIMARY KEY (id, part)) STRICT, WITHOUT ROWID
        """,
        "CREATE INDEX room_event_by_account ON room_event(account, id)",
        // code '': done
        """
        CREATE TABLE request(id INTEGER PRIMARY KEY, time INTEGER NOT NULL,
          principal INTEGER NOT NULL, key_high INTEGER NOT NULL, key_low INTEGER NOT NULL,
          payload_high INTEGER NOT NULL, payload_low INTEGER NOT NULL,
          code TEXT NOT NULL, message TEXT NOT NULL) STRICT
        """);
  }

  /// Deletion of accounts, invitations, blocks and preferences.
  private static List<String> main2() {
    return List.of(
        // deleted: time of the deletion; 0: not deleted
        "ALTER TABLE account ADD COLUMN deleted INTEGER NOT NULL DEFAULT 0",
        // detail: the new topic or role
        "ALTER TABLE room_event ADD COLUMN detail TEXT NOT NULL DEFAULT ''",
        // Accounts that may join a room and have not joined yet.
        """
        CREATE TABLE invitation(room INTEGER NOT NULL, account INTEGER NOT NULL,
          PRIMARY KEY (room, account)) STRICT, WITHOUT ROWID
        """,
        "CREATE INDEX invitation_by_account ON invitation(account, room)",
        // account refuses direct messages from blocked
        """
        CREATE TABLE block(account INTEGER NOT NULL, blocked INTEGER NOT NULL,
          PRIMARY KEY (account, blocked)) STRICT, WITHOUT ROWID
        """,
        """
        CREATE TABLE preference(account INTEGER NOT NULL, name TEXT NOT NULL, value TEXT NOT NULL,
          PRIMARY KEY (account, name)) STRICT, WITHOUT ROWID
        """);
  }

  /// Edits, deletion of messages, reactions and mentions.
  private static List<String> main3() {
    return List.of(
        // edited 0: never. Only EDIT and DELETE update a row; they also append to message_change.
        "ALTER TABLE message ADD COLUMN edited INTEGER NOT NULL DEFAULT 0",
        "ALTER TABLE message ADD COLUMN deleted INTEGER NOT NULL DEFAULT 0",
        // kind: see MessageRows. emoji: MessageChange.detail.
        """
        CREATE TABLE message_change(id INTEGER NOT NULL, part INTEGER NOT NULL,
          kind INTEGER NOT NULL, message INTEGER NOT NULL, low INTEGER NOT NULL,
          high INTEGER NOT NULL, seq INTEGER NOT NULL, account INTEGER NOT NULL,
          emoji TEXT NOT NULL, PRIMARY KEY (id, part)) STRICT, WITHOUT ROWID
        """,
        "CREATE INDEX hidden_message ON message_change(account, low, high, seq) WHERE kind = 2",
        """
        CREATE TABLE reaction(message INTEGER NOT NULL, id INTEGER NOT NULL,
          emoji TEXT NOT NULL, account INTEGER NOT NULL,
          PRIMARY KEY (message, id)) STRICT, WITHOUT ROWID
        """,
        // id: the id of the message
        """
        CREATE TABLE mention(id INTEGER NOT NULL, account INTEGER NOT NULL,
          room INTEGER NOT NULL, seq INTEGER NOT NULL,
          PRIMARY KEY (id, account)) STRICT, WITHOUT ROWID
        """,
        "CREATE INDEX mention_of_account ON mention(account, room, seq)");
  }

  /// Last-survivor mode.
  private static List<String> main4() {
    return List.of(
        // See holdfast.chat.dedup.RequestTable.DedupFreeze; held_id 0: no member is outside.
        "ALTER TABLE state ADD COLUMN held_id INTEGER NOT NULL DEFAULT 0",
        "ALTER TABLE state ADD COLUMN held_since INTEGER NOT NULL DEFAULT 0",
        "ALTER TABLE state ADD COLUMN held_until INTEGER NOT NULL DEFAULT 0",
        // See holdfast.chat.model.Timelines: every timeline but (0,0), with its first command.
        """
        CREATE TABLE timeline(timeline INTEGER PRIMARY KEY, first_id INTEGER NOT NULL) STRICT
        """,
        timelinesOfRows(),
        // Local to this server, like identity: clients' writes of lost timelines that must be
        // submitted again, and those that could not be. first: the position of the first write that
        // was rescued together with this one. done: see SqliteRescuedWrites.
        """
        CREATE TABLE rescued(position INTEGER PRIMARY KEY, old_id INTEGER NOT NULL,
          first INTEGER NOT NULL, command BLOB NOT NULL, done INTEGER NOT NULL) STRICT
        """,
        "CREATE INDEX rescued_waiting ON rescued(position) WHERE done = 0",
        "CREATE INDEX rescued_by_id ON rescued(old_id, position)",
        """
        CREATE TABLE unreplayable(position INTEGER PRIMARY KEY, old_id INTEGER NOT NULL,
          command BLOB NOT NULL, reason TEXT NOT NULL) STRICT
        """);
  }

  /// The redo log.
  private static List<String> main5() {
    return List.of(
        // Local to this server, like identity. sequence: these tables include everything up to this
        // record of the redo log. written: its last record that was known to be on disk when this
        // row was written; 0: there is no redo log.
        """
        CREATE TABLE redo(one INTEGER PRIMARY KEY CHECK (one = 1),
          sequence INTEGER NOT NULL, written INTEGER NOT NULL) STRICT
        """,
        "INSERT INTO redo VALUES (1, 1, 0)");
  }

  /// Bans, and what operators do for the users.
  private static List<String> main6() {
    return List.of(
        // The newest version of commands that every member can read.
        "ALTER TABLE state ADD COLUMN command_version INTEGER NOT NULL DEFAULT 1",
        // Times; 0: not disabled, and no one-time password.
        "ALTER TABLE account ADD COLUMN disabled INTEGER NOT NULL DEFAULT 0",
        "ALTER TABLE account ADD COLUMN reset INTEGER NOT NULL DEFAULT 0",
        // Accounts that may not be members of a room.
        """
        CREATE TABLE ban(room INTEGER NOT NULL, account INTEGER NOT NULL,
          by INTEGER NOT NULL, time INTEGER NOT NULL,
          PRIMARY KEY (room, account)) STRICT, WITHOUT ROWID
        """,
        "CREATE INDEX ban_of_account ON ban(account, room)",
        "CREATE TABLE announcement(id INTEGER PRIMARY KEY, time INTEGER NOT NULL, text TEXT NOT NULL) STRICT");
  }

  /// Login sessions, invite codes, and the salt of the cluster's keys.
  private static List<String> main7() {
    return List.of(
        """
        CREATE TABLE login_session(account INTEGER NOT NULL, id INTEGER NOT NULL,
          client TEXT NOT NULL, begin INTEGER NOT NULL, last_seen INTEGER NOT NULL,
          ended INTEGER NOT NULL, PRIMARY KEY (account, id)) STRICT, WITHOUT ROWID
        """,
        // high, low: the digest of the code. room 0: none. by 0: an operator. until: a time.
        """
        CREATE TABLE invite_code(high INTEGER NOT NULL, low INTEGER NOT NULL,
          room INTEGER NOT NULL, by INTEGER NOT NULL, uses INTEGER NOT NULL,
          until INTEGER NOT NULL, PRIMARY KEY (high, low)) STRICT, WITHOUT ROWID
        """,
        "CREATE INDEX invite_code_of_room ON invite_code(room)",
        // A time; 0: none.
        "ALTER TABLE announcement ADD COLUMN until INTEGER NOT NULL DEFAULT 0",
        // The seqs of the pinned messages, with spaces between them.
        "ALTER TABLE room ADD COLUMN pins TEXT NOT NULL DEFAULT ''",
        // The id that the cluster was founded with, which a restored one keeps.
        "ALTER TABLE state ADD COLUMN key_salt TEXT NOT NULL DEFAULT ''",
        "UPDATE state SET key_salt = cluster_id");
  }

  /// Guests and notices.
  private static List<String> main8() {
    return List.of(
        // See Account.isGuest.
        "CREATE INDEX guest ON account(id) WHERE password_hash = '' AND deleted = 0",
        "CREATE INDEX block_of_account ON block(blocked, account)",
        // See Message.notice.
        "ALTER TABLE message ADD COLUMN notice INTEGER NOT NULL DEFAULT 0");
  }

  /// What strangers may store, and what is ended or refused together with what it came from.
  private static List<String> main9() {
    return List.of(
        // See Account.uninvited. Accounts made before count as invited.
        "ALTER TABLE account ADD COLUMN uninvited INTEGER NOT NULL DEFAULT 0",
        // See LoginSession.asker; 0: none.
        "ALTER TABLE login_session ADD COLUMN asker INTEGER NOT NULL DEFAULT 0",
        // See InviteCode.made.
        "ALTER TABLE invite_code ADD COLUMN made INTEGER NOT NULL DEFAULT 0");
  }

  /// When rooms were closed, which was 1 before.
  private static List<String> main10() {
    return List.of(
        """
        UPDATE room SET closed = request.time
          FROM room_event JOIN request ON request.id = room_event.id
          WHERE room_event.change = 'CLOSED' AND room_event.room = room.id AND room.closed = 1
        """,
        "CREATE INDEX closed_room ON room(closed) WHERE closed > 0",
        "CREATE INDEX deleted_account ON account(deleted) WHERE deleted > 0",
        "CREATE INDEX account_with_password ON account(id) WHERE password_hash <> ''");
  }

  private static List<String> main11() {
    // See RescuedCommand.since.
    return List.of("ALTER TABLE rescued ADD COLUMN since INTEGER NOT NULL DEFAULT 0");
  }

  /// Profiles, webhooks, saved messages, files and push subscriptions.
  private static List<String> main12() {
    return List.of(
        // See Profile. The face comes last, so that reading a name does not load it.
        """
        CREATE TABLE profile(account INTEGER PRIMARY KEY, name TEXT NOT NULL, folded TEXT NOT NULL,
          since INTEGER NOT NULL, names INTEGER NOT NULL, faces INTEGER NOT NULL,
          face_id INTEGER NOT NULL, face TEXT NOT NULL) STRICT
        """,
        // A search scans this index instead of the rows with their faces.
        "CREATE INDEX profile_by_name ON profile(folded)",
        // See Webhook. high, low: the digest of the secret.
        """
        CREATE TABLE webhook(high INTEGER NOT NULL, low INTEGER NOT NULL, room INTEGER NOT NULL,
          account INTEGER NOT NULL, by INTEGER NOT NULL, used INTEGER NOT NULL,
          PRIMARY KEY (high, low)) STRICT, WITHOUT ROWID
        """,
        "CREATE INDEX webhook_of_room ON webhook(room)",
        """
        CREATE TABLE saved(account INTEGER NOT NULL, message INTEGER NOT NULL,
          PRIMARY KEY (account, message)) STRICT, WITHOUT ROWID
        """,
        // See FileRows.
        "ALTER TABLE message ADD COLUMN files TEXT NOT NULL DEFAULT ''",
        // id, account, time: those of the message. file: see StoredFile.id.
        """
        CREATE TABLE file(id INTEGER NOT NULL, part INTEGER NOT NULL, file TEXT NOT NULL,
          account INTEGER NOT NULL, size INTEGER NOT NULL, time INTEGER NOT NULL,
          PRIMARY KEY (id, part)) STRICT, WITHOUT ROWID
        """,
        "CREATE INDEX file_by_id ON file(file)",
        "CREATE INDEX file_of_account ON file(account, size, time)",
        // See LoginSession.Subscription; '': none.
        "ALTER TABLE login_session ADD COLUMN push_endpoint TEXT NOT NULL DEFAULT ''",
        "ALTER TABLE login_session ADD COLUMN push_p256dh TEXT NOT NULL DEFAULT ''",
        "ALTER TABLE login_session ADD COLUMN push_auth TEXT NOT NULL DEFAULT ''",
        "CREATE INDEX subscribed_session ON login_session(account) WHERE push_endpoint <> ''",
        // Finds those who want all messages of a room; see PushReads.
        "CREATE INDEX preference_for_all ON preference(name) WHERE value = 'all'");
  }

  /// Finds the timelines of a cluster that was restored or recovered before this version. The first
  /// command of a timeline is a list of members, which leaves no row, so the first command with a
  /// row takes its place. Jumps from the ids of one timeline (2^39 each) to the next, so that few
  /// rows are read.
  private static String timelinesOfRows() {
    String next =
        """
        (SELECT min(id) FROM (
          SELECT min(id) AS id FROM message WHERE id >= %1$s
          UNION ALL SELECT min(id) FROM request WHERE id >= %1$s
          UNION ALL SELECT min(applied_id) FROM state WHERE applied_id >= %1$s))
        """;
    return """
    WITH RECURSIVE first(id) AS (
      SELECT %s
      UNION ALL SELECT %s FROM first WHERE id IS NOT NULL)
    INSERT INTO timeline SELECT id >> 39, id FROM first WHERE id IS NOT NULL
    """
        .formatted(next.formatted("(1 << 39)"), next.formatted("(((first.id >> 39) + 1) << 39)"));
  }

  /// The index of conversations, which is local to this server. See `ConversationIndex`.
  private static List<String> main13() {
    return List.of(
        // id: all messages and read marks up to it are in the next two tables.
        "CREATE TABLE merge_point(one INTEGER PRIMARY KEY CHECK (one = 1), id INTEGER NOT NULL) STRICT",
        "INSERT INTO merge_point VALUES (1, 0)",
        // ids: of consecutive messages up to last_seq, eight bytes each, big-endian. The rows of a
        // conversation have no gaps between them and never change.
        """
        CREATE TABLE message_index(low INTEGER NOT NULL, high INTEGER NOT NULL,
          last_seq INTEGER NOT NULL, ids BLOB NOT NULL,
          PRIMARY KEY (low, high, last_seq)) STRICT, WITHOUT ROWID
        """,
        """
        CREATE TABLE read_position(low INTEGER NOT NULL, high INTEGER NOT NULL,
          account INTEGER NOT NULL, seq INTEGER NOT NULL,
          PRIMARY KEY (low, high, account)) STRICT, WITHOUT ROWID
        """,
        // Direct conversations, written with their first message.
        """
        CREATE TABLE account_conversation(account INTEGER NOT NULL,
          low INTEGER NOT NULL, high INTEGER NOT NULL,
          PRIMARY KEY (account, low, high)) STRICT, WITHOUT ROWID
        """);
  }

  private static List<String> search() {
    return List.of(
        // id: everything up to it is in message_words. member_key: the directory that this file
        // belongs to.
        """
        CREATE TABLE searched(one INTEGER PRIMARY KEY CHECK (one = 1), id INTEGER NOT NULL,
          member_key TEXT NOT NULL) STRICT
        """,
        // rowid: the message's id. Records which messages have which words, but not where; matches
        // are checked in the text. See SearchTerms.
        """
        CREATE VIRTUAL TABLE message_words USING fts5(words, content='', contentless_delete=1,
          detail=none, tokenize="ascii tokenchars '_-'")
        """);
  }
}
