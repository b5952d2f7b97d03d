package holdfast.replication;

import holdfast.replication.log.ReplicatedLog;
import holdfast.replication.log.ServerId;
import holdfast.util.Check;

/// The replication progress of one other member, as the primary sees it, after etcd's
/// `tracker.Progress`.
///
/// - PROBE: the match index is not known yet; one REPLICATE at a time looks for it.
/// - REPLICATE: the match index is known; batches are sent without waiting for acknowledgements,
///   within a window.
/// - SNAPSHOT: the log no longer has the entries that the member needs, or the member is of a lower
///   timeline, whose log this one cannot extend. Nothing is sent until it has a snapshot.
///
/// Invariant: `match < next <= last index + 1`.
final class Progress {
  enum State {
    PROBE,
    REPLICATE,
    SNAPSHOT
  }

  private static final long NOTHING = -1;

  private State state = State.PROBE;

  /// The match index: the highest index up to which the member's log is known to equal this
  /// primary's and to be on the member's disk. It never falls within a term.
  private long match;

  /// The next index to send. In REPLICATE state it runs ahead of `match` by the entries in flight.
  private long next;

  /// PROBE: a REPLICATE was sent and has no answer yet.
  private boolean paused;

  /// REPLICATE: batches sent and not yet acknowledged, by their last index.
  private final SendWindow inFlight;

  /// The highest commit index sent to the member that it can use, which means up to its match
  /// index.
  private long sentCommit;

  /// The highest heartbeat round acknowledged in this term, and the tick when it was sent.
  private long ackedRound;

  private long ackedTick = NOTHING;

  /// Whether the last evidence says that the member's process died.
  private boolean dead;

  /// The member has been in sync at each heartbeat since this tick.
  private long inSyncTick = NOTHING;

  /// The first round sent after a REPLICATE that has no answer yet. Links keep the order: once this
  /// round is acknowledged, entries up to `markIndex` must have been, or they were lost.
  private long markRound = NOTHING;

  private long markIndex;

  /// SNAPSHOT: the last index that the member reported first in this state.
  private long reportedIndex = NOTHING;

  /// SNAPSHOT: the member is of a lower timeline.
  private boolean strayed;

  /// The applied index that the member reported last.
  private long appliedIndex;

  /// The member reported last that it has lost its database.
  private boolean lacksState;

  /// The member reported last that it cannot apply the entry after `appliedIndex`.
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

  /// Returns whether a round sent at `tick` or later was acknowledged.
  boolean ackedRoundOf(long tick) {
    return ackedTick != NOTHING && ackedTick >= tick;
  }

  /// Returns whether such a round was acknowledged and the member is not known to have died since.
  boolean answersSince(long tick) {
    return !dead && ackedRoundOf(tick);
  }

  boolean isDead() {
    return dead;
  }

  /// Records at a heartbeat whether the member is in sync (`ProgressTracker.isInSync`).
  void recordInSync(long tick, boolean isInSync) {
    if (!isInSync) {
      inSyncTick = NOTHING;
    } else if (inSyncTick == NOTHING) {
      inSyncTick = tick;
    }
  }

  /// Returns whether the member has been in sync at each heartbeat since `tick`.
  boolean inSyncSince(long tick) {
    return inSyncTick != NOTHING && inSyncTick <= tick;
  }

  /// The number of entries that may be sent now.
  int entriesRoom(ReplicaSettings settings) {
    return switch (state) {
      case PROBE -> paused ? 0 : settings.batchEntriesMax();
      case REPLICATE ->
          inFlight.room() == 0
              ? 0
              : (int)
                  Math.min(
                      settings.batchEntriesMax(), settings.windowEntriesMax() - (next - 1 - match));
      case SNAPSHOT -> 0;
    };
  }

  /// The number of bytes of commands that may be sent now. A single larger command may still be
  /// sent alone.
  long bytesRoom(ReplicaSettings settings) {
    return Math.min(settings.batchBytesMax(), inFlight.room());
  }

  /// See `Replica.fullLine`.
  double fullLine() {
    return inFlight.fullRate();
  }

  /// Returns whether even an empty REPLICATE is useful, because the match index is still to be
  /// found.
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
      case SNAPSHOT -> Check.that(false, "REPLICATE to a member that needs a snapshot");
    }
  }

  /// The commit index to send: what the member can use and was not told yet; 0 if there is none.
  long unsentCommit(long commitIndex) {
    long useful = Math.min(commitIndex, match);
    return state == State.REPLICATE && useful > sentCommit ? useful : 0;
  }

  void commitSent(long commitIndex) {
    sentCommit = Math.max(sentCommit, commitIndex);
  }

  /// The member's log equals the primary's up to `index`. Late and repeated acknowledgements change
  /// nothing, since the match index never falls within a term.
  void onAck(long index, long tick) {
    if (index < match) {
      return;
    }
    match = index;
    inFlight.onAcknowledged(match, tick);
    if (state == State.REPLICATE) {
      next = Math.max(next, match + 1);
    } else {
      become(State.REPLICATE, match + 1);
    }
  }

  /// The member's log does not match at `prevIndex`: probes again from `retryNext`.
  void onConflict(long prevIndex, long retryNext) {
    boolean stale =
        switch (state) {
          // This answers an older REPLICATE: a match found in this term stays one.
          case REPLICATE -> prevIndex <= match || prevIndex >= next;
          case PROBE -> prevIndex <= match || prevIndex != next - 1;
          case SNAPSHOT -> true;
        };
    if (!stale) {
      become(State.PROBE, Math.max(match + 1, Math.min(retryNext, prevIndex)));
    }
  }

  void onHeartbeatSent(long round) {
    if (markRound == NOTHING && (paused || !inFlight.isEmpty())) {
      markRound = round;
      markIndex = next - 1;
    }
  }

  /// Handles the acknowledgement of a heartbeat round. Links keep the order, so a REPLICATE that
  /// was sent before this round and is still unacknowledged was lost, or its answer was.
  ///
  /// @param sentTick when the round was sent
  /// @param lastIndex the last index on the member's disk
  /// @param log the primary's log
  void onHeartbeatAck(long round, long sentTick, long lastIndex, ReplicatedLog log) {
    ackedRound = Math.max(ackedRound, round);
    ackedTick = Math.max(ackedTick, sentTick);
    boolean markPassed = markRound != NOTHING && round >= markRound;
    if (markPassed) {
      markRound = NOTHING;
    }
    switch (state) {
      case PROBE -> paused &= !markPassed;
      case REPLICATE -> {
        if (markPassed && match < markIndex) {
          become(State.PROBE, Math.max(match + 1, Math.min(lastIndex + 1, next)));
        }
      }
      case SNAPSHOT -> {
        if (strayed) {
          // An answer in this term shows that the member has moved to this timeline. It never goes
          // back.
          onSnapshotEnded(lastIndex, log.last().index());
        } else if (reportedIndex == NOTHING) {
          reportedIndex = lastIndex;
        } else if (lastIndex != reportedIndex && lastIndex >= log.compacted().index()) {
          onSnapshotEnded(lastIndex, log.last().index());
        }
      }
    }
  }

  /// A new link: whatever was in flight may be lost. A member that needed a snapshot may have one
  /// by now, so the probe starts at the end of the log.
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

  /// A member that needed a snapshot now holds everything up to `index`.
  void onSnapshotEnded(long index, long primaryLastIndex) {
    if (state == State.SNAPSHOT) {
      become(State.PROBE, Math.max(match, Math.min(index, primaryLastIndex)) + 1);
    }
  }

  /// The member's process died: sends nothing until there is a new link or a heartbeat is
  /// acknowledged.
  void onLinkDown() {
    dead = true;
    if (state != State.SNAPSHOT) {
      become(State.PROBE, state == State.PROBE ? next : match + 1);
      paused = true;
    }
  }

  void needsSnapshot() {
    become(State.SNAPSHOT, next);
  }

  /// Puts a member of a lower timeline into SNAPSHOT state.
  void onLowerTimeline() {
    if (!strayed) {
      become(State.SNAPSHOT, next);
      strayed = true;
    }
  }

  boolean strayed() {
    return strayed;
  }

  long appliedIndex() {
    return appliedIndex;
  }

  boolean lacksState() {
    return lacksState;
  }

  /// Returns whether the member cannot apply an entry up to `index`.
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
    markRound = NOTHING;
    reportedIndex = NOTHING;
    strayed = false;
  }

  void checkInvariants(ServerId peer, long lastIndex) {
    Check.that(
        match < next && next <= lastIndex + 1 && inFlight.bytesInFlight() >= 0,
        "member %s: match %d, next %d, last index %d, %s",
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
