package holdfast.chat;

import holdfast.chat.HandOver.RoomTransfer;
import holdfast.chat.model.ChatLimits;
import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import holdfast.chat.model.Webhook;
import java.util.List;
import java.util.Optional;

/// The rules for passing an account's rooms, webhooks and bots to a named successor, as [HandOver]
/// decides. The other rooms follow [RoomOwnership] when the account is disabled or leaves them.
final class HandOverRules {
  private final ChatState state;
  private final ChatLimits limits;
  private final RoomMemberRules members;

  HandOverRules(ChatState state, ChatLimits limits, RoomMemberRules members) {
    this.state = state;
    this.limits = limits;
    this.members = members;
  }

  /// Returns a rejection unless the successor can take over everything that is meant for them. A
  /// partial hand-over would end webhooks for good that were listed as staying.
  Optional<Outcome> check(ChatChange change, HandOver handOver) {
    long successor = handOver.successor();
    if (successor == 0) {
      return Optional.empty();
    }
    if (!handOver.isSuccessorValid()) {
      return Optional.of(change.reject(RejectionCode.BAD_REQUEST, HandOver.NOT_ELIGIBLE));
    }
    List<RoomTransfer> transfers = transfers(handOver);
    List<Long> joined =
        transfers.stream()
            .map(RoomTransfer::room)
            .filter(room -> state.member(room, successor).isEmpty())
            .toList();
    for (long room : joined) {
      String name = state.room(room).orElseThrow().name();
      if (members.awaitsMembers(room)) {
        return Optional.of(
            change.reject(RejectionCode.FORBIDDEN, name + " is being imported; try again later"));
      }
      if (state.memberCount(room) >= limits.roomMembersMax()) {
        return overLimit(change, limits.roomMembersMax(), "members in " + name);
      }
    }
    if (state.roomCount(successor) + joined.size() > members.roomsMax(successor)) {
      return overLimit(change, members.roomsMax(successor), "rooms");
    }
    int webhooks = transfers.stream().mapToInt(transfer -> transfer.webhooks().size()).sum();
    int webhooksMax = AccountLimit.WEBHOOKS.max();
    return state.createdCount(successor, AccountLimit.WEBHOOKS) + webhooks > webhooksMax
        ? overLimit(change, webhooksMax, "webhooks")
        : Optional.empty();
  }

  private static Optional<Outcome> overLimit(ChatChange change, int max, String what) {
    return Optional.of(
        change.reject(
            RejectionCode.LIMIT,
            "the successor would exceed the limit of %d %s; name another, or none"
                .formatted(max, what)));
  }

  /// Performs a hand-over that has passed [#check]. Call it while the account's webhooks still
  /// work. Returns whether the successor got anything.
  boolean apply(ChatChange change, HandOver handOver) {
    long successor = handOver.successor();
    if (successor == 0) {
      return false;
    }
    List<RoomTransfer> transfers = transfers(handOver);
    for (RoomTransfer transfer : transfers) {
      members.addSuccessor(change, transfer.room(), successor, handOver.account());
      for (Webhook webhook : transfer.webhooks()) {
        state.putWebhook(webhook.handedTo(successor));
      }
    }
    List<Long> bots = handOver.bots();
    bots.forEach(bot -> state.setResponsible(bot, successor));
    handOver
        .botPasswords()
        .forEach(bot -> state.setBotPasswordIssuer(bot, ChatState.LASTING_PASSWORD));
    return !transfers.isEmpty() || !bots.isEmpty();
  }

  private static List<RoomTransfer> transfers(HandOver handOver) {
    return handOver.rooms().stream().filter(RoomTransfer::isForSuccessor).toList();
  }
}
