package holdfast.importexport;

import holdfast.api.NameSyntax;
import holdfast.util.DurableFiles;
import holdfast.util.TextDecoder;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The table of names, a tab-separated file that the operator can edit before an import.
final class NameTable {
  static final String PERSON = "person";
  static final String ROOM = "room";
  static final String NEW = "new";
  static final String EXISTING = "existing";
  static final String PUBLIC = "public";
  static final String PRIVATE = "private";
  static final String WITH_OWNER = "private+owner";

  private static final int COLUMNS = 5;
  private static final int CELL_CHARACTERS_MAX = 400;
  private static final String HEAD =
      """
      # Edit the last two columns, then import with --yes. Tabs separate the columns.
      # A person is a `new` account, or an `existing` one, which gets that person's direct messages.
      # A room is `public`, `private`, or `private+owner`, which the --owner joins.
      # kind\tid\tin the export\tname\tsetting
      """;

  private final Path file;
  private final Map<String, Row> rows = new HashMap<>();
  private final StringBuilder proposal = new StringBuilder(HEAD);

  /// @param location the file and line number
  record Row(String name, String setting, String location) {}

  /// Reads the table, if it exists.
  NameTable(Path file, Workspace workspace) throws IOException {
    this.file = file;
    Set<String> ids = new HashSet<>();
    workspace.people.keySet().forEach(key -> ids.add(id(PERSON, key)));
    workspace.channels.keySet().forEach(key -> ids.add(id(ROOM, key)));
    List<String> lines = Files.exists(file) ? lines(file) : List.of();
    for (int i = 0; i < lines.size(); i++) {
      String line = lines.get(i).strip();
      if (!line.isEmpty() && !line.startsWith("#")) {
        add(line.split("\t", -1), file + ", line " + (i + 1), ids);
      }
    }
  }

  private static List<String> lines(Path file) throws IOException {
    try {
      return TextDecoder.decode(Files.readAllBytes(file), StandardCharsets.UTF_8).lines().toList();
    } catch (CharacterCodingException e) {
      throw new ImportException("%s is not UTF-8 text: save it as UTF-8", file);
    }
  }

  private void add(String[] cells, String location, Set<String> ids) throws ImportException {
    if (cells.length != COLUMNS) {
      throw new ImportException("%s must have %d columns, separated by tabs", location, COLUMNS);
    }
    String id = id(cells[0], cells[1]);
    if (!ids.remove(id)) {
      throw new ImportException(
          "%s: the id is a duplicate or is not in this export; remove this line, or delete the file to have it generated again",
          location);
    }
    boolean isPerson = cells[0].equals(PERSON);
    List<String> settings =
        isPerson ? List.of(NEW, EXISTING) : List.of(PUBLIC, PRIVATE, WITH_OWNER);
    if (!settings.contains(cells[4].strip())) {
      throw new ImportException(
          "%s: the setting in the last column is invalid; use one of %s", location, settings);
    }
    String name =
        NameSyntax.account(cells[3].strip().replaceFirst("^[#@]", ""))
            .orElseThrow(() ->
                new ImportException(
                    "%s: the name is invalid; it must start with a letter or digit, followed by up to 31 letters, digits, underscores, dots or hyphens",
                    location));
    rows.put(id, new Row(name, cells[4].strip(), location));
  }

  private static String id(String kind, String key) {
    return kind + "\t" + Texts.line(key, CELL_CHARACTERS_MAX);
  }

  Optional<Row> row(String kind, String key) {
    return Optional.ofNullable(rows.get(id(kind, key)));
  }

  void propose(String kind, String key, String was, String name, String setting) {
    proposal
        .append(
            String.join("\t", id(kind, key), Texts.line(was, CELL_CHARACTERS_MAX), name, setting))
        .append('\n');
  }

  /// Writes the proposed names to the file, unless the file already exists.
  void saveProposal() throws IOException {
    if (!Files.exists(file)) {
      DurableFiles.replace(file, proposal.toString().getBytes(StandardCharsets.UTF_8));
    }
  }
}
