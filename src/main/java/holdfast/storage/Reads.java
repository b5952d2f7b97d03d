package holdfast.storage;

import holdfast.chat.Mentions;
import holdfast.chat.SearchQuery;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.SsoPolicy;
import holdfast.chat.model.Timelines;
import holdfast.chat.model.Webhook;
import holdfast.quota.LifeCycle;
import holdfast.quota.Quota;
import holdfast.storage.chat.ChatRows;
import holdfast.storage.chat.MissedEvents;
import holdfast.storage.chat.Page;
import holdfast.storage.chat.ReadView;
import holdfast.storage.chat.SearchReads;
import holdfast.storage.chat.SearchReads.SearchPage;
import holdfast.storage.chat.SentMessageSearch;
import holdfast.storage.index.ConversationIndex;
import holdfast.storage.index.SearchFile;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Check;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/// Reads applied and committed data. Any thread but the replica thread may call it: a small thread
/// pool does the work while the caller, usually a virtual thread, waits. That [ReaderPool] is the
/// one place where reads are rationed. It cannot interrupt a read, so each must be short.
///
/// [#run] is the way to read: add a query to one of the classes that [ReadView] offers, not here.
///
/// A read sees at least all commands up to the `appliedId` at the time it started. It also sees all
/// *announced* commands: those whose outcome may already have been sent to a client, although the
/// SQL transaction that applies them is still open. To see them, the read asks for that transaction
/// to be committed, and waits for the commit. It does not wait for any later write.
///
/// Every read may throw DiskFailedException, or RejectedReadException if it should be retried
/// later. The caller must check permissions.
public final class Reads {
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

  /// Runs `query` in one read transaction, on a reader thread. It must not block, start another
  /// read, or let the view escape.
  public <T> T run(Function<ReadView, T> query) {
    awaitAnnounced();
    return runWithoutWaiting(query);
  }

  /// Runs `query` like [#run], but sees only the commands up to [#appliedId]. It therefore forces
  /// no early commit of the open transaction.
  public <T> T runWithoutWaiting(Function<ReadView, T> query) {
    return onReader(
        reader -> index.read(reader.main, rows -> query.apply(new ReadView(reader.main, rows))));
  }

  /// Runs one of the lookups that most requests need. A single statement needs no transaction.
  private <T> T lookUp(Function<ChatRows, T> query) {
    awaitAnnounced();
    return onReader(reader -> query.apply(new ChatRows(reader.main)));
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
    return lookUp(ChatRows::accountCount);
  }

  /// Returns when the oldest account was created, in ms since the epoch, or 0 if there is none.
  public long firstAccountTime() {
    return lookUp(ChatRows::firstAccountTime);
  }

  public Optional<Account> account(long id) {
    return lookUp(rows -> rows.account(id));
  }

  public Optional<Account> accountNamed(String username) {
    return lookUp(rows -> rows.accountNamed(username));
  }

  /// Returns whether single sign-on is required, and which accounts are exempt.
  public SsoPolicy ssoPolicy() {
    return SsoPolicy.ofPreference(preference(0, SsoPolicy.PREFERENCE));
  }

  /// Returns the room with this id, whether it is open or closed.
  public Optional<Room> room(long id) {
    return lookUp(rows -> rows.room(id));
  }

  /// Returns the open room with this name, which begins with `#`.
  public Optional<Room> roomNamed(String name) {
    return lookUp(rows -> rows.roomNamed(name));
  }

  public Optional<RoomMember> member(long room, long account) {
    return lookUp(rows -> rows.verifiedMember(room, account));
  }

  /// Returns whether `account` is a member of the room, or a participant of the direct
  /// conversation.
  public boolean isParticipant(long account, ConversationId conversation) {
    return conversation.isRoom()
        ? member(conversation.roomId(), account).isPresent()
        : conversation.isDirectOf(account);
  }

  /// Runs one step of the search for the message that `request` has stored after the command
  /// `afterId`.
  public SentMessageSearch.Step sentMessage(RequestKey request, long afterId) {
    awaitAnnounced();
    return onReader(reader -> SentMessageSearch.step(reader.main, request, afterId, appliedId));
  }

  /// Returns the value of one of the account's preferences.
  public Optional<String> preference(long account, String name) {
    return lookUp(rows -> rows.preference(account, name));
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
    Page.checkLimit(limit);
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

  /// Returns whether the webhook can still post: it must not be revoked, and its creator must pass
  /// `Webhook.isActive`.
  public boolean works(Webhook webhook) {
    return !webhook.isRevoked()
        && Webhook.isActive(account(webhook.by()), member(webhook.room(), webhook.by()));
  }

  /// Returns the events that `account` has missed and that `EventFilter` accepts, in log order. The
  /// range begins after (`afterId`, `afterPart`) and ends with the command `upToId`, which must be
  /// applied.
  public MissedEvents missed(long account, long afterId, int afterPart, long upToId, int limit) {
    Page.checkLimit(limit);
    awaitAnnounced();
    Check.that(
        upToId <= appliedId,
        "cannot read missed events up to id %d: commands have been applied only up to id %d",
        upToId,
        appliedId);
    Timelines seen = timelines;
    return run(view ->
        view.missedEvents(rowsPerConversation)
            .scan(account, afterId, afterPart, upToId, limit, seen));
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
