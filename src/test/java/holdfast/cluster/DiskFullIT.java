package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import holdfast.protocol.RawClient;
import holdfast.util.Processes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Tests servers whose disk fills up. Requires permission to mount a small tmpfs.
@Tag("slow")
final class DiskFullIT {
  private static final String ROOM = "#ledger";

  /// Disk sizes. Only the larger disk has enough space to preallocate log files.
  private static final String SMALL = "size=12m";

  private static final String LARGER = "size=256m";
  private static final int BALLAST_STEP_BYTES = 64 << 10;
  private static final String OWN_HISTORY = "{'conversation':'@alice','limit':1}";

  /// Writes other than SEND.
  private static final List<Request> OTHER_WRITES =
      List.of(
          new Request("CREATE_ROOM", "{'room':'#one'}"),
          new Request("REGISTER", credentials("bob")),
          new Request("SET_PREFERENCE", "{'name':'a','value':'b'}"));

  private static final List<Request> READS =
      List.of(
          new Request("LOGIN", credentials("alice")),
          new Request("HISTORY", OWN_HISTORY),
          new Request("CONVERSATIONS", "{}"),
          new Request("SEARCH", "{'query':'x'}"),
          new Request("USERS", "{}"),
          new Request("STATUS", "{}"));

  private record Request(String type, String payload) {}

  private static boolean run(String... command) throws Exception {
    Process process = Processes.start(new ProcessBuilder(command).redirectErrorStream(true));
    process.getInputStream().readAllBytes();
    return process.waitFor() == 0;
  }

  private interface Scenario {
    void run(ServerProcesses servers) throws Exception;
  }

  /// Runs `scenario` with a small tmpfs for each server. Skips the test if mounting is not
  /// permitted.
  private static void onDisks(int count, String size, Scenario scenario) throws Exception {
    try (ServerProcesses servers =
        ServerProcesses.create(
            count, ServerProcesses.LONG_ELECTION_TIMEOUT, ServerProcesses.FAST_WRITES)) {
      boolean mounted = true;
      for (int number : servers.all()) {
        Files.createDirectories(servers.directory(number));
        mounted &=
            run("mount", "-t", "tmpfs", "-o", size, "holdfast-it", mountPoint(servers, number));
      }
      try {
        if (mounted) {
          scenario.run(servers);
        }
      } finally {
        servers.stopAll();
        for (int number : servers.all()) {
          run("umount", mountPoint(servers, number));
        }
      }
      servers.passed();
      assumeTrue(mounted, "mounting a tmpfs is not allowed here");
    }
  }

  @Test
  void primaryWithAFullDiskLosesItsRoleAndNoMessage() throws Exception {
    onDisks(3, SMALL, DiskFullIT::assertRecovery);
  }

  /// The backup cannot store entries, so it must not count towards `failures_tolerated`.
  @Tag("nightly")
  @Test
  void backupWithAFullDiskCountsAsDownUntilSpaceIsFree() throws Exception {
    onDisks(3, LARGER, DiskFullIT::assertCountsAsDown);
  }

  /// Uses a single server, so that no other server can become primary.
  @Test
  void singleServerWithAFullDiskRejectsWritesAndServesReads() throws Exception {
    onDisks(1, SMALL, DiskFullIT::assertRejectsWrites);
  }

  @Test
  void signInsDuringARollbackObeyTheWritesThatWereRolledBack() throws Exception {
    onDisks(1, LARGER, DiskFullIT::assertSignInsAreCheckedAgain);
  }

  @Test
  void dailyBackupIsSkippedWithAWarningUntilThereIsSpaceAndTheOldBackupIsKept() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(1)) {
      Path backups = Files.createDirectories(servers.workDirectory().resolve("backups"));
      servers.configure(1, "backup.dir=" + backups, "backup.keep=1");
      boolean mounted = run("mount", "-t", "tmpfs", "-o", SMALL, "holdfast-it", backups.toString());
      try {
        if (mounted) {
          assertSkipsBackup(servers, backups);
        }
      } finally {
        servers.stopAll();
        run("umount", backups.toString());
      }
      servers.passed();
      assumeTrue(mounted, "mounting a tmpfs is not allowed here");
    }
  }

  private static void assertSkipsBackup(ServerProcesses servers, Path backups) throws Exception {
    Path old = Files.createFile(backups.resolve("holdfast-20200101-030000.backup"));
    // The remains of an interrupted backup must not keep their space.
    fill(backups.resolve("holdfast-server-1.part"));
    servers.startAll();
    servers.awaitPrimary();
    ServerProcesses.await(
        "the warning",
        () -> servers.status(1).path("warning").asString("").contains("skipped the daily backup"));
    try (Stream<Path> files = Files.list(backups)) {
      assertEquals(List.of(old), files.toList());
    }

    // The restart avoids the ten minutes until the next attempt.
    servers.kill(1);
    assertTrue(run("mount", "-o", "remount," + LARGER, backups.toString()));
    servers.startAll();
    ServerProcesses.await("a new backup to replace the old one", () -> Files.notExists(old));
  }

  private static String mountPoint(ServerProcesses servers, int number) {
    return servers.directory(number).toString();
  }

  private static void assertRecovery(ServerProcesses servers) throws Exception {
    servers.startAll();
    int first = servers.awaitPrimary();
    // All writers use the server whose disk will fill.
    try (Writers writers =
        Writers.start(3, ROOM, servers.clientPorts(), List.of(servers.clientPort(first)))) {
      int full = servers.awaitPrimary();
      // A read commits the database's transaction, so the full disk cannot roll the room back.
      assertReadsRoom(servers.clientPort(full));
      Path ballast = servers.directory(full).resolve("ballast");
      fill(ballast);
      // The writes must succeed, whether the primary transfers its role, responds with DISK_FULL or
      // steps down.
      writers.awaitMore(50);
      servers.awaitPrimary(servers.allBut(full));
      // The server with the full disk still serves STATUS.
      servers.status(full);
      Files.delete(ballast);
      assertTrue(servers.isAlive(full), "a server must survive a full disk");
      writers.awaitMore(10);
      servers.awaitPrimary();
      writers.stop();
      writers.check(servers, servers.all());
      System.out.println("full disk: longest gap " + writers.longestGapMs() + " ms");
    }
  }

  /// Reads the last message of the room.
  private static void assertReadsRoom(int port) throws IOException {
    try (RawClient reader = RawClient.connect(port)) {
      reader.ok("LOGIN", credentials("writer0"));
      String payload = "{'conversation':'%s','limit':1}".formatted(ROOM);
      JsonNode page = reader.ok("HISTORY", payload, "'read':'linearizable'");
      assertEquals(1, page.path("messages").size(), page::toString);
    }
  }

  private static void assertCountsAsDown(ServerProcesses servers) throws Exception {
    servers.startAll();
    int primary = servers.awaitPrimary();
    int full = primary % servers.all().size() + 1;
    assertTrue(
        Files.size(servers.directory(full).resolve("log/0000000001")) > 1 << 20,
        "log file is not preallocated");
    List<Integer> port = List.of(servers.clientPort(primary));
    try (Writers writers = Writers.start(3, ROOM, servers.clientPorts(), port)) {
      awaitTolerated(servers, primary, 1);
      Path ballast = servers.directory(full).resolve("ballast");
      fill(ballast);
      awaitTolerated(servers, primary, 0);
      writers.awaitMore(50);
      Files.delete(ballast);
      assertTrue(servers.isAlive(full), "a server must survive a full disk");
      awaitTolerated(servers, primary, 1);
      writers.awaitMore(10);
      writers.stop();
      writers.check(servers, servers.all());
    }
  }

  private static int tolerated(ServerProcesses servers, int number) throws IOException {
    return servers.status(number).path("failures_tolerated").asInt();
  }

  private static void awaitTolerated(ServerProcesses servers, int number, int failures)
      throws InterruptedException {
    ServerProcesses.await("tolerating " + failures, () -> tolerated(servers, number) == failures);
  }

  private static String credentials(String name) {
    return "{'username':'%s','password':'%s'}".formatted(name, Writer.PASSWORD);
  }

  /// Asserts that a full disk rejects writes but serves reads. The disk may not stay full: a
  /// checkpoint can free space for some writes. A write is acknowledged once its log entry is on
  /// disk, but the database may then roll it back. Reads get BEHIND if they overlap the rollback,
  /// or if their connection has seen the write.
  private static void assertRejectsWrites(ServerProcesses servers) throws Exception {
    servers.startAll();
    int port = servers.clientPort(servers.awaitPrimary());
    Path ballast = servers.directory(1).resolve("ballast");
    try (RawClient writer = RawClient.connect(port);
        RawClient other = RawClient.connect(port)) {
      writer.ok("REGISTER", credentials("alice"));
      for (RawClient client : List.of(writer, other)) {
        client.ok("LOGIN", credentials("alice"));
      }
      AtomicInteger number = new AtomicInteger(1);
      assertEquals("OK", next(writer, number));
      // A read commits the database's transaction, so the full disk cannot roll this message back.
      writer.ok("HISTORY", OWN_HISTORY);
      fill(ballast);
      ServerProcesses.await("DISK_FULL", () -> next(writer, number).equals("DISK_FULL"));
      ServerProcesses.await(
          "STATUS reports that nothing is committed",
          () ->
              next(writer, number).equals("DISK_FULL")
                  && other.ok("STATUS", "{}").has("commit_stall")
                  && other
                      .ok("STATUS", "{}")
                      .path("conditions")
                      .findValuesAsString("code")
                      .containsAll(List.of("DISK_FULL", "COMMIT_STALLED")));
      for (Request kind : OTHER_WRITES) {
        JsonNode reply = other.ask(kind.type(), kind.payload());
        if (reply.path("type").asString().equals("ERROR")) {
          RawClient.errorPayload("DISK_FULL", reply);
        }
        ServerProcesses.await("reads on a full disk", () -> servesReads(port));
      }
      Files.delete(ballast);
      assertTrue(servers.isAlive(1), "a server must survive a full disk");
      ServerProcesses.await("writes succeed again", () -> next(writer, number).equals("OK"));
      assertEquals("OK", next(writer, number));
      JsonNode page = writer.ok("HISTORY", OWN_HISTORY);
      assertEquals(
          number.get() - 1, page.path("messages").path(0).path("seq").asInt(), page::toString);
      other.ok("CREATE_ROOM", "{'room':'#later'}");
    }
  }

  /// A ban, a join and a sign-out fit into the preallocated log, but usually not into the database.
  private static void assertSignInsAreCheckedAgain(ServerProcesses servers) throws Exception {
    servers.startAll();
    int port = servers.clientPort(servers.awaitPrimary());
    Path ballast = servers.directory(1).resolve("ballast");
    String room = "{'room':'%s'}".formatted(ROOM);
    String ban = "{'room':'%s','username':'eve'}".formatted(ROOM);
    String stolen;
    try (RawClient alice = register(port, "alice");
        RawClient bob = register(port, "bob");
        RawClient carol = register(port, "carol");
        RawClient eve = register(port, "eve")) {
      alice.ok("CREATE_ROOM", room);
      eve.ok("JOIN_ROOM", room);
      stolen = "{'token':%s}".formatted(bob.ok("LOGIN", credentials("bob")).path("token"));
      // A read commits the database's transaction.
      alice.ok("PREFERENCES", "{}");
      fill(ballast);
      alice.send("BAN", ban);
      carol.send("JOIN_ROOM", room);
      bob.send("LOGOUT", "{'all':true}");
      AtomicInteger number = new AtomicInteger(1);
      try (RawClient writer = signIn(port, "alice")) {
        ServerProcesses.await("DISK_FULL", () -> next(writer, number).equals("DISK_FULL"));
      }
    }
    try (RawClient alice = signIn(port, "alice");
        RawClient carol = signIn(port, "carol");
        RawClient eve = signIn(port, "eve");
        RawClient thief = RawClient.connect(port);
        RawClient lateThief = RawClient.connect(port)) {
      thief.ask("LOGIN", stolen);
      Files.delete(ballast);
      String message = "{'to':'%s','text':'later'}".formatted(ROOM);
      ServerProcesses.await("writes succeed again", () -> isOk(alice.ask("SEND", message)));
      assertEquals(isOk(lateThief.ask("LOGIN", stolen)), isOk(thief.ask("PREFERENCES", "{}")));
      for (RawClient user : List.of(carol, eve)) {
        boolean isMember = isOk(user.ask("HISTORY", "{'conversation':'%s'}".formatted(ROOM)));
        alice.ok("SEND", "{'to':'%s','text':'last'}".formatted(user == eve ? "@eve" : "@carol"));
        JsonNode event = user.push();
        while (!event.path("type").asString().equals("MESSAGE")) {
          event = user.push();
        }
        assertEquals(isMember ? "later" : "last", event.at("/payload/text").asString());
      }
    }
  }

  private static RawClient register(int port, String name) throws Exception {
    try (RawClient client = RawClient.connect(port)) {
      client.ok("REGISTER", credentials(name));
    }
    return signIn(port, name);
  }

  /// Signs in. A LOGIN that overlaps a rollback gets BEHIND, and is retried.
  private static RawClient signIn(int port, String name) throws Exception {
    RawClient client = RawClient.connect(port);
    ServerProcesses.await("the sign-in", () -> isOk(client.ask("LOGIN", credentials(name))));
    return client;
  }

  private static boolean isOk(JsonNode reply) {
    return reply.path("type").asString().equals("OK");
  }

  /// Sends the next message and returns OK, DISK_FULL or TIMEOUT. The write that fills the disk
  /// gets TIMEOUT and may still take effect; its retry is not applied a second time.
  private static String next(RawClient writer, AtomicInteger number) throws IOException {
    String code = write(writer, number.get());
    assertTrue(List.of("OK", "TIMEOUT", "DISK_FULL").contains(code), code);
    if (code.equals("OK")) {
      number.incrementAndGet();
    }
    return code;
  }

  /// Sends a message and returns OK or the error code.
  private static String write(RawClient client, int number) throws IOException {
    String payload = "{'to':'@alice','text':'%d %s'}".formatted(number, "x".repeat(4_000));
    JsonNode reply = client.ask("SEND", payload, "'request_id':'%d'".formatted(number));
    client.discardEvents();
    return reply.path("type").asString().equals("OK")
        ? "OK"
        : reply.path("payload").path("code").asString();
  }

  /// Reads on a new connection. Returns false if a rollback causes BEHIND; fails on other errors.
  private static boolean servesReads(int port) throws IOException {
    try (RawClient client = RawClient.connect(port)) {
      for (Request read : READS) {
        JsonNode reply = client.ask(read.type(), read.payload());
        if (reply.path("payload").path("code").asString("").equals("BEHIND")) {
          return false;
        }
        JsonNode payload = RawClient.okPayload(reply);
        if (read.type().equals("CONVERSATIONS")) {
          assertEquals(1, payload.path("conversations").size());
        }
      }
      JsonNode reply = client.ask("LOGIN", credentials("nobody-at-all"));
      String code = reply.path("payload").path("code").asString("");
      assertTrue(List.of("BAD_CREDENTIALS", "BEHIND").contains(code), reply::toString);
      // A server cannot confirm that a name is unknown while it has no space to apply a committed
      // entry, because that entry may create the account.
      return code.equals("BAD_CREDENTIALS") || hasUnappliedEntries(client);
    }
  }

  private static boolean hasUnappliedEntries(RawClient client) throws IOException {
    JsonNode server = client.ok("STATUS", "{}").path("servers").path(0);
    return server.path("applied_index").asLong() < server.path("commit_index").asLong();
  }

  /// Fills the disk to the last byte.
  private static void fill(Path ballast) throws Exception {
    try (var out = Files.newOutputStream(ballast)) {
      int step = BALLAST_STEP_BYTES;
      while (step > 0) {
        try {
          out.write(new byte[step]);
        } catch (IOException e) {
          step /= 2;
        }
      }
    }
  }
}
