package holdfast.service.request;

import static java.util.stream.Collectors.joining;

import holdfast.api.ErrorCode;
import holdfast.api.RoomTitles;
import holdfast.api.service.RequestRejectedException;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.RequestKey;
import holdfast.chat.model.Room;
import holdfast.chat.model.Room.RoomMember;
import holdfast.session.Login;
import holdfast.session.NameCache;
import holdfast.storage.Reads;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Resolves the names in requests to ids, and throws if a name is not in the local database. If
/// this server lags, such a name may nevertheless exist in the cluster. Thread-safe; may block on
/// the read pool.
public final class NameResolver {
  /// Maximum number of rooms listed in the error about an ambiguous title.
  private static final int MATCHES_SHOWN_MAX = 10;

  private final NameCache nameCache;
  private final Reads reads;

  /// The last command that the client knew when it wrote the request.
  private final long since;

  public NameResolver(NameCache nameCache, Reads reads) {
    this(nameCache, reads, Long.MAX_VALUE);
  }

  private NameResolver(NameCache nameCache, Reads reads, long since) {
    this.nameCache = nameCache;
    this.reads = reads;
    this.since = since;
  }

  /// Returns a resolver for a write that may have waited in a disconnected client. It rejects a
  /// name that has passed to another room in the meantime.
  public NameResolver forWrite(RequestKey key) {
    return new NameResolver(nameCache, reads, key.since().orElse(Long.MAX_VALUE));
  }

  /// Returns the conversation that `name` (`@account` or `#room`) refers to for this login.
  public ConversationId conversation(String name, Login login) throws RequestRejectedException {
    return name.startsWith("#")
        ? ConversationId.room(room(name, login))
        : ConversationId.direct(login.account(), account(name.substring(1), login));
  }

  /// Resolves a conversation and checks that this login takes part in it.
  public ConversationId conversationOfParty(String name, Login login)
      throws RequestRejectedException {
    ConversationId conversation = conversation(name, login);
    requireParty(conversation, name, login);
    return conversation;
  }

  /// Throws NOT_A_MEMBER unless this login may see the conversation. `name` is used in the error
  /// message.
  ///
  /// Callers must first read the data for the response, and then call this method. In the opposite
  /// order, an account that is removed from the room between the two steps could receive messages
  /// written after its removal.
  public void requireParty(ConversationId conversation, String name, Login login)
      throws RequestRejectedException {
    if (conversation.isRoom()) {
      requireMember(conversation.roomId(), name, login);
    }
  }

  /// Resolves the conversation in which the caller will look up a message. For a private room, this
  /// method also rejects non-members, so that they cannot learn which messages exist. For a public
  /// room, membership is checked only later. A non-member who refers to a missing message therefore
  /// gets NO_SUCH_MESSAGE rather than NOT_A_MEMBER.
  public ConversationId conversationOfMessage(String name, Login login)
      throws RequestRejectedException {
    ConversationId conversation = conversation(name, login);
    if (conversation.isRoom() && !isPublic(conversation.roomId(), login)) {
      requireMember(conversation.roomId(), name, login);
    }
    return conversation;
  }

  /// Resolves like `conversationOfMessage`, but also for a former member of a private room who has
  /// written all the messages with these seqs.
  public ConversationId conversationOfOwnMessages(String name, List<Long> seqs, Login login)
      throws RequestRejectedException {
    try {
      return conversationOfMessage(name, login);
    } catch (RequestRejectedException e) {
      return reads
          .roomNamed(name)
          .filter(room -> !isReplacement(room.id(), name))
          .map(room -> ConversationId.room(room.id()))
          .filter(room -> seqs.stream().allMatch(seq -> hasWritten(login, room, seq)))
          .orElseThrow(() -> e);
    }
  }

  private boolean hasWritten(Login login, ConversationId conversation, long seq) {
    return reads
        .run(view -> view.messages().at(conversation, seq))
        .filter(m -> m.sender() == login.account())
        .isPresent();
  }

  /// Returns whether the room has taken the name of the one for which the request was written.
  private boolean isReplacement(long room, String name) {
    return Math.max(room, nameCache.lastRoomRename()) > since
        && reads.run(view -> view.rooms().hasReplacedAnother(room, name, since));
  }

  /// Returns whether the login may see and join the room without an invitation.
  public boolean isPublic(long room, Login login) {
    return reads.room(room).filter(found -> isPublic(found, login)).isPresent();
  }

  private boolean isPublic(Room room, Login login) {
    return nameCache.isExternal(login)
        ? reads.run(view -> view.visibility().isPublicFor(login.account(), room))
        : !room.isPrivate();
  }

  /// Returns the id of any account, for an operator or administrator.
  public long account(String username) throws RequestRejectedException {
    return account(username, Login.NONE);
  }

  /// Returns the id of the account `username`, or throws if it does not exist for this login.
  public long account(String username, Login login) throws RequestRejectedException {
    return findAccount(username, login)
        .orElseThrow(() ->
            new RequestRejectedException(
                ErrorCode.NO_SUCH_USER, "no account is named " + username));
  }

  /// Resolves an account like `account`, but returns empty instead of throwing.
  public Optional<Long> findAccount(String username, Login login) {
    return nameCache.accountId(username).filter(id -> knows(id, login));
  }

  /// Returns whether the account exists for this login.
  public boolean knows(long account, Login login) {
    return !nameCache.isExternal(login)
        || reads.run(view -> view.visibility().knows(login.account(), account));
  }

  /// Returns those of the names that are not hidden from this login.
  public List<String> withoutHidden(List<String> usernames, Login login) {
    return nameCache.isExternal(login)
        ? usernames.stream().filter(name -> findAccount(name, login).isPresent()).toList()
        : usernames;
  }

  /// Returns the id of the room `name`, or throws if there is no such room or it has been closed. A
  /// private room is reported as missing to everyone except its members, invited users and keeper,
  /// so that its existence is not revealed.
  public long room(String name, Login login) throws RequestRejectedException {
    Optional<Long> found = findRoom(name, login);
    if (found.isEmpty()) {
      throw new RequestRejectedException(
          ErrorCode.NO_SUCH_ROOM,
          "no room is named %s, or it is private and you are not invited".formatted(name));
    }
    return unlessReplaced(found.get(), name);
  }

  private long unlessReplaced(long room, String name) throws RequestRejectedException {
    if (isReplacement(room, name)) {
      throw RequestRejectedException.roomReplaced(name);
    }
    return room;
  }

  /// Returns the id of the room `name` for an operator or administrator. A private room is reported
  /// as missing to an administrator who is not a member of it.
  ///
  /// @param by the administrator's account, or 0 for an operator
  public long administeredRoom(String name, long by) throws RequestRejectedException {
    long id =
        reads
            .roomNamed(name)
            .filter(room -> by == 0 || !room.isPrivate() || reads.member(room.id(), by).isPresent())
            .map(Room::id)
            .orElseThrow(() ->
                new RequestRejectedException(ErrorCode.NO_SUCH_ROOM, "no room is named " + name));
    return unlessReplaced(id, name);
  }

  /// Returns the ids of those of the rooms that exist and have not been replaced, including private
  /// rooms.
  public List<Long> existingRooms(List<String> names) {
    return names.stream()
        .flatMap(name ->
            reads.roomNamed(name).map(Room::id).filter(room -> !isReplacement(room, name)).stream())
        .toList();
  }

  /// Resolves the value of a search's `in:` filter to a conversation name. The value may also be a
  /// room title, but only the titles of the login's own rooms are searched.
  ///
  /// @throws RequestRejectedException BAD_REQUEST if several rooms match
  public String conversationName(String text, Login login) throws RequestRejectedException {
    if (text.startsWith("@") || (text.startsWith("#") && findRoom(text, login).isPresent())) {
      return text;
    }
    // Normalizing a thousand titles takes too long for a virtual thread.
    List<String> matches =
        reads.run(view -> {
          Map<String, String> titles = view.lists().roomTitlesOf(login.account());
          List<String> exact = RoomTitles.resolve(text, titles);
          return exact.isEmpty() ? RoomTitles.containing(text, titles) : exact;
        });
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

  /// Resolves a room like `room`, but returns empty instead of throwing.
  public Optional<Long> findRoom(String name, Login login) {
    // Do not add the result to the cache: the room could be closed or made private between the read
    // and the insertion. Only the replica thread adds rooms to the cache.
    return nameCache
        .cachedRoomId(name)
        .filter(_ -> !nameCache.isExternal(login))
        .or(() -> uncachedRoom(name, login));
  }

  /// Reads a room from the database. Performs the same reads for a missing room as for a private
  /// room, so that the response time does not reveal whether a private room exists.
  private Optional<Long> uncachedRoom(String name, Login login) {
    Optional<Room> room = reads.roomNamed(name);
    if (room.isPresent() && isPublic(room.get(), login)) {
      return room.map(Room::id);
    }
    long id = room.map(Room::id).orElse(0L);
    boolean mayKnow =
        reads.member(id, login.account()).isPresent()
            || reads.run(view -> view.rows().isInvited(id, login.account()))
            || reads.run(view -> view.rooms().mayReturn(id, login.account()));
    return room.filter(_ -> mayKnow).map(Room::id);
  }

  public Message messageAt(ConversationId conversation, long seq) throws RequestRejectedException {
    return reads
        .run(view -> view.messages().at(conversation, seq))
        .orElseThrow(() -> noSuchMessage(seq));
  }

  /// Returns the message `seq`. If it is a thread's root and has expired, the oldest remaining
  /// reply stands in for it.
  public Message messageInThread(ConversationId conversation, long seq)
      throws RequestRejectedException {
    return reads
        .run(view -> view.messages().at(conversation, seq))
        .or(() -> reads.run(view -> view.threads().oldestReplyToExpired(conversation, seq)))
        .orElseThrow(() -> noSuchMessage(seq));
  }

  /// Returns the error for a `seq` that does not exist in its conversation.
  public static RequestRejectedException noSuchMessage(long seq) {
    return new RequestRejectedException(
        ErrorCode.NO_SUCH_MESSAGE, "the conversation has no message with seq " + seq);
  }

  /// Returns the login's membership of `room`, or throws NOT_A_MEMBER. Call this after reading the
  /// data for the response; `requireParty` explains why.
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
