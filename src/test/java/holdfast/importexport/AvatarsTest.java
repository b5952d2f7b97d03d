package holdfast.importexport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ImportAdmin;
import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.Random;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class AvatarsTest {
  private static byte[] encode(BufferedImage image, String format) throws IOException {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    assertTrue(ImageIO.write(image, format, file));
    return file.toByteArray();
  }

  @ParameterizedTest
  @ValueSource(strings = {"png", "jpeg", "gif"})
  void noisyImageBecomesAnAvatarThatIsNotEncodedAgain(String format) throws IOException {
    BufferedImage image = new BufferedImage(200, 150, BufferedImage.TYPE_INT_RGB);
    image.setRGB(0, 0, 200, 150, new Random(1).ints(200 * 150).toArray(), 0, 200);
    String avatar = Avatars.convert(encode(image, format)).orElseThrow();
    assertTrue(ImportAdmin.isAvatar(avatar));
    assertEquals(Optional.of(avatar), Avatars.convert(Base64.getDecoder().decode(avatar)));
  }

  @Test
  void transparencyBecomesWhite() throws IOException {
    byte[] png = encode(new BufferedImage(8, 8, BufferedImage.TYPE_INT_ARGB), "png");
    byte[] jpeg = Base64.getDecoder().decode(Avatars.convert(png).orElseThrow());
    assertEquals(0xFFFFFFFF, ImageIO.read(new ByteArrayInputStream(jpeg)).getRGB(4, 4));
  }

  @Test
  void hugeOrCorruptImageIsSkipped() throws IOException {
    byte[] wide = encode(new BufferedImage(5_000, 1, BufferedImage.TYPE_BYTE_BINARY), "png");
    byte[] png = encode(new BufferedImage(8, 8, BufferedImage.TYPE_INT_RGB), "png");
    assertEquals(Optional.empty(), Avatars.convert(wide));
    assertEquals(Optional.empty(), Avatars.convert(Arrays.copyOf(png, 40)));
    assertEquals(Optional.empty(), Avatars.convert(new byte[] {'<', 'h', 't', 'm', 'l'}));
  }
}
