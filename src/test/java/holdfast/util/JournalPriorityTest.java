package holdfast.util;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class JournalPriorityTest {
  @Test
  void eachLineHasThePriorityOfItsEvent() {
    byte[] text = "disk full\n  at Store\n".getBytes(StandardCharsets.UTF_8);
    assertEquals(
        "<3>disk full\n<3>  at Store\n",
        new String(JournalPriority.prefixed(text, Level.ERROR), StandardCharsets.UTF_8));
    assertTrue(
        new String(JournalPriority.prefixed(text, Level.WARN), StandardCharsets.UTF_8)
            .startsWith("<4>"));
  }

  @Test
  void standardErrorIsTheJournalOnlyIfItIsTheStreamThatSystemdNames(@TempDir Path directory)
      throws Exception {
    Path file = Files.createFile(directory.resolve("err"));
    Map<String, Object> unix = Files.readAttributes(file, "unix:dev,ino");
    assertTrue(
        JournalPriority.isJournal(Optional.of(unix.get("dev") + ":" + unix.get("ino")), file));
    assertFalse(JournalPriority.isJournal(Optional.of("8:12345"), file));
    assertFalse(JournalPriority.isJournal(Optional.empty(), file));
  }
}
