package holdfast.service.files;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import javax.imageio.ImageIO;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class MediaTypeTest {
  private static MediaType typeOf(byte[] content) throws IOException {
    return MediaType.of(new ByteArrayInputStream(content));
  }

  @ParameterizedTest
  @ValueSource(strings = {"png", "jpeg", "gif"})
  void imageHasItsSizeAndTruncatedImageIsPlainFile(String format) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ImageIO.write(new BufferedImage(300, 200, BufferedImage.TYPE_INT_RGB), format, out);
    assertEquals(new MediaType("image/" + format, 60_000), typeOf(out.toByteArray()));
    assertEquals(MediaType.OTHER, typeOf(Arrays.copyOf(out.toByteArray(), 18)));
  }

  @ParameterizedTest
  @CsvSource({
    "52494646 00000000 57454250 56503820 00000000 000000 9d012a 2c01 c800, image/webp, 60000",
    "52494646 00000000 57454250 5650384c 00000000 2f 2bc13100, image/webp, 60000",
    "52494646 00000000 57454250 56503858 0a000000 00000000 2b0100 c70000, image/webp, 60000",
    "00000018 66747970 69736f6d, video/mp4, 0",
    "00000014 66747970 71742020, video/quicktime, 0",
    "1a45dfa3, video/webm, 0",
    "49443304, audio/mpeg, 0",
    "52494646 00000000 57415645, audio/wav, 0"
  })
  void typeIsDetectedFromHeader(String hex, String name, long pixels) throws IOException {
    assertEquals(new MediaType(name, pixels), typeOf(bytes(hex)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        // PNG, WebP and JPEG of 16,000 by 16,000 pixels
        "89504e47 0d0a1a0a 0000000d 49484452 00003e80 00003e80",
        "52494646 00000000 57454250 56503858 0a000000 00000000 7f3e00 7f3e00",
        "ffd8 ffe0 0004 0000 ffc2 0011 08 3e80 3e80",
        // a PNG of -1 by -1 pixels
        "89504e47 0d0a1a0a 0000000d 49484452 ffffffff ffffffff",
        // a GIF whose first image is larger than its screen
        "474946383961 0100 0100 000000 21f9 04 00000000 00 2c 0000 0000 803e 803e",
        // a JPEG that hides its frame behind a marker without a length
        "ffd8 ffd0 000b ffc0 0011 08 3e80 3e80 ffc0 0011 08 0001 0001",
        // HEIC, and text in UTF-16
        "00000018 66747970 68656963",
        "fffe 4100"
      })
  void imagesUnsafeToDecodeArePlainFiles(String hex) throws IOException {
    assertEquals(MediaType.OTHER, typeOf(bytes(hex)));
  }

  private static byte[] bytes(String hex) {
    return HexFormat.of().parseHex(hex.replace(" ", ""));
  }
}
