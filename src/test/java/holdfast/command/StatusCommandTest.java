package holdfast.command;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.NoLink;
import holdfast.api.OkPayload;
import holdfast.api.ServerStats;
import holdfast.api.ServerStatus;
import holdfast.api.TestPayloads;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.util.LocalHost;
import holdfast.wire.ClientCodec;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;

/// Tests the `status` command against fake servers.
final class StatusCommandTest {
  /// A start time in the future, which gives an uptime of 0 s whenever the test runs.
  private static final long FUTURE = 1L << 52;

  /// What a server sends to a connection beyond its limit.
  private static final byte[] BUSY =
      "{\"type\":\"ERROR\",\"payload\":{\"code\":\"BUSY\",\"message\":\"full\",\"retry\":true}}\n"
          .getBytes(StandardCharsets.UTF_8);

  @TempDir Path temp;

  private final List<ServerSocket> listeners = new ArrayList<>();
  private final StringWriter out = new StringWriter();

  @BeforeEach
  void listen() throws IOException {
    for (int i = 0; i < 2; i++) {
      listeners.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
    }
    Files.writeString(
        temp.resolve("servers.properties"),
        "server.1=127.0.0.1:%d:1\nserver.2=127.0.0.1:%d:2\n".formatted(port(1), port(2)));
  }

  @AfterEach
  void close() throws IOException {
    for (ServerSocket listener : listeners) {
      listener.close();
    }
  }

  private int port(int id) {
    return listeners.get(id - 1).getLocalPort();
  }

  /// Responds to one connection to server `id` with `status`.
  private void serve(int id, OkPayload.Status status) {
    serve(id, ClientCodec.ok(Optional.of("1"), status));
  }

  private void serve(int id, byte[] response) {
    ServerSocket listener = listeners.get(id - 1);
    Thread.ofVirtual()
        .start(() -> {
          try (Socket socket = listener.accept()) {
            int next = socket.getInputStream().read();
            while (next >= 0 && next != '\n') {
              next = socket.getInputStream().read();
            }
            socket.getOutputStream().write(response);
          } catch (IOException e) {
            // The test has closed the listener.
          }
        });
  }

  private ServerStatus row(int id, String role, boolean up) {
    return row(id, role, up, Optional.empty());
  }

  private ServerStatus row(int id, String role, boolean up, Optional<NoLink> why) {
    return row(id, role, up, why, Optional.empty());
  }

  private ServerStatus row(
      int id, String role, boolean up, Optional<NoLink> why, Optional<String> web) {
    return new ServerStatus(
        Integer.toString(id),
        "127.0.0.1",
        port(id),
        id,
        role,
        7,
        up,
        30,
        29,
        28,
        true,
        5,
        4,
        "0.1",
        Optional.of(TestPayloads.stats(FUTURE, 3L << 20, 5L << 30, Optional.empty(), web)),
        why,
        Optional.empty());
  }

  private int status(String... more) {
    CommandLine line = HoldfastCommand.commandLine();
    line.setOut(new PrintWriter(out, true));
    List<String> arguments =
        new ArrayList<>(
            List.of("status", "--config", temp.resolve("servers.properties").toString()));
    arguments.addAll(List.of(more));
    return line.execute(arguments.toArray(String[]::new));
  }

  private String unwrapped() {
    return out.toString().replace("\n  ", " ");
  }

  @Test
  void eachWarningIsPrintedOnceOnLinesThatFitATerminal() throws IOException {
    String slow = "the disk of server 2 is slow" + "; check it".repeat(20);
    String certificate = "no public certificate; check port 443";
    String here = certificate + " (also on server 2)\n" + slow;
    String there = slow + "\n" + certificate + " (also on server 1)";
    List<ServerStatus> rows = List.of(row(1, "PRIMARY", true), row(2, "BACKUP", false));
    for (int id = 1; id <= 2; id++) {
      Optional<String> warning = Optional.of(id == 1 ? here : there);
      serve(
          id,
          TestPayloads.status(rows, Optional.of("1"), 7, 2, 0, false, Optional.empty(), warning));
    }
    assertEquals(0, status());
    assertTrue(out.toString().lines().allMatch(line -> line.length() <= 80), out::toString);
    assertEquals(
        here.lines().map(warning -> "warning: " + warning).toList(),
        unwrapped().lines().filter(line -> line.contains("check")).toList());
  }

  @Test
  void machineWithTheLastBackupIsNamed() {
    List<ServerStatus> rows = new ArrayList<>();
    for (int id = 1; id <= 2; id++) {
      ServerStats stats = TestPayloads.stats(FUTURE, 1, 1, Optional.of(id * 1_000L));
      rows.add(
          new ServerStatus(
              "" + id,
              "127.0.0." + id,
              port(id),
              id,
              "PRIMARY",
              7,
              true,
              0,
              0,
              0,
              true,
              0,
              0,
              "",
              Optional.of(stats),
              Optional.empty(),
              Optional.empty()));
    }
    serve(
        1,
        TestPayloads.status(
            rows, Optional.of("1"), 7, 2, 0, false, Optional.empty(), Optional.empty()));
    status();
    assertTrue(unwrapped().contains(" old, and is on 127.0.0.2\n"), out::toString);
  }

  @Test
  void statusAndHealthFailWhileThePrimaryCannotCommit() throws IOException {
    OkPayload.Status stalled =
        new OkPayload.Status(
            List.of(row(1, "PRIMARY", true), row(2, "BACKUP", true)),
            Optional.of("1"),
            7,
            2,
            0,
            false,
            Optional.empty(),
            Optional.empty(),
            false,
            0,
            Optional.empty(),
            Optional.of("writes time out"),
            Optional.empty(),
            Optional.of(List.of()),
            Optional.empty(),
            Optional.empty(),
            false);
    serve(2, stalled);
    String config = "--config=" + temp.resolve("servers.properties");
    assertEquals(
        1,
        HoldfastCommand.commandLine()
            .setOut(new PrintWriter(out, true))
            .execute("health", "2", config));
    assertTrue(out.toString().contains("writes time out"), out::toString);
    serve(1, stalled);
    serve(2, stalled);
    assertEquals(1, status());
    assertTrue(unwrapped().contains("no writes are committed"), out::toString);
  }

  @Test
  void primaryThatAnswersBusyIsNotDown() {
    serve(1, BUSY);
    List<ServerStatus> rows = List.of(row(1, "PRIMARY", true), row(2, "BACKUP", true));
    serve(
        2,
        TestPayloads.status(
            rows, Optional.of("1"), 7, 2, 0, false, Optional.empty(), Optional.empty()));
    assertEquals(0, status(), out::toString);
    assertTrue(unwrapped().contains("server 1 is running, but is too busy"), out::toString);
  }

  @Test
  void serversThatAnswerBusyAreShownAsBusy() {
    serve(1, BUSY);
    serve(2, BUSY);
    assertEquals(1, status());
    assertEquals(2, out.toString().lines().filter(line -> line.contains(" BUSY ")).count());
    assertFalse(unwrapped().contains("start the servers"), out::toString);
  }

  /// The server would answer in plain text, as it may on loopback.
  @Tag("slow")
  @Test
  void tlsTimeoutIsNotReportedAsADifferentSecret() throws IOException {
    Files.writeString(
        temp.resolve("servers.properties"),
        "cluster.secret=0123456789abcdef\nserver.1=127.0.0.1:%d:1\n".formatted(port(1)));
    byte[] plain =
        ClientCodec.ok(
            Optional.of("1"),
            TestPayloads.status(
                List.of(), Optional.empty(), 7, 1, 0, false, Optional.empty(), Optional.empty()));
    Thread.ofVirtual()
        .start(() -> {
          try {
            while (true) {
              try (Socket socket = listeners.getFirst().accept()) {
                if (socket.getInputStream().read() == '{') {
                  socket.getOutputStream().write(plain);
                }
                socket.getInputStream().readAllBytes();
              }
            }
          } catch (IOException e) {
            // The test has closed the listener.
          }
        });
    assertEquals(1, status());
    assertFalse(unwrapped().contains("secret"), out::toString);
  }

  @Test
  void aServerCannotControlTheTerminal() {
    serve(
        1,
        TestPayloads.status(
            List.of(),
            Optional.empty(),
            7,
            2,
            0,
            false,
            Optional.of("none\u001b[2J\u202e\rfine"),
            Optional.empty()));
    serve(
        2,
        TestPayloads.status(
            List.of(), Optional.empty(), 7, 2, 0, false, Optional.empty(), Optional.empty()));
    status();
    String printed = out.toString();
    assertTrue(printed.contains("none\\u001b[2J\\u202e\\u000dfine"), printed);
  }

  @Test
  void roundTripTimesAreShownWithResultingElectionTimeout() {
    ServerStatus far =
        row(2, "BACKUP", true).withDistance(Optional.of(new ServerStatus.Distance(310, 1_100)));
    serve(
        1,
        TestPayloads.status(
            List.of(row(1, "PRIMARY", true), far),
            Optional.of("1"),
            7,
            2,
            0,
            false,
            Optional.empty(),
            Optional.empty()));
    status();
    String line =
        "round trips from the primary: 310 ms to server 2; an unresponsive primary is replaced after 1100 ms";
    assertMentions(unwrapped(), line);
  }

  @Test
  void tableShowsPrimarysView() throws IOException {
    serve(
        1,
        TestPayloads.status(
            List.of(row(1, "PRIMARY", true), row(2, "BACKUP", true)),
            Optional.of("1"),
            7,
            2,
            0,
            false,
            Optional.empty(),
            Optional.empty()));
    serve(
        2,
        TestPayloads.status(
            List.of(row(1, "BACKUP", false), row(2, "BACKUP", true)),
            Optional.of("1"),
            7,
            2,
            0,
            false,
            Optional.empty(),
            Optional.empty()));
    assertEquals(0, status());
    List<String> lines =
        out.toString().lines().map(line -> line.strip().replaceAll(" +", " ")).toList();
    assertEquals(
        List.of(
            "id address role up applied lag clients free",
            "1 127.0.0.1:" + port(1) + " PRIMARY 0s 28 5ms 4 5.0G",
            "2 127.0.0.1:" + port(2) + " BACKUP 0s 28 5ms 4 5.0G",
            "server 1 is primary; quorum 2 of 2; no server may fail"),
        lines);
  }

  @Test
  void downServerIsListedWithoutItsStaleValues() throws IOException {
    listeners.get(1).close();
    serve(
        1,
        TestPayloads.status(
            List.of(row(1, "PRIMARY", true), row(2, "BACKUP", false)),
            Optional.of("1"),
            7,
            2,
            0,
            false,
            Optional.empty(),
            Optional.empty()));
    assertEquals(0, status());
    String text = out.toString().replaceAll(" +", " ");
    assertTrue(text.contains(" DOWN - - - - -\n"), text);
    assertTrue(text.contains("no server may fail\nserver 2 is down: start it\n"), text);
    assertMentions(text, "replace 2 --by M");
  }

  @Test
  void webUrlOfRunningServerIsShown() throws IOException {
    listeners.get(1).close();
    String page = "http://127.0.0.1:8191";
    serve(
        1,
        TestPayloads.status(
            List.of(
                row(2, "BACKUP", false, Optional.empty(), Optional.of("http://127.0.0.1:8192")),
                row(1, "PRIMARY", true, Optional.empty(), Optional.of(page))),
            Optional.of("1"),
            7,
            2,
            0,
            false,
            Optional.empty(),
            Optional.empty()));
    assertEquals(0, status());
    assertTrue(out.toString().contains("\nchat in a browser: " + page + "\n"), out::toString);
  }

  @Test
  void sharedWebUrlMatchesTheOneThatOpenPrints() throws IOException {
    listeners.get(1).close();
    serve(
        1,
        TestPayloads.status(
            List.of(
                row(1, "PRIMARY", true, Optional.empty(), Optional.of("http://127.0.0.1:8191"))),
            Optional.of("1"),
            7,
            1,
            0,
            false,
            Optional.empty(),
            Optional.empty()));
    assertEquals(0, status("--set", "web.address=0.0.0.0:8190"));
    String page = "https://" + LocalHost.networkAddress() + ":8190";
    assertTrue(out.toString().contains("\nchat in a browser: " + page + "\n"), out::toString);
    assertFalse(unwrapped().contains("warning"), "an outdated config file needs no editing");
  }

  /// @param why the primary's explanation for server 2, whose process runs on this machine
  private String statusWithProcess(NoLink why) throws Exception {
    listeners.get(1).close();
    serve(
        1,
        TestPayloads.status(
            List.of(row(1, "PRIMARY", true), row(2, "BACKUP", false, Optional.of(why))),
            Optional.of("1"),
            7,
            2,
            0,
            false,
            Optional.empty(),
            Optional.empty()));
    Path directory = temp.resolve("data").resolve("server-2");
    Files.createDirectories(directory);
    try (DataDirectory _ = DataDirectory.lock(directory)) {
      assertEquals(0, status());
    }
    String text = out.toString().replaceAll(" +", " ");
    assertTrue(text.contains(" NO LINK - - - - -\n"), text);
    return text;
  }

  @Test
  void startingLocalServerIsNotReportedAsDown() throws Exception {
    String text = statusWithProcess(NoLink.DOWN);
    assertFalse(text.contains("start it"), text);
    assertTrue(text.contains("\nserver 2 is running (process "), text);
  }

  @Test
  void aLocalServerIsDescribedAsTheOthersReportIt() throws Exception {
    String text = statusWithProcess(new NoLink(NoLink.Cause.MISCONFIGURED, "is at 10.0.0.9"));
    assertTrue(text.endsWith("\nserver 2 is at 10.0.0.9\n"), text);
  }

  /// Returns the status, with single spaces, while the primary has no link to server 2.
  private String statusWithoutLink(NoLink why) throws IOException {
    listeners.get(1).close();
    serve(
        1,
        TestPayloads.status(
            List.of(row(1, "PRIMARY", true), row(2, "BACKUP", false, Optional.of(why))),
            Optional.of("1"),
            7,
            2,
            0,
            false,
            Optional.empty(),
            Optional.empty()));
    assertEquals(0, status());
    return out.toString().replaceAll(" +", " ");
  }

  @ParameterizedTest
  @EnumSource(names = {"DOWN", "UNREACHABLE", "REJECTED"})
  void serverThatShowsNoSignOfRunningIsDown(NoLink.Cause cause) throws IOException {
    String text = statusWithoutLink(new NoLink(cause, "has a reason"));
    assertTrue(text.contains(" DOWN - - - - -\n"), text);
  }

  @Test
  void reasonForMissingLinkIsShown() throws IOException {
    NoLink why =
        new NoLink(NoLink.Cause.MISCONFIGURED, "runs, but is not linked: its secret differs");
    String text = statusWithoutLink(why);
    assertTrue(text.contains(" NO LINK - - - - -\n"), text);
    assertTrue(text.endsWith("\nserver 2 " + why.text() + "\n"), text);
    assertTrue(text.lines().limit(3).allMatch(line -> line.length() <= 80), out::toString);
  }

  @Test
  void printedCommandsCanBePasted() throws IOException {
    listeners.get(1).close();
    serve(
        1,
        TestPayloads.status(
            List.of(row(1, "CANDIDATE", true)),
            Optional.empty(),
            7,
            2,
            0,
            false,
            Optional.of("no cluster yet. To create it: `bootstrap`"),
            Optional.empty()));
    assertEquals(1, status("--set", "cluster.name=the-den"));
    assertTrue(
        out.toString()
            .contains(
                "`holdfast bootstrap --config %s --set cluster.name=the-den`"
                    .formatted(temp.resolve("servers.properties"))),
        out::toString);
  }

  @Test
  void missingPrimaryIsExplainedAndFails() throws IOException {
    listeners.get(1).close();
    serve(
        1,
        TestPayloads.status(
            List.of(row(1, "CANDIDATE", true), row(2, "BACKUP", false)),
            Optional.empty(),
            7,
            2,
            0,
            false,
            Optional.of("1 of 2 voters is up"),
            Optional.empty()));
    assertEquals(1, status());
    assertTrue(
        out.toString().contains("no primary, so no writes: 1 of 2 voters is up (quorum 2 of 2)\n"),
        out::toString);
  }

  @Test
  void primaryInHighestTermWins() {
    serve(
        1,
        TestPayloads.status(
            List.of(row(1, "PRIMARY", true), row(2, "BACKUP", true)),
            Optional.of("1"),
            7,
            2,
            0,
            false,
            Optional.empty(),
            Optional.empty()));
    serve(
        2,
        TestPayloads.status(
            List.of(row(1, "BACKUP", false), row(2, "PRIMARY", true)),
            Optional.of("2"),
            8,
            2,
            0,
            false,
            Optional.empty(),
            Optional.empty()));
    assertEquals(0, status());
    assertTrue(out.toString().contains("server 2 is primary"), out::toString);
  }

  @Test
  void jsonPrintsReceivedPayload() throws IOException {
    listeners.get(1).close();
    serve(
        1,
        TestPayloads.status(
            List.of(row(1, "PRIMARY", true)),
            Optional.of("1"),
            7,
            2,
            0,
            false,
            Optional.empty(),
            Optional.empty()));
    assertEquals(0, status("--json"));
    assertTrue(out.toString().startsWith("{\"servers\":[{\"server_id\":\"1\","), out::toString);
  }
}
