package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.util.Directories;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests that deleted and replaced text leaves all files and responses of a running server.
@Tag("slow")
final class DeletedTextTest {
  /// A text that is longer than a database page.
  private static final String LONG = "the launch code is 4711 ".repeat(300);

  private static final String SHORT = "my number is 0171 5550199";

  @TempDir Path tempDir;

  private Set<String> filesWith(String text) throws IOException {
    Set<String> found = new TreeSet<>();
    collect(tempDir, text, found);
    return found;
  }

  /// `Files.walk` would fail if the server deletes a file that it has just listed.
  private static void collect(Path path, String text, Set<String> found) throws IOException {
    try {
      if (Files.isDirectory(path)) {
        for (Path child : Directories.list(path)) {
          collect(child, text, found);
        }
      } else if (Files.readString(path, StandardCharsets.ISO_8859_1).contains(text)) {
        found.add(path.getFileName().toString());
      }
    } catch (NoSuchFileException _) {
      // The server has just deleted it.
    }
  }

  @Test
  void anIdleServerErasesDeletedAndReplacedTextAfterThreeDays() throws Exception {
    AtomicReference<Duration> ahead = new AtomicReference<>(Duration.ZERO);
    InstantSource clock = () -> Instant.now().plus(ahead.get());
    try (TestServers servers = TestServers.startWithClocks(tempDir, List.of(clock));
        RawClient client = servers.as(servers.newUser("alice"), 1)) {
      client.ok("CREATE_ROOM", "{'room':'#den','topic':'first secret'}");
      client.ok("CREATE_ROOM", "{'room':'#gone','topic':'second secret'}");
      for (String text : List.of(LONG, SHORT, "third secret")) {
        client.ok("SEND", "{'to':'#den','text':'%s'}".formatted(text));
      }
      await()
          .until(() -> filesWith("5550199").stream().anyMatch(name -> name.startsWith("search")));
      client.ok("DELETE", "{'conversation':'#den','seqs':[1,2]}");
      client.ok("EDIT", "{'conversation':'#den','seq':3,'text':'plain'}");
      for (String text : List.of("fourth secret", "plain")) {
        client.ok("SET_TOPIC", "{'room':'#den','topic':'%s'}".formatted(text));
        client.ok("SET_ROOM", "{'room':'#den','title':'%s'}".formatted(text));
      }
      client.ok("DELETE_ROOM", "{'room':'#gone'}");
      ahead.set(Duration.ofDays(4));
      for (String text :
          List.of(
              "launch code is",
              "5550199",
              "first secret",
              "second secret",
              "third secret",
              "fourth secret")) {
        await(text)
            .pollInterval(Duration.ofMillis(500))
            .untilAsserted(() -> assertEquals(Set.of(), filesWith(text)));
      }
    }
  }

  @Test
  void aClientThatResumesGetsNoReplacedTopicOrTitle() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 1)) {
      TestServers.TestUser alice = servers.newUser("alice");
      String login;
      try (RawClient client = servers.client(1)) {
        String cursor =
            client.ok("LOGIN", TestServers.credentials(alice.name())).path("cursor").asString();
        login = "{'token':'%s','cursor':'%s','mark_end':true}".formatted(alice.token(), cursor);
        client.ok("CREATE_ROOM", "{'room':'#den'}");
        for (String text : List.of("secret", "plain")) {
          client.ok("SET_TOPIC", "{'room':'#den','topic':'%s topic'}".formatted(text));
          client.ok("SET_ROOM", "{'room':'#den','title':'%s title'}".formatted(text));
        }
      }
      assertEquals(
          List.of("plain topic", "plain title"), textsOnResuming(servers, login), "from memory");
      servers.closeAll();
      servers.restart(1);
      servers.awaitPrimary();
      assertEquals(
          List.of("plain topic", "plain title"),
          textsOnResuming(servers, login),
          "from the database");
    }
  }

  private static List<String> textsOnResuming(TestServers servers, String login) throws Exception {
    try (RawClient client = servers.client(1)) {
      client.ok("LOGIN", login);
      List<String> texts = new ArrayList<>();
      for (JsonNode event = client.push();
          !event.path("type").asString().equals("CAUGHT_UP");
          event = client.push()) {
        texts.addAll(event.findValuesAsString("topic"));
        texts.addAll(event.findValuesAsString("title"));
      }
      return texts;
    }
  }
}
