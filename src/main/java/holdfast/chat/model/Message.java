package holdfast.chat.model;

import java.util.List;
import java.util.Optional;

/// A stored message in its current state, after edits and deletion.
///
/// @param id the id of the command that sent it, so ids ascend in log order
/// @param seq its sequence number in the conversation, which starts at 1 and has no gaps
/// @param time the command's time, which never decreases along the log; users see [#sentAt] instead
/// @param replyTo for a reply, the id of its parent message
/// @param replyToSeq for a reply, the seq of its parent message
/// @param request the key that identifies a retry of the SEND
/// @param edited the time of the last EDIT, or 0 if it was never edited
/// @param deleted whether only a tombstone without text and files is left
/// @param toAll whether the message mentions all members of its room, as with `@all`
/// @param originalTime when an imported message was originally sent, or 0 if the message was not
///   imported. It is also 0 for a message imported before command version 3, whose original time is
///   stored in its request id
public record Message(
    long id,
    ConversationId conversation,
    long seq,
    long sender,
    long time,
    MessageContent content,
    Optional<Long> replyTo,
    Optional<Long> replyToSeq,
    RequestKey request,
    long edited,
    boolean deleted,
    boolean toAll,
    long originalTime) {
  /// The prefix of an imported message's request id. The prefix contains a tab, which is not
  /// allowed in a client's request id, so clients cannot pass off their messages as imported.
  public static final String IMPORTED_ID_PREFIX = "import\t";

  /// Returns the message's current text.
  public String text() {
    return content.text();
  }

  /// Returns the message's current attachments.
  public List<Attachment> files() {
    return content.files();
  }

  /// Returns a copy of this reply that also appears in the room's main view.
  public Message asBroadcast() {
    MessageContent shown = new MessageContent(text(), content.notice(), files(), true);
    return new Message(
        id,
        conversation,
        seq,
        sender,
        time,
        shown,
        replyTo,
        replyToSeq,
        request,
        edited,
        deleted,
        toAll,
        originalTime);
  }

  /// Returns the fields that the rules check.
  public MessageHeader header() {
    return new MessageHeader(id, conversation, seq, sender, deleted);
  }

  /// Returns the searchable text of a message: its own text, followed by the names of its files.
  public static String searchedText(String text, List<Attachment> files) {
    return files.stream().map(Attachment::name).reduce(text, (all, name) -> all + "\n" + name);
  }

  /// Returns the request id for an imported message.
  ///
  /// @param nonce makes the id unique; must not contain a tab
  public static String importedRequestId(String nonce) {
    return IMPORTED_ID_PREFIX + nonce;
  }

  /// Returns the request id for an imported message, in the format used before command version 3.
  /// This format embeds the message's original time in the id, because the schema of those command
  /// versions has no column for that time.
  public static String importedRequestId(long originalTime, String nonce) {
    return importedRequestId(originalTime + "\t" + nonce);
  }

  /// Returns whether the message was imported from another chat system.
  public boolean isImported() {
    return request.requestId().startsWith(IMPORTED_ID_PREFIX);
  }

  /// Returns when the message was sent. For an imported message, this is its original time.
  public long sentAt() {
    return sentAt(request.requestId(), time, originalTime);
  }

  /// Computes [#sentAt()] from the columns of a message's row. Messages imported before command
  /// version 3 have their original time embedded in the request id. If that embedded time is
  /// corrupt, returns `time`.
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

  /// An account's emoji reaction to a message.
  ///
  /// @param id the id of the REACT that added it
  /// @param message the message's id
  public record Reaction(long id, long message, String emoji, long account) {}
}
