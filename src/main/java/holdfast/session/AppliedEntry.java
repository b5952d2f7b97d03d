package holdfast.session;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;

/// An applied log entry and its result.
///
/// @param bytes the length of the encoded command
/// @param nanos how long this server took to apply it, which must not affect any replicated state
public record AppliedEntry(
    long id, long index, Command command, ApplyResult applied, int bytes, long nanos) {}
