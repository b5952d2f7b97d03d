package holdfast.storage.snapshot;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.chat.TestCommands;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.EntryId;
import holdfast.chat.model.LoginId;
import holdfast.chat.model.Timelines;
import holdfast.replication.log.HardState;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.SnapshotPart;
import holdfast.replication.log.StoredLog;
import holdfast.replication.log.Timeline;
import holdfast.storage.SnapshotTransfer;
import holdfast.storage.StoreFixture;
import holdfast.storage.TimelineServer;
import holdfast.storage.rescue.RescuedWrites.RescuedCommand;
import holdfast.storage.restore.StateFile;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.Sqlite;
import holdfast.storage.sqlite.StoreException;
import holdfast.util.Cases;
import holdfast.util.Steps;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Servers that move to a later timeline: which of their writes they keep, and what they adopt.
final class TimelineMoveTest {
  private static final Command FOUND = TestCommands.bootstrap(1, "c1", new byte[32]);
  private static final Command ALONE = TestCommands.members(1, true);
  private static final long TERM = 3;
  private static final long FIRST = new Timeline(1, 1).firstTerm();
  private static final long SECOND = new Timeline(2, 2).firstTerm();
  private static final int SEEDS = Cases.of(40);

  @TempDir Path temp;

  /// A counter that makes all writes distinct.
  private int written;

  private TimelineServer server(String name) {
    return new TimelineServer(temp.resolve(name));
  }

  /// Returns a message from account 2 to itself.
  private Command.Send note(String text) {
    written++;
    return TestCommands.send(
        1,
        TimelineServer.request(2, "n" + written),
        ConversationId.direct(2, 2),
        text,
        Optional.empty());
  }

  /// Returns the commands that bootstrap a cluster and register account 2.
  private static Command[] beginning() {
    return new Command[] {FOUND, TimelineServer.register("alice", "r")};
  }

  /// Gives all servers the same first entries.
  private static void bootstrap(TimelineServer... servers) {
    for (TimelineServer server : servers) {
      server.write(TERM, beginning());
    }
  }

  private static List<String> texts(List<RescuedCommand> rescued) {
    return rescued.stream().map(r -> ((Command.Send) r.command()).content().text()).toList();
  }

  private static List<String> notes(TimelineServer server) {
    return server
        .store
        .reads()
        .run(view ->
            view.conversations()
                .history(
                    2,
                    ConversationId.direct(2, 2),
                    OptionalLong.empty(),
                    OptionalLong.empty(),
                    100))
        .items()
        .stream()
        .map(shown -> shown.message().text())
        .toList();
  }

  @Test
  void onlyTheLosersOwnWritesAreKeptInLogOrder() throws Exception {
    try (TimelineServer winner = server("winner");
        TimelineServer loser = server("loser")) {
      Command shared = note("shared");
      for (TimelineServer server : List.of(winner, loser)) {
        server.write(TERM, beginning());
        server.write(TERM, shared);
      }
      loser.write(TERM, note("mine"), new Command.Seen(1, List.of(2L)), note("mine, too"));
      // Neither applied nor known to be committed.
      loser.append(TERM + 1, new Command.Noop(), note("who knows"));
      winner.write(TERM + 2, note("the winner's, before"));
      winner.write(FIRST, ALONE, note("the winner's"));
      String memberKey = loser.store.memberKey();
      assertEquals(new LogPosition(FIRST, 6), loser.receive(winner));
      assertEquals(
          0, loser.store.rescuedWrites().waiting(), "nothing changes before the next start");
      loser.reopen();

      assertEquals(List.of("mine", "mine, too", "who knows"), texts(loser.waiting()));
      assertEquals(List.of(4L, 6L, 8L), loser.waiting().stream().map(r -> r.oldId()).toList());
      StoredLog log = loser.storedLog();
      assertEquals(new HardState(FIRST, Optional.empty()), log.hardState());
      assertEquals(LogPosition.NONE, log.compacted());
      assertEquals(new LogPosition(FIRST, 6), log.last());
      assertEquals(winner.log(1), loser.log(1));
      assertEquals(winner.storedLog().memberships(), log.memberships());
      assertEquals(FIRST, log.memberships().getLast().term());
      assertEquals(6, loser.store.appliedIndex());
      assertArrayEquals(winner.store.runningDigest(), loser.store.runningDigest());
      assertEquals(List.of("shared", "the winner's, before", "the winner's"), notes(loser));
      assertEquals(memberKey, loser.store.memberKey());
      Timelines expected = new Timelines(List.of(EntryId.of(FIRST, 5)));
      assertEquals(expected, loser.store.reads().timelines());
      assertEquals(expected, winner.store.reads().timelines());
    }
  }

  @Test
  void aPrefixOfTheWinnersLogHasNothingToKeep() throws Exception {
    try (TimelineServer winner = server("winner");
        TimelineServer loser = server("loser")) {
      bootstrap(winner, loser);
      winner.write(FIRST, ALONE, note("on"));
      loser.moveTo(winner);
      assertEquals(Optional.empty(), loser.store.rescuedWrites().next());
      assertEquals(List.of("on"), notes(loser));
    }
  }

  @Test
  void anEmptyServerAdoptsEverything() throws Exception {
    try (TimelineServer winner = server("winner");
        TimelineServer newcomer = server("newcomer")) {
      winner.write(TERM, beginning());
      winner.write(TERM, note("one"));
      winner.compact(2);
      winner.write(FIRST, ALONE);
      newcomer.moveTo(winner);
      assertEquals(0, newcomer.store.rescuedWrites().waiting());
      assertEquals(FIRST, newcomer.storedLog().hardState().term());
      assertEquals(List.of("one"), notes(newcomer));
    }
  }

  @Test
  void writesRejectedInTheOldTimelineAreNotKept() throws Exception {
    try (TimelineServer winner = server("winner");
        TimelineServer loser = server("loser")) {
      bootstrap(winner, loser);
      Command rejected = TimelineServer.register("alice", "again");
      loser.write(TERM, rejected, note("mine"), rejected);
      winner.write(FIRST, ALONE);
      loser.moveTo(winner);
      assertEquals(List.of("mine"), texts(loser.waiting()));
    }
  }

  @Test
  void attemptsByRevokedLoginsAreNotKeptButValidRetriesAre() throws Exception {
    try (TimelineServer winner = server("winner");
        TimelineServer loser = server("loser")) {
      for (TimelineServer server : List.of(winner, loser)) {
        server.write(TERM, beginning());
        server.write(
            TERM,
            new Command.Members(1, false, Command.VERSION_1_2),
            new Command.LogoutAll(1, TimelineServer.request(2, "logout")));
      }
      long generation = loser.store.chat().account(2).orElseThrow().generation();
      Command retry = noteBy(generation, "retried");
      loser.write(TERM, noteBy(generation - 1, "stolen"), noteBy(generation - 1, "retried"), retry);
      winner.write(FIRST, ALONE);
      loser.moveTo(winner);
      assertEquals(List.of("retried"), texts(loser.waiting()));
    }
  }

  /// Returns a message from account 2 to itself, whose request id is its text.
  private static Command noteBy(long generation, String text) {
    return TestCommands.send(
        1,
        TimelineServer.request(2, text).sentBy(new LoginId(generation, 1)),
        ConversationId.direct(2, 2),
        text,
        Optional.empty());
  }

  /// A rejection is sent before its transaction is committed.
  @Test
  void rejectedWritesAreNotKeptEvenIfACrashLostTheirOutcomes() throws Exception {
    try (TimelineServer winner = server("winner");
        TimelineServer loser = server("loser")) {
      bootstrap(winner, loser);
      loser.append(TERM, TimelineServer.register("alice", "again"), note("mine"));
      winner.write(FIRST, ALONE);
      loser.moveTo(winner);
      assertEquals(1, loser.store.rescuedWrites().waiting());
      assertEquals(List.of("mine"), texts(loser.waiting()));
    }
  }

  @Test
  void aServerWithoutADatabaseFindsTheRejectionsInItsLog() throws Exception {
    try (TimelineServer winner = server("winner");
        TimelineServer loser = server("loser")) {
      bootstrap(winner, loser);
      Command migration = new Command.Members(1, false, Command.VERSION_1_2);
      loser.write(TERM, migration, TimelineServer.register("alice", "again"), note("mine"));
      loseDatabase(loser);
      winner.write(FIRST, ALONE);
      loser.moveTo(winner);
      assertEquals(1, loser.store.rescuedWrites().waiting());
      assertEquals(List.of("mine"), texts(loser.waiting()));
      assertEquals(0, loser.store.rescuedWrites().unreplayableCount());
    }
  }

  @Test
  void writesWhoseOutcomesCannotBeDeterminedAreListedAndNotSubmitted() throws Exception {
    try (TimelineServer winner = server("winner");
        TimelineServer loser = server("loser")) {
      bootstrap(winner, loser);
      loser.compact(2);
      List<Command> mine = List.of(TimelineServer.register("alice", "again"), note("mine"));
      mine.forEach(command -> loser.write(TERM, command));
      loseDatabase(loser);
      assertFalse(loser.store.hasState());
      winner.write(FIRST, ALONE);
      loser.moveTo(winner);
      assertEquals(0, loser.store.rescuedWrites().waiting());
      assertEquals(
          mine,
          loser.store.rescuedWrites().unreplayable(0, 10).stream().map(w -> w.command()).toList());
    }
  }

  /// A timeline can clear its own requests if it did not know that it had a rival.
  @Test
  void writesWhoseRejectionsMayHaveBeenClearedAreListedAndNotSubmitted() throws Exception {
    try (TimelineServer winner = server("winner");
        TimelineServer loser = server("loser")) {
      bootstrap(winner, loser);
      Command rejected = TimelineServer.register("alice", "again");
      loser.write(
          TERM,
          new Command.Members(1, false, Command.VERSION_1_6),
          note("mine"),
          rejected,
          new Command.Clear(StoreFixture.LIMITS.requestAgeMs() + 2, 9));
      winner.write(FIRST, ALONE);
      loser.moveTo(winner);
      assertEquals(1, loser.store.rescuedWrites().waiting());
      assertEquals(List.of("mine"), texts(loser.waiting()));
      assertEquals(
          List.of(rejected),
          loser.store.rescuedWrites().unreplayable(0, 10).stream().map(w -> w.command()).toList());
    }
  }

  private static void loseDatabase(TimelineServer server) throws Exception {
    server.close();
    DataDirectory.delete(server.directory.resolve(DataDirectory.MAIN));
    server.reopen();
  }

  @Test
  void aSecondMoveKeepsTheWritesOfTheFirst() throws Exception {
    try (TimelineServer first = server("first");
        TimelineServer second = server("second");
        TimelineServer loser = server("loser")) {
      bootstrap(first, second, loser);
      loser.write(TERM, note("a"), note("b"));
      first.write(FIRST, ALONE);
      loser.moveTo(first);
      assertEquals(List.of("a", "b"), texts(loser.waiting()));
      loser.resubmitNext(first, FIRST);
      assertEquals(List.of("b"), texts(loser.waiting()));
      second.write(TERM, note("c"));
      second.write(SECOND, ALONE);
      loser.moveTo(second);
      // If the timeline to which writes were resubmitted is lost too, they are submitted again, in
      // both their original and their later form. The request id identifies them as duplicates.
      assertEquals(List.of("a", "b", "a"), texts(loser.waiting()));
      assertEquals(List.of(1L, 2L, 3L), loser.waiting().stream().map(r -> r.position()).toList());
      Steps.until(
          () -> loser.store.rescuedWrites().waiting() == 0,
          () -> loser.resubmitNext(second, SECOND));
      assertEquals(List.of("c", "a", "b"), notes(second));
      assertEquals(List.of("c", "a", "b"), notes(loser));
      assertEquals(0, loser.store.rescuedWrites().unreplayableCount());
      loser.reopen();
      try (Sqlite rows = Sqlite.openQueryOnly(loser.directory.resolve("rescued.db"), 100)) {
        assertEquals(0, rows.number("SELECT count(*) FROM rescued"), "all is done");
      }
    }
  }

  @Test
  void installingTheSameSnapshotAgainChangesNothing() throws Exception {
    try (TimelineServer winner = server("winner");
        TimelineServer loser = server("loser")) {
      bootstrap(winner, loser);
      loser.write(TERM, note("a"), note("b"));
      winner.write(FIRST, ALONE);
      List<SnapshotPart> snapshot = SnapshotTransfer.snapshotOf(winner.store, true);
      loser.receive(snapshot);
      loser.reopen();
      loser.resubmitNext(winner, FIRST);
      loser.receive(snapshot);
      loser.reopen();
      assertEquals(List.of("b"), texts(loser.waiting()));
      assertEquals(winner.log(1), loser.log(1), "its log continues from the snapshot");
      loser.store.begin();
      loser.follow(winner);
      loser.store.commit();
      loser.resubmitNext(winner, FIRST);
      assertEquals(List.of("a", "b"), notes(loser));
    }
  }

  @Test
  void aSnapshotOfAnEarlierTimelineIsRejected() throws Exception {
    try (TimelineServer earlier = server("earlier");
        TimelineServer later = server("later")) {
      bootstrap(earlier, later);
      for (int i = 0; i < 10; i++) {
        earlier.write(TERM + 5, note("much"));
      }
      later.write(FIRST, ALONE);
      assertThrows(StoreException.class, () -> later.receive(earlier));
      later.reopen();
      assertEquals(3, later.store.appliedIndex());
    }
  }

  /// A snapshot belongs to a new timeline only once the entry that creates the timeline is applied.
  /// So a server that moves always has the membership in that entry.
  @Test
  void aSnapshotMadeBeforeTheNewTimelineIsAppliedBelongsToTheOldOne() throws Exception {
    try (TimelineServer creator = server("creator");
        TimelineServer loser = server("loser")) {
      bootstrap(creator, loser);
      loser.write(TERM, note("mine"));
      creator.append(FIRST, ALONE, note("not applied"));
      assertEquals(new LogPosition(TERM, 2), loser.receive(creator));
      loser.reopen();
      StoredLog log = loser.storedLog();
      assertEquals(TERM, log.hardState().term(), "it stays in its timeline");
      assertEquals(new LogPosition(TERM, 3), log.last(), "and has its log");
      assertEquals(0, loser.store.rescuedWrites().waiting());
    }
  }

  // ---- compacted logs

  /// The winner remembers the terms of the entries that it has deleted.
  @Test
  void theLastCommonEntryIsKnownAfterTheWinnerHasDeletedIt() throws Exception {
    try (TimelineServer winner = server("winner");
        TimelineServer second = server("second");
        TimelineServer loser = server("loser")) {
      bootstrap(winner, second, loser);
      loser.write(TERM, note("mine"));
      for (int i = 0; i < 5; i++) {
        winner.write(TERM + 1, note("far ahead"));
      }
      winner.compact(6);
      winner.write(FIRST, ALONE);
      // A server that got a snapshot remembers them, too.
      second.moveTo(winner);
      loser.moveTo(second);
      assertEquals(List.of("mine"), texts(loser.waiting()));
    }
  }

  @Test
  void messagesAreRescuedFromTheirRowsWhenTheLogNoLongerHasThem() throws Exception {
    try (TimelineServer winner = server("winner");
        TimelineServer loser = server("loser")) {
      bootstrap(winner, loser);
      List<Command> mine = List.of(note("mine"), note("mine, too"), note("the last"));
      mine.forEach(command -> loser.write(TERM, command));
      loser.compact(4);
      winner.write(FIRST, ALONE);
      loser.moveTo(winner);
      assertEquals(mine, loser.waiting().stream().map(RescuedCommand::command).toList());
      assertEquals(List.of(2L, 2L, 2L), loser.waiting().stream().map(r -> r.since()).toList());
      assertEquals(
          3, StateFile.verified(loser.directory.resolve("holdfast-before-4.db")).messages());
    }
  }

  /// The server kept running between the arrival of the snapshot and its restart.
  @Test
  void writesBeforeTheRestartAreKept() throws Exception {
    try (TimelineServer winner = server("winner");
        TimelineServer loser = server("loser")) {
      bootstrap(winner, loser);
      winner.write(FIRST, ALONE);
      loser.receive(winner);
      loser.write(TERM, note("late"));
      loser.reopen();
      assertEquals(List.of("late"), texts(loser.waiting()));
    }
  }

  @Test
  void theLastCommonEntryIsFoundInCompactedLogs() throws Exception {
    int cut = 0;
    for (long seed = 0; seed < SEEDS; seed++) {
      RandomGenerator random = new SplittableRandom(seed);
      try (TimelineServer winner = server("winner" + seed);
          TimelineServer loser = server("loser" + seed)) {
        bootstrap(winner, loser);
        long term = TERM;
        int shared = 2 + random.nextInt(6);
        for (int index = 3; index <= shared; index++) {
          term += random.nextInt(3);
          Command both = note("both");
          winner.write(term, both);
          loser.write(term, both);
        }
        List<String> own = new ArrayList<>();
        long loserTerm = term;
        for (int i = random.nextInt(6); i > 0; i--) {
          loserTerm += 10L * random.nextInt(2);
          own.add("own " + i);
          loser.write(loserTerm, note("own " + i));
        }
        long winnerTerm = term + 1;
        for (int i = random.nextInt(6); i > 0; i--) {
          winnerTerm += random.nextInt(2);
          winner.write(winnerTerm, note("theirs"));
        }
        winner.compact(2 + random.nextInt((int) winner.lastIndex() - 1));
        loser.compact(random.nextInt((int) loser.lastIndex() + 1));
        winner.write(FIRST, ALONE);
        cut += loser.storedLog().compacted().index() > shared ? 1 : 0;
        loser.moveTo(winner);
        assertEquals(own, texts(loser.waiting()), "seed " + seed);
        assertEquals(notes(winner), notes(loser), "seed " + seed);
      }
    }
    assertTrue(cut > SEEDS / 8, cut + " logs lacked writes");
  }

  // ---- compaction while a member is outside

  @Test
  void theLogIsNotCompactedWhileAMemberIsOutside() {
    try (TimelineServer server = server("server")) {
      server.write(TERM, beginning());
      server.write(TERM, note("before"));
      assertEquals(OptionalLong.empty(), server.store.chat().dedupFreeze().index());
      assertEquals(0, server.store.logBytesSinceFreeze());
      server.write(TERM, TestCommands.members(1, true), note("since"));
      server.write(TERM, note("since"));
      assertEquals(OptionalLong.of(3), server.store.chat().dedupFreeze().index());
      long since = server.store.logBytesSinceFreeze();
      assertTrue(0 < since && since < server.store.logBytes());
      server.compact(6);
      assertEquals(LogPosition.NONE, server.storedLog().compacted());
      server.reopen();
      server.compact(6);
      assertEquals(LogPosition.NONE, server.storedLog().compacted());
      assertEquals(since, server.store.logBytesSinceFreeze(), "the same after a restart");
      server.append(TERM, note("not applied"));
      assertTrue(server.store.logBytesSinceFreeze() > since);
      server.write(TERM, TestCommands.members(1, false));
      assertEquals(OptionalLong.empty(), server.store.chat().dedupFreeze().index());
      assertEquals(0, server.store.logBytesSinceFreeze());
      server.compact(7);
      assertEquals(7, server.storedLog().compacted().index());
    }
  }

  /// A server that gets its state from a snapshot must forget the same requests as the others.
  @Test
  void aCopyIncludesTheSendersFreeze() throws Exception {
    try (TimelineServer source = server("source");
        TimelineServer newcomer = server("newcomer")) {
      source.write(TERM, beginning());
      source.write(TERM, TestCommands.members(7, true));
      newcomer.receive(source);
      newcomer.reopen();
      assertEquals(source.store.chat().dedupFreeze(), newcomer.store.chat().dedupFreeze());
      assertEquals(OptionalLong.of(2), newcomer.store.chat().dedupFreeze().index());
      assertEquals(0, newcomer.store.logBytesSinceFreeze());
    }
  }

  // ---- copies with the log

  @Test
  void theLogInACopyEndsAtTheAppliedIndex() throws Exception {
    try (TimelineServer source = server("source");
        TimelineServer newcomer = server("newcomer")) {
      source.write(TERM, beginning());
      for (int i = 0; i < 40; i++) {
        source.append(TERM + i / 7, note("a"), note("b"), note("c"));
      }
      source.store.begin();
      source.apply(100);
      source.store.commit();
      source.compact(20);
      LogPosition compacted = source.storedLog().compacted();
      assertEquals(20, compacted.index());
      newcomer.receive(source);
      newcomer.reopen();
      StoredLog log = newcomer.storedLog();
      assertEquals(compacted, log.compacted());
      assertEquals(100, log.last().index());
      assertEquals(source.log(21).subList(0, 80), newcomer.log(21));
      assertEquals(
          source.storedLog().terms().stream().filter(run -> run.index() <= 100).toList(),
          log.terms());
      newcomer.store.begin();
      StoreFixture.append(newcomer.store, source.log(101));
      newcomer.apply(122);
      newcomer.store.commit();
      newcomer.reopen();
      assertEquals(source.log(21), newcomer.log(21));
    }
  }

  // ---- crashes

  /// The first snapshot is dropped after the writes were rescued, as on a full disk.
  @Test
  void aMoveThatFailedRescuesAgain() throws Exception {
    Path directory = temp.resolve("loser");
    try (TimelineServer winner = server("winner")) {
      try (TimelineServer loser = new TimelineServer(directory)) {
        bootstrap(winner, loser);
        loser.write(TERM, note("a"));
        winner.write(FIRST, ALONE);
        loser.receive(winner);
      }
      SnapshotTransfer.interruptInstall(directory, 1, done -> new TimelineServer(done).close());
      Files.delete(directory.resolve("snapshot-ready.db"));
      try (TimelineServer loser = new TimelineServer(directory)) {
        loser.store.rescuedWrites().markApplied(1);
        loser.write(TERM, note("b"));
        loser.moveTo(winner);
        assertEquals(List.of("a", "b"), texts(loser.waiting()));
      }
    }
  }

  /// Every state of the directory that a crash during a move can leave.
  @Test
  void anInterruptedMoveIsCompletedByTheNextStart() throws Exception {
    for (int step = 0; step <= 3; step++) {
      Path directory = temp.resolve("loser" + step);
      try (TimelineServer winner = server("winner" + step)) {
        try (TimelineServer loser = new TimelineServer(directory)) {
          bootstrap(winner, loser);
          loser.write(TERM, note("a"));
          winner.write(FIRST, ALONE);
          loser.moveTo(winner);
          loser.write(FIRST, note("b"));
          winner.write(SECOND, ALONE);
          loser.receive(winner);
        }
        SnapshotTransfer.interruptInstall(
            directory, step, done -> new TimelineServer(done).close());
        try (TimelineServer moved = new TimelineServer(directory)) {
          assertEquals(List.of("a", "b"), texts(moved.waiting()), "interrupted at step " + step);
          assertEquals(SECOND, moved.storedLog().hardState().term());
          assertEquals(winner.log(1), moved.log(1));
        }
      }
    }
  }
}
