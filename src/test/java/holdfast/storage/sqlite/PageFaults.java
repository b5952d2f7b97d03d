package holdfast.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;

/// Changes database files as a faulty disk or another program does.
public final class PageFaults {
  private PageFaults() {}

  public static void flip(Path file, long offset, int bit) throws IOException {
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      bytes.seek(offset);
      int old = bytes.read();
      bytes.seek(offset);
      bytes.write(old ^ (1 << bit));
    }
  }

  /// Flips bit 3 of the first character of `text`, which the file must contain once.
  public static void flipIn(Path file, String text) throws IOException {
    String content = Files.readString(file, StandardCharsets.ISO_8859_1);
    assertTrue(content.contains(text), text);
    assertEquals(content.indexOf(text), content.lastIndexOf(text), text);
    flip(file, content.indexOf(text), 3);
  }

  /// Runs statements as a program that knows nothing of page checksums.
  public static void runWithoutChecksums(Path file, String... statements)
      throws IOException, SQLException {
    NativeLibrary.load(file);
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file.toUri());
        Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }
}
