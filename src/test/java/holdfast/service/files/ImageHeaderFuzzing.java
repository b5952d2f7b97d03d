package holdfast.service.files;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.InvalidRequestException;
import holdfast.api.RequestHeader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Base64;
import java.util.Optional;

/// The fuzz target for image headers.
public final class ImageHeaderFuzzing {
  private ImageHeaderFuzzing() {}

  /// Reads the input as an uploaded file, and as an avatar.
  public static void parse(byte[] input) throws IOException {
    MediaType type = MediaType.of(new ByteArrayInputStream(input));
    assertEquals(type.name().startsWith("image/"), type.isImage());
    assertTrue(type.pixels() >= 0 && type.pixels() <= MediaType.PIXELS_MAX);
    try {
      ClientRequest _ =
          new ClientRequest.SetProfile(
              RequestHeader.PLAIN,
              Optional.empty(),
              Optional.of(Base64.getEncoder().encodeToString(input)));
    } catch (InvalidRequestException expected) {
      // Expected for any input that is not a small JPEG.
    }
  }
}
