package holdfast.tidy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Checks that the links, files and classes named in the documents exist.
final class DocumentsTest {
  private static final Pattern LINK = Pattern.compile("\\]\\(([^)]+)\\)");

  private static final Pattern DOCUMENT = Pattern.compile("docs/[A-Z]+\\.md(#[a-z-]+)?");

  /// Matches a class of the project, optionally with a member.
  private static final Pattern CLASS =
      Pattern.compile("([A-Z][A-Za-z0-9]*[a-z][A-Za-z0-9]*)(\\..+)?");

  private static final Pattern PATH =
      Pattern.compile("((?:src|test-scripts|docs|\\.ci)/[A-Za-z0-9_./-]+|[a-z_]+\\.(?:txt|patch))");

  private static final Path SCRIPTS = Path.of("src/test/resources/holdfast/replication");
  private static final Path MUTANTS = Path.of("src/test/resources/mutants");

  @Test
  void relativeLinksHaveATarget() {
    List<String> broken = new ArrayList<>();
    for (Document document : Document.all()) {
      for (String link : links(document)) {
        if (!link.matches("[a-z]+:.*") && !targetExists(document, link)) {
          broken.add(document.file() + ": " + link);
        }
      }
    }
    assertEquals(List.of(), broken);
  }

  @Test
  void documentsNamedInMessagesAndCommentsExist() throws IOException {
    Document readme = Document.of(Path.of("README.md"));
    List<String> broken = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Matcher link = DOCUMENT.matcher(Files.readString(file));
        while (link.find()) {
          if (!targetExists(readme, link.group())) {
            broken.add(file + ": " + link.group());
          }
        }
      }
    }
    assertEquals(List.of(), broken);
  }

  private static List<String> links(Document document) {
    List<String> links = new ArrayList<>();
    for (String line : document.prose()) {
      Matcher link = LINK.matcher(line);
      while (link.find()) {
        links.add(link.group(1));
      }
    }
    return links;
  }

  private static boolean targetExists(Document from, String link) {
    String[] parts = link.split("#", 2);
    Path target =
        parts[0].isEmpty() ? from.file() : from.file().resolveSibling(parts[0]).normalize();
    if (!Files.exists(target)) {
      return false;
    }
    return parts.length == 1 || Document.of(target).anchors().contains(parts[1]);
  }

  @Test
  void filesNamedInDocumentsExist() {
    List<String> missing = new ArrayList<>();
    for (Document document : Document.all()) {
      for (String code : document.codeSpans()) {
        Matcher path = PATH.matcher(code.split(" ", 2)[0]);
        if (path.matches() && !exists(path.group(1))) {
          missing.add(document.file() + ": " + code);
        }
      }
    }
    assertEquals(List.of(), missing);
  }

  /// Returns whether a file exists. Documents name golden scripts and mutants without their
  /// directories.
  private static boolean exists(String path) {
    if (path.contains("/")) {
      return Files.exists(Path.of(path));
    }
    return Files.exists((path.endsWith(".patch") ? MUTANTS : SCRIPTS).resolve(path));
  }

  @Test
  void classesNamedInDocumentsExist() throws IOException {
    Set<String> known = classes();
    List<String> unknown = new ArrayList<>();
    for (Document document : Document.all()) {
      for (String code : document.codeSpans()) {
        Matcher named = CLASS.matcher(code);
        if (named.matches() && !known.contains(named.group(1))) {
          unknown.add(document.file() + ": " + code);
        }
      }
    }
    assertEquals(List.of(), unknown);
  }

  /// Returns the names of all source files, plus the JDK classes and HTTP headers that the
  /// documents mention.
  private static Set<String> classes() throws IOException {
    Set<String> names =
        new TreeSet<>(Set.of("Thread", "Socket", "ServerSocket", "SSLSocket", "Origin", "Range"));
    try (Stream<Path> files = Files.walk(Path.of("src"))) {
      files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".java"))
          .forEach(name -> names.add(name.substring(0, name.length() - ".java".length())));
    }
    return names;
  }

  @Test
  void fencedBlocksAreClosed() {
    for (Document document : Document.all()) {
      long fences = document.lines().stream().filter(line -> line.startsWith("```")).count();
      assertEquals(0, fences % 2, document.file() + " has a fence that is not closed");
    }
  }
}
