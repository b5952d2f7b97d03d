package holdfast.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import holdfast.config.ClusterSecret;
import holdfast.config.Enrollment;
import holdfast.config.LocalSecret;
import holdfast.config.ServerConfig;
import holdfast.protocol.TestServers;
import holdfast.replication.log.ServerId;
import holdfast.storage.snapshot.DirectorySummary;
import holdfast.util.Facts;
import holdfast.util.Processes;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import picocli.CommandLine;

/// Tests the `join` command on a new machine, and on one that has run its own cluster.
@ResourceLock(Resources.SYSTEM_PROPERTIES)
final class JoinCommandTest {
  private static final Enrollment GIVEN =
      new Enrollment(
          new ServerId(4),
          false,
          "a secret of the others",
          """
          # The same on all machines.
          server.1=10.0.0.1:8091:8081
          server.4=10.0.0.4:8091:8081
          backup.dir=/srv/backup
          http.address=0.0.0.0
          web.url=https://chat.example.org
          """);

  @TempDir private Path directory;

  private final StringWriter printed = new StringWriter();

  private int join(String line) {
    InputStream before = System.in;
    try {
      System.setIn(new ByteArrayInputStream(line.getBytes(StandardCharsets.UTF_8)));
      CommandLine command = HoldfastCommand.commandLine();
      command.setOut(new PrintWriter(printed, true));
      command.setErr(new PrintWriter(printed, true));
      return command.execute("join", "--config=" + file());
    } finally {
      System.setIn(before);
    }
  }

  private Path file() {
    return directory.resolve("servers.properties");
  }

  @Test
  void aNewMachineGetsTheFileAndTheSecret() throws Exception {
    String own = "# For people.\nserver.1=127.0.0.1:8091:8081\n";
    Files.writeString(file(), own);
    assertEquals(0, join(GIVEN.line() + "\n"), printed::toString);
    assertEquals(GIVEN.file(), Files.readString(file()));
    assertEquals(own, Files.readString(directory.resolve("servers.properties.old")));
    Path secret = directory.resolve("cluster.secret");
    assertEquals("a secret of the others\n", Files.readString(secret));
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(secret)));
    assertTrue(ServerConfig.load(file(), Map.of(), List.of()).secret().isPresent());
    assertTrue(printed.toString().contains("`holdfast up --config " + file()), printed::toString);

    String before = Files.readString(file());
    printed.getBuffer().setLength(0);
    assertEquals(0, join(GIVEN.line() + "\n"), printed::toString);
    assertTrue(
        printed.toString().contains("server 4 is already a member\nstart it: `holdfast up"),
        printed::toString);
    assertEquals(before, Files.readString(file()));
  }

  /// `restore` prints such a line.
  @Test
  void aMemberWithoutDataGetsTheCurrentServers() throws Exception {
    Files.writeString(file(), "server.1=127.0.0.1:8091:8081\n");
    assertEquals(0, join(GIVEN.line()), printed::toString);
    String current = GIVEN.file().replace("server.1=10.0.0.1", "server.2=10.0.0.2");
    assertEquals(
        0,
        join(new Enrollment(GIVEN.id(), false, GIVEN.secret(), current).line()),
        printed::toString);
    assertEquals(current, Files.readString(file()));
  }

  @Test
  void everyMissingFileIsListedBeforeTheServerStarts() throws Exception {
    Files.writeString(file(), "server.1=127.0.0.1:8091:8081\n");
    String settings =
        """
        tls.certificate=chain.pem
        tls.key=key.pem
        oidc.issuer=https://login.example.org
        oidc.client=chat
        oidc.allow=any
        oidc.secret.file=oidc.secret
        """;
    String line = new Enrollment(GIVEN.id(), false, GIVEN.secret(), GIVEN.file() + settings).line();
    assertEquals(4, join(line), printed::toString);
    for (String name : List.of("chain.pem", "key.pem", "oidc.secret")) {
      Facts.assertMentions(printed.toString(), directory.resolve(name).toString());
      Files.createFile(directory.resolve(name));
    }
    assertEquals(0, join(line), printed::toString);
  }

  @Test
  void rootKeepsThePackagesSettingsAndCreatesNoDirectoryThatTheServiceCannotUse() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"));
    UserPrincipal service =
        directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
    Files.setOwner(Files.createDirectory(directory.resolve("lib")), service);
    String backups = "backup.dir=backups\nbackup.keep=30\n";
    Files.writeString(file(), "server.1=127.0.0.1:8091:8081\ndata.dir=lib\n" + backups);
    String cluster = "server.4=10.0.0.4:8091:8081\ndata.dir=srv\n";
    Enrollment enrollment = new Enrollment(new ServerId(4), false, GIVEN.secret(), cluster);
    Path data = directory.resolve("srv");

    assertEquals(4, join(enrollment.line()), printed::toString);
    assertEquals(cluster + backups, Files.readString(file()));
    assertTrue(printed.toString().contains("-o nobody " + data), printed::toString);
    assertFalse(Files.exists(data));

    Files.setOwner(Files.createDirectory(data), service);
    assertEquals(0, join(enrollment.line()), printed::toString);
  }

  /// Gives the config directory to `nobody`, as the package gives it to the service user.
  private UserPrincipal installForService(String settings) throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"));
    UserPrincipal service =
        directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
    Files.setOwner(directory, service);
    Files.setOwner(Files.writeString(file(), "server.1=127.0.0.1:8091:8081\n" + settings), service);
    return service;
  }

  private static void plantLink(Path link, Path target, UserPrincipal owner) throws Exception {
    Files.deleteIfExists(link);
    Files.createSymbolicLink(link, target);
    Files.getFileAttributeView(link, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
        .setOwner(owner);
  }

  @Test
  void rootDoesNotCopyTheTargetOfTheServiceUsersLink(@TempDir Path roots) throws Exception {
    UserPrincipal service = installForService("");
    Path target = Files.writeString(roots.resolve("private"), "a private line of root\n");
    plantLink(directory.resolve("cluster.secret"), target, service);
    assertNotEquals(0, join(GIVEN.line()));
    Facts.assertMentions(printed.toString(), "symbolic link", "nobody");
    assertFalse(Files.exists(directory.resolve("cluster.secret.old")));
  }

  @Test
  void rootDoesNotReplaceTheTargetOfTheServiceUsersLink(@TempDir Path roots) throws Exception {
    UserPrincipal service = installForService("");
    String before = Files.readString(file());
    Path target = Files.writeString(roots.resolve("other.properties"), before);
    plantLink(file(), target, service);
    assertNotEquals(0, join(GIVEN.line()));
    Facts.assertMentions(printed.toString(), "symbolic link", "nobody");
    assertEquals(before, Files.readString(target));
    assertFalse(Files.exists(roots.resolve("cluster.secret")));
  }

  @Test
  void filesThatRootWritesKeepTheirOwnerAndPermissions(@TempDir Path roots) throws Exception {
    UserPrincipal service = installForService("");
    Files.setPosixFilePermissions(file(), PosixFilePermissions.fromString("rw-r-----"));
    Path old = directory.resolve("servers.properties.old");
    Path target = Files.writeString(roots.resolve("private"), "unchanged");
    plantLink(old, target, service);
    assertEquals(0, join(GIVEN.line()), printed::toString);
    assertEquals("unchanged", Files.readString(target));
    assertEquals(service, Files.getOwner(directory.resolve("cluster.secret")));
    for (Path written : List.of(file(), old)) {
      assertEquals(service, Files.getOwner(written));
      assertEquals(
          "rw-r-----", PosixFilePermissions.toString(Files.getPosixFilePermissions(written)));
    }
  }

  @Test
  void rootDoesNotWriteTheSecretOutsideTheServiceUsersDirectories(@TempDir Path roots)
      throws Exception {
    installForService("");
    Path target = Files.writeString(roots.resolve("private"), "a private line of root\n");
    String cluster = GIVEN.file() + "cluster.secret.file=" + target + "\n";
    assertEquals(
        4,
        join(new Enrollment(GIVEN.id(), false, GIVEN.secret(), cluster).line()),
        printed::toString);
    assertEquals("a private line of root\n", Files.readString(target));
  }

  @Test
  void theServiceUserCannotHaveTheServerStartedAsRoot(@TempDir Path roots) throws Exception {
    installForService("data.dir=" + roots + "\n");
    assertEquals(4, join(GIVEN.line()), printed::toString);
    Facts.assertMentions(printed.toString(), "-o nobody " + roots);
  }

  /// Uses the line that `move` prints.
  @Test
  void movedServerKeepsItsData() throws Exception {
    Path data;
    try (TestServers servers = TestServers.start(directory, 1)) {
      servers.primary();
      data = ServerConfig.load(file(), Map.of(), List.of()).directory(new ServerId(1));
    }
    Enrollment moved =
        new Enrollment(
            new ServerId(1), true, "a secret of the others", "server.1=10.0.0.1:8091:8081\n");
    assertEquals(0, join(moved.line()), printed::toString);
    assertTrue(Files.exists(data.resolve("holdfast.db")));
    assertTrue(Files.readString(file()).contains("server.1=10.0.0.1:8091:8081\n"));
    Enrollment missing = new Enrollment(new ServerId(2), true, "a secret of the others", "");
    assertEquals(4, join(missing.line()), printed::toString);
    assertTrue(printed.toString().contains("first move the data directory of server 2 to "));
  }

  @Test
  void aLineRenamesOnlyDataOfAnotherClusterWithTheSameSecret() throws Exception {
    Files.writeString(file(), "server.1=127.0.0.1:8091:8081\n");
    assertEquals(0, join(GIVEN.line()), printed::toString);
    Path source = Files.createDirectory(directory.resolve("source"));
    try (TestServers servers = TestServers.start(source, 1)) {
      servers.newUser("old");
    }
    Path data = Files.createDirectories(directory.resolve("data")).resolve("server-4");
    Files.move(source.resolve("data/server-1"), data);
    String cluster = DirectorySummary.inspect(data).orElseThrow().clusterId();

    assertEquals(0, join(restoredAs(cluster)), printed::toString);
    assertTrue(Files.exists(data));
    Enrollment unrelated =
        new Enrollment(
            GIVEN.id(),
            false,
            "a secret of a third cluster",
            GIVEN.file(),
            Optional.of("0".repeat(32)));
    assertEquals(4, join(unrelated.line()), printed::toString);
    assertTrue(Files.exists(data));
    assertEquals(0, join(restoredAs("0".repeat(32))), printed::toString);
    assertFalse(Files.exists(data));
    try (Stream<Path> all = Files.list(data.getParent())) {
      assertEquals(1, all.filter(kept -> Files.exists(kept.resolve("holdfast.db"))).count());
    }
  }

  private static String restoredAs(String cluster) {
    return new Enrollment(GIVEN.id(), false, GIVEN.secret(), GIVEN.file(), Optional.of(cluster))
        .line();
  }

  @Test
  void anotherServersLineChangesNothingOnAMember() throws Exception {
    try (TestServers servers = TestServers.start(directory, 1)) {
      servers.primary();
    }
    String before = Files.readString(file());
    ClusterSecret secret = LocalSecret.forCommand(ServerConfig.load(file(), Map.of(), List.of()));
    assertEquals(
        4,
        join(Enrollment.of(GIVEN.id(), false, secret, GIVEN.file(), Optional.empty()).line()),
        printed::toString);
    Facts.assertMentions(printed.toString(), "server 4", "10.0.0.4", "server 1");
    assertEquals(before, Files.readString(file()));
  }

  @Test
  void aClusterOnTheNetworkAddsNoLoopbackAddress() throws Exception {
    Files.writeString(file(), "server.1=127.0.0.1:8091:8081\n");
    assertEquals(0, join(GIVEN.line()), printed::toString);
    CommandLine command = HoldfastCommand.commandLine();
    command.setErr(new PrintWriter(printed, true));
    assertEquals(2, command.execute("add", "5", "127.0.0.1", "--config=" + file()));
    Facts.assertMentions(printed.toString(), "cannot reach 127.0.0.1");
  }

  @Test
  void corruptLineChangesNothing() throws Exception {
    String before = "server.1=127.0.0.1:8091:8081\n";
    Files.writeString(file(), before);
    String line = GIVEN.line();
    assertEquals(2, join(line.substring(0, line.length() - 9)));
    assertEquals(2, join(""));
    assertEquals(2, join("hello"));
    assertEquals(before, Files.readString(file()));
  }

  /// A shell stands in for the server, and gets its first account while it is being stopped.
  @Test
  void anAccountThatIsCreatedBeforeTheServerHasStoppedIsKept() throws Exception {
    Path data = directory.resolve("data/server-1");
    try (TestServers servers = TestServers.start(directory, 1)) {
      servers.newUser("late");
    }
    String before = Files.readString(file());
    Path late = Files.move(data, directory.resolve("late"));
    Files.createDirectory(data);
    String script = "trap 'mv late/* data/server-1; exit' TERM; echo; while sleep 0.1; do :; done";
    Process server =
        Processes.start(
            new ProcessBuilder("sh", "-c", script, "holdfast", "server", "1")
                .directory(late.getParent().toFile()));
    try {
      assertEquals('\n', server.getInputStream().read());
      Files.writeString(data.resolve("pid"), server.pid() + "\n");
      assertEquals(4, join(GIVEN.line()), printed::toString);
    } finally {
      server.destroyForcibly();
    }
    Facts.assertMentions(printed.toString(), "server 1 stopped", "holdfast up", "1 accounts");
    assertTrue(Files.exists(data.resolve("holdfast.db")));
    assertEquals(before, Files.readString(file()));
  }

  @Test
  void onlyStoppedClusterWithoutAccountsIsReplaced() throws Exception {
    Path data;
    try (TestServers servers = TestServers.start(directory, 1)) {
      servers.primary();
      data = ServerConfig.load(file(), Map.of(), List.of()).directory(new ServerId(1));
      assertEquals(3, join(GIVEN.line()), printed::toString);
      assertTrue(printed.toString().contains("a server is running in "), printed::toString);
    }
    assertEquals(0, join(GIVEN.line()), printed::toString);
    assertFalse(Files.exists(data));
    try (Stream<Path> all = Files.list(data.getParent())) {
      assertEquals(1, all.filter(kept -> Files.exists(kept.resolve("holdfast.db"))).count());
    }
  }
}
