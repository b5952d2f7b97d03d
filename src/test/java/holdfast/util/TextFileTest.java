package holdfast.util;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TextFileTest {
  @TempDir Path directory;

  @Test
  void aWorldReadableSecretCausesAWarning() throws Exception {
    Path file = Files.writeString(directory.resolve("secret"), "secret");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    assertMentions(TextFile.exposureWarning(file), "secret", "chmod o= " + file);
    // The group may be meant to read the secret, as in `root:holdfast`.
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
    assertEquals(Optional.empty(), TextFile.exposureWarning(file));
  }
}
