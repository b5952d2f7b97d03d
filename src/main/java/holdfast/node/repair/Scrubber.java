package holdfast.node.repair;

import holdfast.node.host.WorkerThread;
import holdfast.node.host.Workers;
import holdfast.node.log.Applier;
import holdfast.node.status.ClusterStatusTable;
import holdfast.replication.Replica;
import holdfast.replication.Role;
import holdfast.replication.log.Member;
import holdfast.replication.log.Membership;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import holdfast.storage.TableDigests;
import holdfast.storage.snapshot.DatabaseTrust;
import holdfast.storage.sqlite.DiskFailedException;
import holdfast.storage.sqlite.DiskFullException;
import holdfast.storage.sqlite.Tables;
import holdfast.util.Durations;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.PeerFrame.ScrubAsk;
import holdfast.wire.peer.PeerFrame.ScrubGroup;
import holdfast.wire.peer.PeerFrame.ScrubReply;
import holdfast.wire.peer.PeerFrame.ScrubResult;
import holdfast.wire.peer.Peers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Detects silent corruption. In each *round*, the primary compares checksums of all replicated
/// rows across the members, one *slice* (a range of rows of one table) at a time. Each member then
/// evaluates the result (`DigestComparison`), and marks its own database as confirmed or corrupt
/// (`DatabaseTrust`). Owned by the replica thread; the `scrub` thread computes the checksums.
///
/// All members must hash the same state, even under constant writes. The primary therefore requests
/// each slice as of its own last log index, because no member can have applied a later entry yet.
/// Each member pauses applying when it reaches that index, begins a read transaction, and resumes
/// in the next pass.
///
/// Nothing is repaired until a round has compared all slices. A primary that is correct in one
/// slice may be corrupt in the next, and its snapshot would then spread the corruption to a
/// majority.
public final class Scrubber {
  /// How long the primary waits for the responses to one request.
  private static final long RESPONSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

  /// A member is excluded from the round after it has failed to respond to this many requests for
  /// the same slice.
  private static final int ATTEMPTS_MAX = 3;

  /// If a member was excluded from a round, the next round starts early: after `Settings.interval`
  /// divided by this number.
  private static final int RETRIES_PER_INTERVAL = 6;

  private static final Logger log = LoggerFactory.getLogger(Scrubber.class);

  private final Settings settings;
  private final ServerId self;
  private final Replica replica;
  private final Applier applier;
  private final DigestComparison digests;
  private final ClusterStatusTable statusTable;
  private final Peers peers;
  private final Reader reader;
  private final Map<ServerId, String> bootIds = new HashMap<>();

  /// The checksum request from the primary that this server cannot handle yet, because it has not
  /// applied the log up to the requested index.
  private Optional<SliceRequest> waiting = Optional.empty();

  /// The last checksum request that this process has started to handle.
  private Optional<ScrubAsk> lastHandled = Optional.empty();

  /// The number of this server's pending request for a scrub round (`DatabaseTrust.pendingRequest`)
  /// at the time when the last round began. That round satisfies only the requests up to this
  /// number. A later request needs another round.
  private long coveredRequest;

  /// The last term in which this server was primary. The following fields belong to that term.
  private long primaryTerm = -1;

  private Optional<Round> round = Optional.empty();
  private long dueNanos;

  /// Whether the next round must start without delay, for example because an operator requested it
  /// or because a snapshot is waiting for its result.
  private boolean isWanted;

  /// The sequence number of the last checksum request that this server sent as primary.
  private long number;

  /// The sequence number of the final checksum request of the last complete round, or 0 if no round
  /// has completed in this term.
  private long resultNumber;

  /// The number of each member's pending request for a scrub round, or 0 if the member has no
  /// pending request.
  private final Map<ServerId, Long> requests = new HashMap<>();

  /// The result that was last sent to all connected members.
  private Optional<ScrubResult> sentResult = Optional.empty();

  private volatile Counts counts = new Counts(0, 0);

  /// The scrub schedule.
  ///
  /// @param delay the time from an election, or a member's restart, to the next round
  /// @param interval the time from the start of one round to the start of the next
  /// @param sleepFactor the delay after a slice, as a multiple of the time taken to hash it
  public record Settings(Duration delay, Duration interval, int sleepFactor) {
    public static final Settings DEFAULT =
        new Settings(Duration.ofSeconds(30), Duration.ofDays(1), 30);
  }

  /// Access to the server's database and replica thread.
  ///
  /// @param open opens a connection to the database
  /// @param commit commits the applied entries; called between two steps
  public record Database(
      Supplier<TableDigests> open, Runnable commit, Executor replicaThread, DatabaseTrust trust) {}

  /// Counts the scrub rounds that this server has completed as primary: those in which all
  /// databases were equal, and those that found differences.
  public record Counts(long equal, long differing) {}

  private record SliceRequest(ServerId from, ScrubAsk ask) {}

  Scrubber(
      Settings settings,
      Replica replica,
      Applier applier,
      DigestComparison digests,
      ClusterStatusTable statusTable,
      Peers peers,
      Database database) {
    this.settings = settings;
    this.self = replica.self();
    this.replica = replica;
    this.applier = applier;
    this.digests = digests;
    this.statusTable = statusTable;
    this.peers = peers;
    this.reader = new Reader(database);
  }

  /// Performs the work that is due. Must be called after every pass of the event loop, and not
  /// while entries are being applied.
  public void afterPass() {
    if (replica.role() == Role.PRIMARY) {
      runPrimary(System.nanoTime());
    } else {
      round = Optional.empty();
    }
    if (waiting.isPresent() && applier.appliedIndex() >= waiting.get().ask().index()) {
      SliceRequest sliceRequest = waiting.get();
      waiting = Optional.empty();
      applier.stopAt(Long.MAX_VALUE);
      // Drop a checksum request from an earlier term, because the log index that it names may
      // belong to another timeline.
      if (sliceRequest.ask().term() == replica.term()) {
        respond(sliceRequest);
      }
    }
  }

  private void respond(SliceRequest sliceRequest) {
    ScrubAsk ask = sliceRequest.ask();
    lastHandled = Optional.of(ask);
    if (ask.table().equals(Tables.REPLICATED.getFirst())
        && Long.parseLong(ask.from()) == Long.MIN_VALUE) {
      coveredRequest = trust().pendingRequest();
    }
    if (trust().corruption().isPresent()) {
      send(sliceRequest.from(), corruptReply(ask));
    } else {
      reader.begin(sliceRequest);
    }
  }

  private static ScrubReply corruptReply(ScrubAsk ask) {
    return new ScrubReply(ask.term(), ask.number(), Optional.empty(), Optional.empty(), 0, false);
  }

  public void onFrame(ServerId from, PeerFrame.ScrubFrame frame) {
    switch (frame) {
      case ScrubAsk ask -> {
        if (ask.term() == replica.term()
            && ask.version().equals(statusTable.version())
            && Tables.REPLICATED.contains(ask.table())) {
          waiting = Optional.of(new SliceRequest(from, ask));
          applier.stopAt(ask.index());
        }
      }
      case ScrubReply reply -> {
        if (reply.term() == primaryTerm && reply.number() == number) {
          round.ifPresent(current -> current.replies.put(from, reply));
        }
      }
      case ScrubResult result -> {
        if (result.term() >= replica.term()
            && Timeline.of(result.term()).equals(Timeline.of(replica.term()))) {
          onResult(result);
        }
      }
    }
  }

  /// Evaluates a scrub round's result, and marks the local database as confirmed or corrupt, at
  /// most once per round. The database is marked only if this process handled the round's final
  /// checksum request. If an earlier process handled it, the database may have been replaced since
  /// then.
  private void onResult(ScrubResult result) {
    boolean tookPart =
        lastHandled
            .filter(ask -> ask.term() == result.term() && ask.number() == result.number())
            .isPresent();
    if (!digests.onScrubbed(result.index(), result.groups()) || !tookPart) {
      return;
    }
    lastHandled = Optional.empty();
    if (digests.outvoted().contains(self)) {
      trust().markCorrupt("its rows differ from the majority's");
    } else if (digests.isSelfConfirmed() && trust().corruption().isEmpty()) {
      reader.confirm(coveredRequest);
    }
  }

  /// Applies an operator's decision to keep the database of server `chosen`. Marks the local
  /// database as corrupt if it differs from the chosen database and no majority shows which is
  /// correct. Returns true if the local database is now marked as corrupt, whether by this call or
  /// earlier.
  public boolean yieldTo(ServerId chosen) {
    if (digests.disputes(chosen)) {
      trust().markCorrupt("an operator chose the rows of server " + chosen);
    }
    return trust().corruption().isPresent();
  }

  DatabaseTrust trust() {
    return reader.database.trust();
  }

  /// Starts a round if `server` has newly asked for one. Called on the primary.
  ///
  /// @param request the number of the server's pending request for a round, or 0 if it has none
  void onRequest(ServerId server, long request) {
    Long before = requests.put(server, request);
    if (request != 0 && (before == null || before != request)) {
      scrubNow();
    }
  }

  /// Handles a new link to a member. If the member has restarted, removes it from the current
  /// round, because it may now have a different database.
  public void onLinkUp(ServerId peer, String bootId) {
    sentResult = Optional.empty();
    if (!bootId.equals(bootIds.put(peer, bootId))) {
      round.ifPresent(current -> current.groups.remove(peer));
      requests.remove(peer);
      dueWithin(settings.delay());
    } else if (digests.isUndecided()) {
      // Checksum voting found no majority. Scrub again, because this peer may break the tie.
      dueWithin(settings.delay());
    }
  }

  /// Starts a round immediately, or right after the current round. The round uses short delays
  /// between slices. Does nothing unless this server is primary.
  public void scrubNow() {
    if (replica.role() == Role.PRIMARY) {
      isWanted = true;
      round.ifPresent(current -> current.isUrgent = true);
    }
  }

  /// Returns true if a round is in progress or about to start.
  boolean isBusy() {
    return isWanted || round.isPresent();
  }

  /// May be called from any thread.
  public Counts counts() {
    return counts;
  }

  /// Stops the thread that reads the database, and waits for it. The replica thread must have
  /// exited.
  public void close(Duration timeout) {
    reader.worker.ifPresent(worker -> worker.close(timeout));
  }

  // ---- the primary

  private void dueWithin(Duration duration) {
    long latest = System.nanoTime() + duration.toNanos();
    dueNanos = latest - dueNanos < 0 ? latest : dueNanos;
  }

  private void runPrimary(long nowNanos) {
    if (primaryTerm != replica.term()) {
      primaryTerm = replica.term();
      round = Optional.empty();
      sentResult = Optional.empty();
      resultNumber = 0;
      requests.clear();
      dueNanos = nowNanos + settings.delay().toNanos();
    }
    onRequest(self, trust().pendingRequest());
    if (round.isEmpty() && (isWanted || nowNanos - dueNanos >= 0)) {
      round = Optional.of(new Round(nowNanos));
      isWanted = false;
      dueNanos = nowNanos + settings.interval().toNanos();
    }
    if (round.isPresent() && !round.get().advance(nowNanos)) {
      if (round.get().groups.size() < replica.membership().members().size()) {
        dueWithin(settings.interval().dividedBy(RETRIES_PER_INTERVAL));
      }
      round = Optional.empty();
    }
    broadcastResult();
  }

  /// Sends the latest scrub result to all members, so that the next primary already has it.
  private void broadcastResult() {
    ScrubResult result = digests.scrubResult(primaryTerm, resultNumber);
    boolean isKnown = result.index() > 0 || !result.groups().isEmpty();
    if (isKnown && !sentResult.equals(Optional.of(result))) {
      sentResult = Optional.of(result);
      for (Member member : replica.membership().members()) {
        if (!member.id().equals(self)) {
          send(member.id(), result);
        }
      }
    }
  }

  private void send(ServerId to, PeerFrame.ScrubFrame frame) {
    if (to.equals(self)) {
      onFrame(self, frame);
    } else {
      peers.send(to, frame);
      peers.flush();
    }
  }

  /// One comparison of all tables.
  private final class Round {
    /// Groups the servers by their checksums. Two servers have the same group number if their
    /// checksums were equal in every slice so far. A server that fails to respond for a slice is
    /// removed.
    private final NavigableMap<ServerId, Integer> groups = new TreeMap<>();

    /// The responses to the last request.
    private final Map<ServerId, ScrubReply> replies = new HashMap<>();

    private final long firstIndex = replica.last().index();
    private final long startNanos;
    private boolean isUrgent = isWanted;

    /// How many different databases this round has found so far, not counting corrupt ones.
    private int distinctDatabases = 1;

    /// The current slice: the table's position in `Tables.REPLICATED`, and the first key.
    private int table;

    private long from = Long.MIN_VALUE;

    /// The number of requests sent for the current slice.
    private int attempts;

    /// The time at which the current wait ends. A round is always waiting either for the delay
    /// between two slices to pass, or for the responses to a request.
    private long untilNanos;

    Round(long nowNanos) {
      startNanos = nowNanos;
      untilNanos = nowNanos;
      for (Member member : replica.membership().members()) {
        ServerId id = member.id();
        if (id.equals(self) || (replica.isUp(id) && statusTable.runsOwnVersion(id))) {
          groups.put(id, 1);
        }
      }
    }

    /// Evaluates the responses and sends the next request. Returns false if the round has ended.
    boolean advance(long nowNanos) {
      boolean isLate = nowNanos - untilNanos >= 0;
      if (attempts == ATTEMPTS_MAX && isLate) {
        groups.keySet().retainAll(replies.keySet());
      }
      // Exclude servers that need a snapshot, because they cannot apply the log up to the requested
      // index.
      replica.membersNeedingSnapshot().forEach(groups::remove);
      groups.keySet().removeIf(server -> replica.lacksState(server) || isDown(server));
      if (!hasEnoughServers()) {
        return false;
      }
      if (attempts > 0 && replies.keySet().containsAll(groups.keySet())) {
        List<ScrubReply> responses = groups.keySet().stream().map(replies::get).toList();
        split();
        nextSlice(responses);
        if (table == Tables.REPLICATED.size()) {
          finish(nowNanos);
          return false;
        }
        attempts = 0;
        untilNanos = nowNanos + sleepNanos(responses);
      }
      if (nowNanos - untilNanos >= 0) {
        requestSlice(nowNanos);
      }
      return true;
    }

    private boolean isDown(ServerId server) {
      return !server.equals(self) && !replica.isUp(server) && !statusTable.isLinked(server);
    }

    private boolean hasEnoughServers() {
      Membership members = replica.membership();
      return groups.size() > 1
          && groups.containsKey(self)
          && groups.keySet().stream().filter(members::isVoter).count() >= members.quorum();
    }

    private void requestSlice(long nowNanos) {
      attempts++;
      number++;
      untilNanos = nowNanos + RESPONSE_TIMEOUT_NANOS;
      replies.clear();
      ScrubAsk ask =
          new ScrubAsk(
              primaryTerm,
              number,
              statusTable.version(),
              replica.last().index(),
              Tables.REPLICATED.get(table),
              Long.toString(from));
      groups.keySet().forEach(server -> send(server, ask));
    }

    /// Splits the groups whose servers returned different checksums.
    private void split() {
      List<String> kinds = new ArrayList<>();
      groups.replaceAll((server, group) -> {
        Optional<String> digest = replies.get(server).digest();
        if (group == ScrubGroup.CORRUPT || digest.isEmpty()) {
          return ScrubGroup.CORRUPT;
        }
        String kind = group + " " + digest.get();
        if (!kinds.contains(kind)) {
          kinds.add(kind);
        }
        return kinds.indexOf(kind) + 1;
      });
      if (kinds.size() > distinctDatabases) {
        distinctDatabases = kinds.size();
        log.warn(
            "scrub: the rows of table {} differ between servers; comparing the remaining rows before any repair",
            Tables.REPLICATED.get(table));
      }
    }

    /// Advances to the next slice. The servers' responses say at which key that slice starts. A
    /// corrupt server may report a wrong key, so the key is taken from a response with the most
    /// common checksum.
    private void nextSlice(List<ScrubReply> responses) {
      List<Optional<String>> all = responses.stream().map(ScrubReply::digest).toList();
      Optional<Long> next =
          responses.stream()
              .filter(response -> response.digest().isPresent())
              .max(
                  Comparator.comparingInt(
                      response -> Collections.frequency(all, response.digest())))
              .flatMap(ScrubReply::next)
              .map(Long::parseLong)
              .filter(key -> key > from);
      from = next.orElse(Long.MIN_VALUE);
      table += next.isPresent() ? 0 : 1;
    }

    private long sleepNanos(List<ScrubReply> responses) {
      long tookUs = responses.stream().mapToLong(ScrubReply::tookUs).max().orElse(0);
      int factor =
          isUrgent || distinctDatabases > 1
              ? Math.min(1, settings.sleepFactor())
              : settings.sleepFactor();
      return factor * Math.min(RESPONSE_TIMEOUT_NANOS, TimeUnit.MICROSECONDS.toNanos(tookUs));
    }

    private void finish(long nowNanos) {
      List<ScrubGroup> result = new ArrayList<>();
      groups.forEach((server, group) ->
          result.add(new ScrubGroup(server, group, replies.get(server).unverified())));
      resultNumber = number;
      onResult(new ScrubResult(primaryTerm, firstIndex, result, number));
      for (ServerId server : digests.outvoted()) {
        log.warn("scrub: the database of server {} differs from the majority", server);
      }
      if (Set.copyOf(groups.values()).equals(Set.of(1))) {
        counts = new Counts(counts.equal() + 1, counts.differing());
        log.info(
            "scrub: all rows are equal on servers {}, compared in {}",
            groups.keySet(),
            Durations.format(nowNanos - startNanos));
      } else {
        counts = new Counts(counts.equal(), counts.differing() + 1);
      }
    }
  }

  // ---- every member

  /// Hashes one slice at a time on a worker thread. The worker owns the database connection while
  /// `isBusy` is set, and the replica thread owns it at other times.
  private final class Reader implements Workers.Work {
    private final Database database;
    private final AtomicReference<SliceRequest> pending = new AtomicReference<>();

    /// Lets the replica thread ask the worker to mark the local database as confirmed. Holds the
    /// request number to pass to `DatabaseTrust.confirm`, or null if there is nothing to confirm.
    private final AtomicReference<Long> confirmed = new AtomicReference<>();

    private Optional<TableDigests> connection = Optional.empty();
    private Optional<Workers.Worker> worker = Optional.empty();
    private boolean isBusy;

    Reader(Database database) {
      this.database = database;
    }

    /// Begins a read transaction for the requested slice on the replica thread, and hands the
    /// transaction to the worker. Does nothing if the database's applied index differs from the log
    /// index in the request; the primary will retry.
    void begin(SliceRequest sliceRequest) {
      if (isBusy) {
        return;
      }
      database.commit().run();
      try {
        if (connection.isEmpty()) {
          connection = Optional.of(database.open().get());
          worker = Optional.of(WorkerThread.start("scrub", this));
        }
        isBusy = connection.get().begin() == sliceRequest.ask().index();
      } catch (DiskFailedException | DiskFullException e) {
        onFailure(sliceRequest.ask(), e).ifPresent(reply -> send(sliceRequest.from(), reply));
      }
      if (isBusy) {
        pending.set(sliceRequest);
        worker.orElseThrow().wake();
      } else {
        endTransaction();
      }
    }

    /// Asks the worker to mark the local database as confirmed. Doing so may delete large files, so
    /// it must not run on the replica thread.
    void confirm(long request) {
      confirmed.set(request);
      worker.ifPresent(Workers.Worker::wake);
    }

    @Override
    public long step() {
      Optional.ofNullable(confirmed.getAndSet(null)).ifPresent(database.trust()::confirm);
      SliceRequest sliceRequest = pending.getAndSet(null);
      if (sliceRequest == null) {
        return IDLE;
      }
      Optional<ScrubReply> reply = read(sliceRequest.ask());
      endTransaction();
      database
          .replicaThread()
          .execute(() -> {
            isBusy = false;
            reply.ifPresent(response -> send(sliceRequest.from(), response));
          });
      return 0;
    }

    private Optional<ScrubReply> read(ScrubAsk ask) {
      long startNanos = System.nanoTime();
      try {
        TableDigests.Slice slice =
            connection.orElseThrow().read(ask.table(), Long.parseLong(ask.from()));
        return Optional.of(
            new ScrubReply(
                ask.term(),
                ask.number(),
                Optional.of(slice.digest()),
                slice.next().stream().mapToObj(Long::toString).findFirst(),
                TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - startNanos),
                database.trust().isUnconfirmed()));
      } catch (DiskFailedException | DiskFullException e) {
        return onFailure(ask, e);
      }
    }

    /// Handles a failed read. If the failure proves corruption, marks the database as corrupt and
    /// returns a reply that says so. Otherwise returns empty, because the failure says nothing
    /// about the rows.
    private Optional<ScrubReply> onFailure(ScrubAsk ask, RuntimeException cause) {
      log.warn("scrub: cannot read table {}: {}", ask.table(), cause.getMessage());
      if (cause instanceof DiskFailedException failed && failed.corruptFile().isPresent()) {
        database.trust().markCorrupt("table %s cannot be read".formatted(ask.table()));
        return Optional.of(corruptReply(ask));
      }
      return Optional.empty();
    }

    private void endTransaction() {
      try {
        connection.ifPresent(TableDigests::end);
      } catch (DiskFailedException | DiskFullException e) {
        log.warn("scrub: cannot end a read transaction: {}", e.getMessage());
      }
    }

    @Override
    public void close() {
      connection.ifPresent(TableDigests::close);
    }
  }
}
