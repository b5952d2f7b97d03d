package holdfast.operate.status;

import static holdfast.api.ConditionCode.ALONE;
import static holdfast.api.ConditionCode.DATABASE_LOST;
import static holdfast.api.ConditionCode.ELECTING;
import static holdfast.api.ConditionCode.FILES_MISSING;
import static holdfast.api.ConditionCode.LOG_UNREADABLE;
import static holdfast.api.ConditionCode.NOT_ADMITTED;
import static holdfast.api.ConditionCode.NO_DATABASE_MAJORITY;
import static holdfast.api.ConditionCode.NO_INTACT_DATABASE;
import static holdfast.api.ConditionCode.NO_QUORUM;
import static holdfast.api.ConditionCode.TAKEOVER_NEEDS_OPERATOR;
import static holdfast.api.ConditionCode.TAKEOVER_PENDING;
import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.api.ConditionCode;
import holdfast.api.OkPayload;
import holdfast.api.ServerStatus;
import holdfast.api.StatusCondition;
import holdfast.api.TestPayloads;
import holdfast.command.HoldfastCommand;
import holdfast.config.LocalSecret;
import holdfast.config.ServerConfig;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the commands' advice against fake servers. A cluster is written with one letter per
/// member: `V` for a voter and `L` for a learner, in lower case if it is down. The messages of all
/// conditions are meaningless, so the advice can rest only on codes and numbers.
final class MemberAdviceTest {
  private static final long TERM = 7;
  private static final long LATER_TIMELINE = new Timeline(1, 1).firstTerm();
  private static final ServerId ONE = new ServerId(1);
  private static final ServerId TWO = new ServerId(2);
  private static final String SURVIVOR = "--set=survivor.takeover=10s";

  @TempDir private Path directory;

  private final List<ServerSocket> listeners = new ArrayList<>();
  private final Map<Integer, OkPayload.Status> responses = new ConcurrentHashMap<>();

  private String release = "1.5.0";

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
              lastIndex,
              lastIndex,
              kind == 'V' || kind == 'v',
              0,
              0,
              release,
              Optional.empty(),
              Optional.empty(),
              Optional.empty()));
    }
    return rows;
  }

  private static StatusCondition condition(ConditionCode code, ServerId server) {
    return StatusCondition.of(code, server, "lorem ipsum");
  }

  private void primary(String cluster, long term, StatusCondition... warnings) {
    respond(ONE, Optional.of("1"), rows(cluster, 9), term, warnings);
  }

  private void withoutPrimary(long term, long lastIndex, ConditionCode code, ServerId server) {
    respond(server, Optional.empty(), rows("vvv", lastIndex), term, condition(code, server));
  }

  private void respond(
      ServerId server,
      Optional<String> primary,
      List<ServerStatus> rows,
      long term,
      StatusCondition... conditions) {
    Optional<String> why = Optional.of("dolor").filter(_ -> primary.isEmpty());
    OkPayload.Status status =
        TestPayloads.status(rows, primary, term, 2, 0, false, why, Optional.empty());
    responses.put(
        server.value(),
        TestPayloads.with(status, Optional.of(List.of(conditions)), Optional.empty()));
  }

  private void belongsTo(String cluster, int... servers) {
    for (int id : servers) {
      responses.compute(
          id, (_, one) -> TestPayloads.with(one, one.conditions(), Optional.of(cluster)));
    }
  }

  private ServerConfig config() throws Exception {
    return ServerConfig.load(directory.resolve("servers.properties"), Map.of(), List.of());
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
    return Pattern.compile("(remove|replace|survivor continue) \\d+")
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

  @Test
  void statusOfARestoredClusterNamesTheJoinLineForAServerThatHasNotRun() {
    release = "";
    primary("VVv", TERM);
    assertFalse(run("status").contains("join line"));
    primary("VVv", new Timeline(1, 0).firstTerm());
    assertMentions(run("status"), "server 3", "join line");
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
    StatusCondition lacksFiles = condition(FILES_MISSING, ONE);
    primary("VVv", TERM, lacksFiles);
    assertEquals("replace 3", advised(""), "server 2 has the files");
    primary("VVv", TERM, lacksFiles, condition(FILES_MISSING, TWO));
    assertEquals("", advised(""));
    primary("VVv", TERM, condition(NO_INTACT_DATABASE, ONE));
    assertEquals("", advised(""));
    primary("VVv", TERM, condition(NO_DATABASE_MAJORITY, ONE));
    assertEquals("", advised(""));
    primary("VVl", TERM);
    assertEquals("replace 3", advised(SURVIVOR));
    primary("VVl", TERM + 1);
    assertEquals("", advised(SURVIVOR));
    primary("Vl", LATER_TIMELINE, condition(ALONE, ONE));
    assertEquals("", advised(SURVIVOR));
  }

  @Test
  void removalIsNotAdvisedWhileItWouldFail() {
    primary("VVVvv", TERM);
    assertEquals("", advised(SURVIVOR));
    assertMentions(run("status " + SURVIVOR), "survivor.takeover=off");
    withoutPrimary(TERM, 9, NO_QUORUM, ONE);
    assertEquals("", advised(""));
  }

  @Test
  void serverThatCannotApplyAnEntryGetsASuccessorOnlyIfAnotherHasAppliedIt() {
    primary("VVV", TERM, condition(LOG_UNREADABLE, TWO));
    assertEquals("", advised(""));
    List<ServerStatus> rows = rows("VVV", 9);
    rows.set(1, rows("VVV", 8).get(1));
    respond(ONE, Optional.of("1"), rows, TERM, condition(LOG_UNREADABLE, TWO));
    assertEquals("remove 2", advised(""));
  }

  @ParameterizedTest
  @CsvSource({"1.0.0", "1.2.0", "1.3.4", "1.4.2"})
  void nothingIsAdvisedOrChangedWhileAServerIsTooOldForARollingUpgrade(String older)
      throws Exception {
    LocalSecret.forServer(config());
    primary("VVv", TERM);
    assertEquals("replace 3", advised(""));
    release = older;
    primary("VVv", TERM);
    responses.compute(1, (_, one) -> TestPayloads.with(one, Optional.empty(), Optional.empty()));
    assertEquals("", advised(""));
    for (String command :
        List.of(
            "status",
            "remove 3 --yes",
            "survivor continue 1 --yes",
            "backup --last " + directory.resolve("b.backup"))) {
      assertMentions(run(command), "server 1", older, "stop all servers");
    }
  }

  @Test
  void restoreIsNamedOnlyIfTooFewVotersAnswerWithData() {
    withoutPrimary(TERM, 9, NO_QUORUM, ONE);
    assertMentions(run("status"), "servers 2 and 3", "No majority is left");
    withoutPrimary(0, 0, NOT_ADMITTED, TWO);
    assertMentions(run("status"), "servers 2 and 3", "No majority is left");
    assertFalse(run("status").contains("rename"));
    withoutPrimary(TERM, 9, ELECTING, TWO);
    assertFalse(run("status").contains("restore"));
    responses.clear();
    withoutPrimary(0, 0, ConditionCode.AWAITING_SERVERS, TWO);
    assertMentions(run("status"), "not bootstrap", "No majority is left");
    withoutPrimary(0, 0, ConditionCode.OLD_DATA_PRESENT, TWO);
    assertMentions(run("status"), "not bootstrap", "No majority is left");
  }

  /// A restored server that waits for the others looks like the last one of a lost cluster.
  @Test
  void joinLinesAreNamedBeforeRestore() {
    withoutPrimary(TERM, 9, NO_QUORUM, ONE);
    String text = run("status");
    assertMentions(text, "join lines", "restore");
    assertMentions(text.substring(text.indexOf("join lines")), "No majority is left");
  }

  @Test
  void laterEntryOutranksTheLongerLogOfADeposedPrimary() {
    withoutPrimary(TERM, 60, TAKEOVER_NEEDS_OPERATOR, ONE);
    withoutPrimary(TERM, 9, TAKEOVER_NEEDS_OPERATOR, TWO);
    responses.compute(1, (_, one) -> TestPayloads.withLastTerm(one, TERM - 1));
    responses.compute(2, (_, one) -> TestPayloads.withLastTerm(one, TERM));
    assertMentions(run("status"), "survivor continue 2");
    assertMentions(run("survivor continue 1 --yes"), "server 2", "more recent data");
    assertFalse(run("survivor continue 2 --yes").contains("more recent data"));
  }

  @Test
  void survivorThatMissedTheQueryGetsAllWarnings() {
    String command = "survivor continue 1 --yes --set=local.server=3";
    withoutPrimary(TERM, 60, TAKEOVER_NEEDS_OPERATOR, new ServerId(3));
    assertMentions(run(command), "warning", "server 3", "more recent data");
    withoutPrimary(TERM, 9, NO_QUORUM, TWO);
    belongsTo("aaaa", 3);
    belongsTo("bbbb", 2);
    assertMentions(run(command), "another cluster", "server 2");
    responses.clear();
    respond(TWO, Optional.of("2"), rows("vVV", 9), TERM);
    assertMentions(run(command), "server 2", "is primary");
  }

  @Test
  void renamingIsAdvisedOnlyWithoutAPrimaryAndWithAnotherClusterAtAMembersAddress() {
    String here = "status --set=local.server=1";
    withoutPrimary(TERM, 9, NO_QUORUM, ONE);
    withoutPrimary(LATER_TIMELINE, 9, NO_QUORUM, TWO);
    belongsTo("aaaa", 1, 2);
    assertFalse(run(here).contains("rename"), "a higher term proves nothing");
    belongsTo("bbbb", 2);
    assertMentions(run(here), "cluster bbbb", "server 2", "rename");
    primary("VvV", TERM);
    belongsTo("aaaa", 1);
    assertMentions(run(here), "server 1 is primary", "cluster bbbb");
    assertFalse(run(here).contains("rename"));
    List<ServerStatus> withoutTwo = rows("Vvvv", 9);
    withoutTwo.remove(1);
    respond(ONE, Optional.empty(), withoutTwo, TERM, condition(NO_QUORUM, ONE));
    belongsTo("aaaa", 1);
    assertMentions(run(here), "cluster bbbb");
    assertFalse(run(here).contains("rename"), "server 2 was removed");
  }

  @Test
  void missingClusterIdConflictsWithNothing() {
    primary("VVV", TERM);
    respond(TWO, Optional.of("1"), rows("VVV", 9), TERM);
    belongsTo("aaaa", 1);
    assertFalse(run("status --set=local.server=2").contains("aaaa"));
  }

  @Test
  void restoredCopyIsNotTakenForThisMachinesCluster() {
    String here = "status --set=local.server=1";
    primary("VVV", TERM);
    belongsTo("aaaaaaaa1234", 1);
    respond(TWO, Optional.of("2"), rows("vV", 9), LATER_TIMELINE);
    belongsTo("bbbbbbbb1234", 2);
    assertMentions(run(here), "server 1 is primary", "another cluster", "cluster bbbbbbbb");
    belongsTo("aaaaaaaa1234", 2);
    assertMentions(run(here), "split brain");
  }

  @Test
  void restoredCopyIsNotChanged() throws Exception {
    LocalSecret.forServer(config());
    String stop = "backup --last --server 2 --set=local.server=1 " + directory.resolve("b.backup");
    primary("VVV", TERM);
    belongsTo("aaaaaaaa1234", 1);
    respond(TWO, Optional.of("2"), rows("vV", 9), LATER_TIMELINE);
    belongsTo("bbbbbbbb1234", 2);
    assertMentions(run(stop), "server 2 belongs to cluster bbbbbbbb");
  }

  @Test
  void startReportsThePrimaryOfTheStartedServer() throws Exception {
    primary("VVV", TERM);
    respond(TWO, Optional.of("2"), rows("vV", 9), LATER_TIMELINE);
    belongsTo("aaaa", 1);
    belongsTo("bbbb", 2);
    List<String> printed = new ArrayList<>();
    StartupMonitor watch = new StartupMonitor(config(), printed::add, _ -> "", 0);
    watch.add(config().server(ONE), Optional.empty());
    assertEquals(0, watch.await(Duration.ofMinutes(1), false));
    assertMentions(printed.getLast(), "server 1 is primary");
  }

  @Test
  void clusterIsNotRevivedWhileAnotherRunsInPlaceOfAMember() {
    String here = "--set=local.server=1";
    withoutPrimary(TERM, 9, TAKEOVER_PENDING, ONE);
    respond(TWO, Optional.of("2"), rows("vV", 9), LATER_TIMELINE);
    belongsTo("aaaa", 1);
    belongsTo("bbbb", 2);
    assertFalse(run("status " + here).contains("wait"));
    withoutPrimary(TERM, 9, TAKEOVER_NEEDS_OPERATOR, ONE);
    belongsTo("aaaa", 1);
    assertEquals("", advised(here));
    assertFalse(run("status " + here).contains("continue alone"));
    assertMentions(
        run("survivor continue 1 --yes " + here), "warning", "another cluster", "server 2");
  }

  @Test
  void unusableServerWithMoreDataIsNamedBeforeAnotherContinues() {
    withoutPrimary(TERM, 60, DATABASE_LOST, ONE);
    withoutPrimary(TERM, 10, TAKEOVER_NEEDS_OPERATOR, TWO);
    assertMentions(run("status"), "server 1", "A database is lost", "survivor continue 2");
    assertMentions(run("survivor continue 2 --yes"), "warning", "server 1", "more recent data");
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
    assertMentions(run("status"), "split brain", "[1, 2]", "A split brain does not heal");
    assertEquals("", advised(""));
    respond(TWO, Optional.of("5"), rows("VVv", 9), TERM);
    assertMentions(run("status"), "split brain", "[1, 5]");
  }

  @Test
  void survivorIsChosenByTimelineAndThenByLog() {
    withoutPrimary(TERM + 1, 10, TAKEOVER_NEEDS_OPERATOR, ONE);
    withoutPrimary(TERM, 60, TAKEOVER_NEEDS_OPERATOR, TWO);
    assertEquals("survivor continue 2", advised(""));
    assertMentions(run("survivor continue 1 --yes"), "warning", "server 2");
    assertFalse(run("survivor continue 2 --yes").contains("warning"));
    withoutPrimary(LATER_TIMELINE, 10, TAKEOVER_NEEDS_OPERATOR, ONE);
    assertEquals("survivor continue 1", advised(""));
    withoutPrimary(LATER_TIMELINE, 10, DATABASE_LOST, ONE);
    assertEquals("survivor continue 2", advised(""));
  }

  @Test
  void noSurvivorIsAdvisedIfAnotherServerContinuesByItself() {
    withoutPrimary(TERM, 60, TAKEOVER_NEEDS_OPERATOR, TWO);
    withoutPrimary(TERM, 10, TAKEOVER_PENDING, ONE);
    assertEquals("", advised(""));
    assertMentions(run("status"), "wait");
    primary("VvV", TERM);
    assertEquals("", advised(""), "server 2 is only cut off from the primary");
  }
}
