package holdfast.protocol;

import holdfast.util.Processes;
import java.io.IOException;
import java.lang.module.ModuleDescriptor.Version;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/// The files of a three-server cluster that a released version wrote, with its backup and its
/// [ReleaseResponses]. `ReleaseDataWriter` creates them, and describes the state of each server.
public record ReleaseData(Path directory) {
  public static final Path ARCHIVES = Path.of("src/test/resources/holdfast/releases");
  public static final int SERVERS = 3;

  /// The time that the releases' clocks showed when they began. It is in the past, so a test on the
  /// system clock has the same result every day: whatever can expire has expired.
  public static final Instant WRITTEN = Instant.parse("2024-01-01T12:00:00Z");

  /// The port is part of the issuer, which the accounts store. It is below those of `FreePorts`.
  private static final int PROVIDER_PORT = 9_977;

  /// Returns the versions that have an archive, oldest first.
  public static List<String> versions() throws IOException {
    try (Stream<Path> files = Files.list(ARCHIVES)) {
      return files
          .map(file -> file.getFileName().toString().replace(".zip", ""))
          .sorted(Comparator.comparing(Version::parse))
          .toList();
    }
  }

  /// Unpacks the archive of `version` into `directory`, where a config file finds its `data`.
  public static ReleaseData unpack(String version, Path directory) throws IOException {
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(archive(version)))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = directory.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(zip, file);
      }
    }
    return new ReleaseData(directory);
  }

  /// Stores `files`, which are in the directory, as the archive of `version`.
  public void pack(String version, List<Path> files) throws IOException {
    Files.createDirectories(ARCHIVES);
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(archive(version)))) {
      for (Path file : files) {
        ZipEntry entry = new ZipEntry(directory.relativize(file).toString());
        entry.setTime(WRITTEN.toEpochMilli());
        zip.putNextEntry(entry);
        Files.copy(file, zip);
      }
    }
  }

  private static Path archive(String version) {
    return ARCHIVES.resolve(version + ".zip");
  }

  public Path backup() {
    return directory.resolve("old.backup");
  }

  public Path responsesFile() {
    return directory.resolve("responses.json");
  }

  public ReleaseResponses responses() {
    return ReleaseResponses.read(responsesFile());
  }

  /// Starts the provider to which the single sign-on account is linked.
  public static FakeProvider startProvider(InstantSource clock) throws Exception {
    return Processes.withoutForks(() -> new FakeProvider(clock, PROVIDER_PORT));
  }

  /// Returns the settings with which servers use `provider`.
  public List<String> settingsFor(FakeProvider provider) throws IOException {
    return List.of(
        "oidc.issuer=" + provider.issuer(),
        "oidc.client=" + FakeProvider.CLIENT,
        "oidc.secret.file="
            + Files.writeString(directory.resolve("oidc.secret"), FakeProvider.SECRET),
        "oidc.allow=groups=staff");
  }
}
