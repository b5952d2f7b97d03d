package holdfast.chat;

import holdfast.chat.dedup.ClearedPrefix;
import holdfast.chat.dedup.DedupEntry;
import holdfast.chat.dedup.DedupFreeze;
import holdfast.chat.model.Account;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.ExpiredPrefix;
import holdfast.chat.model.Identity;
import holdfast.chat.model.ImportItem;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Message;
import holdfast.chat.model.Message.Reaction;
import holdfast.chat.model.MessageChange;
import holdfast.chat.model.MessageFlag;
import holdfast.chat.model.MessageHeader;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Profile;
import holdfast.chat.model.Retention;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomBan;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.SsoPolicy;
import holdfast.chat.model.Timelines;
import holdfast.chat.model.Webhook;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;

/// The database tables of the state machine. The rules read and write them in log order, on the
/// replica thread. Reads see every earlier write, whether or not it is on disk. The server's
/// implementation uses SQLite, and the simulation's is in memory.
///
/// Read marks, mentions, room events, message changes and requests are append-only, so a client
/// that was offline can catch up by reading their newest rows. Message rows can change: EDIT and
/// DELETE update the message's row, and also append a message change.
public interface ChatState extends NameState, OwnershipState, JoiningState, Visibility.Facts {
  /// Returns the time of the last applied command that carries a timestamp, initially 0.
  long time();

  void setTime(long time);

  void setClusterIdentity(String clusterId, byte[] tokenKey);

  /// Returns the timelines of the applied commands.
  Timelines timelines();

  /// Records that the command `id`, which is being applied, is the first of its timeline.
  void addTimeline(long id);

  /// Returns whether the expiry of deduplication entries is suspended, and since when.
  DedupFreeze dedupFreeze();

  void setDedupFreeze(DedupFreeze freeze);

  /// Raises the command version, and runs the schema migrations that belong to it.
  void setCommandVersion(int version);

  /// Returns the account that is linked to this single sign-on identity.
  Optional<Account> accountOf(Identity identity);

  /// Returns whether an account that is not disabled is linked to a single sign-on identity. Needs
  /// command version 3.
  boolean hasLinkedAccount();

  /// Returns whether single sign-on is required, and which accounts are exempt.
  default SsoPolicy ssoPolicy() {
    return SsoPolicy.ofPreference(preference(0, SsoPolicy.PREFERENCE));
  }

  /// Adds an account. It must be ordinary, and not be linked to a single sign-on identity yet.
  void addAccount(Account account);

  /// Records that a webhook of `creator` has created the account `bot`. Requires command version 3.
  void setCreator(long bot, long creator);

  /// Returns how many of the rows that `limit` covers `account` has now. Requires command version
  /// 3.
  int createdCount(long account, AccountLimit limit);

  /// Returns whether any account exists, even a deleted one.
  boolean hasAccounts();

  /// Returns whether any account has a non-empty password hash. Guests and deleted accounts have an
  /// empty hash, and so do not count.
  boolean hasPasswords();

  /// Returns the ids of the guest accounts, in ascending order.
  List<Long> guests();

  /// Renames a deleted guest account, so that another user can take its name. Also unblocks the
  /// guest for every account that had blocked it.
  void freeName(long account, String newName);

  void setGeneration(long account, long generation);

  void setLastSeen(long account, long time);

  Optional<LoginSession> loginSession(long account, long id);

  /// Returns whether the login session exists and has ended. Called for every write.
  boolean isLoginSessionEnded(long account, long id);

  /// Maps the id of each login session of `account`, including ended ones, to its `asker`. The map
  /// is ordered by id.
  Map<Long, Long> loginSessionAskers(long account);

  /// Returns up to `limit` login sessions of `account` that have not ended, least recently used
  /// first. Ties are ordered by id.
  List<LoginSession> validLoginSessions(long account, int limit);

  /// Returns the ids of the valid sessions that have signed in with a ticket, or of those that have
  /// not, in the order of [#validLoginSessions].
  List<Long> validLoginSessionIds(long account, boolean byTicket);

  /// Returns the number of the account's login sessions that have ended, or that have not.
  int loginSessionCount(long account, boolean ended);

  /// Adds or replaces a login session.
  void putLoginSession(LoginSession session);

  void removeLoginSession(long account, long id);

  /// Returns the account's ended session with the lowest `lastSeen` and id. There must be one.
  LoginSession oldestEndedSession(long account);

  /// Returns the accounts that have at least `min` sessions, valid or ended, in ascending order.
  List<Long> accountsWithSessions(int min);

  /// Returns the time before which a token of the account is valid only if its session has a row,
  /// or 0.
  long tokenFloor(long account);

  /// Requires command version 5.
  void setTokenFloor(long account, long time);

  /// Returns whether a token of the account's current generation has been revoked.
  ///
  /// @param begin the time of its sign-in
  boolean isTokenRevoked(long account, long session, long begin);

  /// Switches the account from its password to single sign-on with `identity`.
  void setIdentity(long account, Identity identity);

  /// Sets a password that the user has chosen. Like any change of the password, this unlinks the
  /// account from single sign-on.
  void setPassword(long account, String passwordHash);

  /// Sets a one-time password at `time`.
  void resetPassword(long account, String passwordHash, long time);

  /// Disables the account as of `time`, or enables it if `time` is 0.
  void setDisabled(long account, long time);

  /// Requires command version 6.
  void setKind(long account, AccountKind kind);

  /// Sets who is responsible for a bot, or 0. Requires command version 6.
  void setResponsible(long bot, long responsible);

  /// The issuer of a bot's password that an administrator knows, but that outlasts their role.
  long LASTING_PASSWORD = -1;

  /// Records that an administrator knows a bot's password, until that changes. Requires command
  /// version 6.
  ///
  /// @param issuer the administrator with whose role the password ends, or [#LASTING_PASSWORD]
  void setBotPasswordIssuer(long bot, long issuer);

  /// Returns whether [#setBotPasswordIssuer] applies to the account's password. Requires command
  /// version 6.
  boolean hasBotPasswordIssuer(long account);

  /// Clears the account's `uninvited` flag. Called when an operator has admitted the user, or the
  /// user has redeemed an invitation.
  void setInvited(long account);

  boolean hasAdministrators();

  /// Grants or revokes the administrator role; idempotent. Deleting the account also revokes the
  /// role.
  void setAdministrator(long account, boolean isAdministrator);

  /// Appends an action to the audit log.
  void addAdminAction(AdminAction action);

  /// Returns the newest entry of this kind in the audit log.
  Optional<AdminAction> lastAdminAction(AdminAction.Kind kind);

  void setAdminActionDetail(long id, String detail);

  /// Trims the audit log after an action has been added. Deletes the one action, if any, that the
  /// addition has pushed out of the newest `AdminAction.NEWEST_KEPT` actions. Permanent actions
  /// (see `AdminAction.NEWEST_KEPT`) are neither counted nor deleted.
  void evictAdminAction();

  /// Deletes up to `max` audit log actions that are older than `time`, oldest first. Permanent
  /// actions are never deleted, nor are the `AdminAction.NEWEST_KEPT` most recent non-permanent
  /// actions.
  void expireAdminActions(long time, int max);

  /// Returns the ids of the accounts that have an unrevoked one-time password, in ascending order.
  /// Accounts whose one-time password has expired are included.
  List<Long> accountsWithOneTimePassword();

  /// Returns the account id of the administrator who most recently set a one-time password for
  /// `account`, by creating the account or by resetting its password. Returns 0 if an operator set
  /// the password, and empty if the audit log has no such entry.
  Optional<Long> passwordIssuer(long account);

  /// Returns how many times administrators have reset the account's password.
  int resetsByAdministrators(long account);

  /// Adds an announcement.
  ///
  /// @param by the administrator, or 0 for an operator
  /// @param until when the announcement expires, or 0 to show it for as long as is allowed
  void addAnnouncement(ChatEvent.Announced announcement, long by, long until);

  /// Returns whether an administrator who has since been erased made the announcement `id`.
  boolean isAnnouncementErased(long id);

  /// Deletes the account's announcements, their excerpts in the audit log, and the reasons that it
  /// gave, except in rooms on hold. Requires command version 6.
  void eraseEventTexts(long account);

  /// Marks the account as deleted at `time` and removes its password, profile, preferences, blocks,
  /// received invitations and bans. Its name and messages stay.
  void deleteAccount(long account, long time);

  /// Returns the number of accounts that `account` has blocked.
  int blockCount(long account);

  void addBlock(long account, long blocked);

  void removeBlock(long account, long blocked);

  /// Removes other accounts' blocks against this account.
  void removeBlocksAgainst(long account);

  /// Returns the ids of the messages that `account` has saved, in descending order. Some may have
  /// been deleted since.
  List<Long> saved(long account);

  void setSaved(long account, long message, boolean isSaved);

  /// Sets the private flag of `account` on a message. An account can have the same flag on at most
  /// `MessageFlag.messagesMax` messages. If that limit is exceeded, the flag is removed from the
  /// oldest flagged message, but never from `message` itself. A flag remains when its message is
  /// deleted or becomes unreadable.
  void addFlag(long account, MessageFlag flag, long message);

  /// Sets the `UNSEEN` flag on a new message. Before command version 3, this is the same as
  /// `addFlag`.
  ///
  /// From that version on, a busy thread cannot displace other flags. The flags of replies are
  /// grouped by `thread` and `isNamed`. If the limit is exceeded, one flag is removed from a group
  /// that has several: preferably a group without `isNamed`, then the largest, then that of the
  /// oldest thread. The group keeps its newest flag and, if possible, its oldest, where the user
  /// will start to read. Only if there is no such group is the oldest of all flags removed.
  ///
  /// @param thread the id of the root if the message is a reply; otherwise 0
  /// @param isNamed whether the reply mentions the account, which may merely follow the thread
  void addUnseen(long account, long message, long thread, boolean isNamed);

  /// Removes a flag, if it is set.
  void removeFlag(long account, MessageFlag flag, long message);

  /// Counts the account's preferences whose names start with `prefix`.
  int preferenceCount(long account, String prefix);

  /// Returns the accounts that have this preference, in ascending order. It must be the ignore list
  /// or the setting of a direct conversation. Requires command version 6.
  List<Long> accountsWithPreference(String name);

  /// Adds or changes a preference.
  void setPreference(long account, String name, String value);

  /// Removes a preference, if it exists.
  void removePreference(long account, String name);

  /// Removes a preference from each member of a room that has it.
  void removePreferenceOfMembers(long room, String name);

  /// Renames a preference of each member of a room that has it, replacing any with the name `to`.
  void movePreferenceOfMembers(long room, String from, String to);

  Optional<Profile> profile(long account);

  /// Adds or replaces a profile.
  void putProfile(Profile profile);

  void addRoom(Room room);

  /// Closes a room without members at `time` and removes its invitations and bans.
  void closeRoom(long room, long time);

  /// Returns when the room was closed, or 0 if it is open.
  long closedAt(long room);

  void setRoomOptions(long room, RoomOptions options);

  /// Puts a room on hold, or lifts its hold. Requires command version 6.
  void setOnHold(long room, boolean isOnHold);

  /// Records which account has archived the room, or 0 if it is reopened. Requires command version
  /// 3.
  void setArchiver(long room, long account);

  /// This and the next three methods require command version 5.
  void setKeeper(long room, Optional<Room.Keeper> keeper);

  /// Returns whether a guest created the room, and only guests have left it since.
  boolean isGuestsOnly(long room);

  void setGuestsOnly(long room, boolean isGuestsOnly);

  /// Returns whether the newest closed room with this name was private.
  boolean wasPrivate(String name);

  void setTopic(long room, String topic);

  void setPrivate(long room, boolean isPrivate);

  /// Sets the seqs of the room's pinned messages, in the order in which they were pinned.
  void setPins(long room, List<Long> seqs);

  /// Returns whether `account` has a pending invitation to the room.
  boolean isInvited(long room, long account);

  int invitationCount(long room);

  /// Returns the rooms to which `account` is invited, in ascending order.
  List<Long> invitationsOf(long account);

  /// Maps each account that is invited to the room to the moderator who last invited it.
  SortedMap<Long, Long> inviters(long room);

  /// Returns the rooms that have an invitation, an invite code or a webhook, in ascending order.
  List<Long> roomsWithCredentials();

  void addInvitation(long room, long account);

  void removeInvitation(long room, long account);

  int banCount(long room);

  /// Returns the bans of a room, ordered by account.
  List<RoomBan> bans(long room);

  void addBan(RoomBan ban);

  void removeBan(long room, long account);

  /// Returns the invite code with this digest, even if it is no longer valid. Codes are deleted
  /// when their room is closed or their creator's account is deleted, so the result is empty in
  /// those cases.
  Optional<InviteCode> inviteCode(Digest code);

  /// Returns the invite code whose digest starts with the 64 bits `high`. Those bits are the code's
  /// public id.
  Optional<InviteCode> inviteCodeWithId(long high);

  /// Returns the number of unexpired invite codes for a room. If `room` is 0, counts the codes that
  /// have no room.
  int inviteCodeCount(long room);

  /// Returns the invite codes for a room, valid or not, ordered by digest. If `room` is 0, returns
  /// the codes that have no room.
  List<InviteCode> inviteCodes(long room);

  /// Adds or replaces an invite code.
  void putInviteCode(InviteCode code);

  void removeInviteCode(Digest code);

  /// Removes the invite codes that `account` has created.
  void removeInviteCodesOf(long account);

  /// Removes up to `max` invite codes that have expired by `time`, ordered by expiry and digest.
  void removeInviteCodesUntil(long time, int max);

  /// Returns the webhook whose secret has this digest, whether or not it is active. A webhook no
  /// longer exists once its room is closed.
  Optional<Webhook> webhook(Digest secret);

  /// Adds or changes a webhook.
  void putWebhook(Webhook webhook);

  void removeWebhook(Digest secret);

  void addMember(RoomMember member);

  /// Records the seq of the room's last message at the time when the member joined. [#readSeq] is
  /// never below it. Requires command version 6.
  void setJoinedSeq(long room, long account, long seq);

  void removeMember(long room, long account);

  /// Removes all members of a room, and returns them in the order of their account ids.
  List<RoomMember> removeMembers(long room);

  void setRole(long room, long account, RoomRole role);

  /// Returns the account ids of a room's members, in ascending order.
  List<Long> accountsIn(long room);

  /// Returns the account that last changed the room's topic or title, or empty if it still has the
  /// one with which it was created. Requires command version 5.
  Optional<Long> lastChangeOfText(long room, ChatEvent.RoomChange text);

  /// Returns whether `account` was kicked from the room at any point after the command with this
  /// `id`.
  boolean wasKickedSince(long id, long room, long account);

  Optional<Message> message(long id);

  /// Returns a message without reading its text.
  Optional<MessageHeader> messageHeader(long id);

  void addMessage(Message message);

  /// Returns the seq of the root of the thread that contains the message `seq`, or `seq` itself if
  /// that message is not a reply. The result is derived locally by each server and is not part of
  /// the replicated state. It may therefore be used in events, but never in rows or outcomes.
  long threadRoot(ConversationId conversation, long seq);

  /// Returns the message `seq` of a conversation, unless it has been purged.
  Optional<Message> messageAt(ConversationId conversation, long seq);

  Optional<ImportItem> importItem(long id);

  /// Adds or replaces the record of an imported account or conversation.
  void putImportItem(ImportItem item);

  void removeImportItem(long id);

  /// Returns the conversations that are being imported.
  List<ConversationId> lockedConversations();

  /// Returns whether the file with this id has ever been attached to a message.
  boolean isFileSent(String id);

  /// The pseudo account id under which a mention of all room members is recorded.
  long ALL_MEMBERS = 0;

  /// Records that a message in the room mentions the member `account`, which may be `ALL_MEMBERS`.
  void addMention(long message, long account, ConversationId room, long seq);

  /// Returns the id of the newest message that mentions all members of the room.
  Optional<Long> lastMentionOfAll(ConversationId room);

  void editMessage(long message, String text, long edited);

  /// Returns the message to which the file `id` was attached, unless it has been purged.
  Optional<Message> messageWithFile(String id);

  /// Replaces the attachments of a message.
  void setFiles(long message, List<Attachment> files);

  /// Replaces the message with a tombstone, without text, files and reactions.
  void deleteMessage(long message);

  /// Stores the reason that `account` gave for a deletion, until the newest of the deleted
  /// messages, `message`, expires or is purged. Requires command version 6.
  void addDeletionReason(long message, long account, String reason);

  /// Deletes the row and the reactions of a message that no account can read any more.
  void purgeMessage(long message);

  default Retention retention() {
    return Retention.ofPreference(preference(0, Retention.PREFERENCE));
  }

  /// Returns the conversation's messages that retention has deleted. They count as read.
  ExpiredPrefix expired(ConversationId conversation);

  /// Deletes the row and the reactions of a conversation's oldest message. Its replies stay in
  /// their thread. The same command must then call [#setExpired].
  void expireMessage(Message message);

  /// Extends the conversation's [#expired] messages up to the one with the id `message`, and keeps
  /// `event` for clients that catch up.
  void setExpired(ChatEvent.Expired event, long message);

  /// Records a change to a message, so that offline clients can catch up.
  void addChange(MessageChange change);

  /// Returns whether `account` has hidden the message with that seq.
  boolean isHidden(long account, ConversationId conversation, long seq);

  /// Returns the number of messages that `account` has hidden in the conversation.
  int hiddenCount(long account, ConversationId conversation);

  /// Returns the reactions to a message, oldest first.
  List<Reaction> reactions(long message);

  void addReaction(Reaction reaction);

  void removeReaction(Reaction reaction);

  /// Returns the seq up to which `account` has read the conversation, initially 0. The position
  /// advances when the account marks messages as read, sends a message, or joins the room.
  long readSeq(long account, ConversationId conversation);

  /// Records that the command `id` has moved the read position of `account` to `seq`.
  void addMark(long id, long account, ConversationId conversation, long seq);

  /// Records a change to a room, so that offline clients can catch up.
  void addRoomEvent(ChatEvent.RoomChanged event);

  /// Records a request and its outcome for deduplication. Not needed for a request that stored a
  /// message, because the message's row serves as its record.
  void addRequest(DedupEntry request, Outcome outcome);

  /// Returns the outcome that [#addRequest] recorded for the command `id`.
  Optional<Outcome> requestOutcome(long id);

  /// Passes the recorded requests whose time is `since` or later to `into`, oldest first. If there
  /// are more than `limit`, passes only the newest `limit`. Requests that stored a message are
  /// included. Returns the id of the newest request that was left out or cleared, or 0 if there is
  /// none.
  long newestRequests(long since, int limit, Consumer<DedupEntry> into);

  default ClearedPrefix cleared() {
    return ClearedPrefix.ofPreference(preference(0, ClearedPrefix.PREFERENCE));
  }

  /// Examines the first `limit` requests that [#addRequest] recorded after the id `after`. Returns
  /// the id of the last one that is older than `time`, or `after` if there is none.
  long lastRequestBefore(long time, long after, int limit);

  /// Deletes the recorded requests with ids after `after` and up to `upTo`, except those that hold
  /// the time of a room event. Of the read marks up to `upTo`, only the newest of each account and
  /// conversation remains. The same command must then extend [#cleared].
  void clearRows(long after, long upTo);
}
