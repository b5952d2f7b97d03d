package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.FreePorts;
import holdfast.protocol.RawClient;
import holdfast.protocol.ReleaseClients;
import holdfast.protocol.ReleaseData;
import holdfast.protocol.TestServers;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.wire.CommandCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Migrates the [ReleaseData] of earlier versions under load. One member is down at first. The
/// schema is migrated while that member needs a snapshot, and the other two are killed as soon as
/// they begin the last migration, usually before they commit it.
@Tag("slow")
final class SchemaMigrationIT {
  private static final int LATE = 3;

  /// Enough messages to exceed `log.keep` several times, and to keep the late member's link busy
  /// for several seconds.
  private static final int FLOOD_MESSAGES = 800;

  private static final long LINK_BYTES_PER_SECOND = 400_000;
  private static final String MIGRATING =
      "migrating schema from version %s to %s"
          .formatted(Schema.MAIN.version() - 1, Schema.MAIN.version());

  private final List<Integer> webPorts = FreePorts.take(ReleaseData.SERVERS);
  private ServerProcesses servers;

  static List<String> laterReleases() throws IOException {
    return ReleaseData.versions().stream().skip(1).toList();
  }

  @Test
  void theOldestDataSurvivesFaultsDuringItsMigrations() throws Exception {
    migrate(ReleaseData.versions().getFirst());
  }

  @Tag("nightly")
  @ParameterizedTest
  @MethodSource("laterReleases")
  void laterDataSurvivesFaultsDuringItsMigrations(String release) throws Exception {
    migrate(release);
  }

  private void migrate(String release) throws Exception {
    try (ServerProcesses created = ServerProcesses.createWithProxies(ReleaseData.SERVERS)) {
      servers = created;
      ReleaseData data = ReleaseData.unpack(release, servers.workDirectory());
      boolean isOutdated = startWithOneMemberDown();
      try (Writers writers = Writers.start(2, "#ledger", servers.clientPorts())) {
        servers.throttle(LATE, LINK_BYTES_PER_SECOND);
        if (isOutdated) {
          startLateMemberAndKillTheOthers();
        } else {
          servers.start(LATE);
        }
        ServerProcesses.await(
            "the snapshot", () -> servers.logText(LATE).contains("installed the snapshot"));
        servers.awaitPrimary();
        writers.awaitMore(10);
        writers.stop();
        writers.check(servers, servers.all());
      }
      try (RawClient client = servers.operator(servers.awaitPrimary())) {
        client.ok("SET_REGISTRATION", "{'registration':'invite'}"); // As it was before the flood.
      }
      for (int number : servers.all()) {
        assertEquals(Schema.MAIN.version(), number(number, "PRAGMA user_version"));
        assertKeepsConversations(data, number);
      }
      Commands.ok(servers, "check");
      Commands.ok(servers, "check", data.backup().toString());
      servers.passed();
    }
  }

  /// Returns whether the schema is still an old one. It is not if the release has today's formats.
  private boolean startWithOneMemberDown() throws Exception {
    for (int number : servers.all()) {
      servers.configure(
          number,
          ServerProcesses.LONG_ELECTION_TIMEOUT,
          ServerProcesses.FAST_WRITES,
          "log.keep=1MiB",
          "web.address=127.0.0.1:" + webPorts.get(number - 1));
    }
    boolean isOutdated = number(LATE, "PRAGMA user_version") < Schema.MAIN.version();
    for (int number : servers.allBut(LATE)) {
      servers.start(number);
    }
    flood(servers.awaitPrimary(servers.allBut(LATE)));
    for (int number : servers.allBut(LATE)) {
      assertFalse(servers.logText(number).contains(MIGRATING), "migrated without every member");
    }
    return isOutdated;
  }

  private void flood(int number) throws Exception {
    try (RawClient client = servers.operator(number)) {
      client.ok("SET_REGISTRATION", "{'registration':'open'}");
      client.ok("REGISTER", TestServers.credentials("flood"));
      client.ok("LOGIN", TestServers.credentials("flood"));
      List<String> sent = new ArrayList<>();
      for (int i = 0; i < FLOOD_MESSAGES; i++) {
        // Random, so that a snapshot cannot compress it much.
        StringBuilder text = new StringBuilder();
        while (text.length() < 7_000) {
          text.append(UUID.randomUUID());
        }
        sent.add(client.send("SEND", "{'to':'@flood','text':'%s'}".formatted(text)));
        if (sent.size() == 20) {
          for (String id : sent) {
            RawClient.okPayload(client.reply(id));
          }
          sent.clear();
        }
      }
    }
  }

  private void startLateMemberAndKillTheOthers() throws Exception {
    List<CompletableFuture<Void>> kills = new ArrayList<>();
    int primary = servers.awaitPrimary(servers.allBut(LATE));
    List<Integer> order = List.of(primary, servers.allBut(LATE, primary).getFirst());
    for (int number : order) {
      kills.add(
          CompletableFuture.runAsync(
              () -> killAtMigration(number), task -> Thread.ofPlatform().daemon().start(task)));
    }
    servers.start(LATE);
    // The backup applies the entry only once it knows that it is committed, possibly after the
    // primary has returned.
    for (int i = 0; i < order.size(); i++) {
      kills.get(i).get();
      assertMigrationIsAtomic(order.get(i));
      servers.start(order.get(i));
    }
  }

  /// Kills a server as soon as it logs the migration. Polls far more often than
  /// `ServerProcesses.await`.
  private void killAtMigration(int number) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(ServerProcesses.TIMEOUT_SECONDS);
    try {
      while (!servers.logText(number).contains(MIGRATING)) {
        assertTrue(System.nanoTime() - deadline < 0, "server " + number + " did not migrate");
        LockSupport.parkNanos(2_000_000);
      }
      servers.kill(number);
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private void assertMigrationIsAtomic(int number) {
    assertEquals(
        number(number, "PRAGMA user_version") == Schema.MAIN.version(),
        number(number, "SELECT command_version FROM state") == CommandCodec.VERSION,
        "the schema changes together with the command version");
  }

  /// The lists of accounts and rooms now have those of the writers, too.
  private void assertKeepsConversations(ReleaseData data, int number) throws Exception {
    try (ReleaseClients clients =
        new ReleaseClients(
            servers.clientPort(number),
            "http://127.0.0.1:" + webPorts.get(number - 1),
            () -> servers.operator(number))) {
      data.responses()
          .assertSameAt(
              clients,
              read -> read.lasts() && !read.type().matches("USERS|ACCOUNTS|ROOMS|ALL_ROOMS"));
    }
  }

  private long number(int number, String sql) {
    try (Sqlite database =
        Sqlite.openReadOnly(servers.directory(number).resolve(DataDirectory.MAIN), 1_024)) {
      return database.number(sql);
    }
  }
}
