package holdfast.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.Command;
import holdfast.cluster.Commands;
import holdfast.cluster.ServerProcesses;
import holdfast.cluster.TestJvm;
import holdfast.cluster.Writer;
import holdfast.cluster.Writers;
import holdfast.protocol.FakeProvider;
import holdfast.protocol.RawClient;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jose4j.lang.JoseException;
import tools.jackson.databind.JsonNode;

/// Upgrades a cluster from 1.2 under load. It has imported messages and single sign-on accounts,
/// and one member is down at first. The schema is migrated while that member receives a snapshot,
/// and the other two are killed as soon as they begin the migration, usually before they commit it.
final class SchemaMigration {
  private static final int LATE = 3;
  private static final int OLD_SCHEMA = Schema.VERSION_1_2;
  private static final int IMPORTED = 200;
  private static final long ORIGINAL_TIME = 1_500_000_000_000L;

  /// Enough messages to exceed `log.keep` several times, and to keep the late member's link busy
  /// for several seconds.
  private static final int FLOOD_MESSAGES = 1_500;

  private static final long LINK_BYTES_PER_SECOND = 400_000;
  private static final String MIGRATING = "migrating schema from version " + OLD_SCHEMA;
  private static final String ARRIVING = "snapshot-arriving.db";

  private final ServerProcesses servers;
  private final FakeProvider provider;
  private final Path oldJar;

  private SchemaMigration(ServerProcesses servers, FakeProvider provider, Path oldJar) {
    this.servers = servers;
    this.provider = provider;
    this.oldJar = oldJar;
  }

  /// Runs only this part of `RollingUpgrade`. Argument: the jar of 1.2.
  public static void main(String[] arguments) throws Exception {
    run(Path.of(arguments[0]).toAbsolutePath());
    System.exit(0);
  }

  static void run(Path oldJar) throws Exception {
    System.out.println("The schema is migrated:");
    try (ServerProcesses servers = ServerProcesses.createWithProxies(3);
        FakeProvider provider = new FakeProvider(InstantSource.system())) {
      new SchemaMigration(servers, provider, oldJar).run();
      servers.passed();
    }
  }

  private void run() throws Exception {
    writeWithLastRelease();
    try (Writers writers = Writers.start(2, "#ledger", servers.clientPorts())) {
      upgradeWithOneMemberDown();
      writers.awaitMore(10);
      beginSnapshot();
      killDuringMigration();
      writers.awaitMore(10);
      signIn(1, "carla");
      importWith(TestJvm.JAR, "later", "carla");
      writers.stop();
      writers.check(servers, servers.all());
    }
    for (int number : servers.all()) {
      checkMigrated(number);
    }
    System.out.print(Commands.ok(servers, "check").indent(4));
    System.out.print(Commands.ok(servers, "check", file("old.backup").toString()).indent(4));
    assertRejectedByLastRelease(LATE, "schema version");
  }

  private void writeWithLastRelease() throws Exception {
    Files.writeString(file("oidc.secret"), FakeProvider.SECRET);
    for (int number : servers.all()) {
      servers.configure(
          number,
          ServerProcesses.LONG_ELECTION_TIMEOUT,
          "log.keep=1MiB",
          "oidc.issuer=" + provider.issuer(),
          "oidc.client=" + FakeProvider.CLIENT,
          "oidc.secret.file=" + file("oidc.secret"),
          "oidc.allow=groups=staff");
      start(number, oldJar);
    }
    servers.awaitPrimary();
    signIn(1, "anna");
    importWith(oldJar, "first", "anna");
    Commands.okWith(oldJar, servers, "backup", file("old.backup").toString());
  }

  private void upgradeWithOneMemberDown() throws Exception {
    for (int number : servers.all()) {
      stop(number);
      start(number, number == LATE ? oldJar : TestJvm.JAR);
      servers.awaitPrimary();
    }
    servers.kill(LATE);
    int primary = servers.awaitPrimary(servers.allBut(LATE));
    signIn(primary, "bruno");
    flood(primary);
    for (int number : servers.allBut(LATE)) {
      assertEquals(OLD_SCHEMA, number(number, "PRAGMA user_version"));
    }
    System.out.println("  with a member down, the upgraded servers keep the old schema");
  }

  private void flood(int number) throws IOException {
    try (RawClient client = RawClient.connect(servers.clientPort(number))) {
      String credentials = "{'username':'flood','password':'%s'}".formatted(Writer.PASSWORD);
      client.ok("REGISTER", credentials);
      client.ok("LOGIN", credentials);
      for (int i = 0; i < FLOOD_MESSAGES; i++) {
        // Random, so that a snapshot cannot compress it much.
        StringBuilder text = new StringBuilder();
        while (text.length() < 4_000) {
          text.append(UUID.randomUUID());
        }
        client.ok("SEND", "{'to':'@flood','text':'%s'}".formatted(text));
      }
    }
  }

  /// Lets the late member, still on the last release, receive part of a snapshot with the old
  /// schema.
  private void beginSnapshot() throws Exception {
    servers.throttle(LATE, LINK_BYTES_PER_SECOND);
    start(LATE, oldJar);
    Path arriving = DataDirectory.withSuffix(servers.directory(LATE).resolve(ARRIVING), "-wal");
    ServerProcesses.await("a part of the snapshot", () -> Files.size(arriving) > 1 << 20);
    stop(LATE);
    assertFalse(servers.logText(LATE).contains("snapshot complete"));
  }

  private void killDuringMigration() throws Exception {
    List<CompletableFuture<Void>> kills = new ArrayList<>();
    int primary = servers.awaitPrimary(servers.allBut(LATE));
    int backup = servers.allBut(LATE, primary).getFirst();
    // The backup applies the entry only once it knows that it is committed, possibly after an
    // election.
    for (int number : List.of(primary, backup)) {
      kills.add(
          CompletableFuture.runAsync(
              () -> killAtMigration(number), task -> Thread.ofPlatform().daemon().start(task)));
    }
    start(LATE, TestJvm.JAR);
    kills.getFirst().get(2, TimeUnit.MINUTES);
    reportKill(primary);
    assertRejectedByLastRelease(primary, "version");
    start(primary, TestJvm.JAR);
    kills.getLast().get(2, TimeUnit.MINUTES);
    reportKill(backup);
    start(backup, TestJvm.JAR);
    ServerProcesses.await(
        "the snapshot", () -> servers.logText(LATE).contains("installed the snapshot"));
    servers.awaitPrimary();
    System.out.println(
        servers.logText(LATE).contains(MIGRATING)
            ? "  the snapshot in progress finished with the old schema, which the log migrated"
            : "  the snapshot in progress restarted with the new schema");
  }

  /// Kills a server as soon as it logs the migration. Polls far more often than
  /// `ServerProcesses.await`.
  private void killAtMigration(int number) {
    try {
      while (!servers.logText(number).contains(MIGRATING)) {
        LockSupport.parkNanos(2_000_000);
      }
      servers.kill(number);
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private void reportKill(int number) {
    boolean isRolledBack = number(number, "PRAGMA user_version") == OLD_SCHEMA;
    assertEquals(
        isRolledBack ? Command.VERSION_1_2 : Command.VERSION_1_3,
        number(number, "SELECT command_version FROM state"));
    System.out.printf(
        "  server %s was killed %s it committed the migration%n",
        number, isRolledBack ? "before" : "after");
  }

  /// Asserts that the last release exits on this server's data, without applying more of the log.
  private void assertRejectedByLastRelease(int number, String reason) throws Exception {
    if (servers.isAlive(number)) {
      stop(number);
    }
    long version = number(number, "SELECT command_version FROM state");
    int logged = servers.logText(number).length();
    start(number, oldJar);
    assertNotEquals(0, servers.awaitExit(number), "exit status of the last release");
    String log = servers.logText(number).substring(logged);
    assertEquals(version, number(number, "SELECT command_version FROM state"));
    System.out.println(
        "  the last release rejects the data: "
            + log.lines()
                .filter(line -> line.contains(reason))
                .reduce((_, last) -> last)
                .orElseThrow(() -> new AssertionError(log)));
  }

  private void checkMigrated(int number) throws Exception {
    for (String name : List.of("anna", "bruno")) {
      signIn(number, name);
    }
    checkImported(number, "first", "anna");
    checkImported(number, "later", "carla");
    assertEquals(Schema.MAIN.version(), number(number, "PRAGMA user_version"));
  }

  private void checkImported(int number, String team, String reader) throws Exception {
    String token = signIn(number, reader);
    try (RawClient client = RawClient.connect(servers.clientPort(number))) {
      assertTrue(client.ok("LOGIN", "{'token':'%s'}".formatted(token)).path("sso").asBoolean());
      client.ok("JOIN_ROOM", "{'room':'#%s'}".formatted(team));
      JsonNode history =
          client.ok(
              "HISTORY",
              "{'conversation':'#%s','limit':1}".formatted(team),
              "'read':'linearizable'");
      assertEquals(
          ORIGINAL_TIME + IMPORTED, history.at("/messages/0/time").asLong(), history::toString);
    }
  }

  /// Signs in by single sign-on, which must lead to the account `name`. Returns the token.
  private String signIn(int number, String name) throws InterruptedException {
    String[] token = new String[1];
    MixedVersions.retry(
        "single sign-on of " + name + " at server " + number,
        () -> {
          String flow =
              "'verifier':'verifier-%s','redirect_uri':'https://chat.example.org/'"
                  .formatted(UUID.randomUUID());
          try (RawClient client = RawClient.connect(servers.clientPort(number))) {
            String url =
                client.ok("SSO_URL", "{'state':'s',%s}".formatted(flow)).path("url").asString();
            String code =
                provider.authorize(
                    url,
                    Map.of(
                        "sub",
                        "id-" + name,
                        "preferred_username",
                        name,
                        "groups",
                        List.of("staff")));
            JsonNode response = client.ok("SSO_TOKEN", "{'code':'%s',%s}".formatted(code, flow));
            assertEquals(name, response.path("username").asString());
            token[0] = response.path("token").asString();
            return true;
          } catch (JoseException e) {
            throw new IllegalStateException(e);
          }
        });
    return token[0];
  }

  /// Imports a Mattermost team with one user and one channel, both named after the team.
  private void importWith(Path jar, String team, String owner) throws Exception {
    List<String> lines = new ArrayList<>();
    lines.add("{'type':'version','version':1}");
    lines.add("{'type':'team','team':{'name':'TEAM','type':'O','allow_open_invite':true}}");
    lines.add("{'type':'channel','channel':{'team':'TEAM','name':'TEAM','type':'O'}}");
    lines.add(
        "{'type':'user','user':{'username':'TEAM','teams':[{'name':'TEAM','channels':[{'name':'TEAM'}]}]}}");
    for (int i = 1; i <= IMPORTED; i++) {
      lines.add(
          "{'type':'post','post':{'team':'TEAM','channel':'TEAM','user':'TEAM','message':'old','create_at':%s}}"
              .formatted(ORIGINAL_TIME + i));
    }
    lines.replaceAll(line -> RawClient.json(line.replace("TEAM", team)));
    Path export = Files.write(file(team + ".jsonl"), lines);
    Commands.okWith(
        jar,
        servers,
        "import",
        export.toString(),
        "--yes",
        "--allow-open-registration",
        "--owner",
        owner);
  }

  private void start(int number, Path jar) throws IOException {
    servers.useJar(jar);
    servers.start(number);
  }

  private void stop(int number) throws IOException, InterruptedException {
    servers.signal(number, "TERM");
    assertEquals(0, servers.awaitExit(number), "exit status after SIGTERM");
  }

  private long number(int number, String sql) {
    try (Sqlite database = Sqlite.openReadOnly(database(number), 1_024)) {
      return database.number(sql);
    }
  }

  private Path database(int number) {
    return servers.directory(number).resolve(DataDirectory.MAIN);
  }

  private Path file(String name) {
    return servers.workDirectory().resolve(name);
  }
}
