package holdfast.command;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.api.OkPayload;
import holdfast.api.ServerStatus;
import holdfast.api.TestPayloads;
import holdfast.node.status.Condition;
import holdfast.replication.log.ServerId;
import holdfast.replication.log.Timeline;
import holdfast.wire.ClientCodec;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the commands' advice against fake servers. A cluster is written with one letter per
/// member: `V` for a voter and `L` for a learner, in lower case if it is down.
final class MemberAdviceTest {
  private static final long TERM = 7;
  private static final long LATER_TIMELINE = new Timeline(1, 1).firstTerm();
  private static final ServerId ONE = new ServerId(1);
  private static final ServerId TWO = new ServerId(2);
  private static final String SURVIVOR = "--set=survivor.takeover=10s";

  @TempDir private Path directory;

  private final List<ServerSocket> listeners = new ArrayList<>();
  private final Map<Integer, OkPayload.Status> responses = new ConcurrentHashMap<>();

  @BeforeEach
  void listen() throws IOException {
    StringBuilder file = new StringBuilder();
    for (int id : List.of(1, 2, 3, 4, 5, 6)) {
      ServerSocket listener = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
      listeners.add(listener);
      Thread.ofVirtual().start(() -> serve(listener, id));
      if (id <= 3) {
        file.append("server.%d=127.0.0.1:%d:%d\n".formatted(id, listener.getLocalPort(), id));
      }
    }
    Files.writeString(directory.resolve("servers.properties"), file);
  }

  private void serve(ServerSocket listener, int id) {
    while (!listener.isClosed()) {
      try (Socket socket = listener.accept()) {
        var in =
            new BufferedReader(
                new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
        if (in.readLine() != null && responses.containsKey(id)) {
          socket.getOutputStream().write(ClientCodec.ok(Optional.of("1"), responses.get(id)));
        }
      } catch (IOException e) {
        // The test has closed the listener.
      }
    }
  }

  @AfterEach
  void close() throws IOException {
    for (ServerSocket listener : listeners) {
      listener.close();
    }
  }

  private List<ServerStatus> rows(String cluster, long lastIndex) {
    List<ServerStatus> rows = new ArrayList<>();
    for (int id = 1; id <= cluster.length(); id++) {
      char kind = cluster.charAt(id - 1);
      rows.add(
          new ServerStatus(
              "" + id,
              "127.0.0.1",
              listeners.get(id - 1).getLocalPort(),
              id,
              id <= 2 ? "PRIMARY" : "BACKUP",
              TERM,
              Character.isUpperCase(kind),
              lastIndex,
              0,
              0,
              kind == 'V' || kind == 'v',
              0,
              0,
              "1.2.0",
              Optional.empty(),
              Optional.empty(),
              Optional.empty()));
    }
    return rows;
  }

  private void primary(String cluster, long term, Condition... warnings) {
    Optional<String> text = Stream.of(warnings).map(Condition::text).reduce((a, b) -> a + "\n" + b);
    responses.put(
        1,
        TestPayloads.status(
            rows(cluster, 9), Optional.of("1"), term, 2, 0, false, Optional.empty(), text));
  }

  private void withoutPrimary(long term, long lastIndex, Condition advice) {
    Optional<String> why = Optional.of("no quorum; " + advice.text());
    Optional<String> warning =
        Optional.of(advice.text()).filter(_ -> advice instanceof Condition.DatabaseLost);
    responses.put(
        advice.server().value(),
        TestPayloads.status(
            rows("VVv", lastIndex), Optional.empty(), term, 2, 0, false, why, warning));
  }

  private String run(String words) {
    StringWriter out = new StringWriter();
    List<String> all = new ArrayList<>(List.of(words.strip().split(" ", -1)));
    all.add("--config=" + directory.resolve("servers.properties"));
    HoldfastCommand.commandLine()
        .setOut(new PrintWriter(out, true))
        .setErr(new PrintWriter(out, true))
        .execute(all.toArray(String[]::new));
    return out.toString().replace("\n  ", " ");
  }

  /// Returns the irreversible commands that `status` advises.
  private String advised(String options) {
    String text = run("status " + options);
    assertMentions(text, "quorum");
    return Pattern.compile("(remove|replace|survivor continue) \\S+")
        .matcher(text)
        .results()
        .map(MatchResult::group)
        .collect(Collectors.joining(" "));
  }

  @ParameterizedTest
  @CsvSource({
    "VVV, 3, no server may fail",
    "VVVL, 3, no server may fail",
    "VVVVV, 3, 1 more server",
    "VVVVv, 3, no server may fail",
    "VV, 2, one copy",
    "Vl, 2, one copy",
    "VVVV, 3,",
    "VVVVVV, 1,",
    "VVv, 3,",
    "VVVvv, 4,",
    "VVVL, 4,"
  })
  void removalWarnsIfItLowersToleranceOrLeavesOneCopy(String cluster, int leaving, String fact) {
    primary(cluster, TERM);
    OkPayload.Status view = responses.get(1);
    Optional<String> warning =
        new MemberAdvice(view, false).removalWarning(view.servers().get(leaving - 1));
    assertEquals(fact != null, warning.isPresent(), warning::toString);
    warning.ifPresent(text -> assertMentions(text, fact));
  }

  @ParameterizedTest
  @CsvSource({
    "VVV, '', false",
    "VVVL, '', false",
    "VL, '', false",
    "VVv, replace 3, false",
    "VVvL, remove 3, true",
    "VVvLL, remove 3, true",
    "VVVv, remove 4, false",
    "VVVl, remove 4, false",
    "VVVVvL, remove 5, false",
    "VVVvvL, remove 4 remove 5, true"
  })
  void statusNamesTheCommandForALostServer(String cluster, String commands, boolean isBlocked) {
    primary(cluster, TERM);
    assertEquals(commands, advised(""));
    assertEquals(isBlocked, run("status").contains("vote"));
  }

  @Test
  void removalIsNotAdvisedForAServerThatMayHaveTheOnlyCopy() {
    Condition lacksFiles = new Condition.FilesMissing(ONE, 1, 1, false);
    primary("VVv", TERM, lacksFiles);
    assertEquals("replace 3", advised(""), "server 2 has the files");
    primary("VVv", TERM, lacksFiles, new Condition.FilesMissing(TWO, 1, 1, false));
    assertEquals("", advised(""));
    primary("VVv", TERM, new Condition.DatabaseCorrupt(ONE, "a page", true));
    assertEquals("", advised(""));
    primary("VVv", TERM, new Condition.DatabaseDiffers(ONE, List.of(TWO), false));
    assertEquals("", advised(""));
    primary("VVl", TERM);
    assertEquals("replace 3", advised(SURVIVOR));
    primary("VVl", TERM + 1);
    assertEquals("", advised(SURVIVOR));
    primary("Vl", LATER_TIMELINE, new Condition.Alone(ONE, List.of(TWO), List.of(TWO)));
    assertEquals("", advised(SURVIVOR));
  }

  @Test
  void removalIsNotAdvisedWhileItWouldFail() {
    primary("VVVvv", TERM);
    assertEquals("", advised(SURVIVOR));
    assertMentions(run("status " + SURVIVOR), "survivor.takeover=off");
    String earlier =
        "server 3 was rejected. If the disk is lost, replace the server with `replace 3 --by M HOST:CLIENT_PORT:PEER_PORT`, where M is an unused id";
    withoutPrimary(TERM, 9, new Condition.ExternalProblem(ONE, earlier));
    assertEquals("", advised(""));
  }

  @Test
  void adviceFromBeforeTheElectionIsNotRepeated() {
    String earlier =
        "server 3 was rejected. If the cluster was restored from a backup, server 1 still has the old data: stop it, rename its data directory, and restart it. If nothing was restored and the disk is lost, see `replace --help`";
    primary("VVv", TERM, new Condition.ExternalProblem(ONE, earlier));
    assertFalse(run("status").contains("rename"));
    assertEquals("replace 3", advised(""));
  }

  @Test
  void primariesOfTwoTimelinesAreReported() {
    primary("VVv", LATER_TIMELINE);
    responses.put(
        2,
        TestPayloads.status(
            rows("VVv", 9),
            Optional.of("2"),
            TERM,
            2,
            0,
            false,
            Optional.empty(),
            Optional.empty()));
    assertMentions(run("status"), "split brain", "[1, 2]");
    assertEquals("", advised(""));
  }

  @Test
  void survivorIsChosenByTimelineAndThenByLog() {
    withoutPrimary(TERM + 1, 10, new Condition.TakeoverNeedsOperator(ONE));
    withoutPrimary(TERM, 60, new Condition.TakeoverNeedsOperator(TWO));
    assertEquals("survivor continue 2", advised(""));
    assertMentions(run("survivor continue 1 --yes"), "warning", "server 2");
    assertFalse(run("survivor continue 2 --yes").contains("warning"));
    withoutPrimary(LATER_TIMELINE, 10, new Condition.TakeoverNeedsOperator(ONE));
    assertEquals("survivor continue 1", advised(""));
    withoutPrimary(LATER_TIMELINE, 10, new Condition.DatabaseLost(ONE));
    assertEquals("survivor continue 2", advised(""));
  }

  @Test
  void noSurvivorIsAdvisedIfAnotherServerContinuesByItself() {
    withoutPrimary(TERM, 60, new Condition.TakeoverNeedsOperator(TWO));
    withoutPrimary(
        TERM,
        10,
        new Condition.TakeoverPending(ONE, List.of(new ServerId(3)), Duration.ofMinutes(1)));
    assertEquals("", advised(""));
    assertMentions(run("status"), "wait");
    primary("VvV", TERM);
    assertEquals("", advised(""), "server 2 is only cut off from the primary");
  }
}
