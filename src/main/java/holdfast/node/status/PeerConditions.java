package holdfast.node.status;

import holdfast.api.ServerStatus;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.transport.PeerLinks;
import holdfast.wire.peer.PeerFrame;
import holdfast.wire.peer.Peers;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/// What this server knows of the others' troubles: why there is no link to them, and what they warn
/// of. Each server tells all others its warnings, so that an operator may ask any of them. A server
/// whose disk is full can still do that, though it acknowledges nothing. Owned by the replica
/// thread.
public final class PeerConditions {
  /// Interval between two messages with the same warnings.
  static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// Warnings that are not repeated for this long are forgotten: their server is down, or cut off.
  static final long WARNING_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  private final ServerId self;
  private final Map<ServerId, PeerLinks.NoLink> noLinks = new TreeMap<>();

  /// Why servers were refused that have had no link since.
  private final Map<ServerId, String> refusals = new TreeMap<>();

  /// From where the servers come that have a link to this one.
  private final Map<ServerId, String> inbound = new TreeMap<>();

  /// Servers that have sent something since the link to them was lost. A machine without power ends
  /// no link: only this tells that a server runs.
  private final Set<ServerId> heard = new HashSet<>();

  private final Map<ServerId, Told> told = new TreeMap<>();

  private List<String> sent = List.of();
  private long sentNanos;

  private record Told(List<String> warnings, long nanos) {}

  public PeerConditions(ServerId self) {
    this.self = self;
  }

  public void onNoLink(ServerId peer, PeerLinks.NoLink why) {
    noLinks.put(peer, why);
  }

  /// This server refuses `peer`, which ends after a while.
  public void onRefusal(ServerId peer, String sentence) {
    refusals.put(peer, sentence);
  }

  /// A link that `peer` dialled has begun, or has ended.
  public void onInbound(ServerId peer, Optional<String> from) {
    from.ifPresentOrElse(host -> inbound.put(peer, host), () -> inbound.remove(peer));
    from.ifPresent(_ -> heard.add(peer));
  }

  /// A frame of `peer` came.
  public void onHeard(ServerId peer) {
    heard.add(peer);
  }

  void onLinkDown(ServerId peer) {
    heard.remove(peer);
  }

  /// Whether `peer` reaches this server.
  boolean isReachedBy(ServerId peer) {
    return inbound.containsKey(peer);
  }

  void onLinkUp(ServerId peer) {
    noLinks.remove(peer);
    refusals.remove(peer);
  }

  /// Why there is no link to `peer`, if a connection has been tried.
  public Optional<PeerLinks.NoLink> noLink(ServerId peer) {
    return Optional.ofNullable(noLinks.get(peer)).map(why -> more(peer, why));
  }

  private PeerLinks.NoLink more(ServerId peer, PeerLinks.NoLink why) {
    if (!why.answers() && inbound.containsKey(peer) && heard.contains(peer)) {
      return new PeerLinks.NoLink(
          true,
          ServerStatus.RUNS
              + " at %s, but does not answer at the address that the others have for it: correct its line in servers.properties on all machines, or open its peer port to them"
                  .formatted(inbound.get(peer)));
    }
    return why.text().equals(ServerStatus.DOWN) && refusals.containsKey(peer)
        ? new PeerLinks.NoLink(true, "is down. It was refused: " + refusals.get(peer))
        : why;
  }

  /// Those of `servers` that run, with the reasons why they are not linked.
  public SortedMap<ServerId, String> refusing(List<ServerId> servers) {
    SortedMap<ServerId, String> reasons = new TreeMap<>();
    for (ServerId server : servers) {
      noLink(server)
          .filter(PeerLinks.NoLink::answers)
          .ifPresent(why -> reasons.put(server, why.text()));
    }
    return reasons;
  }

  // ---- warnings

  public void onWarnings(ServerId from, PeerFrame.Warnings frame, long nowNanos) {
    told.put(from, new Told(frame.warnings(), nowNanos));
  }

  /// What the other servers warn of.
  List<String> warnings(long nowNanos) {
    told.values().removeIf(one -> nowNanos - one.nanos() >= WARNING_NANOS_MAX);
    return told.values().stream().flatMap(one -> one.warnings().stream()).toList();
  }

  /// Tells the other members the warnings of this server: at once if they have changed, and again
  /// while there are any.
  public void tell(List<String> own, long term, List<Member> members, Peers peers, long nowNanos) {
    boolean isNew = !own.equals(sent) && (own.isEmpty() || sent.isEmpty());
    boolean isDue = !own.isEmpty() && nowNanos - sentNanos >= REPEAT_NANOS;
    if (!isNew && !isDue) {
      return;
    }
    sent = List.copyOf(own);
    sentNanos = nowNanos;
    PeerFrame frame = new PeerFrame.Warnings(term, sent);
    for (Member member : members) {
      if (!member.id().equals(self)) {
        peers.send(member.id(), frame);
      }
    }
  }
}
