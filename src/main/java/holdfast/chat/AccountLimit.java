package holdfast.chat;

import holdfast.chat.model.Outcome;
import holdfast.chat.model.RejectionCode;
import java.util.Optional;

/// A limit on the rows that one account creates, summed over all rooms. The limits per room are not
/// enough: an account has a thousand rooms, and some rows outlast its membership. These limits also
/// bound the time that it takes to delete an account.
///
/// They apply from command version 3 on. Rows that already exceed a limit stay.
public enum AccountLimit {
  /// The rooms that the account has archived, and that have not been reopened. An archived room
  /// stays open and keeps its name when its last member leaves.
  ARCHIVED_ROOMS(1_000, "archived rooms", "reopen one first"),

  /// The bans that the account has issued, and that have not been lifted.
  BANS(20_000, "bans", "lift some first"),

  /// The bot accounts that the account's webhooks have created. They are never deleted.
  BOTS(1_000, "webhook names", "use one of those names again"),

  /// The account's invite codes that have not expired.
  INVITE_CODES(2_000, "valid invite codes", "revoke some first"),

  /// The rooms without members that the account has left as their owner (see `KeeperRules`), other
  /// than archived ones. Leaving never fails, so creating a room is limited instead.
  KEPT_ROOMS(1_000, "empty rooms with messages", "rejoin an empty room and delete it first"),

  /// The account's webhooks that have not been revoked.
  WEBHOOKS(1_000, "webhooks", "delete one first");

  private final int max;
  private final String rows;
  private final String remedy;

  AccountLimit(int max, String rows, String remedy) {
    this.max = max;
    this.rows = rows;
    this.remedy = remedy;
  }

  int max() {
    return max;
  }

  /// Returns a rejection if `account` may not create another row of this kind.
  Optional<Outcome> check(ChatState state, ChatChange change, long account) {
    return state.commandVersion() >= Command.VERSION_1_2 && state.createdCount(account, this) >= max
        ? Optional.of(
            change.reject(
                RejectionCode.LIMIT,
                "you have %d %s in all rooms together, which is the limit; %s"
                    .formatted(max, rows, remedy)))
        : Optional.empty();
  }
}
