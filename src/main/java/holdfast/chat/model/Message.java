package holdfast.chat.model;

import java.util.List;
import java.util.Optional;

/// A stored message in its current state, after edits and deletion.
///
/// @param id the id of the SEND; rows are in log order
/// @param seq its number in the conversation, from 1 without gaps
/// @param time that of the command, which never decreases along the log; people see `sentAt`
/// @param replyTo the id of the answered message
/// @param replyToSeq that message's seq
/// @param request identifies a repeat of the SEND
/// @param edited time of the last EDIT; 0: never edited
/// @param deleted whether only a tombstone without text and files is left
/// @param originalTime when an imported message was sent; 0 if its request id has that (`sentAt`)
/// @param broadcast whether a reply is also shown outside its thread
public record Message(
    long id,
    ConversationId conversation,
    long seq,
    long sender,
    long time,
    String text,
    Optional<Long> replyTo,
    Optional<Long> replyToSeq,
    RequestKey request,
    long edited,
    boolean deleted,
    Message.Kind kind,
    List<Attachment> files,
    long originalTime,
    boolean broadcast) {
  /// Begins the request id of an imported message. Clients cannot send a tab in a request id.
  public static final String IMPORTED_ID_PREFIX = "import\t";

  /// In the order of their numbers on disk, which must not change.
  public enum Kind {
    PLAIN,
    /// No program may answer it, so that two of them never answer each other.
    NOTICE,
    /// It mentions all members of the room: `@all`.
    TO_ALL,
    /// A webhook's notice that mentions all members of the room.
    NOTICE_TO_ALL;

    /// Whether programs must not answer the message.
    public boolean isNotice() {
      return this == NOTICE || this == NOTICE_TO_ALL;
    }

    /// Whether the message mentions all members of its room.
    public boolean isToAll() {
      return this == TO_ALL || this == NOTICE_TO_ALL;
    }
  }

  /// A message without an original time that is no broadcast.
  public Message(
      long id,
      ConversationId conversation,
      long seq,
      long sender,
      long time,
      String text,
      Optional<Long> replyTo,
      Optional<Long> replyToSeq,
      RequestKey request,
      long edited,
      boolean deleted,
      Message.Kind kind,
      List<Attachment> files) {
    this(
        id,
        conversation,
        seq,
        sender,
        time,
        text,
        replyTo,
        replyToSeq,
        request,
        edited,
        deleted,
        kind,
        files,
        0,
        false);
  }

  /// The text, followed by the names of the files.
  public static String searchedText(String text, List<Attachment> files) {
    return files.stream().map(Attachment::name).reduce(text, (all, name) -> all + "\n" + name);
  }

  /// Returns the request id for an imported message.
  ///
  /// @param nonce makes the id unique; has no tab
  public static String importedRequestId(String nonce) {
    return IMPORTED_ID_PREFIX + nonce;
  }

  /// Returns the request id for a message that is imported before command version 3. There is no
  /// column for its original time yet, so the id contains it.
  public static String importedRequestId(long originalTime, String nonce) {
    return importedRequestId(originalTime + "\t" + nonce);
  }

  /// Whether the message was sent in another chat.
  public boolean isImported() {
    return request.requestId().startsWith(IMPORTED_ID_PREFIX);
  }

  /// The time at which the message was sent, here or in another chat.
  public long sentAt() {
    return sentAt(request.requestId(), time, originalTime);
  }

  /// Returns the `sentAt` of a row. A damaged request id yields `time`.
  public static long sentAt(String requestId, long time, long originalTime) {
    if (!requestId.startsWith(IMPORTED_ID_PREFIX)) {
      return time;
    }
    int end = requestId.indexOf('\t', IMPORTED_ID_PREFIX.length());
    try {
      return end < 0
          ? originalTime
          : Long.parseLong(requestId.substring(IMPORTED_ID_PREFIX.length(), end));
    } catch (NumberFormatException e) {
      return time;
    }
  }

  /// This message with a new text, edited at `time`.
  public Message withText(String newText, long time) {
    return new Message(
        id,
        conversation,
        seq,
        sender,
        this.time,
        newText,
        replyTo,
        replyToSeq,
        request,
        time,
        false,
        kind,
        files,
        originalTime,
        broadcast);
  }

  /// This message with other descriptions of its files.
  public Message withFiles(List<Attachment> newFiles) {
    return new Message(
        id,
        conversation,
        seq,
        sender,
        time,
        text,
        replyTo,
        replyToSeq,
        request,
        edited,
        deleted,
        kind,
        newFiles,
        originalTime,
        broadcast);
  }

  /// This reply, also shown outside its thread. It can be stored from command version 3 on.
  public Message asBroadcast() {
    return new Message(
        id,
        conversation,
        seq,
        sender,
        time,
        text,
        replyTo,
        replyToSeq,
        request,
        edited,
        deleted,
        kind,
        files,
        originalTime,
        true);
  }

  /// The tombstone of this message.
  public Message asTombstone() {
    return new Message(
        id,
        conversation,
        seq,
        sender,
        time,
        "",
        replyTo,
        replyToSeq,
        request,
        0,
        true,
        kind,
        List.of(),
        originalTime,
        broadcast);
  }

  /// An account's emoji on a message.
  ///
  /// @param id the id of the REACT that added it
  /// @param message the message's id
  public record Reaction(long id, long message, String emoji, long account) {}
}
