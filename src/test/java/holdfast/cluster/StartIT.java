package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.RawClient;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests that a server with a bad configuration or corrupt files exits with a clear message and
/// status, while the other servers continue.
@Tag("slow")
final class StartIT {
  private static final String ROOM = "#ledger";
  private static final int MESSAGES = 30;

  private static void assertStartFails(
      ServerProcesses servers, int number, int status, String... words) throws Exception {
    servers.start(number);
    int actual = servers.awaitExit(number);
    String log = servers.logText(number);
    assertEquals(status, actual, log);
    for (String word : words) {
      assertTrue(log.contains(word), "no '" + word + "' in: " + log);
    }
    Files.delete(servers.log(number));
  }

  @Test
  void usedPortOrDirectoryExitsWith3AndBadConfigurationWith2() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(1)) {
      InetAddress here = InetAddress.getLoopbackAddress();
      try (ServerSocket client = new ServerSocket(servers.clientPort(1), 1, here)) {
        assertStartFails(servers, 1, 3, Integer.toString(client.getLocalPort()));
      }
      try (ServerSocket peer = new ServerSocket(servers.peerPort(1), 1, here)) {
        assertStartFails(servers, 1, 3, Integer.toString(peer.getLocalPort()));
      }
      servers.configure(1, "election.timeout=soon");
      assertStartFails(servers, 1, 2, "election.timeout", "soon", servers.file(1).toString());
      servers.configure(1, "no.such.key=1");
      assertStartFails(servers, 1, 2, "no.such.key", servers.file(1).toString());
      servers.configure(1);
      assertStartFails(servers, 2, 2, "servers-2.properties");
      servers.start(1);
      servers.awaitPrimary();
      // A second server with the first one's directory, but other ports.
      ServerProcesses other =
          ServerProcesses.create(1, "data.dir=" + servers.workDirectory().resolve("data"));
      try (other) {
        assertStartFails(other, 1, 3, servers.directory(1).toString());
        other.passed();
      }
      assertTrue(servers.isAlive(1));
      servers.passed();
    }
  }

  /// With an Egyptian locale, Java formats the number 0 as ٠, which SQLite would parse as a column
  /// name.
  @Test
  void serverStartsWithAnArabicLocale() throws Exception {
    String egypt = "JDK_JAVA_OPTIONS=-Duser.language=ar -Duser.country=EG";
    try (ServerProcesses servers = ServerProcesses.create(1)) {
      for (int start = 0; start < 2; start++) {
        servers.startWith(1, egypt);
        servers.awaitPrimary();
        servers.kill(1);
      }
      servers.passed();
    }
  }

  @Test
  void nonAsciiPathWithoutALocaleIsRejectedWithAdvice() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(1, "data.dir=données")) {
      servers.startWith(1, "LC_ALL=C");
      assertEquals(2, servers.awaitExit(1));
      assertTrue(servers.logText(1).contains("start it with LC_ALL=C.UTF-8"), servers.logText(1));
      servers.passed();
    }
  }

  @Test
  void killedServerLeavesNoTemporaryFiles() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(1)) {
      servers.start(1);
      servers.awaitPrimary();
      servers.kill(1);
      try (Stream<Path> left = Files.list(servers.tempDirectory())) {
        assertEquals(List.of(), left.toList());
      }
      servers.passed();
    }
  }

  private interface Corruption {
    void applyTo(Path directory) throws Exception;
  }

  private static void sql(Path file, String... statements) throws Exception {
    try (Connection database = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = database.createStatement()) {
      for (String one : statements) {
        statement.execute(one);
      }
    }
  }

  /// Flips bits throughout the file, except in its first page.
  private static void flip(Path file) throws IOException {
    Random random = new Random(17);
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      assertTrue(bytes.length() > 3 * 4096, "too short to corrupt: " + bytes.length());
      for (long page = 4096; page < bytes.length(); page += 4096) {
        for (int i = 0; i < 40; i++) {
          bytes.seek(page + random.nextInt(i < 8 ? 16 : 4096));
          int old = bytes.read();
          bytes.seek(bytes.getFilePointer() - 1);
          bytes.write(old ^ (1 << random.nextInt(8)));
        }
      }
    }
  }

  /// Flips one bit of the byte at offset `at`.
  private static void flip(Path file, long at) throws IOException {
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      bytes.seek(at);
      int old = bytes.read();
      bytes.seek(at);
      bytes.write(old ^ 4);
    }
  }

  private static void truncate(Path file, long length) throws IOException {
    try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
      bytes.setLength(length);
    }
  }

  /// Moves all data from the write-ahead log into the database file, as a clean shutdown does.
  private static void checkpoint(Path directory) throws Exception {
    sql(directory.resolve("holdfast.db"), "PRAGMA wal_checkpoint(TRUNCATE)");
  }

  /// Stops a backup with `signal` and applies each corruption to its directory in turn. Each time,
  /// the server must fail to start, name the first path in `blamed`, and leave all files in
  /// `blamed` unchanged. Finally it must start with its intact directory. The other servers keep
  /// serving throughout.
  private static void assertCorruptionPreventsStart(
      String signal, Corruption beforehand, List<String> blamed, List<Corruption> corruptions)
      throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(3)) {
      servers.startAll();
      int victim = servers.awaitPrimary() % 3 + 1;
      Writer writer = Writer.start("writer0", ROOM, servers.clientPorts(), victim % 3);
      writer.awaitReady();
      writer.awaitMore(MESSAGES);
      servers.signal(victim, signal);
      servers.awaitExit(victim);
      Path directory = servers.directory(victim);
      beforehand.applyTo(directory);
      Path intact = servers.workDirectory().resolve("kept");
      copy(directory, intact);
      Files.deleteIfExists(servers.log(victim));
      for (Corruption corruption : corruptions) {
        ServerFailureIT.deleteRecursively(directory);
        copy(intact, directory);
        corruption.applyTo(directory);
        Map<Path, ByteBuffer> before = contents(directory, blamed);
        assertStartFails(servers, victim, 4, directory.resolve(blamed.getFirst()).toString());
        assertEquals(before, contents(directory, blamed), "a rejected file was modified");
        writer.awaitMore(3);
      }
      ServerFailureIT.deleteRecursively(directory);
      copy(intact, directory);
      servers.start(victim);
      servers.awaitPrimary();
      writer.awaitMore(3);
      writer.stop();
      Histories.check(servers, servers.all(), List.of(writer), ROOM);
      servers.passed();
    }
  }

  private static Map<Path, ByteBuffer> contents(Path directory, List<String> names)
      throws IOException {
    Map<Path, ByteBuffer> contents = new HashMap<>();
    for (String name : names) {
      Path file = directory.resolve(name);
      if (Files.isRegularFile(file)) {
        contents.put(file, ByteBuffer.wrap(Files.readAllBytes(file)));
      }
    }
    return contents;
  }

  @Tag("nightly")
  @Test
  void foreignDatabaseIsRejectedWithItsFileName() throws Exception {
    assertCorruptionPreventsStart(
        "TERM",
        StartIT::checkpoint,
        List.of("holdfast.db"),
        List.of(
            d -> {
              Files.delete(d.resolve("holdfast.db"));
              sql(
                  d.resolve("holdfast.db"),
                  "PRAGMA application_id=4711",
                  "CREATE TABLE recipes(name TEXT)");
            },
            d -> {
              Files.delete(d.resolve("holdfast.db"));
              sql(d.resolve("holdfast.db"), "CREATE TABLE recipes(name TEXT)");
            },
            d -> sql(d.resolve("holdfast.db"), "PRAGMA user_version=999")));
  }

  @Test
  void killedServerStartsOnlyWithItsLog() throws Exception {
    String first = "log/0000000001";
    assertCorruptionPreventsStart(
        "KILL",
        _ -> {},
        List.of("log/", first),
        List.of(
            d -> ServerFailureIT.deleteRecursively(d.resolve("log")),
            d -> Files.delete(d.resolve(first)),
            d -> truncate(d.resolve(first), 6_000),
            d -> flip(d.resolve(first), 5_000)));
  }

  /// The logs are not compacted, so they still have every entry.
  @Tag("nightly")
  @Test
  void lostDatabasesOfAllServersAreRebuiltFromTheirLogs() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(3)) {
      servers.startAll();
      servers.awaitPrimary();
      Writer writer = Writer.start("writer0", ROOM, servers.clientPorts(), 0);
      writer.awaitReady();
      writer.awaitMore(MESSAGES);
      for (int number : servers.all()) {
        servers.kill(number);
        servers.awaitExit(number);
        checkpoint(servers.directory(number));
      }
      Files.delete(servers.directory(1).resolve("holdfast.db"));
      truncate(servers.directory(2).resolve("holdfast.db"), 20_000);
      Files.writeString(servers.directory(3).resolve("holdfast.db"), "noise".repeat(9_000));
      servers.startAll();
      writer.awaitMore(3);
      writer.stop();
      Histories.check(servers, servers.all(), List.of(writer), ROOM);
      servers.passed();
    }
  }

  @Tag("nightly")
  @Test
  void corruptSearchIndexIsRebuilt() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(1)) {
      servers.start(1);
      servers.awaitPrimary();
      Writer writer = Writer.start("writer0", ROOM, servers.clientPorts(), 0);
      writer.awaitReady();
      writer.awaitMore(MESSAGES);
      writer.stop();
      Path index = servers.directory(1).resolve("search.db");
      List<Corruption> corruptions =
          List.of(
              d -> {
                for (String suffix : List.of("", "-wal", "-shm")) {
                  Files.deleteIfExists(d.resolve("search.db" + suffix));
                }
              },
              d -> flip(index),
              d -> truncate(index, 5_000),
              d -> Files.writeString(index, "rubbish"),
              d -> Files.write(index, new byte[0], StandardOpenOption.TRUNCATE_EXISTING),
              d -> sql(index, "DELETE FROM searched"),
              d -> sql(index, "PRAGMA user_version=999"));
      for (Corruption corruption : corruptions) {
        servers.signal(1, "TERM");
        servers.awaitExit(1);
        checkpointIndex(index);
        corruption.applyTo(servers.directory(1));
        servers.start(1);
        servers.awaitPrimary();
        Histories.check(servers, servers.all(), List.of(writer), ROOM);
      }
      servers.passed();
    }
  }

  private static void checkpointIndex(Path index) throws Exception {
    sql(index, "PRAGMA wal_checkpoint(TRUNCATE)");
  }

  private static void copy(Path from, Path to) throws IOException {
    try (var files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  @Tag("nightly")
  @Test
  void serverWithADifferentSecretIsRejectedAndTheLogSaysWhy() throws Exception {
    String secret = "cluster.secret=0123456789abcdef0123456789abcdef";
    try (ServerProcesses servers = ServerProcesses.create(3, secret)) {
      servers.startAll();
      servers.awaitPrimary();
      servers.kill(3);
      servers.configure(3, "cluster.secret=another secret of the same length");
      servers.start(3);
      ServerProcesses.await("server 3 serves", () -> servers.hello(3).isPresent());
      int primary = servers.awaitPrimary(List.of(1, 2));
      Writer writer = Writer.start("writer0", ROOM, servers.clientPorts().subList(0, 2), 0);
      writer.awaitReady();
      ServerProcesses.await(
          "the log names the secret",
          () ->
              servers.logText(3).contains("secret") && servers.logText(primary).contains("secret"));
      for (int number : servers.all()) {
        String log = servers.logText(number);
        assertTrue(!log.contains("0123456789abcdef") && !log.contains("another secret"), log);
      }
      writer.awaitMore(10);
      // Server 3 does not have the account, so it can only respond that it is behind.
      try (RawClient client = RawClient.connect(servers.clientPort(3))) {
        String login = "{'username':'writer0','password':'%s'}".formatted(Writer.PASSWORD);
        String reply = client.ask("LOGIN", login).toString();
        assertTrue(reply.contains("BEHIND") || reply.contains("NO_PRIMARY"), reply);
      }
      // With the right secret, server 3 rejoins the cluster.
      writer.stop();
      servers.kill(3);
      servers.configure(3, secret);
      servers.start(3);
      servers.awaitPrimary();
      Histories.check(servers, servers.all(), List.of(writer), ROOM);
      servers.passed();
    }
  }

  @Test
  void unauthenticatedConnectionsToThePeerPortHaveNoEffect() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(3)) {
      servers.startAll();
      servers.awaitPrimary();
      Writer writer = Writer.start("writer0", ROOM, servers.clientPorts(), 0);
      writer.awaitReady();
      List<String> lines =
          List.of(
              "{'type':'HEARTBEAT','term':999,'server_id':'2','payload':{'commit_index':1,'round':1}}",
              "{'type':'REQUEST_VOTE','term':999,'server_id':'2','payload':{'pre_vote':false,"
                  + "'take_over':true,'last_log_index':999999,'last_log_term':998}}",
              "{'type':'PEER_HELLO','term':0,'server_id':'2','payload':{}}",
              "{'type':'PEER_HELLO','term':0,'server_id':'9','payload':{'nonce':'00','cluster':'x',"
                  + "'protocol':{'min':1,'max':1}}}",
              "PING",
              "[".repeat(3_000),
              "x".repeat(100_000));
      for (String line : lines) {
        for (int number : servers.all()) {
          try (RawClient client = RawClient.connect(servers.peerPort(number))) {
            client.bytes((RawClient.json(line) + "\n").getBytes(StandardCharsets.UTF_8));
            while (client.nextOrEnd().isPresent()) {
              // Discard any handshake frames until the server closes the connection.
            }
          } catch (IOException e) {
            // A reset connection is acceptable too.
          }
        }
      }
      writer.awaitMore(5);
      writer.stop();
      assertTrue(servers.term(servers.awaitPrimary()) < 999);
      Histories.check(servers, servers.all(), List.of(writer), ROOM);
      servers.passed();
    }
  }
}
