package holdfast.chat.model;

import holdfast.chat.model.Room.RoomMember;
import java.util.HexFormat;
import java.util.Optional;

/// A webhook, which lets a program post to one room by presenting a secret. Only the digest of the
/// secret is stored.
///
/// @param account the bot account that appears as the sender of the webhook's messages; webhooks
///   with the same name share this account
/// @param by the room owner who created the webhook, or took it over as a successor
/// @param used the time of the webhook's last message, or 0 if it has never posted
public record Webhook(Digest secret, long room, long account, long by, long used) {
  /// The suffix of a webhook account's name. It is not valid in a username, so users cannot
  /// register a webhook's account, sign in to it or send it messages.
  public static final String SUFFIX = "[bot]";

  /// The placeholder password hash of a webhook's account. It must not be empty, because an empty
  /// hash marks a guest.
  public static final String NO_PASSWORD = "!";

  public static final String NOT_VALID =
      "this webhook does not exist or has been revoked, or its creator no longer owns the room";

  public static Digest digest(String secret) {
    return Digest.of(Digest.bytesOf("webhook"), Digest.bytesOf(secret));
  }

  /// Returns whether a webhook is active, given its creator's account and the creator's membership
  /// in the room. The creator knows the webhook's secret, so the webhook must stop working when the
  /// creator is disabled or no longer owns the room.
  public static boolean isActive(Optional<Account> creator, Optional<RoomMember> membership) {
    return creator.filter(account -> !account.isDisabled()).isPresent()
        && membership.filter(member -> member.role() == RoomRole.OWNER).isPresent();
  }

  /// Returns the webhook's public id, which is the first half of its secret's digest. The room's
  /// owners refer to the webhook by this id.
  public String id() {
    return HexFormat.of().toHexDigits(secret.high());
  }

  /// Returns a revoked copy of this webhook. The second half of its digest is zeroed, so that no
  /// secret matches it. The first half, which is its `id`, is kept, so the room's owners still find
  /// the webhook in their list and can see that it has stopped.
  public Webhook revoked() {
    return new Webhook(new Digest(secret.high(), 0), room, account, by, used);
  }

  /// Returns whether this webhook has been revoked. See [#revoked].
  public boolean isRevoked() {
    return secret.low() == 0;
  }

  public Webhook handedTo(long successor) {
    return new Webhook(secret, room, account, successor, used);
  }

  public Webhook usedAt(long time) {
    return new Webhook(secret, room, account, by, time);
  }
}
