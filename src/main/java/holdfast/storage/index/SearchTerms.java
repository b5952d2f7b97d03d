package holdfast.storage.index;

import holdfast.chat.SearchQuery;
import holdfast.chat.SearchWords;
import holdfast.chat.model.Attachment;
import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Message;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;

/// Builds the terms of the full-text index, and the query expressions for it. A message is indexed
/// under:
///
/// - its words, and those of its file names;
/// - the prefixes of those words, so that a prefix search need not read the posting list of every
///   matching word;
/// - its room or its two accounts, so that a search reads only messages that the user may see.
///
/// Words consist only of letters and digits, so user input cannot contain query syntax.
public final class SearchTerms {
  /// The length of the word prefixes that are indexed. To search for a longer prefix, only this
  /// many characters are looked up, and each hit is then verified against the message text. A
  /// shorter prefix cannot be looked up in the index at all.
  static final int PREFIX_LENGTH = 3;

  /// The maximum number of rooms named in an index query. If an account is in more rooms than this,
  /// the index is queried without a room filter, and access is checked for each hit.
  public static final int ROOMS_MAX = 64;

  private static final String PREFIX = "-";
  private static final String ACCOUNT = "_a";
  private static final String ROOM = "_r";
  private static final String HAS_FILE = "_f";

  private SearchTerms() {}

  /// Returns the text to index for a message. The index records only which words occur, so each is
  /// converted once. That matters most for scripts in which every character is a word.
  static String documentOf(ConversationId conversation, String text, List<Attachment> files) {
    StringBuilder document = new StringBuilder(text.length() * 2);
    for (String found : new LinkedHashSet<>(SearchWords.of(Message.searchedText(text, files)))) {
      String word = SearchWords.indexed(found);
      document.append(word).append(' ');
      String prefix = SearchWords.prefix(word, PREFIX_LENGTH);
      if (length(prefix) == PREFIX_LENGTH) {
        document.append(PREFIX).append(prefix).append(' ');
      }
    }
    if (!files.isEmpty()) {
      document.append(HAS_FILE).append(' ');
    }
    if (conversation.isRoom()) {
      document.append(ROOM).append(conversation.roomId());
    } else {
      document.append(ACCOUNT).append(conversation.low());
      document.append(' ').append(ACCOUNT).append(conversation.high());
    }
    return document.toString();
  }

  /// Returns an FTS5 expression that matches every message that fits the query and is visible to
  /// the account. It may match other messages, too. Returns empty if the index cannot narrow the
  /// search.
  public static Optional<String> expressionOf(
      SearchQuery query, long account, List<Long> rooms, Optional<ConversationId> conversation) {
    List<String> all = new ArrayList<>();
    for (SearchQuery.Term term : query.terms()) {
      int last = term.words().size() - 1;
      for (int i = 0; i <= last; i++) {
        String word = SearchWords.indexed(term.words().get(i));
        if (i < last || !term.prefix()) {
          all.add(quoted(word));
        } else if (length(word) >= PREFIX_LENGTH) {
          all.add(quoted(PREFIX + SearchWords.prefix(word, PREFIX_LENGTH)));
        }
      }
    }
    if (query.hasFile()) {
      all.add(quoted(HAS_FILE));
    }
    if (conversation.isPresent()) {
      ConversationId only = conversation.get();
      if (only.isRoom()) {
        all.add(quoted(ROOM + only.roomId()));
      } else {
        all.add(quoted(ACCOUNT + only.low()));
        all.add(quoted(ACCOUNT + only.high()));
      }
    } else if (rooms.size() <= ROOMS_MAX) {
      List<String> scopes = new ArrayList<>();
      scopes.add(quoted(ACCOUNT + account));
      rooms.forEach(room -> scopes.add(quoted(ROOM + room)));
      all.add("(" + String.join(" OR ", scopes) + ")");
    }
    return all.isEmpty() ? Optional.empty() : Optional.of(String.join(" AND ", all));
  }

  private static String quoted(String term) {
    return "\"" + term + "\"";
  }

  private static int length(String word) {
    return word.codePointCount(0, word.length());
  }
}
