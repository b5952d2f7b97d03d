package holdfast.storage.sqlite;

import holdfast.chat.Command;
import holdfast.storage.sqlite.Migration.Column;
import java.util.List;

/// The SQL of each schema version, starting with 1. A released step must never change, because
/// existing files were created with it. A step may depend only on the rows in the database, so that
/// every server gets the same result. For `holdfast.db`, schema version 3 and later are each a
/// [Migration].
final class SchemaSteps {
  /// Schema version 1. Times are ms since the epoch. An id or time of 0 and an empty text mean
  /// "none". `low` and `high` are the two halves of a `ConversationId` or a `Digest`.
  private static final String MAIN_1 =
      """
      -- See AppliedState.
      CREATE TABLE state(one INTEGER PRIMARY KEY CHECK (one = 1),
        applied_index INTEGER NOT NULL DEFAULT 0, applied_term INTEGER NOT NULL DEFAULT 0,
        applied_id INTEGER NOT NULL DEFAULT 0, running_digest BLOB NOT NULL,
        time INTEGER NOT NULL DEFAULT 0, command_version INTEGER NOT NULL DEFAULT 1,
        cluster_id TEXT NOT NULL DEFAULT '', key_salt TEXT NOT NULL DEFAULT '',
        token_key BLOB NOT NULL DEFAULT x'', held_id INTEGER NOT NULL DEFAULT 0,
        held_since INTEGER NOT NULL DEFAULT 0, held_until INTEGER NOT NULL DEFAULT 0) STRICT;
      -- Every timeline but the first, with its first command.
      CREATE TABLE timeline(timeline INTEGER PRIMARY KEY, first_id INTEGER NOT NULL) STRICT;
      -- The outcomes of requests other than stored messages. An empty code means success.
      CREATE TABLE request(id INTEGER PRIMARY KEY, time INTEGER NOT NULL,
        principal INTEGER NOT NULL, key_high INTEGER NOT NULL, key_low INTEGER NOT NULL,
        payload_high INTEGER NOT NULL, payload_low INTEGER NOT NULL,
        code TEXT NOT NULL, message TEXT NOT NULL) STRICT;

      CREATE TABLE account(id INTEGER PRIMARY KEY, username TEXT NOT NULL UNIQUE,
        password_hash TEXT NOT NULL, generation INTEGER NOT NULL, created INTEGER NOT NULL,
        last_seen INTEGER NOT NULL, deleted INTEGER NOT NULL DEFAULT 0,
        disabled INTEGER NOT NULL DEFAULT 0, reset INTEGER NOT NULL DEFAULT 0,
        uninvited INTEGER NOT NULL DEFAULT 0) STRICT;
      CREATE INDEX guest ON account(id) WHERE password_hash = '' AND deleted = 0;
      CREATE INDEX deleted_account ON account(deleted) WHERE deleted > 0;
      CREATE INDEX account_with_password ON account(id) WHERE password_hash <> '';
      -- The avatar (face) comes last, so that reading a name does not load it.
      CREATE TABLE profile(account INTEGER PRIMARY KEY, name TEXT NOT NULL, folded TEXT NOT NULL,
        since INTEGER NOT NULL, names INTEGER NOT NULL, faces INTEGER NOT NULL,
        face_id INTEGER NOT NULL, face TEXT NOT NULL) STRICT;
      CREATE INDEX profile_by_name ON profile(folded);
      CREATE TABLE login_session(account INTEGER NOT NULL, id INTEGER NOT NULL,
        client TEXT NOT NULL, begin INTEGER NOT NULL, last_seen INTEGER NOT NULL,
        ended INTEGER NOT NULL, asker INTEGER NOT NULL DEFAULT 0,
        push_endpoint TEXT NOT NULL DEFAULT '', push_p256dh TEXT NOT NULL DEFAULT '',
        push_auth TEXT NOT NULL DEFAULT '', PRIMARY KEY (account, id)) STRICT, WITHOUT ROWID;
      CREATE INDEX subscribed_session ON login_session(account) WHERE push_endpoint <> '';
      CREATE TABLE preference(account INTEGER NOT NULL, name TEXT NOT NULL, value TEXT NOT NULL,
        PRIMARY KEY (account, name)) STRICT, WITHOUT ROWID;
      CREATE INDEX preference_for_all ON preference(name) WHERE value = 'all';
      CREATE TABLE block(account INTEGER NOT NULL, blocked INTEGER NOT NULL,
        PRIMARY KEY (account, blocked)) STRICT, WITHOUT ROWID;
      CREATE INDEX block_of_account ON block(blocked, account);
      CREATE TABLE saved(account INTEGER NOT NULL, message INTEGER NOT NULL,
        PRIMARY KEY (account, message)) STRICT, WITHOUT ROWID;

      -- closed: when the room was closed. pins: seqs, separated by spaces.
      CREATE TABLE room(id INTEGER PRIMARY KEY, name TEXT NOT NULL, topic TEXT NOT NULL,
        private INTEGER NOT NULL, closed INTEGER NOT NULL, members INTEGER NOT NULL,
        pins TEXT NOT NULL DEFAULT '') STRICT;
      CREATE UNIQUE INDEX open_room ON room(name) WHERE closed = 0;
      CREATE INDEX closed_room ON room(closed) WHERE closed > 0;
      CREATE TABLE room_member(room INTEGER NOT NULL, account INTEGER NOT NULL,
        role INTEGER NOT NULL, joined INTEGER NOT NULL,
        PRIMARY KEY (room, account)) STRICT, WITHOUT ROWID;
      CREATE INDEX room_member_by_account ON room_member(account, room, joined);
      CREATE INDEX room_member_by_role ON room_member(room, role, joined);
      -- detail: the new topic or role
      CREATE TABLE room_event(id INTEGER NOT NULL, part INTEGER NOT NULL, room INTEGER NOT NULL,
        change TEXT NOT NULL, account INTEGER NOT NULL, by INTEGER NOT NULL,
        detail TEXT NOT NULL DEFAULT '', PRIMARY KEY (id, part)) STRICT, WITHOUT ROWID;
      CREATE INDEX room_event_by_account ON room_event(account, id);
      CREATE TABLE invitation(room INTEGER NOT NULL, account INTEGER NOT NULL,
        PRIMARY KEY (room, account)) STRICT, WITHOUT ROWID;
      CREATE INDEX invitation_by_account ON invitation(account, room);
      CREATE TABLE ban(room INTEGER NOT NULL, account INTEGER NOT NULL, by INTEGER NOT NULL,
        time INTEGER NOT NULL, PRIMARY KEY (room, account)) STRICT, WITHOUT ROWID;
      CREATE INDEX ban_of_account ON ban(account, room);
      CREATE TABLE invite_code(high INTEGER NOT NULL, low INTEGER NOT NULL, room INTEGER NOT NULL,
        by INTEGER NOT NULL, uses INTEGER NOT NULL, until INTEGER NOT NULL,
        made INTEGER NOT NULL DEFAULT 0, PRIMARY KEY (high, low)) STRICT, WITHOUT ROWID;
      CREATE INDEX invite_code_of_room ON invite_code(room);
      CREATE TABLE webhook(high INTEGER NOT NULL, low INTEGER NOT NULL, room INTEGER NOT NULL,
        account INTEGER NOT NULL, by INTEGER NOT NULL, used INTEGER NOT NULL,
        PRIMARY KEY (high, low)) STRICT, WITHOUT ROWID;
      CREATE INDEX webhook_of_room ON webhook(room);
      CREATE TABLE announcement(id INTEGER PRIMARY KEY, time INTEGER NOT NULL, text TEXT NOT NULL,
        until INTEGER NOT NULL DEFAULT 0) STRICT;

      -- Appended in log order, with no secondary index: five times cheaper than writing a random
      -- page for each message. A row changes only together with a new row of message_change.
      CREATE TABLE message(id INTEGER PRIMARY KEY, low INTEGER NOT NULL, high INTEGER NOT NULL,
        seq INTEGER NOT NULL, sender INTEGER NOT NULL, time INTEGER NOT NULL, text TEXT NOT NULL,
        reply_to INTEGER NOT NULL, reply_to_seq INTEGER NOT NULL, request_id ANY NOT NULL,
        payload_high INTEGER NOT NULL, payload_low INTEGER NOT NULL,
        edited INTEGER NOT NULL DEFAULT 0, deleted INTEGER NOT NULL DEFAULT 0,
        notice INTEGER NOT NULL DEFAULT 0, files TEXT NOT NULL DEFAULT '') STRICT;
      -- kind: see MessageRows. emoji: MessageChange.detail.
      CREATE TABLE message_change(id INTEGER NOT NULL, part INTEGER NOT NULL,
        kind INTEGER NOT NULL, message INTEGER NOT NULL, low INTEGER NOT NULL,
        high INTEGER NOT NULL, seq INTEGER NOT NULL, account INTEGER NOT NULL,
        emoji TEXT NOT NULL, PRIMARY KEY (id, part)) STRICT, WITHOUT ROWID;
      CREATE INDEX hidden_message ON message_change(account, low, high, seq) WHERE kind = 2;
      CREATE TABLE reaction(message INTEGER NOT NULL, id INTEGER NOT NULL, emoji TEXT NOT NULL,
        account INTEGER NOT NULL, PRIMARY KEY (message, id)) STRICT, WITHOUT ROWID;
      CREATE TABLE mention(id INTEGER NOT NULL, account INTEGER NOT NULL, room INTEGER NOT NULL,
        seq INTEGER NOT NULL, PRIMARY KEY (id, account)) STRICT, WITHOUT ROWID;
      CREATE INDEX mention_of_account ON mention(account, room, seq);
      CREATE TABLE mark(id INTEGER PRIMARY KEY, account INTEGER NOT NULL,
        low INTEGER NOT NULL, high INTEGER NOT NULL, seq INTEGER NOT NULL) STRICT;
      -- id, account, time: those of the message. file: see StoredFile.id.
      CREATE TABLE file(id INTEGER NOT NULL, part INTEGER NOT NULL, file TEXT NOT NULL,
        account INTEGER NOT NULL, size INTEGER NOT NULL, time INTEGER NOT NULL,
        PRIMARY KEY (id, part)) STRICT, WITHOUT ROWID;
      CREATE INDEX file_by_id ON file(file);
      CREATE INDEX file_of_account ON file(account, size, time);

      -- ConversationIndex, which each server derives from the messages and marks up to merge_point.
      CREATE TABLE merge_point(one INTEGER PRIMARY KEY CHECK (one = 1), id INTEGER NOT NULL) STRICT;
      INSERT INTO merge_point VALUES (1, 0);
      -- ids: of consecutive messages up to last_seq, eight bytes each, big-endian.
      CREATE TABLE message_index(low INTEGER NOT NULL, high INTEGER NOT NULL,
        last_seq INTEGER NOT NULL, ids BLOB NOT NULL,
        PRIMARY KEY (low, high, last_seq)) STRICT, WITHOUT ROWID;
      CREATE TABLE read_position(low INTEGER NOT NULL, high INTEGER NOT NULL,
        account INTEGER NOT NULL, seq INTEGER NOT NULL,
        PRIMARY KEY (low, high, account)) STRICT, WITHOUT ROWID;
      CREATE TABLE account_conversation(account INTEGER NOT NULL, low INTEGER NOT NULL,
        high INTEGER NOT NULL, PRIMARY KEY (account, low, high)) STRICT, WITHOUT ROWID;
      """;

  /// Schema version 2, from release 1.1. Each server runs this step when it is upgraded, so servers
  /// run it at different log indexes. The step must therefore not change any replicated row. The
  /// only table that it fills is `reply`, which holds derived data. The other new tables stay empty
  /// until all servers have been upgraded.
  private static final String MAIN_2 =
      """
      -- flag: see MessageFlag.
      CREATE TABLE message_flag(account INTEGER NOT NULL, flag INTEGER NOT NULL,
        message INTEGER NOT NULL, PRIMARY KEY (account, flag, message)) STRICT, WITHOUT ROWID;
      CREATE TABLE administrator(account INTEGER PRIMARY KEY) STRICT;
      -- See AdminAction.
      CREATE TABLE admin_action(id INTEGER PRIMARY KEY, time INTEGER NOT NULL, by INTEGER NOT NULL,
        kind TEXT NOT NULL, account INTEGER NOT NULL, room INTEGER NOT NULL,
        detail TEXT NOT NULL) STRICT;
      CREATE INDEX admin_action_by_account ON admin_action(account);
      -- See RoomOptions.
      CREATE TABLE room_option(room INTEGER PRIMARY KEY, title TEXT NOT NULL,
        posting TEXT NOT NULL) STRICT;
      -- See ImportItem. It has either an account, or a conversation in low and high.
      CREATE TABLE import_item(id INTEGER PRIMARY KEY, source INTEGER NOT NULL,
        account INTEGER NOT NULL, low INTEGER NOT NULL, high INTEGER NOT NULL,
        locked INTEGER NOT NULL) STRICT;
      CREATE INDEX locked_import_item ON import_item(low, high) WHERE locked;

      -- See Identity.credential.
      CREATE INDEX account_by_identity ON account(password_hash) WHERE password_hash GLOB 'oidc *';
      -- See ReplyIndex.
      CREATE TABLE reply(low INTEGER NOT NULL, high INTEGER NOT NULL, seq INTEGER NOT NULL,
        root_seq INTEGER NOT NULL, sender INTEGER NOT NULL,
        PRIMARY KEY (low, high, seq)) STRICT, WITHOUT ROWID;
      CREATE INDEX reply_of_thread ON reply(low, high, root_seq, seq, sender);
      -- First store each reply's parent as its root, then resolve the roots of nested replies.
      INSERT OR IGNORE INTO reply SELECT low, high, seq, reply_to_seq, sender FROM message
        WHERE reply_to_seq > 0 AND reply_to_seq < seq;
      WITH RECURSIVE tree(low, high, seq, root_seq) AS (
        SELECT low, high, seq, root_seq FROM reply r WHERE NOT EXISTS (
          SELECT 1 FROM reply p WHERE p.low = r.low AND p.high = r.high AND p.seq = r.root_seq)
        UNION ALL SELECT c.low, c.high, c.seq, tree.root_seq FROM tree
          CROSS JOIN reply c INDEXED BY reply_of_thread
          ON c.low = tree.low AND c.high = tree.high AND c.root_seq = tree.seq)
      UPDATE reply SET root_seq = tree.root_seq FROM tree
        WHERE reply.low = tree.low AND reply.high = tree.high AND reply.seq = tree.seq
          AND reply.root_seq <> tree.root_seq;
      """;

  /// Schema version 3, from release 1.2. See `Message`, `Account`, `AccountLimit` and
  /// `ChatState.addUnseen` for the columns. Unreleased builds of 1.2 are not supported: their
  /// schema versions 4 and 5 are rejected as unknown, and a different version 3 is quarantined.
  private static final Migration MAIN_3 =
      new Migration(
          Command.VERSION_1_2,
          List.of(
              new Column("message", "original_time", "INTEGER", "0"),
              new Column("message", "broadcast", "INTEGER", "0"),
              new Column("reply", "broadcast", "INTEGER", "0"),
              new Column("account", "identity", "TEXT", "''"),
              new Column("account", "creator", "INTEGER", "0"),
              new Column("room", "archiver", "INTEGER", "0"),
              new Column("message_flag", "thread", "INTEGER", "0"),
              new Column("message_flag", "named", "INTEGER", "0")),
          """
          -- Cast to a blob, because substr stops at a NUL in text. '*': see Account.SSO_PASSWORD_HASH.
          UPDATE account SET identity = CAST(substr(CAST(password_hash AS BLOB), 6) AS TEXT),
            password_hash = '*' WHERE password_hash GLOB 'oidc *';
          DROP INDEX account_by_identity;
          CREATE INDEX account_by_identity ON account(identity) WHERE identity <> '';
          CREATE INDEX account_by_creator ON account(creator) WHERE creator <> 0;
          CREATE INDEX room_by_archiver ON room(archiver) WHERE archiver <> 0;
          CREATE INDEX ban_by_creator ON ban(by);
          CREATE INDEX webhook_by_creator ON webhook(by);
          CREATE INDEX invite_code_by_expiry ON invite_code(until);
          CREATE INDEX invite_code_by_creator ON invite_code(by, until);
          CREATE INDEX login_session_by_use ON login_session(account, ended, last_seen);
          CREATE INDEX invitation_event ON room_event(room, account, id, by)
            WHERE change = 'INVITED';
          CREATE INDEX kick_event ON room_event(account, room, id) WHERE change = 'KICKED';
          CREATE INDEX flag_by_thread ON message_flag(account, flag, named, thread) WHERE thread <> 0;
          """);

  /// Schema version 4, from release 1.3. See `RoomOptions` for the column.
  private static final Migration MAIN_4 =
      new Migration(
          Command.VERSION_1_3, List.of(new Column("room_option", "is_group", "INTEGER", "0")), "");

  /// Schema version 5, from release 1.5. See `Room.Keeper` for the columns of `room`.
  private static final Migration MAIN_5 =
      new Migration(
          Command.VERSION_1_5,
          List.of(
              new Column("account", "token_floor", "INTEGER", "0"),
              new Column("room", "keeper", "INTEGER", "0"),
              new Column("room", "keeper_role", "INTEGER", "0"),
              new Column("room", "guests_only", "INTEGER", "0")),
          """
          CREATE INDEX room_by_keeper ON room(keeper) WHERE keeper <> 0;
          CREATE INDEX posting_event ON room_event(room, id) WHERE change = 'POSTING';
          CREATE INDEX closed_room_by_name ON room(name, id) WHERE closed > 0;
          -- See ExpiredPrefix. id, part: those of the event that last extended it.
          CREATE TABLE expired_prefix(low INTEGER NOT NULL, high INTEGER NOT NULL,
            seq INTEGER NOT NULL, message INTEGER NOT NULL, id INTEGER NOT NULL,
            part INTEGER NOT NULL, PRIMARY KEY (low, high)) STRICT, WITHOUT ROWID;
          CREATE INDEX expired_prefix_by_id ON expired_prefix(id);
          -- The thread of each expired reply. id, root: message ids.
          CREATE TABLE expired_reply(id INTEGER PRIMARY KEY, root INTEGER NOT NULL,
            root_seq INTEGER NOT NULL) STRICT;
          -- Erase replaced topics and titles, and those of closed rooms.
          CREATE INDEX text_event ON room_event(room, change, id) WHERE change IN ('TOPIC', 'TITLE');
          UPDATE room_event SET detail = '' WHERE change IN ('TOPIC', 'TITLE');
          UPDATE room SET topic = '' WHERE closed > 0;
          UPDATE room_option SET title = '' WHERE room IN (SELECT id FROM room WHERE closed > 0);
          """);

  /// Schema version 6, from release 1.6. Each of its tables and columns also belongs in [Tables].
  private static final Migration MAIN_6 =
      new Migration(
          Command.VERSION_1_6,
          List.of(
              // The name of an AccountKind. ChatRows reads it as the first of the new columns.
              new Column("account", "kind", "TEXT", "'ORDINARY'"),
              // The account that is responsible for a bot, or 0.
              new Column("account", "responsible", "INTEGER", "0"),
              // See ChatState.setBotPasswordIssuer.
              new Column("account", "password_issuer", "INTEGER", "0"),
              new Column("room", "on_hold", "INTEGER", "0"),
              // See ChatState.setJoinedSeq.
              new Column("room_member", "joined_seq", "INTEGER", "0"),
              new Column("room_option", "reserves_all", "INTEGER", "0"),
              // The command that closed the room, and its last owners, separated by spaces.
              new Column("room", "closing", "INTEGER", "0"),
              new Column("room", "last_owners", "TEXT", "''"),
              // See InviteCode. The ids are separated by spaces.
              new Column("invite_code", "external_rooms", "TEXT", "''")),
          """
          CREATE INDEX external_account ON account(id) WHERE kind = 'EXTERNAL';
          -- See Account.claimAddress.
          CREATE INDEX claim_address ON account(substr(password_hash, instr(password_hash, '@') + 1))
            WHERE password_hash GLOB '[?]*@*';
          CREATE INDEX account_by_password_issuer ON account(password_issuer) WHERE password_issuer <> 0;
          CREATE INDEX account_by_responsible ON account(responsible) WHERE responsible <> 0;
          -- See NameState. id, part: those of the rename. A row has either an account or a room.
          CREATE TABLE former_name(id INTEGER NOT NULL, part INTEGER NOT NULL,
            account INTEGER NOT NULL, room INTEGER NOT NULL, name TEXT NOT NULL,
            retired INTEGER NOT NULL DEFAULT 0, PRIMARY KEY (id, part)) STRICT, WITHOUT ROWID;
          CREATE INDEX former_name_by_name ON former_name(name);
          CREATE INDEX former_name_of_account ON former_name(account) WHERE account <> 0;
          CREATE INDEX former_name_of_room ON former_name(room) WHERE room <> 0;
          -- Of a room closed earlier, only the account that deleted it or left it last is known.
          -- One that never had a member is from an abandoned import, and reserves no name.
          UPDATE room SET closing = e.id, last_owners = iif(e.account = 0, '', CAST(e.account AS TEXT))
            FROM (SELECT room, max(id) AS id, account FROM room_event WHERE change = 'CLOSED'
              GROUP BY room) e WHERE e.room = room.id
              AND e.room IN (SELECT room FROM room_event WHERE change IN ('CREATED', 'JOINED'));
          CREATE INDEX preference_about_account ON preference(name)
            WHERE name = 'ignore' OR instr(name, '@') > 0;
          -- See KeeperRules.onOwnerDisabled. role 2: owner.
          UPDATE room SET keeper = 0, keeper_role = 0 WHERE keeper <> 0 AND EXISTS (
            SELECT 1 FROM room_member m CROSS JOIN account a ON a.id = m.account
            WHERE m.room = room.id AND m.role = 2 AND a.disabled > 0 AND a.password_hash <> '');
          -- See ClearedRows. The columns are those of mark.
          CREATE TABLE last_mark(id INTEGER PRIMARY KEY, account INTEGER NOT NULL,
            low INTEGER NOT NULL, high INTEGER NOT NULL, seq INTEGER NOT NULL) STRICT;
          CREATE UNIQUE INDEX last_mark_of_reader ON last_mark(low, high, account);
          CREATE INDEX deleted_message ON message_change(low, high, seq) WHERE kind = 1;
          -- message: the newest one of the deletion. Existing reasons move here from message_change,
          -- unless that message has expired, or has been purged (account 0).
          CREATE TABLE deletion_reason(message INTEGER PRIMARY KEY, account INTEGER NOT NULL,
            reason TEXT NOT NULL) STRICT;
          INSERT OR IGNORE INTO deletion_reason SELECT l.message, f.account, f.emoji
            FROM message_change f CROSS JOIN message_change l ON l.id = f.id
              AND l.part = (SELECT max(part) FROM message_change WHERE id = f.id)
            WHERE f.kind = 1 AND f.emoji <> ''
              AND NOT EXISTS (SELECT 1 FROM expired_prefix
                WHERE low = l.low AND high = l.high AND seq >= l.seq)
              AND NOT EXISTS (SELECT 1 FROM message_change
                WHERE kind = 1 AND low = l.low AND high = l.high AND seq = l.seq AND account = 0);
          UPDATE message_change SET emoji = '' WHERE kind = 1 AND emoji <> '';
          -- See EventTextRows. Existing texts move here. The cast is as in schema version 3.
          CREATE TABLE event_text(id INTEGER NOT NULL, part INTEGER NOT NULL,
            account INTEGER NOT NULL, room INTEGER NOT NULL, text TEXT NOT NULL,
            PRIMARY KEY (id, part)) STRICT, WITHOUT ROWID;
          INSERT INTO event_text
            SELECT id, part, by, room, CAST(substr(CAST(detail AS BLOB), 2) AS TEXT) FROM room_event
            WHERE change IN ('LEFT', 'KICKED') AND detail GLOB ':*';
          UPDATE room_event SET detail = ':' WHERE (id, part) IN (SELECT id, part FROM event_text);
          INSERT OR IGNORE INTO event_text SELECT id, 0,
            coalesce((SELECT by FROM admin_action x WHERE x.id = announcement.id), 0), 0, text
            FROM announcement;
          UPDATE announcement SET text = '';
          """);

  private static final String SEARCH_1 =
      """
      -- id: the last id indexed in message_words. member_key: the owning data directory.
      CREATE TABLE searched(one INTEGER PRIMARY KEY CHECK (one = 1), id INTEGER NOT NULL,
        member_key TEXT NOT NULL) STRICT;
      -- rowid: the message's id. Records which messages have which words, but not where.
      CREATE VIRTUAL TABLE message_words USING fts5(words, content='', contentless_delete=1,
        detail=none, tokenize="ascii tokenchars '_-'");
      """;

  /// Schema version 2 of the search index. Release 1.1 also indexes file names, so this step causes
  /// all messages to be indexed again.
  private static final String SEARCH_2 = "UPDATE searched SET id = 0";

  /// Schema version 3 of the search index. See `SearchFile.eraseRemovedWords` for the column.
  private static final String SEARCH_3 =
      "ALTER TABLE searched ADD COLUMN has_removed INTEGER NOT NULL DEFAULT 0";

  private static final String RESCUED_1 =
      """
      -- See RescuedCommand. done: see SqliteRescuedWrites.
      CREATE TABLE rescued(position INTEGER PRIMARY KEY, old_id INTEGER NOT NULL,
        first INTEGER NOT NULL, since INTEGER NOT NULL, command BLOB NOT NULL,
        done INTEGER NOT NULL DEFAULT 0) STRICT;
      CREATE INDEX rescued_waiting ON rescued(position) WHERE done = 0;
      CREATE INDEX rescued_by_id ON rescued(old_id, position);
      CREATE TABLE unreplayable(position INTEGER PRIMARY KEY, old_id INTEGER NOT NULL,
        command BLOB NOT NULL, reason TEXT NOT NULL) STRICT;
      -- The snapshot that is being installed, by the id of its last command.
      CREATE TABLE move(id INTEGER PRIMARY KEY) STRICT;
      """;

  static final List<String> MAIN = List.of(MAIN_1, MAIN_2);
  static final List<Migration> MAIN_MIGRATIONS = List.of(MAIN_3, MAIN_4, MAIN_5, MAIN_6);
  static final List<String> SEARCH = List.of(SEARCH_1, SEARCH_2, SEARCH_3);
  static final List<String> RESCUED = List.of(RESCUED_1);

  private SchemaSteps() {}
}
