package holdfast.chat;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.Audience;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Identity;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import holdfast.util.Since;
import java.util.List;
import java.util.Optional;

/// A command of the log. It refers to things by id, never by name or seq: the server that accepted
/// the request has resolved those. The rules are checked again when the command is applied.
///
/// `time` is read but not written: the primary splices it into the encoded command.
@JsonIgnoreProperties(value = "time", allowSetters = true)
public sealed interface Command {
  /// The version of commands that release 1.1 introduced. See [Since].
  int VERSION_1_1 = 2;

  /// The version that release 1.2 introduced. It migrates the schema, and changes how some commands
  /// are applied: see `CredentialRules` and `AdministratorRules`.
  int VERSION_1_2 = 3;

  /// The first entry of a term; changes nothing.
  record Noop() implements Command {}

  /// Founds the cluster: its id (128 bits, hex) and the key that signs login tokens (32 bytes).
  /// `commandVersion` as in `Members`.
  record Found(long time, String clusterId, byte[] tokenKey, int commandVersion)
      implements Command {}

  /// A membership, which the replication core reads. `outside`: a member has no vote and may return
  /// with writes of its own, or has not submitted all of them yet, so requests and log entries must
  /// be kept for it (`DedupFreeze`). `commandVersion`: every member can read commands up to this
  /// version, so they may be logged from now on; it never decreases. Raising it migrates the
  /// schema.
  record Members(long time, boolean outside, int commandVersion) implements Command {}

  /// The last-seen times of accounts whose last connection closed. Created by servers, not by
  /// clients.
  record Seen(long time, List<Long> accounts) implements Command {
    public Seen {
      accounts = List.copyOf(accounts);
    }
  }

  /// Login sessions that began or whose connection closed. Created by servers, not by clients.
  record Sessions(long time, List<SeenSession> sessions) implements Command {
    public Sessions {
      sessions = List.copyOf(sessions);
    }
  }

  /// One of them, as in `LoginSession`.
  ///
  /// @param generation the account's token generation at the login
  record SeenSession(long account, long generation, long id, String client, long begin) {}

  /// Deletes messages of a conversation that no account has been able to read for a day
  /// (`MessageRules.purge`). Proposed by the primary.
  record Purge(long time, @JsonUnwrapped ConversationId conversation, List<Long> messages)
      implements Command {
    public Purge {
      messages = List.copyOf(messages);
    }
  }

  /// A client's write. `time` is set by the primary, in milliseconds since the epoch, and never
  /// decreases along the log.
  sealed interface Write extends Command {
    long time();

    @JsonUnwrapped
    RequestKey request();
  }

  /// `passwordHash` is the complete Argon2id string with salt and parameters, computed by the
  /// server that accepted the request. `inviteCode` is the digest of a code, as everywhere here.
  /// `guest`: the account of that name, which keeps everything and is a guest's no more; 0: none.
  /// `general`: the account enters `#general`, which the first account creates.
  record Register(
      long time,
      RequestKey request,
      String passwordHash,
      Optional<Digest> inviteCode,
      @JsonInclude(NON_DEFAULT) long guest,
      @JsonInclude(NON_DEFAULT) boolean general)
      implements Write {
    /// The account's name, by which the request is known.
    public String username() {
      return request.username().orElseThrow();
    }
  }

  /// Makes an account without a password, for a guest. `DeleteAccount` ends it.
  record EnterAsGuest(long time, RequestKey request) implements Write {
    /// The guest's name, by which the request is known.
    public String username() {
      return request.username().orElseThrow();
    }
  }

  /// Creates the account of a person's first single sign-on. `oidc.allow` has admitted them, so the
  /// cluster's `Registration` does not apply. `name` and `folded` as in `SetProfile`; they may be
  /// empty.
  @Since(VERSION_1_1)
  record SsoRegister(long time, RequestKey request, Identity identity, String name, String folded)
      implements SsoWrite {
    /// The account's name, by which the request is known.
    public String username() {
      return request.username().orElseThrow();
    }
  }

  /// Replaces the account's password with single sign-on, and invalidates all tokens. `verified` as
  /// in `SetPassword`.
  @Since(VERSION_1_1)
  record SsoLink(long time, RequestKey request, Identity identity, Digest verified)
      implements SsoWrite {}

  /// Gives an identity its account. Refused if it has one.
  sealed interface SsoWrite extends Write {
    Identity identity();
  }

  /// Invalidates all tokens of the account by raising its generation.
  record LogoutAll(long time, RequestKey request) implements Write {}

  /// Ends one login session of the account: its token becomes void. If another session asks, those
  /// that `session` signed in end, too, but not the one that asks.
  ///
  /// @param own the session that asks; 0: unknown
  record EndSession(long time, RequestKey request, long session, @JsonInclude(NON_DEFAULT) long own)
      implements Write {}

  /// Uses up a ticket: begins the login session `session`, unless it has begun already. `asker` is
  /// the session that asked for the ticket, `until` the time from which on it is void.
  record UseTicket(
      long time,
      RequestKey request,
      long generation,
      long session,
      long asker,
      long until,
      String client)
      implements Write {}

  /// Changes the password and invalidates all tokens. `verified` is the digest of the password hash
  /// that the old password was checked against; the command is refused if the account has another
  /// one by now.
  record SetPassword(long time, RequestKey request, String passwordHash, Digest verified)
      implements Write {}

  /// A write by an operator, whose request key has the account 0, or by an administrator, whose key
  /// has their own account (`AdministratorRules`).
  sealed interface OperatorWrite extends Write {}

  /// Sets a one-time password and invalidates all tokens.
  record ResetPassword(
      long time, RequestKey request, @JsonProperty("whom") long account, String passwordHash)
      implements OperatorWrite {}

  /// Invalidates all tokens of the account and refuses further ones, or ends that.
  record DisableAccount(
      long time, RequestKey request, @JsonProperty("whom") long account, boolean disabled)
      implements OperatorWrite {}

  /// Ends one login session of `account`, with those that it signed in.
  record EndAccountSession(
      long time, RequestKey request, @JsonProperty("whom") long account, long session)
      implements OperatorWrite {}

  /// Makes an account with a one-time password.
  record CreateAccount(long time, RequestKey request, String username, String passwordHash)
      implements OperatorWrite {}

  /// Appoints an administrator, or dismisses one with `remove`.
  @Since(VERSION_1_1)
  record SetAdministrator(
      long time, RequestKey request, @JsonProperty("whom") long account, boolean remove)
      implements OperatorWrite {}

  record SetRegistration(long time, RequestKey request, Registration registration)
      implements OperatorWrite {}

  /// Refuses all later writes of clients and operators, or ends that. A backup that is made in
  /// between lacks nothing.
  record SetReadOnly(long time, RequestKey request, boolean readOnly) implements OperatorWrite {
    /// The preference of account 0 that exists while the cluster is read-only.
    public static final String PREFERENCE = "read-only";
  }

  /// Makes the account an owner of the room, and a member, if it is none.
  record GiveRoom(long time, RequestKey request, long room, @JsonProperty("whom") long account)
      implements OperatorWrite {}

  /// Deletes the files with these ids, with their previews. Their messages stay. Ids of files that
  /// do not exist are ignored.
  @Since(VERSION_1_1)
  record RemoveFiles(long time, RequestKey request, List<String> files) implements OperatorWrite {
    public RemoveFiles {
      files = List.copyOf(files);
    }
  }

  /// Shows a text to everybody.
  ///
  /// @param seconds for how long also to those who come later; 0: as long as any
  record Announce(
      long time, RequestKey request, String text, @JsonInclude(NON_DEFAULT) long seconds)
      implements OperatorWrite {}

  /// Deletes the account; `verified` as in `SetPassword`. A guest's is deleted when they leave, by
  /// them or by the primary, and its name is free again.
  record DeleteAccount(long time, RequestKey request, Digest verified) implements Write {
    /// The request id of `ofGuestWhoLeft`. A guest leaves once, so one id will do. Clients must not
    /// use it: the deletion would be rejected as a duplicate with other content.
    public static final String LEFT = "~left";

    /// What a server logs when a guest has left. It has no effect if they have chosen a password in
    /// the meantime. Time 0: the primary sets it.
    public static DeleteAccount ofGuestWhoLeft(long guest) {
      Digest noPassword = Digest.of(Digest.bytesOf(""));
      return new DeleteAccount(
          0, new RequestKey(guest, Optional.empty(), LEFT, noPassword), noPassword);
    }

    public boolean isOfGuestWhoLeft() {
      return request.requestId().equals(LEFT);
    }
  }

  /// Sets a preference, or removes it if there is no value. Account 0 has those of the cluster.
  record SetPreference(long time, RequestKey request, String name, Optional<String> value)
      implements Write {}

  /// Sets the account's real name, its face, or both. What is absent stays; an empty text removes
  /// it. `folded` as in `Profile`: folding depends on the Unicode version of a server.
  record SetProfile(
      long time, RequestKey request, Optional<String> name, String folded, Optional<String> face)
      implements Write {}

  /// Sets the push subscription of a login session, or removes it.
  record SetPush(
      long time, RequestKey request, long session, Optional<LoginSession.Subscription> subscription)
      implements Write {}

  /// Removes a subscription that its push service no longer knows. Proposed by the primary.
  record EndPush(long time, RequestKey request, String endpoint) implements Write {}

  /// Refuses further direct messages from `blocked`.
  record Block(long time, RequestKey request, long blocked) implements Write {}

  record Unblock(long time, RequestKey request, long blocked) implements Write {}

  /// `replyTo` is the id of the answered message in the same conversation. `notice`: see
  /// [holdfast.chat.model.Message]. A majority of the voters had the `files` on disk before the
  /// command was proposed. Without an `audience`, the text is searched for mentions as in 1.0.0.
  /// `broadcast`: the reply is also shown outside its thread.
  record Send(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      String text,
      Optional<Long> replyTo,
      @JsonInclude(NON_DEFAULT) boolean notice,
      @JsonInclude(NON_EMPTY) List<Attachment> files,
      @Since(VERSION_1_1) Optional<Audience> audience,
      @Since(VERSION_1_2) @JsonInclude(NON_DEFAULT) boolean broadcast)
      implements Write {
    /// A message that is no broadcast.
    public Send(
        long time,
        RequestKey request,
        ConversationId conversation,
        String text,
        Optional<Long> replyTo,
        boolean notice,
        List<Attachment> files,
        Optional<Audience> audience) {
      this(time, request, conversation, text, replyTo, notice, files, audience, false);
    }
  }

  /// Changes the text of a message of the account.
  record Edit(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      long message,
      String text)
      implements Write {}

  /// Replaces `messages` (ids) with tombstones for everyone. With `forMe`, only hides them from the
  /// account. `reason` is told to the others.
  record Delete(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      List<Long> messages,
      boolean forMe,
      Optional<String> reason)
      implements Write {
    public Delete {
      messages = List.copyOf(messages);
    }
  }

  /// Adds `emoji` to a message, or removes it with `remove`.
  record React(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      long message,
      String emoji,
      boolean remove)
      implements Write {}

  /// Marks messages as read up to the id `message`; 0 if the conversation is empty.
  record MarkRead(
      long time, RequestKey request, @JsonUnwrapped ConversationId conversation, long message)
      implements Write {}

  /// Removes the account's `UNSEEN` flags from `messages` (ids).
  @Since(VERSION_1_1)
  record MarkSeen(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      List<Long> messages)
      implements Write {
    public MarkSeen {
      messages = List.copyOf(messages);
    }
  }

  /// Mutes the thread of the message `root` for the account, or ends that with `remove`.
  @Since(VERSION_1_1)
  record MuteThread(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      long root,
      boolean remove)
      implements Write {}

  record CreateRoom(
      long time,
      RequestKey request,
      String room,
      String topic,
      @JsonProperty("private") boolean isPrivate)
      implements Write {}

  /// Creates a private room that has `accounts` as members from the start, besides its creator.
  @Since(VERSION_1_1)
  record CreateGroup(long time, RequestKey request, String room, String title, List<Long> accounts)
      implements Write {
    public CreateGroup {
      accounts = List.copyOf(accounts);
    }
  }

  /// Sets a room's title, who may post in it, or both. An absent value stays as it is.
  @Since(VERSION_1_1)
  record SetRoom(
      long time,
      RequestKey request,
      long room,
      Optional<String> title,
      Optional<RoomOptions.Posting> posting)
      implements Write {}

  record JoinRoom(long time, RequestKey request, long room) implements Write {}

  record LeaveRoom(long time, RequestKey request, long room, Optional<String> reason)
      implements Write {}

  /// Allows `account` to join the room.
  record Invite(long time, RequestKey request, long room, @JsonProperty("whom") long account)
      implements Write {}

  /// Removes `account` from the room, or cancels its invitation.
  record Kick(
      long time,
      RequestKey request,
      long room,
      @JsonProperty("whom") long account,
      Optional<String> reason)
      implements Write {}

  /// Removes `account` from the room as `Kick` does, and keeps it from joining and from being
  /// invited.
  record Ban(long time, RequestKey request, long room, @JsonProperty("whom") long account)
      implements Write {}

  record Unban(long time, RequestKey request, long room, @JsonProperty("whom") long account)
      implements Write {}

  /// About invite codes.
  sealed interface InviteWrite extends Write {}

  /// Makes, changes or removes an invite code. It is valid for `uses` accounts, which enter `room`,
  /// and for `days`; 0 uses: removed. An operator's has the account 0 and needs no room (0).
  record SetInviteCode(
      long time,
      RequestKey request,
      @JsonProperty("invite_code") Digest code,
      long room,
      long uses,
      long days)
      implements InviteWrite {}

  /// Enters the room of an invite code.
  record UseInviteCode(long time, RequestKey request, @JsonProperty("invite_code") Digest code)
      implements InviteWrite {}

  record SetRole(
      long time, RequestKey request, long room, @JsonProperty("whom") long account, RoomRole role)
      implements Write {}

  /// Adds a message to the account's saved ones, or removes it.
  record Save(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      long message,
      boolean remove)
      implements Write {}

  /// Pins a message of the room, or ends that.
  record Pin(long time, RequestKey request, long room, long message, boolean remove)
      implements Write {}

  record SetTopic(long time, RequestKey request, long room, String topic) implements Write {}

  /// About webhooks.
  sealed interface WebhookWrite extends Write {}

  /// Makes a webhook for the room, and an account for its `name` if there is none.
  record CreateWebhook(long time, RequestKey request, long room, Digest secret, String name)
      implements WebhookWrite {}

  /// `webhook`: see `Webhook.id`.
  record EndWebhook(long time, RequestKey request, long room, String webhook)
      implements WebhookWrite {}

  /// Sends a notice to the room of a webhook. The request is that of the webhook's account.
  record PostWebhook(
      long time,
      RequestKey request,
      Digest secret,
      String text,
      @Since(VERSION_1_1) Optional<Audience> audience)
      implements WebhookWrite {}

  /// Decides whether one needs an invitation to join.
  record SetPrivate(
      long time, RequestKey request, long room, @JsonProperty("private") boolean isPrivate)
      implements Write {}

  /// An operator's write that imports the history of another chat (`ImportRules`). `source` and
  /// `item` as in [holdfast.chat.model.ImportItem].
  sealed interface ImportWrite extends Write {}

  /// Creates an unclaimed account or that of a bot, or assigns the item to an `existing` account.
  /// `folded` and `face` as in `SetProfile`.
  @Since(VERSION_1_1)
  record ImportAccount(
      long time,
      RequestKey request,
      long source,
      long item,
      @JsonProperty("whom") String username,
      String name,
      String folded,
      boolean disabled,
      boolean existing,
      @Since(VERSION_1_2) Optional<String> face)
      implements ImportWrite {}

  /// Creates a locked room without members.
  @Since(VERSION_1_1)
  record ImportRoom(
      long time,
      RequestKey request,
      long source,
      long item,
      String room,
      String topic,
      @JsonProperty("private") boolean isPrivate,
      RoomOptions options)
      implements ImportWrite {}

  /// Locks a direct conversation that has no messages.
  @Since(VERSION_1_1)
  record ImportDirect(
      long time,
      RequestKey request,
      long source,
      long item,
      @JsonUnwrapped ConversationId conversation)
      implements ImportWrite {}

  /// Appends the message `seq` to a locked conversation. Its request key has the sender's account
  /// and a `Message.importedRequestId`. `replyTo` is a seq, because the answered message may have
  /// no id yet when this one is proposed. `originalTime` and `broadcast` as in `Message`.
  @Since(VERSION_1_1)
  record ImportMessage(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      long seq,
      String text,
      Optional<Long> replyTo,
      @JsonInclude(NON_DEFAULT) long edited,
      @JsonInclude(NON_DEFAULT) boolean deleted,
      @JsonInclude(NON_DEFAULT) boolean notice,
      @JsonInclude(NON_EMPTY) List<ImportedReaction> reactions,
      @JsonInclude(NON_EMPTY) List<Attachment> files,
      @Since(VERSION_1_2) @JsonInclude(NON_DEFAULT) long originalTime,
      @Since(VERSION_1_2) @JsonInclude(NON_DEFAULT) boolean broadcast)
      implements ImportWrite {}

  /// A reaction in an `ImportMessage`.
  record ImportedReaction(String emoji, long account) {}

  /// Marks a locked conversation as read by `account`, which joins it if it is a room.
  @Since(VERSION_1_1)
  record ImportMember(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      @JsonProperty("whom") long account,
      boolean owner)
      implements ImportWrite {}

  /// Unlocks the conversation of `item`. `pins` are seqs.
  @Since(VERSION_1_1)
  record EndImport(long time, RequestKey request, long item, List<Long> pins, boolean abandon)
      implements ImportWrite {}

  /// Gives an unclaimed account the one-time password of a claim link (`Account.claimHash`).
  @Since(VERSION_1_1)
  record IssueClaim(
      long time, RequestKey request, @JsonProperty("whom") long account, String passwordHash)
      implements ImportWrite {}

  /// The format of clients' writes in the log. The store keeps commands without knowing it, so the
  /// server passes this in.
  interface WriteCodec {
    /// Decodes a command of the log.
    ///
    /// @throws IllegalStateException if this version cannot read it
    Command parse(byte[] command);

    /// As `parse`, if `command` is a client's write; empty for any other command.
    default Optional<Command.Write> writeOf(byte[] command) {
      return parse(command) instanceof Write write ? Optional.of(write) : Optional.empty();
    }

    /// Encodes `write` as the log has it.
    byte[] commandOf(Command.Write write);
  }
}
