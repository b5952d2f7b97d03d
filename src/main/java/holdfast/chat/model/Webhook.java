package holdfast.chat.model;

import holdfast.chat.model.Room.RoomMember;
import java.util.HexFormat;
import java.util.Optional;

/// A secret with which a program posts to one room. Only its digest is stored.
///
/// @param account the sender of its messages, which webhooks with the same name share
/// @param by the owner of the room who made it
/// @param used the time of its last message; 0: there was none
public record Webhook(Digest secret, long room, long account, long by, long used) {
  /// Ends the name of a webhook's account. No request can name such an account, so nobody can
  /// register it, sign in to it or write to it.
  public static final String SUFFIX = "[bot]";

  /// The password hash of such an account. An empty one would make it a guest's.
  public static final String NO_PASSWORD = "!";

  public static final String NOT_VALID =
      "there is no such webhook, it was ended, or its maker no longer owns the room";

  public static Digest digest(String secret) {
    return Digest.of(Digest.bytesOf("webhook"), Digest.bytesOf(secret));
  }

  /// Whether the webhooks of an account work. Their maker knows the secret, so they stop when the
  /// maker is disabled or no longer owns the room.
  public static boolean isActive(Optional<Account> creator, Optional<RoomMember> membership) {
    return creator.filter(account -> !account.isDisabled()).isPresent()
        && membership.filter(member -> member.role() == RoomRole.OWNER).isPresent();
  }

  /// Names the webhook to those who may end it: the first half of the digest.
  public String id() {
    return HexFormat.of().toHexDigits(secret.high());
  }

  /// Returns this webhook without the second half of its digest, so that no secret matches it. It
  /// keeps its `id`, and the room's owners still see why its messages have stopped.
  public Webhook revoked() {
    return new Webhook(new Digest(secret.high(), 0), room, account, by, used);
  }

  /// Whether this is the result of `revoked`.
  public boolean isRevoked() {
    return secret.low() == 0;
  }

  public Webhook usedAt(long time) {
    return new Webhook(secret, room, account, by, time);
  }
}
