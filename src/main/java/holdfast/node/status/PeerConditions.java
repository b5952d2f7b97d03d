package holdfast.node.status;

import holdfast.api.NoLink;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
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

/// Tracks the problems of the other servers: why they are not connected, and which warnings they
/// report. Each server sends its warnings to all others, so that an operator can ask any server.
///
/// Warnings are sent in a separate frame rather than in heartbeat acks, because a server with a
/// full disk sends no acks. Owned by the replica thread.
public final class PeerConditions {
  /// Interval at which a server resends its warnings.
  static final long RESEND_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// Warnings expire if they are not resent for this long, because their server is then down or
  /// partitioned.
  static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final ServerId self;
  private final Map<ServerId, NoLink> noLinks = new TreeMap<>();

  /// Maps each peer that this server has rejected to the reason for the rejection. An entry is
  /// removed when a link to that peer comes up.
  private final Map<ServerId, String> rejections = new TreeMap<>();

  /// The source host of each peer that has an inbound link to this server.
  private final Map<ServerId, String> inbound = new TreeMap<>();

  /// The peers that have sent something since this server's outbound link to them was lost. An open
  /// inbound link alone does not prove that a peer is running, because a machine that loses power
  /// does not close its connections.
  private final Set<ServerId> running = new HashSet<>();

  private final Map<ServerId, Received> received = new TreeMap<>();

  private boolean hasSentWarnings;
  private long sentNanos;

  private record Received(List<Warning> warnings, long nanos) {}

  public PeerConditions(ServerId self) {
    this.self = self;
  }

  public void onNoLink(ServerId peer, NoLink why) {
    noLinks.put(peer, why);
  }

  /// Records why this server has rejected `peer`. The peer may stop because of the rejection, and
  /// STATUS then shows this reason.
  public void onRejection(ServerId peer, String message) {
    rejections.put(peer, message);
  }

  /// Records that an inbound link from `peer` has opened, or has closed if `from` is empty.
  public void onInbound(ServerId peer, Optional<String> from) {
    from.ifPresentOrElse(host -> inbound.put(peer, host), () -> inbound.remove(peer));
    from.ifPresent(_ -> running.add(peer));
  }

  /// Records that a frame has arrived from `peer`.
  public void onFrame(ServerId peer) {
    running.add(peer);
  }

  void onLinkDown(ServerId peer) {
    running.remove(peer);
  }

  /// Returns true if `peer` has an inbound link to this server.
  boolean isReachedBy(ServerId peer) {
    return inbound.containsKey(peer);
  }

  void onLinkUp(ServerId peer) {
    noLinks.remove(peer);
    rejections.remove(peer);
  }

  /// Returns why there is no link to `peer`, or empty if no connection attempt has failed.
  public Optional<NoLink> noLink(ServerId peer) {
    return Optional.ofNullable(noLinks.get(peer)).map(why -> refine(peer, why));
  }

  private NoLink refine(ServerId peer, NoLink why) {
    if (isSilent(why) && inbound.containsKey(peer) && running.contains(peer)) {
      return new NoLink(
          NoLink.Cause.MISCONFIGURED,
          "runs at %s, but does not respond at the address that the other servers use for it: correct its entry in servers.properties on all machines, or open its peer port to the other servers"
              .formatted(inbound.get(peer)));
    }
    return why.is(NoLink.Cause.DOWN) && rejections.containsKey(peer)
        ? new NoLink(NoLink.Cause.REJECTED, "is down. It was rejected: " + rejections.get(peer))
        : why;
  }

  /// Returns whether no process has responded at the peer port.
  private static boolean isSilent(NoLink why) {
    return why.is(NoLink.Cause.DOWN) || why.is(NoLink.Cause.UNREACHABLE);
  }

  /// Returns whether each of `servers` has been dialled, and no process has responded.
  public boolean areAllSilent(List<ServerId> servers) {
    return servers.stream()
        .allMatch(one -> noLink(one).filter(PeerConditions::isSilent).isPresent());
  }

  /// Returns those of `servers` that are running but not connected, with the reasons.
  public SortedMap<ServerId, String> rejecting(List<ServerId> servers) {
    SortedMap<ServerId, String> reasons = new TreeMap<>();
    for (ServerId server : servers) {
      noLink(server)
          .filter(why -> !isSilent(why))
          .ifPresent(why -> reasons.put(server, why.text()));
    }
    return reasons;
  }

  // ---- warnings

  public void onWarnings(ServerId from, PeerFrame.Warnings frame, long nowNanos) {
    received.put(from, new Received(Warning.fromPeer(from, frame), nowNanos));
  }

  /// Returns the current warnings of the other servers.
  List<Warning> warnings(long nowNanos) {
    received.values().removeIf(one -> nowNanos - one.nanos() >= EXPIRY_NANOS);
    return received.values().stream().flatMap(one -> one.warnings().stream()).toList();
  }

  /// Sends this server's warnings to the other members. They are sent immediately when the list
  /// becomes empty or non-empty, and periodically while it is non-empty.
  public void broadcast(
      List<Condition> own, long term, List<Member> members, Peers peers, long nowNanos) {
    boolean isNew = own.isEmpty() == hasSentWarnings;
    boolean isDue = !own.isEmpty() && nowNanos - sentNanos >= RESEND_INTERVAL_NANOS;
    if (!isNew && !isDue) {
      return;
    }
    hasSentWarnings = !own.isEmpty();
    sentNanos = nowNanos;
    PeerFrame frame = Warning.frame(term, own);
    for (Member member : members) {
      if (!member.id().equals(self)) {
        peers.send(member.id(), frame);
      }
    }
  }
}
