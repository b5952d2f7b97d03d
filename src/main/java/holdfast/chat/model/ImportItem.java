package holdfast.chat.model;

import java.util.Optional;

/// The record of an imported user or channel. It maps a user or channel in another chat system's
/// export to the account or conversation that was created for it. Items are kept after the import,
/// so that a repeated import can skip what is already there.
///
/// @param id identifies the user or channel within one export; the same user or channel has a
///   different id in another export
/// @param source identifies the export
/// @param account the account's id, or 0 for a conversation
/// @param locked whether the conversation is still being imported, in which case other writes to it
///   are rejected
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
