package holdfast.chat;

import holdfast.util.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// A search query; a text matches if it has every term. Any input is a valid query or has no words;
/// there are no syntax errors.
///
/// @param terms 1 to `TERMS_MAX` terms
public record SearchQuery(List<Term> terms) {
  public static final int TERMS_MAX = 16;

  /// Phones write other quotation marks than keyboards.
  private static final Pattern QUOTATION_MARK = Pattern.compile("[\"“”„‟«»]");

  public SearchQuery {
    terms = List.copyOf(terms);
    Check.that(!terms.isEmpty() && terms.size() <= TERMS_MAX, "%d terms", terms.size());
  }

  /// Consecutive words.
  ///
  /// @param prefix whether the last word may be only the beginning of a word
  public record Term(List<String> words, boolean prefix) {
    public Term {
      words = List.copyOf(words);
      Check.that(!words.isEmpty(), "a term without words");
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

  /// Parses a user's query: words, `prefixes*`, and "words in quotes" for a phrase. Anything that
  /// is not a word is ignored, and an unclosed quote ends with the text. Empty if there are no
  /// words, or more than `TERMS_MAX` terms.
  public static Optional<SearchQuery> parse(String text) {
    List<Term> terms = new ArrayList<>();
    boolean quoted = false;
    for (String piece : QUOTATION_MARK.split(text, -1)) {
      if (quoted) {
        addTerm(piece, false, terms);
      } else {
        for (String word : piece.split("\\s+", -1)) {
          addTerm(word, word.endsWith("*"), terms);
        }
      }
      quoted = !quoted;
    }
    return terms.isEmpty() || terms.size() > TERMS_MAX
        ? Optional.empty()
        : Optional.of(new SearchQuery(terms));
  }

  private static void addTerm(String text, boolean prefix, List<Term> terms) {
    List<String> words = SearchWords.of(text);
    if (!words.isEmpty()) {
      terms.add(new Term(words, prefix));
    }
  }

  /// Whether a text with these words has all terms.
  public boolean matches(List<String> words) {
    return terms.stream().allMatch(term -> term.isIn(words));
  }
}
