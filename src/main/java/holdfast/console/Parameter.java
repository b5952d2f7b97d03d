package holdfast.console;

import static holdfast.console.Arguments.check;
import static holdfast.console.Arguments.stripMessage;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A declared argument of a command. The usage line, the parser and tab completion all follow from
/// these declarations.
///
/// @param label how the usage line shows the argument
/// @param form matches the argument at the start of the remaining text, as group 1
/// @param names the names that Tab offers
/// @param choices the keywords that Tab offers
record Parameter(
    String label, Pattern form, boolean isRequired, Names names, List<String> choices) {
  enum Names {
    NONE,
    ACCOUNTS,
    ROOMS,
    COMMANDS
  }

  /// Declares an argument that consists of the whole words that `regex` matches.
  static Parameter matching(String label, String regex) {
    String form = "(?s)\\s*?(" + regex + ")(\\s|\\z)";
    form = form.replace("\\s", "\\p{javaWhitespace}").replace("\\S", "\\P{javaWhitespace}");
    return new Parameter(label, Pattern.compile(form), true, Names.NONE, List.of());
  }

  static Parameter word(String label) {
    return matching(label, "\\S+");
  }

  /// Declares an argument that takes the rest of the line.
  static Parameter text(String label) {
    return matching(label, ".+");
  }

  /// Declares one of several keywords, in any case. Its value is in lower case.
  static Parameter choice(String... words) {
    String label = String.join("|", words);
    Pattern form = matching(label, "(?i)" + label).form;
    return new Parameter(label, form, true, Names.NONE, List.of(words));
  }

  Parameter optional() {
    return new Parameter("[" + label + "]", form, false, names, choices);
  }

  /// Makes this argument optional without advertising that in the usage line.
  Parameter omissible() {
    return new Parameter(label, form, false, names, choices);
  }

  Parameter completing(Names offered) {
    return new Parameter(label, form, isRequired, offered, choices);
  }

  /// The arguments of one line.
  ///
  /// @param command the command's name
  /// @param all the text after the command's name
  /// @param values one per parameter; an empty string if it was omitted
  record Values(String command, String all, List<String> values) {
    /// Assigns `text` to `parameters` from left to right. An optional one takes what it matches.
    ///
    /// @throws Arguments.UsageException if a required argument is missing, or text is left over
    static Values parse(String command, List<Parameter> parameters, String text) {
      List<String> values = new ArrayList<>();
      String rest = text;
      for (Parameter parameter : parameters) {
        Matcher match = parameter.form.matcher(rest);
        boolean found = match.lookingAt();
        check(found || !parameter.isRequired);
        String value = found ? match.group(1) : "";
        values.add(parameter.choices.isEmpty() ? value : value.toLowerCase(Locale.ROOT));
        rest = found ? stripMessage(rest.substring(match.end())) : rest;
      }
      check(rest.isEmpty());
      return new Values(command, text, values);
    }

    String get(int index) {
      return values.get(index);
    }

    List<Long> numbers(int index) {
      return Stream.of(get(index).split("\\D+", -1))
          .filter(digits -> !digits.isEmpty())
          .map(Long::valueOf)
          .toList();
    }

    Optional<Long> number(int index) {
      return numbers(index).stream().findFirst();
    }
  }
}
