package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.util.Facts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what `user export` and `export` leave out. Every text, file and account has a marker.
final class PartialExportTest {
  private static final List<String> MARKERS =
      List.of(
          "anna-legal",
          "anna-file",
          "bob-legal",
          "anna-other",
          "anna-direct",
          "bob-direct",
          "anna-gone",
          "gone-file",
          "removed-file",
          "reactor",
          "bystander");

  @TempDir static Path tempDir;
  private static TestServers servers;
  private static String anna;

  @BeforeAll
  static void write() throws Exception {
    servers = TestServers.start(tempDir, 1);
    TestServers.TestUser author = servers.newUser("anna");
    TestServers.TestUser colleague = servers.newUser("bob");
    anna = author.name();
    servers.newUser("bystander");
    try (RawClient a = servers.as(author, 1);
        RawClient b = servers.as(colleague, 1);
        RawClient reactor = servers.as(servers.newUser("reactor"), 1)) {
      for (String room : List.of("#legal", "#other", "#gone")) {
        a.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
      }
      sendFile(a, "#legal", "anna-legal", "anna-file");
      b.ok("JOIN_ROOM", "{'room':'#legal'}");
      b.ok("SEND", "{'to':'#legal','text':'bob-legal','reply_to':1}");
      reactor.ok("JOIN_ROOM", "{'room':'#legal'}");
      reactor.ok("REACT", "{'conversation':'#legal','seq':1,'emoji':'👍'}");
      reactor.ok("LEAVE_ROOM", "{'room':'#legal'}");
      a.ok("SEND", "{'to':'#other','text':'anna-other'}");
      a.ok("SEND", "{'to':'@%s','text':'anna-direct'}".formatted(colleague.name()));
      b.ok("SEND", "{'to':'@%s','text':'bob-direct'}".formatted(anna));
      sendFile(a, "#gone", "anna-gone", "gone-file");
      a.ok("DELETE_ROOM", "{'room':'#gone'}");
      sendFile(a, "#other", "see the file", "removed-file");
    }
    try (RawClient operator = servers.operator(1)) {
      operator.ok("REMOVE_FILES", "{'files':['%s']}".formatted(fileId("removed-file")));
    }
  }

  private static String fileId(String content) {
    return "%032x".formatted(content.hashCode());
  }

  private static void sendFile(RawClient client, String room, String text, String content)
      throws IOException {
    String id = fileId(content);
    String data = Base64.getEncoder().encodeToString(content.getBytes(StandardCharsets.UTF_8));
    client.ok(
        "UPLOAD", "{'file':'%s','size':%d,'data':'%s'}".formatted(id, content.length(), data));
    client.ok(
        "SEND",
        "{'to':'%s','text':'%s','files':[{'file':'%s','name':'a.txt'}]}".formatted(room, text, id));
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  /// Runs a command whose last argument is its target, and returns the markers in what it wrote.
  private static List<String> exported(String command) throws IOException {
    Path parent = Files.createTempDirectory(tempDir, "export");
    List<String> arguments = new ArrayList<>(List.of(command.split(" ", -1)));
    arguments.add(parent.resolve("out").toString());
    ImportTest.run(0, tempDir, arguments.toArray(String[]::new));
    StringBuilder all = new StringBuilder();
    try (Stream<Path> files = Files.walk(parent)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        all.append(Files.readString(file));
      }
    }
    return MARKERS.stream().filter(marker -> all.indexOf(marker) >= 0).toList();
  }

  private static List<String> allBut(String... markers) {
    return MARKERS.stream().filter(marker -> !List.of(markers).contains(marker)).toList();
  }

  @Test
  void deletedRoomAndRemovedFileAreInNoExport() throws IOException {
    assertEquals(allBut("anna-gone", "gone-file", "removed-file"), exported("export"));
    assertEquals(
        allBut("anna-gone", "gone-file", "removed-file", "bystander"),
        exported("user export " + anna + " --file"));
    Path target = tempDir.resolve("gone");
    Facts.assertMentions(
        ImportTest.run(1, tempDir, "export", "--room=gone", target.toString()), "#gone");
    assertFalse(Files.exists(target));
  }

  @Test
  void ownExportHasNothingThatOthersWrote() throws IOException {
    assertEquals(
        List.of("anna-legal", "anna-file", "anna-other", "anna-direct"),
        exported("user export " + anna + " --own --file"));
  }

  @Test
  void roomExportHasOnlyThoseRoomsAndTheirPeople() throws IOException {
    assertEquals(
        List.of("anna-legal", "anna-file", "bob-legal", "reactor"),
        exported("export --room Legal"));
    assertEquals(
        List.of("anna-legal", "anna-file", "bob-legal", "anna-other", "reactor"),
        exported("export --room #legal --room other"));
  }
}
