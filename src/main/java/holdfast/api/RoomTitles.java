package holdfast.api;

import holdfast.util.CaseMapping;
import java.text.Normalizer;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Finds rooms by their titles, which are not unique. The parameter `titles` maps the name of each
/// candidate room to its title, or to an empty string if it has none. Each search returns room
/// names, sorted.
public final class RoomTitles {
  /// Normalized titles are compared up to this length, in UTF-16 units. Every title fits, unless
  /// normalization expands it, which can make it 18 times as long.
  private static final int KEY_CHARACTERS_MAX = 160;

  private RoomTitles() {}

  /// Returns the rooms whose name or title equals the text. If the text is the `#name` of an
  /// existing room, returns only that room.
  public static List<String> resolve(String text, Map<String, String> titles) {
    Optional<String> explicit = NameSyntax.room(text).filter(titles::containsKey);
    if (explicit.isPresent()) {
      return List.of(explicit.get());
    }
    String wanted = key(text);
    return titles.keySet().stream()
        .filter(room -> !wanted.isEmpty())
        .filter(room -> key(room).equals(wanted) || key(titles.get(room)).equals(wanted))
        .sorted()
        .toList();
  }

  /// Returns the rooms whose title contains the text as whole words, ignoring case and accents.
  public static List<String> containing(String text, Map<String, String> titles) {
    String wanted = " " + NameSyntax.foldForSearch(key(text)) + " ";
    return titles.keySet().stream()
        .filter(room -> !titles.get(room).isEmpty())
        .filter(
            room -> (" " + NameSyntax.foldForSearch(key(titles.get(room))) + " ").contains(wanted))
        .sorted()
        .toList();
  }

  /// Normalizes a title for comparison. Accents and other marks are kept, because in most scripts
  /// they distinguish different words.
  public static String key(String title) {
    String normalized = Normalizer.normalize(title, Normalizer.Form.NFKC);
    return CaseMapping.lower(
            normalized.substring(0, Math.min(normalized.length(), KEY_CHARACTERS_MAX)))
        .strip()
        .replaceFirst("^#\\s*", "")
        .replaceAll("\\s+", " ");
  }
}
