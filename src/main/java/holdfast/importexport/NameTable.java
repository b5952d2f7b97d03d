package holdfast.importexport;

import holdfast.api.NameSyntax;
import holdfast.importexport.TableFile.Line;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The table of names, a tab-separated file that the operator can edit before an import.
final class NameTable {
  static final String PERSON = "person";
  static final String ROOM = "room";
  static final String NEW = "new";
  static final String EXISTING = "existing";
  static final String PUBLIC = "public";
  static final String PRIVATE = "private";
  static final String WITH_OWNER = "private+owner";
  static final String SKIP = "skip";

  private static final int CELL_CHARACTERS_MAX = 400;
  private static final String HEAD =
      """
      # Edit the last two columns. Then import with --yes.
      # A person is a `new` account or an `existing` one. That account gets the person's direct messages.
      # A room is `public` or `private`. The --owner joins it with `private+owner`. `skip` leaves it out.
      # kind\tid\tin the export\tname\tsetting
      """;

  /// Matches the start of a row, and its separator: a spreadsheet may have saved the table as CSV.
  private static final Pattern ROW_START =
      Pattern.compile("(?im)^\"?(?:" + PERSON + "|" + ROOM + ")\"? *+([\\t,;])");

  /// The extensions under which spreadsheets save a copy instead of the file that they opened.
  private static final List<String> COPIES =
      List.of("csv", "txt", "xlsx", "xls", "ods", "numbers", "tsv.csv", "tsv.txt");

  private final Path file;
  private final boolean exists;
  private final Map<String, Row> rows = new HashMap<>();
  private final List<List<String>> proposal = new ArrayList<>();

  /// @param name empty if the setting is `skip`
  /// @param location the file and line number
  record Row(String name, String setting, String location) {}

  /// Reads the table, if it exists.
  NameTable(Path file, Workspace workspace) throws IOException {
    this.file = file;
    exists = Files.exists(file);
    checkCopies();
    Set<String> ids = new HashSet<>();
    workspace.people.keySet().forEach(key -> ids.add(id(PERSON, key)));
    workspace.channels.keySet().forEach(key -> ids.add(id(ROOM, key)));
    String text = TableFile.text(file);
    Matcher start = ROW_START.matcher(text);
    for (Line line : TableFile.parse(file, text, start.find() ? start.group(1).charAt(0) : '\t')) {
      if (!line.cell(0).startsWith("#")) {
        add(line, file + ", line " + line.number(), ids);
      }
    }
  }

  /// Fails if the operator's latest edits are in a file that is not read.
  private void checkCopies() throws IOException {
    for (String extension : COPIES) {
      Path copy = file.resolveSibling(file.getFileName().toString().replace("tsv", extension));
      if (Files.exists(copy)
          && (!exists
              || Files.getLastModifiedTime(copy).compareTo(Files.getLastModifiedTime(file)) > 0)) {
        throw new ImportException(
            "%s is newer than %s, but is not read: save it as tab-separated text under that name, or delete it",
            copy, file.getFileName());
      }
    }
  }

  private void add(Line line, String location, Set<String> ids) throws ImportException {
    String kind = line.cell(0).toLowerCase(Locale.ROOT);
    String setting = line.cell(4).toLowerCase(Locale.ROOT);
    if (!kind.equals(PERSON) && !kind.equals(ROOM)) {
      throw new ImportException(
          "%s: the first column must be `person` or `room`, followed by a tab; begin a comment with #",
          location);
    }
    String id = id(kind, line.cell(1));
    if (!ids.remove(id)) {
      throw new ImportException(
          "%s: the id `%s` is a duplicate or is not in this export; correct or remove this line, or delete the file to have it generated again",
          location, Texts.line(line.cell(1), CELL_CHARACTERS_MAX));
    }
    List<String> settings =
        kind.equals(PERSON) ? List.of(NEW, EXISTING) : List.of(PUBLIC, PRIVATE, WITH_OWNER, SKIP);
    if (!settings.contains(setting)) {
      throw new ImportException(
          "%s: the setting in the fifth column is invalid; use one of %s", location, settings);
    }
    rows.put(id, new Row(setting.equals(SKIP) ? "" : name(line, location), setting, location));
  }

  private static String name(Line line, String location) throws ImportException {
    return NameSyntax.account(line.cell(3).replaceFirst("^[#@]", ""))
        .orElseThrow(() ->
            new ImportException(
                "%s: the name in the fourth column is invalid; it must start with a letter or digit, followed by up to 31 letters, digits, underscores, dots or hyphens",
                location));
  }

  private static String id(String kind, String key) {
    return kind + "\t" + Texts.line(key, CELL_CHARACTERS_MAX);
  }

  Path file() {
    return file;
  }

  Optional<Row> row(String kind, String key) {
    return Optional.ofNullable(rows.get(id(kind, key)));
  }

  /// Returns whether there is a table, and it has no row for this person or room.
  boolean lacks(String kind, String key) {
    return exists && row(kind, key).isEmpty();
  }

  void propose(String kind, String key, String was, String name, String setting) {
    proposal.add(
        List.of(
            kind,
            Texts.line(key, CELL_CHARACTERS_MAX),
            Texts.line(was, CELL_CHARACTERS_MAX),
            name,
            setting));
  }

  /// Writes the proposed names to the file, unless the file already exists.
  void saveProposal() throws IOException {
    if (!exists) {
      TableFile.write(file, HEAD, proposal);
    }
  }
}
