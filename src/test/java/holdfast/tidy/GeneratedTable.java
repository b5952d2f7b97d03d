package holdfast.tidy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Updates document tables that are generated from the code. An HTML comment above each table names
/// it. If the generated rows lack the last column, that column is written by hand and is preserved.
public final class GeneratedTable {
  private static final int HEADER_LINES = 2;

  private GeneratedTable() {}

  /// Writes the rows into the document, and fails if that changed the table.
  ///
  /// @param rows the cells of each row; the first cell is a unique key
  public static void update(String document, String name, List<List<String>> rows)
      throws IOException {
    Path file = Path.of(document);
    List<String> lines = new ArrayList<>(Files.readAllLines(file));
    int first = lines.indexOf("<!-- made from the code: " + name + " -->") + 1 + HEADER_LINES;
    assertTrue(first > HEADER_LINES, document + " has no table `" + name + "`");
    int end = first;
    Map<String, String> prose = new HashMap<>();
    while (end < lines.size() && lines.get(end).startsWith("|")) {
      List<String> cells = cells(lines.get(end++));
      prose.put(cells.getFirst(), cells.getLast());
    }
    int columns = cells(lines.get(first - HEADER_LINES)).size();
    List<String> generated = new ArrayList<>();
    for (List<String> row : rows) {
      List<String> cells = new ArrayList<>(row);
      if (cells.size() < columns) {
        cells.add(prose.getOrDefault(row.getFirst(), ""));
      }
      generated.add("| " + String.join(" | ", cells) + " |");
    }
    List<String> written = lines.subList(first, end);
    List<String> before = List.copyOf(written);
    if (!generated.equals(before)) {
      written.clear();
      written.addAll(generated);
      Files.write(file, lines);
    }
    assertEquals(
        String.join("\n", generated),
        String.join("\n", before),
        document
            + ": the table `"
            + name
            + "` was out of date. It has been rewritten: describe the new rows and commit the file");
  }

  private static List<String> cells(String line) {
    return List.of(line.substring(2, line.length() - 2).split(" \\| ", -1));
  }
}
