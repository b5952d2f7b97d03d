package holdfast.operate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LogFileTest {
  private static final int BYTES_MAX = 1_000;

  @TempDir Path temp;

  @Test
  void fullLogIsRotatedWithoutLosingLines() throws Exception {
    Path file = Files.writeString(temp.resolve("server.log"), "of an earlier run\n");
    try (OutputStream appending = new FileOutputStream(file.toFile(), true);
        LogFile log = new LogFile(appending, file, BYTES_MAX)) {
      int lines = 0;
      while (Files.notExists(temp.resolve("server.log.1"))) {
        assertTrue(lines < BYTES_MAX, "the log is not rotated");
        log.write(("line " + lines++ + "\n").getBytes(UTF_8));
      }
      log.write("new\n".getBytes(UTF_8));
      String before = Files.readString(temp.resolve("server.log.1"));
      assertTrue(before.startsWith("of an earlier run\nline 0\n"), before);
      assertTrue(before.endsWith("line " + (lines - 1) + "\n"), before);
      assertTrue(before.length() > BYTES_MAX && before.length() < BYTES_MAX + 20, before);
      assertEquals("new\n", Files.readString(file));
    }
  }

  @Test
  void linesBufferedWhileDiskIsFullAreWrittenLater() throws Exception {
    Path file = Files.writeString(temp.resolve("server.log"), "");
    AtomicBoolean isFull = new AtomicBoolean(true);
    ByteArrayOutputStream disk = new ByteArrayOutputStream();
    OutputStream filling =
        new OutputStream() {
          @Override
          public void write(int one) throws IOException {
            if (isFull.get()) {
              throw new IOException("No space left on device");
            }
            disk.write(one);
          }
        };
    try (LogFile log = new LogFile(filling, file, BYTES_MAX)) {
      assertThrows(IOException.class, () -> log.write("disk full\n".getBytes(UTF_8)));
      isFull.set(false);
      log.write("over\n".getBytes(UTF_8));
      assertEquals("disk full\nover\n", disk.toString(UTF_8));
    }
  }
}
