package holdfast.storage.chat;

import holdfast.chat.ChatEvent.RoomChange;
import holdfast.chat.RoomChangeDetail;
import holdfast.chat.RoomChangeDetail.AccountDeleted;
import holdfast.chat.RoomChangeDetail.Added;
import holdfast.chat.RoomChangeDetail.Banned;
import holdfast.chat.RoomChangeDetail.External;
import holdfast.chat.RoomChangeDetail.NewMembers;
import holdfast.chat.RoomChangeDetail.NewPosting;
import holdfast.chat.RoomChangeDetail.NewRole;
import holdfast.chat.RoomChangeDetail.NewTitle;
import holdfast.chat.RoomChangeDetail.NewTopic;
import holdfast.chat.RoomChangeDetail.None;
import holdfast.chat.RoomChangeDetail.PinnedMessage;
import holdfast.chat.RoomChangeDetail.Reason;
import holdfast.chat.RoomChangeDetail.RoomDeleted;
import holdfast.chat.model.RoomOptions.Posting;
import holdfast.chat.model.RoomRole;
import java.util.Arrays;
import java.util.Optional;

/// Converts a [RoomChangeDetail] to and from the column `room_event.detail`. Servers that run
/// different releases compare checksums of this column, so the encoding must not change.
final class RoomDetailColumn {
  private static final String BANNED = "BANNED";
  private static final String EXTERNAL = "EXTERNAL";
  private static final String ADDED = "ADDED";
  private static final String IN_BULK = "BULK";
  private static final String ACCOUNT_DELETED = "GONE";
  private static final String ROOM_DELETED = "DELETED";

  /// Distinguishes a user's reason from the constants above.
  private static final String REASON_PREFIX = ":";

  private RoomDetailColumn() {}

  static String encode(RoomChangeDetail detail) {
    return switch (detail) {
      case None() -> "";
      case NewRole(RoomRole role) -> role.name();
      case NewTopic(String topic) -> topic;
      case NewTitle(String title) -> title;
      case NewPosting(Posting posting) -> posting.text();
      case PinnedMessage(long seq) -> Long.toString(seq);
      case Reason(String text) -> REASON_PREFIX + text;
      case Banned() -> BANNED;
      case External() -> EXTERNAL;
      case Added(boolean isExternal, boolean inBulk) ->
          (inBulk ? IN_BULK : ADDED) + (isExternal ? " " + EXTERNAL : "");
      case NewMembers(int count, boolean hasExternal) ->
          count + (hasExternal ? " " + EXTERNAL : "");
      case AccountDeleted() -> ACCOUNT_DELETED;
      case RoomDeleted() -> ROOM_DELETED;
    };
  }

  /// Decodes the column of a row with the given `change`. A corrupt value yields `None`, so that it
  /// does not keep clients from catching up.
  static RoomChangeDetail decode(RoomChange change, String text) {
    Optional<RoomChangeDetail> detail =
        switch (change) {
          case ROLE -> role(text).map(NewRole::new);
          case TOPIC -> Optional.of(new NewTopic(text));
          case TITLE -> Optional.of(new NewTitle(text));
          case POSTING -> Posting.of(text).map(NewPosting::new);
          case PINNED, UNPINNED -> number(text).map(PinnedMessage::new);
          case LEFT, KICKED -> departure(change, text);
          case JOINED -> arrival(text);
          case ADDED ->
              number(firstWord(text))
                  .map(count -> new NewMembers(count.intValue(), text.endsWith(EXTERNAL)));
          case CREATED,
              INVITED,
              UNINVITED,
              PRIVATE,
              PUBLIC,
              CLOSED,
              ALL_RESERVED,
              ALL_ALLOWED,
              HELD,
              HOLD_LIFTED ->
              Optional.empty();
        };
    return detail.orElseGet(None::new);
  }

  private static Optional<RoomChangeDetail> arrival(String text) {
    return switch (firstWord(text)) {
      case EXTERNAL -> Optional.of(new External());
      case ADDED -> Optional.of(new Added(text.endsWith(EXTERNAL), false));
      case IN_BULK -> Optional.of(new Added(text.endsWith(EXTERNAL), true));
      default -> Optional.empty();
    };
  }

  private static String firstWord(String text) {
    return text.split(" ", 2)[0];
  }

  private static Optional<RoomChangeDetail> departure(RoomChange change, String text) {
    return switch (text) {
      case ROOM_DELETED -> Optional.of(new RoomDeleted());
      case String _ when change == RoomChange.LEFT && text.equals(ACCOUNT_DELETED) ->
          Optional.of(new AccountDeleted());
      case String _ when change == RoomChange.KICKED && text.equals(BANNED) ->
          Optional.of(new Banned());
      default -> reason(text);
    };
  }

  private static Optional<RoomRole> role(String text) {
    return Arrays.stream(RoomRole.values()).filter(role -> role.name().equals(text)).findFirst();
  }

  private static Optional<Long> number(String text) {
    try {
      return Optional.of(Long.parseLong(text));
    } catch (NumberFormatException _) {
      return Optional.empty();
    }
  }

  private static Optional<RoomChangeDetail> reason(String text) {
    return text.startsWith(REASON_PREFIX)
        ? Optional.of(new Reason(text.substring(REASON_PREFIX.length())))
        : Optional.empty();
  }
}
