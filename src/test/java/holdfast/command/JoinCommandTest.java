package holdfast.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import holdfast.config.Enrollment;
import holdfast.config.ServerConfig;
import holdfast.protocol.TestServers;
import holdfast.replication.log.ServerId;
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
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/// Tests the `join` command on a new machine, and on one that has run its own cluster. No server
/// answers here; [JoinTableTest] has running ones.
@ResourceLock(Resources.SYSTEM_PROPERTIES)
final class JoinCommandTest {
  private static final Enrollment GIVEN =
      enrollment(
          new ServerId(4),
          false,
          "a secret of the others",
          """
          # The same on all machines.
          server.1=127.0.0.1:1:2
          server.4=127.0.0.1:3:4
          backup.dir=/srv/backup
          http.address=0.0.0.0
          web.url=https://chat.example.org
          """);

  @TempDir private Path directory;

  private final StringWriter printed = new StringWriter();

  private static Enrollment enrollment(ServerId id, boolean isMoved, String secret, String file) {
    return new Enrollment(id, isMoved, secret, file, Optional.empty());
  }

  /// Runs `join`, but starts no process.
  static int join(Path file, Duration timeout, StringWriter printed, String... arguments) {
    JoinCommand join =
        new JoinCommand() {
          @Override
          int launch(ServerConfig config, ServerId id, Optional<String> serviceUser) {
            printLine("launched " + id);
            return 0;
          }
        };
    join.timeout = timeout;
    CommandLine command = HoldfastCommand.commandLine().addSubcommand("dry-join", join);
    command.setOut(new PrintWriter(printed, true));
    command.setErr(new PrintWriter(printed, true));
    return command.execute(
        Stream.concat(Stream.of("dry-join", "--config=" + file), Stream.of(arguments))
            .toArray(String[]::new));
  }

  private int join(String line) {
    InputStream before = System.in;
    try {
      System.setIn(new ByteArrayInputStream(line.getBytes(StandardCharsets.UTF_8)));
      return join(file(), Duration.ZERO, printed);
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
    Facts.assertMentions(printed.toString(), "launched 4");
  }

  @ParameterizedTest
  @CsvSource({
    "disk/data, disk/backups, disk/data, disk/backups",
    "data, backup, theirs, /srv/backup",
    "disk/data, /var/backups/holdfast, disk/data, /srv/backup"
  })
  void chosenDirectoriesStayAndDefaultsYield(
      String data, String backups, String dataAfter, String backupsAfter) throws Exception {
    Files.writeString(
        file(),
        "server.1=127.0.0.1:8091:8081\ndata.dir=%s\nbackup.dir = %s\n".formatted(data, backups));
    String cluster = GIVEN.file() + "data.dir=theirs\n";
    assertEquals(
        0, join(enrollment(GIVEN.id(), false, GIVEN.secret(), cluster).line()), printed::toString);
    ServerConfig config = ServerConfig.load(file(), Map.of(), List.of());
    assertEquals(directory.resolve(dataAfter), config.dataDir());
    assertEquals(directory.resolve(backupsAfter), config.backups().orElseThrow().directory());
    Facts.assertMentions(
        printed.toString(),
        config.dataDir().toString(),
        directory.resolve(backupsAfter).toString());
  }

  @Test
  void thePackagesDataDirectoryStaysOnlyIfItHasData() {
    Enrollment line = enrollment(GIVEN.id(), false, GIVEN.secret(), "data.dir=/srv\n");
    String own = "data.dir=/var/lib/holdfast\n";
    assertEquals(line.file(), line.fileFor(own, false));
    assertEquals(own, line.fileFor(own, true));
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
    String line = enrollment(GIVEN.id(), false, GIVEN.secret(), GIVEN.file() + settings).line();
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
    Files.setOwner(Files.createDirectory(directory.resolve("data")), service);
    String backups = "backup.dir=backups\nbackup.keep=30\n";
    Files.writeString(file(), "server.1=127.0.0.1:8091:8081\ndata.dir=data\n" + backups);
    String cluster = "server.4=127.0.0.1:3:4\ndata.dir=srv\n";
    Enrollment enrollment = enrollment(new ServerId(4), false, GIVEN.secret(), cluster);
    Path data = directory.resolve("srv");

    assertEquals(4, join(enrollment.line()), printed::toString);
    assertFalse(Files.exists(directory.resolve("cluster.secret")));
    assertTrue(printed.toString().contains("-o nobody " + data), printed::toString);
    assertFalse(Files.exists(data));

    Files.setOwner(Files.createDirectory(data), service);
    assertEquals(0, join(enrollment.line()), printed::toString);
    assertEquals(cluster + backups, Files.readString(file()));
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
        4, join(enrollment(GIVEN.id(), false, GIVEN.secret(), cluster).line()), printed::toString);
    assertEquals("a private line of root\n", Files.readString(target));
  }

  @Test
  void theServiceUserCannotHaveTheServerStartedAsRoot(@TempDir Path roots) throws Exception {
    installForService("data.dir=" + roots + "\n");
    assertEquals(4, join(GIVEN.line()), printed::toString);
    Facts.assertMentions(printed.toString(), "-o nobody " + roots);
  }

  @Test
  void aClusterOnTheNetworkAddsNoLoopbackAddress() throws Exception {
    Files.writeString(file(), "server.1=192.0.2.1:8091:8081\ncluster.secret=" + GIVEN.secret());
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
      assertEquals(1, all.filter(kept -> kept.toString().startsWith(data + ".unused-")).count());
    }
  }
}
