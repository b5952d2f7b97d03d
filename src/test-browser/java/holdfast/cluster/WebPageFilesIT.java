package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.BoundingBox;
import com.microsoft.playwright.options.ColorScheme;
import com.microsoft.playwright.options.FilePayload;
import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Anna sends, views, finds and deletes files on her phone. The steps share one server and one
/// browser. Screenshots go to `target/screens`.
@Tag("browser")
final class WebPageFilesIT {
  /// Records a short video, and returns it as base64.
  private static final String RECORD =
      """
      async () => {
        const canvas = document.createElement('canvas');
        const context = canvas.getContext('2d');
        const recorder = new MediaRecorder(canvas.captureStream(), { mimeType: 'video/webm;codecs=vp8' });
        const parts = [];
        recorder.ondataavailable = ({ data }) => parts.push(data);
        recorder.start(100);
        for (let frame = 0; new Blob(parts).size < 2000; frame++) {
          context.fillStyle = `hsl(${frame * 40} 80% 50%)`;
          context.fillRect(0, frame % 100, 300, 50);
          await new Promise(resolve => setTimeout(resolve, 30));
        }
        await new Promise(resolve => Object.assign(recorder, { onstop: resolve }).stop());
        return btoa(String.fromCharCode(...new Uint8Array(await new Blob(parts).arrayBuffer())));
      }
      """;

  private ChatPage anna;
  private Page page;

  @Test
  void filesAreViewedPlayedFoundAndDeleted() throws Exception {
    try (ServerProcesses servers = WebPageIT.cluster(1);
        Browsers browsers = Browsers.start()) {
      page = browsers.open(browsers.phone(), WebPageIT.address(servers, 1));
      page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.DARK));
      anna = new ChatPage(page);
      anna.createAccount("anna");
      Commands.ok(servers, "user", "admin", "anna");
      page.reload();
      anna.enterRoom("#town");
      theViewerZoomsAndMoves();
      aVideoPlays();
      aLongTextBecomesAFileAndNoNameHidesItsEnding();
      aRoomListsItsFiles();
      anAdministratorDeletesOneFile();
      Commands.ok(servers, "user", "files");
      Commands.ok(servers, "user", "files", "anna", "--delete", "--yes");
      assertThat(anna.log().getByText("was removed by an administrator")).hasCount(5);
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  /// Returns an image of black lines on a transparent background.
  private static FilePayload drawing(String name, int width, int height) throws IOException {
    BufferedImage image = new BufferedImage(width, height, BufferedImage.TYPE_INT_ARGB);
    for (int y = 0; y < height; y += 20) {
      for (int x = 0; x < width * 4; x++) {
        image.setRGB(x / 4, y + x % 4, 0xff000000);
      }
    }
    ByteArrayOutputStream png = new ByteArrayOutputStream();
    ImageIO.write(image, "png", png);
    return new FilePayload(name, "image/png", png.toByteArray());
  }

  private void attach(FilePayload file) {
    page.locator("input[type=file][multiple]").setInputFiles(file);
    anna.button("Remove " + file.name).waitFor();
  }

  private void send(String text) {
    anna.textbox("Message").fill(text);
    anna.button("Send").tap();
    anna.seesConfirmed(text);
    anna.sees(text);
    assertThat(page.locator(".upload")).hasCount(0);
  }

  private void screenshot(String name) {
    Path file = Path.of("target", "screens", "files-" + name + ".png");
    page.screenshot(new Page.ScreenshotOptions().setPath(file));
  }

  private void theViewerZoomsAndMoves() throws IOException {
    attach(drawing("long.png", 1080, 9000));
    send("the whole page");
    attach(drawing("plan.png", 300, 200));
    send("the plan");
    anna.log().getByTitle("long.png").tap();
    Locator shown = page.locator(".enlarged img");
    assertThat(shown).hasJSProperty("naturalWidth", 1080);
    screenshot("viewer");
    anna.button("Zoom").tap();
    assertThat(shown).hasJSProperty("width", 1080);
    anna.button("Next image").tap();
    assertThat(shown).hasAttribute("alt", "plan.png");
    anna.button("Close").tap();
  }

  private void aVideoPlays() {
    byte[] video = Base64.getDecoder().decode((String) page.evaluate(RECORD));
    attach(new FilePayload("clip.webm", "video/webm", video));
    page.getByText("It keeps its location data").waitFor();
    screenshot("tray");
    send("the clip");
    Locator player = anna.log().locator("video[src]");
    assertThat(player).hasJSProperty("videoWidth", 300); // Known before it is played.
    player.evaluate("video => Object.assign(video, { muted: true }).play()");
  }

  private void aLongTextBecomesAFileAndNoNameHidesItsEnding() {
    anna.textbox("Message").fill("word ".repeat(2_000));
    anna.button("Attach as a file").tap();
    anna.button("Remove message.txt").waitFor();
    attach(new FilePayload("invoice.pdf" + "_".repeat(100) + ".exe", "text/plain", new byte[9]));
    send("two files");
    BoundingBox ending = anna.log().getByText(".exe").boundingBox();
    assertTrue(ending.width > 0 && ending.x + ending.width < page.viewportSize().width);
    screenshot("room");
  }

  private void aRoomListsItsFiles() {
    page.getByTitle("Members and settings").tap();
    page.getByText("Images and files").tap();
    assertThat(page.locator(".result-files")).hasCount(4);
    screenshot("list");
  }

  private void anAdministratorDeletesOneFile() {
    page.evaluate("location.hash = '#/-/admin/storage'");
    page.getByLabel("Space used").waitFor();
    anna.button("Delete clip.webm").tap();
    screenshot("storage");
    page.getByText("permanently").tap();
    assertThat(anna.button("Delete clip.webm")).hasCount(0);
    page.locator("a.choice").tap();
    page.getByText("Delete 4 files").waitFor();
    screenshot("account");
    page.evaluate("location.hash = '#/town'");
    anna.log().getByText("clip.webm was removed").waitFor();
  }
}
