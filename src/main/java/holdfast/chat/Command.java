package holdfast.chat;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;
import static holdfast.chat.WritePolicy.Issuer.ADMINISTRATOR;
import static holdfast.chat.WritePolicy.Issuer.ADMINISTRATOR_FOR_PASSWORD;
import static holdfast.chat.WritePolicy.Issuer.ADMINISTRATOR_FOR_PUBLIC_ROOM;
import static holdfast.chat.WritePolicy.Issuer.ADMINISTRATOR_FOR_USER;
import static holdfast.chat.WritePolicy.Issuer.OPERATOR;
import static holdfast.chat.WritePolicy.Issuer.USER;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.AdminAction.Kind;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.Audience;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Id;
import holdfast.chat.model.Identity;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.Plain;
import holdfast.chat.model.Registration;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.RoomRole;
import holdfast.util.Since;
import java.util.List;
import java.util.Optional;

/// A command in the log. It refers to accounts, rooms and messages by id: the server that accepted
/// the request has already resolved all names and seqs. The rules are checked again when the
/// command is applied. A write marks its ids with [Id], and has a [WritePolicy].
///
/// The names of the records and their components are stored in the log, and must not change. The
/// component `time` is read when a command is decoded, but omitted when it is encoded, because the
/// primary later inserts its own timestamp into the encoded bytes.
@JsonIgnoreProperties(value = "time", allowSetters = true)
public sealed interface Command {
  /// The command version introduced by release 1.1. See [Since].
  int VERSION_1_1 = 2;

  /// The command version introduced by release 1.2. Raising the cluster to it migrates the schema,
  /// and changes how some commands are applied: see `CredentialRules` and `AdministratorRules`.
  int VERSION_1_2 = 3;

  /// The command version introduced by release 1.3. Raising the cluster to it migrates the schema.
  int VERSION_1_3 = 4;

  /// The command version introduced by release 1.5. Raising the cluster to it migrates the schema.
  int VERSION_1_5 = 5;

  /// The command version introduced by release 1.6.
  int VERSION_1_6 = 6;

  /// The first entry of a term. It changes nothing.
  record Noop() implements Command {}

  /// Bootstraps the cluster.
  ///
  /// @param clusterId 128 bits in hexadecimal
  /// @param tokenKey the 32-byte key that signs login tokens
  /// @param commandVersion as in [Members]
  record Found(long time, String clusterId, byte[] tokenKey, int commandVersion)
      implements Command {}

  /// A change of the cluster's membership. The log entry also holds the list of members, but that
  /// list is read only by the replication core.
  ///
  /// @param outside whether some member may still have writes from another timeline to resubmit; if
  ///   so, deduplication entries and log entries must be kept for that member (see `DedupFreeze`)
  /// @param commandVersion the newest command version supported by all members. Commands that need
  ///   a later command version must not be logged. The value never decreases, and raising it
  ///   migrates the schema
  record Members(long time, boolean outside, int commandVersion) implements Command {}

  /// Updates the last-seen time of accounts whose last connection has closed. Servers generate this
  /// command.
  record Seen(long time, List<Long> accounts) implements Command {
    public Seen {
      accounts = List.copyOf(accounts);
    }
  }

  /// Records login sessions that have started or whose connection has closed. Servers generate this
  /// command.
  record Sessions(long time, List<SeenSession> sessions) implements Command {
    public Sessions {
      sessions = List.copyOf(sessions);
    }
  }

  /// One login session in a [Sessions] command. See [LoginSession] for its components.
  ///
  /// @param generation the account's token generation at the time of the login
  record SeenSession(long account, long generation, long id, String client, long begin) {}

  /// Permanently deletes messages from a conversation that no account has been able to access for a
  /// day (see `MessageRules.purge`). The primary proposes this command.
  record Purge(long time, @JsonUnwrapped ConversationId conversation, List<Long> messages)
      implements Command {
    public Purge {
      messages = List.copyOf(messages);
    }
  }

  /// Permanently deletes messages that are older than the `Retention` allows (see
  /// `RetentionRules`). The primary proposes this command.
  @Since(VERSION_1_5)
  record Expire(long time, List<Long> messages) implements Command {
    public Expire {
      messages = List.copyOf(messages);
    }
  }

  /// Deletes the rows of up to `requests` expired requests, and the read marks that theirs
  /// supersede (see `ClearingRules`). The primary proposes this command.
  @Since(VERSION_1_6)
  record Clear(long time, int requests) implements Command {
    /// No command clears more, because other writes wait for it.
    public static final int REQUESTS_MAX = 2_048;
  }

  /// A client's write. `time` is set by the primary, in milliseconds since the epoch, and never
  /// decreases along the log.
  sealed interface Write extends Command {
    long time();

    @JsonUnwrapped
    RequestKey request();

    default WritePolicy policy() {
      return WritePolicy.DEFAULT;
    }
  }

  /// A write that would disturb the import of its conversation, and is rejected until that ends.
  interface ChangesConversation {
    ConversationId conversation();
  }

  /// Like [ChangesConversation], for a write that could add a message to its room or close it.
  interface ChangesRoom {
    long room();
  }

  /// Creates an account.
  ///
  /// @param passwordHash the complete Argon2id string with salt and parameters, computed by the
  ///   server that accepted the request
  /// @param inviteCode the digest of an invite code; commands never contain the code itself
  /// @param guest if a guest is signing up, the id of the guest account, which becomes a regular
  ///   account and keeps its data; otherwise 0
  /// @param general whether the account joins `#general`; the cluster's first account creates that
  ///   room
  record Register(
      long time,
      RequestKey request,
      String passwordHash,
      Optional<Digest> inviteCode,
      @JsonInclude(NON_DEFAULT) @Id long guest,
      @JsonInclude(NON_DEFAULT) boolean general)
      implements Write {
    /// Returns the new account's name, which is part of the request key.
    public String username() {
      return request.username().orElseThrow();
    }
  }

  /// Creates a guest account, which has no password. [DeleteAccount] deletes it when the guest
  /// leaves.
  record EnterAsGuest(long time, RequestKey request) implements Write {
    /// Returns the guest's name, which is part of the request key.
    public String username() {
      return request.username().orElseThrow();
    }
  }

  /// Creates an account when a user first signs in through single sign-on. The cluster's
  /// `Registration` mode does not apply, because the setting `oidc.allow` decides who may sign in
  /// this way. `name` and `folded` are as in [SetProfile], and may be empty.
  @Since(VERSION_1_1)
  record SsoRegister(long time, RequestKey request, Identity identity, String name, String folded)
      implements SsoWrite {
    /// Returns the new account's name, which is part of the request key.
    public String username() {
      return request.username().orElseThrow();
    }
  }

  /// Replaces the account's password, one-time password or claim link with single sign-on, and
  /// revokes all tokens. `verified` is as in [SetPassword].
  @Since(VERSION_1_1)
  record SsoLink(long time, RequestKey request, Identity identity, Digest verified)
      implements SsoWrite {}

  /// A write that links a single sign-on identity to an account. It is rejected if the identity
  /// already belongs to an account.
  sealed interface SsoWrite extends Write {
    Identity identity();
  }

  /// Revokes all tokens of the account by increasing its generation.
  record LogoutAll(long time, RequestKey request) implements Write {}

  /// Ends the login session `session`, and revokes its token. If the request comes from a different
  /// session, all sessions that signed in with a ticket from `session` end as well, except for the
  /// requesting session.
  ///
  /// @param own the requesting session, or 0 if it is unknown
  record EndSession(
      long time, RequestKey request, @Plain long session, @JsonInclude(NON_DEFAULT) @Plain long own)
      implements Write {}

  /// Redeems a one-time sign-in ticket by starting the login session `session`. The session's id
  /// comes from the ticket. So if the session already exists, the ticket has been used before, and
  /// the command is rejected.
  ///
  /// @param asker the session that requested the ticket
  /// @param until when the ticket expires
  record UseTicket(
      long time,
      RequestKey request,
      @Plain long generation,
      @Plain long session,
      @Plain long asker,
      @Plain long until,
      String client)
      implements Write {
    /// A ticket will have expired before it could be replayed.
    @Override
    public WritePolicy policy() {
      return WritePolicy.unaudited(USER, /* isReplayed= */ false);
    }
  }

  /// Changes the password, and revokes all tokens. Before proposing this command, a server checks
  /// the old password against the account's password hash. `verified` is the digest of that hash.
  /// The command is rejected if the account's hash has changed since the check.
  record SetPassword(long time, RequestKey request, String passwordHash, Digest verified)
      implements Write {}

  /// A write by an operator or an administrator. The request key has account 0 for an operator, and
  /// the administrator's account otherwise (see `AdministratorRules`).
  sealed interface OperatorWrite extends Write {
    @Override
    WritePolicy policy();
  }

  /// Sets a one-time password, and revokes all tokens.
  ///
  /// @param bot whether the password is permanent instead, which requires a bot's account
  record ResetPassword(
      long time,
      RequestKey request,
      @JsonProperty("whom") @Id long account,
      String passwordHash,
      @Since(VERSION_1_6) @JsonInclude(NON_DEFAULT) boolean bot)
      implements OperatorWrite {
    /// Creates a command that sets a one-time password.
    public ResetPassword(long time, RequestKey request, long account, String passwordHash) {
      this(time, request, account, passwordHash, false);
    }

    @Override
    public WritePolicy policy() {
      return WritePolicy.of(
              ADMINISTRATOR_FOR_PASSWORD, Kind.RESET_PASSWORD, /* isReplayed= */ false)
          .withAccount(account);
    }
  }

  /// Disables or enables an account, and revokes all its tokens.
  ///
  /// @param successor see [HandOver]; 0 for none, and when the account is enabled
  record DisableAccount(
      long time,
      RequestKey request,
      @JsonProperty("whom") @Id long account,
      boolean disabled,
      @Since(VERSION_1_6) @JsonInclude(NON_DEFAULT) @Id(required = false) long successor)
      implements OperatorWrite {
    /// Creates a command without a successor.
    public DisableAccount(long time, RequestKey request, long account, boolean disabled) {
      this(time, request, account, disabled, 0);
    }

    @Override
    public WritePolicy policy() {
      Kind kind = disabled ? Kind.DISABLE_ACCOUNT : Kind.ENABLE_ACCOUNT;
      return WritePolicy.of(ADMINISTRATOR_FOR_USER, kind, /* isReplayed= */ disabled)
          .withAccount(account);
    }
  }

  /// Ends a login session of `account`, and the sessions that signed in with a ticket from that
  /// session.
  record EndAccountSession(
      long time, RequestKey request, @JsonProperty("whom") @Id long account, @Plain long session)
      implements OperatorWrite {
    @Override
    public WritePolicy policy() {
      return WritePolicy.of(ADMINISTRATOR_FOR_USER, Kind.END_SESSION, /* isReplayed= */ true)
          .withAccount(account);
    }
  }

  /// Creates an account with a one-time password. From command version 4 on, the account joins
  /// `#general`, unless it is a `bot`. From command version 5 on, a bot's password is permanent.
  ///
  /// @param responsible the account that is responsible for the bot, or 0; see `BotRules`
  record CreateAccount(
      long time,
      RequestKey request,
      String username,
      String passwordHash,
      @Since(VERSION_1_3) @JsonInclude(NON_DEFAULT) boolean bot,
      @Since(VERSION_1_6) @JsonInclude(NON_DEFAULT) @Id(required = false) long responsible)
      implements OperatorWrite {
    /// Creates a command that names no responsible account.
    public CreateAccount(
        long time, RequestKey request, String username, String passwordHash, boolean bot) {
      this(time, request, username, passwordHash, bot, 0);
    }

    @Override
    public WritePolicy policy() {
      return WritePolicy.of(ADMINISTRATOR, Kind.CREATE_ACCOUNT, /* isReplayed= */ true);
    }
  }

  /// Marks an account as a bot, or makes it ordinary again with `remove`.
  ///
  /// @param responsible the account that is responsible for it, or 0 to leave that as it is
  @Since(VERSION_1_6)
  record SetBot(
      long time,
      RequestKey request,
      @JsonProperty("whom") @Id long account,
      boolean remove,
      @Id(required = false) long responsible)
      implements OperatorWrite {
    @Override
    public WritePolicy policy() {
      Kind kind = remove ? Kind.UNMARK_BOT : Kind.MARK_BOT;
      return WritePolicy.of(ADMINISTRATOR_FOR_USER, kind, /* isReplayed= */ !remove)
          .withAccount(account);
    }
  }

  /// Creates an administrator with a one-time password, who owns a new `#general` unless that room
  /// exists. An administrator who already has this name is used instead, and keeps their password.
  /// All this is one command, so that an interrupted `init` leaves nothing half done.
  @Since(VERSION_1_3)
  record CreateAdministrator(long time, RequestKey request, String username, String passwordHash)
      implements OperatorWrite {
    @Override
    public WritePolicy policy() {
      return WritePolicy.of(OPERATOR, Kind.APPOINT_ADMINISTRATOR, /* isReplayed= */ false);
    }
  }

  /// Appoints an administrator, or dismisses one with `remove`.
  @Since(VERSION_1_1)
  record SetAdministrator(
      long time, RequestKey request, @JsonProperty("whom") @Id long account, boolean remove)
      implements OperatorWrite {
    @Override
    public WritePolicy policy() {
      Kind kind = remove ? Kind.DISMISS_ADMINISTRATOR : Kind.APPOINT_ADMINISTRATOR;
      return WritePolicy.of(OPERATOR, kind, /* isReplayed= */ remove).withAccount(account);
    }
  }

  /// Renames an account. Administrators may rename themselves, but not each other.
  @Since(VERSION_1_6)
  record RenameAccount(
      long time, RequestKey request, @JsonProperty("whom") @Id long account, String name)
      implements OperatorWrite {
    @Override
    public WritePolicy policy() {
      WritePolicy.Issuer issuer =
          account == request.account() ? ADMINISTRATOR : ADMINISTRATOR_FOR_USER;
      return WritePolicy.of(issuer, Kind.RENAME_ACCOUNT, /* isReplayed= */ true)
          .withAccount(account);
    }
  }

  /// Makes an account external, or ordinary again with `remove`. See `ExternalRules`.
  @Since(VERSION_1_6)
  record SetExternal(
      long time, RequestKey request, @JsonProperty("whom") @Id long account, boolean remove)
      implements OperatorWrite {
    @Override
    public WritePolicy policy() {
      Kind kind = remove ? Kind.END_EXTERNAL : Kind.MAKE_EXTERNAL;
      return WritePolicy.of(ADMINISTRATOR_FOR_USER, kind, /* isReplayed= */ !remove)
          .withAccount(account);
    }
  }

  record SetRegistration(long time, RequestKey request, Registration registration)
      implements OperatorWrite {
    @Override
    public WritePolicy policy() {
      return WritePolicy.of(ADMINISTRATOR, Kind.SET_REGISTRATION, /* isReplayed= */ false)
          .withDetail(registration.text());
    }
  }

  /// Turns read-only mode on or off. In read-only mode, the writes of clients and operators are
  /// rejected, so a database backup made during that time misses none of their writes.
  record SetReadOnly(long time, RequestKey request, boolean readOnly) implements OperatorWrite {
    /// The name of the preference that exists while the cluster is read-only. It belongs to account
    /// 0, which represents the cluster.
    public static final String PREFERENCE = "read-only";

    @Override
    public WritePolicy policy() {
      Kind kind = readOnly ? Kind.STOP_WRITES : Kind.RESUME_WRITES;
      return WritePolicy.of(OPERATOR, kind, /* isReplayed= */ false);
    }
  }

  /// Sets the age beyond which messages are deleted, or 0 to keep them. This also ends a pause.
  @Since(VERSION_1_5)
  record SetRetention(long time, RequestKey request, @Plain long ageMs) implements OperatorWrite {
    @Override
    public WritePolicy policy() {
      return WritePolicy.of(OPERATOR, Kind.SET_RETENTION, /* isReplayed= */ ageMs == 0)
          .withDetail(ageMs / ChatLimits.DAY_MS);
    }
  }

  /// Puts a room on hold, or lifts its hold with `remove`. See `HoldRules`.
  @Since(VERSION_1_6)
  record SetHold(long time, RequestKey request, @Id long room, boolean remove)
      implements OperatorWrite {
    @Override
    public WritePolicy policy() {
      Kind kind = remove ? Kind.LIFT_HOLD : Kind.HOLD_ROOM;
      return WritePolicy.of(OPERATOR, kind, /* isReplayed= */ !remove).withRoom(room);
    }
  }

  /// A write that changes the `SsoPolicy`.
  sealed interface SsoPolicyWrite extends OperatorWrite {}

  /// Requires single sign-on, or lifts the requirement.
  @Since(VERSION_1_2)
  record SetSsoRequired(long time, RequestKey request, boolean required) implements SsoPolicyWrite {
    @Override
    public WritePolicy policy() {
      Kind kind = required ? Kind.REQUIRE_SSO : Kind.LIFT_SSO;
      return WritePolicy.of(OPERATOR, kind, /* isReplayed= */ required);
    }
  }

  /// Exempts an account from single sign-on, or ends its exemption with `remove`.
  @Since(VERSION_1_2)
  record SetSsoExempt(
      long time, RequestKey request, @JsonProperty("whom") @Id long account, boolean remove)
      implements SsoPolicyWrite {
    @Override
    public WritePolicy policy() {
      Kind kind = remove ? Kind.END_SSO_EXEMPTION : Kind.EXEMPT_FROM_SSO;
      return WritePolicy.of(OPERATOR, kind, /* isReplayed= */ remove).withAccount(account);
    }
  }

  /// Makes the account an owner of the room, and adds it as a member first if necessary.
  record GiveRoom(
      long time, RequestKey request, @Id long room, @JsonProperty("whom") @Id long account)
      implements OperatorWrite, ChangesRoom {
    @Override
    public WritePolicy policy() {
      return WritePolicy.of(ADMINISTRATOR, Kind.GIVE_ROOM, /* isReplayed= */ true)
          .withAccount(account)
          .withRoom(room);
    }
  }

  /// Adds those of `accounts` to the room that [Additions] allows.
  @Since(VERSION_1_6)
  record AddAccounts(
      long time, RequestKey request, @Id long room, @Id(required = false) List<Long> accounts)
      implements OperatorWrite, ChangesRoom {
    public AddAccounts {
      accounts = List.copyOf(accounts);
    }

    @Override
    public WritePolicy policy() {
      return WritePolicy.of(ADMINISTRATOR, Kind.ADD_MEMBERS, /* isReplayed= */ true).withRoom(room);
    }
  }

  /// Makes a public room one of the [DefaultRooms], or ends that with `remove`.
  @Since(VERSION_1_6)
  record SetDefaultRoom(long time, RequestKey request, @Id long room, boolean remove)
      implements OperatorWrite, ChangesRoom {
    @Override
    public WritePolicy policy() {
      Kind kind = remove ? Kind.END_DEFAULT_ROOM : Kind.SET_DEFAULT_ROOM;
      return WritePolicy.of(ADMINISTRATOR, kind, /* isReplayed= */ true).withRoom(room);
    }
  }

  /// Deletes any room, like [DeleteRoom].
  @Since(VERSION_1_5)
  record RemoveRoom(long time, RequestKey request, @Id long room)
      implements OperatorWrite, ChangesRoom {
    @Override
    public WritePolicy policy() {
      return WritePolicy.of(ADMINISTRATOR_FOR_PUBLIC_ROOM, Kind.DELETE_ROOM, /* isReplayed= */ true)
          .withRoom(room);
    }
  }

  /// Deletes any account, like [DeleteAccount].
  ///
  /// @param messages whether [RemoveMessages] commands follow, for the audit log. The account may
  ///   then be deleted already
  /// @param successor see [HandOver]; 0 for none
  @Since(VERSION_1_5)
  record RemoveAccount(
      long time,
      RequestKey request,
      @JsonProperty("whom") @Id long account,
      @Id(required = false) List<Long> rooms,
      boolean messages,
      @Since(VERSION_1_6) @JsonInclude(NON_DEFAULT) @Id(required = false) long successor)
      implements OperatorWrite {
    public RemoveAccount {
      rooms = List.copyOf(rooms);
    }

    /// Creates a command without a successor.
    public RemoveAccount(
        long time, RequestKey request, long account, List<Long> rooms, boolean messages) {
      this(time, request, account, rooms, messages, 0);
    }

    @Override
    public WritePolicy policy() {
      return WritePolicy.of(OPERATOR, Kind.DELETE_ACCOUNT, /* isReplayed= */ true)
          .withAccount(account)
          .withDetail(messages ? AdminAction.WITH_MESSAGES : "");
    }
  }

  /// Deletes those of `messages` that the deleted account `account` wrote in the conversation.
  @Since(VERSION_1_5)
  record RemoveMessages(
      long time,
      RequestKey request,
      @JsonProperty("whom") @Id long account,
      @JsonUnwrapped ConversationId conversation,
      @Id(required = false) List<Long> messages)
      implements OperatorWrite, ChangesConversation {
    public RemoveMessages {
      messages = List.copyOf(messages);
    }

    /// The audit entry of [RemoveAccount] covers these commands, of which there may be thousands.
    @Override
    public WritePolicy policy() {
      return WritePolicy.unaudited(OPERATOR, /* isReplayed= */ true);
    }
  }

  /// Erases what a deleted account has written outside its messages; see `ErasureRules`.
  ///
  /// @param rooms the rooms whose topic or title may be from it, and its groups
  /// @param isLast whether its messages and reactions are gone, and no other rooms are left, so
  ///   that it also loses its name
  @Since(VERSION_1_6)
  record EraseAccount(
      long time,
      RequestKey request,
      @JsonProperty("whom") @Id long account,
      @Id(required = false) List<Long> rooms,
      @JsonProperty("last") boolean isLast)
      implements OperatorWrite {
    public EraseAccount {
      rooms = List.copyOf(rooms);
    }

    /// The rule adds the audit entry, because only it knows the former name.
    @Override
    public WritePolicy policy() {
      return WritePolicy.unaudited(OPERATOR, /* isReplayed= */ true);
    }
  }

  /// Deletes the files with these ids, and their previews. The messages to which they were attached
  /// remain. Unknown ids are ignored.
  @Since(VERSION_1_1)
  record RemoveFiles(long time, RequestKey request, List<String> files) implements OperatorWrite {
    public RemoveFiles {
      files = List.copyOf(files);
    }

    @Override
    public WritePolicy policy() {
      return WritePolicy.of(ADMINISTRATOR, Kind.REMOVE_FILES, /* isReplayed= */ true);
    }
  }

  /// Sends an announcement to all users.
  ///
  /// @param seconds how long the announcement is still shown to users who sign in later, or 0 to
  ///   show it for as long as is allowed
  record Announce(
      long time, RequestKey request, String text, @JsonInclude(NON_DEFAULT) @Plain long seconds)
      implements OperatorWrite {
    @Override
    public WritePolicy policy() {
      return WritePolicy.of(ADMINISTRATOR, Kind.ANNOUNCE, /* isReplayed= */ false).withDetail(text);
    }
  }

  /// Deletes the account. `verified` is as in [SetPassword]. This command also deletes the account
  /// of a guest who leaves, which makes the guest's name available again. In that case it is issued
  /// either by the guest's client or by the primary.
  ///
  /// @param rooms the rooms to delete with it, if it is their owner and only member, or was the
  ///   last to leave them
  record DeleteAccount(
      long time,
      RequestKey request,
      Digest verified,
      @Since(VERSION_1_5) @JsonInclude(NON_EMPTY) @Id(required = false) List<Long> rooms)
      implements Write {
    /// The request id of the commands created by [#ofGuestWhoLeft]. A guest leaves only once, so a
    /// fixed id is enough. Clients must not use this id: if a guest had already used it for another
    /// request, the command that deletes the guest would be rejected as a conflicting duplicate.
    public static final String LEFT = "~left";

    /// Creates a command that deletes no room.
    public DeleteAccount(long time, RequestKey request, Digest verified) {
      this(time, request, verified, List.of());
    }

    /// Returns the command with which a server deletes a guest who has left. The command has no
    /// effect if the guest has chosen a password in the meantime. Its `time` is the placeholder 0,
    /// because the primary inserts the timestamp when it logs the command.
    public static DeleteAccount ofGuestWhoLeft(long guest) {
      Digest noPassword = Digest.of(Digest.bytesOf(""));
      return new DeleteAccount(
          0, new RequestKey(guest, Optional.empty(), LEFT, noPassword), noPassword);
    }

    public boolean isOfGuestWhoLeft() {
      return request.requestId().equals(LEFT);
    }

    @Override
    public WritePolicy policy() {
      return WritePolicy.of(USER, Kind.DELETE_ACCOUNT, /* isReplayed= */ true)
          .withAccount(request.account());
    }
  }

  /// Sets a preference, or removes it if there is no value. The preferences of account 0 are the
  /// cluster's settings. With `add` or `remove`, changes that word of a list, and ignores `value`.
  record SetPreference(
      long time,
      RequestKey request,
      String name,
      Optional<String> value,
      @Since(VERSION_1_5) Optional<String> add,
      @Since(VERSION_1_5) Optional<String> remove)
      implements Write {
    /// Creates a command that replaces the whole value.
    public SetPreference(long time, RequestKey request, String name, Optional<String> value) {
      this(time, request, name, value, Optional.empty(), Optional.empty());
    }
  }

  /// Sets the account's real name, its avatar (`face`), or both. An absent value is left unchanged,
  /// and an empty string removes the value. `folded` is the name normalized for searching. It is
  /// part of the command because servers with different Unicode versions could otherwise normalize
  /// the name differently.
  record SetProfile(
      long time, RequestKey request, Optional<String> name, String folded, Optional<String> face)
      implements Write {}

  /// Sets the push subscription of a login session, or removes it.
  record SetPush(
      long time,
      RequestKey request,
      @Plain long session,
      Optional<LoginSession.Subscription> subscription)
      implements Write {}

  /// Removes a push subscription that the push service has reported as gone. The primary proposes
  /// this command.
  record EndPush(long time, RequestKey request, String endpoint) implements Write {}

  /// Blocks further direct messages from the account `blocked`.
  record Block(long time, RequestKey request, @Id long blocked) implements Write {}

  record Unblock(long time, RequestKey request, @Id long blocked) implements Write {}

  /// Sends a message. A majority of the voters had its attachments on disk before the command was
  /// proposed.
  ///
  /// @param replyTo for a reply, the id of its parent message, which must be in the same
  ///   conversation
  /// @param audience the accounts to notify; if absent, the text is parsed for mentions as in
  ///   release 1.0.0
  /// @param seen the seq up to which the sender has seen the conversation; if absent, all of it
  record Send(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      @JsonUnwrapped MessageContent content,
      @Id Optional<Long> replyTo,
      @Since(VERSION_1_1) Optional<Audience> audience,
      @Since(VERSION_1_5) @Plain Optional<Long> seen)
      implements Write, ChangesConversation {
    /// Creates a command without `seen`.
    public Send(
        long time,
        RequestKey request,
        ConversationId conversation,
        MessageContent content,
        Optional<Long> replyTo,
        Optional<Audience> audience) {
      this(time, request, conversation, content, replyTo, audience, Optional.empty());
    }
  }

  /// Withdraws a [Send]: deletes its message, or else makes sure that it is rejected when it
  /// arrives. `request` is the [RequestKey#withdrawal] of its key.
  ///
  /// @param message the id of its message, if known. Otherwise the deduplication table must have it
  @Since(VERSION_1_5)
  record Withdraw(long time, RequestKey request, @Id(required = false) Optional<Long> message)
      implements Write {}

  /// Changes the text of one of the account's own messages.
  ///
  /// @param oldText the [#digestOf] the text that the edit may replace; if absent, any text
  record Edit(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      @Id long message,
      String text,
      @Since(VERSION_1_5) Optional<Digest> oldText)
      implements Write, ChangesConversation {
    /// Creates a command that replaces any text.
    public Edit(
        long time, RequestKey request, ConversationId conversation, long message, String text) {
      this(time, request, conversation, message, text, Optional.empty());
    }

    public static Digest digestOf(String text) {
      return Digest.of(Digest.bytesOf(text));
    }
  }

  /// Deletes the messages with the ids `messages` for everyone, leaving tombstones. If `forMe` is
  /// set, only hides them from the requesting account. `reason` is shown to the other participants.
  record Delete(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      @Id List<Long> messages,
      boolean forMe,
      Optional<String> reason)
      implements Write, ChangesConversation {
    public Delete {
      messages = List.copyOf(messages);
    }
  }

  /// Adds `emoji` to a message, or removes it with `remove`.
  record React(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      @Id long message,
      String emoji,
      boolean remove)
      implements Write, ChangesConversation {}

  /// Marks a conversation as read, up to and including the message with the id `message`. `message`
  /// is 0 if the conversation is empty.
  record MarkRead(
      long time, RequestKey request, @JsonUnwrapped ConversationId conversation, @Id long message)
      implements Write {}

  /// Removes the account's `UNSEEN` flags from the messages with these ids.
  @Since(VERSION_1_1)
  record MarkSeen(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      @Id(required = false) List<Long> messages)
      implements Write {
    public MarkSeen {
      messages = List.copyOf(messages);
    }
  }

  /// Mutes the thread of the message `root` for the account, or unmutes it with `remove`.
  @Since(VERSION_1_1)
  record MuteThread(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      @Id long root,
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
  record CreateGroup(
      long time,
      RequestKey request,
      String room,
      String title,
      @Id(required = false) List<Long> accounts)
      implements Write {
    public CreateGroup {
      accounts = List.copyOf(accounts);
    }
  }

  /// Adds `accounts` to a room that the account owns, without an invitation.
  @Since(VERSION_1_6)
  record AddMembers(
      long time, RequestKey request, @Id long room, @Id(required = false) List<Long> accounts)
      implements Write, ChangesRoom {
    public AddMembers {
      accounts = List.copyOf(accounts);
    }
  }

  /// Changes a room's [RoomOptions]. An absent value is left unchanged.
  @Since(VERSION_1_1)
  record SetRoom(
      long time,
      RequestKey request,
      @Id long room,
      Optional<String> title,
      Optional<RoomOptions.Posting> posting,
      @Since(VERSION_1_6) Optional<Boolean> reserveAll)
      implements Write {
    /// Creates a command without `reserveAll`.
    public SetRoom(
        long time,
        RequestKey request,
        long room,
        Optional<String> title,
        Optional<RoomOptions.Posting> posting) {
      this(time, request, room, title, posting, Optional.empty());
    }
  }

  record JoinRoom(long time, RequestKey request, @Id long room) implements Write, ChangesRoom {}

  record LeaveRoom(long time, RequestKey request, @Id long room, Optional<String> reason)
      implements Write, ChangesRoom {}

  /// Removes all members of a room that the account owns, and closes it. [Purge] later deletes its
  /// messages.
  @Since(VERSION_1_5)
  record DeleteRoom(long time, RequestKey request, @Id long room) implements Write, ChangesRoom {
    @Override
    public WritePolicy policy() {
      return WritePolicy.of(USER, Kind.DELETE_ROOM, /* isReplayed= */ true).withRoom(room);
    }
  }

  /// Allows `account` to join the room.
  record Invite(
      long time, RequestKey request, @Id long room, @JsonProperty("whom") @Id long account)
      implements Write {}

  /// Removes `account` from the room, or cancels its invitation.
  record Kick(
      long time,
      RequestKey request,
      @Id long room,
      @JsonProperty("whom") @Id long account,
      Optional<String> reason)
      implements Write {}

  /// Removes `account` from the room like [Kick], and prevents it from joining or being invited
  /// again.
  record Ban(long time, RequestKey request, @Id long room, @JsonProperty("whom") @Id long account)
      implements Write {}

  record Unban(long time, RequestKey request, @Id long room, @JsonProperty("whom") @Id long account)
      implements Write {}

  /// A write that concerns an invite code.
  sealed interface InviteWrite extends Write {}

  /// Creates or updates an invite code. Up to `uses` accounts can join `room` with the code, and it
  /// expires after `days` days. If `uses` is 0, the code is revoked. Operators and administrators
  /// may set `room` to 0 for a code that only allows signing up.
  ///
  /// @param externalRooms see `InviteCode`
  record SetInviteCode(
      long time,
      RequestKey request,
      @JsonProperty("invite_code") Digest code,
      @Id long room,
      @Plain long uses,
      @Plain long days,
      @Since(VERSION_1_6) @JsonInclude(NON_EMPTY) @Id List<Long> externalRooms)
      implements InviteWrite, ChangesRoom {
    public SetInviteCode {
      externalRooms = List.copyOf(externalRooms);
    }

    /// Creates a command for a code for ordinary accounts.
    public SetInviteCode(
        long time, RequestKey request, Digest code, long room, long uses, long days) {
      this(time, request, code, room, uses, days, List.of());
    }

    @Override
    public WritePolicy policy() {
      if (room != 0 && request.account() != 0) {
        return WritePolicy.DEFAULT;
      }
      Kind issued = externalRooms.isEmpty() ? Kind.ISSUE_INVITE_CODE : Kind.ISSUE_EXTERNAL_LINK;
      return uses == 0
          ? WritePolicy.of(ADMINISTRATOR, Kind.END_INVITE_CODE, /* isReplayed= */ true)
          : WritePolicy.of(ADMINISTRATOR, issued, /* isReplayed= */ true)
              .withRoom(room)
              .withDetail(uses);
    }
  }

  /// Adds the requesting account to the room for which an invite code was issued.
  record UseInviteCode(long time, RequestKey request, @JsonProperty("invite_code") Digest code)
      implements InviteWrite {}

  record SetRole(
      long time,
      RequestKey request,
      @Id long room,
      @JsonProperty("whom") @Id long account,
      RoomRole role)
      implements Write {}

  /// Adds a message to the account's saved messages, or removes it from them.
  record Save(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      @Id long message,
      boolean remove)
      implements Write {}

  /// Pins a message in the room, or unpins it with `remove`.
  record Pin(long time, RequestKey request, @Id long room, @Id long message, boolean remove)
      implements Write {}

  record SetTopic(long time, RequestKey request, @Id long room, String topic) implements Write {}

  /// A write that concerns a webhook.
  sealed interface WebhookWrite extends Write {}

  /// Creates a webhook for the room. The webhook posts as the bot account `name[bot]`, which is
  /// created if it does not exist yet.
  record CreateWebhook(long time, RequestKey request, @Id long room, Digest secret, String name)
      implements WebhookWrite, ChangesRoom {}

  /// Deletes the webhook whose `Webhook.id` is `webhook`.
  record EndWebhook(long time, RequestKey request, @Id long room, String webhook)
      implements WebhookWrite {}

  /// Posts a notice through a webhook, to that webhook's room. The request key contains the id of
  /// the webhook's bot account.
  record PostWebhook(
      long time,
      RequestKey request,
      Digest secret,
      String text,
      @Since(VERSION_1_1) Optional<Audience> audience)
      implements WebhookWrite {}

  /// Renames a room, for one of its owners or for an operator.
  @Since(VERSION_1_6)
  record RenameRoom(long time, RequestKey request, @Id long room, String name)
      implements Write, ChangesRoom {
    @Override
    public WritePolicy policy() {
      return WritePolicy.of(USER, Kind.RENAME_ROOM, /* isReplayed= */ true).withRoom(room);
    }
  }

  /// Sets whether joining the room requires an invitation.
  record SetPrivate(
      long time, RequestKey request, @Id long room, @JsonProperty("private") boolean isPrivate)
      implements Write {}

  /// An operator's write that imports history from another chat system (see `ImportRules`).
  /// `source` and `item` are as in [holdfast.chat.model.ImportItem]. It is replayed after a split,
  /// because users' later writes may refer to the imported accounts and rooms.
  sealed interface ImportWrite extends Write {}

  /// Creates the account for an imported user or bot. If `existing` is set, no account is created,
  /// and the user is mapped to the existing account named `username`. `folded` and `face` are as in
  /// [SetProfile].
  @Since(VERSION_1_1)
  record ImportAccount(
      long time,
      RequestKey request,
      @Plain long source,
      @Plain long item,
      @JsonProperty("whom") String username,
      String name,
      String folded,
      boolean disabled,
      boolean existing,
      @Since(VERSION_1_2) Optional<String> face,
      @Since(VERSION_1_6) @JsonInclude(NON_DEFAULT) boolean external)
      implements ImportWrite {
    /// Creates a command for an account that is not external.
    public ImportAccount(
        long time,
        RequestKey request,
        long source,
        long item,
        String username,
        String name,
        String folded,
        boolean disabled,
        boolean existing,
        Optional<String> face) {
      this(time, request, source, item, username, name, folded, disabled, existing, face, false);
    }
  }

  /// Creates an empty room to import into. The room is locked against other writes until
  /// [EndImport].
  @Since(VERSION_1_1)
  record ImportRoom(
      long time,
      RequestKey request,
      @Plain long source,
      @Plain long item,
      String room,
      String topic,
      @JsonProperty("private") boolean isPrivate,
      RoomOptions options)
      implements ImportWrite {}

  /// Starts importing into a direct conversation, which must have no messages yet. The conversation
  /// is locked against other writes until [EndImport].
  @Since(VERSION_1_1)
  record ImportDirect(
      long time,
      RequestKey request,
      @Plain long source,
      @Plain long item,
      @JsonUnwrapped ConversationId conversation)
      implements ImportWrite {}

  /// Appends the message `seq` to a conversation that is being imported. The request key holds the
  /// sender's account, and a request id from `Message.importedRequestId`. `replyTo` is a seq rather
  /// than an id, because the parent may not be in the log yet when its reply is proposed.
  /// `originalTime` is as in `Message`, and `broadcast` as in `MessageContent`.
  @Since(VERSION_1_1)
  record ImportMessage(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      @Plain long seq,
      String text,
      @Plain Optional<Long> replyTo,
      @JsonInclude(NON_DEFAULT) @Plain long edited,
      @JsonInclude(NON_DEFAULT) boolean deleted,
      @JsonInclude(NON_DEFAULT) boolean notice,
      @JsonInclude(NON_EMPTY) @Id(required = false) List<ImportedReaction> reactions,
      @JsonInclude(NON_EMPTY) List<Attachment> files,
      @Since(VERSION_1_2) @JsonInclude(NON_DEFAULT) @Plain long originalTime,
      @Since(VERSION_1_2) @JsonInclude(NON_DEFAULT) boolean broadcast)
      implements ImportWrite {}

  /// A reaction in an `ImportMessage`.
  record ImportedReaction(String emoji, @Id long account) {}

  /// Marks a conversation that is being imported as read by `account`. If the conversation is a
  /// room, the account also joins it.
  @Since(VERSION_1_1)
  record ImportMember(
      long time,
      RequestKey request,
      @JsonUnwrapped ConversationId conversation,
      @JsonProperty("whom") @Id long account,
      boolean owner)
      implements ImportWrite {}

  /// Ends the import of the conversation `item`: unlocks it, and pins the messages whose seqs are
  /// in `pins`.
  @Since(VERSION_1_1)
  record EndImport(
      long time, RequestKey request, @Plain long item, @Plain List<Long> pins, boolean abandon)
      implements ImportWrite {}

  /// Issues a claim link for an imported account whose user has not chosen a password yet. The
  /// link's code becomes the account's one-time password (see `Account.claimHash`).
  ///
  /// @param address the keyed digest of an e-mail address that may claim the account, too. If it is
  ///   empty, an address that is still valid stays
  @Since(VERSION_1_1)
  record IssueClaim(
      long time,
      RequestKey request,
      @JsonProperty("whom") @Id long account,
      String passwordHash,
      @Since(VERSION_1_6) Optional<String> address)
      implements ImportWrite {}

  /// Encodes and decodes clients' writes in the log. The storage layer does not know the format of
  /// those writes, so the server passes it this codec.
  interface WriteCodec {
    /// Decodes a command of the log.
    ///
    /// @throws IllegalStateException if this release cannot read it
    Command parse(byte[] command);

    /// Decodes a command of the log. Returns empty if it is not a client's write.
    default Optional<Command.Write> writeOf(byte[] command) {
      return parse(command) instanceof Write write ? Optional.of(write) : Optional.empty();
    }

    /// Encodes `write` in the format of the log.
    byte[] commandOf(Command.Write write);
  }
}
