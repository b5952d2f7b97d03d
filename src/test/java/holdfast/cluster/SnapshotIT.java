package holdfast.cluster;

import static holdfast.protocol.RawClient.json;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.RawClient;
import holdfast.storage.RawSql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests that a server gets a snapshot if it is too far behind or its tables differ, even if
/// servers are killed during the transfer.
@Tag("slow")
final class SnapshotIT {
  private static final String ROOM = "#ledger";
  private static final int WRITERS = 3;
  private static final String KEEP = "log.keep=1MiB";
  private static final int TEXT = 8_000;
  private static final int IN_FLIGHT = 64;
  private static final long LOG_BYTES_MAX = 6 << 20;
  private static final String INSTALLED = "installed the snapshot";

  /// Tables, with their sort keys, that must be equal on servers that have applied the same log.
  private static final Map<String, String> TABLES =
      Map.of(
          "state", "one",
          "message", "id",
          "mark", "id",
          "request", "id",
          "room_event", "id, part",
          "account", "id",
          "room", "id",
          "room_member", "room, account");

  /// Writes `count` messages of `length` characters to the account's own conversation.
  private static void flood(ServerProcesses servers, int number, int count, int length)
      throws IOException, InterruptedException {
    try (RawClient client = RawClient.connect(servers.clientPort(number))) {
      client.setTimeoutMs(30_000);
      String credentials = json("{'username':'flood','password':'correct horse'}");
      client.ask("REGISTER", credentials);
      client.ok("LOGIN", credentials);
      String text = "x".repeat(length);
      for (int sent = 0; sent < count; sent += IN_FLIGHT) {
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < IN_FLIGHT; i++) {
          ids.add(client.send("SEND", json("{'to':'@flood','text':'%s'}".formatted(text))));
        }
        for (String id : ids) {
          RawClient.okPayload(client.reply(id));
        }
      }
    }
  }

  private static Connection open(ServerProcesses servers, int number) throws SQLException {
    return DriverManager.getConnection("jdbc:sqlite:" + database(servers, number));
  }

  private static Path database(ServerProcesses servers, int number) {
    return servers.directory(number).resolve("holdfast.db");
  }

  private static String digest(ServerProcesses servers, int number) throws Exception {
    MessageDigest digest = MessageDigest.getInstance("SHA-256");
    try (Connection connection = open(servers, number);
        Statement statement = connection.createStatement()) {
      for (Map.Entry<String, String> table : new TreeMap<>(TABLES).entrySet()) {
        try (ResultSet row =
            statement.executeQuery(
                "SELECT * FROM " + table.getKey() + " ORDER BY " + table.getValue())) {
          int columns = row.getMetaData().getColumnCount();
          while (row.next()) {
            for (int i = 1; i <= columns; i++) {
              byte[] bytes = row.getBytes(i);
              digest.update(bytes == null ? new byte[] {0} : bytes);
              digest.update((byte) '|');
            }
          }
        }
      }
    }
    return HexFormat.of().formatHex(digest.digest());
  }

  private static long number(ServerProcesses servers, int number, String sql) throws SQLException {
    try (Connection connection = open(servers, number);
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(sql)) {
      row.next();
      return row.getLong(1);
    }
  }

  /// Waits until all databases are equal, and checks them against the acknowledged writes.
  private static void assertEqual(ServerProcesses servers, Writers writers) throws Exception {
    writers.check(servers, servers.all());
    ServerProcesses.await(
        "equal databases in " + servers.workDirectory(),
        () -> {
          try {
            String first = digest(servers, 1);
            for (int number : servers.all()) {
              if (!digest(servers, number).equals(first)) {
                return false;
              }
            }
            return true;
          } catch (SQLException e) {
            return false;
          } catch (IOException | InterruptedException e) {
            throw e;
          } catch (Exception e) {
            throw new IllegalStateException(e);
          }
        });
  }

  private static long logBytes(ServerProcesses servers, int number) throws IOException {
    try (Stream<Path> files = Files.list(servers.directory(number).resolve("log"))) {
      return files.mapToLong(file -> file.toFile().length()).sum();
    }
  }

  private static boolean hasInstalled(ServerProcesses servers, int number) throws IOException {
    return servers.logText(number).contains(INSTALLED);
  }

  private static void awaitInstalled(ServerProcesses servers, int number)
      throws InterruptedException {
    ServerProcesses.await(
        "server " + number + " installs a snapshot", () -> hasInstalled(servers, number));
  }

  private static void awaitArriving(ServerProcesses servers, int number, long bytes)
      throws InterruptedException {
    ServerProcesses.await(
        "a snapshot arrives at server " + number,
        () -> {
          Path arriving = servers.directory(number).resolve("snapshot-arriving.db");
          try {
            return hasInstalled(servers, number)
                || (Files.exists(arriving) && Files.size(arriving) >= bytes);
          } catch (NoSuchFileException e) {
            return true;
          }
        });
  }

  @Test
  void laggingBackupCatchesUpBySnapshotUnderLoad() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(
            3, KEEP, ServerProcesses.LONG_ELECTION_TIMEOUT, ServerProcesses.FAST_WRITES)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      try (Writers writers = Writers.start(WRITERS, ROOM, servers.clientPorts())) {
        int lagging = primary % 3 + 1;
        servers.kill(lagging);
        flood(servers, primary, 1_500, TEXT);
        ServerProcesses.await(
            "the log must not exceed log.keep while a backup is down",
            () -> logBytes(servers, primary) < LOG_BYTES_MAX);
        servers.start(lagging);
        awaitInstalled(servers, lagging);
        writers.awaitMore(50);
        writers.stop();
        assertEqual(servers, writers);
        System.out.println(
            "caught up by snapshot: longest gap of a writer " + writers.longestGapMs() + " ms");
        servers.passed();
      }
    }
  }

  @Tag("nightly")
  @Test
  void receiverThatIsKilledRepeatedlyStillInstallsTheSnapshot() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(
            3, KEEP, ServerProcesses.LONG_ELECTION_TIMEOUT, ServerProcesses.FAST_WRITES)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      try (Writers writers = Writers.start(WRITERS, ROOM, servers.clientPorts())) {
        int lagging = primary % 3 + 1;
        servers.kill(lagging);
        flood(servers, primary, 4_000, TEXT);
        for (long bytes : new long[] {1, 4 << 20, 12 << 20}) {
          servers.start(lagging);
          awaitArriving(servers, lagging, bytes);
          servers.kill(lagging);
        }
        servers.start(lagging);
        // Try to kill the server while it installs the snapshot.
        ServerProcesses.await(
            "the snapshot is ready",
            () ->
                hasInstalled(servers, lagging)
                    || Files.exists(servers.directory(lagging).resolve("snapshot-ready.db")));
        servers.kill(lagging);
        servers.start(lagging);
        awaitInstalled(servers, lagging);
        writers.awaitMore(20);
        writers.stop();
        assertEqual(servers, writers);
        servers.passed();
      }
    }
  }

  @Tag("nightly")
  @Test
  void nextPrimaryContinuesTheSnapshotOfAKilledSender() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(
            3, KEEP, ServerProcesses.LONG_ELECTION_TIMEOUT, ServerProcesses.FAST_WRITES)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      try (Writers writers = Writers.start(WRITERS, ROOM, servers.clientPorts())) {
        int lagging = primary % 3 + 1;
        servers.kill(lagging);
        flood(servers, primary, 3_000, TEXT);
        servers.start(lagging);
        awaitArriving(servers, lagging, 1 << 20);
        servers.kill(primary);
        // Two of three servers remain, so there is no quorum until the lagging one has installed
        // the snapshot.
        writers.awaitMore(20);
        assertTrue(
            hasInstalled(servers, lagging),
            "writes were possible before the snapshot was installed");
        assertTrue(servers.logText(lagging).contains("resuming a partial transfer"));
        servers.start(primary);
        writers.awaitMore(20);
        writers.stop();
        assertEqual(servers, writers);
        servers.passed();
      }
    }
  }

  @Tag("nightly")
  @Test
  void serverWithDifferentTablesGetsASnapshot() throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(
            3, ServerProcesses.LONG_ELECTION_TIMEOUT, ServerProcesses.FAST_WRITES)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      try (Writers writers = Writers.start(WRITERS, ROOM, servers.clientPorts())) {
        writers.awaitMore(20);
        int corrupt = primary % 3 + 1;
        servers.signal(corrupt, "TERM");
        assertEquals(0, servers.awaitExit(corrupt));
        Path database = database(servers, corrupt);
        RawSql.change(database, "UPDATE message SET text = 'forged' WHERE seq = 3");
        RawSql.change(database, "UPDATE state SET running_digest = zeroblob(32)");
        String forged = "SELECT count(*) FROM message WHERE text = 'forged'";
        assertTrue(number(servers, corrupt, forged) > 0);
        servers.start(corrupt);
        // Write enough for all servers to report a digest, which they do every 1,000 entries.
        flood(servers, primary, 2_500, 10);
        awaitInstalled(servers, corrupt);
        flood(servers, primary, 1_200, 10);
        writers.stop();
        assertEqual(servers, writers);
        assertEquals(0, number(servers, corrupt, forged));
        String log = servers.logText(primary);
        assertTrue(log.contains("differs from the majority"), log);
        servers.passed();
      }
    }
  }
}
