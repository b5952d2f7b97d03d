package holdfast.importexport;

import holdfast.api.ImportAdmin;
import java.awt.Rectangle;
import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import javax.imageio.IIOImage;
import javax.imageio.ImageIO;
import javax.imageio.ImageReadParam;
import javax.imageio.ImageReader;
import javax.imageio.ImageWriteParam;
import javax.imageio.ImageWriter;
import javax.imageio.stream.ImageInputStream;
import javax.imageio.stream.ImageOutputStream;
import javax.imageio.stream.MemoryCacheImageInputStream;
import javax.imageio.stream.MemoryCacheImageOutputStream;

/// Converts a profile image to an avatar, as the web client does: a centred square crop, encoded as
/// a small JPEG.
final class Avatars {
  /// The largest image file that is converted.
  static final int FILE_BYTES_MAX = 8 << 20;

  /// The maximum width and height of an image that is decoded. The limit on file size is not
  /// enough, because a small file can declare huge dimensions.
  private static final int IMAGE_PIXELS_MAX = 4_096;

  private static final int AVATAR_PIXELS = 128;

  /// The target size for decoding, in pixels. A larger image is subsampled while it is decoded, so
  /// that the decoded square is less than twice this size.
  private static final int DECODED_PIXELS = 4 * AVATAR_PIXELS;

  private static final Set<String> FORMATS = Set.of("png", "jpeg", "gif");

  /// The JPEG qualities to try, in order, until the encoded avatar is small enough.
  private static final List<Float> QUALITIES = List.of(0.9f, 0.8f, 0.6f, 0.4f, 0.2f, 0.05f);

  private static final int OPAQUE = 0xFF;

  private Avatars() {}

  /// Returns the avatar in base64, or empty if the file is not a PNG, JPEG or GIF of a usable size.
  static Optional<String> convert(byte[] file) {
    try (ImageInputStream in = new MemoryCacheImageInputStream(new ByteArrayInputStream(file))) {
      Iterator<ImageReader> readers = ImageIO.getImageReaders(in);
      if (!readers.hasNext()) {
        return Optional.empty();
      }
      ImageReader reader = readers.next();
      try {
        reader.setInput(in, /* seekForwardOnly= */ true, /* ignoreMetadata= */ true);
        return convert(reader, file);
      } finally {
        reader.dispose();
      }
    } catch (IOException | RuntimeException e) {
      // Decoders also report a corrupt image with various unchecked exceptions.
      return Optional.empty();
    }
  }

  private static Optional<String> convert(ImageReader reader, byte[] file) throws IOException {
    if (!FORMATS.contains(reader.getFormatName().toLowerCase(Locale.ROOT))) {
      return Optional.empty();
    }
    int width = reader.getWidth(0);
    int height = reader.getHeight(0);
    if (Math.max(width, height) > IMAGE_PIXELS_MAX) {
      return Optional.empty();
    }
    int side = Math.min(width, height);
    int step = Math.max(1, side / DECODED_PIXELS);
    ImageReadParam middle = reader.getDefaultReadParam();
    middle.setSourceRegion(new Rectangle((width - side) / 2, (height - side) / 2, side, side));
    middle.setSourceSubsampling(step, step, 0, 0);
    BufferedImage small = scale(reader.read(0, middle));
    String original = Base64.getEncoder().encodeToString(file);
    if (width == height && ImportAdmin.isAvatar(original)) {
      // The original is already a valid avatar, so re-encoding it would only lose quality.
      return Optional.of(original);
    }
    for (float quality : QUALITIES) {
      String avatar = encode(small, quality);
      if (ImportAdmin.isAvatar(avatar)) {
        return Optional.of(avatar);
      }
    }
    return Optional.empty();
  }

  /// Scales a square image down by averaging its pixels. `Graphics2D` is not used, because it needs
  /// the native libraries of a window system.
  private static BufferedImage scale(BufferedImage square) {
    int from = square.getWidth();
    int to = Math.min(from, AVATAR_PIXELS);
    BufferedImage scaled = new BufferedImage(to, to, BufferedImage.TYPE_INT_RGB);
    for (int y = 0; y < to; y++) {
      for (int x = 0; x < to; x++) {
        int left = x * from / to;
        int top = y * from / to;
        int width = (x + 1) * from / to - left;
        int height = (y + 1) * from / to - top;
        scaled.setRGB(x, y, average(square.getRGB(left, top, width, height, null, 0, width)));
      }
    }
    return scaled;
  }

  /// Returns the average of ARGB pixels over a white background, because JPEG has no transparency.
  private static int average(int[] pixels) {
    int rgb = 0;
    for (int shift = 0; shift < 3 * Byte.SIZE; shift += Byte.SIZE) {
      int sum = 0;
      for (int pixel : pixels) {
        int alpha = pixel >>> (3 * Byte.SIZE);
        sum += ((pixel >> shift) & 0xFF) * alpha / OPAQUE + OPAQUE - alpha;
      }
      rgb |= (sum / pixels.length) << shift;
    }
    return rgb;
  }

  private static String encode(BufferedImage image, float quality) throws IOException {
    ImageWriter writer = ImageIO.getImageWritersByFormatName("jpeg").next();
    ByteArrayOutputStream jpeg = new ByteArrayOutputStream();
    try (ImageOutputStream out = new MemoryCacheImageOutputStream(jpeg)) {
      ImageWriteParam settings = writer.getDefaultWriteParam();
      settings.setCompressionMode(ImageWriteParam.MODE_EXPLICIT);
      settings.setCompressionQuality(quality);
      writer.setOutput(out);
      writer.write(null, new IIOImage(image, null, null), settings);
    } finally {
      writer.dispose();
    }
    return Base64.getEncoder().encodeToString(jpeg.toByteArray());
  }
}
