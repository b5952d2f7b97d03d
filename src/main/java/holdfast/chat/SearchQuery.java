package holdfast.chat;

import holdfast.util.CaseMapping;
import holdfast.util.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A search query. A text matches if it contains every term. There are no syntax errors: any input
/// is either a valid query or has nothing to search for.
///
/// @param terms up to `TERMS_MAX` terms; may be empty only if there is a filter
/// @param from the sender's name in `from:NAME`, in lower case and without `@`
/// @param in the value of `in:`, in lower case: `@account`, `#room`, or a room's name or title
/// @param hasFile whether only messages with files match (`has:file`)
public record SearchQuery(
    List<Term> terms, Optional<String> from, Optional<String> in, boolean hasFile) {
  public static final int TERMS_MAX = 16;

  /// Matches a quotation mark, including the typographic ones that phone keyboards insert
  /// automatically.
  private static final Pattern QUOTATION_MARK = Pattern.compile("[\"“”„‟«»]");

  private static final Pattern FILTER = Pattern.compile("from:@?([^@]+)|in:([@#]?[^@#]+)");

  public SearchQuery {
    terms = List.copyOf(terms);
    Check.that(terms.size() <= TERMS_MAX, "search query has too many terms: %d", terms.size());
  }

  /// A phrase of one or more consecutive words.
  ///
  /// @param prefix whether the last word also matches as a prefix
  public record Term(List<String> words, boolean prefix) {
    public Term {
      words = List.copyOf(words);
      Check.that(!words.isEmpty(), "search term has no words");
    }

    private boolean isIn(List<String> text) {
      for (int from = 0; from + words.size() <= text.size(); from++) {
        if (isAt(text, from)) {
          return true;
        }
      }
      return false;
    }

    private boolean isAt(List<String> text, int from) {
      int last = words.size() - 1;
      for (int i = 0; i <= last; i++) {
        String word = text.get(from + i);
        boolean fits =
            (i == last && prefix) ? word.startsWith(words.get(i)) : word.equals(words.get(i));
        if (!fits) {
          return false;
        }
      }
      return true;
    }
  }

  /// Parses a user's query: words, `prefixes*`, "quoted phrases", and the filters `has:file`,
  /// `from:NAME`, `in:NAME` and `in:"A TITLE"`. If a filter occurs twice, the last value wins.
  /// Anything else is ignored, and an unclosed quote extends to the end of the text. Returns empty
  /// if there are neither words nor filters, or more than `TERMS_MAX` terms.
  public static Optional<SearchQuery> parse(String text) {
    List<Term> terms = new ArrayList<>();
    Optional<String> from = Optional.empty();
    Optional<String> in = Optional.empty();
    boolean hasFile = false;
    boolean quoted = false;
    boolean isTitleNext = false;
    for (String piece : QUOTATION_MARK.split(text, -1)) {
      if (quoted && isTitleNext) {
        in = piece.isBlank() ? in : Optional.of(CaseMapping.lower(piece.strip()));
      } else if (quoted) {
        addTerm(piece, false, terms);
      } else {
        for (String word : piece.split("\\s+", -1)) {
          Matcher filter = FILTER.matcher(CaseMapping.lower(word));
          isTitleNext = word.equalsIgnoreCase("in:");
          if (isTitleNext) {
            continue;
          }
          if (word.equalsIgnoreCase("has:file")) {
            hasFile = true;
          } else if (!filter.matches()) {
            addTerm(word, word.endsWith("*"), terms);
          } else if (filter.group(1) != null) {
            from = Optional.of(filter.group(1));
          } else {
            in = Optional.of(filter.group(2));
          }
        }
      }
      quoted = !quoted;
    }
    return (terms.isEmpty() && from.isEmpty() && in.isEmpty() && !hasFile)
            || terms.size() > TERMS_MAX
        ? Optional.empty()
        : Optional.of(new SearchQuery(terms, from, in, hasFile));
  }

  private static void addTerm(String text, boolean prefix, List<Term> terms) {
    List<String> words = SearchWords.of(text);
    if (!words.isEmpty()) {
      terms.add(new Term(words, prefix));
    }
  }

  /// Returns whether a text with these words contains all terms.
  public boolean matches(List<String> words) {
    return terms.stream().allMatch(term -> term.isIn(words));
  }
}
