package holdfast.node.status;

import holdfast.api.OkPayload;
import holdfast.replication.log.ServerId;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// The most recent changes of primary that this server has observed, for ELECTIONS. Kept in memory
/// only. Written by the replica thread; readable from any thread.
public final class ElectionHistory {
  /// Number of terms kept.
  public static final int TERMS_MAX = 100;

  /// Maximum length of a stored reason. The whole history must fit into one frame.
  private static final int REASON_CHARACTERS_MAX = 512;

  private final InstantSource wallClock;
  private final Deque<OkPayload.Election> terms = new ArrayDeque<>();
  private volatile List<OkPayload.Election> published = List.of();

  public ElectionHistory(InstantSource wallClock) {
    this.wallClock = wallClock;
  }

  /// Records the primary of `term`.
  ///
  /// @param votes the voters that elected the primary; empty unless this server is that primary
  /// @param gapNanos how long the cluster was without a primary before this election, or empty if
  ///   this server knew no earlier primary
  public void onElected(
      long term, ServerId primary, Collection<ServerId> votes, Optional<Long> gapNanos) {
    if (terms.size() == TERMS_MAX) {
      terms.removeFirst();
    }
    terms.addLast(
        new OkPayload.Election(
            term,
            primary.toString(),
            wallClock.millis(),
            votes.stream().map(ServerId::toString).toList(),
            gapNanos.map(TimeUnit.NANOSECONDS::toMillis),
            Optional.empty()));
    published = List.copyOf(terms);
  }

  /// Records the loss of the most recent primary.
  ///
  /// @param silentNanos the time since the last contact with it
  public void onLost(long silentNanos, String why) {
    if (terms.isEmpty()) {
      return;
    }
    long ended = wallClock.millis() - TimeUnit.NANOSECONDS.toMillis(silentNanos);
    String reason =
        why.length() > REASON_CHARACTERS_MAX ? why.substring(0, REASON_CHARACTERS_MAX) + "…" : why;
    terms.addLast(terms.removeLast().withEnd(new OkPayload.PrimaryLoss(ended, reason)));
    published = List.copyOf(terms);
  }

  /// Returns the payload of ELECTIONS.
  public OkPayload.Elections payload() {
    return new OkPayload.Elections(wallClock.millis(), published);
  }
}
