package holdfast.importexport;

import static java.nio.charset.StandardCharsets.UTF_8;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import de.siegmar.fastcsv.writer.CsvWriter;
import de.siegmar.fastcsv.writer.LineDelimiter;
import de.siegmar.fastcsv.writer.QuoteStrategy;
import holdfast.util.DurableFiles;
import holdfast.util.TextDecoder;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Reads and writes the tab-separated files that operators open in a spreadsheet.
final class TableFile {
  /// Marks a cell as text in a spreadsheet.
  private static final String TEXT_MARK = "'";

  private static final String MONTH =
      "jan(uary)?|feb(ruary)?|mar(ch)?|apr(il)?|may|june?|july?|aug(ust)?|sep(t|tember)?|oct(ober)?|(nov|dec)(ember)?";

  /// Matches the cells that a spreadsheet would evaluate, or rewrite as a number or a date. The
  /// second user named Jan is `jan-2`.
  private static final Pattern NEEDS_MARK =
      Pattern.compile(
          "(?is)[=+@'-].*|\\d[\\d.e-]*|\\d[\\d.-]*+(%1$s)[\\d.-]*+|(%1$s)[.-]?\\d[\\d.-]*+"
              .formatted(MONTH));

  /// A spreadsheet may also split at these characters, and so find a formula inside a cell.
  private static final QuoteStrategy OTHER_SEPARATORS =
      new QuoteStrategy() {
        @Override
        public boolean quoteValue(int line, int column, String value) {
          return value.contains(",") || value.contains(";");
        }
      };

  /// A row that has some text.
  record Line(long number, List<String> cells) {
    /// Returns a cell, or an empty string if the row is shorter.
    String cell(int column) {
      return column < cells.size() ? cells.get(column) : "";
    }
  }

  private TableFile() {}

  /// Returns the text of a file, or an empty string if it does not exist.
  static String text(Path file) throws IOException {
    try {
      return Files.exists(file) ? TextDecoder.decode(Files.readAllBytes(file), UTF_8) : "";
    } catch (CharacterCodingException e) {
      throw new ImportException(
          "%s is not UTF-8 text: save it as UTF-8, or as \"Unicode text\"", file);
    }
  }

  /// Parses the `text` of `file`. The cells have no surrounding spaces.
  static List<Line> parse(Path file, String text, char separator) throws IOException {
    List<Line> lines = new ArrayList<>();
    try (CsvReader<CsvRecord> records =
        CsvReader.builder()
            .fieldSeparator(separator)
            .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
            .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
            .allowUnclosedQuote(false)
            .ofCsvRecord(text)) {
      for (CsvRecord record : records) {
        List<String> cells = record.getFields().stream().map(TableFile::unmarked).toList();
        if (!cells.stream().allMatch(String::isEmpty)) {
          lines.add(new Line(record.getStartingLineNumber(), cells));
        }
      }
    } catch (CsvParseException e) {
      throw new ImportException(
          "%s has a misplaced quotation mark in or after line %d; remove it",
          file, lines.isEmpty() ? 1 : lines.getLast().number() + 1);
    }
    return lines;
  }

  private static String unmarked(String cell) {
    String text = cell.replace('\u00a0', ' ').strip();
    return text.startsWith(TEXT_MARK) ? text.substring(TEXT_MARK.length()) : text;
  }

  /// Replaces `file` with `head`, followed by the rows.
  static void write(Path file, String head, Iterable<List<String>> rows) throws IOException {
    StringWriter text = new StringWriter().append(head);
    try (CsvWriter csv =
        CsvWriter.builder()
            .fieldSeparator('\t')
            .lineDelimiter(LineDelimiter.LF)
            .quoteStrategy(OTHER_SEPARATORS)
            .build(text)) {
      for (List<String> row : rows) {
        csv.writeRecord(
            row.stream()
                .map(cell -> NEEDS_MARK.matcher(cell).matches() ? TEXT_MARK + cell : cell)
                .toList());
      }
    }
    DurableFiles.replace(file, text.toString().getBytes(UTF_8));
  }
}
