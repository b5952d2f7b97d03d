package holdfast.chat.model;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import holdfast.util.Since;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/// A room's title, who may post in it, and whether it is a group.
///
/// @param title free text that need not be unique, or an empty string if there is no title
/// @param isGroup whether every message notifies the members by default, as in a direct
///   conversation. It is set when the room is created, and never changes
/// @param reservesAll whether `@all` notifies the room only if a moderator or an owner writes it
public record RoomOptions(
    String title,
    Posting posting,
    @Since(4) @JsonProperty("group") @JsonInclude(NON_DEFAULT) boolean isGroup,
    @Since(6) @JsonInclude(NON_DEFAULT) boolean reservesAll) {
  /// The options of a room for which none were set.
  public static final RoomOptions DEFAULT = new RoomOptions("", Posting.MEMBERS, false);

  /// Creates the options of a new room, in which every member may use `@all`.
  public RoomOptions(String title, Posting posting, boolean isGroup) {
    this(title, posting, isGroup, false);
  }

  /// Who may send and edit messages. The names are stored in the database, and must not change.
  public enum Posting {
    MEMBERS,
    /// A read-only room: only moderators, owners and webhooks can post, but all members can react.
    MODERATORS,
    /// No one may post, which means that the room is archived. An archived room stays open even
    /// without members, so its messages are never purged.
    NOBODY;

    /// Returns the name in the protocol.
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }

    /// Returns the value whose wire name is `text`, or empty if there is none.
    public static Optional<Posting> of(String text) {
      return Arrays.stream(values()).filter(posting -> posting.text().equals(text)).findFirst();
    }
  }

  /// Returns whether `@all` notifies the room if this member writes it.
  public boolean allowsAll(Account account, RoomRole role) {
    return !account.isGuest() && !account.isExternal() && !(reservesAll && role == RoomRole.MEMBER);
  }

  /// Returns whether the room is archived, so that no one may post.
  public boolean isArchived() {
    return posting == Posting.NOBODY;
  }
}
