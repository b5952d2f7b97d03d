package holdfast.storage.sqlite;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.storage.sqlite.Tables.Column;
import holdfast.storage.sqlite.Tables.Kind;
import holdfast.storage.sqlite.Tables.Role;
import holdfast.storage.sqlite.Tables.Table;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Compares the catalogue with the schema, so that a new table or column cannot be forgotten.
class TablesTest {
  /// Names that suggest a time, or a reference to an account, a room or a message.
  private static final String NEEDS_ROLE =
      "(.*_)?(time|at|since|until|expires|account|by|sender|creator|owner|room|message)";

  /// Columns with such a name that are neither: a time from another system, and an error's text.
  private static final Set<String> PLAIN = Set.of("message.original_time", "request.message");

  @TempDir Path temp;

  static IntStream versions() {
    return IntStream.rangeClosed(1, Schema.MAIN.version());
  }

  private Sqlite create(int version) throws IOException, StoreException {
    Sqlite sqlite = Sqlite.open(Files.createFile(temp.resolve("db")), 64, "journal_mode=MEMORY");
    sqlite.begin();
    Schema.MAIN.createAs(sqlite, version);
    return sqlite;
  }

  private static List<String> strings(Sqlite sqlite, String sql) {
    return sqlite.query(sql).list(row -> row.getString(1));
  }

  private static String text(Column column) {
    return column.table() + "." + column.name();
  }

  @ParameterizedTest
  @MethodSource("versions")
  void everyTableAndColumnIsClassified(int version) throws Exception {
    try (Sqlite sqlite = create(version)) {
      assertEquals(
          new TreeSet<>(strings(sqlite, "SELECT name FROM sqlite_master WHERE type = 'table'")),
          new TreeSet<>(Tables.names(version, Kind.values())));
      assertEquals(
          strings(
              sqlite,
              "SELECT t.name || '.' || c.name FROM sqlite_master t, pragma_table_info(t.name) c"
                  + " WHERE t.type = 'table' ORDER BY 1"),
          Stream.of(Role.values())
              .flatMap(role -> Tables.columns(sqlite, role).stream())
              .map(TablesTest::text)
              .sorted()
              .toList());
    }
  }

  @Test
  void timesAndReferencesHaveARole() {
    assertEquals(
        PLAIN,
        Tables.ALL.stream()
            .flatMap(table -> table.columns().stream())
            .filter(column -> column.role() == Role.PLAIN && column.name().matches(NEEDS_ROLE))
            .map(TablesTest::text)
            .collect(toSet()));
  }

  @Test
  void everyTableHasItsKeyFirstAndStatesItsBound() throws Exception {
    try (Sqlite sqlite = create(Schema.MAIN.version())) {
      for (Table table : Tables.ALL) {
        String key =
            "SELECT name FROM pragma_table_info('%s') WHERE pk = 1".formatted(table.name());
        assertEquals(strings(sqlite, key), List.of(Tables.keyOf(table.name())));
        assertTrue(
            !Tables.appended(Schema.MAIN.version()).contains(table.name())
                || Tables.keyOf(table.name()).equals("id"));
        assertFalse(table.bound().isBlank(), table::name);
      }
    }
  }

  /// A deletion runs on the replica thread. A snapshot in flight notices it only in a table that it
  /// copies as a whole, or by the `message_change` row of a deleted message.
  @Test
  void rowsAreDeletedThroughAnIndexAndOnlyWhereASnapshotNotices() throws Exception {
    try (Sqlite sqlite = create(Schema.MAIN.version())) {
      for (Role role : List.of(Role.OF_ACCOUNT, Role.OF_ROOM, Role.OF_MESSAGE)) {
        for (Column column : Tables.columns(sqlite, role)) {
          Kind[] noticed = {Kind.MUTABLE, role == Role.OF_MESSAGE ? Kind.BY_MESSAGE : Kind.MUTABLE};
          assertTrue(
              Tables.names(Schema.MAIN.version(), noticed).contains(column.table()), text(column));
          String delete = "DELETE FROM %s WHERE %s = 1".formatted(column.table(), column.name());
          sqlite
              .query("EXPLAIN QUERY PLAN " + delete)
              .list(row -> row.getString(4))
              .forEach(step -> assertNotEquals("SCAN", step.substring(0, 4), delete));
        }
      }
    }
  }

  @Test
  void theReleasedTablesKeepTheirOrder() {
    assertEquals(
        "message reaction expired_reply mark room_event request message_change mention announcement"
            + " file account room room_member invitation invite_code ban block login_session"
            + " preference profile saved message_flag administrator admin_action room_option"
            + " webhook import_item expired_prefix timeline state",
        String.join(" ", Tables.replicated(Schema.VERSION_1_5)));
  }
}
