package holdfast.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.client.ClientFixture;
import holdfast.client.ClientSettings;
import holdfast.client.FakeCluster;
import holdfast.client.FakeServer;
import java.io.LineNumberReader;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The console in a script, with a fake server.
class ScriptTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private FakeCluster world;
  private FakeServer server;

  @BeforeEach
  void start() {
    world = new FakeCluster();
    world.account("alice", "correct horse");
    server = world.server("1");
  }

  @AfterEach
  void stop() {
    world.close();
  }

  private int run(boolean json, String password, String... lines) {
    String input = lines.length == 0 ? "" : String.join("\n", lines) + "\n";
    ClientSettings settings =
        new ClientSettings(List.of(server.address()), "test", ClientFixture.LONG_TIMEOUTS);
    return script(settings, Duration.ofSeconds(20), input, json).run("alice", password);
  }

  private Script script(ClientSettings settings, Duration timeout, String input, boolean json) {
    return new Script(
        settings,
        timeout,
        new LineNumberReader(new StringReader(input)),
        new PrintWriter(out),
        new PrintWriter(err, true),
        json,
        false);
  }

  @Test
  void successfulLinesPrintNothing() {
    assertEquals(
        Console.SUCCESS, run(false, "correct horse", "#team backup is done", "and checked"));
    assertEquals("", out.toString());
    assertEquals("", err.toString());
    assertEquals("backup is done", server.next(ClientRequest.Send.class).text());
    assertEquals("and checked", server.next(ClientRequest.Send.class).text());
  }

  @Test
  void requestedListsArePrinted() {
    world.add("#team", "bob", "first", Optional.empty());
    assertEquals(Console.SUCCESS, run(false, "correct horse", "/history #team", "/users"));
    List<String> lines = out.toString().lines().toList();
    assertTrue(lines.getFirst().endsWith("bob: first"), out.toString());
    assertEquals("@bob  online", lines.get(1));
  }

  @Test
  void rejectedLineIsReportedAndOthersAreExecuted() {
    server.script((peer, request) -> {
      if (request instanceof ClientRequest.JoinRoom) {
        peer.fail(request, ErrorCode.NO_SUCH_ROOM);
        return true;
      }
      return false;
    });
    assertEquals(
        Console.LINES_FAILED, run(false, "correct horse", "/join #nowhere", "@bob hi", "/jion #x"));
    List<String> errors = err.toString().lines().toList();
    assertTrue(errors.getFirst().startsWith("line 1: There is no room #nowhere,"), err.toString());
    assertEquals("line 3: There is no /jion. Did you mean /join?", errors.get(1));
    assertEquals("hi", server.next(ClientRequest.Send.class).text());
  }

  @Test
  void wrongPasswordHasItsOwnExitStatus() {
    assertEquals(Console.LOGIN_FAILED, run(false, "wrong password", "@bob hi"));
  }

  @Test
  void connectionFailureEndsScript() {
    server.kill();
    ClientSettings settings =
        new ClientSettings(List.of(server.address()), "test", ClientFixture.LONG_TIMEOUTS);
    Script script = script(settings, Duration.ofMillis(1), "", false);
    assertEquals(Console.NOT_CONNECTED, script.run("alice", "correct horse"));
    assertTrue(err.toString().startsWith("No server answers at "), err.toString());
  }

  @Test
  void jsonOutputUsesProtocolFrames() {
    run(true, "correct horse", "@bob hi", "/history @bob 1", "/nonsense");
    List<String> lines = out.toString().lines().toList();
    assertTrue(
        lines.stream()
            .anyMatch(line ->
                line.startsWith(
                    "{\"type\":\"OK\",\"id\":\"SEND\",\"payload\":{\"conversation\":\"@bob\",\"seq\":1,")),
        out.toString());
    assertTrue(
        lines.stream()
            .anyMatch(line ->
                line.startsWith(
                    "{\"type\":\"MESSAGE\",\"payload\":{\"conversation\":\"@bob\",\"seq\":1,")),
        out.toString());
    assertTrue(
        lines.stream()
            .anyMatch(line ->
                line.startsWith(
                    "{\"type\":\"OK\",\"id\":\"HISTORY\",\"payload\":{\"messages\":[{\"seq\":1,")),
        out.toString());
    assertEquals(
        "{\"type\":\"NOTE\",\"payload\":{\"kind\":\"error\",\"text\":\"There is no /nonsense. /help lists the commands; //nonsense sends it as text.\"}}",
        lines.getLast());
  }
}
