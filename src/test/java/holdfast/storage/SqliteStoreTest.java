package holdfast.storage;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.ChatEvent;
import holdfast.chat.ChatState;
import holdfast.chat.RoomEvents;
import holdfast.chat.TestMessages;
import holdfast.chat.dedup.DedupEntry;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.chat.model.RoomRole;
import holdfast.replication.log.HardState;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.StoredLog;
import holdfast.storage.chat.MissedEvents;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.Check;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What a store keeps after a restart, for each kind of change, and what a rollback restores.
final class SqliteStoreTest {
  private static final Membership CONFIGURED = StoreFixture.membership(0, 3);
  private static final ConversationId TALK = ConversationId.direct(1, 2);
  private static final Digest DIGEST = new Digest(-5, 6);

  @TempDir Path temp;

  private SqliteStore store;

  @BeforeEach
  void open() {
    store = StoreFixture.open(temp.resolve("data"), StoreSettings.defaults());
  }

  @AfterEach
  void close() {
    store.close();
  }

  private void reopen() {
    store.close();
    open();
  }

  /// Appends the entries up to `index`, and applies them together with `change` in one transaction.
  private void apply(long index, Runnable change) {
    store.begin();
    for (long next = store.storedLog(CONFIGURED).last().index() + 1; next <= index; next++) {
      StoreFixture.append(store, List.of(StoreFixture.entry(next, 1, "c" + next)));
    }
    change.run();
    store.setApplied(index, index, new byte[32]);
    store.commit();
  }

  private static Message message(long id, long seq, long sender, String requestId) {
    return TestMessages.plain(
        id,
        TALK,
        seq,
        sender,
        50,
        "text \n\t \ud83d\ude00 '",
        Optional.of(1L),
        Optional.of(1L),
        new RequestKey(sender, Optional.empty(), requestId, DIGEST));
  }

  /// If opening fails because of a quota, the store must treat that as a full disk, and free space.
  @Test
  void anExhaustedQuotaCountsAsAFullDisk() {
    IOException quota = new IOException("Disk quota exceeded");
    IOException other = new IOException("Input/output error");
    assertTrue(SqliteStore.isFull(temp, StoreException.disk("lock", quota)));
    assertFalse(SqliteStore.isFull(temp, StoreException.disk("lock", other)));
  }

  @Test
  void aNewDirectoryOnlyHasAMemberKey() {
    assertTrue(store.memberKey().matches("[0-9a-f]{32}"), store.memberKey());
    assertEquals(StoredLog.empty(CONFIGURED), store.storedLog(CONFIGURED));
    assertEquals(Optional.empty(), store.clusterId());
    assertTrue(store.tokenKey().isEmpty());
    assertEquals(0, store.appliedIndex());
    assertEquals(0, store.appliedId());
    assertArrayEquals(new byte[32], store.runningDigest());
    assertEquals(0, store.logBytes());
    assertEquals(0, store.reads().appliedId());
    assertEquals(0, store.chat().time());
  }

  @Test
  void theMemberKeyIsUniqueAndSurvivesARestart() {
    String key = store.memberKey();
    reopen();
    assertEquals(key, store.memberKey());
    try (SqliteStore other = StoreFixture.open(temp.resolve("other"), StoreSettings.defaults())) {
      assertNotEquals(key, other.memberKey());
    }
  }

  @Test
  void theVoteSurvivesARestart() {
    HardState voted = new HardState(7, Optional.of(new ServerId(4095)));
    StoreFixture.save(store, voted);
    reopen();
    assertEquals(voted, store.storedLog(CONFIGURED).hardState());
  }

  @Test
  void aHardStateWithoutAVoteReplacesOneWithAVote() {
    StoreFixture.save(store, new HardState(7, Optional.of(new ServerId(2))));
    StoreFixture.save(store, new HardState(8, Optional.empty()));
    reopen();
    assertEquals(new HardState(8, Optional.empty()), store.storedLog(CONFIGURED).hardState());
  }

  @Test
  void appliedIndexIdAndDigestSurviveARestart() {
    byte[] digest = new byte[32];
    digest[31] = -1;
    StoreFixture.append(
        store, List.of(StoreFixture.entry(1, 1, "a"), StoreFixture.entry(2, 1, "b")));
    store.begin();
    long id = EntryId.of(EntryId.firstTermAfter(1), 2);
    store.setApplied(2, id, digest);
    store.commit();
    assertEquals(id, store.reads().appliedId());
    reopen();
    assertEquals(2, store.appliedIndex());
    assertEquals(id, store.appliedId());
    assertEquals(id, store.reads().appliedId());
    assertArrayEquals(digest, store.runningDigest());
    assertEquals(2, store.storedLog(CONFIGURED).appliedIndex());
  }

  @Test
  void theBootstrapValuesSurviveARestart() {
    byte[] key = {1, 0, -1};
    apply(1, () -> store.chat().setClusterIdentity("c1", key));
    reopen();
    assertEquals(Optional.of("c1"), store.clusterId());
    assertArrayEquals(key, store.tokenKey().orElseThrow());
  }

  /// Servers of two versions have applied the same command, with different error messages.
  @Test
  void theCheckIgnoresTheWordingOfARejection() throws Exception {
    DedupEntry rejected = new DedupEntry(1, 51, 1, DIGEST, new Digest(3, 4));
    apply(
        1,
        () ->
            store.chat().addRequest(rejected, new Outcome.Rejected(1, RejectionCode.LIMIT, "no")));
    DatabaseCheck.Result here = store.check().run(1);
    try (SqliteStore other = StoreFixture.open(temp.resolve("other"), StoreSettings.defaults())) {
      other.begin();
      StoreFixture.append(other, List.of(StoreFixture.entry(1, 1, "c1")));
      other.chat().addRequest(rejected, new Outcome.Rejected(1, RejectionCode.LIMIT, "not now"));
      other.setApplied(1, 1, new byte[32]);
      other.commit();
      DatabaseCheck.Result there = other.check().run(1);
      assertEquals(requests(here), requests(there));
      assertEquals(1, requests(there).rows());
    }
  }

  private static DatabaseCheck.Table requests(DatabaseCheck.Result result) {
    return result.tables().stream()
        .filter(t -> t.name().equals("request"))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void chatRowsOfEveryKindSurviveARestart() {
    Account account = new Account(1, "ann", "hash", 0, 10, 10);
    Room room = new Room(2, "#r", "topic", true, false);
    RoomMember member = new RoomMember(2, 1, RoomRole.MODERATOR, 2);
    DedupEntry done = new DedupEntry(5, 50, -9, DIGEST, new Digest(1, 2));
    DedupEntry rejected = new DedupEntry(6, 51, 1, DIGEST, new Digest(3, 4));
    Outcome no = new Outcome.Rejected(6, RejectionCode.LIMIT, "no");
    ChatEvent.RoomChanged event = RoomEvents.changed(2, 0, 2, ChatEvent.RoomChange.CREATED, 1, 1);
    apply(
        6,
        () -> {
          ChatState chat = store.chat();
          chat.setTime(51);
          chat.addAccount(account);
          chat.addRoom(room);
          chat.addMember(member);
          chat.addRoomEvent(event);
          chat.addMessage(message(3, 1, 1, "q"));
          chat.addMark(4, 2, TALK, 1);
          chat.addRequest(done, new Outcome.Done(5));
          chat.addRequest(rejected, no);
        });
    reopen();
    ChatState chat = store.chat();
    assertEquals(51, chat.time());
    assertEquals(Optional.of(account), chat.account(1));
    assertEquals(Optional.of(account), chat.accountNamed("ann"));
    assertEquals(Optional.of(room), chat.roomNamed("#r"));
    assertEquals(Optional.of(member), chat.member(2, 1));
    assertEquals(1, chat.memberCount(2));
    assertEquals(Optional.of(message(3, 1, 1, "q")), chat.message(3));
    assertEquals(1, chat.lastSeq(TALK));
    assertEquals(1, chat.readSeq(1, TALK));
    assertEquals(1, chat.readSeq(2, TALK));
    assertEquals(Optional.of(new Outcome.Done(5)), chat.requestOutcome(5));
    assertEquals(Optional.of(no), chat.requestOutcome(6));
    assertEquals(Optional.empty(), chat.requestOutcome(3));
    DedupEntry sent = DedupEntry.of(3, 50, message(3, 1, 1, "q").request());
    assertEquals(List.of(sent, done, rejected), newestRequests(50, 9));
    assertEquals(List.of(done, rejected), newestRequests(50, 2));
    assertEquals(List.of(rejected), newestRequests(51, 9));
    MissedEvents missed = store.reads().missed(1, 1, 0, 6, 10);
    assertEquals(event, ((MissedEvents.Page) missed).events().getFirst());
  }

  @Test
  void blocksPreferencesAndInvitationsSurviveARestart() {
    apply(
        4,
        () -> {
          ChatState chat = store.chat();
          chat.addAccount(new Account(1, "ann", "hash", 0, 10, 10));
          chat.addAccount(new Account(2, "bob", "hash", 0, 10, 10));
          chat.addRoom(new Room(3, "#r", "", true, false));
          chat.addInvitation(3, 1);
          chat.addInvitation(3, 2);
          assertFalse(chat.isBlocked(1, 2));
          chat.addBlock(1, 2);
          chat.addBlock(2, 1);
          chat.setPreference(1, "page", "20");
          chat.setPreference(1, "theme", "dark");
          chat.setPreference(2, "theme", "light");
        });
    apply(
        5,
        () -> {
          ChatState chat = store.chat();
          assertTrue(chat.isBlocked(1, 2));
          chat.removeInvitation(3, 1);
          chat.setPreference(1, "page", "30");
          chat.removePreference(1, "theme");
          chat.removeBlock(2, 1);
          chat.setTopic(3, "news");
          chat.setPassword(1, "other");
        });
    reopen();
    ChatState chat = store.chat();
    assertTrue(chat.isInvited(3, 2));
    assertFalse(chat.isInvited(3, 1));
    assertEquals(1, chat.invitationCount(3));
    assertTrue(chat.isBlocked(1, 2));
    assertFalse(chat.isBlocked(2, 1));
    assertEquals(1, chat.blockCount(1));
    assertEquals(Optional.of("30"), chat.preference(1, "page"));
    assertEquals(1, chat.preferenceCount(1, ""));
    assertEquals("news", chat.room(3).orElseThrow().topic());
    assertEquals("other", chat.account(1).orElseThrow().passwordHash());
    assertFalse(chat.account(1).orElseThrow().isDeleted());
    apply(6, () -> chat.deleteAccount(2, 99));
    reopen();
    assertEquals(
        Optional.of(new Account(2, "bob", "", 0, 10, 10, 99)), store.chat().accountNamed("bob"));
    assertEquals(0, store.chat().invitationCount(3));
    assertEquals(0, store.chat().preferenceCount(2, ""));
    assertTrue(store.chat().isBlocked(1, 2), "blocks by other accounts remain");
  }

  @Test
  void aRolledBackBlockHasNoEffect() {
    apply(
        2,
        () -> {
          store.chat().addAccount(new Account(1, "ann", "hash", 0, 10, 10));
          store.chat().addAccount(new Account(2, "bob", "hash", 0, 10, 10));
        });
    store.begin();
    store.chat().addBlock(1, 2);
    assertTrue(store.chat().isBlocked(1, 2));
    store.rollback();
    assertFalse(store.chat().isBlocked(1, 2));
  }

  private List<DedupEntry> newestRequests(long since, int limit) {
    List<DedupEntry> found = new ArrayList<>();
    store.chat().newestRequests(since, limit, found::add);
    return found;
  }

  @Test
  void changesOfAccountsAndRoomsSurviveARestart() {
    apply(
        4,
        () -> {
          ChatState chat = store.chat();
          chat.addAccount(new Account(1, "ann", "hash", 0, 10, 10));
          chat.addRoom(new Room(2, "#r", "", false, false));
          chat.addMember(new RoomMember(2, 1, RoomRole.OWNER, 2));
          chat.addRoom(new Room(3, "#s", "", false, false));
          chat.addMember(new RoomMember(3, 1, RoomRole.OWNER, 3));
        });
    apply(
        5,
        () -> {
          ChatState chat = store.chat();
          chat.setGeneration(1, 4);
          chat.setLastSeen(1, 77);
          chat.setRole(3, 1, RoomRole.MEMBER);
          chat.removeMember(2, 1);
          chat.closeRoom(2, 10);
          chat.addRoom(new Room(5, "#r", "again", false, false));
        });
    reopen();
    ChatState chat = store.chat();
    assertEquals(Optional.of(new Account(1, "ann", "hash", 4, 10, 77)), chat.account(1));
    assertEquals(Optional.of(new Room(2, "#r", "", false, true)), chat.room(2));
    assertEquals(5, chat.roomNamed("#r").orElseThrow().id());
    assertEquals(List.of(3L), chat.roomsOf(1));
    assertEquals(Optional.of(new RoomMember(3, 1, RoomRole.MEMBER, 3)), chat.member(3, 1));
    assertEquals(0, chat.memberCount(2));
  }

  @Test
  void aRequestIdWithUnusualCharactersIsRecognizedAfterARestart() {
    List<String> ids = List.of("\uffff", "\u00e9", "?", "\ud83d\ude00", "a\u0000b");
    apply(
        ids.size(),
        () -> {
          for (int i = 0; i < ids.size(); i++) {
            store.chat().addMessage(message(i + 1L, i + 1L, 1, ids.get(i)));
          }
        });
    reopen();
    for (int i = 0; i < ids.size(); i++) {
      Message found = store.chat().message(i + 1L).orElseThrow();
      assertEquals(ids.get(i), found.request().requestId());
      assertEquals(DedupEntry.of(i + 1L, 50, found.request()), newestRequests(0, 9).get(i));
    }
  }

  @Test
  void theWriterSeesItsOpenTransactionAndReadersDoNot() {
    apply(1, () -> store.chat().addMessage(message(1, 1, 1, "a")));
    store.begin();
    StoreFixture.append(store, List.of(StoreFixture.entry(2, 1, "x")));
    store.chat().addMessage(message(2, 2, 1, "b"));
    store.setApplied(2, 2, new byte[32]);
    assertEquals(2, store.chat().lastSeq(TALK));
    assertEquals(2, store.chat().readSeq(1, TALK));
    assertTrue(store.chat().message(2).isPresent());
    assertEquals(1, (long) store.reads().run(view -> view.index().lastSeq(TALK)));
    assertEquals(1, (long) store.reads().run(view -> view.index().readSeq(1, TALK)));
    assertEquals(1, store.reads().appliedId());
    store.commit();
    assertEquals(2, (long) store.reads().run(view -> view.index().lastSeq(TALK)));
    assertEquals(2, store.reads().appliedId());
  }

  /// Starts a read on a new thread, and returns once the read is blocked or has finished.
  private FutureTask<Long> startRead() {
    FutureTask<Long> read =
        new FutureTask<>(() -> store.reads().run(view -> view.index().lastSeq(TALK)));
    Thread reader = Thread.ofPlatform().start(read);
    await().until(() -> reader.getState() == Thread.State.WAITING || read.isDone());
    return read;
  }

  private void applyFirstMessage() {
    store.begin();
    StoreFixture.append(store, List.of(StoreFixture.entry(1, 1, "x")));
    store.chat().addMessage(message(1, 1, 1, "q"));
    store.setApplied(1, 1, new byte[32]);
  }

  @Test
  void readsWaitForAnnouncedCommandsToBeCommitted() throws Exception {
    applyFirstMessage();
    assertEquals(
        0,
        (long) store.reads().run(view -> view.index().lastSeq(TALK)),
        "the message is not announced yet");
    store.announceApplied();
    FutureTask<Long> read = startRead();
    assertFalse(read.isDone(), "it waits for the commit");
    store.commit();
    assertEquals(1, read.get());
  }

  @Test
  void aRollbackWithdrawsAnnouncedCommands() throws Exception {
    applyFirstMessage();
    store.announceApplied();
    FutureTask<Long> read = startRead();
    store.rollback();
    // The client knows about the message, so the read must fail rather than miss it.
    assertInstanceOf(
        RejectedReadException.class, assertThrows(ExecutionException.class, read::get).getCause());
    assertEquals(0, (long) store.reads().run(view -> view.index().lastSeq(TALK)));
  }

  @Test
  void aPreallocatedWriteAheadLogCountsAsEmpty() throws IOException {
    Path data = temp.resolve("reserved");
    Path wal = data.resolve("holdfast.db-wal");
    StoreSettings settings = StoreSettings.defaults().withWalReserved(1 << 20);
    for (int start = 1; start <= 2; start++) {
      try (SqliteStore reserved = StoreFixture.open(data, settings)) {
        assertEquals(1 << 20, Files.size(wal));
        assertEquals(start - 1, reserved.appliedIndex());
        reserved.begin();
        StoreFixture.append(reserved, List.of(StoreFixture.entry(start, 1, "x")));
        reserved.setApplied(start, start, new byte[32]);
        reserved.commit();
        assertEquals(1 << 20, Files.size(wal), "the file is overwritten, not extended");
      }
    }
  }

  private SqliteStore openWithCommitDelay(Path directory) {
    return StoreFixture.open(
        directory, StoreSettings.defaults().withCommitDelay(Duration.ofHours(1)));
  }

  private static void sendFirst(SqliteStore store) {
    store.begin();
    StoreFixture.append(
        store, List.of(StoreFixture.entry(1, 1, "c1"), StoreFixture.entry(2, 1, "c2")));
    store.chat().addMessage(message(1, 1, 1, "a"));
    store.setApplied(1, 1, new byte[32]);
    store.announceApplied();
  }

  @Test
  void aWaitingReadMakesTheTransactionCommit() throws Exception {
    try (SqliteStore late = openWithCommitDelay(temp.resolve("late"))) {
      CountDownLatch hurried = new CountDownLatch(1);
      late.reads().onWaiting(hurried::countDown);
      sendFirst(late);
      assertEquals(0, late.committedIndex());
      assertTrue(late.commitDueNanos().orElseThrow() > 0);
      FutureTask<Long> read =
          new FutureTask<>(() -> late.reads().run(view -> view.index().lastSeq(TALK)));
      Thread.ofVirtual().start(read);
      hurried.await();
      late.commit();
      assertEquals(1, read.get());
      assertEquals(1, late.committedIndex());
      assertEquals(OptionalLong.empty(), late.commitDueNanos());
    }
  }

  @Test
  void theReplicaThreadMayNotReadEvenIfNothingIsUncommitted() {
    store.reads().onWaiting(() -> {});
    assertThrows(
        Check.InvariantException.class,
        () -> store.reads().run(view -> view.index().lastSeq(TALK)));
    assertThrows(Check.InvariantException.class, () -> store.reads().mentionedIn("@ann"));
  }

  @Test
  void aRollbackRestoresEverything() {
    apply(
        2,
        () -> {
          store.chat().setTime(50);
          store.chat().addMessage(message(1, 1, 1, "a"));
        });
    StoreFixture.append(
        store, List.of(StoreFixture.entry(3, 5, "members 4"), StoreFixture.entry(4, 6, "y")));
    StoredLog before = store.storedLog(CONFIGURED);
    store.begin();
    store.chat().setTime(60);
    store.chat().setClusterIdentity("c", new byte[1]);
    store.chat().addMessage(message(3, 2, 2, "b"));
    store.setApplied(4, 4, new byte[] {1});
    store.rollback();
    assertEquals(before, store.storedLog(CONFIGURED));
    assertEquals(2, store.appliedIndex());
    assertEquals(2, store.appliedId());
    assertArrayEquals(new byte[32], store.runningDigest());
    assertEquals(50, store.chat().time());
    assertEquals(Optional.empty(), store.clusterId());
    assertEquals(1, store.chat().lastSeq(TALK));
    assertEquals(0, store.chat().readSeq(2, TALK));
    assertTrue(store.chat().message(3).isEmpty());
    reopen();
    assertEquals(before, store.storedLog(CONFIGURED));
    assertEquals(
        1,
        store
            .reads()
            .run(view ->
                view.conversations()
                    .history(1, TALK, OptionalLong.empty(), OptionalLong.empty(), 9))
            .items()
            .size());
  }

  @Test
  void aRestartRecoversTheSavedCommitIndexButNotTheOpenTransaction() {
    store.save(Optional.empty(), List.of(StoreFixture.entry(1, 1, "x")), 1);
    store.begin();
    store.setApplied(1, 1, new byte[32]);
    reopen();
    assertEquals(0, store.appliedIndex());
    assertEquals(1, store.storedLog(CONFIGURED).commitIndex());
  }

  @Test
  void theAppliedIndexNeverDecreasesOrPassesTheLog() {
    apply(2, () -> {});
    store.begin();
    assertThrows(Check.InvariantException.class, () -> store.setApplied(1, 1, new byte[32]));
    store.setApplied(3, 3, new byte[32]);
    assertThrows(Check.InvariantException.class, store::commit);
    store.rollback();
  }
}
