package holdfast.session;

import holdfast.chat.ChatMachine.ApplyResult;
import holdfast.chat.Command;

/// An applied log entry and its result.
///
/// @param bytes the length of the encoded command
public record AppliedEntry(long id, long index, Command command, ApplyResult applied, int bytes) {}
