package holdfast.chat.model;

import java.util.Optional;

/// Records which account or conversation an entry of an export has become. Items are kept after the
/// import, so that repeating it changes nothing.
///
/// @param id identifies the entry, and differs between exports
/// @param source identifies the export
/// @param account 0 for a conversation
/// @param locked whether the conversation is being imported, and takes no other writes
public record ImportItem(
    long id, long source, long account, Optional<ConversationId> conversation, boolean locked) {
  /// The item of an account.
  public static ImportItem of(long id, long source, long account) {
    return new ImportItem(id, source, account, Optional.empty(), false);
  }

  /// The item of a conversation whose import begins.
  public static ImportItem of(long id, long source, ConversationId conversation) {
    return new ImportItem(id, source, 0, Optional.of(conversation), true);
  }

  /// This item after its import has ended.
  public ImportItem unlocked() {
    return new ImportItem(id, source, account, conversation, false);
  }
}
