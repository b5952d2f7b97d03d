package holdfast.service.read;

import holdfast.api.OkPayload;
import holdfast.wire.ClientCodec;
import java.util.List;
import java.util.Map;

/// Estimates the size of a page's items on the wire, so that the page ends before its frame is too
/// large (DESIGN, rule 21).
///
/// @param pageBytes limit for all items of a page
public record PageBudget(long pageBytes) {
  /// Allowance for the fields around the items: type, id and `more`.
  private static final int FRAME_BYTES = 1_024;

  /// Allowance for the field names, numbers and names of one item.
  private static final int ITEM_BYTES = 512;

  /// Allowance for one reaction: a username with its quotes and comma, plus the JSON syntax around
  /// the emoji.
  private static final int REACTION_BYTES = 40;

  /// Size of the longest possible username, including its quotes and comma. Former guests have the
  /// longest names.
  private static final int NAME_BYTES = 50;

  /// The maximum number of bytes that one seq takes in a JSON array, including its comma.
  private static final int SEQ_BYTES = 17;

  /// Size of the longest JSON escape sequence.
  private static final int ESCAPE_BYTES = 6;

  public static PageBudget ofFrame() {
    return new PageBudget(ClientCodec.LINE_BYTES_MAX - FRAME_BYTES);
  }

  public long bytesOf(OkPayload.HistoryMessage message) {
    long bytes = ITEM_BYTES + textBytes(message.text());
    int names =
        message.notifies().size()
            + message.mentions().size()
            + message.thread().map(one -> one.repliers().size()).orElse(0);
    bytes += (long) NAME_BYTES * names;
    for (OkPayload.FileInfo file : message.files()) {
      bytes += ITEM_BYTES + textBytes(file.name());
    }
    for (Map.Entry<String, List<String>> reaction : message.reactions().entrySet()) {
      bytes += textBytes(reaction.getKey()) + (long) REACTION_BYTES * reaction.getValue().size();
    }
    return bytes;
  }

  long bytesOf(OkPayload.Conversation conversation) {
    return ITEM_BYTES
        + conversation.unreadSeqs().map(seqs -> (long) SEQ_BYTES * (seqs.size() + 2)).orElse(0L)
        + conversation.last().map(last -> textBytes(last.text())).orElse(0L);
  }

  long bytesOf(Map.Entry<String, String> preference) {
    return "'':'',".length() + textBytes(preference.getKey()) + textBytes(preference.getValue());
  }

  long bytesOf(OkPayload.RoomInfo room) {
    return ITEM_BYTES + textBytes(room.topic());
  }

  /// Returns an upper bound for the length of `text` as a JSON string in UTF-8.
  private static long textBytes(String text) {
    long bytes = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < ' ' || c == '"' || c == '\\' || c == 0x7f) {
        bytes += ESCAPE_BYTES;
      } else if (c < 0x80) {
        bytes += 1;
      } else {
        bytes += 3;
      }
    }
    return bytes;
  }
}
