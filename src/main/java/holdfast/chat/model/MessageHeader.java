package holdfast.chat.model;

/// The fields of a [Message] that the rules check. Unlike the whole message, they take the same
/// time to read however long its text is.
public record MessageHeader(
    long id, ConversationId conversation, long seq, long sender, boolean deleted) {}
