package holdfast.storage.chat;

import holdfast.chat.ChatState;
import holdfast.chat.model.Digest;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Profile;
import holdfast.chat.model.Room.RoomBan;
import holdfast.chat.model.Webhook;
import holdfast.storage.sqlite.PreparedQuery;
import holdfast.storage.sqlite.Sqlite;
import java.util.List;
import java.util.Optional;

/// Blocks, profiles, preferences, login sessions, invitations, invite codes and bans, through the
/// writing connection.
abstract class AccountRelations implements ChatState {
  private final PreparedQuery blocksAnybody;
  private final PreparedQuery isBlocked;
  private final PreparedQuery blockCount;
  private final PreparedQuery addBlock;
  private final PreparedQuery removeBlock;
  private final PreparedQuery saved;
  private final PreparedQuery addSaved;
  private final PreparedQuery removeSaved;
  private final PreparedQuery removeSavedOf;
  private final PreparedQuery preference;
  private final PreparedQuery preferenceCount;
  private final PreparedQuery setPreference;
  private final PreparedQuery removePreference;
  private final PreparedQuery profile;
  private final PreparedQuery putProfile;
  private final PreparedQuery removeProfile;
  private final PreparedQuery session;
  private final PreparedQuery sessions;
  private final PreparedQuery putSession;
  private final PreparedQuery removeSession;
  private final PreparedQuery isInvited;
  private final PreparedQuery invitationCount;
  private final PreparedQuery invitationsOf;
  private final PreparedQuery addInvitation;
  private final PreparedQuery removeInvitation;
  private final PreparedQuery removeInvitationsTo;
  private final PreparedQuery removeBlocksOf;
  private final PreparedQuery removeBlocksAgainst;
  private final PreparedQuery removePreferencesOf;
  private final PreparedQuery removeInvitationsOf;
  private final PreparedQuery isBanned;
  private final PreparedQuery banCount;
  private final PreparedQuery addBan;
  private final PreparedQuery removeBan;
  private final PreparedQuery removeBansFrom;
  private final PreparedQuery removeBansOf;
  private final PreparedQuery webhook;
  private final PreparedQuery webhooks;
  private final PreparedQuery putWebhook;
  private final PreparedQuery removeWebhook;
  private final PreparedQuery removeWebhooksOf;
  private final PreparedQuery inviteCode;
  private final PreparedQuery inviteCodeWithId;
  private final PreparedQuery inviteCodeCount;
  private final PreparedQuery putInviteCode;
  private final PreparedQuery removeInviteCode;
  private final PreparedQuery removeInviteCodesUntil;
  private final PreparedQuery removeInviteCodesTo;
  private final PreparedQuery removeInviteCodesBy;

  AccountRelations(Sqlite main) {
    blocksAnybody = main.prepare("SELECT EXISTS (SELECT 1 FROM block WHERE account = ?)");
    isBlocked = main.prepare("SELECT count(*) FROM block WHERE account = ? AND blocked = ?");
    blockCount = main.prepare("SELECT count(*) FROM block WHERE account = ?");
    addBlock = main.prepare("INSERT INTO block(account, blocked) VALUES (?, ?)");
    removeBlock = main.prepare("DELETE FROM block WHERE account = ? AND blocked = ?");
    saved = main.prepare("SELECT message FROM saved WHERE account = ? ORDER BY message DESC");
    addSaved = main.prepare("INSERT INTO saved(account, message) VALUES (?, ?)");
    removeSaved = main.prepare("DELETE FROM saved WHERE account = ? AND message = ?");
    removeSavedOf = main.prepare("DELETE FROM saved WHERE account = ?");
    preference = main.prepare("SELECT value FROM preference WHERE account = ? AND name = ?");
    preferenceCount = main.prepare("SELECT count(*) FROM preference WHERE account = ?");
    setPreference =
        main.prepare(
            "INSERT INTO preference(account, name, value) VALUES (?1, ?2, ?3)"
                + " ON CONFLICT (account, name) DO UPDATE SET value = ?3");
    removePreference = main.prepare("DELETE FROM preference WHERE account = ? AND name = ?");
    profile =
        main.prepare(
            "SELECT name, folded, face, face_id, since, names, faces FROM profile WHERE account = ?");
    putProfile =
        main.prepare(
            "INSERT OR REPLACE INTO profile(account, face_id, since, names, faces, name, folded, face)"
                + " VALUES (?, ?, ?, ?, ?, ?, ?, ?)");
    removeProfile = main.prepare("DELETE FROM profile WHERE account = ?");
    session = main.prepare(ChatRows.SESSIONS + " AND id = ?");
    sessions = main.prepare(ChatRows.SESSIONS + " ORDER BY id");
    putSession =
        main.prepare(
            "INSERT OR REPLACE INTO login_session(account, id, client, begin, last_seen, ended, asker,"
                + " push_endpoint, push_p256dh, push_auth) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)");
    removeSession = main.prepare("DELETE FROM login_session WHERE account = ? AND id = ?");
    isInvited = main.prepare("SELECT count(*) FROM invitation WHERE room = ? AND account = ?");
    invitationCount = main.prepare("SELECT count(*) FROM invitation WHERE room = ?");
    invitationsOf = main.prepare("SELECT room FROM invitation WHERE account = ? ORDER BY room");
    addInvitation = main.prepare("INSERT INTO invitation(room, account) VALUES (?, ?)");
    removeInvitation = main.prepare("DELETE FROM invitation WHERE room = ? AND account = ?");
    removeInvitationsTo = main.prepare("DELETE FROM invitation WHERE room = ?");
    removeBlocksOf = main.prepare("DELETE FROM block WHERE account = ?");
    removeBlocksAgainst = main.prepare("DELETE FROM block WHERE blocked = ?");
    removePreferencesOf = main.prepare("DELETE FROM preference WHERE account = ?");
    removeInvitationsOf = main.prepare("DELETE FROM invitation WHERE account = ?");
    isBanned = main.prepare("SELECT count(*) FROM ban WHERE room = ? AND account = ?");
    banCount = main.prepare("SELECT count(*) FROM ban WHERE room = ?");
    addBan = main.prepare("INSERT INTO ban(room, account, by, time) VALUES (?, ?, ?, ?)");
    removeBan = main.prepare("DELETE FROM ban WHERE room = ? AND account = ?");
    removeBansFrom = main.prepare("DELETE FROM ban WHERE room = ?");
    removeBansOf = main.prepare("DELETE FROM ban WHERE account = ?");
    webhook = main.prepare(ChatRows.WEBHOOK);
    webhooks = main.prepare(ChatRows.WEBHOOKS_OF_ROOM);
    putWebhook = main.prepare("INSERT OR REPLACE INTO webhook VALUES (?, ?, ?, ?, ?, ?)");
    removeWebhook = main.prepare("DELETE FROM webhook WHERE high = ? AND low = ?");
    removeWebhooksOf = main.prepare("DELETE FROM webhook WHERE room = ?");
    inviteCode = ChatRows.inviteCodeQuery(main);
    inviteCodeWithId = main.prepare(ChatRows.INVITE_CODES + " WHERE high = ?");
    inviteCodeCount = main.prepare("SELECT count(*) FROM invite_code WHERE room = ?");
    putInviteCode =
        main.prepare(
            "INSERT OR REPLACE INTO invite_code(high, low, room, by, uses, until, made)"
                + " VALUES (?, ?, ?, ?, ?, ?, ?)");
    removeInviteCode = main.prepare("DELETE FROM invite_code WHERE high = ? AND low = ?");
    removeInviteCodesUntil = main.prepare("DELETE FROM invite_code WHERE until <= ?");
    removeInviteCodesTo = main.prepare("DELETE FROM invite_code WHERE room = ?");
    removeInviteCodesBy = main.prepare("DELETE FROM invite_code WHERE by = ?");
  }

  final boolean blocksAnybody(long account) {
    return blocksAnybody.with(account).number() > 0;
  }

  @Override
  public boolean isBlocked(long account, long blocked) {
    return isBlocked.with(account, blocked).number() > 0;
  }

  @Override
  public int blockCount(long account) {
    return Math.toIntExact(blockCount.with(account).number());
  }

  @Override
  public void addBlock(long account, long blocked) {
    addBlock.with(account, blocked).update();
  }

  @Override
  public void removeBlock(long account, long blocked) {
    removeBlock.with(account, blocked).update();
  }

  @Override
  public List<Long> saved(long account) {
    return saved.with(account).list(row -> row.getLong(1));
  }

  @Override
  public void setSaved(long account, long message, boolean isSaved) {
    (isSaved ? addSaved : removeSaved).with(account, message).update();
  }

  @Override
  public Optional<String> preference(long account, String name) {
    return preference.set(1, account).set(2, name).first(row -> row.getString(1));
  }

  @Override
  public int preferenceCount(long account) {
    return Math.toIntExact(preferenceCount.with(account).number());
  }

  @Override
  public void setPreference(long account, String name, String value) {
    setPreference.set(1, account).set(2, name).set(3, value).update();
  }

  @Override
  public void removePreference(long account, String name) {
    removePreference.set(1, account).set(2, name).update();
  }

  @Override
  public Optional<Profile> profile(long account) {
    return profile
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
    putProfile
        .with(row.account(), row.faceId(), changes.since(), changes.names(), changes.faces())
        .set(6, row.name())
        .set(7, row.folded())
        .set(8, row.face())
        .update();
  }

  @Override
  public Optional<LoginSession> loginSession(long account, long id) {
    return session.with(account, id).first(ChatRows::readSession);
  }

  @Override
  public List<LoginSession> loginSessions(long account) {
    return sessions.with(account).list(ChatRows::readSession);
  }

  @Override
  public void putLoginSession(LoginSession row) {
    LoginSession.Subscription subscription =
        row.subscription().orElse(new LoginSession.Subscription("", "", ""));
    putSession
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
    removeSession.with(account, id).update();
  }

  @Override
  public boolean isInvited(long room, long account) {
    return isInvited.with(room, account).number() > 0;
  }

  @Override
  public int invitationCount(long room) {
    return Math.toIntExact(invitationCount.with(room).number());
  }

  @Override
  public List<Long> invitationsOf(long account) {
    return invitationsOf.with(account).list(row -> row.getLong(1));
  }

  @Override
  public void addInvitation(long room, long account) {
    addInvitation.with(room, account).update();
  }

  @Override
  public void removeInvitation(long room, long account) {
    removeInvitation.with(room, account).update();
  }

  @Override
  public boolean isBanned(long room, long account) {
    return isBanned.with(room, account).number() > 0;
  }

  @Override
  public int banCount(long room) {
    return Math.toIntExact(banCount.with(room).number());
  }

  @Override
  public void addBan(RoomBan ban) {
    addBan.with(ban.room(), ban.account(), ban.by(), ban.time()).update();
  }

  @Override
  public void removeBan(long room, long account) {
    removeBan.with(room, account).update();
  }

  @Override
  public Optional<InviteCode> inviteCode(Digest code) {
    return inviteCode.with(code.high(), code.low()).first(ChatRows::readInviteCode);
  }

  @Override
  public Optional<InviteCode> inviteCodeWithId(long high) {
    return inviteCodeWithId.with(high).first(ChatRows::readInviteCode);
  }

  @Override
  public int inviteCodeCount(long room) {
    return Math.toIntExact(inviteCodeCount.with(room).number());
  }

  @Override
  public void putInviteCode(InviteCode code) {
    putInviteCode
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
    removeInviteCode.with(code.high(), code.low()).update();
  }

  @Override
  public void removeInviteCodesUntil(long time) {
    removeInviteCodesUntil.with(time).update();
  }

  @Override
  public Optional<Webhook> webhook(Digest secret) {
    return webhook.with(secret.high(), secret.low()).first(ChatRows::readWebhook);
  }

  @Override
  public List<Webhook> webhooks(long room) {
    return webhooks.with(room).list(ChatRows::readWebhook);
  }

  @Override
  public void putWebhook(Webhook row) {
    Digest secret = row.secret();
    putWebhook
        .with(secret.high(), secret.low(), row.room(), row.account(), row.by(), row.used())
        .update();
  }

  @Override
  public void removeWebhook(Digest secret) {
    removeWebhook.with(secret.high(), secret.low()).update();
  }

  /// Removes the invitations to a closed room, its invite codes, webhooks and bans.
  final void removeAllFrom(long room) {
    removeInviteCodesTo.with(room).update();
    removeWebhooksOf.with(room).update();
    removeInvitationsTo.with(room).update();
    removeBansFrom.with(room).update();
  }

  /// Removes others' blocks of an account.
  final void removeBlocksAgainst(long account) {
    removeBlocksAgainst.with(account).update();
  }

  /// Removes the rows of a deleted account. Other accounts' blocks of it stay.
  final void removeAllOf(long account) {
    removeInviteCodesBy.with(account).update();
    removeBlocksOf.with(account).update();
    removeProfile.with(account).update();
    removeSavedOf.with(account).update();
    removePreferencesOf.with(account).update();
    removeInvitationsOf.with(account).update();
    removeBansOf.with(account).update();
  }
}
