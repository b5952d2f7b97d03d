package holdfast.node.members;

import holdfast.chat.ChatState;
import holdfast.chat.Command;
import holdfast.chat.model.Digest;
import holdfast.chat.model.Preferences;
import holdfast.chat.model.RequestKey;
import holdfast.node.status.Condition;
import holdfast.replication.Replica;
import holdfast.replication.log.LogPosition;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import holdfast.wire.peer.PeerIdentity;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// Finds the members that have committed entries which the primary lacks, as after a majority was
/// rolled back. Such a member exits, so the primary stores its key in a replicated preference, and
/// the error outlasts restarts and elections. It ends when that data directory is no longer a
/// member, or follows the primary again. Owned by the replica thread.
public final class LostWrites {
  private static final String PREFERENCE = "lost-writes";
  private static final long PROPOSAL_INTERVAL_NANOS = 1_000_000_000L;

  private final Replica replica;
  private final Consumer<Command> propose;
  private final Map<ServerId, PeerIdentity> handshakes = new HashMap<>();
  private Optional<Long> proposedNanos = Optional.empty();

  public LostWrites(Replica replica, Consumer<Command> propose) {
    this.replica = replica;
    this.propose = propose;
  }

  public void onHandshake(ServerId peer, PeerIdentity identity) {
    handshakes.put(peer, identity);
  }

  /// Returns an error for each such member, and updates the preference. Call it on the primary.
  public List<Condition> update(ChatState chat, long nowNanos) {
    Optional<String> stored = chat.preference(0, PREFERENCE);
    List<String> known = Preferences.words(stored);
    List<Member> holders =
        replica.membership().members().stream()
            .filter(member -> member.key().filter(known::contains).isPresent() || conflicts(member))
            .filter(member -> !follows(member.id()))
            .toList();
    List<String> keys = holders.stream().flatMap(member -> member.key().stream()).toList();
    boolean isDue = proposedNanos.map(at -> nowNanos - at >= PROPOSAL_INTERVAL_NANOS).orElse(true);
    if (!keys.equals(known) && isDue && replica.committedInOwnTerm()) {
      proposedNanos = Optional.of(nowNanos);
      String text = String.join(" ", keys);
      String id = "%s-%s-%s".formatted(PREFERENCE, replica.term(), replica.last().index());
      propose.accept(
          new Command.SetPreference(
              0,
              new RequestKey(0, Optional.empty(), id, Digest.of(Digest.bytesOf(text))),
              PREFERENCE,
              Optional.of(text).filter(_ -> !keys.isEmpty())));
    }
    return holders.stream().<Condition>map(one -> new Condition.WritesLost(one.id())).toList();
  }

  private boolean follows(ServerId member) {
    return member.equals(replica.self())
        || replica.termAt(replica.matchIndex(member)).equals(Optional.of(replica.term()));
  }

  private boolean conflicts(Member member) {
    return Optional.ofNullable(handshakes.get(member.id()))
        .filter(identity -> member.key().equals(Optional.of(identity.memberKey())))
        .flatMap(identity -> identity.content().committed())
        .filter(peer -> isLost(peer.position(), replica.commitIndex(), replica::termAt))
        .isPresent();
  }

  /// Returns whether a log can never contain the entry that another server has `committed`. Only
  /// committed entries are compared, so the result is also right on a deposed primary. Entries of
  /// another timeline are rescued instead (DESIGN, rule 32).
  ///
  /// @param termAt returns the term of an entry of the log, or empty if it is compacted
  static boolean isLost(
      LogPosition committed, long commitIndex, LongFunction<Optional<Long>> termAt) {
    long term = termAt.apply(commitIndex).orElse(0L);
    return committed.term() < term
        && Timeline.of(committed.term()).equals(Timeline.of(term))
        && (committed.index() > commitIndex
            || termAt.apply(committed.index()).filter(own -> own != committed.term()).isPresent());
  }
}
