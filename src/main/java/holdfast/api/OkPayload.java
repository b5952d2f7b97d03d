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

/// What an OK carries. An absent Optional is written as `null` where the protocol lists the field,
/// and left out where it says so.
public sealed interface OkPayload {
  record Empty() implements OkPayload {}

  /// The answer to PING.
  ///
  /// @param index the last command that the server has applied; left out before the first
  record Pong(Optional<String> index) implements OkPayload {}

  record HelpText(String text) implements OkPayload {}

  /// `guests`, which is left out when false: one may enter without a password. `sso`: the host name
  /// of the provider of single sign-on, if there is one.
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
      Optional<String> sso)
      implements OkPayload {}

  /// `why` is left out when there is a primary, `warning` (for an operator) when there is nothing
  /// to warn of.
  ///
  /// @param failuresTolerated how many more voters may fail without stopping writes or losing a
  ///   file
  /// @param failuresAwaitingFiles how many further ones would stop no writes, but could lose a file
  /// @param avoided the server sends its clients to others, as `warning` says
  /// @param fault why the server cannot serve clients, whether or not another one can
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
      Optional<String> fault)
      implements OkPayload {
    /// Returns this status with the fault `other`, unless it has one.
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
          fault.or(() -> Optional.of(other)));
    }

    /// How many more voters may stop for a while, as for a restart. Their files come back with
    /// them.
    public int stopsTolerated() {
      return failuresTolerated + failuresAwaitingFiles;
    }

    /// The row of a server, if there is one.
    public Optional<ServerStatus> row(ServerId server) {
      String id = server.toString();
      return servers.stream().filter(row -> row.serverId().equals(id)).findFirst();
    }
  }

  /// The terms in which the server asked knew a primary, the oldest first.
  ///
  /// @param now that server's clock, ms since the epoch, as is every time in it
  record Elections(long now, List<Election> elections) implements OkPayload {
    public Elections {
      elections = List.copyOf(elections);
    }
  }

  /// A term with a primary.
  ///
  /// @param time when the server asked learnt of it
  /// @param votes who elected it; empty: only the primary itself knows
  /// @param gapMs how long there was no primary before; absent: none was ever known
  /// @param loss absent: it is still primary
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
  /// @param ended its last sign of life
  record PrimaryLoss(long ended, String why) {}

  /// To every write that has nothing more to tell. `acked` only with ack=all.
  record Written(String index, OptionalInt acked) implements OkPayload {}

  /// To any write with ack=primary.
  record Accepted() implements OkPayload {}

  record Registered(String username, String index, OptionalInt acked) implements OkPayload {}

  record Sent(String conversation, long seq, long time, String index, OptionalInt acked)
      implements OkPayload {}

  /// `announcements`, which is left out when there are none: those since `lastSeen`, oldest first.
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
      @JsonInclude(NON_DEFAULT) boolean sso)
      implements OkPayload {}

  record Announcement(String text, long time) {}

  /// How much came since one read last.
  record Unread(long messages, long conversations) {}

  record Existence(boolean exists) implements OkPayload {}

  /// `by`: absent for an operator's code, and so may be `room`.
  record Invitation(Optional<String> room, Optional<String> by, Optional<String> title)
      implements OkPayload {}

  record PasswordSet(String token, String index, OptionalInt acked) implements OkPayload {}

  record Ticket(String ticket) implements OkPayload {}

  /// A QR code. `rows` run from the top, with `1` for each dark module and `0` for each light one
  record QrCode(List<String> rows) implements OkPayload {}

  /// Where the browser signs in.
  record SsoUrl(String url) implements OkPayload {}

  /// A token for LOGIN.
  record SsoToken(String username, String token) implements OkPayload {}

  record AppPassword(String password) implements OkPayload {}

  /// By name.
  record Preferences(Map<String, String> preferences) implements OkPayload {}

  /// The answer to PUSH.
  ///
  /// @param key the cluster's public VAPID key, base64url
  /// @param endpoint left out if the login session has no subscription
  record Push(String key, Optional<String> endpoint) implements OkPayload {}

  /// The last used first.
  ///
  /// @param resets every reset of the password by an administrator, newest first
  record Sessions(List<SessionInfo> sessions, @JsonInclude(NON_EMPTY) List<ActionInfo> resets)
      implements OkPayload {
    public Sessions {
      sessions = List.copyOf(sessions);
    }
  }

  /// A page of what operators and administrators have done, newest first.
  ///
  /// @param next to be given as `before` for the next page; absent at the end
  record AdminActions(List<ActionInfo> actions, Optional<String> next) implements OkPayload {}

  /// An action of an operator or administrator. See [AdminAction].
  ///
  /// @param by absent: an operator
  record ActionInfo(
      long time,
      Optional<String> by,
      String action,
      Optional<String> username,
      Optional<String> room,
      Optional<String> detail) {}

  /// A sign-in of an account, which lasts over connections and servers until it ends.
  ///
  /// @param client the name of the program; may be empty
  /// @param begin when the password was given, ms since the epoch, as is `lastSeen`
  /// @param current whether it is the asking connection's
  record SessionInfo(
      long session,
      String client,
      long begin,
      long lastSeen,
      @JsonInclude(NON_DEFAULT) boolean current) {}

  record Users(List<User> users, boolean more) implements OkPayload {}

  /// `blocked`, which is left out when false: the one who asks blocks this account. `guest` alike:
  /// it has no password, and ends when its user leaves.
  record User(
      String username,
      boolean online,
      long lastSeen,
      @JsonInclude(NON_DEFAULT) boolean blocked,
      @JsonInclude(NON_DEFAULT) boolean guest,
      Optional<String> name) {}

  /// Only accounts that have a real name or a face.
  record Profiles(List<ProfileInfo> profiles) implements OkPayload {}

  /// The real name and the face of an account.
  ///
  /// @param faceId changes with the face
  /// @param face a JPEG in base64, if it was asked for
  record ProfileInfo(
      String username, Optional<String> name, Optional<String> faceId, Optional<String> face) {}

  record Accounts(List<AccountState> accounts, boolean more) implements OkPayload {}

  /// An account as operators see it.
  ///
  /// @param created ms since the epoch, as is `lastSeen`
  /// @param oneTimePassword its user has yet to replace the password that an operator set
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
      Optional<String> name) {}

  /// `invited`: the rooms that the account is invited to.
  record Conversations(
      List<Conversation> conversations, boolean more, Optional<List<String>> invited)
      implements OkPayload {}

  /// `last` is null for a room without messages. `peerReadSeq`: how far the other account of a
  /// direct conversation has read. `isPrivate`: one needs an invitation to join the room.
  /// `unreadSeqs`: the timeline's newest unread messages, if the request has `timeline`.
  /// `unsearchedSeq`: the search for them reached its limit, and there may be others up to this
  /// one.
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
      Optional<Long> unsearchedSeq) {}

  /// `text`: the first 200 code points; null on the wire, and empty here, when `deleted`.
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

  /// `next`: where to continue after a page of a timeline that is empty although `more` follow.
  record History(List<HistoryMessage> messages, boolean more, Optional<Long> next)
      implements OkPayload {
    /// A page that continues at its messages.
    public History(List<HistoryMessage> messages, boolean more) {
      this(messages, more, Optional.empty());
    }
  }

  /// The addressees of a message that cannot read it.
  record Unreached(List<UnreachedAccount> accounts) implements OkPayload {}

  /// `reason`: not_member, disabled or deleted.
  record UnreachedAccount(String username, String reason) {}

  /// A page of a thread.
  ///
  /// @param first its root; absent if the caller has hidden that
  /// @param messages replies, ascending
  /// @param muted the caller has muted the thread
  /// @param canBroadcast all servers support `broadcast` in SEND
  record Replies(
      Optional<HistoryMessage> first,
      List<HistoryMessage> messages,
      boolean more,
      @JsonInclude(NON_DEFAULT) boolean muted,
      @JsonInclude(NON_DEFAULT) boolean canBroadcast)
      implements OkPayload {}

  /// The replies to a message.
  ///
  /// @param replies their number, including deleted ones
  /// @param repliers the latest first
  /// @param lastSeq of the newest reply
  record ThreadInfo(long replies, List<String> repliers, long lastSeq) {}

  /// A page of the messages that notified the caller, newest first.
  ///
  /// @param next to be given as `before` for the next page
  /// @param unread the number of unread ones on all pages
  record Mentions(
      List<Mention> messages, @JsonInclude(ALWAYS) Optional<String> next, boolean more, long unread)
      implements OkPayload {}

  /// A message that notified the caller. It is `unread` until MARK_SEEN names it. `untracked`: it
  /// mentions all members of a large room, and is never `unread`.
  record Mention(
      String conversation,
      @JsonUnwrapped HistoryMessage message,
      @JsonInclude(NON_DEFAULT) boolean unread,
      @JsonInclude(NON_DEFAULT) boolean untracked) {}

  /// `senderDeleted`, which is left out when false: the sender's account is gone. `requestId` only
  /// on one's own messages. `text` is null on the wire, and empty here, when `deleted`.
  /// `reactions`: who put which emoji, the oldest first. `guest`, which is left out when false: the
  /// sender is one. `notice` alike: no program may answer it. `all`, `root`, `notifies` and
  /// `broadcast`: see [ServerEvent.Message]. `thread`: on a root with replies.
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
    /// The text of a deleted message is written as `null`.
    @JsonGetter("text")
    @JsonInclude(ALWAYS)
    Optional<String> textUnlessDeleted() {
      return Optional.of(text).filter(_ -> !text.isEmpty());
    }

    /// A message of somebody who is no guest.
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

    /// A message as it was sent.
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

  /// `next` is to be given as `before` for the next page; null when there is none.
  record SearchResults(
      List<FoundMessage> messages,
      @JsonInclude(ALWAYS) Optional<String> next,
      boolean more,
      @JsonInclude(NON_DEFAULT) boolean unfinished)
      implements OkPayload {}

  /// A file of a message. `file` and `preview` are ids, for LINKS. `removed`: they are deleted.
  record FileInfo(
      String file,
      String name,
      String type,
      long size,
      Optional<String> preview,
      @JsonInclude(NON_DEFAULT) int width,
      @JsonInclude(NON_DEFAULT) int height,
      @JsonInclude(NON_DEFAULT) boolean removed) {
    /// The files of a message as clients see them.
    public static List<FileInfo> of(List<Attachment> files) {
      return files.isEmpty() ? List.of() : files.stream().map(FileInfo::of).toList();
    }

    /// The text of a message, unless it only lists its files: clients send that for an empty text.
    public static Optional<String> caption(String text, List<FileInfo> files) {
      return Optional.of(text)
          .filter(
              _ -> !text.equals(String.join(", ", files.stream().map(FileInfo::name).toList())));
    }

    /// The file for clients that show only text, like `photo.webp (410 KB) https://…/file.webp`.
    ///
    /// @param link the address of a server and the path from LINKS; empty if there is no web port
    public String line(Optional<String> link) {
      if (removed) {
        return name + " (removed by an administrator)";
      }
      // Some IRC clients show a picture if its address ends like one.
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

  /// The answer to UPLOAD.
  ///
  /// @param held bytes that this server has: the next piece begins there
  /// @param copies voters that have the whole file on disk; SEND takes it once there are `needed`
  record Uploaded(long held, int pieceMax, int copies, int needed) implements OkPayload {}

  /// The space that the files of messages take on each server.
  ///
  /// @param limit `files.limit` in bytes
  /// @param accounts those that use most, the largest first
  record FileUsage(long count, long bytes, long limit, List<AccountUsage> accounts)
      implements OkPayload {}

  record AccountUsage(String username, long count, long bytes) {}

  /// A page of files, newest first.
  ///
  /// @param count with `bytes`: of this page and all that follow; only on the first page
  record StoredFiles(
      List<StoredFileInfo> files, Optional<Long> count, Optional<Long> bytes, Optional<String> next)
      implements OkPayload {}

  /// `bytes` includes the preview. `name` and `conversation`: only if the caller may read them.
  record StoredFileInfo(
      String file,
      String sender,
      long time,
      long bytes,
      Optional<String> name,
      Optional<String> conversation) {}

  /// To IMPORT_STATUS.
  ///
  /// @param fileBytes what `files.limit` still allows
  /// @param diskBytes what this server's disk can take without using its reserve
  /// @param sources of the imports that have items; only on the first page
  /// @param registration as in HELLO, but after every earlier change
  /// @param upgraded whether the cluster accepts an account's `face` and a message's `broadcast`
  record ImportItems(
      List<ImportItem> items,
      boolean more,
      long fileBytes,
      long diskBytes,
      Optional<List<Long>> sources,
      Optional<String> registration,
      @JsonInclude(NON_DEFAULT) boolean upgraded)
      implements OkPayload {}

  /// An imported account or conversation.
  ///
  /// @param name as in IMPORT_LOOKUP
  /// @param locked whether the conversation is still being imported
  /// @param needsClaim whether the account is enabled, unclaimed and has never had a claim link
  record ImportItem(
      long source,
      long item,
      String name,
      @JsonInclude(NON_DEFAULT) long lastSeq,
      @JsonInclude(NON_DEFAULT) int members,
      @JsonInclude(NON_DEFAULT) int pins,
      @JsonInclude(NON_DEFAULT) boolean locked,
      @JsonInclude(NON_DEFAULT) boolean needsClaim) {}

  /// To IMPORT_LOOKUP. `person`: an imported person can become the account with that name.
  record ImportName(boolean taken, boolean person) implements OkPayload {}

  /// The counts of some messages, and the sum of their checksums.
  record Tally(long messages, long replies, long edited, long reactions, long files, long checksum)
      implements OkPayload {
    public static final Tally NONE = new Tally(0, 0, 0, 0, 0, 0);

    /// Keeps a checksum within the protocol's integers.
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

  /// `path` is valid on the web port of every server.
  record Link(String file, String path) {}

  /// A piece of a file for a backup, as base64; empty if the server has no intact copy.
  record BackupPiece(String data) implements OkPayload {}

  /// A message where it was found.
  record FoundMessage(String conversation, @JsonUnwrapped HistoryMessage message) {}

  record Rooms(List<RoomInfo> rooms, boolean more) implements OkPayload {}

  /// `invited` is left out when false.
  record RoomInfo(
      String room,
      String topic,
      @JsonProperty("private") boolean isPrivate,
      long members,
      boolean member,
      @JsonInclude(NON_DEFAULT) boolean invited,
      @JsonUnwrapped RoomOptionsInfo options) {
    /// The title, who may post, and the topic, for clients that show one text per room.
    public String description() {
      Optional<String> state =
          options.posting.map(who -> who.equals("nobody") ? "[archived]" : "[read-only]");
      return Stream.of(options.title, state, Optional.of(topic).filter(text -> !text.isEmpty()))
          .flatMap(Optional::stream)
          .collect(Collectors.joining(" · "));
    }
  }

  /// A room's title, and who may post in it. `posting` is absent if all members may.
  record RoomOptionsInfo(Optional<String> title, Optional<String> posting) {
    public static final RoomOptionsInfo NONE = of(RoomOptions.DEFAULT);

    /// The options as clients see them.
    public static RoomOptionsInfo of(RoomOptions options) {
      return new RoomOptionsInfo(
          Optional.of(options.title()).filter(title -> !title.isEmpty()),
          Optional.of(options.posting())
              .filter(posting -> posting != RoomOptions.Posting.MEMBERS)
              .map(RoomOptions.Posting::text));
    }
  }

  record Members(List<MemberInfo> members, boolean more) implements OkPayload {}

  /// `role`: owner, moderator or member.
  record MemberInfo(
      String username, String role, boolean online, @JsonInclude(NON_DEFAULT) boolean guest) {}

  record Bans(List<BanInfo> bans, boolean more) implements OkPayload {}

  /// `by`: who banned the account.
  record InviteCodes(List<InviteCodeInfo> codes, boolean more) implements OkPayload {}

  /// A valid invite code, without the code itself, which servers do not know.
  ///
  /// @param id stands for the code where it is to end
  /// @param room absent: it is for signing up only
  /// @param by who made it; absent: an operator
  record InviteCodeInfo(
      String id, Optional<String> room, long uses, long until, Optional<String> by) {}

  record Webhooks(List<WebhookInfo> webhooks) implements OkPayload {}

  /// A webhook without its secret, which servers do not know.
  ///
  /// @param sender the sender of its messages
  /// @param used the time of its last message
  /// @param stopped `by`, who made it, was disabled or stopped owning the room
  record WebhookInfo(
      String id,
      String sender,
      String by,
      @JsonInclude(NON_DEFAULT) long used,
      @JsonInclude(NON_DEFAULT) boolean stopped) {}

  record BanInfo(String username, String by, long time) {}

  /// `cursor` is null when `reset`.
  record Synced(@JsonInclude(ALWAYS) Optional<String> cursor, boolean more, boolean reset)
      implements OkPayload {}

  /// What an operator proves the key over; good for one attempt. The key is derived with `salt`.
  record AdminChallenge(String nonce, String salt) implements OkPayload {}

  /// Who is primary now, and in which term.
  record PrimaryMoved(String primary, long term) implements OkPayload {}

  /// A part of a copy of the database.
  record BackupPart(@JsonUnwrapped SnapshotPart part) implements OkPayload {}

  /// Some of what an account wrote and received.
  ///
  /// @param account with the first page only
  /// @param next to be given as `after` for the next page; absent at the end
  record Exported(
      Optional<ExportedAccount> account, List<FoundMessage> messages, Optional<String> next)
      implements OkPayload {}

  /// An account without its messages.
  ///
  /// @param created ms since the epoch, as is `lastSeen`
  /// @param blocked the names of those it takes no messages from
  record ExportedAccount(
      String username,
      long created,
      long lastSeen,
      @JsonInclude(NON_DEFAULT) boolean disabled,
      Map<String, String> preferences,
      List<String> blocked,
      List<ExportedRoom> rooms) {}

  record ExportedRoom(String room, String role) {}

  /// What a walk over a server's tables found.
  ///
  /// @param logIndex the walk took what was written up to here
  /// @param digestIndex a multiple of 1,000, or 0
  /// @param digest the running digest there, hex; absent if it is not known any more
  /// @param faults sentences; none: all is well
  record Checked(
      long logIndex,
      long digestIndex,
      @JsonInclude(ALWAYS) Optional<String> digest,
      List<TableCheck> tables,
      List<String> faults)
      implements OkPayload {}

  /// The answer to ACCEPT_DATABASE.
  ///
  /// @param damaged the database of the server asked counts as damaged, and will be replaced
  record DatabaseAccepted(boolean damaged) implements OkPayload {}

  /// A range of a table's rows, as of the applied index `logIndex`.
  ///
  /// @param digest SHA-256 over all rows of the slice, hex
  /// @param next the key at which the next slice begins; absent at the end of the table
  /// @param more the slice has further rows after `rows`
  record TableSlice(
      long logIndex, String digest, Optional<String> next, List<TableRow> rows, boolean more)
      implements OkPayload {}

  /// A row of a table.
  ///
  /// @param key the values of its primary key
  /// @param values by column: `12`, `'text'`, `x'00ff'` or `NULL`
  record TableRow(List<String> key, Map<String, String> values) {}

  /// What could not be brought into the present timeline, a page of it.
  ///
  /// @param waiting how many commands are yet to be brought in
  /// @param count how many could not be, altogether
  record Unreplayables(long waiting, long count, List<UnreplayableCommand> commands, boolean more)
      implements OkPayload {}

  /// One of them, as it stood in the log that lost.
  ///
  /// @param position its place in the list, from 1
  /// @param time ms since the epoch
  /// @param command its bytes in the log, JSON
  record UnreplayableCommand(long position, long time, String command, String reason) {}

  /// Two servers with an equal `logIndex` must have equal rows.
  ///
  /// @param digest SHA-256 over the rows, hex
  record TableCheck(String table, long logIndex, long rows, String digest) {}
}
