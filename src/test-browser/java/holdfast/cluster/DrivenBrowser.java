package holdfast.cluster;

import static java.nio.charset.StandardCharsets.US_ASCII;

import holdfast.protocol.FreePorts;
import holdfast.util.Processes;
import holdfast.util.Programs;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.ImmutableCapabilities;
import org.openqa.selenium.Point;
import org.openqa.selenium.remote.RemoteWebDriver;

/// An installed browser under the control of its WebDriver server. Each has an X server and a
/// window manager of its own, because the web client marks nothing as read without the focus.
final class DrivenBrowser implements AutoCloseable {
  enum Engine {
    CHROMIUM,
    FIREFOX,
    WEBKIT
  }

  /// A phone's window. Firefox and WebKitGTK keep theirs up to 500 pixels wide.
  private static final Dimension NARROW = new Dimension(390, 780);

  private static final Dimension WIDE = new Dimension(1_280, 860);

  // Values of Firefox's pointer preferences.
  private static final int TOUCH_SCREEN = 1;
  private static final int MOUSE = 6;

  private final Path home;
  private final Path log;
  private final List<Process> processes = new ArrayList<>();
  private String display = "";
  private RemoteWebDriver driver;

  /// @param home an empty directory for the browser's profile
  /// @param log the file for the output of all programs
  DrivenBrowser(Path home, Path log) {
    this.home = home;
    this.log = log;
  }

  /// Starts the browser. A phone has a narrow window and, except in WebKitGTK, a touch screen.
  RemoteWebDriver start(Engine engine, boolean isPhone) throws IOException, InterruptedException {
    Process screen =
        run("Xvfb", "-displayfd", "1", "-screen", "0", "1400x1000x24", "-nolisten", "tcp");
    display = ":" + screen.inputReader(US_ASCII).readLine();
    run("openbox");
    int port = FreePorts.take(1).getFirst();
    Map<String, Object> capabilities =
        switch (engine) {
          case CHROMIUM -> chromium(port, isPhone);
          case FIREFOX -> firefox(port, isPhone);
          case WEBKIT -> webKit(port);
        };
    ServerProcesses.await(
        "the driver listens; see " + log,
        () -> {
          new Socket(InetAddress.getLoopbackAddress(), port).close();
          return true;
        });
    driver =
        new RemoteWebDriver(
            URI.create("http://127.0.0.1:" + port).toURL(),
            new ImmutableCapabilities(capabilities),
            /* enableTracing= */ false);
    driver.manage().window().setPosition(new Point(0, 0));
    driver.manage().window().setSize(isPhone ? NARROW : WIDE);
    return driver;
  }

  private Map<String, Object> chromium(int port, boolean isPhone) throws IOException {
    List<String> flags = new ArrayList<>(Browsers.FLAGS);
    flags.add("--disable-gpu");
    if (System.getProperty("user.name").equals("root")) {
      flags.add("--no-sandbox");
    }
    String binary = Programs.require("chromium").toString();
    run("chromedriver", "--port=" + port);
    Map<String, Object> phone =
        Map.of("deviceMetrics", Map.of("width", NARROW.width, "height", 640, "touch", true));
    return Map.of(
        "goog:chromeOptions",
        isPhone
            ? Map.of("binary", binary, "args", flags, "mobileEmulation", phone)
            : Map.of("binary", binary, "args", flags));
  }

  /// geckodriver's default profile turns off telemetry and updates.
  private Map<String, Object> firefox(int port, boolean isPhone) throws IOException {
    String binary = Programs.require("firefox-esr").toString();
    run("geckodriver", "--port=" + port, "--websocket-port=0");
    int pointer = isPhone ? TOUCH_SCREEN : MOUSE;
    Map<String, Object> preferences =
        Map.of("ui.primaryPointerCapabilities", pointer, "ui.allPointerCapabilities", pointer);
    return Map.of("moz:firefoxOptions", Map.of("binary", binary, "prefs", preferences));
  }

  /// Without options, the driver starts the MiniBrowser of its own package.
  private Map<String, Object> webKit(int port) throws IOException {
    run("dbus-run-session", Programs.require("WebKitWebDriver").toString(), "--port=" + port);
    return Map.of("browserName", "MiniBrowser");
  }

  private Process run(String program, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(arguments));
    command.addFirst(Programs.require(program).toString());
    ProcessBuilder.Redirect toLog = ProcessBuilder.Redirect.appendTo(log.toFile());
    Files.createDirectories(log.getParent());
    ProcessBuilder builder = new ProcessBuilder(command).redirectError(toLog);
    // The X server, which starts first, prints its display number.
    if (!display.isEmpty()) {
      builder.redirectOutput(toLog);
    }
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> name.startsWith("XDG_") || name.startsWith("WAYLAND_"));
    environment.put("DISPLAY", display);
    environment.put("HOME", home.toString());
    environment.put("XDG_RUNTIME_DIR", home.toString());
    environment.put("NO_AT_BRIDGE", "1");
    environment.put("no_proxy", "*");
    // A container has no GPU, and does not let WebKit create its sandbox.
    environment.put("WEBKIT_DISABLE_COMPOSITING_MODE", "1");
    environment.put("WEBKIT_DISABLE_SANDBOX_THIS_IS_DANGEROUS", "1");
    Process process = Processes.start(builder);
    processes.add(process);
    return process;
  }

  @Override
  public void close() {
    // Listed first, because a process whose parent has exited is no longer a descendant.
    List<ProcessHandle> all =
        processes.reversed().stream()
            .flatMap(process -> Stream.concat(process.descendants(), Stream.of(process.toHandle())))
            .toList();
    try {
      if (driver != null) {
        driver.quit();
      }
    } finally {
      all.forEach(ProcessHandle::destroy);
      processes.forEach(process -> process.onExit().join());
    }
  }
}
