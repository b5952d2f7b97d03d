package holdfast.chat;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import holdfast.chat.model.MessageContent;
import holdfast.chat.model.RequestKey;
import java.util.Optional;

/// Creates stored messages for tests.
public final class TestMessages {
  private TestMessages() {}

  public static Message plain(
      long id,
      ConversationId conversation,
      long seq,
      long sender,
      long time,
      String text,
      Optional<Long> replyTo,
      Optional<Long> replyToSeq,
      RequestKey request) {
    return new Message(
        id,
        conversation,
        seq,
        sender,
        time,
        MessageContent.plain(text),
        replyTo,
        replyToSeq,
        request,
        0,
        false,
        false,
        0);
  }
}
