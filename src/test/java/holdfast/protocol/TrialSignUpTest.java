package holdfast.protocol;

import static holdfast.util.Facts.assertMentions;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.config.ServerConfig;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import holdfast.storage.restore.DirectorySeeder;
import holdfast.storage.restore.StateFile;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Processes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests who may sign up while no registration mode is chosen. With `web.url`, clients of the web
/// port count as outsiders.
@Tag("slow")
final class TrialSignUpTest {
  private static final String PUBLIC = "web.url=https://chat.example.org";
  private static final String CODE = "kibomu-tasole-refina";

  @TempDir private Path directory;
  private ServerConfig config;

  private Server restart(String... more) throws Exception {
    List<String> ports =
        List.of("http.address=off", "web.address=127.0.0.1:" + FreePorts.take(1).getFirst());
    config =
        ServerConfig.load(
            directory.resolve("servers.properties"),
            Map.of(),
            Stream.concat(ports.stream(), Stream.of(more)).toList());
    Server server =
        Processes.withoutForks(() -> Server.start(config, new ServerId(1), TestServers.CHEAP));
    await().until(server::isServing);
    return server;
  }

  private RawClient local() throws Exception {
    return RawClient.connect(config.servers().getFirst().clientPort());
  }

  private RawClient outsider() throws Exception {
    int port = config.web().address().orElseThrow().port().orElseThrow();
    return RawClient.connectByWebFrom("127.0.0.1", "http://127.0.0.1:" + port);
  }

  @Test
  void trialAdmitsOutsidersOnlyWithAnInvitationUntilAModeIsChosen() throws Exception {
    // An earlier run on the network, without accounts, decides nothing.
    TestServers.start(directory, 1, PUBLIC).close();
    try (Server _ = restart();
        RawClient browser = outsider()) {
      browser.ok("REGISTER", TestServers.credentials("ann"));
    }
    try (Server _ = restart(PUBLIC);
        RawClient local = local();
        RawClient outsider = outsider()) {
      String bob = TestServers.credentials("bob");
      assertMentions(
          outsider.error("INVITE_CODE_NEEDED", "REGISTER", bob).toString(), "`user invite`");
      local.ok("REGISTER", TestServers.credentials("carol"));
      assertEquals("team", outsider.ok("HELLO", "{}").path("registration").asString());
      local.asOperator(config, 1).ok("ISSUE_INVITE_CODE", "{'invite_code':'%s'}".formatted(CODE));
      outsider.ok(
          "REGISTER",
          "{'username':'bob','password':'correct horse','invite_code':'%s'}".formatted(CODE));
      String dave = TestServers.credentials("dave");
      outsider.error("INVITE_CODE_NEEDED", "REGISTER", dave);
      local.ok("SET_REGISTRATION", "{'registration':'open'}");
      outsider.ok("REGISTER", dave);
    }
  }

  /// Restores a backup of release 1.5.0 in which no mode was chosen. Returns the new database.
  private Path restoreOldTrial() throws Exception {
    Path backup = ReleaseData.unpack("1.5.0", directory.resolve("old")).backup();
    deleteClusterPreferences(backup);
    List<Integer> ports = FreePorts.take(2);
    Files.writeString(
        directory.resolve("servers.properties"),
        "server.1=127.0.0.1:%d:%d\n".formatted(ports.getFirst(), ports.getLast()));
    Path server = Files.createDirectory(directory.resolve("data")).resolve("server-1");
    DirectorySeeder.seed(
        StateFile.verified(backup), server, DirectorySeeder.NewCluster.random(Instant.now()));
    return server.resolve(DataDirectory.MAIN);
  }

  private static void deleteClusterPreferences(Path database) {
    try (Sqlite sqlite = Sqlite.open(database, 256, "journal_mode=DELETE")) {
      sqlite.run("DELETE FROM preference WHERE account = 0");
    }
  }

  private void assertOutsiderNeedsInvitation() throws Exception {
    try (RawClient outsider = outsider()) {
      outsider.error("INVITE_CODE_NEEDED", "REGISTER", TestServers.credentials("passerby"));
    }
  }

  @Test
  void restoredTrialOfAnEarlierReleaseIsNotTakenForAnUpgradeOnTheNetwork() throws Exception {
    restoreOldTrial();
    // Like members with addresses on the network, the marker says that outsiders can connect.
    Files.createFile(directory.resolve("servers.properties.in-use"));
    try (Server _ = restart(PUBLIC)) {
      assertOutsiderNeedsInvitation();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "min(created) - 60000 FROM account, false", // from an earlier cluster
    "min(created) + 500 FROM account, true",
    "time FROM state, true",
    "time + 60000 FROM state, false" // copied without its time
  })
  void upgradeTrustsOnlyAMarkerFromTheTimeWhenTheClusterHadAccounts(String time, boolean isOpen)
      throws Exception {
    // Without the preference that `restore` stores, this is a database that 1.5.0 has run.
    Path database = restoreOldTrial();
    deleteClusterPreferences(database);
    try (Sqlite sqlite = Sqlite.openReadOnly(database, 256)) {
      Files.setLastModifiedTime(
          Files.createFile(directory.resolve("servers.properties.in-use")),
          FileTime.fromMillis(sqlite.number("SELECT " + time)));
    }
    try (Server _ = restart(PUBLIC);
        RawClient outsider = outsider()) {
      if (isOpen) {
        outsider.ok("REGISTER", TestServers.credentials("passerby"));
      } else {
        assertOutsiderNeedsInvitation();
      }
    }
  }

  @Test
  void trialStaysPrivateWhenItIsRebuiltFromABackupOfAnEarlierRelease() throws Exception {
    Path database = restoreOldTrial();
    deleteClusterPreferences(database);
    Path backups = Files.createDirectory(directory.resolve("backups"));
    Files.copy(database, backups.resolve("holdfast-20240101-030000.backup"));
    try (Server _ = restart(PUBLIC, "backup.dir=off")) {
      await().until(() -> Files.exists(directory.resolve("servers.properties.in-use")));
      assertOutsiderNeedsInvitation();
    }
    DataDirectory.delete(database);
    try (Server _ = restart(PUBLIC, "backup.dir=backups")) {
      assertOutsiderNeedsInvitation();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"REGISTER", "CREATE_ACCOUNT"})
  void clusterThatGetsItsFirstAccountOnTheNetworkAdmitsEveryone(String first) throws Exception {
    TestServers.start(directory, 1).close();
    try (Server _ = restart(PUBLIC);
        RawClient local = local()) {
      local.asOperator(config, 1).ok(first, TestServers.credentials("teacher"));
    }
    try (Server _ = restart(PUBLIC);
        RawClient outsider = outsider()) {
      outsider.ok("REGISTER", TestServers.credentials("pupil"));
      assertEquals("open", outsider.ok("STATUS", "{}").path("sign_up").asString());
    }
  }
}
