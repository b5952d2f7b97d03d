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

/// A client's request, the same for every protocol. Its constructor checks what can be checked
/// without the cluster: lengths, the syntax of names (folded to lower case), bounds. Whether what
/// it names exists is for others to say.
///
/// A record says everything about a request once: its name in the protocol follows from the
/// record's (`RequestTypes`), its JSON and digest from the components. docs/DESIGN.md says how to
/// add one.
///
/// Every constructor throws InvalidRequestException, which names the field that breaks its rule.
@JsonIgnoreProperties(value = "header", allowSetters = true)
public sealed interface ClientRequest {
  /// The longest text of a message, in characters.
  int TEXT_CHARACTERS_MAX = 8_192;

  /// Messages that one DELETE or MARK_SEEN names.
  int SEQS_MAX = 64;

  /// Accounts that one PROFILES names.
  int PROFILES_MAX = 200;

  /// Accounts that one CREATE_GROUP names.
  int GROUP_MAX = 20;

  /// Files of one message.
  int FILES_MAX = 10;

  /// Files that one LINKS names.
  int LINKS_MAX = 50;

  /// Bytes of a file in one frame. As base64 they fit into a line.
  int PIECE_BYTES_MAX = 128 << 10;

  /// Bounds of `Hello.silenceMaxMs`. A slow line is silent for seconds.
  long SILENCE_MS_MIN = 10_000;

  long SILENCE_MS_MAX = 86_400_000;

  @JacksonInject(useInput = OptBoolean.FALSE)
  RequestHeader header();

  /// Needs no login.
  sealed interface Open extends ClientRequest {}

  /// Changes replicated state.
  sealed interface Write extends ClientRequest {}

  /// A write that checks a password or a code, or ends a login.
  sealed interface AccountWrite extends Write {}

  /// A write whose command follows from the request and the ids of what it names.
  sealed interface PlainWrite extends Write {}

  /// A write about messages, or how far they are read.
  sealed interface MessageWrite extends PlainWrite {}

  /// A write about a room.
  sealed interface RoomWrite extends PlainWrite {}

  /// Answered from this server's copy.
  sealed interface Read extends ClientRequest {}

  /// A read about accounts.
  sealed interface AccountRead extends Read {}

  /// A read about conversations and messages.
  sealed interface MessageRead extends Read {}

  /// A read about rooms.
  sealed interface RoomRead extends Read {}

  /// A request of single sign-on.
  sealed interface SingleSignOn extends ClientRequest {}

  /// A request by an operator. All but ADMIN are FORBIDDEN before the proof, except that
  /// administrators may make those that are [UserAdmin.Delegated].
  sealed interface Operator extends Open permits Admin, ServerAdmin, UserAdmin, ImportAdmin {}

  /// `silenceMaxMs`: the client sends something more often than that, and is gone if it does not.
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

  /// The last changes of the primary.
  record Elections(RequestHeader header) implements Open {}

  /// Whether a name is taken; before signing up, so without login.
  record Exists(RequestHeader header, String username) implements Open {
    public Exists {
      username = Rules.account("username", username);
    }
  }

  /// `general`: a person's account, which is in `#general` from the beginning.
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

    /// An account that is in no room.
    public Register(
        RequestHeader header, String username, String password, Optional<String> inviteCode) {
      this(header, username, password, inviteCode, false);
    }
  }

  /// Who invites to which room with an invite code; before signing up, so without login.
  record Invitation(RequestHeader header, @Secret String inviteCode) implements Open {
    public Invitation {
      inviteCode = Rules.inviteCode(inviteCode);
    }
  }

  /// Enters the room of an invite code.
  record UseInviteCode(RequestHeader header, @Secret String inviteCode) implements AccountWrite {
    public UseInviteCode {
      inviteCode = Rules.inviteCode(inviteCode);
    }
  }

  /// Either username and password, or a token, or a ticket; or a username alone, as a `guest`.
  record Login(
      RequestHeader header,
      Optional<String> username,
      Optional<String> password,
      Optional<String> token,
      Optional<String> ticket,
      Optional<String> cursor,
      @JsonInclude(NON_DEFAULT) boolean guest)
      implements Open {
    public Login {
      username =
          guest
              ? Rules.guest(username, password, token, ticket)
              : Rules.login(username, password, token, ticket);
      cursor.ifPresent(EventCursor::check);
    }

    /// The login of somebody who is no guest.
    public Login(
        RequestHeader header,
        Optional<String> username,
        Optional<String> password,
        Optional<String> token,
        Optional<String> ticket,
        Optional<String> cursor) {
      this(header, username, password, token, ticket, cursor, false);
    }

    /// Enters as a guest.
    public static Login asGuest(RequestHeader header, String username) {
      return new Login(
          header,
          Optional.of(username),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          true);
    }

    public static Login byPassword(RequestHeader header, String username, String password) {
      return new Login(
          header, Optional.of(username), Optional.of(password), Optional.empty(), Optional.empty());
    }

    /// A login without a ticket.
    public Login(
        RequestHeader header,
        Optional<String> username,
        Optional<String> password,
        Optional<String> token,
        Optional<String> cursor) {
      this(header, username, password, token, Optional.empty(), cursor);
    }
  }

  /// Begins a single sign-on. The client keeps `state` and `verifier`, both random, until the
  /// provider sends the browser back to `redirectUri`.
  ///
  /// @param reauthenticate the provider must ask for credentials, even if it has a session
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
  /// @param username for a new account, in place of the name that the provider has
  /// @param link the connection's account switches from its password to single sign-on
  /// @param password the account's, which `link` requires
  record SsoToken(
      RequestHeader header,
      @Secret String code,
      @Secret String verifier,
      String redirectUri,
      Optional<String> username,
      @JsonInclude(NON_DEFAULT) boolean link,
      @Since(Command.VERSION_1_2) @Secret Optional<String> password)
      implements SingleSignOn, Open {
    public SsoToken {
      Rules.ssoCode(code);
      Rules.ssoFlow(verifier, redirectUri);
      username = username.map(name -> Rules.newAccount("username", name));
      password.ifPresent(given -> Rules.oldPassword("password", given));
    }
  }

  /// Generates a password for clients that cannot use single sign-on.
  record AppPassword(RequestHeader header) implements SingleSignOn {}

  /// With neither `all` nor `end` it concerns this connection only and is no write. `end` voids the
  /// token of this login, `all` those of all.
  record Logout(
      RequestHeader header,
      @JsonProperty(defaultValue = "false") boolean all,
      @JsonInclude(NON_DEFAULT) boolean end)
      implements AccountWrite {}

  /// `session`: its id as SESSIONS has it.
  record EndSession(RequestHeader header, long session) implements PlainWrite {
    public EndSession {
      Rules.count("session", session);
    }
  }

  /// With `username` it needs no login.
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

  /// With single sign-on, a recent sign-in replaces `password`.
  record DeleteAccount(RequestHeader header, @Secret Optional<String> password)
      implements AccountWrite {
    public DeleteAccount {
      password.ifPresent(given -> Rules.oldPassword("password", given));
    }

    public DeleteAccount(RequestHeader header, String password) {
      this(header, Optional.of(password));
    }
  }

  /// Without a value the preference is removed.
  record SetPreference(RequestHeader header, String name, Optional<String> value)
      implements PlainWrite {
    public SetPreference {
      Rules.preferenceName(name);
      Rules.preferenceValue(value);
    }
  }

  /// Sets the real name, the face (a JPEG in base64), or both. An empty text removes it.
  record SetProfile(RequestHeader header, Optional<String> name, Optional<String> face)
      implements PlainWrite {
    public SetProfile {
      if (name.isEmpty() && face.isEmpty()) {
        throw new InvalidRequestException("give `name`, `face` or both");
      }
      name = name.map(ProfileRules::name);
      face.ifPresent(ProfileRules::avatar);
    }
  }

  /// Sets the push subscription of this login session. Without fields it is removed.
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

  /// `to`: `@account` or `#room`. `broadcast`: the reply also appears in the room's timeline.
  record Send(
      RequestHeader header,
      String to,
      String text,
      Optional<Long> replyTo,
      @JsonInclude(NON_DEFAULT) boolean notice,
      @JsonInclude(NON_EMPTY) List<SentFile> files,
      @Since(Command.VERSION_1_2) @JsonInclude(NON_DEFAULT) boolean broadcast)
      implements MessageWrite {
    public Send {
      to = Rules.conversation("to", to);
      Rules.message(text);
      replyTo.ifPresent(seq -> Rules.seq("reply_to", seq));
      if (!files.isEmpty()) {
        files = Rules.files(files);
      }
      if (broadcast && replyTo.isEmpty()) {
        throw new InvalidRequestException("`broadcast` is for replies: add `reply_to`");
      }
    }

    /// A message that is no broadcast.
    public Send(
        RequestHeader header,
        String to,
        String text,
        Optional<Long> replyTo,
        boolean notice,
        List<SentFile> files) {
      this(header, to, text, replyTo, notice, files, false);
    }

    /// A message without files.
    public Send(
        RequestHeader header, String to, String text, Optional<Long> replyTo, boolean notice) {
      this(header, to, text, replyTo, notice, List.of());
    }

    /// A message that programs may answer.
    public Send(RequestHeader header, String to, String text, Optional<Long> replyTo) {
      this(header, to, text, replyTo, false, List.of());
    }
  }

  /// An uploaded file in a SEND. `preview`: the id of a small version of a picture.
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

  /// A piece of a file, from the offset `at`, as base64. Without `data` it asks how far the upload
  /// is. Not a write: others see nothing before a SEND names the file.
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

    /// The decoded `data`.
    public byte[] piece() {
      return Base64.getDecoder().decode(data.orElse(""));
    }
  }

  /// Asks for the paths at which the caller gets files.
  record Links(RequestHeader header, List<String> files) implements ClientRequest {
    public Links {
      files = Rules.fileIds(files);
    }
  }

  record Edit(RequestHeader header, String conversation, long seq, String text)
      implements MessageWrite {
    public Edit {
      conversation = Rules.conversation("conversation", conversation);
      Rules.seq("seq", seq);
      Rules.message(text);
    }
  }

  /// `seqs`: at least one, at most 64. `forMe`: on the caller's own side alone.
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

    /// A deletion without a reason.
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

  /// Somebody is typing: told to the others, and neither written nor read.
  record Typing(RequestHeader header, String conversation) implements ClientRequest {
    public Typing {
      conversation = Rules.conversation("conversation", conversation);
    }
  }

  /// Adds a message to the account's private list, or removes it.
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

  /// Clears the unread marks of messages in the account's list of mentions.
  record MarkSeen(RequestHeader header, String conversation, List<Long> seqs)
      implements MessageWrite {
    public MarkSeen {
      conversation = Rules.conversation("conversation", conversation);
      seqs = List.copyOf(seqs);
      Rules.seqs(seqs);
    }
  }

  /// Stops notifications of replies in the thread that has the message `seq`, or resumes them.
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

  /// Sets a room's title, who may post in it (members, moderators or nobody), or both.
  record SetRoom(
      RequestHeader header, String room, Optional<String> title, Optional<String> posting)
      implements RoomWrite {
    public SetRoom {
      room = Rules.room("room", room);
      if (title.isEmpty() && posting.isEmpty()) {
        throw new InvalidRequestException("give `title`, `posting` or both");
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

    /// A departure without a reason.
    public LeaveRoom(RequestHeader header, String room) {
      this(header, room, Optional.empty());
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

  /// `role`: owner, moderator or member.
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

  /// Decides whether one needs an invitation to join.
  record SetPrivate(RequestHeader header, String room, @JsonProperty("private") boolean isPrivate)
      implements RoomWrite {
    public SetPrivate {
      room = Rules.room("room", room);
    }
  }

  /// Pins a message of a room, for all members to find.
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

  /// Makes an invite code for a room, or changes it; with 0 `uses` it ends, also by its id.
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

  /// Makes a webhook for a room. The client chooses the secret at random, as for an invite code.
  record CreateWebhook(RequestHeader header, String room, @Secret String secret, String name)
      implements RoomWrite {
    public CreateWebhook {
      room = Rules.room("room", room);
      Rules.webhookSecret(secret);
      name = Rules.webhookName(name);
    }
  }

  /// `webhook`: its `id` as WEBHOOKS has it.
  record EndWebhook(RequestHeader header, String room, String webhook) implements RoomWrite {
    public EndWebhook {
      room = Rules.room("room", room);
      Rules.webhookId(webhook);
    }
  }

  /// Posts a message as a webhook; the secret stands for a login. With `all` it notifies the whole
  /// room.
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

    /// Checks the form of a secret.
    ///
    /// @throws InvalidRequestException if no webhook can have it
    public static void checkSecret(String secret) {
      Rules.webhookSecret(secret);
    }
  }

  record Webhooks(RequestHeader header, String room) implements RoomRead {
    public Webhooks {
      room = Rules.room("room", room);
    }
  }

  /// `name`: only accounts whose real name contains it.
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

    /// Accounts with any real name, or none.
    public Users(RequestHeader header, String pattern, Optional<String> after, int limit) {
      this(header, pattern, after, limit, Optional.empty());
    }
  }

  /// `faces`: with the pictures themselves.
  record Profiles(
      RequestHeader header, List<String> usernames, @JsonInclude(NON_DEFAULT) boolean faces)
      implements AccountRead {
    public Profiles {
      usernames = ProfileRules.usernames(usernames, faces);
    }
  }

  record Preferences(RequestHeader header) implements AccountRead {}

  record Sessions(RequestHeader header) implements AccountRead {}

  /// The key to subscribe with, and the push subscription of this login session.
  record Push(RequestHeader header) implements Read {}

  /// `password` as in `DeleteAccount`.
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

  /// `timeline`: describes each conversation's timeline, and lists its unread messages.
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

    /// Describes the conversations with all their replies.
    public Conversations(RequestHeader header, Optional<String> after, int limit) {
      this(header, after, limit, false);
    }
  }

  /// At most one of `before` and `after`. `timeline`: in a room, leaves out replies that are no
  /// broadcasts.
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

    /// A page with all replies.
    public History(
        RequestHeader header,
        String conversation,
        Optional<Long> before,
        Optional<Long> after,
        int limit) {
      this(header, conversation, before, after, limit, false);
    }
  }

  /// The thread that has the message `seq`. Its replies are paged as by `History`.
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

  /// The messages that notified the account in its rooms.
  ///
  /// @param unread only those that it has not seen
  /// @param before the `next` of the previous page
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

  /// The accounts that the caller's message `seq` addresses, and that cannot read it.
  record Unreached(RequestHeader header, String conversation, long seq) implements MessageRead {
    public Unreached {
      conversation = Rules.conversation("conversation", conversation);
      Rules.seq("seq", seq);
    }
  }

  /// `before`: the `next` of the page before.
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

  /// The pinned messages of a room. `before`: the `next` of the page before.
  record Pins(RequestHeader header, String room, Optional<String> before) implements MessageRead {
    public Pins {
      room = Rules.room("room", room);
      before.ifPresent(SearchToken::parse);
    }
  }

  /// The messages that the account has saved.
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

  /// `after`: the id of the last one on the page before.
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

  /// Without `proof` it asks for a nonce to prove the operator's key over.
  record Admin(RequestHeader header, Optional<String> proof) implements Operator {
    public Admin {
      Rules.proof(proof);
    }
  }
}
