package holdfast.storage;

import holdfast.chat.ChatEvent;
import holdfast.chat.Mentions;
import holdfast.chat.SearchQuery;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Identity;
import holdfast.chat.model.InviteCode;
import holdfast.chat.model.LoginSession;
import holdfast.chat.model.Message;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomOptions;
import holdfast.chat.model.SsoPolicy;
import holdfast.chat.model.Timelines;
import holdfast.chat.model.Webhook;
import holdfast.quota.LifeCycle;
import holdfast.quota.Quota;
import holdfast.storage.chat.AdminReads;
import holdfast.storage.chat.AuthorReads;
import holdfast.storage.chat.ChatRows;
import holdfast.storage.chat.ConversationReads;
import holdfast.storage.chat.ConversationReads.ConversationRow;
import holdfast.storage.chat.ConversationReads.ShownMessage;
import holdfast.storage.chat.ConversationReads.Unread;
import holdfast.storage.chat.ExportReads;
import holdfast.storage.chat.ExportReads.ExportPage;
import holdfast.storage.chat.FileRows;
import holdfast.storage.chat.ImportReads;
import holdfast.storage.chat.ListReads;
import holdfast.storage.chat.ListReads.BanRow;
import holdfast.storage.chat.ListReads.InviteCodeRow;
import holdfast.storage.chat.ListReads.MemberRow;
import holdfast.storage.chat.ListReads.ProfileRow;
import holdfast.storage.chat.ListReads.RoomRow;
import holdfast.storage.chat.MainViewReads;
import holdfast.storage.chat.MentionReads;
import holdfast.storage.chat.MissedEvents;
import holdfast.storage.chat.MissedEventsScan;
import holdfast.storage.chat.Page;
import holdfast.storage.chat.PushReads;
import holdfast.storage.chat.RetentionReads;
import holdfast.storage.chat.RoomReads;
import holdfast.storage.chat.SearchReads;
import holdfast.storage.chat.SearchReads.SearchPage;
import holdfast.storage.chat.SentMessageSearch;
import holdfast.storage.chat.ThreadReads;
import holdfast.storage.chat.VerifiedMessages;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.index.IndexRows;
import holdfast.storage.index.SearchFile;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Check;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/// Reads applied and committed data. Any thread but the replica thread may call it: a small thread
/// pool does the work while the caller, usually a virtual thread, waits. That [ReaderPool] is the
/// one place where reads are rationed. It cannot interrupt a read, so each must be short.
///
/// A read sees at least all commands up to the `appliedId` at the time it started. It also sees all
/// *announced* commands: those whose outcome may already have been sent to a client, although the
/// SQL transaction that applies them is still open. To see them, the read asks for that transaction
/// to be committed, and waits for the commit. It does not wait for any later write.
///
/// Every read may throw DiskFailedException, or RejectedReadException if it should be retried
/// later. The caller must check permissions.
public final class Reads {
  /// The maximum number of items on one page.
  public static final int LIMIT_MAX = 1_000;

  private final ReaderPool pool;
  private final ConversationIndex index;
  private final int rowsPerConversation;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition appliedChanged = lock.newCondition();

  // Written by the replica thread. `appliedId` is written under `lock`, because other threads wait
  // for it.
  private volatile long appliedId;
  private volatile long announcedId;
  private volatile Timelines timelines;
  private volatile String clusterId;

  /// Asks the replica thread to commit the open transaction. Does nothing until `onWaiting` has set
  /// it.
  private volatile Runnable requestCommit = () -> {};

  private volatile Optional<Thread> replicaThread = Optional.empty();
  private volatile Consumer<DiskFailedException> onFailure = _ -> {};

  Reads(
      ReaderPool pool,
      ConversationIndex index,
      StoreSettings settings,
      String clusterId,
      long appliedId,
      Timelines timelines) {
    this.pool = pool;
    this.index = index;
    rowsPerConversation = settings.rowsPerConversation();
    this.clusterId = clusterId;
    this.appliedId = appliedId;
    this.announcedId = appliedId;
    this.timelines = timelines;
  }

  /// Sets the listener that is notified when a read fails with a disk error.
  public void onFailure(Consumer<DiskFailedException> listener) {
    onFailure = listener;
  }

  /// Sets the callback with which a waiting read requests the commit of the open transaction. The
  /// callback must not block. Call this on the replica thread, which must not read from then on.
  public void onWaiting(Runnable requestCommit) {
    this.requestCommit = requestCommit;
    replicaThread = Optional.of(Thread.currentThread());
  }

  /// Groups the calling thread's reads into a turn, until the scope is closed. Use a turn to keep
  /// results in memory while reading more. Only its first read waits for the caller's quota, and
  /// for one of the few open turns to end. So do not wait for a client or another server in a turn.
  /// Turns do not nest.
  ///
  /// @param connection the reads are rejected once it starts to close
  /// @param isWanted the reads are rejected once it returns false; must not block
  public Quota.Scope beginTurn(LifeCycle connection, BooleanSupplier isWanted) {
    return pool.beginTurn(connection, isWanted);
  }

  /// Waits until the calling thread's turn is open, as its first read would.
  public void awaitTurn() {
    var _ = onReader(_ -> true);
  }

  /// Ends the calling thread's turn before its scope is closed.
  public void endTurn() {
    pool.endTurn();
  }

  /// The replica thread would wait for its own commit, or for the reads of clients.
  private void checkThread() {
    Check.that(
        !replicaThread.equals(Optional.of(Thread.currentThread())),
        "the replica thread must read through ChatState, not through Reads");
  }

  /// Records that all commands up to `id` have been applied in the open SQL transaction. Clients
  /// may be told their outcomes before that transaction commits.
  void announced(String cluster, long id) {
    clusterId = cluster;
    announcedId = id;
  }

  /// Returns the id of the last applied command, which may not be committed to the database yet.
  /// Does not block.
  public long announcedId() {
    return announcedId;
  }

  /// Records that all commands up to `id` are committed to the database. If commands after `id`
  /// were reported through `announced`, their SQL transaction has been rolled back.
  void published(long id, Timelines throughTimelines) {
    lock.lock();
    try {
      timelines = throughTimelines;
      appliedId = id;
      announcedId = id;
      appliedChanged.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /// Runs `work` outside a transaction, so its statements may see different states of the database.
  private <T> T read(Function<Sqlite, T> work) {
    awaitAnnounced();
    return onReader(reader -> work.apply(reader.main));
  }

  /// Runs `work` on a reader thread, and reports disk failures to the `onFailure` listener. If the
  /// failure is only an invalid value in one row, this read fails but the listener is not notified.
  private <T> T onReader(Function<Connections, T> work) {
    checkThread();
    try {
      return pool.read(work);
    } catch (DiskFailedException e) {
      if (e.isInvalidRow()) {
        throw e;
      }
      index.corruption().onFailure(e);
      onFailure.accept(e);
      throw e;
    }
  }

  /// Runs `work` in one read transaction, which gives it a consistent view of the messages and
  /// their index.
  private <T> T indexed(BiFunction<Sqlite, IndexRows, T> work) {
    return read(main -> index.read(main, rows -> work.apply(main, rows)));
  }

  /// Waits until all announced commands are committed to the database. Every read does this first.
  ///
  /// @throws RejectedReadException if their transaction was rolled back. The read could then miss
  ///   writes that clients have already been told about
  public void awaitAnnounced() {
    checkThread();
    long wanted = announcedId;
    if (appliedId >= wanted) {
      return;
    }
    requestCommit.run();
    lock.lock();
    try {
      while (appliedId < wanted && announcedId >= wanted) {
        appliedChanged.awaitUninterruptibly();
      }
      if (appliedId < wanted) {
        throw rolledBack();
      }
    } finally {
      lock.unlock();
    }
  }

  /// Waits until the effects of the command `id` are visible to reads. The caller must already have
  /// received that command's outcome.
  ///
  /// @throws RejectedReadException if the command was rolled back because of a full disk
  public void awaitVisible(long id) {
    awaitAnnounced();
    if (appliedId < id) {
      throw rolledBack();
    }
  }

  private static RejectedReadException rolledBack() {
    return new RejectedReadException(
        "disk full: the latest messages cannot be read until space is freed", true);
  }

  /// Returns the id of the last command that is visible to reads, or 0 if there is none. Does not
  /// block.
  public long appliedId() {
    return appliedId;
  }

  /// Returns the cluster id, or an empty string until this server has applied the bootstrap entry.
  /// Does not block.
  public String clusterId() {
    return clusterId;
  }

  /// Returns the timelines as of the last command that is visible to reads. Does not block.
  public Timelines timelines() {
    return timelines;
  }

  /// Returns the number of accounts.
  public long accounts() {
    return read(main -> main.query("SELECT count(*) FROM account").number());
  }

  public Optional<Account> account(long id) {
    return read(main -> new ChatRows(main).account(id));
  }

  public Optional<Account> accountNamed(String username) {
    return read(main -> new ChatRows(main).accountNamed(username));
  }

  /// Returns the account that is linked to the single sign-on `identity`.
  public Optional<Account> accountOf(Identity identity) {
    return read(main -> main.inSnapshot(() -> new ChatRows(main).accountOf(identity)));
  }

  /// Returns whether single sign-on is required, and which accounts are exempt.
  public SsoPolicy ssoPolicy() {
    return SsoPolicy.ofPreference(preference(0, SsoPolicy.PREFERENCE));
  }

  /// Returns the room with this id, whether it is open or closed.
  public Optional<Room> room(long id) {
    return read(main -> new ChatRows(main).room(id));
  }

  /// Returns the open room with this name, which begins with `#`.
  public Optional<Room> roomNamed(String name) {
    return read(main -> new ChatRows(main).roomNamed(name));
  }

  /// Returns the ids of those of the named rooms that are open.
  public List<Long> roomIds(List<String> names) {
    return names.stream().flatMap(name -> roomNamed(name).stream()).map(Room::id).toList();
  }

  public Optional<RoomMember> member(long room, long account) {
    return read(main -> new ChatRows(main).verifiedMember(room, account));
  }

  /// Returns the ids of the rooms of `account`, in ascending order.
  public List<Long> roomsOf(long account) {
    return read(main -> new ChatRows(main).roomsOf(account));
  }

  public List<Long> blocked(long account) {
    return read(main ->
        main.query("SELECT blocked FROM block WHERE account = ?")
            .with(account)
            .list(row -> row.getLong(1)));
  }

  /// Returns the login sessions of `account` that have not ended, most recently used first.
  public List<LoginSession> sessions(long account) {
    return read(main -> new ChatRows(main).sessions(account));
  }

  /// Returns whether `account` is a member of the room, or a participant of the direct
  /// conversation.
  public boolean isParticipant(long account, ConversationId conversation) {
    return conversation.isRoom()
        ? member(conversation.roomId(), account).isPresent()
        : conversation.isDirectOf(account);
  }

  /// See `ChatState.isTokenRevoked`.
  public boolean isTokenRevoked(long account, long session, long begin) {
    return read(main ->
        main.query("SELECT ended FROM login_session WHERE account = ? AND id = ?")
            .with(account, session)
            .first(row -> row.getBoolean(1))
            .orElseGet(() -> begin < new ChatRows(main).tokenFloor(account)));
  }

  /// Returns the ids of the messages that `account` has saved, in descending order. Only ids below
  /// `before` are included.
  public List<Long> saved(long account, long before, int limit) {
    return read(main ->
        main.query(
                "SELECT message FROM saved WHERE account = ? AND message < ? ORDER BY message DESC LIMIT ?")
            .with(account, before, limit)
            .list(row -> row.getLong(1)));
  }

  public Optional<Message> message(long id) {
    return indexed((main, rows) -> new VerifiedMessages(main, rows).withId(id));
  }

  /// Runs one step of the search for the message that `request` has stored after the command
  /// `afterId`.
  public SentMessageSearch.Step sentMessage(RequestKey request, long afterId) {
    return read(main -> SentMessageSearch.step(main, request, afterId, appliedId));
  }

  /// Returns the message that the file `id` is attached to, or its tombstone if it was deleted.
  public Optional<Message> messageWithFile(String id) {
    return indexed((main, rows) ->
        new FileRows(main).message(id).filter(new VerifiedMessages(main, rows)::isConfirmed));
  }

  /// Runs queries for retention, all in one read transaction.
  public <T> T retention(Function<RetentionReads, T> work) {
    return indexed((main, rows) -> work.apply(new RetentionReads(main, rows)));
  }

  /// Returns the seq of the last message that retention has deleted, or 0 if there is none.
  public long expiredSeq(ConversationId conversation) {
    return indexed((_, rows) -> rows.expired(conversation).seq());
  }

  /// See `ThreadReads.oldestReplyToExpired`.
  public Optional<Message> oldestReplyToExpired(ConversationId conversation, long seq) {
    return indexed(
        (main, rows) -> new ThreadReads(main, rows).oldestReplyToExpired(conversation, seq));
  }

  /// Runs queries for an import, all in one read transaction.
  public <T> T imports(Function<ImportReads, T> work) {
    return indexed((main, rows) -> work.apply(new ImportReads(main, rows)));
  }

  /// Returns the accounts that should get push notifications; see `PushReads.after`.
  ///
  /// `upToId` must not exceed `appliedId`, so all the messages in the range are already visible.
  /// Unlike other reads, this method therefore does not force an early commit of the open
  /// transaction.
  public PushReads.Slice pushReceivers(long afterId, long upToId) {
    return onReader(reader -> new PushReads(reader.main).after(afterId, upToId));
  }

  /// See `PushReads.revisions`.
  public List<PushReads.Revision> pushRevisions(long account) {
    return read(main -> new PushReads(main).revisions(account));
  }

  /// See `PushReads.lastBefore`.
  public long lastIdBefore(long time, long upToId) {
    return onReader(reader -> new PushReads(reader.main).lastBefore(time, upToId));
  }

  /// Returns the value of one of the account's preferences.
  public Optional<String> preference(long account, String name) {
    return read(main -> new ChatRows(main).preference(account, name));
  }

  /// Returns up to `limit` of the account's preferences whose names follow `after`, in order.
  public List<Map.Entry<String, String>> preferences(long account, String after, int limit) {
    return read(main ->
        main.query(
                "SELECT name, value FROM preference WHERE account = ? AND name > ? ORDER BY name LIMIT ?")
            .set(1, account)
            .set(2, after)
            .set(3, limit)
            .list(row -> Map.entry(row.getString(1), row.getString(2))));
  }

  /// Returns up to `limit` other accounts with which `account` has a direct conversation.
  public List<Long> directPartners(long account, int limit) {
    Check.that(limit >= 1, "limit %d is below 1", limit);
    return indexed((_, rows) -> rows.directs(account, limit)).stream()
        .map(direct -> direct.other(account))
        .filter(other -> other != account)
        .sorted()
        .toList();
  }

  /// Returns the seq of the conversation's last message, or 0 if there is none.
  public long lastSeq(ConversationId conversation) {
    return indexed((_, rows) -> rows.lastSeq(conversation));
  }

  public long readSeq(long account, ConversationId conversation) {
    return indexed((_, rows) -> rows.readSeq(account, conversation));
  }

  /// Returns room closures and account deletions in chronological order. The list starts after the
  /// item `after`, and ends before the time `before`. Each item lists the conversations that nobody
  /// can read any more as a result of that closure or deletion.
  public List<ConversationReads.Ended> ended(
      ConversationReads.Ended after, long before, int limit) {
    return indexed((main, rows) -> new ConversationReads(main, rows).ended(after, before, limit));
  }

  /// Returns the ids of the oldest messages of a conversation that have not been purged.
  public List<Long> oldest(ConversationId conversation, int limit) {
    return indexed((main, rows) -> new ConversationReads(main, rows).oldest(conversation, limit));
  }

  public Optional<Message> messageAt(ConversationId conversation, long seq) {
    return indexed((main, rows) -> new ConversationReads(main, rows).messageAt(conversation, seq));
  }

  /// Returns a page of a conversation's messages, in ascending order. Omits the messages that
  /// `account` has hidden.
  ///
  /// If `before` is given, the page ends just below that seq. If `after` is given, it starts just
  /// above that seq. Otherwise it holds the newest messages. With `after`, the `more` flag means
  /// that newer messages exist; in the other cases, it means that older messages exist.
  public Page<ShownMessage> history(
      long account,
      ConversationId conversation,
      OptionalLong before,
      OptionalLong after,
      int limit) {
    Check.that(before.isEmpty() || after.isEmpty(), "a page has both `before` and `after`");
    checkLimit(limit);
    return indexed((main, rows) ->
        new ConversationReads(main, rows).history(account, conversation, before, after, limit));
  }

  /// Returns a page of messages like `history`. In a room, thread replies are omitted unless they
  /// were also broadcast to the room. A call scans a limited number of messages, so a page may be
  /// short or empty and still have `more`.
  public ConversationReads.MainViewPage mainView(
      long account,
      ConversationId conversation,
      OptionalLong before,
      OptionalLong after,
      int limit) {
    Check.that(before.isEmpty() || after.isEmpty(), "a page has both `before` and `after`");
    checkLimit(limit);
    return indexed((main, rows) ->
        new ConversationReads(main, rows).mainView(account, conversation, before, after, limit));
  }

  /// Returns a page of the thread that contains the message `seq`, or empty if there is no such
  /// message. Replies are paged as in `history`.
  public Optional<ThreadReads.ThreadPage> thread(
      long account,
      ConversationId conversation,
      long seq,
      OptionalLong before,
      OptionalLong after,
      int limit) {
    checkLimit(limit);
    return indexed((main, rows) ->
        new ThreadReads(main, rows).page(account, conversation, seq, before, after, limit));
  }

  /// See `ThreadReads.root`.
  public Optional<Message> threadRoot(Message message) {
    return indexed((main, rows) -> new ThreadReads(main, rows).root(message));
  }

  /// See `ThreadReads.context`.
  public ThreadReads.Context threadContext(Message parent, int repliesMax, int membersMax) {
    return indexed(
        (main, rows) -> new ThreadReads(main, rows).context(parent, repliesMax, membersMax));
  }

  /// Returns the accounts that `text` mentions. The worst text takes milliseconds, so each text is
  /// a read of its own. Does not wait for announced commands.
  public List<Long> mentionedIn(String text) {
    return onReader(reader ->
        Mentions.namesInProse(text).stream()
            .flatMap(name -> new ChatRows(reader.main).accountNamed(name).stream())
            .map(Account::id)
            .toList());
  }

  /// See `ThreadReads.listeners`.
  public Set<Long> threadListeners(Message root, Collection<Long> accounts) {
    return indexed((main, rows) -> new ThreadReads(main, rows).listeners(root, accounts));
  }

  /// See `ThreadReads.isUnread`.
  public boolean isUnread(long account, Message message) {
    return indexed((main, rows) -> new ThreadReads(main, rows).isUnread(account, message));
  }

  /// Returns the room messages of which `account` was notified, limited to ids below `before`. A
  /// page may be short or empty even if more messages follow; the page's `next` is then present.
  public MentionReads.MentionPage mentions(
      long account, boolean unseenOnly, long before, int limit) {
    checkLimit(limit);
    return indexed(
        (main, rows) -> new MentionReads(main, rows, account).page(unseenOnly, before, limit));
  }

  /// Returns the messages with ids below `before` that match `query`, newest first. Searches
  /// `conversation` if given, and otherwise all conversations of `account`. Omits deleted messages
  /// and those that the account has hidden. A call scans a limited number of messages, so a page
  /// may be short or empty and still have a `next`.
  public SearchPage search(
      long account,
      SearchQuery query,
      Optional<ConversationId> conversation,
      long before,
      int limit) {
    checkLimit(limit);
    awaitAnnounced();
    return onReader(reader -> {
      try {
        return reader.search.inSnapshot(() -> {
          long searched = SearchReads.searchedId(reader.search);
          return index.read(
              reader.main,
              rows ->
                  new SearchReads(reader.main, rows, reader.search)
                      .search(searched, account, query, conversation, before, limit));
        });
      } catch (DiskFailedException e) {
        SearchFile.deleteIfCorrupt(reader.search.file(), e);
        throw e;
      }
    });
  }

  /// Returns the conversations of `account`, most recent first. They are ordered by their last
  /// message; a room without messages is ordered by when the account joined it. `after` is the last
  /// conversation of the previous page. If that conversation is no longer in the list, the first
  /// page is returned again.
  public Page<ConversationRow> conversations(
      long account, Optional<ConversationId> after, int limit) {
    return conversations(account, after, limit, Optional.empty());
  }

  /// Returns the conversations of `account`. If `filter` is present, each row's last message and
  /// unread messages are taken from the conversation's main view (see `MainViewReads`). The page
  /// may then be shorter than `limit`.
  public Page<ConversationRow> conversations(
      long account,
      Optional<ConversationId> after,
      int limit,
      Optional<MainViewReads.Filter> filter) {
    checkLimit(limit);
    return indexed((main, rows) ->
        new ConversationReads(main, rows).conversations(account, after, limit, filter));
  }

  public Unread unread(long account) {
    return indexed((main, rows) -> new ConversationReads(main, rows).unread(account));
  }

  /// Returns the existing accounts, ordered by name, whose usernames match `pattern` and whose real
  /// names contain the text `folded` (see `Profile.folded`). A `*` in `pattern` matches any text.
  public Page<Account> users(String pattern, String folded, Optional<String> after, int limit) {
    checkLimit(limit);
    return read(main -> new ListReads(main).users(pattern, folded, after, limit));
  }

  /// Returns the profiles of the given accounts. Omits accounts that have no profile, are disabled,
  /// or are blocked by `viewer`.
  public List<ProfileRow> profiles(long viewer, List<String> usernames, boolean withAvatars) {
    return read(main -> new ListReads(main).profiles(viewer, usernames, withAvatars));
  }

  /// Returns the open rooms whose names (with `#`) match `pattern`, ordered by name. A private room
  /// is included only if `account` is a member or is invited.
  public Page<RoomRow> rooms(long account, String pattern, Optional<String> after, int limit) {
    checkLimit(limit);
    return read(main -> new ListReads(main).rooms(account, pattern, after, limit));
  }

  /// Returns the members of a room, ordered by name.
  public Page<MemberRow> members(long room, Optional<String> afterUsername, int limit) {
    checkLimit(limit);
    return read(main -> new ListReads(main).members(room, afterUsername, limit));
  }

  /// Returns the accounts that are banned from a room, ordered by name.
  public Page<BanRow> bans(long room, Optional<String> afterUsername, int limit) {
    checkLimit(limit);
    return read(main -> new ListReads(main).bans(room, afterUsername, limit));
  }

  /// Returns the valid invite codes of `room`, ordered by id. If `room` is absent, returns the
  /// codes of all rooms.
  ///
  /// @param after the last id of the previous page
  public Page<InviteCodeRow> inviteCodes(OptionalLong room, Optional<String> after, int limit) {
    checkLimit(limit);
    return read(main -> new ListReads(main).inviteCodes(room, after, limit));
  }

  public Optional<InviteCode> inviteCode(Digest code) {
    return read(main -> new ChatRows(main).inviteCode(code));
  }

  /// Returns the webhook with this secret, even if that webhook is no longer allowed to post.
  public Optional<Webhook> webhook(Digest secret) {
    return read(main -> new ChatRows(main).webhook(secret));
  }

  public List<Webhook> webhooks(long room) {
    return read(main -> new ChatRows(main).webhooks(room));
  }

  /// Returns whether the webhook can still post: it must not be revoked, and its creator must pass
  /// `Webhook.isActive`.
  public boolean works(Webhook webhook) {
    return !webhook.isRevoked()
        && Webhook.isActive(account(webhook.by()), member(webhook.room(), webhook.by()));
  }

  public boolean isBanned(long room, long account) {
    return exists("SELECT count(*) FROM ban WHERE room = ? AND account = ?", room, account);
  }

  /// Runs `search` on the titles of the rooms of `account`, by room name. A room without a title
  /// maps to an empty string. Normalizing a thousand titles takes too long for a virtual thread.
  public List<String> searchRoomTitles(
      long account, Function<Map<String, String>, List<String>> search) {
    return read(main -> search.apply(new ListReads(main).roomTitlesOf(account)));
  }

  /// Returns the names of the rooms that `account` is invited to.
  public List<String> invitations(long account) {
    return read(main -> new ListReads(main).invitations(account));
  }

  /// See `ListReads.invitees`.
  public List<String> invitees(long room) {
    return read(main -> new ListReads(main).invitees(room));
  }

  public boolean isInvited(long room, long account) {
    return exists("SELECT count(*) FROM invitation WHERE room = ? AND account = ?", room, account);
  }

  /// Returns the newest `limit` announcements after `time`, oldest first.
  public List<ChatEvent.Announced> announcementsSince(long time, int limit) {
    return read(main -> new ListReads(main).announcementsSince(time, limit));
  }

  /// Returns the messages for the data export of `account`, in log order, starting after the id
  /// `afterId`.
  ///
  /// The export contains the account's own messages, its direct conversations, and the messages in
  /// its current rooms since it joined, or all of them if it was imported together with the room.
  /// In rooms that the account has left, its messages come without other users' reactions. A call
  /// scans a limited number of messages, so a page may be empty and still have `more`.
  public ExportPage exported(long account, long afterId, int limit) {
    checkLimit(limit);
    return indexed((main, rows) -> new ExportReads(main, rows).exported(account, afterId, limit));
  }

  /// See `ExportReads.profile`.
  public ExportReads.ExportProfile exportedProfile(long account) {
    return indexed((main, rows) -> new ExportReads(main, rows).profile(account));
  }

  /// Returns the events that `account` has missed and that `EventFilter` accepts, in log order. The
  /// range begins after (`afterId`, `afterPart`) and ends with the command `upToId`, which must be
  /// applied.
  public MissedEvents missed(long account, long afterId, int afterPart, long upToId, int limit) {
    checkLimit(limit);
    awaitAnnounced();
    Check.that(
        upToId <= appliedId,
        "cannot read missed events up to id %d: commands have been applied only up to id %d",
        upToId,
        appliedId);
    Timelines seen = timelines;
    return indexed((main, rows) ->
        new MissedEventsScan(main, rows, rowsPerConversation)
            .scan(account, afterId, afterPart, upToId, limit, seen));
  }

  public boolean isAdministrator(long account) {
    return read(main -> new ChatRows(main).isAdministrator(account));
  }

  /// Runs a query for operators and administrators.
  public <T> T admin(Function<AdminReads, T> query) {
    return read(main -> query.apply(new AdminReads(main)));
  }

  /// Runs a query about the life of rooms.
  public <T> T aboutRooms(Function<RoomReads, T> query) {
    return indexed((main, rows) -> query.apply(new RoomReads(main, rows)));
  }

  /// See `AuthorReads.written`.
  public AuthorReads.Step written(long account, long afterId) {
    return read(main -> new AuthorReads(main).written(account, afterId));
  }

  public RoomOptions roomOptions(long room) {
    return read(main -> new ChatRows(main).roomOptions(room));
  }

  /// See `RoomReads.wasReadOnly`.
  public boolean wasReadOnly(long room) {
    return read(main -> RoomReads.wasReadOnly(main, room));
  }

  /// Runs a query about the files of messages.
  public <T> T files(Function<FileRows, T> query) {
    return read(main -> query.apply(new FileRows(main)));
  }

  private boolean exists(String countQuery, long first, long second) {
    return read(main -> main.query(countQuery).with(first, second).number() > 0);
  }

  private static void checkLimit(int limit) {
    Check.that(limit >= 1 && limit <= LIMIT_MAX, "limit %d is not in 1..%d", limit, LIMIT_MAX);
  }

  /// The read-only connections of one reader thread.
  record Connections(Sqlite main, Sqlite search) implements AutoCloseable {
    private static final int CACHE_KIB = 8 * 1024;

    static Connections open(DataDirectory data) {
      return new Connections(
          Sqlite.openQueryOnly(data.main(), CACHE_KIB),
          Sqlite.openQueryOnly(data.search(), CACHE_KIB));
    }

    @Override
    public void close() {
      try (main) {
        search.close();
      }
    }
  }
}
