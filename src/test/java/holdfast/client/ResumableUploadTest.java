package holdfast.client;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import holdfast.api.OkPayload;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ResumableUploadTest {
  private static final byte[] CONTENT = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9};

  private final ByteArrayOutputStream stored = new ByteArrayOutputStream();
  private final List<Long> offsets = new ArrayList<>();

  private static ResumableUpload upload(long size) {
    return new ResumableUpload(() -> new ByteArrayInputStream(CONTENT), size, 100, Duration.ZERO);
  }

  /// Accepts pieces of four bytes. Simulates a failover at the second piece: the new server holds
  /// only one byte.
  private OkPayload.Uploaded receive(long offset, Optional<String> data) {
    if (data.isPresent()) {
      offsets.add(offset);
      if (offsets.size() == 2) {
        stored.reset();
        stored.write(CONTENT[0]);
      } else {
        stored.writeBytes(Base64.getDecoder().decode(data.get()));
      }
    }
    return new OkPayload.Uploaded(stored.size(), 4, 1, 1);
  }

  @Test
  void uploadResumesAtTheOffsetOfTheNewServer() throws Exception {
    upload(CONTENT.length).sendTo(this::receive);
    assertEquals(List.of(0L, 4L, 1L, 5L, 9L), offsets);
    assertArrayEquals(CONTENT, stored.toByteArray());
  }

  @Test
  void truncatedFileFailsTheUpload() {
    assertThrows(
        ResumableUpload.TruncatedException.class,
        () -> upload(CONTENT.length + 1).sendTo(this::receive));
  }
}
