package holdfast.api;

import holdfast.chat.model.RoomRole;
import java.util.Locale;
import java.util.Optional;

/// Converts room roles to and from their protocol names: owner, moderator and member.
public final class RoomRoles {
  private RoomRoles() {}

  public static String text(RoomRole role) {
    return role.name().toLowerCase(Locale.ROOT);
  }

  /// Returns the role with that name, or empty if there is none.
  public static Optional<RoomRole> of(String text) {
    for (RoomRole role : RoomRole.values()) {
      if (text(role).equals(text)) {
        return Optional.of(role);
      }
    }
    return Optional.empty();
  }
}
