package holdfast.importexport;

import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.NameSyntax;
import holdfast.util.TempDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Fuzz targets for the records of an export. They read the export and convert its names and texts
/// as an import does, but need no cluster.
public final class ImportFuzzing {
  private static final int NAME_CHARACTERS_MAX = 128;

  /// The heap that the launcher gives an import.
  private static final long HEAP_BYTES = 240L << 20;

  private interface Reader {
    void read(Archive archive, Workspace workspace) throws IOException;
  }

  private ImportFuzzing() {}

  /// Reads the input as the users, the channels and the messages of a Slack export.
  public static void slack(byte[] input) throws IOException, InterruptedException {
    read(
        input,
        List.of("users.json", "channels.json", "town/2026-01-01.json"),
        (archive, workspace) -> new SlackReader(archive, workspace).read());
  }

  /// Reads the input as a Mattermost export.
  public static void mattermost(byte[] input) throws IOException, InterruptedException {
    read(
        input,
        List.of("import.jsonl"),
        (archive, workspace) -> new MattermostReader(archive, workspace).read("import.jsonl"));
  }

  /// Reads the input as the table of names of an export with one user and one channel.
  public static void table(byte[] input) throws IOException, InterruptedException {
    read(
        input,
        List.of("names.tsv"),
        (archive, workspace) -> {
          workspace.userKey("U1");
          workspace.channel("C1");
          NameTable _ = new NameTable(archive.path().resolve("names.tsv"), workspace);
        });
  }

  private static void read(byte[] input, List<String> files, Reader reader)
      throws IOException, InterruptedException {
    Path directory = TempDirectories.create("fuzz-");
    try {
      for (String name : files) {
        Files.createDirectories(directory.resolve(name).getParent());
        Files.write(directory.resolve(name), input);
      }
      HeapBudget budget = new HeapBudget(HEAP_BYTES);
      try (Archive archive = Archive.open(directory, budget);
          Workspace workspace = new Workspace(directory.resolve("posts.db"), budget)) {
        reader.read(archive, workspace);
        convert(workspace);
      }
    } catch (ImportException expected) {
      // Invalid input is reported to the operator, which is the expected outcome.
    } finally {
      try (Stream<Path> all = Files.walk(directory)) {
        for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(path);
        }
      }
    }
  }

  private static void convert(Workspace workspace) throws IOException, InterruptedException {
    workspace.people.values().forEach(person -> convertNames(person.handle(), person.name()));
    workspace.channels.values().forEach(channel -> convertNames(channel.name, channel.title));
    workspace.forEachPost(post -> {
      String text = Texts.resolve(post.text(), (_, _) -> Optional.empty());
      for (String part : Texts.split(text, ClientRequest.TEXT_CHARACTERS_MAX)) {
        assertTrue(part.codePoints().count() <= ClientRequest.TEXT_CHARACTERS_MAX);
      }
      for (Workspace.FileRef file : post.files()) {
        String name = Texts.fileName(file.name(), NAME_CHARACTERS_MAX);
        assertTrue(name.codePoints().count() <= NAME_CHARACTERS_MAX, name);
      }
    });
  }

  private static void convertNames(String... names) {
    for (String name : names) {
      assertTrue(Texts.slug(name).chars().allMatch(c -> NameSyntax.isNameCharacter((char) c)));
      assertTrue(Texts.line(name, NAME_CHARACTERS_MAX).codePoints().count() <= NAME_CHARACTERS_MAX);
    }
  }
}
