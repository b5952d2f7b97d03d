package holdfast.chat.model;

import java.util.Optional;

/// Maps an entry of an export to the account or conversation that it was imported as. Items are
/// kept after the import, which makes the import idempotent.
///
/// @param id identifies the entry, and differs between exports
/// @param source identifies the export
/// @param account the account's id, or 0 for a conversation
/// @param locked whether the conversation is still being imported, and rejects other writes
public record ImportItem(
    long id, long source, long account, Optional<ConversationId> conversation, boolean locked) {
  /// Returns the item of an account.
  public static ImportItem of(long id, long source, long account) {
    return new ImportItem(id, source, account, Optional.empty(), false);
  }

  /// Returns the locked item of a conversation whose import is starting.
  public static ImportItem of(long id, long source, ConversationId conversation) {
    return new ImportItem(id, source, 0, Optional.of(conversation), true);
  }

  /// Returns an unlocked copy of this item.
  public ImportItem unlocked() {
    return new ImportItem(id, source, account, conversation, false);
  }
}
