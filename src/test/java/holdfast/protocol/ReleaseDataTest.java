package holdfast.protocol;

import static holdfast.protocol.ReleaseClients.NOBODY;
import static holdfast.util.Facts.assertMentions;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import holdfast.command.HoldfastCommand;
import holdfast.replication.log.ServerId;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.RootSafe;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;

/// Starts servers on the [ReleaseData] of earlier versions.
@Tag("slow")
final class ReleaseDataTest {
  private static final String RELEASES = "holdfast.protocol.ReleaseData#versions";
  private static final String WEB = "web.address=127.0.0.1:0";
  private static final int NEXT_ROUND = 3;

  @TempDir private Path tempDir;

  /// The upgrade that is not rolling: stop all servers, and start the new version. The clocks show
  /// the same day, so tokens, invite codes and deduplication entries are still valid.
  @ParameterizedTest
  @MethodSource(RELEASES)
  void aStoppedClusterContinuesWithAllItsData(String release) throws Exception {
    ReleaseData data = ReleaseData.unpack(release, tempDir);
    ReleaseResponses responses = data.responses();
    InstantSource clock =
        InstantSource.offset(
            InstantSource.system(),
            Duration.between(Instant.now(), ReleaseData.WRITTEN).plusHours(1));
    try (FakeProvider provider = ReleaseData.startProvider(clock)) {
      List<String> settings = new ArrayList<>(data.settingsFor(provider));
      settings.add(WEB);
      try (TestServers servers =
          TestServers.startWithClocks(
              tempDir,
              Collections.nCopies(ReleaseData.SERVERS, clock),
              settings.toArray(String[]::new))) {
        for (int number = 1; number <= servers.size(); number++) {
          awaitMigrated(servers, number, ReleaseData.WRITTEN);
          try (ReleaseClients clients = clients(servers, number)) {
            clients.useTokens(responses.tokens());
            responses.assertSameAt(clients, _ -> true);
          }
        }
        try (ReleaseClients clients = clients(servers, 1)) {
          clients.signInAt(provider, ReleaseClients.LINKED);
          useShortLivedCredentials(clients.of(NOBODY), release);
          writeMore(clients);
        }
        run(servers.config().file(), "check");
      }
    }
  }

  @ParameterizedTest
  @MethodSource(RELEASES)
  void aBackupIsRestoredWithAllItsDataYearsLater(String release) throws Exception {
    ReleaseData data = ReleaseData.unpack(release, tempDir.resolve("old"));
    try (TestServers servers =
            TestServers.startPrepared(
                Files.createDirectories(tempDir.resolve("new")),
                1,
                config -> run(config, "restore", data.backup().toString()),
                WEB);
        ReleaseClients clients = clients(servers, 1)) {
      awaitMigrated(servers, 1, Instant.now().minus(Duration.ofDays(1)));
      data.responses().assertSameAt(clients, ReleaseResponses.Exchange::lasts);
      writeMore(clients);
      run(servers.config().file(), "check");
    }
  }

  private static void useShortLivedCredentials(RawClient client, String release)
      throws IOException {
    String change = "{'username':'%s','old':'%s','new':'a chosen password'}";
    for (int round = 1; round < NEXT_ROUND; round++) {
      client.ok(
          "REGISTER",
          "{'username':'invited%s','password':'%s','invite_code':'sign-up-invite-code-%1$s'}"
              .formatted(round, TestServers.PASSWORD));
      client.ok("SET_PASSWORD", change.formatted("new" + round, "one-time password"));
      if (ReleaseWrites.isAtLeast(release, "1.1")) {
        client.ok("SET_PASSWORD", change.formatted("old" + round, ReleaseWrites.secret(round)));
      }
    }
  }

  /// Continues the old conversations, and then writes every kind of data again.
  private static void writeMore(ReleaseClients clients) throws Exception {
    for (int round = 1; round < NEXT_ROUND; round++) {
      String room = "#garden" + round;
      RawClient carol = clients.of("carol" + round);
      String history = "{'conversation':'%s','limit':1}".formatted(room);
      long last = carol.ok("HISTORY", history).at("/messages/0/seq").asLong();
      String reply = "{'to':'%s','text':'still here','reply_to':3}".formatted(room);
      assertEquals(last + 1, carol.ok("SEND", reply).path("seq").asLong());
      JsonNode thread = carol.ok("REPLIES", "{'conversation':'%s','seq':1}".formatted(room));
      assertEquals(2, thread.at("/messages/0/seq").asLong());
      assertEquals(last + 1, thread.at("/first/thread/last_seq").asLong());
      carol.ok(
          "POST_WEBHOOK", "{'secret':'%s','text':'thaw'}".formatted(ReleaseWrites.secret(round)));
      clients.of(NOBODY).error("FORBIDDEN", "LOGIN", TestServers.credentials("off" + round));
    }
    new ReleaseWrites(clients).write(NEXT_ROUND);
  }

  private static ReleaseClients clients(TestServers servers, int number) {
    return new ReleaseClients(
        servers.port(number),
        servers.server(number).web().orElseThrow().toString(),
        () -> servers.operator(number));
  }

  @Test
  void restoreRepeatsNoErasureThatAnOlderBackupAlreadyHas() throws Exception {
    ReleaseData data = ReleaseData.unpack("1.5.0", tempDir.resolve("old"));
    String backup = data.backup().toString();
    Path directory = Files.createDirectories(tempDir.resolve("new"));
    Path config;
    try (TestServers servers =
        TestServers.startPrepared(directory, 1, file -> run(file, "restore", backup))) {
      awaitMigrated(servers, 1, Instant.now().minus(Duration.ofDays(1)));
      config = servers.config().file();
    }
    String printed = run(config, "restore", backup, "--yes");
    assertFalse(printed.contains("erased again"), printed);
  }

  @Test
  void restoreByRootLeavesEveryFileToTheOwnerOfTheData() throws Exception {
    assumeTrue(RootSafe.isRoot(), "not root");
    ReleaseData data = ReleaseData.unpack("1.5.0", tempDir.resolve("old"));
    Path config =
        Files.writeString(tempDir.resolve("servers.properties"), "server.1=127.0.0.1:1:2\n");
    Path directory = Files.createDirectory(tempDir.resolve("data"));
    UserPrincipal owner =
        directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
    Files.setOwner(directory, owner);

    assertMentions(run(config, "restore", data.backup().toString()), "6 files");
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.toList()) {
        assertEquals(owner, Files.getOwner(file), file.toString());
      }
    }
  }

  /// Waits for today's schema, and for the cluster time to pass `time`. A token that is issued
  /// earlier expires when the cluster time catches up.
  private static void awaitMigrated(TestServers servers, int number, Instant time) {
    Path file = servers.config().directory(new ServerId(number)).resolve(DataDirectory.MAIN);
    await()
        .until(() -> {
          try (Sqlite database = Sqlite.openQueryOnly(file, 64)) {
            return Schema.versionOf(database) == Schema.MAIN.version()
                && database.number("SELECT time FROM state") >= time.toEpochMilli();
          }
        });
  }

  /// Runs a command that must succeed, and returns its output.
  private static String run(Path config, String... arguments) {
    StringWriter printed = new StringWriter();
    CommandLine line = HoldfastCommand.commandLine();
    line.setOut(new PrintWriter(printed, true));
    line.setErr(new PrintWriter(printed, true));
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--config=" + config);
    assertEquals(0, line.execute(all.toArray(String[]::new)), printed::toString);
    return printed.toString();
  }
}
