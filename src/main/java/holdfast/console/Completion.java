package holdfast.console;

import holdfast.api.NameSyntax;
import holdfast.util.Emoji;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jline.reader.Candidate;
import org.jline.reader.Completer;
import org.jline.reader.CompletingParsedLine;
import org.jline.reader.LineReader;
import org.jline.reader.ParsedLine;
import org.jline.reader.Parser;
import org.jline.reader.impl.CompletionMatcherImpl;

/// Tab completion for commands and their arguments, account names, room names and emoji. The four
/// collections below are not copies: other threads keep adding to them.
///
/// @param people account names
/// @param realNames real names by account
/// @param rooms room names
/// @param titles titles by room
record Completion(
    Collection<String> people,
    Map<String, String> realNames,
    Collection<String> rooms,
    Map<String, String> titles)
    implements Completer {
  /// Maximum number of candidates.
  private static final int CANDIDATES_MAX = 24;

  /// Commands are listed with their descriptions only if at most this many of them match.
  private static final int DESCRIBED_MAX = 6;

  @Override
  public void complete(LineReader reader, ParsedLine line, List<Candidate> candidates) {
    candidates.addAll(candidates(line.words().getFirst(), line.wordIndex() == 0, line.word()));
  }

  /// Returns the possible completions of `word`.
  ///
  /// @param first the part of the line that precedes `word`; if `word` starts the line, `word`
  ///   itself
  List<Candidate> candidates(String first, boolean isFirst, String word) {
    String sought = NameSyntax.foldForSearch(word);
    if (isFirst && word.startsWith("/")) {
      return commands(word.toLowerCase(Locale.ROOT));
    }
    if (word.startsWith("@")) {
      return accounts("@", sought.substring(1));
    }
    if (word.startsWith("#")) {
      return rooms(sought.substring(1));
    }
    if (word.startsWith(":") && word.length() > 1) {
      return emoji(word);
    }
    if (!isFirst && first.matches("(?s)/\\S.*")) {
      String[] before = first.substring(1).split("\\s+", -1);
      Optional<Parameter> parameter =
          Commands.find(before[0])
              .flatMap(entry -> entry.parameters().stream().skip(before.length - 1L).findFirst());
      if (before.length == 1 || parameter.filter(one -> !one.choices().isEmpty()).isPresent()) {
        return parameter.map(one -> arguments(one, word)).orElse(List.of());
      }
    }
    // Complete any other word as an account name, even though it does not start with `@`.
    return word.isEmpty() ? List.of() : accounts("@", sought);
  }

  private static List<Candidate> commands(String word) {
    List<Commands.Entry> fitting =
        Commands.ALL.stream().filter(entry -> ("/" + entry.name()).startsWith(word)).toList();
    boolean described = fitting.size() <= DESCRIBED_MAX;
    return fitting.stream()
        .map(entry -> {
          String summary = CommandHelp.describe(entry).getFirst();
          return candidate("/" + entry.name(), described ? summary : null);
        })
        .toList();
  }

  private static Candidate candidate(String value, String about) {
    return new Candidate(value, value, null, about, null, null, true);
  }

  private static List<Candidate> emoji(String word) {
    String start = Emoji.all().containsKey(word.substring(1)) ? word + ":" : word;
    return shortened(
        Emoji.all().entrySet().stream()
            .filter(entry -> (":" + entry.getKey() + ":").startsWith(start))
            .sorted(Map.Entry.comparingByKey())
            .map(entry -> {
              String value = ":" + entry.getKey() + ":";
              return new Candidate(
                  value, value + " " + entry.getValue(), null, null, null, null, true);
            }));
  }

  private List<Candidate> arguments(Parameter parameter, String word) {
    return switch (parameter.names()) {
      case NONE -> choices(parameter.choices().stream(), word);
      case ACCOUNTS -> accounts("", NameSyntax.foldForSearch(word));
      case ROOMS -> rooms(NameSyntax.foldForSearch(word));
      case COMMANDS -> choices(Commands.ALL.stream().map(Commands.Entry::name), word);
    };
  }

  /// Returns the rooms in which the name, or any word of the title, starts with `sought`. A name
  /// that is typed in full is the only candidate.
  private List<Candidate> rooms(String sought) {
    if (rooms.contains("#" + sought)) {
      return List.of(candidate("#" + sought, null));
    }
    return shortened(
        rooms.stream()
            .filter(room ->
                room.startsWith("#" + sought)
                    || NameSyntax.foldForSearch(" " + titles.getOrDefault(room, ""))
                        .contains(" " + sought))
            .sorted()
            .map(room ->
                candidate(
                    room,
                    titles.containsKey(room) ? TerminalSanitizer.line(titles.get(room)) : null)));
  }

  /// Returns the accounts whose name starts with `sought`. If there are none, matches the words of
  /// real names instead. A name that is typed in full is the only candidate.
  private List<Candidate> accounts(String prefix, String sought) {
    if (people.contains(sought) || (!prefix.isEmpty() && NameSyntax.mentionsAll(sought))) {
      return List.of(candidate(prefix + sought, null));
    }
    List<Candidate> byName = choices(people.stream().map(prefix::concat), prefix + sought);
    if (!byName.isEmpty()) {
      return byName;
    }
    return choices(
        realNames.entrySet().stream()
            .filter(
                entry -> NameSyntax.foldForSearch(" " + entry.getValue()).contains(" " + sought))
            .map(entry -> prefix + entry.getKey()),
        "");
  }

  private static List<Candidate> choices(Stream<String> choices, String start) {
    return shortened(
        choices
            .filter(choice -> choice.startsWith(start))
            .sorted()
            .map(choice -> candidate(choice, null)));
  }

  /// Omits the middle of a long, sorted list, and says so. The last candidate stays, so that the
  /// common prefix is that of the whole list.
  private static List<Candidate> shortened(Stream<Candidate> sorted) {
    List<Candidate> all = sorted.toList();
    if (all.size() <= CANDIDATES_MAX) {
      return all;
    }
    String omitted = "and " + (all.size() - CANDIDATES_MAX) + " more: keep typing";
    return Stream.concat(
            all.stream().limit(CANDIDATES_MAX - 1),
            Stream.of(candidate(all.getLast().value(), omitted)))
        .toList();
  }

  /// A completion matcher that falls back to the full list of candidates if JLine's own matching
  /// finds nothing. This is needed when the user types a real name, because it is completed to an
  /// account name that may look entirely different.
  static final class Matcher extends CompletionMatcherImpl {
    @Override
    public void compile(
        Map<LineReader.Option, Boolean> options,
        boolean prefix,
        CompletingParsedLine line,
        boolean caseInsensitive,
        int errors,
        String originalGroupName) {
      super.compile(options, prefix, line, caseInsensitive, errors, originalGroupName);
      matchers.add(all -> all);
    }
  }

  /// Finds the word at the cursor. Quotes have no meaning: `don't` is one word.
  static final class WordParser implements Parser {
    @Override
    public ParsedLine parse(String line, int cursor, ParseContext context) {
      // JLine gives the cursor position in code points, so convert it to a `char` index.
      int end = line.offsetByCodePoints(0, cursor);
      int from = end;
      while (from > 0 && !Character.isWhitespace(line.charAt(from - 1))) {
        from--;
      }
      return new WordAtCursor(line, cursor, from, line.substring(from, end));
    }

    @Override
    public boolean isEscapeChar(char ch) {
      return false;
    }
  }

  /// @param from the index at which the word starts
  private record WordAtCursor(String line, int cursor, int from, String word)
      implements ParsedLine {
    @Override
    public int wordCursor() {
      return word.length();
    }

    @Override
    public int wordIndex() {
      return line.substring(0, from).isBlank() ? 0 : 1;
    }

    @Override
    public List<String> words() {
      return wordIndex() == 0 ? List.of(word) : List.of(line.substring(0, from).strip(), word);
    }
  }
}
