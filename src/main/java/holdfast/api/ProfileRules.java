package holdfast.api;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.text.Normalizer;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/// Validates real names and avatars in requests. See [Rules].
final class ProfileRules {
  private static final int NAME_CHARACTERS_MAX = 48;
  private static final int AVATAR_PIXELS_MAX = 128;
  private static final int AVATAR_BYTES_MAX = 8 * 1_024;

  /// The maximum number of accounts in a PROFILES request that asks for avatars. The limit ensures
  /// that the response fits into one frame.
  private static final int AVATARS_MAX = 20;

  /// Invisible characters that are needed by some scripts and emoji: the zero-width joiner and
  /// non-joiner, and the emoji variation selector.
  private static final List<Integer> JOINERS = List.of(0x200C, 0x200D, 0xFE0F);

  private static final Pattern SPACES = Pattern.compile("\\p{Z}++");

  // Markers of JPEG segments (ITU-T T.81, table B.1).
  private static final int START_OF_IMAGE = 0xFFD8;
  private static final int BASELINE_FRAME = 0xFFC0;
  private static final int APPLICATION_FIRST = 0xFFE0;
  private static final int APPLICATION_LAST = 0xFFEF;

  /// The markers of Huffman tables, quantization tables, the restart interval and comments.
  private static final List<Integer> TABLES = List.of(0xFFC4, 0xFFDB, 0xFFDD, 0xFFFE);

  private ProfileRules() {}

  /// Validates a real name, and returns it with its spaces collapsed. Invisible characters are
  /// removed, because they could reverse the direction of the surrounding text. A name that
  /// contains `@` is rejected, because it could be mistaken for the `@username` shown next to it.
  static String name(String text) {
    TextRules.checkLine("name", text, 0, NAME_CHARACTERS_MAX);
    if (Normalizer.normalize(text, Normalizer.Form.NFKC).contains("@")) {
      throw new InvalidRequestException("`name` cannot contain @");
    }
    return visible(text);
  }

  /// Collapses the spaces of a name or title, and removes its invisible characters.
  static String visible(String text) {
    if (text.codePoints().allMatch(TextRules::isInvisible)) {
      return "";
    }
    StringBuilder visible = new StringBuilder();
    text.codePoints()
        .filter(c -> TextRules.isSpace(c) || JOINERS.contains(c) || !TextRules.isInvisible(c))
        .forEach(visible::appendCodePoint);
    return SPACES.matcher(visible).replaceAll(" ").strip();
  }

  /// Validates a search term for real names.
  static void nameQuery(String text) {
    TextRules.checkLine("name", text, 1, NAME_CHARACTERS_MAX);
  }

  static List<String> usernames(List<String> usernames, boolean withAvatars) {
    if (usernames.isEmpty()
        || usernames.size() > (withAvatars ? AVATARS_MAX : ClientRequest.PROFILES_MAX)) {
      throw new InvalidRequestException(
          "`usernames` must have 1 to %d names, or at most %d if `faces` is set"
              .formatted(ClientRequest.PROFILES_MAX, AVATARS_MAX));
    }
    return usernames.stream().map(name -> Rules.account("usernames", name)).toList();
  }

  static void avatar(String base64) {
    if (!base64.isEmpty() && !isSmallJpeg(base64)) {
      throw new InvalidRequestException(
          "`face` must be a baseline JPEG in base64, at most %d pixels in width and height, and at most %d bytes"
              .formatted(AVATAR_PIXELS_MAX, AVATAR_BYTES_MAX));
    }
  }

  /// Returns whether the image is a baseline JPEG within the size limits. The dimensions are read
  /// from the frame header, without decoding the image. They must be checked because a small file
  /// may declare a huge image, and every client that displays it would allocate that much memory.
  static boolean isSmallJpeg(String base64) {
    try {
      ByteBuffer jpeg = ByteBuffer.wrap(Base64.getDecoder().decode(base64));
      if (jpeg.limit() > AVATAR_BYTES_MAX || jpeg.getChar() != START_OF_IMAGE) {
        return false;
      }
      int marker = jpeg.getChar();
      while (TABLES.contains(marker)
          || (marker >= APPLICATION_FIRST && marker <= APPLICATION_LAST)) {
        // Skips a JPEG segment. The segment's length includes the two bytes of the length field.
        jpeg.position(jpeg.position() + Math.max(Short.BYTES, jpeg.getChar()));
        marker = jpeg.getChar();
      }
      // Skips the length and the sample precision.
      jpeg.position(jpeg.position() + Short.BYTES + Byte.BYTES);
      int height = jpeg.getChar();
      int width = jpeg.getChar();
      return marker == BASELINE_FRAME
          && Math.min(width, height) > 0
          && Math.max(width, height) <= AVATAR_PIXELS_MAX;
    } catch (IllegalArgumentException | BufferUnderflowException e) {
      return false;
    }
  }
}
