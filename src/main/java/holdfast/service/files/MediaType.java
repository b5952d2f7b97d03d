package holdfast.service.files;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.regex.Pattern;

/// The media type of a file, detected from the file's header. An image is given an image type only
/// if its declared dimensions are small enough for a browser to decode safely. This matters because
/// a 31 KB PNG can expand to a gigabyte.
///
/// @param name such as `image/png`
/// @param pixels width times height for an image, or 0 for other types
public record MediaType(String name, long pixels) {
  /// The type of all files that browsers must download rather than display.
  public static final MediaType OTHER = new MediaType("application/octet-stream", 0);

  /// Maximum number of pixels in a file that is treated as an image. The limit is high enough for
  /// the 50-megapixel photos that phones take.
  static final long PIXELS_MAX = 64_000_000;

  private static final int HEAD_BYTES = 32;

  /// Maximum number of JPEG segments or GIF blocks that are skipped in search of the image's
  /// dimensions.
  private static final int SEGMENTS_MAX = 1_000;

  /// The signatures of the recognized media types, by type name. Browsers display or play these
  /// types, and never execute them.
  private static final Map<String, Pattern> SIGNATURES =
      Map.ofEntries(
          signature("image/png", "\\x89PNG\r\n\\x1a\n....IHDR"),
          signature("image/jpeg", "\\xff\\xd8\\xff"),
          signature("image/gif", "GIF8[79]a"),
          signature("image/webp", "RIFF....WEBPVP8[ LX]"),
          signature("video/mp4", "....ftyp(iso.|mp4.|avc1|dash|M4V )"),
          signature("video/quicktime", "....ftypqt  "),
          signature("video/webm", "\\x1a\\x45\\xdf\\xa3"),
          signature("audio/mp4", "....ftypM4A "),
          signature("audio/mpeg", "ID3[\\x02-\\x04]|\\xff[\\xf2\\xf3\\xfa\\xfb]"),
          signature("audio/ogg", "OggS\\x00"),
          signature("audio/flac", "fLaC"),
          signature("audio/wav", "RIFF....WAVE"));

  private static Map.Entry<String, Pattern> signature(String name, String regex) {
    return Map.entry(name, Pattern.compile(regex, Pattern.DOTALL));
  }

  public boolean isImage() {
    return pixels > 0;
  }

  /// Detects the type of `content`. The caller closes the stream.
  static MediaType of(InputStream content) throws IOException {
    DataInputStream in = new DataInputStream(new BufferedInputStream(content));
    in.mark(HEAD_BYTES);
    byte[] head = Arrays.copyOf(in.readNBytes(HEAD_BYTES), HEAD_BYTES);
    in.reset();
    String text = new String(head, StandardCharsets.ISO_8859_1);
    String name =
        SIGNATURES.keySet().stream()
            .filter(type -> SIGNATURES.get(type).matcher(text).lookingAt())
            .sorted()
            .findFirst()
            .orElse(OTHER.name);
    try {
      return switch (name) {
        case "image/png" -> image(name, pngPixels(ByteBuffer.wrap(head)));
        case "image/webp" -> image(name, webpPixels(littleEndian(head)));
        case "image/gif" -> image(name, gifPixels(in));
        case "image/jpeg" -> image(name, jpegPixels(in));
        default -> new MediaType(name, 0);
      };
    } catch (EOFException e) {
      return OTHER;
    }
  }

  private static MediaType image(String name, long pixels) {
    return pixels > 0 && pixels <= PIXELS_MAX ? new MediaType(name, pixels) : OTHER;
  }

  private static ByteBuffer littleEndian(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }

  /// Reads the IHDR chunk (PNG, section 11.2.1).
  private static long pngPixels(ByteBuffer head) {
    return Math.max(0L, head.getInt(16)) * Math.max(0, head.getInt(20));
  }

  /// Reads the first chunk (RFC 9649, sections 2.5 to 2.7).
  private static long webpPixels(ByteBuffer head) {
    return switch (head.get(15)) {
      case 'X' -> (1L + (head.getInt(24) & 0xffffff)) * (1 + (head.getInt(27) & 0xffffff));
      case 'L' -> (1L + (head.getInt(21) & 0x3fff)) * (1 + ((head.getInt(21) >> 14) & 0x3fff));
      default -> (head.getShort(26) & 0x3fffL) * (head.getShort(28) & 0x3fff);
    };
  }

  /// Returns the number of pixels of a GIF. Reads the dimensions of both the logical screen and the
  /// first image, because browsers enlarge the screen to fit that image (GIF89a, sections 18 and
  /// 20).
  private static long gifPixels(DataInputStream in) throws IOException {
    in.skipNBytes(6);
    ByteBuffer screen = read(in, 7);
    int flags = screen.get(4);
    in.skipNBytes((flags & 0x80) == 0 ? 0 : 6 << (flags & 7));
    int blocks = 0;
    int introducer = in.readUnsignedByte();
    while (introducer == '!') {
      in.skipNBytes(1);
      int length;
      do {
        if (++blocks > SEGMENTS_MAX) {
          return 0;
        }
        length = in.readUnsignedByte();
        in.skipNBytes(length);
      } while (length > 0);
      introducer = in.readUnsignedByte();
    }
    if (introducer != ',') {
      return 0;
    }
    ByteBuffer image = read(in, 8);
    long width = Math.max(screen.getChar(0), image.getChar(0) + image.getChar(4));
    long height = Math.max(screen.getChar(2), image.getChar(2) + image.getChar(6));
    return width * height;
  }

  private static ByteBuffer read(DataInputStream in, int length) throws IOException {
    byte[] bytes = new byte[length];
    in.readFully(bytes);
    return littleEndian(bytes);
  }

  /// Returns the number of pixels in a JPEG's frame header (ITU T.81, annex B). Returns 0 if
  /// unexpected data precedes that header. A browser would skip such data, and might then find a
  /// different header with larger dimensions.
  private static long jpegPixels(DataInputStream in) throws IOException {
    in.skipNBytes(2);
    for (int segments = 0; segments < SEGMENTS_MAX; segments++) {
      int marker = in.readUnsignedShort();
      int length = in.readUnsignedShort();
      if (marker >= 0xffc0 && marker <= 0xffc2) {
        in.skipNBytes(1);
        return (long) in.readUnsignedShort() * in.readUnsignedShort();
      }
      boolean isTable = marker == 0xffc4 || marker == 0xffdb || marker == 0xffdd;
      boolean isMetadata = (marker >= 0xffe0 && marker <= 0xffef) || marker == 0xfffe;
      if (length < 2 || !(isTable || isMetadata)) {
        return 0;
      }
      in.skipNBytes(length - 2);
    }
    return 0;
  }
}
