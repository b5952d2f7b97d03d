package holdfast.chat.model;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/// A room's title, and who may post in it.
///
/// @param title in any script, and not unique; empty: none
public record RoomOptions(String title, Posting posting) {
  /// The options of a room for which none were set.
  public static final RoomOptions DEFAULT = new RoomOptions("", Posting.MEMBERS);

  /// Who may send and edit messages. Rows store the names, so these must not change.
  public enum Posting {
    MEMBERS,
    /// A read-only room: moderators, owners and webhooks post, and all members react.
    MODERATORS,
    /// An archived room. It stays open even without members, so its messages are never purged.
    NOBODY;

    /// The name in the protocol.
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }

    /// Parses the name in the protocol.
    public static Optional<Posting> of(String text) {
      return Arrays.stream(values()).filter(posting -> posting.text().equals(text)).findFirst();
    }
  }

  /// Whether nobody may post.
  public boolean isArchived() {
    return posting == Posting.NOBODY;
  }
}
