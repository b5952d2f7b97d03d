package holdfast.storage.sqlite;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ChecksumVfsTest {
  @Test
  void aTornReadOfTheFirstPageDoesNotTurnVerificationOff(@TempDir Path temp) throws Throwable {
    Path file = temp.resolve("new.db");
    PageStamp.createDatabase(file);
    byte[] whole = Arrays.copyOf(Files.readAllBytes(file), PageStamp.HEAD_BYTES);
    // Both change counters are new, and the stamp is old.
    byte[] torn = ByteBuffer.wrap(whole.clone()).putInt(24, 7).putInt(92, 7).array();
    MemorySegment head = MemorySegment.ofArray(torn.clone());
    assertEquals(ChecksumVfs.NO_STAMPS.code, ChecksumVfs.checkHead(head, () -> 0));

    Iterator<byte[]> reads = List.of(torn, torn, whole).iterator();
    assertEquals(
        0,
        ChecksumVfs.checkHead(
            head,
            () -> {
              head.copyFrom(MemorySegment.ofArray(reads.next()));
              return 0;
            }));
  }
}
