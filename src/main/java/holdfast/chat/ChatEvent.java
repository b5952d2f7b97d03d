package holdfast.chat;

import holdfast.chat.model.Attachment;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.Room;
import holdfast.chat.model.RoomOptions;
import java.util.List;
import java.util.Optional;

/// A client-visible effect of a command. `id` is the command's id, and `part` numbers the events of
/// one command from 0.
public sealed interface ChatEvent {
  /// The estimated size of an encoded line without its text, in characters.
  int LINE_SIZE = 200;

  /// A batch of missed events ends once their total [#size] exceeds this. That bounds its memory,
  /// and encoding it takes a few ms.
  int BATCH_SIZE_MAX = 64 << 10;

  long id();

  int part();

  /// Returns who receives the event: at most two parties, of which a room comes first. A room
  /// stands for its members at this point in the log. Live delivery and catching up both follow it.
  List<Party> audience();

  /// An event in a conversation. An account that catches up gets it only while it takes part.
  sealed interface InConversation extends ChatEvent {
    ConversationId conversation();

    @Override
    default List<Party> audience() {
      return Party.of(conversation());
    }
  }

  /// An event about the message `seq`. It is not replayed once that message has expired.
  sealed interface AboutMessage extends InConversation {
    long seq();
  }

  /// Returns the text of a message, edit or announcement, and otherwise an empty string.
  default String text() {
    return this instanceof MessageSent sent ? sent.content().text() : "";
  }

  /// Returns the estimated size of the encoded event, in characters. IRC needs a line with its own
  /// header for each line of the text and for each file, so a short text can be large.
  default long size() {
    int files = this instanceof MessageSent sent ? sent.content().files().size() : 0;
    return text().length() + LINE_SIZE * (Math.max(1, text().lines().count()) + files);
  }

  /// A new message. A client that catches up later receives the message with all edits and
  /// deletions applied. See [Message] for the components that are not described here.
  ///
  /// @param replyTo for a reply, the seq of its parent message
  /// @param root for a reply, the seq of the first message of its thread
  /// @param notified the account ids of the members who are notified individually, in ascending
  ///   order
  record MessageSent(
      long id,
      int part,
      ConversationId conversation,
      long seq,
      long sender,
      long time,
      MessageContent content,
      Optional<Long> replyTo,
      String requestId,
      long edited,
      boolean deleted,
      boolean toAll,
      Optional<Long> root,
      List<Long> notified)
      implements AboutMessage {
    /// Creates the event of a plain message that notifies no one. If `replyTo` is given, that
    /// message is also taken as the root of the thread.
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
          MessageContent.plain(text),
          replyTo,
          requestId,
          0,
          false,
          false,
          replyTo,
          List.of());
    }

    /// Returns the event for a stored message, in the message's current state.
    public static MessageSent of(Message message, Optional<Long> root, List<Long> notified) {
      return new MessageSent(
          message.id(),
          0,
          message.conversation(),
          message.seq(),
          message.sender(),
          message.time(),
          message.content(),
          message.replyToSeq(),
          message.request().requestId(),
          message.edited(),
          message.deleted(),
          message.toAll(),
          root,
          notified);
    }

    /// Returns a copy of this event that shows the message as edited to `newText` at `time`.
    public MessageSent withText(String newText, long time) {
      return revised(content.with(newText, content.files()), time, false);
    }

    /// Returns a copy of this event in which the files with these ids are marked as removed.
    public MessageSent withFilesRemoved(List<String> ids) {
      List<Attachment> files = Attachment.markRemoved(content.files(), ids);
      return revised(content.with(content.text(), files), edited, deleted);
    }

    /// Returns a copy of this event that shows the message as deleted, without text or files.
    public MessageSent asTombstone() {
      return revised(content.with("", List.of()), 0, true);
    }

    private MessageSent revised(MessageContent newContent, long editTime, boolean isDeleted) {
      return new MessageSent(
          id,
          part,
          conversation,
          seq,
          sender,
          time,
          newContent,
          replyTo,
          requestId,
          editTime,
          isDeleted,
          toAll,
          root,
          isDeleted ? List.of() : notified);
    }
  }

  /// A message was edited. `message` is its id, and `edited` is the time of the edit. A client that
  /// catches up later receives the current text, or no event if the message has been deleted.
  record MessageEdited(
      long id,
      int part,
      ConversationId conversation,
      long seq,
      long message,
      String text,
      long edited)
      implements AboutMessage {
    /// Returns a copy of this event with the text and the time of a later edit.
    public MessageEdited withText(String newText, long time) {
      return new MessageEdited(id, part, conversation, seq, message, newText, time);
    }
  }

  /// Files were removed from a message. `message` is the id of that message, and `files` holds the
  /// ids of the removed files.
  record FilesRemoved(
      long id, int part, ConversationId conversation, long seq, long message, List<String> files)
      implements AboutMessage {}

  /// Messages were deleted or hidden by `account`.
  ///
  /// @param seqs the seqs of the messages, in ascending order
  /// @param messages the ids of the messages, in ascending order
  /// @param hidden whether the messages were only hidden from `account`, in which case no other
  ///   account receives the event
  /// @param reason empty if none was given
  record MessagesDeleted(
      long id,
      int part,
      ConversationId conversation,
      List<Long> seqs,
      List<Long> messages,
      long account,
      boolean hidden,
      String reason)
      implements AboutMessage {
    public MessagesDeleted {
      seqs = List.copyOf(seqs);
      messages = List.copyOf(messages);
    }

    /// Returns the newest message, which is the last to expire.
    @Override
    public long seq() {
      return seqs.getLast();
    }

    @Override
    public List<Party> audience() {
      return hidden ? List.of(Party.account(account)) : Party.of(conversation);
    }
  }

  /// Retention has deleted the conversation's messages up to `seq`. A client that catches up later
  /// receives only the last such event, and none about those messages.
  record Expired(long id, int part, ConversationId conversation, long seq)
      implements InConversation {}

  /// A reaction was added to a message, or removed from it.
  record Reacted(
      long id,
      int part,
      ConversationId conversation,
      long seq,
      long account,
      String emoji,
      boolean removed)
      implements AboutMessage {}

  /// `account` has read the conversation up to the message `seq`. An account that `account` has
  /// blocked does not receive the event.
  record ReadMoved(long id, int part, ConversationId conversation, long account, long seq)
      implements InConversation {
    @Override
    public List<Party> audience() {
      return conversation.isRoom() ? List.of(Party.account(account)) : Party.of(conversation);
    }
  }

  /// A room or its membership has changed. `by` made the change, and `account` is the affected
  /// account. A client that catches up later receives no topic or title that has been replaced.
  record RoomChanged(
      long id,
      int part,
      long room,
      RoomChange change,
      long account,
      long by,
      RoomChangeDetail detail,
      long time)
      implements ChatEvent {
    /// Returns a copy of this change of a topic or title, with the room's current one.
    public RoomChanged withTextOf(Room current, RoomOptions options) {
      RoomChangeDetail text =
          change == RoomChange.TOPIC
              ? new RoomChangeDetail.NewTopic(current.topic())
              : new RoomChangeDetail.NewTitle(options.title());
      return with(text);
    }

    public RoomChanged with(RoomChangeDetail other) {
      return new RoomChanged(id, part, room, change, account, by, other, time);
    }

    @Override
    public List<Party> audience() {
      return detail.isForMemberOnly()
          ? List.of(Party.account(account))
          : List.of(Party.room(room), Party.account(account));
    }
  }

  /// An account's tokens have been revoked: all tokens with a generation lower than `generation`
  /// are now invalid. The event is not sent to clients. Servers handle it by signing out the
  /// connections that use a revoked token.
  record TokensRevoked(long id, int part, long account, long generation, boolean deleted)
      implements ChatEvent {
    @Override
    public List<Party> audience() {
      return List.of(Party.account(account));
    }
  }

  /// Either `account` or `room` was renamed; the other is 0. The event is replayed only while
  /// `oldName` is still an alias. An external account gets it only for an account that it knows.
  record Renamed(long id, int part, long account, long room, String oldName) implements ChatEvent {
    @Override
    public List<Party> audience() {
      return List.of(room == 0 ? Party.ALL_ACCOUNTS : Party.room(room));
    }
  }

  /// An announcement to all users.
  record Announced(long id, int part, long time, String text) implements ChatEvent {
    @Override
    public List<Party> audience() {
      return List.of(Party.ALL_ACCOUNTS);
    }
  }

  /// The kinds of room change. The names are stored in the database. The protocol uses them in
  /// lower case as the values of the field `change`.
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
    CLOSED,
    /// Many accounts were added at once; the event names the last. Requires command version 6, like
    /// the next four.
    ADDED,
    /// From now on, `@all` notifies the room only if a moderator or an owner writes it.
    ALL_RESERVED,
    ALL_ALLOWED,
    /// An operator has put the room on hold. Like the next, it names no account.
    HELD,
    HOLD_LIFTED,
    /// An invitation was declined, withdrawn or revoked. Requires command version 5.
    UNINVITED;

    /// Returns whether the change replaces a text of the room.
    public boolean replacesText() {
      return this == TOPIC || this == TITLE;
    }

    /// Returns whether the change makes the account a member.
    public boolean isArrival() {
      return this == CREATED || this == JOINED;
    }

    /// Returns whether the change ends the account's membership.
    public boolean isDeparture() {
      return this == LEFT || this == KICKED;
    }
  }
}
