package holdfast.storage.chat;

import holdfast.chat.ChatState;
import holdfast.chat.model.Account;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.Digest;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.MessageFlag;
import holdfast.chat.model.Profile;
import holdfast.chat.model.Room.RoomBan;
import holdfast.chat.model.Webhook;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// Blocks, profiles, preferences, login sessions, invitations, invite codes and bans, through the
/// writing connection.
abstract sealed class AccountRelations extends ChatRows implements ChatState
    permits SqliteChatState {

  AccountRelations(Sqlite main) {
    super(main);
  }

  final int count(String sql, long... values) {
    return Math.toIntExact(main.query(sql).with(values).number());
  }

  final boolean blocksAnybody(long account) {
    return count("SELECT EXISTS (SELECT 1 FROM block WHERE account = ?)", account) > 0;
  }

  @Override
  public boolean isBlocked(long account, long blocked) {
    return count("SELECT count(*) FROM block WHERE account = ? AND blocked = ?", account, blocked)
        > 0;
  }

  @Override
  public int blockCount(long account) {
    return count("SELECT count(*) FROM block WHERE account = ?", account);
  }

  @Override
  public void addBlock(long account, long blocked) {
    main.query("INSERT INTO block(account, blocked) VALUES (?, ?)").with(account, blocked).update();
  }

  @Override
  public void removeBlock(long account, long blocked) {
    main.query("DELETE FROM block WHERE account = ? AND blocked = ?")
        .with(account, blocked)
        .update();
  }

  @Override
  public List<Long> saved(long account) {
    return main.query("SELECT message FROM saved WHERE account = ? ORDER BY message DESC")
        .with(account)
        .list(row -> row.getLong(1));
  }

  @Override
  public void setSaved(long account, long message, boolean isSaved) {
    if (isSaved) {
      main.query("INSERT INTO saved(account, message) VALUES (?, ?)")
          .with(account, message)
          .update();
    } else {
      main.query("DELETE FROM saved WHERE account = ? AND message = ?")
          .with(account, message)
          .update();
    }
  }

  @Override
  public void addFlag(long account, MessageFlag flag, long message) {
    main.query("INSERT OR IGNORE INTO message_flag(account, flag, message) VALUES (?, ?, ?)")
        .with(account, MessageRows.codeOf(flag), message)
        .update();
    main.query(
            """
            DELETE FROM message_flag WHERE account = ?1 AND flag = ?2 AND message = (
              SELECT message FROM message_flag WHERE account = ?1 AND flag = ?2 AND message <> ?3
                ORDER BY message DESC LIMIT 1 OFFSET ?4)
            """)
        .with(account, MessageRows.codeOf(flag), message, flag.messagesMax() - 1)
        .update();
  }

  @Override
  public void removeFlag(long account, MessageFlag flag, long message) {
    main.query("DELETE FROM message_flag WHERE account = ? AND flag = ? AND message = ?")
        .with(account, MessageRows.codeOf(flag), message)
        .update();
  }

  @Override
  public void setAdministrator(long account, boolean isAdministrator) {
    main.query(
            isAdministrator
                ? "INSERT OR IGNORE INTO administrator(account) VALUES (?)"
                : "DELETE FROM administrator WHERE account = ?")
        .with(account)
        .update();
  }

  @Override
  public void addAdminAction(AdminAction action) {
    main.query(
            "INSERT INTO admin_action(id, time, by, account, room, kind, detail)"
                + " VALUES (?, ?, ?, ?, ?, ?, ?)")
        .with(action.id(), action.time(), action.by(), action.account(), action.room())
        .set(6, action.kind().name())
        .set(7, action.detail())
        .update();
  }

  @Override
  public void evictAdminAction() {
    main.query(
            "DELETE FROM admin_action WHERE id = (SELECT id FROM admin_action WHERE NOT "
                + AdminReads.PERMANENT
                + " ORDER BY id DESC LIMIT 1 OFFSET ?)")
        .with(AdminAction.NEWEST_KEPT)
        .update();
  }

  @Override
  public void expireAdminActions(long time, int max) {
    main.query(
            """
            DELETE FROM admin_action WHERE time < ?1 AND id IN (
              SELECT id FROM admin_action WHERE NOT %1$s AND id <= (
                SELECT id FROM admin_action WHERE NOT %1$s ORDER BY id DESC LIMIT 1 OFFSET ?2)
              ORDER BY id LIMIT ?3)
            """
                .formatted(AdminReads.PERMANENT))
        .with(time, AdminAction.NEWEST_KEPT, max)
        .update();
  }

  @Override
  public List<Long> accountsWithOneTimePassword() {
    return main.query("SELECT id FROM account WHERE reset > ? ORDER BY id")
        .with(Account.RESET_REVOKED)
        .list(row -> row.getLong(1));
  }

  @Override
  public Optional<Long> passwordIssuer(long account) {
    return main.query(
            "SELECT by FROM admin_action WHERE account = ?"
                + " AND kind IN ('CREATE_ACCOUNT', 'RESET_PASSWORD') ORDER BY id DESC LIMIT 1")
        .with(account)
        .first(row -> row.getLong(1));
  }

  @Override
  public int resetsByAdministrators(long account) {
    return new AdminReads(main).resets(account).size();
  }

  @Override
  public Optional<String> preference(long account, String name) {
    return main.query("SELECT value FROM preference WHERE account = ? AND name = ?")
        .set(1, account)
        .set(2, name)
        .first(row -> row.getString(1));
  }

  @Override
  public int preferenceCount(long account) {
    return count("SELECT count(*) FROM preference WHERE account = ?", account);
  }

  @Override
  public void setPreference(long account, String name, String value) {
    main.query(
            "INSERT INTO preference(account, name, value) VALUES (?1, ?2, ?3)"
                + " ON CONFLICT (account, name) DO UPDATE SET value = ?3")
        .set(1, account)
        .set(2, name)
        .set(3, value)
        .update();
  }

  @Override
  public void removePreference(long account, String name) {
    main.query("DELETE FROM preference WHERE account = ? AND name = ?")
        .set(1, account)
        .set(2, name)
        .update();
  }

  @Override
  public Optional<Profile> profile(long account) {
    return main.query(
            "SELECT name, folded, face, face_id, since, names, faces FROM profile WHERE account = ?")
        .with(account)
        .first(row ->
            new Profile(
                account,
                row.getString(1),
                row.getString(2),
                row.getString(3),
                row.getLong(4),
                new Profile.Changes(row.getLong(5), row.getInt(6), row.getInt(7))));
  }

  @Override
  public void putProfile(Profile row) {
    Profile.Changes changes = row.changes();
    main.query(
            "INSERT OR REPLACE INTO profile(account, face_id, since, names, faces, name, folded, face)"
                + " VALUES (?, ?, ?, ?, ?, ?, ?, ?)")
        .with(row.account(), row.faceId(), changes.since(), changes.names(), changes.faces())
        .set(6, row.name())
        .set(7, row.folded())
        .set(8, row.face())
        .update();
  }

  @Override
  public Optional<LoginSession> loginSession(long account, long id) {
    return main.query(ChatRows.SESSIONS + " AND id = ?")
        .with(account, id)
        .first(ChatRows::readSession);
  }

  @Override
  public List<LoginSession> loginSessions(long account) {
    return main.query(ChatRows.SESSIONS + " ORDER BY id").with(account).list(ChatRows::readSession);
  }

  @Override
  public void putLoginSession(LoginSession row) {
    LoginSession.Subscription subscription =
        row.subscription().orElse(new LoginSession.Subscription("", "", ""));
    main.query(
            "INSERT OR REPLACE INTO login_session(account, id, client, begin, last_seen, ended, asker,"
                + " push_endpoint, push_p256dh, push_auth) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)")
        .set(1, row.account())
        .set(2, row.id())
        .set(3, row.client())
        .set(4, row.begin())
        .set(5, row.lastSeen())
        .set(6, row.ended() ? 1 : 0)
        .set(7, row.asker())
        .set(8, subscription.endpoint())
        .set(9, subscription.p256dh())
        .set(10, subscription.auth())
        .update();
  }

  @Override
  public void removeLoginSession(long account, long id) {
    main.query("DELETE FROM login_session WHERE account = ? AND id = ?").with(account, id).update();
  }

  @Override
  public boolean isInvited(long room, long account) {
    return count("SELECT count(*) FROM invitation WHERE room = ? AND account = ?", room, account)
        > 0;
  }

  @Override
  public int invitationCount(long room) {
    return count("SELECT count(*) FROM invitation WHERE room = ?", room);
  }

  @Override
  public List<Long> invitationsOf(long account) {
    return main.query("SELECT room FROM invitation WHERE account = ? ORDER BY room")
        .with(account)
        .list(row -> row.getLong(1));
  }

  @Override
  public SortedMap<Long, Long> inviters(long room) {
    SortedMap<Long, Long> inviters = new TreeMap<>();
    main.query(
            "SELECT account, by FROM (SELECT i.account, (SELECT e.by"
                + " FROM room_event e INDEXED BY invitation_event"
                + " WHERE e.room = i.room AND e.account = i.account AND e.change = 'INVITED'"
                + " ORDER BY e.id DESC LIMIT 1) AS by FROM invitation i WHERE i.room = ?)"
                + " WHERE by IS NOT NULL")
        .with(room)
        .list(row -> Map.entry(row.getLong(1), row.getLong(2)))
        .forEach(invitation -> inviters.put(invitation.getKey(), invitation.getValue()));
    return inviters;
  }

  @Override
  public List<Long> roomsWithCredentials() {
    return main.query(
            "SELECT room FROM invitation UNION SELECT room FROM invite_code WHERE room > 0"
                + " UNION SELECT room FROM webhook ORDER BY 1")
        .list(row -> row.getLong(1));
  }

  @Override
  public void addInvitation(long room, long account) {
    main.query("INSERT INTO invitation(room, account) VALUES (?, ?)").with(room, account).update();
  }

  @Override
  public void removeInvitation(long room, long account) {
    main.query("DELETE FROM invitation WHERE room = ? AND account = ?")
        .with(room, account)
        .update();
  }

  @Override
  public boolean isBanned(long room, long account) {
    return count("SELECT count(*) FROM ban WHERE room = ? AND account = ?", room, account) > 0;
  }

  @Override
  public int banCount(long room) {
    return count("SELECT count(*) FROM ban WHERE room = ?", room);
  }

  @Override
  public void addBan(RoomBan ban) {
    main.query("INSERT INTO ban(room, account, by, time) VALUES (?, ?, ?, ?)")
        .with(ban.room(), ban.account(), ban.by(), ban.time())
        .update();
  }

  @Override
  public void removeBan(long room, long account) {
    main.query("DELETE FROM ban WHERE room = ? AND account = ?").with(room, account).update();
  }

  @Override
  public Optional<InviteCode> inviteCodeWithId(long high) {
    return main.query(ChatRows.INVITE_CODES + " WHERE high = ?")
        .with(high)
        .first(ChatRows::readInviteCode);
  }

  @Override
  public int inviteCodeCount(long room) {
    return count("SELECT count(*) FROM invite_code WHERE room = ?", room);
  }

  @Override
  public List<InviteCode> inviteCodes(long room) {
    return main.query(ChatRows.INVITE_CODES + " WHERE room = ? ORDER BY high, low")
        .with(room)
        .list(ChatRows::readInviteCode);
  }

  @Override
  public void putInviteCode(InviteCode code) {
    main.query(
            "INSERT OR REPLACE INTO invite_code(high, low, room, by, uses, until, made)"
                + " VALUES (?, ?, ?, ?, ?, ?, ?)")
        .with(
            code.code().high(),
            code.code().low(),
            code.room(),
            code.by(),
            code.uses(),
            code.until(),
            code.made())
        .update();
  }

  @Override
  public void removeInviteCode(Digest code) {
    main.query("DELETE FROM invite_code WHERE high = ? AND low = ?")
        .with(code.high(), code.low())
        .update();
  }

  @Override
  public void removeInviteCodesOf(long account) {
    main.query("DELETE FROM invite_code WHERE by = ?").with(account).update();
  }

  @Override
  public void removeInviteCodesUntil(long time) {
    main.query("DELETE FROM invite_code WHERE until <= ?").with(time).update();
  }

  @Override
  public void putWebhook(Webhook row) {
    Digest secret = row.secret();
    main.query("INSERT OR REPLACE INTO webhook VALUES (?, ?, ?, ?, ?, ?)")
        .with(secret.high(), secret.low(), row.room(), row.account(), row.by(), row.used())
        .update();
  }

  @Override
  public void removeWebhook(Digest secret) {
    main.query("DELETE FROM webhook WHERE high = ? AND low = ?")
        .with(secret.high(), secret.low())
        .update();
  }

  /// Removes the invitations to a closed room, its invite codes, webhooks and bans.
  final void removeAllFrom(long room) {
    main.query("DELETE FROM invite_code WHERE room = ?").with(room).update();
    main.query("DELETE FROM webhook WHERE room = ?").with(room).update();
    main.query("DELETE FROM invitation WHERE room = ?").with(room).update();
    main.query("DELETE FROM ban WHERE room = ?").with(room).update();
  }

  /// Removes others' blocks of an account.
  final void removeBlocksAgainst(long account) {
    main.query("DELETE FROM block WHERE blocked = ?").with(account).update();
  }

  /// Removes the rows of a deleted account. Other accounts' blocks of it stay.
  final void removeAllOf(long account) {
    setAdministrator(account, false);
    removeInviteCodesOf(account);
    main.query("DELETE FROM block WHERE account = ?").with(account).update();
    main.query("DELETE FROM profile WHERE account = ?").with(account).update();
    main.query("DELETE FROM message_flag WHERE account = ?").with(account).update();
    main.query("DELETE FROM saved WHERE account = ?").with(account).update();
    main.query("DELETE FROM preference WHERE account = ?").with(account).update();
    main.query("DELETE FROM invitation WHERE account = ?").with(account).update();
    main.query("DELETE FROM ban WHERE account = ?").with(account).update();
  }
}
