package holdfast.chat;

import holdfast.chat.dedup.DedupEntry;
import holdfast.chat.dedup.DedupFreeze;
import holdfast.chat.model.Account;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Identity;
import holdfast.chat.model.ImportItem;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Message;
import holdfast.chat.model.Message.Reaction;
import holdfast.chat.model.MessageChange;
import holdfast.chat.model.MessageFlag;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.Profile;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomBan;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import holdfast.chat.model.Timelines;
import holdfast.chat.model.Webhook;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Consumer;

/// The chat tables as the rules read and write them, on the replica thread, in log order. Reads see
/// every earlier write, whether it is on disk or not. The server's implementation uses SQLite, the
/// simulation's is in memory.
///
/// Rows of marks, mentions, room events, message changes and requests are only ever appended, which
/// is how clients catch up from them. Message rows are appended, too; EDIT and DELETE update them
/// and append a message change.
public interface ChatState {
  /// The time of the last applied command that has one; 0 at first.
  long time();

  void setTime(long time);

  void setClusterIdentity(String clusterId, byte[] tokenKey);

  /// The timelines of the commands applied.
  Timelines timelines();

  /// Records that the command `id`, which is being applied, is the first of its timeline.
  void addTimeline(long id);

  /// The current restriction on forgetting requests.
  DedupFreeze dedupFreeze();

  void setDedupFreeze(DedupFreeze freeze);

  /// The newest version of commands that every member can read; 1 at first.
  int commandVersion();

  /// Raises the command version, and runs the migrations of the schema that belong to it.
  void setCommandVersion(int version);

  Optional<Account> account(long id);

  Optional<Account> accountNamed(String username);

  /// The account that signs in as `identity`.
  Optional<Account> accountOf(Identity identity);

  /// Adds an account, which has no identity yet.
  void addAccount(Account account);

  /// Whether there is an account with a password.
  boolean hasPasswords();

  /// The ids of the guests' accounts, ascending.
  List<Long> guests();

  /// Frees the name of a guest whose account is deleted: gives the account another name, and
  /// removes the blocks of it.
  void freeName(long account, String newName);

  void setGeneration(long account, long generation);

  void setLastSeen(long account, long time);

  Optional<LoginSession> loginSession(long account, long id);

  /// The login sessions of `account`, also those that have ended, in the order of their ids.
  List<LoginSession> loginSessions(long account);

  /// Adds or replaces a login session.
  void putLoginSession(LoginSession session);

  void removeLoginSession(long account, long id);

  /// Replaces the account's password with an identity.
  void setIdentity(long account, Identity identity);

  /// Sets a password that the user has chosen. Every change of the password removes the identity.
  void setPassword(long account, String passwordHash);

  /// Sets a one-time password at `time`.
  void resetPassword(long account, String passwordHash, long time);

  /// Disables the account since `time`; 0: enables it.
  void setDisabled(long account, long time);

  /// Records that an operator or an invitation has let the user in.
  void setInvited(long account);

  boolean isAdministrator(long account);

  /// Sets the mark, whether or not the account has it. Deleting the account removes it.
  void setAdministrator(long account, boolean isAdministrator);

  /// Appends an action to the audit log.
  void addAdminAction(AdminAction action);

  /// Removes the action that precedes the `AdminAction.NEWEST_KEPT` newest. Permanent actions are
  /// neither counted nor removed.
  void evictAdminAction();

  /// Removes up to `max` of the oldest actions, if they are from before `time`. Keeps the permanent
  /// ones, and the `AdminAction.NEWEST_KEPT` newest of the others.
  void expireAdminActions(long time, int max);

  /// The accounts with a one-time password that is not revoked, ascending. It may have expired.
  List<Long> accountsWithOneTimePassword();

  /// The administrator who last created the account or reset its password; 0: an operator. Empty if
  /// the audit log has no such action.
  Optional<Long> passwordIssuer(long account);

  /// How often administrators have reset the account's password.
  int resetsByAdministrators(long account);

  /// Adds an announcement of an operator.
  ///
  /// @param until when it need not be shown any more; 0: no such time
  void addAnnouncement(ChatEvent.Announced announcement, long until);

  /// Marks the account as deleted at `time` and removes its password, profile, preferences, blocks,
  /// received invitations and bans. Its name and messages stay.
  void deleteAccount(long account, long time);

  /// Whether `account` refuses direct messages from `blocked`. Called for every direct message.
  boolean isBlocked(long account, long blocked);

  /// The number of accounts that `account` blocks.
  int blockCount(long account);

  void addBlock(long account, long blocked);

  void removeBlock(long account, long blocked);

  /// The ids of the messages that `account` has saved, descending. They may be deleted since.
  List<Long> saved(long account);

  void setSaved(long account, long message, boolean isSaved);

  /// Sets a flag of `account`. At the flag's limit, the oldest other message loses it. Flags stay
  /// when their message is deleted or can no longer be read.
  void addFlag(long account, MessageFlag flag, long message);

  /// Removes a flag, if it is set.
  void removeFlag(long account, MessageFlag flag, long message);

  Optional<String> preference(long account, String name);

  int preferenceCount(long account);

  /// Adds or changes a preference.
  void setPreference(long account, String name, String value);

  void removePreference(long account, String name);

  Optional<Profile> profile(long account);

  /// Adds or replaces a profile.
  void putProfile(Profile profile);

  Optional<Room> room(long id);

  /// The open room with this name (which includes `#`).
  Optional<Room> roomNamed(String name);

  void addRoom(Room room);

  /// Closes a room without members at `time` and removes its invitations and bans.
  void closeRoom(long room, long time);

  /// When the room was closed; 0: it is open.
  long closedAt(long room);

  /// The room's title, and who may post in it. Called for every message.
  RoomOptions roomOptions(long room);

  void setRoomOptions(long room, RoomOptions options);

  void setTopic(long room, String topic);

  void setPrivate(long room, boolean isPrivate);

  /// Sets the seqs of the room's pinned messages, in the order in which they were pinned.
  void setPins(long room, List<Long> seqs);

  /// Whether `account`, which is not a member, was invited to the room.
  boolean isInvited(long room, long account);

  int invitationCount(long room);

  /// The rooms to which `account` is invited, ascending.
  List<Long> invitationsOf(long account);

  /// Maps each account that is invited to the room to the moderator who last invited it.
  SortedMap<Long, Long> inviters(long room);

  /// The rooms that have an invitation, an invite code or a webhook, ascending.
  List<Long> roomsWithCredentials();

  void addInvitation(long room, long account);

  void removeInvitation(long room, long account);

  /// Whether `account` may not be a member of the room.
  boolean isBanned(long room, long account);

  int banCount(long room);

  void addBan(RoomBan ban);

  void removeBan(long room, long account);

  /// The code, valid or not. A code of a closed room, or of a deleted account, is removed.
  Optional<InviteCode> inviteCode(Digest code);

  /// The code whose digest has this first half.
  Optional<InviteCode> inviteCodeWithId(long high);

  /// The number of codes for a room; 0: of those for none.
  int inviteCodeCount(long room);

  /// The codes for a room, valid or not, in the order of their digests; 0: those for none.
  List<InviteCode> inviteCodes(long room);

  /// Adds or changes a code.
  void putInviteCode(InviteCode code);

  void removeInviteCode(Digest code);

  /// Removes the codes that `account` has made.
  void removeInviteCodesOf(long account);

  /// Removes the codes that ended up to that time.
  void removeInviteCodesUntil(long time);

  /// The webhook, working or not. Those of a closed room are removed.
  Optional<Webhook> webhook(Digest secret);

  /// The webhooks of a room, in the order of their digests.
  List<Webhook> webhooks(long room);

  /// Adds or changes a webhook.
  void putWebhook(Webhook webhook);

  void removeWebhook(Digest secret);

  Optional<RoomMember> member(long room, long account);

  void addMember(RoomMember member);

  void removeMember(long room, long account);

  void setRole(long room, long account, RoomRole role);

  /// The members of a room, ascending.
  List<Long> accountsIn(long room);

  int memberCount(long room);

  /// The number of owners of the room.
  int ownerCount(long room);

  /// The member that becomes owner when the last owner leaves: the longest-standing moderator, or
  /// else member, other than `leaving`. A guest only if all are guests.
  Optional<RoomMember> successor(long room, long leaving);

  /// Whether `account` was kicked from the room after the command `id`.
  boolean wasKickedSince(long id, long room, long account);

  /// The rooms of `account`, ascending.
  List<Long> roomsOf(long account);

  Optional<Message> message(long id);

  /// The seq of the conversation's last message; 0 if it is empty.
  long lastSeq(ConversationId conversation);

  void addMessage(Message message);

  /// The seq of the root of the thread that has the message `seq`; `seq` itself if it is no reply.
  /// Derived by each server, so it may appear in events, but never in rows or outcomes.
  long threadRoot(ConversationId conversation, long seq);

  /// The message `seq` of a conversation, unless it is purged.
  Optional<Message> messageAt(ConversationId conversation, long seq);

  Optional<ImportItem> importItem(long id);

  /// Adds or replaces an item.
  void putImportItem(ImportItem item);

  void removeImportItem(long id);

  /// The conversations of the locked items.
  List<ConversationId> lockedConversations();

  /// Whether a message has or had the file with this id.
  boolean isFileSent(String id);

  /// Stands for all members of a room in a mention.
  long ALL_MEMBERS = 0;

  /// Records that a message of the room mentions its member `account`, or `ALL_MEMBERS`.
  void addMention(long message, long account, ConversationId room, long seq);

  /// The id of the newest message that mentions all members of the room.
  Optional<Long> lastMentionOfAll(ConversationId room);

  void editMessage(long message, String text, long edited);

  /// The message that the file `id` was sent with, unless it is purged.
  Optional<Message> messageWithFile(String id);

  /// Replaces the descriptions of a message's files.
  void setFiles(long message, List<Attachment> files);

  /// Replaces the message with a tombstone, without text, files and reactions.
  void deleteMessage(long message);

  /// Deletes the row of a message that nobody can read any more, and its reactions.
  void purgeMessage(long message);

  /// Records a change of a message, for clients that were offline.
  void addChange(MessageChange change);

  /// Whether `account` has hidden the message with that seq.
  boolean isHidden(long account, ConversationId conversation, long seq);

  /// The number of messages of the conversation that `account` has hidden.
  int hiddenCount(long account, ConversationId conversation);

  /// The reactions to a message, oldest first.
  List<Reaction> reactions(long message);

  void addReaction(Reaction reaction);

  void removeReaction(Reaction reaction);

  /// How far `account` has read: the highest seq of its marks, its own messages and the place where
  /// it joined; 0 at first.
  long readSeq(long account, ConversationId conversation);

  /// Records that `account` has read up to `seq`, by the command `id`.
  void addMark(long id, long account, ConversationId conversation, long seq);

  /// Records a change of a room, for clients that were offline.
  void addRoomEvent(ChatEvent.RoomChanged event);

  /// Records a request other than a stored message, with its outcome.
  void addRequest(DedupEntry request, Outcome outcome);

  /// The outcome that `addRequest` recorded for the command `id`.
  Optional<Outcome> requestOutcome(long id);

  /// Passes the newest `limit` requests with a time of at least `since` to `into`, oldest first.
  /// Stored messages are included. Returns the id of the request before them; 0 if there is none.
  long newestRequests(long since, int limit, Consumer<DedupEntry> into);
}
