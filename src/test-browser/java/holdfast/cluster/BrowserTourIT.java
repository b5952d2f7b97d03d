package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.cluster.DrivenBrowser.Engine;
import holdfast.protocol.RawClient;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.remote.RemoteWebDriver;

/// One tour of the web client in each browser engine, on a desktop and at a phone's size. Bob uses
/// the browser, and ann the protocol. Each step leaves a screenshot in `target/test-logs/tour`.
@Tag("nightly")
@Tag("browser")
final class BrowserTourIT {
  /// More than the web client loads at first.
  private static final int OLD_MESSAGES = 130;

  /// Finds the last element that matches a selector, contains a text, and is what a click at its
  /// centre would hit. It is therefore on screen, and not covered.
  private static final String FIND_ON_SCREEN =
      """
      [...document.querySelectorAll(arguments[0])].findLast(it => {
        const { x, y, width, height } = it.getBoundingClientRect();
        return it.textContent.includes(arguments[1]) && it.contains(document.elementFromPoint(x + width / 2, y + height / 2));
      });
      """;

  private static final String RECORD_ERRORS =
      """
      window.errors = [];
      addEventListener('error', event => errors.push(event.message));
      addEventListener('unhandledrejection', event => errors.push(String(event.reason)));
      addEventListener('securitypolicyviolation', event => errors.push(event.violatedDirective));
      """;

  private static final String SENT = "main [data-seq] .text";

  @TempDir private Path directory;
  private Path screenshots;
  private int steps;
  private RemoteWebDriver driver;
  private RawClient ann;

  private interface Step {
    void run() throws Exception;
  }

  @ParameterizedTest(name = "{0}, {1}")
  @CsvSource({
    "WEBKIT, narrow",
    "WEBKIT, wide",
    "FIREFOX, narrow",
    "FIREFOX, wide",
    "CHROMIUM, narrow",
    "CHROMIUM, wide"
  })
  void aUserChatsAndSurvivesTheLossOfTheServer(Engine engine, String size) throws Exception {
    String name = engine.name().toLowerCase(Locale.ROOT) + "-" + size;
    screenshots = Path.of(System.getProperty("test.logs"), "tour", name);
    try (DrivenBrowser browser = new DrivenBrowser(directory, screenshots.resolve("browser.log"))) {
      driver = browser.start(engine, size.equals("narrow"));
      try (ServerProcesses servers = WebPageIT.cluster(3)) {
        int primary = servers.awaitPrimary();
        try (RawClient client = RawClient.connect(servers.clientPort(primary % 3 + 1))) {
          ann = client;
          fillRoom();
          step("sign-in", () -> signIn(WebPageIT.address(servers, primary)));
          step("send", this::sendSeveralLines);
          step("reply", this::reply);
          step("react", this::react);
          step("edit", this::edit);
          step("upload", this::upload);
          step("search", this::search);
          step("scroll-back", this::scrollBack);
          step("reload", this::reload);
          step("failover", () -> loseTheServerWhileTyping(servers));
        }
        servers.passed();
      }
    }
  }

  private void step(String name, Step step) throws Exception {
    try {
      step.run();
      assertEquals(List.of(), driver.executeScript("return errors"), name);
      assertEquals(
          true, driver.executeScript("return document.body.scrollWidth <= innerWidth"), name);
    } finally {
      Path file = screenshots.resolve(String.format(Locale.ROOT, "%02d-%s.png", ++steps, name));
      Files.write(file, driver.getScreenshotAs(OutputType.BYTES));
    }
  }

  private void fillRoom() throws IOException {
    for (String user : List.of("bob", "ann")) {
      String credentials = "{'username':'%s','password':'%s'}".formatted(user, ChatPage.PASSWORD);
      ann.ok("REGISTER", credentials);
      ann.ok("LOGIN", credentials);
      ann.ok(user.equals("bob") ? "CREATE_ROOM" : "JOIN_ROOM", "{'room':'#town'}");
    }
    annSays("the *oldest* message");
    for (int i = 2; i < OLD_MESSAGES; i++) {
      annSays(i == OLD_MESSAGES - 40 ? "a needle" : "hay " + i);
    }
    annSays("who has the key?");
  }

  private void signIn(String address) throws InterruptedException {
    driver.get(address + "/#/town");
    driver.executeScript(RECORD_ERRORS);
    click("#name", "");
    type("bob" + Keys.TAB + ChatPage.PASSWORD + Keys.ENTER);
    click(".to-newest", "new messages");
    see(SENT, "who has the key?");
    await("the messages are read", "!document.querySelector('.sidebar .count')");
  }

  private void sendSeveralLines() throws Exception {
    click("#message-box", "");
    for (int line = 1; line <= 5; line++) {
      type("line " + line);
      new Actions(driver).keyDown(Keys.SHIFT).sendKeys(Keys.ENTER).keyUp(Keys.SHIFT).perform();
    }
    type("the end");
    annSays("are you still typing?");
    see(SENT, "are you still typing?");
    click("main .send", "");
    see(SENT, "line 5\nthe end");
  }

  private void reply() throws InterruptedException {
    useToolbar("who has the key?", "Reply");
    click("#reply-box", "");
    type("I have it");
    click(".thread .send", "");
    see(".thread [data-seq] .text", "I have it");
    click(".thread [aria-label=Close]", "");
    await("the thread is closed", "!document.querySelector('.thread')");
    see(".replies", "1 reply");
  }

  private void react() throws InterruptedException {
    useToolbar("are you still typing?", "React");
    click(".popup input", "");
    type("tada");
    click(".emoji-grid [aria-label=tada]", "");
    see(".reaction[aria-pressed=true]", "\uD83C\uDF89");
  }

  private void edit() throws InterruptedException {
    useToolbar("the end", "Edit");
    see(".edit-box textarea:focus", "");
    type(", corrected");
    click(".edit-box button", "Save");
    see(SENT, "the end, corrected");
  }

  private void upload() throws Exception {
    Path photo = directory.resolve("photo.jpg");
    BufferedImage image = new BufferedImage(900, 400, BufferedImage.TYPE_INT_RGB);
    ImageIO.write(image, "jpg", photo.toFile());
    driver.findElement(By.cssSelector("main input[type=file]")).sendKeys(photo.toString());
    see(".tray img", "");
    click("main .send", "");
    see("[data-seq] .image", "");
    await("the image is loaded", "document.querySelector('[data-seq] .image img')?.naturalWidth");
  }

  private void search() throws Exception {
    ServerProcesses.await(
        "the messages are indexed",
        () -> !ann.ok("SEARCH", "{'query':'needle'}").path("messages").isEmpty());
    click(".head-search", "");
    see("input[type=search]:focus", "");
    type("needle");
    click(".result", "a needle");
    see(".message.target .text", "a needle");
  }

  /// Uses the keyboard, because wheel actions stall WebKit's driver and fail on an emulated phone.
  /// Scrolls to the very top, so that no animation is still running when the button is clicked.
  private void scrollBack() throws InterruptedException {
    ServerProcesses.await(
        "the oldest message is on screen",
        () -> {
          type(Keys.PAGE_UP.toString());
          return isOnScreen(SENT, "the oldest message")
              && (Boolean)
                  driver.executeScript("return document.querySelector('.log').scrollTop < 1");
        });
    click(".to-newest", "");
    see("[data-seq] .image", "");
  }

  private void reload() throws InterruptedException {
    driver.executeScript("location.hash = '#/town'");
    click("#message-box", "");
    type("half a");
    driver.navigate().refresh();
    driver.executeScript(RECORD_ERRORS);
    see("[data-seq] .image", "");
    assertEquals("half a", driver.findElement(By.id("message-box")).getDomProperty("value"));
  }

  private void loseTheServerWhileTyping(ServerProcesses servers) throws Exception {
    String status = "document.querySelector('.status').textContent";
    await("the web client is connected", status + ".includes('Connected to server')");
    int server =
        Integer.parseInt(driver.executeScript("return " + status).toString().replaceAll("\\D", ""));
    click("#message-box", "");
    type(Keys.END + " sen");
    servers.kill(server);
    type("tence");
    click("main .send", "");
    see(SENT, "half a sentence");
    try (RawClient witness = RawClient.connect(servers.clientPort(server % 3 + 1))) {
      ann = witness;
      ann.ok("LOGIN", "{'username':'ann','password':'%s'}".formatted(ChatPage.PASSWORD));
      annSays("still here");
      see(SENT, "still here");
      List<String> texts = ann.ok("HISTORY", "{'conversation':'#town'}").findValuesAsString("text");
      assertEquals(1, texts.stream().filter("half a sentence"::equals).count(), texts::toString);
    }
  }

  private void useToolbar(String message, String button) throws InterruptedException {
    click(SENT, message);
    click(".toolbar [aria-label='%s']".formatted(button), "");
  }

  private void annSays(String text) throws IOException {
    ann.ok("SEND", "{'to':'#town','text':'%s'}".formatted(text));
  }

  private void type(String keys) {
    new Actions(driver).sendKeys(keys).perform();
  }

  private void click(String selector, String text) throws InterruptedException {
    see(selector, text);
    ((WebElement) driver.executeScript("return " + FIND_ON_SCREEN, selector, text)).click();
  }

  /// Waits until an element is on screen, without scrolling to it.
  private void see(String selector, String text) throws InterruptedException {
    ServerProcesses.await(
        "%s with \"%s\" is on screen".formatted(selector, text), () -> isOnScreen(selector, text));
  }

  private boolean isOnScreen(String selector, String text) {
    return (Boolean) driver.executeScript("return !!" + FIND_ON_SCREEN, selector, text);
  }

  private void await(String what, String expression) throws InterruptedException {
    ServerProcesses.await(
        what, () -> (Boolean) driver.executeScript("return Boolean(%s)".formatted(expression)));
  }
}
