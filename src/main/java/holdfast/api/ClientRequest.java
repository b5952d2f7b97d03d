package holdfast.api;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;
import static com.fasterxml.jackson.annotation.Nulls.AS_EMPTY;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.OptBoolean;
import holdfast.chat.Command;
import holdfast.chat.model.InviteCode;
import holdfast.util.Secret;
import holdfast.util.Since;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/// A client's request, independent of the wire protocol. The constructors validate everything that
/// needs no cluster state: lengths, ranges, and the syntax of names. They also convert names to
/// lower case. They do not check that a named account, room or message exists.
///
/// Each request is defined solely by its record. The record's name determines the request's type in
/// the protocol ([RequestTypes]), and its components determine the JSON fields and the digest.
/// CONTRIBUTING.md explains how to add a request.
///
/// If a field is invalid, the constructor throws an [InvalidRequestException] with the name of that
/// field.
@JsonIgnoreProperties(value = "header", allowSetters = true)
public sealed interface ClientRequest {
  /// The maximum length of a message's text, in characters.
  int TEXT_CHARACTERS_MAX = 8_192;

  /// The maximum number of messages in one DELETE or MARK_SEEN.
  int SEQS_MAX = 64;

  /// The maximum number of accounts in one PROFILES.
  int PROFILES_MAX = 200;

  /// The maximum number of accounts in one CREATE_GROUP.
  int GROUP_MAX = 20;

  /// The maximum number of files in one message.
  int FILES_MAX = 10;

  /// The maximum number of files in one LINKS.
  int LINKS_MAX = 50;

  /// The maximum number of file bytes in one frame. Their base64 encoding must fit into one line.
  int PIECE_BYTES_MAX = 128 << 10;

  /// The smallest idle timeout that a client may request in HELLO. A shorter one would disconnect
  /// clients on slow links, which can stall for several seconds.
  long SILENCE_MS_MIN = 10_000;

  long SILENCE_MS_MAX = 86_400_000;

  @JacksonInject(useInput = OptBoolean.FALSE)
  RequestHeader header();

  /// A request that is also accepted from unauthenticated clients.
  sealed interface Open extends ClientRequest {}

  /// A request that changes the replicated state.
  sealed interface Write extends ClientRequest {}

  /// A write that verifies a password or an invite code, or that depends on the current login
  /// session.
  sealed interface AccountWrite extends Write {}

  /// A write that is converted to a command simply by resolving the names in it to ids.
  sealed interface PlainWrite extends Write {}

  /// A write that changes messages or read positions.
  sealed interface MessageWrite extends PlainWrite {}

  /// A write that may say what its author had seen, in fields that need command version 5. It is
  /// valid without them. They are not part of the digest, because one attempt may reach a server
  /// that ignores them, and the next a server that does not.
  sealed interface Assuming extends PlainWrite {
    PlainWrite withoutAssumptions();
  }

  /// A write that concerns a room.
  sealed interface RoomWrite extends PlainWrite {}

  /// A read, which the server serves from its own copy of the data.
  sealed interface Read extends ClientRequest {}

  /// A read that concerns accounts.
  sealed interface AccountRead extends Read {}

  /// A read that concerns conversations and messages.
  sealed interface MessageRead extends Read {}

  /// A read that concerns rooms.
  sealed interface RoomRead extends Read {}

  /// A request that belongs to single sign-on.
  sealed interface SingleSignOn extends ClientRequest {}

  /// An operator's request. Until the client has proved with ADMIN that it knows the operator key,
  /// these requests are rejected with FORBIDDEN. As an exception, administrators may send the
  /// [UserAdmin.Delegated] requests without the key.
  sealed interface Operator extends Open permits Admin, ServerAdmin, UserAdmin, ImportAdmin {}

  /// Introduces the client to the server.
  ///
  /// @param silenceMaxMs the idle timeout: the server may disconnect the client if it sends nothing
  ///   for this long
  record Hello(RequestHeader header, Optional<String> client, Optional<Long> silenceMaxMs)
      implements Open {
    public Hello {
      Rules.client(client);
      Rules.silence(silenceMaxMs);
    }
  }

  record Ping(RequestHeader header) implements Open {}

  record Help(RequestHeader header) implements Open {}

  record Quit(RequestHeader header) implements Open {}

  record Status(RequestHeader header) implements Open {}

  /// Lists the recent terms and their primaries.
  record Elections(RequestHeader header) implements Open {}

  /// Asks whether a username is taken. It is used before signing up, so it needs no login.
  record Exists(RequestHeader header, String username) implements Open {
    public Exists {
      username = Rules.account("username", username);
    }
  }

  /// Creates an account.
  ///
  /// @param general whether the new account joins `#general`; clients set this for human users
  record Register(
      RequestHeader header,
      String username,
      @Secret String password,
      @Secret Optional<String> inviteCode,
      @JsonInclude(NON_DEFAULT) boolean general)
      implements AccountWrite, Open {
    public Register {
      username = Rules.newAccount("username", username);
      Rules.newPassword("password", password);
      inviteCode = inviteCode.map(Rules::inviteCode);
    }

    /// Creates a request with `general` set to false, so the account does not join `#general`.
    public Register(
        RequestHeader header, String username, String password, Optional<String> inviteCode) {
      this(header, username, password, inviteCode, false);
    }
  }

  /// Asks for the room and the issuer of an invite code. It is used before signing up, so it needs
  /// no login.
  record Invitation(RequestHeader header, @Secret String inviteCode) implements Open {
    public Invitation {
      inviteCode = Rules.inviteCode(inviteCode);
    }
  }

  /// Adds the caller to the room for which an invite code was issued.
  record UseInviteCode(RequestHeader header, @Secret String inviteCode) implements AccountWrite {
    public UseInviteCode {
      inviteCode = Rules.inviteCode(inviteCode);
    }
  }

  /// Signs in with a username and a password, with a token, or with a ticket. To sign in as a
  /// guest, the client sets `guest` and gives only a username.
  ///
  /// @param markEnd whether [ServerEvent.CaughtUp] follows the missed events
  record Login(
      RequestHeader header,
      Optional<String> username,
      Optional<String> password,
      Optional<String> token,
      Optional<String> ticket,
      Optional<String> cursor,
      @JsonInclude(NON_DEFAULT) boolean guest,
      @Since(Command.VERSION_1_5) @JsonInclude(NON_DEFAULT) boolean markEnd)
      implements Open {
    public Login {
      username =
          guest
              ? Rules.guest(username, password, token, ticket)
              : Rules.login(username, password, token, ticket);
      cursor.ifPresent(EventCursor::check);
    }

    /// Returns a login by `newToken` that asks for the same events as this one.
    public Login withToken(String newToken) {
      Optional<String> none = Optional.empty();
      return new Login(header, none, none, Optional.of(newToken), none, cursor, false, markEnd);
    }

    /// Creates a login request with `guest` and `markEnd` set to false.
    public Login(
        RequestHeader header,
        Optional<String> username,
        Optional<String> password,
        Optional<String> token,
        Optional<String> ticket,
        Optional<String> cursor) {
      this(header, username, password, token, ticket, cursor, false, false);
    }

    /// Returns a request to sign in as a guest.
    public static Login asGuest(RequestHeader header, String username) {
      return new Login(
          header,
          Optional.of(username),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          true,
          false);
    }

    public static Login byPassword(RequestHeader header, String username, String password) {
      return new Login(
          header, Optional.of(username), Optional.of(password), Optional.empty(), Optional.empty());
    }

    /// Creates a login without a ticket.
    public Login(
        RequestHeader header,
        Optional<String> username,
        Optional<String> password,
        Optional<String> token,
        Optional<String> cursor) {
      this(header, username, password, token, Optional.empty(), cursor);
    }
  }

  /// Starts a single sign-on. The client chooses `state` and `verifier` at random, and keeps them
  /// until the provider redirects the browser to `redirectUri`.
  ///
  /// @param reauthenticate whether the provider must ask for credentials even if the user already
  ///   has a session there
  record SsoUrl(
      RequestHeader header,
      @Secret String state,
      @Secret String verifier,
      String redirectUri,
      @JsonInclude(NON_DEFAULT) boolean reauthenticate)
      implements SingleSignOn, Open {
    public SsoUrl {
      Rules.ssoState(state);
      Rules.ssoFlow(verifier, redirectUri);
    }
  }

  /// Exchanges the provider's authorization code for a login token.
  ///
  /// @param username the name for a new account, which overrides the name from the provider. With
  ///   `link`, the account to link instead of the signed-in one
  /// @param link whether to switch an existing account from its password to single sign-on
  /// @param password the account's password, one-time password or claim code, which `link` requires
  /// @param existing whether to reject a user who has no account, instead of creating one
  record SsoToken(
      RequestHeader header,
      @Secret String code,
      @Secret String verifier,
      String redirectUri,
      Optional<String> username,
      @JsonInclude(NON_DEFAULT) boolean link,
      @Since(Command.VERSION_1_2) @Secret Optional<String> password,
      @Since(Command.VERSION_1_2) @JsonInclude(NON_DEFAULT) boolean existing)
      implements SingleSignOn, Open {
    public SsoToken {
      Rules.ssoCode(code);
      Rules.ssoFlow(verifier, redirectUri);
      username =
          username.map(
              name -> link ? Rules.account("username", name) : Rules.newAccount("username", name));
      password.ifPresent(given -> Rules.oldPassword("password", given));
    }
  }

  /// Generates a password for clients that cannot use single sign-on.
  record AppPassword(RequestHeader header) implements SingleSignOn {}

  /// Signs out. If `end` is set, revokes the token of this login session. If `all` is set, revokes
  /// all tokens of the account. If neither is set, only this connection is signed out, and nothing
  /// is written to the replicated log.
  record Logout(
      RequestHeader header,
      @JsonProperty(defaultValue = "false") boolean all,
      @JsonInclude(NON_DEFAULT) boolean end)
      implements AccountWrite {}

  /// Ends a login session. `session` is an id from the response to SESSIONS.
  record EndSession(RequestHeader header, long session) implements PlainWrite {
    public EndSession {
      Rules.count("session", session);
    }
  }

  /// Changes a password. The request needs no login if it includes `username`.
  record SetPassword(
      RequestHeader header,
      @Secret Optional<String> username,
      @Secret String old,
      @Secret @JsonProperty("new") String password)
      implements AccountWrite, Open {
    public SetPassword {
      username = username.map(name -> Rules.account("username", name));
      Rules.oldPassword("old", old);
      Rules.newPassword("new", password);
    }
  }

  /// Deletes the caller's account. The user confirms this with `password`. An account that uses
  /// single sign-on has no password, so its user must have signed in recently instead.
  ///
  /// @param rooms the rooms to delete with it, if the caller is their owner and only member
  record DeleteAccount(
      RequestHeader header,
      @Secret Optional<String> password,
      @Since(Command.VERSION_1_5) @JsonInclude(NON_EMPTY) List<String> rooms)
      implements AccountWrite {
    public DeleteAccount {
      rooms = Rules.rooms(rooms);
      password.ifPresent(given -> Rules.oldPassword("password", given));
    }

    public DeleteAccount(RequestHeader header, String password) {
      this(header, Optional.of(password), List.of());
    }
  }

  /// Sets a preference, or removes it if `value` is absent. With `add` or `remove`, the preference
  /// is a list of words, and only that word changes. `value` is then the list that the client
  /// expects as the result, and is stored instead while the cluster is being upgraded.
  record SetPreference(
      RequestHeader header,
      String name,
      Optional<String> value,
      @Since(Command.VERSION_1_5) Optional<String> add,
      @Since(Command.VERSION_1_5) Optional<String> remove)
      implements Assuming {
    public SetPreference {
      Rules.preferenceName(name);
      Rules.preferenceValue(value);
      Rules.listChange(value, add, remove);
    }

    /// Creates a request that replaces the whole value.
    public SetPreference(RequestHeader header, String name, Optional<String> value) {
      this(header, name, value, Optional.empty(), Optional.empty());
    }

    @Override
    public SetPreference withoutAssumptions() {
      return new SetPreference(header, name, value);
    }
  }

  /// Sets the real name, the avatar (`face`, a JPEG in base64), or both. An empty string removes
  /// the value.
  record SetProfile(RequestHeader header, Optional<String> name, Optional<String> face)
      implements PlainWrite {
    public SetProfile {
      if (name.isEmpty() && face.isEmpty()) {
        throw new InvalidRequestException(
            "`name` and `face` are both missing; give at least one of them");
      }
      name = name.map(ProfileRules::name);
      face.ifPresent(ProfileRules::avatar);
    }
  }

  /// Sets the push subscription of this login session, or removes it if all fields are absent.
  record SetPush(
      RequestHeader header,
      Optional<String> endpoint,
      Optional<String> p256dh,
      Optional<String> auth)
      implements AccountWrite {
    public SetPush {
      Rules.subscription(endpoint, p256dh, auth);
    }
  }

  record Block(RequestHeader header, String username) implements PlainWrite {
    public Block {
      username = Rules.account("username", username);
    }
  }

  record Unblock(RequestHeader header, String username) implements PlainWrite {
    public Unblock {
      username = Rules.account("username", username);
    }
  }

  /// Sends a message.
  ///
  /// @param to `@account` or `#room`
  /// @param notice whether bots must not reply to the message
  /// @param broadcast whether a reply also appears in the room itself, not only in its thread
  /// @param seen the seq up to which the sender has seen the conversation; later messages stay
  ///   unread
  record Send(
      RequestHeader header,
      String to,
      String text,
      Optional<Long> replyTo,
      @JsonInclude(NON_DEFAULT) boolean notice,
      @JsonInclude(NON_EMPTY) List<SentFile> files,
      @Since(Command.VERSION_1_2) @JsonInclude(NON_DEFAULT) boolean broadcast,
      @Since(Command.VERSION_1_5) Optional<Long> seen)
      implements MessageWrite, Assuming {
    public Send {
      to = Rules.conversation("to", to);
      Rules.message(text);
      Rules.count("seen", seen);
      replyTo.ifPresent(seq -> Rules.seq("reply_to", seq));
      if (!files.isEmpty()) {
        files = Rules.files(files);
      }
      if (broadcast && replyTo.isEmpty()) {
        throw new InvalidRequestException("`broadcast` is allowed only in a reply; add `reply_to`");
      }
    }

    /// Creates a message that marks the whole conversation as read.
    public Send(
        RequestHeader header,
        String to,
        String text,
        Optional<Long> replyTo,
        boolean notice,
        List<SentFile> files,
        boolean broadcast) {
      this(header, to, text, replyTo, notice, files, broadcast, Optional.empty());
    }

    /// Returns this request with another value of `seen`.
    public Send withSeen(Optional<Long> seq) {
      return seq.equals(seen)
          ? this
          : new Send(header, to, text, replyTo, notice, files, broadcast, seq);
    }

    @Override
    public Send withoutAssumptions() {
      return withSeen(Optional.empty());
    }

    /// Creates a message that is not a broadcast.
    public Send(
        RequestHeader header,
        String to,
        String text,
        Optional<Long> replyTo,
        boolean notice,
        List<SentFile> files) {
      this(header, to, text, replyTo, notice, files, false);
    }

    /// Creates a message without files.
    public Send(
        RequestHeader header, String to, String text, Optional<Long> replyTo, boolean notice) {
      this(header, to, text, replyTo, notice, List.of());
    }

    /// Creates a message that has no files and is not a notice.
    public Send(RequestHeader header, String to, String text, Optional<Long> replyTo) {
      this(header, to, text, replyTo, false, List.of());
    }
  }

  /// An uploaded file to be attached by a SEND. `preview` is the file id of an image's thumbnail.
  record SentFile(
      String file,
      String name,
      Optional<String> preview,
      @JsonInclude(NON_DEFAULT) int width,
      @JsonInclude(NON_DEFAULT) int height) {
    public SentFile {
      Rules.fileId("file", file);
      Rules.fileName(name);
      preview.ifPresent(id -> Rules.fileId("preview", id));
    }
  }

  /// Uploads one piece of a file. `data` is the piece in base64, and `at` is its offset in the
  /// file. A request without `data` only asks for the progress of the upload. An upload is not a
  /// [Write], because other users see nothing until a SEND attaches the file.
  record Upload(
      RequestHeader header,
      String file,
      long size,
      @JsonInclude(NON_DEFAULT) long at,
      Optional<String> data)
      implements ClientRequest {
    public Upload {
      Rules.fileId("file", file);
      Rules.piece(size, at, data);
    }

    /// Returns the decoded `data`.
    public byte[] piece() {
      return Base64.getDecoder().decode(data.orElse(""));
    }
  }

  /// Asks for the download paths of files.
  record Links(RequestHeader header, List<String> files) implements ClientRequest {
    public Links {
      files = Rules.fileIds(files);
    }
  }

  /// Withdraws the SEND that has this header's `request_id` and `since`: it is never applied, or
  /// its message is deleted.
  record Withdraw(RequestHeader header) implements MessageWrite {}

  /// Changes the text of one of the caller's messages.
  ///
  /// @param oldText the text that the author started from; the edit is rejected if it has changed
  record Edit(
      RequestHeader header,
      String conversation,
      long seq,
      String text,
      @Since(Command.VERSION_1_5) Optional<String> oldText)
      implements MessageWrite, Assuming {
    public Edit {
      conversation = Rules.conversation("conversation", conversation);
      Rules.seq("seq", seq);
      Rules.message(text);
    }

    /// Creates an edit that replaces any text.
    public Edit(RequestHeader header, String conversation, long seq, String text) {
      this(header, conversation, seq, text, Optional.empty());
    }

    @Override
    public Edit withoutAssumptions() {
      return new Edit(header, conversation, seq, text);
    }
  }

  /// Deletes between 1 and [#SEQS_MAX] messages. With `forMe`, they are only hidden from the
  /// caller.
  record Delete(
      RequestHeader header,
      String conversation,
      List<Long> seqs,
      boolean forMe,
      Optional<String> reason)
      implements MessageWrite {
    public Delete {
      conversation = Rules.conversation("conversation", conversation);
      seqs = List.copyOf(seqs);
      Rules.seqs(seqs);
      Rules.reason(reason);
    }

    /// Creates a deletion without a reason.
    public Delete(RequestHeader header, String conversation, List<Long> seqs, boolean forMe) {
      this(header, conversation, seqs, forMe, Optional.empty());
    }
  }

  record React(
      RequestHeader header,
      String conversation,
      long seq,
      String emoji,
      @JsonProperty(defaultValue = "false") boolean remove)
      implements MessageWrite {
    public React {
      conversation = Rules.conversation("conversation", conversation);
      Rules.seq("seq", seq);
      Rules.emoji(emoji);
    }
  }

  /// Notifies the other participants that the caller is typing. Nothing is stored.
  record Typing(RequestHeader header, String conversation) implements ClientRequest {
    public Typing {
      conversation = Rules.conversation("conversation", conversation);
    }
  }

  /// Adds a message to the account's saved messages, or removes it from them.
  record Save(
      RequestHeader header,
      String conversation,
      long seq,
      @JsonProperty(defaultValue = "false") boolean remove)
      implements MessageWrite {
    public Save {
      conversation = Rules.conversation("conversation", conversation);
      Rules.seq("seq", seq);
    }
  }

  record MarkRead(RequestHeader header, String conversation, long seq) implements MessageWrite {
    public MarkRead {
      conversation = Rules.conversation("conversation", conversation);
      Rules.count("seq", seq);
    }
  }

  /// Marks messages as seen, so that they no longer appear as unread in the account's list of
  /// mentions.
  record MarkSeen(RequestHeader header, String conversation, List<Long> seqs)
      implements MessageWrite {
    public MarkSeen {
      conversation = Rules.conversation("conversation", conversation);
      seqs = List.copyOf(seqs);
      Rules.seqs(seqs);
    }
  }

  /// Mutes or unmutes the thread that contains the message `seq`.
  record MuteThread(
      RequestHeader header,
      String conversation,
      long seq,
      @JsonProperty(defaultValue = "false") boolean remove)
      implements MessageWrite {
    public MuteThread {
      conversation = Rules.conversation("conversation", conversation);
      Rules.seq("seq", seq);
    }
  }

  record CreateRoom(
      RequestHeader header,
      String room,
      @JsonSetter(nulls = AS_EMPTY) String topic,
      @JsonProperty(value = "private", defaultValue = "false") boolean isPrivate)
      implements RoomWrite {
    public CreateRoom {
      room = Rules.room("room", room);
      Rules.topic(topic);
    }
  }

  /// Creates a private room that has the caller and `usernames` as members.
  record CreateGroup(RequestHeader header, String room, String title, List<String> usernames)
      implements RoomWrite {
    public CreateGroup {
      room = Rules.room("room", room);
      title = Rules.title(title);
      usernames = Rules.group(usernames);
    }
  }

  /// Adds accounts to a room that the caller owns, without an invitation.
  record AddMembers(RequestHeader header, String room, List<String> usernames)
      implements RoomWrite {
    public AddMembers {
      room = Rules.room("room", room);
      usernames = Rules.group(usernames);
    }
  }

  /// Sets a room's title, who may post in it (members, moderators or nobody), and whether `@all` is
  /// reserved for moderators. An absent value is left unchanged.
  record SetRoom(
      RequestHeader header,
      String room,
      Optional<String> title,
      Optional<String> posting,
      @Since(Command.VERSION_1_6) Optional<Boolean> reserveAll)
      implements RoomWrite {
    /// Creates a request without `reserveAll`.
    public SetRoom(
        RequestHeader header, String room, Optional<String> title, Optional<String> posting) {
      this(header, room, title, posting, Optional.empty());
    }

    public SetRoom {
      room = Rules.room("room", room);
      if (title.isEmpty() && posting.isEmpty() && reserveAll.isEmpty()) {
        throw new InvalidRequestException(
            "`title`, `posting` and `reserve_all` are all missing; give at least one of them");
      }
      title = title.map(Rules::title);
      posting.ifPresent(Rules::posting);
    }
  }

  record JoinRoom(RequestHeader header, String room) implements RoomWrite {
    public JoinRoom {
      room = Rules.room("room", room);
    }
  }

  record LeaveRoom(RequestHeader header, String room, Optional<String> reason)
      implements RoomWrite {
    public LeaveRoom {
      room = Rules.room("room", room);
      Rules.reason(reason);
    }

    /// Creates a request to leave without giving a reason.
    public LeaveRoom(RequestHeader header, String room) {
      this(header, room, Optional.empty());
    }
  }

  /// Deletes a room that the caller owns, with its messages and files.
  record DeleteRoom(RequestHeader header, String room) implements RoomWrite {
    public DeleteRoom {
      room = Rules.room("room", room);
    }
  }

  record Invite(RequestHeader header, String room, String username) implements RoomWrite {
    public Invite {
      room = Rules.room("room", room);
      username = Rules.account("username", username);
    }
  }

  record Kick(RequestHeader header, String room, String username, Optional<String> reason)
      implements RoomWrite {
    public Kick {
      room = Rules.room("room", room);
      username = Rules.account("username", username);
      Rules.reason(reason);
    }
  }

  record Ban(RequestHeader header, String room, String username) implements RoomWrite {
    public Ban {
      room = Rules.room("room", room);
      username = Rules.account("username", username);
    }
  }

  record Unban(RequestHeader header, String room, String username) implements RoomWrite {
    public Unban {
      room = Rules.room("room", room);
      username = Rules.account("username", username);
    }
  }

  /// Sets a member's role to owner, moderator or member.
  record SetRole(RequestHeader header, String room, String username, String role)
      implements RoomWrite {
    public SetRole {
      room = Rules.room("room", room);
      username = Rules.account("username", username);
      Rules.role(role);
    }
  }

  record SetTopic(RequestHeader header, String room, String topic) implements RoomWrite {
    public SetTopic {
      room = Rules.room("room", room);
      Rules.topic(topic);
    }
  }

  /// Gives a room another name. The old one stays an alias.
  record RenameRoom(RequestHeader header, String room, String name) implements RoomWrite {
    public RenameRoom {
      room = Rules.room("room", room);
      name = Rules.room("name", name);
    }
  }

  /// Sets whether joining the room requires an invitation.
  record SetPrivate(RequestHeader header, String room, @JsonProperty("private") boolean isPrivate)
      implements RoomWrite {
    public SetPrivate {
      room = Rules.room("room", room);
    }
  }

  /// Pins a message in a room.
  record Pin(RequestHeader header, String room, long seq) implements RoomWrite {
    public Pin {
      room = Rules.room("room", room);
      Rules.seq("seq", seq);
    }
  }

  record Unpin(RequestHeader header, String room, long seq) implements RoomWrite {
    public Unpin {
      room = Rules.room("room", room);
      Rules.seq("seq", seq);
    }
  }

  /// Creates or updates an invite code for a room. If `uses` is 0, revokes the code; in that case
  /// `inviteCode` may also be the code's id.
  record SetInviteCode(
      RequestHeader header,
      @Secret String inviteCode,
      String room,
      @JsonProperty(defaultValue = "1") long uses,
      @JsonProperty(defaultValue = "" + InviteCode.DAYS_DEFAULT) long days)
      implements RoomWrite {
    public SetInviteCode {
      inviteCode = Rules.inviteCode(inviteCode);
      room = Rules.room("room", room);
      Rules.invitation(uses, days);
    }
  }

  /// Creates a webhook for a room. The client chooses the secret at random.
  record CreateWebhook(RequestHeader header, String room, @Secret String secret, String name)
      implements RoomWrite {
    public CreateWebhook {
      room = Rules.room("room", room);
      Rules.webhookSecret(secret);
      name = Rules.webhookName(name);
    }
  }

  /// Deletes a webhook. `webhook` is an `id` from the response to WEBHOOKS.
  record EndWebhook(RequestHeader header, String room, String webhook) implements RoomWrite {
    public EndWebhook {
      room = Rules.room("room", room);
      Rules.webhookId(webhook);
    }
  }

  /// Posts a message through a webhook. The secret authenticates the request. With `all`, the
  /// message notifies the whole room.
  record PostWebhook(
      RequestHeader header,
      @Secret String secret,
      String text,
      @Since(Command.VERSION_1_1) @JsonInclude(NON_DEFAULT) boolean all)
      implements Open {
    public PostWebhook {
      checkSecret(secret);
      Rules.message(text);
    }

    /// Checks the syntax of a secret.
    ///
    /// @throws InvalidRequestException if the syntax is invalid
    public static void checkSecret(String secret) {
      Rules.webhookSecret(secret);
    }
  }

  record Webhooks(RequestHeader header, String room) implements RoomRead {
    public Webhooks {
      room = Rules.room("room", room);
    }
  }

  /// Lists accounts. If `name` is given, lists only those whose real name contains it.
  record Users(
      RequestHeader header,
      @JsonProperty(defaultValue = "*") String pattern,
      Optional<String> after,
      @JsonProperty(defaultValue = "50") int limit,
      Optional<String> name)
      implements AccountRead {
    public Users {
      pattern = Rules.pattern(pattern, false);
      after = after.map(last -> Rules.account("after", last));
      Rules.page(limit);
      name.ifPresent(ProfileRules::nameQuery);
    }

    /// Creates a request that does not filter by real name.
    public Users(RequestHeader header, String pattern, Optional<String> after, int limit) {
      this(header, pattern, after, limit, Optional.empty());
    }
  }

  /// Asks for the profiles of accounts. With `faces`, the response includes the avatar images.
  record Profiles(
      RequestHeader header, List<String> usernames, @JsonInclude(NON_DEFAULT) boolean faces)
      implements AccountRead {
    public Profiles {
      usernames = ProfileRules.usernames(usernames, faces);
    }
  }

  /// Lists the preferences whose names follow `after`, or only the one called `name`.
  record Preferences(
      RequestHeader header,
      @Since(Command.VERSION_1_3) Optional<String> after,
      @Since(Command.VERSION_1_3) Optional<String> name)
      implements AccountRead {}

  record Sessions(RequestHeader header) implements AccountRead {}

  /// Asks for the cluster's public VAPID key, and for the push subscription of this login session.
  record Push(RequestHeader header) implements Read {}

  /// Asks for a one-time ticket with which another device can sign in. The user confirms this with
  /// `password`. If the account uses single sign-on, the user must have signed in recently instead.
  record Ticket(RequestHeader header, @Secret Optional<String> password) implements Read {
    public Ticket {
      password.ifPresent(given -> Rules.oldPassword("password", given));
    }
  }

  /// Asks for the QR code of a text, such as a link with a ticket.
  record QrCode(RequestHeader header, @Secret String text) implements Read {
    public QrCode {
      Rules.qrText(text);
    }
  }

  /// Lists the caller's conversations. Setting `timeline` has two effects. First, each entry lists
  /// its unread messages. Second, replies that appear only in their thread are left out of that
  /// list, and are never reported as a room's newest message.
  record Conversations(
      RequestHeader header,
      Optional<String> after,
      @JsonProperty(defaultValue = "50") int limit,
      @JsonInclude(NON_DEFAULT) boolean timeline)
      implements MessageRead {
    public Conversations {
      after = after.map(name -> Rules.conversation("after", name));
      Rules.page(limit);
    }

    /// Creates a request with `timeline` set to false, so replies in threads are treated like any
    /// other message.
    public Conversations(RequestHeader header, Optional<String> after, int limit) {
      this(header, after, limit, false);
    }
  }

  /// Asks for a page of messages. At most one of `before` and `after` may be given. If `timeline`
  /// is set, a room's page omits replies, except for those that were sent with `broadcast`.
  record History(
      RequestHeader header,
      String conversation,
      Optional<Long> before,
      Optional<Long> after,
      @JsonProperty(defaultValue = "50") int limit,
      @JsonInclude(NON_DEFAULT) boolean timeline)
      implements MessageRead {
    public History {
      conversation = Rules.conversation("conversation", conversation);
      Rules.range(before, after);
      Rules.page(limit);
    }

    /// Creates a request for a page that includes all replies.
    public History(
        RequestHeader header,
        String conversation,
        Optional<Long> before,
        Optional<Long> after,
        int limit) {
      this(header, conversation, before, after, limit, false);
    }
  }

  /// Asks for the thread that contains the message `seq`. Its replies are paged as in [History].
  record Replies(
      RequestHeader header,
      String conversation,
      long seq,
      Optional<Long> before,
      Optional<Long> after,
      @JsonProperty(defaultValue = "50") int limit)
      implements MessageRead {
    public Replies {
      conversation = Rules.conversation("conversation", conversation);
      Rules.seq("seq", seq);
      Rules.range(before, after);
      Rules.page(limit);
    }
  }

  /// Lists the room messages of which the caller was notified.
  ///
  /// @param unread whether to list only the messages that the caller has not seen
  /// @param before the value of `next` in the response for the previous page
  record Mentions(
      RequestHeader header,
      @JsonInclude(NON_DEFAULT) boolean unread,
      Optional<String> before,
      @JsonProperty(defaultValue = "50") int limit)
      implements MessageRead {
    public Mentions {
      before.ifPresent(SearchToken::parse);
      Rules.page(limit);
    }
  }

  /// Lists the accounts that are mentioned in the caller's message `seq` but cannot read that
  /// message, for example because they are not in the room.
  record Unreached(RequestHeader header, String conversation, long seq) implements MessageRead {
    public Unreached {
      conversation = Rules.conversation("conversation", conversation);
      Rules.seq("seq", seq);
    }
  }

  /// Searches messages. `before` is the value of `next` in the response for the previous page.
  record Search(
      RequestHeader header,
      String query,
      Optional<String> conversation,
      Optional<String> before,
      @JsonProperty(defaultValue = "50") int limit)
      implements MessageRead {
    public Search {
      Rules.query(query);
      conversation = conversation.map(name -> Rules.conversation("conversation", name));
      before.ifPresent(SearchToken::parse);
      Rules.page(limit);
    }
  }

  /// Lists the pinned messages of a room. `before` is the value of `next` in the response for the
  /// previous page.
  record Pins(RequestHeader header, String room, Optional<String> before) implements MessageRead {
    public Pins {
      room = Rules.room("room", room);
      before.ifPresent(SearchToken::parse);
    }
  }

  /// Lists the messages that the caller has saved.
  record Saved(RequestHeader header, Optional<String> before) implements MessageRead {
    public Saved {
      before.ifPresent(SearchToken::parse);
    }
  }

  record Rooms(
      RequestHeader header,
      @JsonProperty(defaultValue = "*") String pattern,
      Optional<String> after,
      @JsonProperty(defaultValue = "50") int limit)
      implements RoomRead {
    public Rooms {
      pattern = Rules.pattern(pattern, true);
      after = after.map(name -> Rules.room("after", name));
      Rules.page(limit);
    }
  }

  record Members(
      RequestHeader header,
      String room,
      Optional<String> after,
      @JsonProperty(defaultValue = "50") int limit)
      implements RoomRead {
    public Members {
      room = Rules.room("room", room);
      after = after.map(name -> Rules.account("after", name));
      Rules.page(limit);
    }
  }

  record Bans(
      RequestHeader header,
      String room,
      Optional<String> after,
      @JsonProperty(defaultValue = "50") int limit)
      implements RoomRead {
    public Bans {
      room = Rules.room("room", room);
      after = after.map(name -> Rules.account("after", name));
      Rules.page(limit);
    }
  }

  /// Lists the invite codes of a room. `after` is the id of the last code on the previous page.
  record InviteCodes(
      RequestHeader header,
      String room,
      Optional<String> after,
      @JsonProperty(defaultValue = "50") int limit)
      implements RoomRead {
    public InviteCodes {
      room = Rules.room("room", room);
      Rules.codeId("after", after);
      Rules.page(limit);
    }
  }

  record Sync(RequestHeader header, String cursor, @JsonProperty(defaultValue = "200") int limit)
      implements Read {
    public Sync {
      EventCursor.check(cursor);
      Rules.syncPage(limit);
    }
  }

  /// Authenticates an operator by challenge and response. The client first sends this request
  /// without `proof`, and receives a nonce. It then sends it again with a `proof` that is computed
  /// from the nonce and the operator key.
  record Admin(RequestHeader header, Optional<String> proof) implements Operator {
    public Admin {
      Rules.proof(proof);
    }
  }
}
