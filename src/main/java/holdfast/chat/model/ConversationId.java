package holdfast.chat.model;

import holdfast.util.Check;

/// The id of a conversation. For a direct conversation, it consists of the two account ids, lower
/// id first; they are equal for notes to oneself. For a room, `low` is 0 and `high` is the room's
/// id. The ids of accounts and rooms never change, so a conversation needs no database row to
/// identify it.
public record ConversationId(long low, long high) implements Comparable<ConversationId> {
  public ConversationId {
    Check.that(low >= 0 && high > 0 && low <= high, "invalid conversation id (%d, %d)", low, high);
  }

  public static ConversationId direct(long oneAccount, long otherAccount) {
    return new ConversationId(
        Math.min(oneAccount, otherAccount), Math.max(oneAccount, otherAccount));
  }

  public static ConversationId room(long roomId) {
    return new ConversationId(0, roomId);
  }

  public boolean isRoom() {
    return low == 0;
  }

  public long roomId() {
    Check.that(isRoom(), "%s is not a room", this);
    return high;
  }

  /// Returns the other account of a direct conversation, or `account` itself for notes to oneself.
  public long other(long account) {
    Check.that(
        !isRoom() && (account == low || account == high),
        "account %d is not a participant of %s",
        account,
        this);
    return account == low ? high : low;
  }

  /// Returns whether this is a direct conversation of `account`.
  public boolean isDirectOf(long account) {
    return low != 0 && (low == account || high == account);
  }

  @Override
  public int compareTo(ConversationId other) {
    int byLow = Long.compare(low, other.low);
    return byLow != 0 ? byLow : Long.compare(high, other.high);
  }
}
