package holdfast.replication;

import holdfast.replication.log.ReplicatedLog;
import holdfast.replication.log.ServerId;
import holdfast.util.Check;

/// The replication progress of one other member, as the primary sees it. Modeled on etcd's
/// `tracker.Progress`.
///
/// - PROBE: the match index is not known yet. One REPLICATE at a time is sent to find it.
/// - REPLICATE: the match index is known. Batches are pipelined, limited by the send window.
/// - SNAPSHOT: the log no longer has the entries that the member needs, or the member is on a lower
///   timeline. No entries are sent until it has installed a snapshot.
///
/// Invariant: `match < next <= last index + 1`.
final class Progress {
  enum State {
    PROBE,
    REPLICATE,
    SNAPSHOT
  }

  private static final long NONE = -1;

  private State state = State.PROBE;

  /// The match index. Up to this index, the member's log is known to match this primary's log and
  /// to be on the member's disk. It never decreases within a term.
  private long match;

  /// The next index to send. In REPLICATE state it runs ahead of `match` by the entries in flight.
  private long next;

  /// In PROBE state, whether a REPLICATE is awaiting its response.
  private boolean paused;

  /// In REPLICATE state, the unacknowledged batches, identified by their last index.
  private final SendWindow inFlight;

  /// The highest commit index announced to the member so far, capped at the last entry that the
  /// member is known to have. The cap is needed because a member cannot commit entries that it
  /// lacks. Entries that are sent in the same message as the announcement count as entries that the
  /// member has.
  private long sentCommit;

  /// The highest heartbeat round acknowledged in this term, and the tick when it was sent.
  private long ackedRound;

  private long ackedTick = NONE;

  /// The tick at which `match` last increased.
  private long advancedTick = NONE;

  /// Whether the member's process is known to have died.
  private boolean dead;

  /// The tick since which the member has been in sync without interruption, as checked at each
  /// heartbeat.
  private long inSyncTick = NONE;

  /// The first heartbeat round that was sent after a still unacknowledged REPLICATE. `markIndex` is
  /// the last log index sent before that round. The two fields detect lost messages: links preserve
  /// order, so if the round is acknowledged before the entries up to `markIndex`, those entries or
  /// their acknowledgement were lost.
  private long markRound = NONE;

  private long markIndex;

  /// The last index of the member's log, as reported in its first heartbeat acknowledgement after
  /// it entered SNAPSHOT state. If a later acknowledgement reports a different index, the member
  /// has probably installed a snapshot.
  private long reportedIndex = NONE;

  /// In SNAPSHOT state, whether the member is on a lower timeline.
  private boolean isOnLowerTimeline;

  /// The applied index in the member's latest report.
  private long appliedIndex;

  /// Whether the member's latest report says that it has lost its database.
  private boolean lacksState;

  /// Whether the member's latest report says that it cannot apply the entry after `appliedIndex`.
  private boolean applyStopped;

  /// @param next the first index to send
  Progress(long next, ReplicaSettings settings) {
    this.next = next;
    this.inFlight = new SendWindow(settings.windowBytesMax(), settings.heartbeatTicks());
  }

  State state() {
    return state;
  }

  long match() {
    return match;
  }

  long next() {
    return next;
  }

  long ackedRound() {
    return ackedRound;
  }

  /// Returns whether the member has acknowledged a heartbeat round that was sent at `tick` or
  /// later.
  boolean ackedRoundOf(long tick) {
    return ackedTick != NONE && ackedTick >= tick;
  }

  /// Returns whether an acknowledgement of new entries arrived at `tick` or later.
  boolean advancedSince(long tick) {
    return advancedTick != NONE && advancedTick >= tick;
  }

  /// Returns whether the member has acknowledged a heartbeat round that was sent at `tick` or
  /// later, and is not known to be dead.
  boolean respondedSince(long tick) {
    return !dead && ackedRoundOf(tick);
  }

  boolean isDead() {
    return dead;
  }

  /// Records at a heartbeat whether the member is in sync (`ProgressTracker.isInSync`).
  void recordInSync(long tick, boolean isInSync) {
    if (!isInSync) {
      inSyncTick = NONE;
    } else if (inSyncTick == NONE) {
      inSyncTick = tick;
    }
  }

  /// Returns whether the member has been in sync at each heartbeat since `tick`.
  boolean inSyncSince(long tick) {
    return inSyncTick != NONE && inSyncTick <= tick;
  }

  /// Returns the number of entries that may be sent now.
  int entriesAllowed(ReplicaSettings settings) {
    return switch (state) {
      case PROBE -> paused ? 0 : settings.batchEntriesMax();
      case REPLICATE ->
          inFlight.available() == 0
              ? 0
              : (int)
                  Math.min(
                      settings.batchEntriesMax(), settings.windowEntriesMax() - (next - 1 - match));
      case SNAPSHOT -> 0;
    };
  }

  /// Returns the number of command bytes that may be sent now. A larger command may still be sent
  /// on its own.
  long bytesAllowed(ReplicaSettings settings) {
    return Math.min(settings.batchBytesMax(), inFlight.available());
  }

  /// See `Replica.saturatedBandwidth`.
  double saturatedBandwidth() {
    return inFlight.saturatedBandwidth();
  }

  /// Returns whether a REPLICATE must be sent even without entries, to find the match index.
  boolean mustProbe() {
    return state == State.PROBE && !paused && match < next - 1;
  }

  /// Records a REPLICATE that was sent with `entries` entries after `prevIndex`.
  void sent(long prevIndex, int entries, long bytes, long commitIndex, long tick) {
    commitSent(Math.min(commitIndex, prevIndex + entries));
    switch (state) {
      case PROBE -> paused = true;
      case REPLICATE -> {
        if (entries > 0) {
          next += entries;
          inFlight.onSent(next - 1, bytes, tick);
        }
      }
      case SNAPSHOT ->
          Check.that(false, "a REPLICATE was wrongly sent to a member that needs a snapshot");
    }
  }

  /// Returns the commit index to announce to the member, capped at its match index, or 0 if there
  /// is nothing new to announce.
  long unsentCommit(long commitIndex) {
    long useful = Math.min(commitIndex, match);
    return state == State.REPLICATE && useful > sentCommit ? useful : 0;
  }

  void commitSent(long commitIndex) {
    sentCommit = Math.max(sentCommit, commitIndex);
  }

  /// Records that the member's log matches the primary's up to `index`. Late acknowledgements are
  /// ignored, since the match index never decreases within a term.
  void onAck(long index, long tick) {
    if (index < match) {
      return;
    }
    if (index > match) {
      advancedTick = tick;
    }
    match = index;
    inFlight.onAcknowledged(match, tick);
    if (state == State.REPLICATE) {
      next = Math.max(next, match + 1);
    } else {
      become(State.REPLICATE, match + 1);
    }
  }

  /// Handles the member's report that its log does not match the primary's at `prevIndex`. Probes
  /// again from `retryNext`, unless the report is outdated.
  void onConflict(long prevIndex, long retryNext) {
    boolean stale =
        switch (state) {
          // Ignore conflicts reported for older REPLICATEs. In particular, the logs are known to
          // match up to `match` for the rest of this term.
          case REPLICATE -> prevIndex <= match || prevIndex >= next;
          case PROBE -> prevIndex <= match || prevIndex != next - 1;
          case SNAPSHOT -> true;
        };
    if (!stale) {
      become(State.PROBE, Math.max(match + 1, Math.min(retryNext, prevIndex)));
    }
  }

  void onHeartbeatSent(long round) {
    if (markRound == NONE && (paused || !inFlight.isEmpty())) {
      markRound = round;
      markIndex = next - 1;
    }
  }

  /// Handles the acknowledgement of a heartbeat round. Links preserve order, so if a REPLICATE sent
  /// before this round is still unacknowledged, either it or its response was lost.
  ///
  /// @param sentTick when the round was sent
  /// @param lastIndex the last index on the member's disk
  /// @param log the primary's log
  void onHeartbeatAck(long round, long sentTick, long lastIndex, ReplicatedLog log) {
    ackedRound = Math.max(ackedRound, round);
    ackedTick = Math.max(ackedTick, sentTick);
    boolean markPassed = markRound != NONE && round >= markRound;
    if (markPassed) {
      markRound = NONE;
    }
    switch (state) {
      case PROBE -> paused &= !markPassed;
      case REPLICATE -> {
        if (markPassed && match < markIndex) {
          become(State.PROBE, Math.max(match + 1, Math.min(lastIndex + 1, next)));
        }
      }
      case SNAPSHOT -> {
        if (isOnLowerTimeline) {
          // The member has responded in the current term, so it has joined this timeline. A server
          // never returns to a lower timeline.
          onSnapshotEnded(lastIndex, log.last().index());
        } else if (reportedIndex == NONE) {
          reportedIndex = lastIndex;
        } else if (lastIndex != reportedIndex && lastIndex >= log.compactedPosition().index()) {
          onSnapshotEnded(lastIndex, log.last().index());
        }
      }
    }
  }

  /// Restarts probing when a new link to the member is up, because messages on the old link may
  /// have been lost. A member that needed a snapshot may have installed one by now, so its probe
  /// starts at the end of the log.
  void onLinkUp(long primaryLastIndex) {
    dead = false;
    become(
        State.PROBE,
        switch (state) {
          case PROBE -> next;
          case REPLICATE -> match + 1;
          case SNAPSHOT -> primaryLastIndex + 1;
        });
  }

  /// Records that a member that needed a snapshot now has everything up to `index`.
  void onSnapshotEnded(long index, long primaryLastIndex) {
    if (state == State.SNAPSHOT) {
      become(State.PROBE, Math.max(match, Math.min(index, primaryLastIndex)) + 1);
    }
  }

  /// Records that the member's process has died. Pauses replication until there is a new link or a
  /// heartbeat is acknowledged.
  void onLinkDown() {
    dead = true;
    if (state != State.SNAPSHOT) {
      become(State.PROBE, state == State.PROBE ? next : match + 1);
      paused = true;
    }
  }

  void becomeSnapshot() {
    become(State.SNAPSHOT, next);
  }

  /// Puts a member that is on a lower timeline into SNAPSHOT state.
  void onLowerTimeline() {
    if (!isOnLowerTimeline) {
      become(State.SNAPSHOT, next);
      isOnLowerTimeline = true;
    }
  }

  boolean isOnLowerTimeline() {
    return isOnLowerTimeline;
  }

  long appliedIndex() {
    return appliedIndex;
  }

  boolean lacksState() {
    return lacksState;
  }

  /// Returns whether the member has stopped applying its log before reaching `index`, because there
  /// is an entry that it cannot apply.
  boolean isStoppedBefore(long index) {
    return applyStopped && appliedIndex < index;
  }

  void onApplied(PeerMessage.HeartbeatAck ack) {
    lacksState = ack.lacksState();
    applyStopped = ack.applyStopped();
    appliedIndex = Math.max(appliedIndex, ack.appliedIndex());
  }

  private void become(State newState, long newNext) {
    state = newState;
    next = newNext;
    paused = false;
    inFlight.clear();
    markRound = NONE;
    reportedIndex = NONE;
    isOnLowerTimeline = false;
  }

  void checkInvariants(ServerId peer, long lastIndex) {
    Check.that(
        match < next && next <= lastIndex + 1 && inFlight.bytesInFlight() >= 0,
        "inconsistent progress of member %s: match %d, next %d, last index %d, %s",
        peer,
        match,
        next,
        lastIndex,
        inFlight);
  }

  @Override
  public String toString() {
    return state + (paused ? " paused" : "") + " match=" + match + " next=" + next;
  }
}
