package holdfast.api;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;
import static com.fasterxml.jackson.annotation.Nulls.AS_EMPTY;

import com.fasterxml.jackson.annotation.JsonGetter;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import holdfast.chat.model.AccountKind;
import holdfast.chat.model.AdminAction;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.StoredFile;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.SnapshotPart;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The payload of an OK response. An empty `Optional` is omitted from the JSON, unless it is
/// annotated with `ALWAYS`, in which case it is written as `null`.
public sealed interface OkPayload {
  record Empty() implements OkPayload {}

  /// The response to PING.
  ///
  /// @param index the last command that the server has applied; absent if there is none
  record Pong(Optional<String> index) implements OkPayload {}

  record HelpText(String text) implements OkPayload {}

  /// The response to HELLO.
  ///
  /// @param guests whether users may sign in as guests, without a password
  /// @param sso the host name of the single sign-on provider, if there is one
  /// @param ssoRequired whether only exempt accounts can sign in with a password
  /// @param webUrl the setting `web.url`, with which every link for users must start
  /// @param keepsRooms whether rooms outlive their members and can be deleted; false until a
  ///   rolling upgrade to release 1.5 is complete
  record Hello(
      int protocol,
      String cluster,
      String serverId,
      String role,
      long term,
      @JsonInclude(ALWAYS) Optional<String> primary,
      List<ServerAddress> servers,
      boolean solo,
      Optional<String> index,
      @JsonInclude(NON_DEFAULT) boolean guests,
      Optional<String> registration,
      Optional<String> sso,
      @JsonInclude(NON_DEFAULT) boolean ssoRequired,
      Optional<String> webUrl,
      @JsonInclude(NON_DEFAULT) boolean keepsRooms)
      implements OkPayload {
    /// Returns the URL with which links for users start, or empty if there is no web client.
    public Optional<String> linkOrigin() {
      return webUrl.or(() -> servers.stream().flatMap(server -> server.web().stream()).findFirst());
    }
  }

  /// The response to STATUS.
  ///
  /// @param failuresTolerated how many more voters may fail without stopping writes or losing a
  ///   file
  /// @param why the reason that there is no primary; absent if there is a primary
  /// @param warning a warning for operators, if any
  /// @param avoided whether this server redirects its clients to other servers; `warning` has the
  ///   reason
  /// @param failuresAwaitingFiles how many failures beyond `failuresTolerated` the cluster could
  ///   survive if all files had enough copies
  /// @param fault the reason that this server cannot serve clients; other servers may still be able
  ///   to serve them
  /// @param commitStall present if writes fail although there is a primary; it gives the reason
  /// @param signUp the registration mode, or `closed` while single sign-on is required
  /// @param conditions all that `why`, `warning` and `commitStall` report
  /// @param clusterId absent until the server has applied the bootstrap entry
  /// @param lastTerm the term of this server's last log entry; absent before 1.5.0
  /// @param signUpChosen whether the registration mode has ever been set
  record Status(
      List<ServerStatus> servers,
      @JsonInclude(ALWAYS) Optional<String> primary,
      long term,
      int quorum,
      int failuresTolerated,
      boolean solo,
      Optional<String> why,
      Optional<String> warning,
      @JsonInclude(NON_DEFAULT) boolean avoided,
      @JsonInclude(NON_DEFAULT) int failuresAwaitingFiles,
      Optional<String> fault,
      Optional<String> commitStall,
      Optional<String> signUp,
      Optional<List<StatusCondition>> conditions,
      Optional<String> clusterId,
      Optional<Long> lastTerm,
      @JsonInclude(NON_DEFAULT) boolean signUpChosen)
      implements OkPayload {
    /// Returns the conditions that have `code`.
    public Stream<StatusCondition> withCode(ConditionCode code) {
      return conditions.orElse(List.of()).stream().filter(one -> one.is(code));
    }

    /// Returns whether any server has the condition `code`.
    public boolean has(ConditionCode code) {
      return withCode(code).findAny().isPresent();
    }

    /// Returns whether `server` has the condition `code`.
    public boolean has(ConditionCode code, ServerId server) {
      return withCode(code).anyMatch(one -> one.server().equals(server.toString()));
    }

    /// Returns a copy with `fault` set to the given text. If this status already has a fault, that
    /// fault is kept.
    public Status withFaultIfAbsent(String other) {
      return new Status(
          servers,
          primary,
          term,
          quorum,
          failuresTolerated,
          solo,
          why,
          warning,
          avoided,
          failuresAwaitingFiles,
          fault.or(() -> Optional.of(other)),
          commitStall,
          signUp,
          conditions,
          clusterId,
          lastTerm,
          signUpChosen);
    }

    /// Returns how many more voters may stop temporarily, for example to restart. This can exceed
    /// `failuresTolerated`: a temporary stop cannot lose a file, because the server still has its
    /// copies when it returns.
    public int stopsTolerated() {
      return failuresTolerated + failuresAwaitingFiles;
    }

    /// Returns the status of the given server, if it is a member.
    public Optional<ServerStatus> row(ServerId server) {
      String id = server.toString();
      return servers.stream().filter(row -> row.serverId().equals(id)).findFirst();
    }
  }

  /// The response to ELECTIONS: the terms for which the responding server knows the primary, oldest
  /// first.
  ///
  /// @param now that server's clock in ms since the epoch; all times in `elections` are from the
  ///   same clock
  record Elections(long now, List<Election> elections) implements OkPayload {
    public Elections {
      elections = List.copyOf(elections);
    }
  }

  /// A term that had a primary.
  ///
  /// @param time when the responding server learned of the primary
  /// @param votes the servers that voted for the primary; empty unless the responding server is
  ///   that primary
  /// @param gapMs how long the cluster had been without a primary; absent if no earlier primary is
  ///   known
  /// @param loss how the term ended; absent if it has not
  record Election(
      long term,
      String primary,
      long time,
      List<String> votes,
      Optional<Long> gapMs,
      @JsonUnwrapped Optional<PrimaryLoss> loss) {
    public Election {
      votes = List.copyOf(votes);
    }

    /// Returns a copy that records how the term ended.
    public Election withEnd(PrimaryLoss end) {
      return new Election(term, primary, time, votes, gapMs, Optional.of(end));
    }
  }

  /// The end of a primary's term.
  ///
  /// @param ended when the primary was last heard from
  record PrimaryLoss(long ended, String why) {}

  /// The response to a write that has no other result. `acked` is the number of voters that have
  /// stored the write, and is present only if the request had `ack: all`.
  record Written(String index, OptionalInt acked) implements OkPayload {}

  /// The response to any write with `ack: primary`.
  record Accepted() implements OkPayload {}

  record Registered(String username, String index, OptionalInt acked) implements OkPayload {}

  record Sent(String conversation, long seq, long time, String index, OptionalInt acked)
      implements OkPayload {}

  /// The response to LOGIN. `announcements` lists the announcements made since `lastSeen`, oldest
  /// first, and is absent if there are none. `markEnd` promises a [ServerEvent.CaughtUp].
  record LoggedIn(
      String username,
      String token,
      String cursor,
      Unread unread,
      long lastSeen,
      boolean reset,
      Optional<List<Announcement>> announcements,
      @JsonInclude(NON_DEFAULT) boolean guest,
      @JsonInclude(NON_DEFAULT) boolean administrator,
      @JsonInclude(NON_DEFAULT) boolean sso,
      @JsonInclude(NON_DEFAULT) boolean markEnd)
      implements OkPayload {}

  record Announcement(String text, long time) {}

  /// The number of unread messages, and the number of conversations that have unread messages.
  record Unread(long messages, long conversations) {}

  record Existence(boolean exists, @JsonInclude(NON_DEFAULT) boolean unclaimed)
      implements OkPayload {}

  /// The response to INVITATION: the room of an invite code, and the account that created the code.
  /// If an operator created it, `by` is absent, and `room` may be absent too.
  ///
  /// @param externalRooms for a link that creates external accounts, its rooms; `room` is the first
  record Invitation(
      Optional<String> room,
      Optional<String> by,
      Optional<String> title,
      @JsonInclude(NON_EMPTY) List<String> externalRooms)
      implements OkPayload {
    /// Creates the response for a code for ordinary accounts.
    public Invitation(Optional<String> room, Optional<String> by, Optional<String> title) {
      this(room, by, title, List.of());
    }
  }

  record PasswordSet(String token, String index, OptionalInt acked) implements OkPayload {}

  record Ticket(String ticket) implements OkPayload {}

  /// A QR code. `rows` run from top to bottom, with `1` for a dark module and `0` for a light one.
  record QrCode(List<String> rows) implements OkPayload {}

  /// The provider's URL at which the browser signs in.
  record SsoUrl(String url) implements OkPayload {}

  /// The response to SSO_TOKEN. The client signs in by sending `token` in a LOGIN.
  record SsoToken(String username, String token) implements OkPayload {}

  record AppPassword(String password) implements OkPayload {}

  /// A page of the account's preferences, keyed by name.
  ///
  /// @param next the value of `after` for the next page; absent on the last page
  record Preferences(Map<String, String> preferences, Optional<String> next) implements OkPayload {}

  /// The response to PUSH.
  ///
  /// @param key the cluster's public VAPID key, in base64url
  /// @param endpoint absent if the login session has no subscription
  record Push(String key, Optional<String> endpoint) implements OkPayload {}

  /// The account's login sessions, most recently used first.
  ///
  /// @param resets all resets of the account's password by administrators, newest first
  record Sessions(List<SessionInfo> sessions, @JsonInclude(NON_EMPTY) List<ActionInfo> resets)
      implements OkPayload {
    public Sessions {
      sessions = List.copyOf(sessions);
    }
  }

  /// A page of the audit log, newest first.
  ///
  /// @param next the value of `before` for the next page; absent on the last page
  record AdminActions(List<ActionInfo> actions, Optional<String> next) implements OkPayload {}

  /// An action of an operator or administrator. See [AdminAction].
  ///
  /// @param by the administrator; absent for an operator
  record ActionInfo(
      long time,
      Optional<String> by,
      String action,
      Optional<String> username,
      Optional<String> room,
      Optional<String> detail) {}

  /// A login session, which outlives connections and is valid on every server.
  ///
  /// @param client the name of the client program; may be empty
  /// @param begin when the user signed in, in ms since the epoch
  /// @param lastSeen when the session was last used, in ms since the epoch
  /// @param current whether the request came from this session
  record SessionInfo(
      long session,
      String client,
      long begin,
      long lastSeen,
      @JsonInclude(NON_DEFAULT) boolean current) {}

  record Users(List<User> users, boolean more) implements OkPayload {}

  /// An entry in the list of users.
  ///
  /// @param blocked whether the caller has blocked this account
  /// @param guest whether the account has no password, and is deleted when its user leaves
  /// @param disabled whether the account cannot sign in
  /// @param kind see `AccountKind.mark`
  /// @param pending see `Account.isPending`
  record User(
      String username,
      boolean online,
      long lastSeen,
      @JsonInclude(NON_DEFAULT) boolean blocked,
      @JsonInclude(NON_DEFAULT) boolean guest,
      Optional<String> name,
      @JsonInclude(NON_DEFAULT) boolean disabled,
      Optional<AccountKind> kind,
      @JsonInclude(NON_DEFAULT) boolean pending) {
    /// Creates the entry of an ordinary account that is not disabled.
    public User(
        String username,
        boolean online,
        long lastSeen,
        boolean blocked,
        boolean guest,
        Optional<String> name) {
      this(username, online, lastSeen, blocked, guest, name, false, Optional.empty(), false);
    }
  }

  /// The response to PROFILES. It omits accounts that have no real name, avatar or `kind`.
  ///
  /// @param deleted the requested accounts that are deleted
  /// @param administrator whether the caller is an administrator; present if it is among the
  ///   requested accounts
  record Profiles(
      List<ProfileInfo> profiles,
      @JsonInclude(NON_EMPTY) List<String> deleted,
      Optional<Boolean> administrator)
      implements OkPayload {}

  /// The real name and the avatar of an account.
  ///
  /// @param faceId changes whenever the avatar does
  /// @param face the avatar as a JPEG in base64, if it was requested
  record ProfileInfo(
      String username,
      Optional<String> name,
      Optional<String> faceId,
      Optional<String> face,
      Optional<AccountKind> kind) {}

  record AllRooms(List<RoomState> rooms, boolean more) implements OkPayload {}

  /// A room as operators see it, without any of its text.
  ///
  /// @param messages the number of its messages, including deleted ones
  /// @param lastMessage the time of its newest message, in ms since the epoch
  record RoomState(
      String room,
      @JsonProperty("private") boolean isPrivate,
      boolean archived,
      RoomAccounts owners,
      RoomAccounts members,
      long messages,
      Optional<Long> lastMessage,
      @JsonInclude(NON_DEFAULT) @JsonProperty("default") boolean isDefault,
      @JsonInclude(NON_DEFAULT) long deletedMessages,
      @JsonInclude(NON_DEFAULT) boolean onHold) {}

  /// The response to ADD_ACCOUNTS.
  ///
  /// @param skipped those who cannot be added; with `everyone`, listed once `more` is false
  /// @param more whether a further request with `everyone` would add others
  record AddedAccounts(long added, List<SkippedAccount> skipped, boolean more, String index)
      implements OkPayload {}

  /// An account that cannot be added to a room. `reason` is an `Additions.Obstacle`.
  record SkippedAccount(String username, String reason) {}

  /// The owners or the members of a room.
  ///
  /// @param enabled how many of them are not disabled
  /// @param usernames the first ten, in alphabetical order
  record RoomAccounts(long count, long enabled, List<String> usernames) {}

  /// The response to REMOVE_MESSAGES.
  ///
  /// @param username the name that the account has once it is deleted; it differs for a guest
  /// @param next present unless all messages have been examined
  /// @param held the messages that stay, because their room is on hold
  /// @param erased whether the account has lost its name, which completes the erasure
  record RemovedMessages(
      String username,
      long messages,
      Optional<String> next,
      @JsonInclude(NON_DEFAULT) long held,
      @JsonInclude(NON_DEFAULT) boolean erased)
      implements OkPayload {}

  record Accounts(List<AccountState> accounts, boolean more) implements OkPayload {}

  /// An account as operators see it. Times are in ms since the epoch.
  ///
  /// @param oneTimePassword whether the user still has to replace a password that an operator set
  /// @param exempt whether the account may use a password while single sign-on is required
  /// @param suspended whether the account must be linked to the provider before it can be used
  /// @param webhooks the webhooks that disabling the account would revoke; listed only if the
  ///   request's pattern is the account's name
  /// @param responsible who is responsible for a bot; absent if that account is disabled or deleted
  record AccountState(
      String username,
      long created,
      long lastSeen,
      @JsonInclude(NON_DEFAULT) boolean disabled,
      @JsonInclude(NON_DEFAULT) boolean oneTimePassword,
      @JsonInclude(NON_DEFAULT) boolean unclaimed,
      @JsonInclude(NON_DEFAULT) boolean guest,
      @JsonInclude(NON_DEFAULT) boolean online,
      @JsonInclude(NON_DEFAULT) boolean administrator,
      @JsonInclude(NON_DEFAULT) boolean sso,
      Optional<String> name,
      @JsonInclude(NON_DEFAULT) boolean exempt,
      @JsonInclude(NON_DEFAULT) boolean suspended,
      Optional<List<AccountWebhook>> webhooks,
      Optional<AccountKind> kind,
      Optional<String> responsible) {}

  /// A webhook that an account has created.
  ///
  /// @param room empty if the room is private, and hidden from the administrator who asks
  record AccountWebhook(String sender, Optional<String> room) {}

  /// A page of the response to PREVIEW_HAND_OVER. The pages list rooms, then webhooks, then bots.
  ///
  /// @param hiddenRooms how many private rooms are left out, because the administrator is no member
  /// @param hiddenWebhooks how many webhooks those rooms have; they end
  record HandOverPreview(
      List<HandOverItem> items, int hiddenRooms, int hiddenWebhooks, Optional<Long> next)
      implements OkPayload {}

  /// A room, a webhook or a bot of an account that leaves.
  ///
  /// @param room the room, or the webhook's room
  /// @param username the bot, or the name under which the webhook posts
  /// @param to who gets it; without that, a webhook ends
  /// @param shared whether the room has another owner
  /// @param messages the number of the room's messages, if it can be deleted with the account
  record HandOverItem(
      Type type,
      Optional<String> room,
      Optional<String> username,
      Optional<String> to,
      @JsonInclude(NON_DEFAULT) boolean shared,
      Optional<Long> messages) {
    public enum Type {
      @JsonProperty("room")
      ROOM,
      @JsonProperty("webhook")
      WEBHOOK,
      @JsonProperty("bot")
      BOT,
      /// A bot's password that the account has replaced as an administrator.
      @JsonProperty("password")
      PASSWORD
    }
  }

  /// A page of the caller's conversations. `invited` lists the rooms that the caller is invited to.
  record Conversations(
      List<Conversation> conversations, boolean more, Optional<List<String>> invited)
      implements OkPayload {}

  /// An entry in the list of conversations.
  ///
  /// @param last the newest message; absent for a room without messages
  /// @param peerReadSeq how far the other account of a direct conversation has read
  /// @param isPrivate whether joining the room requires an invitation
  /// @param unreadSeqs the newest unread messages, excluding replies that appear only in their
  ///   thread; present only if the request set `timeline`
  /// @param unsearchedSeq present if the server stopped looking for unread messages early; there
  ///   may be more unread messages at or below this seq
  /// @param members for a group, some of its other members
  record Conversation(
      String conversation,
      long lastSeq,
      long readSeq,
      long unread,
      long mentions,
      @JsonInclude(ALWAYS) Optional<LastMessage> last,
      Optional<Long> peerReadSeq,
      @JsonProperty("private") @JsonInclude(NON_DEFAULT) boolean isPrivate,
      @JsonUnwrapped RoomOptionsInfo options,
      Optional<List<Long>> unreadSeqs,
      Optional<Long> unsearchedSeq,
      @JsonInclude(NON_EMPTY) List<String> members) {}

  /// A preview of a conversation's newest message. `text` has its first 200 code points, and is
  /// empty if the message is `deleted`.
  record LastMessage(
      long seq,
      String sender,
      @JsonSetter(nulls = AS_EMPTY) String text,
      long time,
      @JsonInclude(NON_DEFAULT) boolean deleted) {
    /// The text of a deleted message is written as `null`.
    @JsonGetter("text")
    @JsonInclude(ALWAYS)
    Optional<String> textUnlessDeleted() {
      return Optional.of(text).filter(_ -> !text.isEmpty());
    }
  }

  /// A page of messages. If the request set `timeline`, the server skips thread replies, and ends
  /// the page early once it has skipped a fixed number of them. A page can therefore be empty even
  /// though `more` is true. `next` is then the seq at which to continue.
  ///
  /// @param expired the seq of the last message that retention has deleted, or 0 if there is none
  record History(
      List<HistoryMessage> messages,
      boolean more,
      Optional<Long> next,
      @JsonInclude(NON_DEFAULT) long expired)
      implements OkPayload {
    /// Creates a page without `next`. The client derives the start of the next page from the seqs
    /// of the returned messages.
    public History(List<HistoryMessage> messages, boolean more) {
      this(messages, more, Optional.empty(), 0);
    }
  }

  /// The response to UNREACHED: the accounts that are mentioned in a message but cannot read it.
  record Unreached(List<UnreachedAccount> accounts) implements OkPayload {}

  /// A mentioned account that cannot read the message. `reason` is `not_member`, `disabled`,
  /// `deleted` or `pending`.
  record UnreachedAccount(String username, String reason) {}

  /// A page of a thread.
  ///
  /// @param first the thread's root; absent if the caller has hidden it
  /// @param messages the replies, in ascending order
  /// @param muted whether the caller has muted the thread
  /// @param canBroadcast always true: SEND supports `broadcast`
  record Replies(
      Optional<HistoryMessage> first,
      List<HistoryMessage> messages,
      boolean more,
      @JsonInclude(NON_DEFAULT) boolean muted,
      @JsonInclude(NON_DEFAULT) boolean canBroadcast,
      @JsonInclude(NON_DEFAULT) long expired)
      implements OkPayload {}

  /// A summary of a thread.
  ///
  /// @param replies the number of replies, including deleted ones
  /// @param repliers the users who replied, most recent first
  /// @param lastSeq the seq of the newest reply
  /// @param deleted how many of `replies` are deleted
  record ThreadInfo(
      long replies, List<String> repliers, long lastSeq, @JsonInclude(NON_DEFAULT) long deleted) {}

  /// A page of the messages of which the caller was notified, newest first.
  ///
  /// @param next the value of `before` for the next page
  /// @param unread the number of unread mentions on all pages
  record Mentions(
      List<Mention> messages, @JsonInclude(ALWAYS) Optional<String> next, boolean more, long unread)
      implements OkPayload {}

  /// A message of which the caller was notified.
  ///
  /// @param unread true until the caller marks the message with MARK_SEEN
  /// @param untracked whether the server does not track who has seen the message, because it
  ///   mentions all members of a very large room; if so, `unread` is always false
  record Mention(
      String conversation,
      @JsonUnwrapped HistoryMessage message,
      @JsonInclude(NON_DEFAULT) boolean unread,
      @JsonInclude(NON_DEFAULT) boolean untracked) {}

  /// A stored message in its current state. See [ServerEvent.Message] for the components that are
  /// not described here.
  ///
  /// @param reactions the accounts that reacted with each emoji, oldest first
  /// @param senderDeleted whether the sender's account has been deleted
  /// @param thread present on the root of a thread that has replies
  record HistoryMessage(
      long seq,
      String sender,
      @JsonSetter(nulls = AS_EMPTY) String text,
      long time,
      @JsonInclude(ALWAYS) Optional<Long> edited,
      boolean deleted,
      @JsonInclude(ALWAYS) Optional<Long> replyTo,
      Map<String, List<String>> reactions,
      Optional<String> requestId,
      @JsonInclude(NON_DEFAULT) boolean senderDeleted,
      @JsonInclude(NON_DEFAULT) boolean guest,
      @JsonInclude(NON_DEFAULT) boolean notice,
      @JsonInclude(NON_EMPTY) List<FileInfo> files,
      @JsonInclude(NON_DEFAULT) boolean all,
      Optional<Long> root,
      @JsonInclude(NON_EMPTY) List<String> notifies,
      @JsonInclude(NON_DEFAULT) boolean broadcast,
      Optional<ThreadInfo> thread,
      @JsonInclude(NON_EMPTY) List<String> mentions) {
    public HistoryMessage withSender(String name) {
      return new HistoryMessage(
          seq,
          name,
          text,
          time,
          edited,
          deleted,
          replyTo,
          reactions,
          requestId,
          senderDeleted,
          guest,
          notice,
          files,
          all,
          root,
          notifies,
          broadcast,
          thread,
          mentions);
    }

    /// The text of a deleted message is written as `null`.
    @JsonGetter("text")
    @JsonInclude(ALWAYS)
    Optional<String> textUnlessDeleted() {
      return Optional.of(text).filter(_ -> !text.isEmpty());
    }

    /// Creates a plain message: it has no files, mentions or thread, and its sender is not a guest.
    public HistoryMessage(
        long seq,
        String sender,
        String text,
        long time,
        Optional<Long> edited,
        boolean deleted,
        Optional<Long> replyTo,
        Map<String, List<String>> reactions,
        Optional<String> requestId,
        boolean senderDeleted) {
      this(
          seq,
          sender,
          text,
          time,
          edited,
          deleted,
          replyTo,
          reactions,
          requestId,
          senderDeleted,
          false,
          false,
          List.of(),
          false,
          Optional.empty(),
          List.of(),
          false,
          Optional.empty(),
          List.of());
    }

    /// Creates a plain message that is neither edited nor deleted.
    public HistoryMessage(
        long seq,
        String sender,
        String text,
        long time,
        Optional<Long> replyTo,
        Map<String, List<String>> reactions,
        Optional<String> requestId,
        boolean senderDeleted) {
      this(
          seq,
          sender,
          text,
          time,
          Optional.empty(),
          false,
          replyTo,
          reactions,
          requestId,
          senderDeleted);
    }
  }

  /// A page of messages from SEARCH, PINS or SAVED. `next` is the value of `before` for the next
  /// page, and is absent on the last page.
  record SearchResults(
      List<FoundMessage> messages,
      @JsonInclude(ALWAYS) Optional<String> next,
      boolean more,
      @JsonInclude(NON_DEFAULT) boolean unfinished)
      implements OkPayload {}

  /// A file attached to a message. `file` and `preview` are the ids to pass to LINKS for a download
  /// path. If `removed` is set, the file and its preview have been deleted.
  record FileInfo(
      String file,
      String name,
      String type,
      long size,
      Optional<String> preview,
      @JsonInclude(NON_DEFAULT) int width,
      @JsonInclude(NON_DEFAULT) int height,
      @JsonInclude(NON_DEFAULT) boolean removed) {
    /// Converts the attachments of a message to the form that clients see.
    public static List<FileInfo> of(List<Attachment> files) {
      return files.isEmpty() ? List.of() : files.stream().map(FileInfo::of).toList();
    }

    /// Returns the caption that the user typed for the files, or empty if the user typed none. A
    /// message without a caption still has a text, because clients fill in the list of file names.
    /// A text that equals that list is therefore not a caption.
    public static Optional<String> caption(String text, List<FileInfo> files) {
      return Optional.of(text)
          .filter(
              _ -> !text.equals(String.join(", ", files.stream().map(FileInfo::name).toList())));
    }

    /// Formats the file for text-only clients, as in `photo.webp (410 KB) https://…/file.webp`.
    ///
    /// @param link the download URL, which is a server's URL followed by the path from LINKS; empty
    ///   if no server has a web port
    public String line(Optional<String> link) {
      if (removed) {
        return name + " (removed by an administrator)";
      }
      // Some IRC clients show an image inline if its URL has an image extension.
      String suffix = type.startsWith("image/") ? "/file." + type.substring("image/".length()) : "";
      return name
          + " ("
          + Math.ceilDiv(size, 1_000)
          + " KB)"
          + link.map(to -> " " + to + suffix).orElse("");
    }

    private static FileInfo of(Attachment file) {
      return new FileInfo(
          file.content().id(),
          file.name(),
          file.type(),
          file.content().size(),
          file.preview().map(StoredFile::id),
          file.width(),
          file.height(),
          file.removed());
    }
  }

  /// The response to UPLOAD.
  ///
  /// @param held the number of bytes that this server has received, which is the offset of the next
  ///   piece
  /// @param copies the number of voters that have the whole file on disk; a SEND can attach the
  ///   file once `copies` reaches `needed`
  record Uploaded(long held, int pieceMax, int copies, int needed) implements OkPayload {}

  /// The disk space used by attached files on each server.
  ///
  /// @param limit the setting `files.limit`, in bytes
  /// @param accounts the accounts that use the most space, largest first
  record FileUsage(long count, long bytes, long limit, List<AccountUsage> accounts)
      implements OkPayload {}

  record AccountUsage(String username, long count, long bytes) {}

  /// A page of files, newest first. `count` and `bytes` are the totals of all pages, and are
  /// present only on the first page.
  record StoredFiles(
      List<StoredFileInfo> files, Optional<Long> count, Optional<Long> bytes, Optional<String> next)
      implements OkPayload {}

  /// A stored file. `bytes` includes its preview. `name` and `conversation` are present only if the
  /// caller may read the message.
  record StoredFileInfo(
      String file,
      String sender,
      long time,
      long bytes,
      Optional<String> name,
      Optional<String> conversation,
      @JsonInclude(NON_DEFAULT) boolean onHold) {}

  /// The response to IMPORT_STATUS.
  ///
  /// @param fileBytes the space that remains under `files.limit`
  /// @param diskBytes the free space on this server's disk, minus its reserve
  /// @param sources the ids of all exports from which anything has been imported; present only on
  ///   the first page
  /// @param registration the registration mode; unlike the value in HELLO, it is never stale
  /// @param upgraded always true: avatars (`face`) and broadcast replies can be imported
  /// @param groups always true: groups (`group`) can be imported
  record ImportItems(
      List<ImportItem> items,
      boolean more,
      long fileBytes,
      long diskBytes,
      Optional<List<Long>> sources,
      Optional<String> registration,
      @JsonInclude(NON_DEFAULT) boolean upgraded,
      @JsonInclude(NON_DEFAULT) boolean groups,
      Optional<Long> expiresBefore)
      implements OkPayload {}

  /// The response to RETENTION.
  ///
  /// @param days the current setting, or 0 if retention is off
  /// @param paused `restore` or `time_jump`, if retention waits for an operator
  /// @param before the time before which the previewed age deletes messages
  /// @param messages the number of those messages
  record Retention(long days, Optional<String> paused, Optional<Long> before, long messages)
      implements OkPayload {}

  /// An imported account or conversation.
  ///
  /// @param name as in IMPORT_LOOKUP
  /// @param locked whether the conversation is still being imported
  /// @param needsClaim whether the account is enabled, unclaimed and has never had a claim link
  /// @param expired as in [History]
  record ImportItem(
      long source,
      long item,
      String name,
      @JsonInclude(NON_DEFAULT) long lastSeq,
      @JsonInclude(NON_DEFAULT) int members,
      @JsonInclude(NON_DEFAULT) int pins,
      @JsonInclude(NON_DEFAULT) boolean locked,
      @JsonInclude(NON_DEFAULT) boolean needsClaim,
      @JsonInclude(NON_DEFAULT) long expired) {}

  /// The response to IMPORT_LOOKUP. `person` is set if the name belongs to the account of a
  /// registered or imported user, as opposed to a guest, a bot or a deleted account. An imported
  /// user can be mapped only to such an account.
  ///
  /// @param isPrivate present for an existing room
  /// @param vacant whether IMPORT_ROOM can fill this existing room
  record ImportName(
      boolean taken,
      boolean person,
      @JsonProperty("private") Optional<Boolean> isPrivate,
      @JsonInclude(NON_DEFAULT) boolean vacant)
      implements OkPayload {}

  /// Totals over a set of messages, with the sum of their checksums.
  record Tally(long messages, long replies, long edited, long reactions, long files, long checksum)
      implements OkPayload {
    public static final Tally NONE = new Tally(0, 0, 0, 0, 0, 0);

    /// Keeps a checksum within the range of the protocol's integers.
    static final long CHECKSUM_MASK = (1L << 53) - 1;

    public Tally plus(Tally other) {
      return new Tally(
          messages + other.messages,
          replies + other.replies,
          edited + other.edited,
          reactions + other.reactions,
          files + other.files,
          (checksum + other.checksum) & CHECKSUM_MASK);
    }
  }

  record Links(List<Link> links) implements OkPayload {}

  /// The download path of a file. It is valid on the web port of every server.
  record Link(String file, String path) {}

  /// A piece of a file, sent to a client that is making a backup. `data` is in base64, and is empty
  /// if the server has no intact copy of the file.
  record BackupPiece(String data) implements OkPayload {}

  /// A message together with the name of its conversation.
  record FoundMessage(String conversation, @JsonUnwrapped HistoryMessage message) {}

  record Rooms(List<RoomInfo> rooms, boolean more) implements OkPayload {}

  /// An entry in the list of rooms. `member` and `invited` refer to the caller.
  ///
  /// @param external how many of the members are external, and not disabled
  /// @param wasReadOnly whether the room is archived, and was read-only before that
  /// @param allDenied whether the caller's `@all` notifies nobody; only for a member who asks for
  ///   this room by name
  /// @param deletedMessages the number of tombstones; only for an owner who asks for this room by
  ///   name
  /// @param retentionDays the age at which its messages are deleted, or 0 if they are kept
  /// @param instance tells this room from earlier ones with the requested name, if there were any
  record RoomInfo(
      String room,
      String topic,
      @JsonProperty("private") boolean isPrivate,
      long members,
      boolean member,
      @JsonInclude(NON_DEFAULT) boolean invited,
      @JsonUnwrapped RoomOptionsInfo options,
      @JsonInclude(NON_DEFAULT) long external,
      @JsonInclude(NON_DEFAULT) boolean wasReadOnly,
      @JsonInclude(NON_DEFAULT) boolean reserveAll,
      @JsonInclude(NON_DEFAULT) boolean allDenied,
      @JsonInclude(NON_DEFAULT) long deletedMessages,
      @JsonInclude(NON_DEFAULT) boolean onHold,
      @JsonInclude(NON_DEFAULT) long retentionDays,
      Optional<String> instance) {
    public RoomInfo(
        String room,
        String topic,
        boolean isPrivate,
        long members,
        boolean member,
        boolean invited,
        RoomOptionsInfo options) {
      this(
          room,
          topic,
          isPrivate,
          members,
          member,
          invited,
          options,
          0,
          false,
          false,
          false,
          0,
          false,
          0,
          Optional.empty());
    }

    /// Returns the room's title, restrictions and topic as one string, for clients that can show
    /// only one description per room.
    public String description() {
      Optional<String> state =
          options.posting.map(
              who -> who.equals(RoomOptions.Posting.NOBODY.text()) ? "[archived]" : "[read-only]");
      Optional<String> readers = Optional.of("[external members]").filter(_ -> external > 0);
      Optional<String> kept =
          onHold
              ? Optional.of("[on hold]")
              : Optional.of("[messages are deleted after " + retentionDays + " days]")
                  .filter(_ -> retentionDays > 0);
      return Stream.of(
              options.title,
              state,
              kept,
              readers,
              Optional.of(topic).filter(text -> !text.isEmpty()))
          .flatMap(Optional::stream)
          .collect(Collectors.joining(" · "));
    }
  }

  /// A room's title, and who may post in it. `posting` is absent if all members may post.
  record RoomOptionsInfo(
      Optional<String> title, Optional<String> posting, @JsonInclude(NON_DEFAULT) boolean group) {
    public static final RoomOptionsInfo NONE = of(RoomOptions.DEFAULT);

    /// Converts the options to the form that clients see.
    public static RoomOptionsInfo of(RoomOptions options) {
      return new RoomOptionsInfo(
          Optional.of(options.title()).filter(title -> !title.isEmpty()),
          Optional.of(options.posting())
              .filter(posting -> posting != RoomOptions.Posting.MEMBERS)
              .map(RoomOptions.Posting::text),
          options.isGroup());
    }
  }

  /// A page of a room's members. The first page tells moderators, and all members of a group, who
  /// else can join.
  ///
  /// @param hasLinks whether the room has a valid invite code
  record Members(
      List<MemberInfo> members,
      boolean more,
      Optional<List<String>> invited,
      @JsonInclude(NON_DEFAULT) boolean hasLinks)
      implements OkPayload {
    public Members(List<MemberInfo> members, boolean more, Optional<List<String>> invited) {
      this(members, more, invited, false);
    }
  }

  /// A member of a room. `role` is owner, moderator or member.
  record MemberInfo(
      String username,
      String role,
      boolean online,
      @JsonInclude(NON_DEFAULT) boolean guest,
      Optional<AccountKind> kind) {
    /// Creates the entry of an ordinary account.
    public MemberInfo(String username, String role, boolean online, boolean guest) {
      this(username, role, online, guest, Optional.empty());
    }
  }

  record Bans(List<BanInfo> bans, boolean more) implements OkPayload {}

  record InviteCodes(List<InviteCodeInfo> codes, boolean more) implements OkPayload {}

  /// A valid invite code. The code itself is not included, because servers store only its digest.
  ///
  /// @param id identifies the code in a request to revoke it
  /// @param room absent if the code only allows signing up
  /// @param by the account that created it; absent for an operator
  /// @param externalRooms present for a link that creates external accounts: those of its rooms
  ///   that the caller may see
  /// @param otherRooms how many more rooms that link has
  record InviteCodeInfo(
      String id,
      Optional<String> room,
      long uses,
      long until,
      Optional<String> by,
      Optional<List<String>> externalRooms,
      @JsonInclude(NON_DEFAULT) int otherRooms) {
    /// Creates the entry of a code for ordinary accounts.
    public InviteCodeInfo(
        String id, Optional<String> room, long uses, long until, Optional<String> by) {
      this(id, room, uses, until, by, Optional.empty(), 0);
    }
  }

  record Webhooks(List<WebhookInfo> webhooks) implements OkPayload {}

  /// A webhook. Its secret is not included, because servers store only its digest.
  ///
  /// @param sender the name under which it posts
  /// @param by the account that created it
  /// @param used the time of its last message
  /// @param stopped whether it no longer works because its creator was disabled or lost ownership
  ///   of the room
  record WebhookInfo(
      String id,
      String sender,
      String by,
      @JsonInclude(NON_DEFAULT) long used,
      @JsonInclude(NON_DEFAULT) boolean stopped) {}

  /// A ban from a room. `by` is the account that imposed it.
  record BanInfo(String username, String by, long time) {}

  /// The response to SYNC. `reset` means that the client cannot resume from its cursor, and must
  /// reload its conversations. In that case `cursor` is absent.
  record Synced(@JsonInclude(ALWAYS) Optional<String> cursor, boolean more, boolean reset)
      implements OkPayload {}

  /// The challenge for an operator's authentication. The nonce is valid for one attempt, and the
  /// operator key is derived with `salt`.
  record AdminChallenge(String nonce, String salt) implements OkPayload {}

  /// The new primary and its term.
  record PrimaryMoved(String primary, long term) implements OkPayload {}

  /// A part of a database snapshot.
  record BackupPart(@JsonUnwrapped SnapshotPart part) implements OkPayload {}

  /// A page of the messages that an account sent or received.
  ///
  /// @param account present only on the first page
  /// @param next the value of `after` for the next page; absent on the last page
  /// @param nextPreferences present if the account has more preferences: the value of
  ///   `after_preference` with which the first page returns them
  /// @param files the keys for BACKUP_FILE of the files that the account sent with `messages`
  record Exported(
      Optional<ExportedAccount> account,
      List<FoundMessage> messages,
      Optional<String> next,
      Optional<String> nextPreferences,
      @JsonInclude(NON_EMPTY) List<String> files)
      implements OkPayload {}

  /// The data of an exported account, apart from its messages. Times are in ms since the epoch.
  ///
  /// @param preferences a page of them
  /// @param blocked the usernames that the account has blocked
  /// @param name the real name
  /// @param face the avatar as a JPEG in base64
  record ExportedAccount(
      String username,
      long created,
      long lastSeen,
      @JsonInclude(NON_DEFAULT) boolean disabled,
      Map<String, String> preferences,
      List<String> blocked,
      List<ExportedRoom> rooms,
      Optional<String> name,
      Optional<String> face) {}

  record ExportedRoom(String room, String role) {}

  /// The result of checking a server's tables.
  ///
  /// @param logIndex the check covers the rows written up to this index
  /// @param digestIndex the log index at which `digest` was taken: a multiple of 1,000, or 0
  /// @param digest the running digest at `digestIndex`, in hexadecimal; absent if the server no
  ///   longer has it
  /// @param faults a description of each problem; empty if the check passed
  record Checked(
      long logIndex,
      long digestIndex,
      @JsonInclude(ALWAYS) Optional<String> digest,
      List<TableCheck> tables,
      List<String> faults)
      implements OkPayload {}

  /// The response to ACCEPT_DATABASE.
  ///
  /// @param damaged whether the responding server has marked its database as corrupt, and will
  ///   replace it
  record DatabaseAccepted(boolean damaged) implements OkPayload {}

  /// A range of a table's rows, as of the applied index `logIndex`.
  ///
  /// @param digest the SHA-256 of all rows of the slice, in hexadecimal
  /// @param next the key at which the next slice begins; absent at the end of the table
  /// @param more whether the slice has further rows after `rows`
  record TableSlice(
      long logIndex, String digest, Optional<String> next, List<TableRow> rows, boolean more)
      implements OkPayload {}

  /// A row of a table.
  ///
  /// @param key the values of its primary key
  /// @param values the value of each column as an SQL literal: `12`, `'text'`, `x'00ff'` or `NULL`
  record TableRow(List<String> key, Map<String, String> values) {}

  /// A page of the commands from a lost timeline that could not be replayed in the current
  /// timeline.
  ///
  /// @param waiting the number of commands that are still waiting to be replayed
  /// @param count the total number of commands that could not be replayed
  record Unreplayables(long waiting, long count, List<UnreplayableCommand> commands, boolean more)
      implements OkPayload {}

  /// A command that could not be replayed.
  ///
  /// @param position its position in the list, from 1
  /// @param time in ms since the epoch
  /// @param command its JSON, as it was in the log of the lost timeline
  record UnreplayableCommand(long position, long time, String command, String reason) {}

  /// The checksum of one table. Two servers with the same `logIndex` must have the same rows,
  /// unless it is 0: then the rows changed while they were read.
  ///
  /// @param digest the SHA-256 of the rows, in hexadecimal
  record TableCheck(String table, long logIndex, long rows, String digest) {}
}
