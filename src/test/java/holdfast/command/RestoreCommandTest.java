package holdfast.command;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.ConversationId;
import holdfast.chat.model.Digest;
import holdfast.chat.model.RoomOptions;
import holdfast.config.ServerConfig;
import holdfast.demo.FaultProxy;
import holdfast.operate.ClusterStatus;
import holdfast.protocol.FileClient;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import holdfast.replication.log.ServerId;
import holdfast.storage.RawSql;
import holdfast.storage.chat.AdminReads;
import holdfast.storage.chat.ChatRows;
import holdfast.storage.chat.ImportRows;
import holdfast.storage.salvage.Salvage;
import holdfast.storage.sqlite.Schema;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Facts;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import picocli.CommandLine;

/// Tests the `restore` command with a backup and with a corrupt database.
@ResourceLock(Resources.SYSTEM_PROPERTIES)
final class RestoreCommandTest {
  @TempDir private Path directory;

  private final StringWriter printed = new StringWriter();
  private String typed = "no\n";

  /// Runs a command in a machine's directory and returns its exit status. `printed` holds its
  /// output.
  private int run(Path machine, String... arguments) {
    printed.getBuffer().setLength(0);
    CommandLine line = HoldfastCommand.commandLine();
    line.setOut(new PrintWriter(printed, true));
    line.setErr(new PrintWriter(printed, true));
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--config=" + machine.resolve("servers.properties"));
    InputStream before = System.in;
    try {
      System.setIn(new ByteArrayInputStream(typed.getBytes(StandardCharsets.UTF_8)));
      return line.execute(all.toArray(String[]::new));
    } finally {
      System.setIn(before);
    }
  }

  @Test
  void backupIncludesFilesAndRestoreReportsMissingOnes() throws Exception {
    Path machine = Files.createDirectories(directory.resolve("old"));
    String backup = directory.resolve("monday.backup").toString();
    byte[] photo = FileClient.image(200_000);
    String id;
    try (TestServers servers = TestServers.start(machine, 1);
        RawClient client = servers.client(1)) {
      TestServers.TestUser alice = servers.newUser("alice");
      client.ok("LOGIN", TestServers.credentials(alice.name()));
      id = FileClient.send(client, "@" + alice.name(), photo);
      assertEquals(0, run(machine, "backup", backup), printed::toString);
    }
    Path fresh = Files.createDirectories(directory.resolve("new"));
    Files.copy(machine.resolve("servers.properties"), fresh.resolve("servers.properties"));
    Path moved = Files.move(Path.of(backup + ".files"), directory.resolve("moved"));
    assertEquals(0, run(fresh, "restore", backup), printed::toString);
    assertTrue(printed.toString().contains("not in the backup: 1 of 1 files"), printed::toString);
    assertEquals(0, run(fresh, "restore", backup, "--yes", "--files=" + moved), printed::toString);
    Path copy = FileClient.copyIn(fresh.resolve("data/server-1"), id).orElseThrow();
    assertArrayEquals(photo, Files.readAllBytes(copy));
  }

  @Test
  void checkFailsForBackupWithMissingOrCorruptFiles() throws Exception {
    String backup = directory.resolve("monday.backup").toString();
    String id;
    try (TestServers servers = TestServers.start(directory, 1);
        RawClient client = servers.client(1)) {
      TestServers.TestUser alice = servers.newUser("alice");
      client.ok("LOGIN", TestServers.credentials(alice.name()));
      id = FileClient.send(client, "@" + alice.name(), FileClient.image(1_000));
      assertEquals(0, run(directory, "backup", backup), printed::toString);
    }
    Path elsewhere = Files.createDirectory(directory.resolve("elsewhere"));
    Path moved = Files.move(Path.of(backup + ".files"), elsewhere.resolve("files"));
    assertEquals(1, run(directory, "check", backup), printed::toString);
    assertTrue(printed.toString().contains("incomplete: 1 of 1 files"), printed::toString);
    assertEquals(0, run(directory, "check", backup, "--files=" + moved), printed::toString);
    Files.write(FileClient.copyIn(elsewhere, id).orElseThrow(), new byte[1_000]);
    assertEquals(1, run(directory, "check", backup, "--files=" + moved), printed::toString);
  }

  @Test
  void changedBackupFailsItsCheckAndIsRestoredOnlyAfterConfirmation() throws Exception {
    Path backup = directory.resolve("monday.backup");
    Path checksum = Files.writeString(Path.of(backup + ".sha256"), "of an interrupted backup");
    try (TestServers servers = TestServers.start(directory, 1);
        RawClient client = servers.client(1)) {
      String alice = servers.newUser("alice").name();
      client.ok("LOGIN", TestServers.credentials(alice));
      client.ok("SEND", "{'to':'@%s','text':'pay 1000'}".formatted(alice));
      assertEquals(0, run(directory, "backup", backup.toString()), printed::toString);
    }
    byte[] bytes = Files.readAllBytes(backup);
    String hash = HexFormat.of().formatHex(Digest.sha256().digest(bytes));
    assertEquals(hash + "  monday.backup\n", Files.readString(checksum));
    byte[] intact = bytes.clone();
    bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf("pay 1000") + 4] = '9';
    Files.write(backup, bytes);

    assertEquals(4, run(directory, "check", backup.toString()), printed::toString);
    Facts.assertMentions(printed.toString(), checksum.toString());
    assertEquals(1, run(directory, "export", "--backup=" + backup, backup + ".export"));
    Facts.assertMentions(printed.toString(), checksum.toString(), "restore");
    Path fresh = Files.createDirectories(directory.resolve("new"));
    Files.copy(directory.resolve("servers.properties"), fresh.resolve("servers.properties"));
    assertEquals(1, run(fresh, "restore", backup.toString()), printed::toString);
    Facts.assertMentions(printed.toString().lines().toList().getLast(), "yes", "checksum");
    assertEquals(0, run(fresh, "restore", backup.toString(), "--yes"), printed::toString);
    Facts.assertMentions(printed.toString(), "unverified", "@alice");

    Files.delete(checksum);
    assertEquals(4, run(directory, "check", backup.toString()), printed::toString);
    Files.write(backup, intact);
    assertEquals(0, run(directory, "check", backup.toString()), printed::toString);
    Facts.assertMentions(printed.toString(), "no checksum");
  }

  @Test
  void readableRowsOfCorruptDatabaseAreRestoredAndLossesAreListed() throws Exception {
    Path machine = Files.createDirectories(directory.resolve("old"));
    Path database = machine.resolve("data/server-1/holdfast.db");
    int messages = 40;
    try (TestServers servers = TestServers.start(machine, 1);
        RawClient client = servers.client(1)) {
      client.ok("LOGIN", TestServers.credentials(servers.newUser("alice").name()));
      client.ok("CREATE_ROOM", "{'room':'#town'}");
      for (int seq = 1; seq <= messages; seq++) {
        client.ok("SEND", "{'to':'#town','text':'<%d>%s'}".formatted(seq, "x".repeat(900)));
      }
    }
    byte[] bytes = Files.readAllBytes(database);
    String content = new String(bytes, StandardCharsets.ISO_8859_1);
    List<Long> lost = new ArrayList<>();
    List<String> named = new ArrayList<>();
    for (int seq : List.of(10, 25, messages)) {
      int page = content.indexOf("<%d>x".formatted(seq)) / Schema.PAGE_BYTES * Schema.PAGE_BYTES;
      String rows = content.substring(page, page + Schema.PAGE_BYTES);
      List<Long> there =
          LongStream.rangeClosed(1, messages)
              .filter(one -> rows.contains("<%d>x".formatted(one)))
              .boxed()
              .toList();
      lost.addAll(there);
      named.add("#town: messages %d to %d are lost".formatted(there.getFirst(), there.getLast()));
      Arrays.fill(bytes, page, page + Schema.PAGE_BYTES, (byte) 0);
    }
    Files.write(database, bytes);

    assertEquals(1, run(machine, "restore", database.toString()), printed::toString);
    named.forEach(line -> assertTrue(printed.toString().contains(line), printed::toString));
    typed = "";
    assertEquals(1, run(machine, "restore", database.toString()), printed::toString);
    Facts.assertMentions(printed.toString().lines().toList().getLast(), "--yes");
    assertArrayEquals(bytes, Files.readAllBytes(database));
    assertEquals(0, run(machine, "restore", database.toString(), "--yes"), printed::toString);
    assertEquals(messages, RawSql.countMessages(database));
    assertEquals(
        lost,
        RawSql.longs(database, "SELECT seq FROM message WHERE text NOT LIKE '<%' ORDER BY id"));
    assertFalse(Salvage.isNeeded(database));
  }

  /// A server discards a database that contains such a row, so a restored database must not have
  /// any.
  @Test
  void rowsThatCannotBeDecodedAreNotRestored() throws Exception {
    Path database = directory.resolve("data/server-1/holdfast.db");
    try (TestServers servers = TestServers.start(directory, 1);
        RawClient client = servers.client(1)) {
      client.ok("LOGIN", TestServers.credentials(servers.newUser("alice").name()));
      client.ok("CREATE_ROOM", "{'room':'#town'}");
      client.ok("SET_ROOM", "{'room':'#town','title':'Town'}");
    }
    Path corrupt = Files.copy(database, directory.resolve("damaged-1.db"));
    try (Sqlite rows = Sqlite.open(corrupt, 1_024)) {
      rows.run("UPDATE room_option SET posting = 'MEMBERR'");
      rows.run("UPDATE room_event SET change = 'TITLD' WHERE change = 'TITLE'");
      rows.run("UPDATE request SET code = 'LIMIU'");
      rows.run("INSERT INTO admin_action VALUES (1, 1, 0, 'ANNOUNCD', 0, 0, '')");
      rows.run("INSERT INTO import_item VALUES (1, 1, 1, 0, 0, 1), (2, 1, 0, 0, 7, 1)");
    }

    assertEquals(0, run(directory, "restore", corrupt.toString(), "--yes"), printed::toString);

    Facts.assertMentions(
        printed.toString(), "room_event", "admin_action", "import_item", "archived");
    try (Sqlite rows = Sqlite.openReadOnly(database, 1_024)) {
      ChatRows chat = new ChatRows(rows);
      assertEquals(
          new RoomOptions("Town", RoomOptions.Posting.NOBODY, false),
          chat.roomOptions(chat.roomNamed("#town").orElseThrow().id()));
      assertEquals(List.of(), new AdminReads(rows).actions(Long.MAX_VALUE, 1).items());
      assertEquals(List.of(ConversationId.room(7)), new ImportRows(rows).locked());
      assertEquals(0, rows.number("SELECT count(*) FROM room_event WHERE change = 'TITLD'"));
      assertEquals(0, rows.number("SELECT count(*) FROM request WHERE code = 'LIMIU'"));
    }
  }

  @Test
  void membersComeFromTheOldDataAndAreShownBeforeTheConfirmation() throws Exception {
    String backup = directory.resolve("monday.backup").toString();
    try (TestServers servers = TestServers.start(directory, 3)) {
      servers.newUser("alice");
      assertEquals(0, run(directory, "backup", backup), printed::toString);
      String lines = Files.readString(directory.resolve("servers.properties"));
      assertEquals(
          3, run(directory, "restore", backup, "--yes", "--members=local", "--set=local.server=1"));
      assertEquals(lines, Files.readString(directory.resolve("servers.properties")));
    }
    Path file = directory.resolve("servers.properties");
    String current = Files.readString(file);
    String third =
        current.lines().filter(line -> line.startsWith("server.3=")).findFirst().orElseThrow();
    String outdated = current.replace(third, "server.9=127.0.0.9:1:2");
    Files.writeString(file, outdated);

    assertEquals(1, run(directory, "restore", backup, "--members=file"), printed::toString);
    Facts.assertMentions(printed.toString(), "server.9=");
    assertEquals(1, run(directory, "restore", backup), printed::toString);
    Facts.assertMentions(printed.toString().split("Type yes", -1)[0], third);
    assertEquals(outdated, Files.readString(file));
    assertEquals(0, run(directory, "restore", backup, "--yes"), printed::toString);
    assertEquals(
        current.lines().sorted().toList(), Files.readString(file).lines().sorted().toList());
    assertFalse(Files.exists(directory.resolve("data/server-9")));
  }

  @Test
  void otherCommandsAlsoKnowTheMembersThatTheFileLacks() throws Exception {
    try (TestServers servers = TestServers.start(directory, 3)) {
      Path file = directory.resolve("servers.properties");
      Files.writeString(file, Files.readString(file).replaceAll("server\\.[23]=.*", ""));
      assertEquals(0, run(directory, "health", "3", "--live"), printed::toString);
      servers.server(3).close();
      assertEquals(1, run(directory, "survivor", "continue", "2"), printed::toString);
      Facts.assertMentions(printed.toString(), "server 3");
      // Now only the data of server 1 leads to server 2.
      servers.server(1).close();
      assertEquals(0, run(directory, "health", "2", "--live"), printed::toString);
      ChatCommand chat = CommandLine.populateCommand(new ChatCommand(), "--config=" + file);
      assertEquals(3, chat.settings().join().servers().size());
      servers.server(2).close();
      assertEquals(1, run(directory, "check", "accept-loss", "2"), printed::toString);
      Facts.assertMentions(printed.toString(), "Server 3");
      assertEquals(1, run(directory, "status"), printed::toString);
      Facts.assertMentions(printed.toString(), "127.0.0.1:" + servers.port(3));
    }
  }

  @Tag("slow")
  @Test
  void backupOfAServerWithoutAPrimaryIsWrittenButFailsUnlessThatServerWasChosen() throws Exception {
    try (TestServers servers = TestServers.start(directory, 2)) {
      servers.newUser("alice");
      assertEquals(0, run(directory, "backup", directory + "/good.backup"), printed::toString);
      assertFalse(printed.toString().contains("warning"), printed::toString);
      servers.server(2).close();
      ServerConfig config =
          ServerConfig.load(directory.resolve("servers.properties"), Map.of(), List.of());
      Awaitility.await()
          .until(() ->
              ClusterStatus.queryCluster(config)
                  .view()
                  .filter(one -> one.status().primary().isEmpty())
                  .isPresent());
      Path stale = directory.resolve("stale.backup");
      assertEquals(1, run(directory, "backup", stale.toString()), printed::toString);
      Facts.assertMentions(printed.toString(), "warning", "server 1", "primary");
      assertTrue(Files.exists(stale));
      assertEquals(0, run(directory, "backup", stale + "2", "--server=1"), printed::toString);
    }
  }

  @Test
  void backupWarnsIfAnotherClusterAnswers() throws Exception {
    Path own = Files.createDirectories(directory.resolve("own"));
    try (var _ = TestServers.start(own, 1);
        TestServers copy =
            TestServers.start(Files.createDirectories(directory.resolve("copy")), 1)) {
      String line = "--set=server.2=127.0.0.1:%d:1".formatted(copy.port(1));
      assertEquals(0, run(own, "backup", directory + "/own.backup", line), printed::toString);
      Facts.assertMentions(printed.toString(), "warning", "another cluster", ":" + copy.port(1));
    }
  }

  @Test
  void anAddressThatRespondsWinsOverTheStoredOne() throws Exception {
    try (TestServers servers = TestServers.start(directory, 2);
        FaultProxy moved = FaultProxy.to(servers.port(2))) {
      Path file = directory.resolve("servers.properties");
      Files.writeString(
          file, Files.readString(file).replace(":" + servers.port(2), ":" + moved.port()));
      ServerConfig config = ServerConfig.load(file, Map.of(), List.of("local.server=1"));
      assertEquals(moved.port(), ClusterStatus.member(config, new ServerId(2)).clientPort());
    }
  }

  @Test
  void restoreNeedsOneAttemptAndFirstWarnsAboutNewerMessages() throws Exception {
    Path machine = Files.createDirectories(directory.resolve("old"));
    String backup = directory.resolve("monday.backup").toString();
    try (TestServers servers = TestServers.start(machine, 1)) {
      TestServers.TestUser alice = servers.newUser("alice");
      assertEquals(0, run(machine, "backup", backup), printed::toString);
      try (RawClient client = servers.client(1)) {
        client.ok("LOGIN", TestServers.credentials(alice.name()));
        client.ok("SEND", "{'to':'@%s','text':'later'}".formatted(alice.name()));
      }
      assertEquals(3, run(machine, "restore", backup, "--yes"), printed::toString);
    }
    assertEquals(1, run(machine, "restore", backup), printed::toString);
    assertTrue(
        printed.toString().contains("would be lost: 1 later message in "), printed::toString);
    assertTrue(Files.exists(machine.resolve("data/server-1/holdfast.db")));
    assertEquals(0, run(machine, "restore", backup, "--yes"), printed::toString);
    assertTrue(printed.toString().contains("renamed: "), printed::toString);

    Path fresh = Files.createDirectories(directory.resolve("new"));
    Files.copy(machine.resolve("servers.properties"), fresh.resolve("servers.properties"));
    assertEquals(0, run(fresh, "restore", backup), printed::toString);
    assertTrue(
        printed.toString().endsWith("`holdfast up --config " + fresh + "/servers.properties`\n"),
        printed::toString);
    assertTrue(Files.exists(fresh.resolve("data/server-1/holdfast.db")));
  }
}
