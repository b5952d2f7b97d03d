package holdfast.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.storage.sqlite.Sqlite;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `check` compares the digests of servers that run different versions.
final class TableDigestsTest {
  @TempDir Path temp;

  @Test
  void valuesOfEveryTypeHaveTheDigestOfTheFirstVersion() {
    Sqlite sqlite = Sqlite.open(temp.resolve("rows.db"), 64);
    try (TableDigests digests = new TableDigests(sqlite)) {
      sqlite.run("CREATE TABLE sample(id INTEGER PRIMARY KEY, value)");
      sqlite.run(
          """
          INSERT INTO sample(value) VALUES (0), (-9223372036854775808), (9223372036854775807),
            (''), ('gr' || char(252, 0, 128512)), (x'00ff'), (x''), (NULL), (2.5)
          """);
      assertEquals(
          "eb015ef03ec5fabd379c2c50a650c99829a5c74c4552607defd8d6b2763583db",
          digests.read("sample", Long.MIN_VALUE).digest());
    }
  }
}
