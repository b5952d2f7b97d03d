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

/// The last changes of the primary that this server has seen, for ELECTIONS. The replica thread
/// writes, any thread reads. Kept in memory: a restart forgets them.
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

  /// This server knows the primary of `term`.
  ///
  /// @param votes the voters that elected it; empty if only the primary itself knows
  /// @param gapNanos how long there was none before; empty if this server never knew one
  public void onFound(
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

  /// The primary that was found last is lost.
  ///
  /// @param silentNanos how long ago it gave its last sign of life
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

  /// The payload of ELECTIONS.
  public OkPayload.Elections payload() {
    return new OkPayload.Elections(wallClock.millis(), published);
  }
}
