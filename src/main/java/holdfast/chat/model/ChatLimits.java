package holdfast.chat.model;

import holdfast.util.Check;

/// The limits that the rules apply. Outcomes depend on them, so they must be the same on every
/// server of a cluster.
///
/// @param requestAgeMs how long a request is remembered, in milliseconds of command time
/// @param requestsKept the number of newer requests after which one is forgotten
/// @param roomMembersMax members of one room
/// @param roomsPerAccountMax rooms that one account is in
/// @param invitationsMax accounts that are invited to one room and have not joined it
/// @param bansMax accounts that are banned from one room
/// @param blocksMax accounts that one account blocks
/// @param preferencesMax preferences of one account
public record ChatLimits(
    long requestAgeMs,
    int requestsKept,
    int roomMembersMax,
    int roomsPerAccountMax,
    int invitationsMax,
    int bansMax,
    int blocksMax,
    int preferencesMax) {
  public static final long DAY_MS = 24L * 60 * 60 * 1000;

  /// How long a password that an operator set can be replaced by another one.
  public static final long ONE_TIME_PASSWORD_MS = DAY_MS;

  /// How long the claim link of an imported account is valid.
  public static final int CLAIM_DAYS = 30;

  /// Guests in the cluster at a time.
  public static final int GUESTS_MAX = 2_000;

  private static final int INVITATIONS_MAX = 1_000;
  private static final int BANS_MAX = 10_000;
  private static final int BLOCKS_MAX = 1_000;

  /// All preferences of an account fit into one frame, even with the longest values.
  private static final int PREFERENCES_MAX = 100;

  public ChatLimits {
    Check.that(requestAgeMs > 0, "requestAgeMs %d", requestAgeMs);
    Check.that(requestsKept > 0, "requestsKept %d", requestsKept);
    Check.that(roomMembersMax > 0 && roomsPerAccountMax > 0, "rooms that nobody can be in");
    Check.that(
        invitationsMax > 0 && bansMax > 0 && blocksMax > 0 && preferencesMax > 0,
        "%d invitations, %d bans, %d blocks, %d preferences",
        invitationsMax,
        bansMax,
        blocksMax,
        preferencesMax);
  }

  /// Limits with the defaults for invitations, bans, blocks and preferences.
  public ChatLimits(
      long requestAgeMs, int requestsKept, int roomMembersMax, int roomsPerAccountMax) {
    this(
        requestAgeMs,
        requestsKept,
        roomMembersMax,
        roomsPerAccountMax,
        INVITATIONS_MAX,
        BANS_MAX,
        BLOCKS_MAX,
        PREFERENCES_MAX);
  }

  /// The limits stated in the protocol.
  public static ChatLimits defaults() {
    return new ChatLimits(DAY_MS, 2_000_000, 10_000, 1_000);
  }
}
