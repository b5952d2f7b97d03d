package holdfast.api;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;
import static com.fasterxml.jackson.annotation.Nulls.AS_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import java.util.List;
import java.util.Optional;

/// An event that a server pushes to a signed-in client. The content may differ from one receiver to
/// another: for example, a direct conversation is named after the receiver's partner.
public sealed interface ServerEvent {
  /// An event with a cursor. A client that has missed it receives it when it resumes.
  interface Resumable {
    String cursor();
  }

  /// A new message. A client that catches up receives the message in its current state, so it may
  /// already be `edited` or `deleted`.
  ///
  /// @param text empty for a deleted message, in which case it is sent as `null`
  /// @param requestId present only for the sender's own connections
  /// @param guest whether the sender is a guest; another user may take a guest's name later
  /// @param notice whether bots must not reply to the message
  /// @param all whether the message mentions all members of the room
  /// @param root for a reply, the seq of its thread's root
  /// @param notifies the members who are notified of the message, because it mentions them or
  ///   because it is a reply
  /// @param broadcast whether a reply also appears in the room itself, not only in its thread
  record Message(
      String conversation,
      long seq,
      String sender,
      @JsonSetter(nulls = AS_EMPTY) String text,
      long time,
      @JsonInclude(ALWAYS) Optional<Long> replyTo,
      Optional<String> requestId,
      Optional<Long> edited,
      @JsonInclude(NON_DEFAULT) boolean deleted,
      @JsonInclude(NON_DEFAULT) boolean guest,
      @JsonInclude(NON_DEFAULT) boolean notice,
      @JsonInclude(NON_DEFAULT) boolean all,
      @JsonInclude(NON_EMPTY) List<OkPayload.FileInfo> files,
      Optional<Long> root,
      @JsonInclude(NON_EMPTY) List<String> notifies,
      @JsonInclude(NON_DEFAULT) boolean broadcast,
      String cursor)
      implements ServerEvent, Resumable {
    public Message {
      text = deleted ? "" : text;
    }

    /// Returns whether the message notifies `username`, individually or as a member of the room.
    public boolean isFor(String username) {
      return !deleted && !sender.equals(username) && (all || notifies.contains(username));
    }

    /// Creates a plain message: it has no files, mentions or thread, and its sender is not a guest.
    public Message(
        String conversation,
        long seq,
        String sender,
        String text,
        long time,
        Optional<Long> replyTo,
        Optional<String> requestId,
        Optional<Long> edited,
        boolean deleted,
        String cursor) {
      this(
          conversation,
          seq,
          sender,
          text,
          time,
          replyTo,
          requestId,
          edited,
          deleted,
          false,
          false,
          false,
          List.of(),
          Optional.empty(),
          List.of(),
          false,
          cursor);
    }

    /// Creates a plain message that is neither edited nor deleted.
    public Message(
        String conversation,
        long seq,
        String sender,
        String text,
        long time,
        Optional<Long> replyTo,
        Optional<String> requestId,
        String cursor) {
      this(
          conversation,
          seq,
          sender,
          text,
          time,
          replyTo,
          requestId,
          Optional.empty(),
          false,
          cursor);
    }
  }

  record MessageEdited(String conversation, long seq, String text, long edited, String cursor)
      implements ServerEvent, Resumable {}

  /// An operator or administrator has removed files from a message. `files` lists their ids.
  record FilesRemoved(String conversation, long seq, List<String> files, String cursor)
      implements ServerEvent, Resumable {}

  /// Messages were deleted. `by` is the username of the account that deleted them.
  ///
  /// @param hidden whether they were deleted only for the receiver, and so leave no tombstones
  record MessageDeleted(
      String conversation,
      List<Long> seqs,
      String by,
      Optional<String> reason,
      @JsonInclude(NON_DEFAULT) boolean hidden,
      String cursor)
      implements ServerEvent, Resumable {}

  /// Retention has deleted the conversation's messages up to `seq`.
  record Expired(String conversation, long seq, String cursor) implements ServerEvent, Resumable {}

  record Reaction(
      String conversation, long seq, String username, String emoji, boolean removed, String cursor)
      implements ServerEvent, Resumable {}

  record Typing(String conversation, String username) implements ServerEvent {}

  record Read(String conversation, String username, long seq, String cursor)
      implements ServerEvent, Resumable {}

  /// A room or its membership has changed. If `change` is `role`, `topic`, `title` or `posting`,
  /// the component of that name holds the new value.
  ///
  /// @param change the lower-case name of a `ChatEvent.RoomChange`, such as `joined` or `kicked`
  /// @param seq the message that was pinned or unpinned
  /// @param banned whether the kicked member was also banned
  /// @param gone whether the member left because its account was deleted; if the member was a
  ///   guest, its name is now available again
  /// @param guest whether the account `by` is a guest
  /// @param deleted whether the member left or was kicked because the room was deleted
  /// @param external whether the account that joined, or any that was added, is external
  /// @param added how many accounts were added by someone else: 1 for `joined`, and more for
  ///   `added`
  /// @param reason the reason given for leaving or for a kick
  record Room(
      String room,
      String change,
      String username,
      String by,
      Optional<String> role,
      Optional<String> topic,
      Optional<String> title,
      Optional<String> posting,
      Optional<Long> seq,
      @JsonInclude(NON_DEFAULT) boolean banned,
      @JsonInclude(NON_DEFAULT) boolean gone,
      @JsonInclude(NON_DEFAULT) boolean guest,
      @JsonInclude(NON_DEFAULT) boolean deleted,
      @JsonInclude(NON_DEFAULT) boolean external,
      @JsonInclude(NON_DEFAULT) int added,
      Optional<String> reason,
      Optional<Long> time,
      String cursor)
      implements ServerEvent, Resumable {}

  /// An account or a room was renamed. Both names begin with `@` or `#`. Replayed events have the
  /// current names, even those that come before this one.
  record Renamed(String oldName, String name, String cursor) implements ServerEvent, Resumable {}

  /// An operator's announcement to all accounts.
  record Announcement(String text, long time, String cursor) implements ServerEvent, Resumable {}

  /// Another user has come online or gone offline. This event has no cursor, so a client that
  /// misses it does not receive it later.
  record Presence(String username, boolean online) implements ServerEvent {}

  /// A contact of the receiver, or a member of one of its rooms, has changed its profile, role or
  /// state. This event has no cursor and is not replayed. See [OkPayload.ProfileInfo].
  record Profile(String username, Optional<String> name, Optional<String> faceId)
      implements ServerEvent {}

  /// The receiving client's account has marked messages in this conversation as seen (MARK_SEEN).
  /// This event has no cursor, so a client that misses it does not receive it later.
  record Seen(String conversation) implements ServerEvent {}

  /// The receiving client's account has changed a preference to `value`. This event has no cursor,
  /// so a client that misses it does not receive it later.
  record Preference(String name, Optional<String> value) implements ServerEvent {}

  /// The client has been sent the events of every write that was acknowledged before its LOGIN.
  ///
  /// @param lastMessage the cursor of the last message that this login has been sent, if any
  record CaughtUp(Optional<String> lastMessage) implements ServerEvent {}

  record Cluster(
      @JsonInclude(ALWAYS) Optional<String> primary,
      long term,
      List<ServerAddress> servers,
      boolean solo)
      implements ServerEvent {}
}
