package holdfast.util;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DurableFilesTest {
  private static final byte[] NEW = "new".getBytes(UTF_8);

  @TempDir Path directory;

  @Test
  void replacedFileIsPrivateAndLeavesNoDraft() throws IOException {
    Path file = Files.writeString(directory.resolve("file"), "the old text");
    DurableFiles.replace(file, NEW);
    assertEquals("new", Files.readString(file));
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
    assertEquals(List.of(file), Directories.list(directory));
  }

  @Test
  void draftThatIsNotCommittedChangesNothing() throws IOException {
    Path file = Files.writeString(directory.resolve("file"), "old");
    try (DurableFiles.Draft draft = new DurableFiles.Draft(file)) {
      draft.write(NEW);
    }
    assertEquals("old", Files.readString(file));
    assertEquals(List.of(file), Directories.list(directory));
  }

  @Test
  void linkInPlaceOfTheFileIsNotFollowed() throws IOException {
    Path other = Files.writeString(directory.resolve("other"), "old");
    Path link = Files.createSymbolicLink(directory.resolve("file"), other);
    DurableFiles.replace(link, NEW);
    assertEquals("old", Files.readString(other));
    assertEquals("new", Files.readString(link));
  }

  @Test
  void linkInPlaceOfTheDraftIsNotCommitted() throws IOException {
    Path file = Files.writeString(directory.resolve("file"), "old");
    try (DurableFiles.Draft draft = new DurableFiles.Draft(file)) {
      Files.createSymbolicLink(draft.path(), Files.writeString(directory.resolve("other"), "x"));
      assertThrows(IOException.class, draft::commit);
    }
    assertEquals("old", Files.readString(file));
  }
}
