package holdfast.replication;

import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import java.util.Optional;
import java.util.TreeMap;

/// Separates timelines (DESIGN, rule 30): a message from another timeline never changes this
/// server's term, vote, log or commit index. Also tracks the last contact with each peer, and the
/// highest timeline seen.
///
/// Time is counted in ticks. If this server's process is paused, the whole pause counts as one
/// tick. Peers would otherwise seem silent, although this server just could not receive their
/// messages.
final class TimelineFilter {
  /// How a message is handled.
  enum Decision {
    /// The core handles the message.
    ACCEPTED,
    /// The message is dropped.
    IGNORED,
    /// The sender is a live primary of a higher timeline. This server asks to join that timeline.
    SUPERSEDED
  }

  /// A primary of a higher timeline, and the tick of its last message.
  private record HigherPrimary(ServerId primary, Timeline timeline, long contactTick) {}

  private final ReplicaSettings settings;
  private final ElectionTimeout timeout;
  private final TreeMap<ServerId, Long> contactTicks = new TreeMap<>();
  private Optional<HigherPrimary> higherPrimary = Optional.empty();
  private int highestNumber;
  private long now;

  TimelineFilter(ReplicaSettings settings, ElectionTimeout timeout) {
    this.settings = settings;
    this.timeout = timeout;
  }

  void onTick(int listened) {
    now += listened;
    higherPrimary = higherPrimary.filter(s -> now - s.contactTick() <= timeout.max());
  }

  /// Records a message from `peer`, or a new link to it.
  void onContact(ServerId peer) {
    if (settings.survivorTicks() > 0) {
      contactTicks.put(peer, now);
    }
  }

  /// Returns whether there has been no contact with `peer` for `ElectionTimeout.survivorTicks`.
  /// Time before this server started does not count.
  boolean isSilent(ServerId peer) {
    return now - contactTicks.getOrDefault(peer, 0L) >= timeout.survivorTicks();
  }

  /// Returns the highest timeline number seen in any message.
  int highestNumber() {
    return highestNumber;
  }

  /// Returns the live primary of a higher timeline, if this server is waiting to join that
  /// timeline. While it is waiting, this server starts no election in its own timeline.
  Optional<ServerId> higherPrimary() {
    return higherPrimary.map(HigherPrimary::primary);
  }

  /// Records that this server has created a timeline, which is higher than any that it has seen.
  void onTimelineCreated() {
    higherPrimary = Optional.empty();
  }

  /// Decides how to handle a message, based on the timeline of its term.
  ///
  /// @param own this server's timeline
  /// @param empty whether this server's log has never had an entry, so that it belongs to no
  ///   timeline yet
  Decision decide(ServerId from, PeerMessage message, Timeline own, boolean empty) {
    onContact(from);
    Timeline theirs = Timeline.of(message.term());
    highestNumber = Math.max(highestNumber, theirs.number());
    if (theirs.equals(own) || empty) {
      return higherPrimary.isPresent() && isElection(message)
          ? Decision.IGNORED
          : Decision.ACCEPTED;
    }
    if (theirs.compareTo(own) < 0
        || !isFromPrimary(message)
        || higherPrimary.map(s -> s.timeline().compareTo(theirs) > 0).orElse(false)) {
      return Decision.IGNORED;
    }
    higherPrimary = Optional.of(new HigherPrimary(from, theirs, now));
    return Decision.SUPERSEDED;
  }

  private static boolean isElection(PeerMessage message) {
    return switch (message) {
      case PeerMessage.RequestVote m -> true;
      case PeerMessage.VoteResponse m -> true;
      case PeerMessage.TakeOver m -> true;
      case PeerMessage.Replicate m -> false;
      case PeerMessage.Commit m -> false;
      case PeerMessage.ReplicateAck m -> false;
      case PeerMessage.ReplicateConflict m -> false;
      case PeerMessage.Heartbeat m -> false;
      case PeerMessage.HeartbeatAck m -> false;
      case PeerMessage.TakeMeIn m -> false;
    };
  }

  /// Returns whether only a primary sends this type of message.
  private static boolean isFromPrimary(PeerMessage message) {
    return switch (message) {
      case PeerMessage.Replicate m -> true;
      case PeerMessage.Commit m -> true;
      case PeerMessage.Heartbeat m -> true;
      case PeerMessage.TakeOver m -> true;
      case PeerMessage.RequestVote m -> false;
      case PeerMessage.VoteResponse m -> false;
      case PeerMessage.ReplicateAck m -> false;
      case PeerMessage.ReplicateConflict m -> false;
      case PeerMessage.HeartbeatAck m -> false;
      case PeerMessage.TakeMeIn m -> false;
    };
  }
}
