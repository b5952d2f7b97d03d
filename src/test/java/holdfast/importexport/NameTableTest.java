package holdfast.importexport;

import static holdfast.importexport.NameTable.PERSON;
import static holdfast.importexport.NameTable.ROOM;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.util.Facts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Reads the table of names as editors and spreadsheets save it.
final class NameTableTest {
  private static final String TABLE =
      """
      # a comment
      person\tU1\tRuta Müller\truta\texisting
      room\tC1\tkiln\t#oven\tprivate
      """;

  @TempDir private Path directory;
  private Workspace workspace;
  private Path file;

  @BeforeEach
  void createExport() throws IOException {
    file = directory.resolve("names.tsv");
    workspace = new Workspace(directory.resolve("posts.db"), new HeapBudget(16 << 20));
    workspace.userKey("U1");
    workspace.channel("C1");
  }

  @AfterEach
  void close() throws IOException {
    workspace.close();
  }

  private List<String> read() throws IOException {
    NameTable table = new NameTable(file, workspace);
    return Stream.of(table.row(PERSON, "U1"), table.row(ROOM, "C1"))
        .map(row -> row.map(it -> it.name() + " " + it.setting()).orElse("none"))
        .toList();
  }

  private String rejection() {
    return assertThrows(ImportException.class, this::read).getMessage();
  }

  static Stream<byte[]> savedForms() {
    Stream<String> texts =
        Stream.of(
            "\uFEFF" + TABLE.replace("\n", "\r\n"),
            TABLE.replace("\n", "\r"),
            TABLE.replace("# a comment", "\"# a, comment\"\t\t\t\t") + "\t\t\t\t\n",
            TABLE.replaceAll("[^\t\n]+", "\"$0\""),
            TABLE.replace("\n", "\t\ta note\n"),
            TABLE.replace('\t', ';'),
            TABLE.replace('\t', ',').replace("Ruta Müller", "\"Müller, \"\"Ruta\"\"\""),
            TABLE.replace("private", " Private\u00a0").replace("#oven", "Oven"));
    return Stream.concat(
        texts.map(text -> text.getBytes(UTF_8)), Stream.of(TABLE.getBytes(UTF_16)));
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("savedForms")
  void savedTableIsReadLikeTheOriginal(byte[] saved) throws IOException {
    Files.write(file, saved);
    assertEquals(List.of("ruta existing", "oven private"), read());
  }

  @Test
  void unreadableTableIsRejectedWithItsNameAndTheCause() throws IOException {
    Files.writeString(file, TABLE, ISO_8859_1);
    Facts.assertMentions(rejection(), "names.tsv", "UTF-8");
    Files.writeString(file, TABLE.replace("Ruta", "\"Ruta"));
    Facts.assertMentions(rejection(), "names.tsv", "quotation mark", "line 2");
    Files.writeString(file, TABLE.replace("\tprivate", ""));
    Facts.assertMentions(rejection(), "names.tsv, line 3", "skip");
  }

  @Test
  void editsThatWereSavedUnderAnotherNameAreNotIgnored() throws IOException {
    Files.setLastModifiedTime(Files.writeString(file, TABLE), FileTime.fromMillis(2_000));
    Path copy = Files.writeString(directory.resolve("names.csv"), TABLE);
    Facts.assertMentions(rejection(), "names.csv", "names.tsv");
    Files.setLastModifiedTime(copy, FileTime.fromMillis(1_000));
    assertEquals(List.of("ruta existing", "oven private"), read());
  }

  @Test
  void noCellBecomesAFormulaOrANumber() throws IOException {
    NameTable table = new NameTable(file, workspace);
    table.propose(PERSON, "U1", " =HYPERLINK(\"x\")", "007", NameTable.NEW);
    table.propose(ROOM, "C1", "a,@SUM(1)", "#kiln", NameTable.PUBLIC);
    table.saveProposal();
    assertEquals(
        List.of(
            "person\tU1\t\"'=HYPERLINK(\"\"x\"\")\"\t'007\tnew",
            "room\tC1\t\"a,@SUM(1)\"\t#kiln\tpublic"),
        Files.readAllLines(file).stream().filter(line -> !line.startsWith("#")).toList());
    assertEquals(List.of("007 new", "kiln public"), read());
  }

  @ParameterizedTest
  @ValueSource(strings = {"jan-2", "april2", "2-may"})
  void noNameBecomesADate(String name) throws IOException {
    NameTable table = new NameTable(file, workspace);
    table.propose(PERSON, "U1", "Jan", name, NameTable.NEW);
    table.propose(ROOM, "C1", "kiln", "#kiln", NameTable.PUBLIC);
    table.saveProposal();
    assertTrue(Files.readAllLines(file).contains("person\tU1\tJan\t'" + name + "\tnew"));
    assertEquals(List.of(name + " new", "kiln public"), read());
  }
}
