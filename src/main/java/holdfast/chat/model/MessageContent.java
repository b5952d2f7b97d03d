package holdfast.chat.model;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_DEFAULT;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonInclude;
import holdfast.util.Since;
import java.util.List;

/// What the sender put into a message. The SEND command, the stored [Message] and its event share
/// this record. It contains no ids of log entries, so it needs no translation between timelines.
///
/// `Since` has a literal command version here, because `Command` is in a higher package.
///
/// @param notice whether bots must not reply to the message, which prevents loops between bots
/// @param files the attachments
/// @param broadcast whether a reply is also shown outside its thread
public record MessageContent(
    String text,
    @JsonInclude(NON_DEFAULT) boolean notice,
    @JsonInclude(NON_EMPTY) List<Attachment> files,
    @Since(3) @JsonInclude(NON_DEFAULT) boolean broadcast) {
  /// Returns content that consists only of `text`.
  public static MessageContent plain(String text) {
    return new MessageContent(text, false, List.of(), false);
  }

  /// Returns whether [#plain] can restore this content from its text.
  public boolean isPlain() {
    return !notice && files.isEmpty() && !broadcast;
  }

  /// Returns a copy with another text and other attachments.
  public MessageContent with(String newText, List<Attachment> newFiles) {
    return new MessageContent(newText, notice, newFiles, broadcast);
  }

  /// Returns this content for a message that is not a reply.
  public MessageContent withoutBroadcast() {
    return broadcast ? new MessageContent(text, notice, files, false) : this;
  }
}
