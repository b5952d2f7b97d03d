package holdfast.chat;

import holdfast.chat.model.Attachment;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import java.util.List;
import java.util.Optional;

/// The client-visible changes of a command. `id` is the command's id; `part` numbers the events of
/// one command from 0.
public sealed interface ChatEvent {
  long id();

  int part();

  /// Sent to both parties, or to the room's members at this point of the log. `replyTo` is the seq
  /// of the answered message. A client that was offline gets the message in its current state:
  /// `edited` is the time of the last edit (0: none), and a `deleted` message has no text. `kind`
  /// as in [Message]. `root` is the seq of a reply's thread, and `notified` has the members that
  /// the message notifies by name, ascending. `broadcast` as in [Message].
  record MessageSent(
      long id,
      int part,
      ConversationId conversation,
      long seq,
      long sender,
      long time,
      String text,
      Optional<Long> replyTo,
      String requestId,
      long edited,
      boolean deleted,
      Message.Kind kind,
      List<Attachment> files,
      Optional<Long> root,
      List<Long> notified,
      boolean broadcast)
      implements ChatEvent {
    /// A plain message that notifies nobody, and answers no reply.
    public MessageSent(
        long id,
        int part,
        ConversationId conversation,
        long seq,
        long sender,
        long time,
        String text,
        Optional<Long> replyTo,
        String requestId) {
      this(
          id,
          part,
          conversation,
          seq,
          sender,
          time,
          text,
          replyTo,
          requestId,
          0,
          false,
          Message.Kind.PLAIN,
          List.of(),
          replyTo,
          List.of(),
          false);
    }

    /// The event that `message` was sent, with the message's current state.
    public static MessageSent of(Message message, Optional<Long> root, List<Long> notified) {
      return new MessageSent(
          message.id(),
          0,
          message.conversation(),
          message.seq(),
          message.sender(),
          message.time(),
          message.text(),
          message.replyToSeq(),
          message.request().requestId(),
          message.edited(),
          message.deleted(),
          message.kind(),
          message.files(),
          root,
          notified,
          message.broadcast());
    }

    /// This event for a message whose text was changed at `time`.
    public MessageSent withText(String newText, long time) {
      return new MessageSent(
          id,
          part,
          conversation,
          seq,
          sender,
          this.time,
          newText,
          replyTo,
          requestId,
          time,
          false,
          kind,
          files,
          root,
          notified,
          broadcast);
    }

    /// This event for a message whose files with these ids were removed.
    public MessageSent withFilesRemoved(List<String> ids) {
      return new MessageSent(
          id,
          part,
          conversation,
          seq,
          sender,
          time,
          text,
          replyTo,
          requestId,
          edited,
          deleted,
          kind,
          Attachment.markRemoved(files, ids),
          root,
          notified,
          broadcast);
    }

    /// This event for a deleted message.
    public MessageSent asTombstone() {
      return new MessageSent(
          id,
          part,
          conversation,
          seq,
          sender,
          time,
          "",
          replyTo,
          requestId,
          0,
          true,
          kind,
          List.of(),
          root,
          List.of(),
          broadcast);
    }
  }

  /// The text of the message with the id `message` changed at `edited`. Sent to both parties, or to
  /// the room's members. A client that was offline gets the current text, and nothing if the
  /// message is deleted.
  record MessageEdited(
      long id,
      int part,
      ConversationId conversation,
      long seq,
      long message,
      String text,
      long edited)
      implements ChatEvent {
    /// This event for a message whose text was changed again at `time`.
    public MessageEdited withText(String newText, long time) {
      return new MessageEdited(id, part, conversation, seq, message, newText, time);
    }
  }

  /// The `files` (ids) of the message with the id `message` were removed. Sent to both parties, or
  /// to the room's members.
  record FilesRemoved(
      long id, int part, ConversationId conversation, long seq, long message, List<String> files)
      implements ChatEvent {}

  /// `account` deleted messages for everyone; sent to both parties, or to the room's members. With
  /// `hidden`, they are only hidden from `account`, which alone gets the event. `seqs` and
  /// `messages` (ids) are ascending. `reason`: empty if none was given.
  record MessagesDeleted(
      long id,
      int part,
      ConversationId conversation,
      List<Long> seqs,
      List<Long> messages,
      long account,
      boolean hidden,
      String reason)
      implements ChatEvent {
    public MessagesDeleted {
      seqs = List.copyOf(seqs);
      messages = List.copyOf(messages);
    }
  }

  /// `account` added `emoji` to a message, or removed it. Sent to both parties, or to the room's
  /// members.
  record Reacted(
      long id,
      int part,
      ConversationId conversation,
      long seq,
      long account,
      String emoji,
      boolean removed)
      implements ChatEvent {}

  /// `account` has read up to `seq`. Sent to both parties; in a room, only to the reader.
  record ReadMoved(long id, int part, ConversationId conversation, long account, long seq)
      implements ChatEvent {}

  /// The account `by` has changed a room, or the membership of `account`. Sent to `account`, and to
  /// everyone who was a member before or after the change.
  record RoomChanged(
      long id,
      int part,
      long room,
      RoomChange change,
      long account,
      long by,
      RoomChangeDetail detail,
      long time)
      implements ChatEvent {}

  /// Tokens of `account` with an earlier generation are no longer valid. Clients do not get this
  /// event; their connections are logged out.
  record TokensRevoked(long id, int part, long account, long generation, boolean deleted)
      implements ChatEvent {}

  /// An operator's text for everybody.
  record Announced(long id, int part, long time, String text) implements ChatEvent {}

  /// The names equal the protocol's `change`, in upper case.
  enum RoomChange {
    CREATED,
    JOINED,
    LEFT,
    INVITED,
    KICKED,
    ROLE,
    TOPIC,
    TITLE,
    POSTING,
    PINNED,
    UNPINNED,
    PRIVATE,
    PUBLIC,
    CLOSED;

    /// Whether the account was not a member before the change and is afterwards.
    public boolean isArrival() {
      return this == CREATED || this == JOINED;
    }
  }
}
