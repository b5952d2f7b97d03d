package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static holdfast.util.Facts.assertMentions;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.PlaywrightException;
import com.microsoft.playwright.options.AriaRole;
import holdfast.util.Processes;
import holdfast.util.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the path from the default `servers.properties` to a phone on the same network. The servers
/// and the phone run in separate network namespaces joined by a veth pair, which requires root.
@Tag("nightly")
@Tag("browser")
final class OpenIT {
  private static final String SERVERS = "hf-servers-" + ProcessHandle.current().pid();
  private static final String PHONE = "hf-phone-" + ProcessHandle.current().pid();
  private static final String ADDRESS = "10.79.0.1";
  private static final long COMMAND_MINUTES_MAX = 4;

  @TempDir private Path directory;
  private boolean isConnected;

  /// Runs a command and returns what it printed.
  private static String run(String... words) throws Exception {
    Process process = Processes.start(new ProcessBuilder(words).redirectErrorStream(true));
    process.getOutputStream().close();
    String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertTrue(process.waitFor(COMMAND_MINUTES_MAX, TimeUnit.MINUTES), printed);
    assertEquals(0, process.exitValue(), printed);
    return printed;
  }

  private String holdfast(String... command) throws Exception {
    List<String> words = new ArrayList<>(List.of("ip", "netns", "exec", SERVERS));
    words.addAll(
        List.of(
            "env",
            "HOLDFAST_HOME=" + TestJvm.JAR.toAbsolutePath().getParent(),
            "JAVA_HOME=" + System.getProperty("java.home"),
            "src/main/launcher/holdfast"));
    words.addAll(List.of(command));
    words.addAll(List.of("--config", directory.resolve("servers.properties").toString()));
    return run(words.toArray(String[]::new));
  }

  @BeforeEach
  void connect() throws Exception {
    Assumptions.assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    Programs.require("ip");
    Programs.require("curl");
    Programs.require("chromium");
    run("ip", "netns", "add", SERVERS);
    isConnected = true;
    run("ip", "netns", "add", PHONE);
    run("ip", "-n", SERVERS, "link", "add", "wire", "type", "veth", "peer", "wire", "netns", PHONE);
    run("ip", "-n", SERVERS, "address", "add", ADDRESS + "/24", "dev", "wire");
    run("ip", "-n", PHONE, "address", "add", "10.79.0.2/24", "dev", "wire");
    for (String machine : new String[] {SERVERS, PHONE}) {
      run("ip", "-n", machine, "link", "set", "wire", "up");
      run("ip", "-n", machine, "link", "set", "lo", "up");
    }
  }

  @AfterEach
  void disconnect() throws Exception {
    if (!isConnected) {
      return;
    }
    holdfast("down");
    run("ip", "netns", "delete", SERVERS);
    run("ip", "netns", "delete", PHONE);
  }

  @Test
  void aPhoneJoinsAndStaysConnectedWhenItsServerDies() throws Exception {
    Files.copy(Path.of("servers.properties"), directory.resolve("servers.properties"));
    assertMentions(
        holdfast("open"),
        "\n  https://" + ADDRESS + ":8190\n",
        "notifications",
        "web.url",
        "tls.certificate");
    Path chromium =
        Files.createFile(
            directory.resolve("chromium"),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    Files.writeString(
        chromium, "#!/bin/sh\nexec ip netns exec %s chromium \"$@\"\n".formatted(PHONE));
    try (Browsers browsers = Browsers.start(chromium)) {
      BrowserContext phone = browsers.visitor();
      Page page = phone.newPage();
      try {
        page.navigate("http://" + ADDRESS + ":8190");
      } catch (PlaywrightException e) {
        assertTrue(e.getMessage().contains("ERR_CERT_AUTHORITY_INVALID"), e::getMessage);
        page.locator("#details-button").click();
        page.locator("#proceed-link").click();
      }
      ChatPage anna = new ChatPage(page);
      anna.createAccount("anna");
      anna.enterRoom("#town");
      anna.say("hello");
      anna.sees("hello");
      postWithTheShownCommand(anna);
      anna.button("Settings of anna").click();
      page.locator("a[href='https://" + ADDRESS + ":8195']").waitFor();
      page.keyboard().press("Escape");
      String status = page.locator(".status").first().textContent();
      String server = status.replaceAll("\\D", "");
      run(
          "kill",
          "-9",
          Files.readString(directory.resolve("data/server-" + server + "/pid")).strip());
      anna.say("still here");
      anna.sees("still here");
      page.reload();
      anna.sees("still here");
      // To the web client, stopped servers look the same as unaccepted certificates.
      holdfast("down");
      Locator lost = page.locator(".sidebar .status");
      assertThat(lost).containsText("certificates");
      assertThat(lost.getByRole(AriaRole.LINK)).hasCount(5);
      assertThat(lost.getByRole(AriaRole.LINK).last())
          .hasAttribute("href", "https://" + ADDRESS + ":8195/trusted");
    }
  }

  @Test
  void chatThatWasOnAPrivateAddressAdmitsOnlyInvitedUsers() throws Exception {
    Files.writeString(
        directory.resolve("servers.properties"),
        "server.1=%s:8091:8081\ncluster.secret=0123456789abcdef0123\n".formatted(ADDRESS));
    holdfast("up");
    holdfast("user", "add", "anna");
    assertFalse(holdfast("status").contains("invitation"));
    holdfast("down");

    assertMentions(holdfast("open"), "/#/join/");
  }

  @Test
  void chosenModeStays() throws Exception {
    Files.writeString(
        directory.resolve("servers.properties"),
        "server.1=%s:8091:8081\ncluster.secret=0123456789abcdef0123\n".formatted(ADDRESS));
    holdfast("up");
    holdfast("user", "add", "anna");
    holdfast("registration", "open");

    assertFalse(holdfast("open").contains("/#/join/"));
  }

  @Test
  void runningTrialMovesToTheNetwork() throws Exception {
    String config =
        "server.1=%1$s:8091:8081\nserver.2=%1$s:8092:8082\ncluster.secret=0123456789abcdef0123\n";
    Path file =
        Files.writeString(directory.resolve("servers.properties"), config.formatted("127.0.0.1"));
    holdfast("up");
    holdfast("user", "add", "anna");
    Files.writeString(file, config.formatted(ADDRESS) + "web.address=0.0.0.0\n");

    assertMentions(holdfast("open"), "https://" + ADDRESS + ":8190/#/join/");
  }

  /// Adds a webhook, and runs its `curl` line on the phone.
  private static void postWithTheShownCommand(ChatPage anna) throws Exception {
    anna.page()
        .getByRole(AriaRole.BUTTON, new Page.GetByRoleOptions().setName("About #town"))
        .click();
    anna.textbox("Name of the webhook").fill("cron");
    anna.button("Add a webhook").click();
    String line = anna.page().locator("pre.example").first().textContent();
    run("ip", "netns", "exec", PHONE, "env", "no_proxy=*", "sh", "-c", line);
    anna.page().goBack();
    anna.sees("backup done");
  }
}
