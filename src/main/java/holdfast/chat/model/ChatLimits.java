package holdfast.chat.model;

import holdfast.util.Check;

/// The limits that the rules enforce. Outcomes depend on them, so they must be the same on every
/// server of a cluster.
///
/// @param requestAgeMs how long a request is kept for deduplication, in ms of command time
/// @param requestsKept the maximum number of requests that are kept for deduplication
/// @param roomMembersMax the maximum number of members of one room
/// @param roomsPerAccountMax the maximum number of rooms that one account is in
/// @param invitationsMax the maximum number of pending invitations to one room
/// @param bansMax the maximum number of accounts that are banned from one room
/// @param blocksMax the maximum number of accounts that one account blocks
/// @param preferencesMax the maximum number of preferences of one account. Since command version 4,
///   conversation settings do not count: see [Preferences]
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

  /// How long a one-time password is valid.
  public static final long ONE_TIME_PASSWORD_MS = DAY_MS;

  /// How long the claim link of an imported account is valid.
  public static final int CLAIM_DAYS = 30;

  /// The maximum number of guests in the cluster at any time.
  public static final int GUESTS_MAX = 2_000;

  /// The maximum number of aliases of one account or room.
  public static final int ALIASES_MAX = 16;

  private static final int INVITATIONS_MAX = 1_000;
  private static final int BANS_MAX = 10_000;
  private static final int BLOCKS_MAX = 1_000;
  private static final int PREFERENCES_MAX = 100;

  public ChatLimits {
    Check.that(requestAgeMs > 0, "requestAgeMs must be positive, but is %d", requestAgeMs);
    Check.that(requestsKept > 0, "requestsKept must be positive, but is %d", requestsKept);
    Check.that(
        roomMembersMax > 0 && roomsPerAccountMax > 0,
        "roomMembersMax and roomsPerAccountMax must be positive");
    Check.that(
        invitationsMax > 0 && bansMax > 0 && blocksMax > 0 && preferencesMax > 0,
        "the limits on invitations (%d), bans (%d), blocks (%d) and preferences (%d) must all be positive",
        invitationsMax,
        bansMax,
        blocksMax,
        preferencesMax);
  }

  /// Creates limits with the defaults for invitations, bans, blocks and preferences.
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

  /// Returns the default limits, as documented in docs/PROTOCOL.md.
  public static ChatLimits defaults() {
    return new ChatLimits(DAY_MS, 2_000_000, 10_000, 1_000);
  }
}
