package holdfast.chat;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.model.Account;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Room;
import java.util.Optional;

/// Decides what exists for an account. An ordinary account knows every account and every public
/// room. **For an external account every room is private, and only those who share a room or a
/// conversation with it exist.** What an account does not know must answer like what does not
/// exist.
///
/// The state machine, the event stream and the queries all ask this class. `VisibilityReads` has
/// the same rule as SQL conditions, for lists. `ExternalAccountsTest` classifies every path.
public final class Visibility {
  /// The reads from which the rule decides.
  public interface Facts {
    Optional<Account> account(long id);

    /// Returns whether two accounts are members of the same room.
    boolean shareRoom(long account, long other);

    /// Returns the seq of the conversation's last message, or 0 if it has none.
    long lastSeq(ConversationId conversation);
  }

  private final Facts facts;

  public Visibility(Facts facts) {
    this.facts = facts;
  }

  public boolean isExternal(long account) {
    return facts.account(account).filter(Account::isExternal).isPresent();
  }

  /// Returns whether `viewer` may find and join the room without an invitation.
  public boolean isPublicFor(long viewer, Room room) {
    return !room.isPrivate() && !isExternal(viewer);
  }

  /// Returns whether the account `other` exists for `viewer`.
  public boolean knows(long viewer, long other) {
    return viewer == other
        || !isExternal(viewer)
        || facts.shareRoom(viewer, other)
        || facts.lastSeq(ConversationId.direct(viewer, other)) > 0;
  }

  /// Returns whether `receiver`, who is in the event's audience, gets it.
  public boolean receives(long receiver, ChatEvent event) {
    if (event instanceof ChatEvent.Renamed renamed && renamed.account() != 0) {
      return knows(receiver, renamed.account());
    }
    return !isHiddenFromExternal(receiver, event) || !isExternal(receiver);
  }

  /// Returns whether the event is an announcement, or names an account that is not in the room.
  static boolean isHiddenFromExternal(long receiver, ChatEvent event) {
    return event instanceof ChatEvent.Announced
        || (event instanceof ChatEvent.RoomChanged changed
            && changed.account() != receiver
            && (changed.change() == RoomChange.INVITED
                || changed.change() == RoomChange.UNINVITED));
  }
}
