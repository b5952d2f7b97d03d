package holdfast.tidy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.util.Processes;
import holdfast.util.Programs;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/// Runs the package's maintainer scripts with the real dpkg, in a separate root directory. Programs
/// that would change this machine are stubbed. dpkg has no standard input, so any prompt fails the
/// test.
final class DebianUpgradeTest {
  private static final String EDITED_CONFIG = "server.2=10.0.0.2:8091:8081\n";
  private static final String CONFIG = "etc/holdfast/servers.properties";

  /// Uses a directory on disk, since the default in-memory one may be mounted `noexec`.
  @TempDir(factory = TempDirFactory.Standard.class)
  private Path directory;

  private Path root;

  @BeforeEach
  void createSystem() throws IOException {
    Programs.require("dpkg-deb");
    root = directory.resolve("root");
    Files.createDirectories(root.resolve("var/lib/holdfast"));
    Files.createDirectories(root.resolve("var/lib/dpkg/updates"));
    write(root.resolve("var/lib/dpkg/status"), "");
    for (String name :
        List.of("adduser", "chown", "systemctl", "deb-systemd-helper", "deb-systemd-invoke")) {
      write(directory.resolve("bin").resolve(name), "#!/bin/sh\n");
    }
  }

  private static void write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
    for (Path path : List.of(file, file.getParent())) {
      Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
  }

  private void run(String... command) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectInput(new File("/dev/null")).redirectErrorStream(true);
    builder.environment().put("PATH", directory.resolve("bin") + ":/usr/sbin:/usr/bin:/sbin:/bin");
    Process process = Processes.start(builder);
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, process.waitFor(), output);
  }

  private void dpkg(String action, String subject) throws Exception {
    run(
        "dpkg",
        "--root=" + root,
        "--log=" + directory.resolve("dpkg.log"),
        "--force-not-root,script-chrootless,depends,bad-path",
        action,
        subject);
  }

  /// Installs a package whose default configuration names its version.
  private void install(String version) throws Exception {
    Path tree = directory.resolve(version);
    String packaged = "# " + version + "\n";
    try (Stream<Path> files = Files.list(Path.of("src/package/debian"))) {
      for (Path file : files.toList()) {
        write(
            tree.resolve("DEBIAN").resolve(file.getFileName()),
            Files.readString(file)
                .replace("@VERSION@", version)
                .replace("@ARCH@", "all")
                .replace("@KIB@", "1"));
      }
    }
    Files.createDirectories(tree.resolve(CONFIG).getParent());
    if (version.equals("1.0.0")) {
      Files.delete(tree.resolve("DEBIAN/postinst"));
      write(tree.resolve("DEBIAN/conffiles"), "/" + CONFIG + "\n");
      write(tree.resolve(CONFIG), packaged);
    } else {
      write(tree.resolve("usr/share/holdfast/servers.properties"), packaged);
    }
    run("dpkg-deb", "-Zgzip", "--root-owner-group", "--build", tree.toString(), tree + ".deb");
    dpkg("--install", tree + ".deb");
  }

  @Test
  void onlyTheFirstInstallationWritesTheConfiguration() throws Exception {
    Path config = root.resolve(CONFIG);
    install("1.1.0");
    assertTrue(Files.isDirectory(root.resolve("var/backups/holdfast")));
    install("1.2.0");
    assertEquals("# 1.1.0\n", Files.readString(config));
    Files.delete(config);
    install("1.3.0");
    assertFalse(Files.exists(config));
  }

  @Test
  void conffileOfTheFirstReleaseIsKeptUntilAPurge() throws Exception {
    Path config = root.resolve(CONFIG);
    install("1.0.0");
    Files.writeString(config, EDITED_CONFIG);
    install("1.1.0");
    dpkg("--remove", "holdfast");
    install("1.2.0");
    assertEquals(EDITED_CONFIG, Files.readString(config));
    dpkg("--purge", "holdfast");
    assertFalse(Files.exists(config));
  }
}
