package holdfast.service.request;

import static java.util.stream.Collectors.joining;

import holdfast.api.ErrorCode;
import holdfast.api.RoomTitles;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.session.Login;
import holdfast.session.NameCache;
import holdfast.storage.Reads;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Resolves names in requests to ids, or refuses. The refusal may be due to a lagging copy.
/// Thread-safe; may block on the read pool.
public final class NameResolver {
  /// Rooms that an error about an ambiguous title lists.
  private static final int MATCHES_SHOWN_MAX = 10;

  private final NameCache nameCache;
  private final Reads reads;

  public NameResolver(NameCache nameCache, Reads reads) {
    this.nameCache = nameCache;
    this.reads = reads;
  }

  /// The conversation that `name` (`@account` or `#room`) means for this login.
  public ConversationId conversation(String name, Login login) throws RequestRejectedException {
    return name.startsWith("#")
        ? ConversationId.room(room(name, login))
        : ConversationId.direct(login.account(), account(name.substring(1)));
  }

  /// The conversation `name`, if this login may write there.
  public ConversationId place(String name, Login login) throws RequestRejectedException {
    ConversationId conversation = conversation(name, login);
    requireParty(conversation, name, login);
    return conversation;
  }

  /// Refuses with NOT_A_MEMBER unless this login may see the conversation, which the request calls
  /// `name`. What is read for the answer must be read before this check: an account that was
  /// removed from a room in between must not get what was written there since.
  public void requireParty(ConversationId conversation, String name, Login login)
      throws RequestRejectedException {
    if (conversation.isRoom()) {
      requireMember(conversation.roomId(), name, login);
    }
  }

  /// The conversation of a message that is looked up next. Non-members of a private room are
  /// refused here, so that they do not learn which messages exist. For a public room, a missing
  /// message is reported before the missing membership.
  public ConversationId placeOfMessage(String name, Login login) throws RequestRejectedException {
    ConversationId conversation = conversation(name, login);
    if (conversation.isRoom()
        && reads.room(conversation.roomId()).map(Room::isPrivate).orElse(false)) {
      requireMember(conversation.roomId(), name, login);
    }
    return conversation;
  }

  public long account(String username) throws RequestRejectedException {
    Optional<Long> id = nameCache.accountId(username);
    if (id.isEmpty()) {
      throw new RequestRejectedException(ErrorCode.NO_SUCH_USER, "no account is named " + username);
    }
    return id.get();
  }

  /// The open room `name`. A private one is missing for everybody but its members and those who are
  /// invited, so that nobody else learns that it exists.
  public long room(String name, Login login) throws RequestRejectedException {
    Optional<Long> found = findRoom(name, login);
    if (found.isEmpty()) {
      throw new RequestRejectedException(
          ErrorCode.NO_SUCH_ROOM,
          "no room is named %s, or it is private and you are not invited".formatted(name));
    }
    return found.get();
  }

  /// Resolves the value of a search's `in:` to a conversation's name. Titles are sought among the
  /// login's own rooms only.
  ///
  /// @throws RequestRejectedException BAD_REQUEST if several rooms match
  public String conversationName(String text, Login login) throws RequestRejectedException {
    if (text.startsWith("@") || (text.startsWith("#") && findRoom(text, login).isPresent())) {
      return text;
    }
    Map<String, String> titles = reads.roomTitlesOf(login.account());
    List<String> matches = RoomTitles.resolve(text, titles);
    if (matches.isEmpty()) {
      matches = RoomTitles.containing(text, titles);
    }
    if (matches.size() > 1) {
      throw new RequestRejectedException(
          ErrorCode.BAD_REQUEST,
          "several rooms match; use one of these: "
              + matches.stream()
                  .limit(MATCHES_SHOWN_MAX)
                  .map("in:"::concat)
                  .collect(joining(", ")));
    }
    return matches.isEmpty() ? "#" + text.replaceFirst("^#", "") : matches.getFirst();
  }

  /// As `room`; empty if it is missing.
  public Optional<Long> findRoom(String name, Login login) {
    // Only the replica thread caches rooms: this one may be closed or private by the time that it
    // is written to the cache.
    return nameCache.cachedRoomId(name).or(() -> uncachedRoom(name, login));
  }

  /// Looks as often for a missing room as for a private one, so that the time tells nothing.
  private Optional<Long> uncachedRoom(String name, Login login) {
    Optional<Room> room = reads.roomNamed(name);
    if (room.isPresent() && !room.get().isPrivate()) {
      return room.map(Room::id);
    }
    long id = room.map(Room::id).orElse(0L);
    boolean mayKnow =
        reads.member(id, login.account()).isPresent() || reads.isInvited(id, login.account());
    return room.filter(_ -> mayKnow).map(Room::id);
  }

  public Message messageAt(ConversationId conversation, long seq) throws RequestRejectedException {
    return reads.messageAt(conversation, seq).orElseThrow(() -> noSuchMessage(seq));
  }

  /// The refusal of a `seq` that its conversation does not have.
  public static RequestRejectedException noSuchMessage(long seq) {
    return new RequestRejectedException(
        ErrorCode.NO_SUCH_MESSAGE, "the conversation has no message with seq " + seq);
  }

  /// As `requireParty`. Returns the login's membership of `room`.
  public RoomMember requireMember(long room, String name, Login login)
      throws RequestRejectedException {
    Optional<RoomMember> member = reads.member(room, login.account());
    if (member.isEmpty()) {
      throw new RequestRejectedException(
          ErrorCode.NOT_A_MEMBER, "you are not in %s; JOIN_ROOM first".formatted(name));
    }
    return member.get();
  }
}
