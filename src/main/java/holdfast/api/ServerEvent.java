package holdfast.api;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;
import static com.fasterxml.jackson.annotation.Nulls.AS_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import java.util.List;
import java.util.Optional;

/// What a server pushes to a logged-in connection, as one receiver sees it.
public sealed interface ServerEvent {
  /// `requestId` only to the sender's own connections. A client that catches up gets a message in
  /// its present state: `edited`, or `deleted`, then with `text` null on the wire and empty here.
  /// `guest`: the sender has no password, and the name may be another's tomorrow. `notice`: no
  /// program may answer it. `all`: it mentions all members of the room. `root`: the seq of a
  /// reply's thread. `notifies`: the members of the room that it mentions, or notifies as a reply.
  /// `broadcast`: the reply also appears in the room's timeline.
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
      implements ServerEvent {
    public Message {
      text = deleted ? "" : text;
    }

    /// Whether the message mentions `username` or its whole room, or is a reply that concerns it.
    public boolean isFor(String username) {
      return !deleted && !sender.equals(username) && (all || notifies.contains(username));
    }

    /// A message of somebody who is no guest.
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

    /// A message as it was sent.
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
      implements ServerEvent {}

  /// An operator or administrator has removed `files` (ids) from a message.
  record FilesRemoved(String conversation, long seq, List<String> files, String cursor)
      implements ServerEvent {}

  /// `by`: who deleted them.
  record MessageDeleted(
      String conversation, List<Long> seqs, String by, Optional<String> reason, String cursor)
      implements ServerEvent {}

  record Reaction(
      String conversation, long seq, String username, String emoji, boolean removed, String cursor)
      implements ServerEvent {}

  record Typing(String conversation, String username) implements ServerEvent {}

  record Read(String conversation, String username, long seq, String cursor)
      implements ServerEvent {}

  /// `change`: created, joined, left, invited, kicked, role, topic, closed … `role` (owner,
  /// moderator, member) and `topic`: what was set, with those two. `seq`: of the message that was
  /// pinned or unpinned. `banned`: kicked for good. `gone`: left, because the account is deleted;
  /// its name may be another's from then on. `reason`: for leaving, or for a kick. `guest`: `by` is
  /// one. `title` and `posting`: what was set, with the changes of these names.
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
      Optional<String> reason,
      Optional<Long> time,
      String cursor)
      implements ServerEvent {}

  /// An operator's announcement to all accounts.
  record Announcement(String text, long time, String cursor) implements ServerEvent {}

  /// Somebody with whom the receiver has a direct conversation came or went; not part of the stream
  /// of events.
  record Presence(String username, boolean online) implements ServerEvent {}

  /// The profile of a contact or of a member of the receiver's rooms after a change; not part of
  /// the stream of events. See `OkPayload.ProfileInfo`.
  record Profile(String username, Optional<String> name, Optional<String> faceId)
      implements ServerEvent {}

  /// The account has sent MARK_SEEN for this conversation; not part of the stream of events.
  record Seen(String conversation) implements ServerEvent {}

  /// The present value of a preference that the account has set; not part of the stream of events.
  record Preference(String name, Optional<String> value) implements ServerEvent {}

  record Cluster(
      @JsonInclude(ALWAYS) Optional<String> primary,
      long term,
      List<ServerAddress> servers,
      boolean solo)
      implements ServerEvent {}
}
