package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Isolated: the flight recorder traces every server of this process.
@Isolated
final class PathOfAWriteTest {
  private static final Pattern METHOD = Pattern.compile("`([A-Z]\\w+)\\.([a-z]\\w*)`");

  @TempDir Path folder;

  @Test
  void aSendPassesTheMethodsThatTheDesignNamesInTheirOrder() throws Exception {
    String design = Files.readString(Path.of("docs/DESIGN.md"));
    String chapter = design.split("## The path of a write", -1)[1].split("\n## ", -1)[0];
    List<Path> sources;
    try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
      sources = files.toList();
    }
    List<String> named =
        METHOD
            .matcher(chapter)
            .results()
            .map(one -> className(sources, one.group(1)) + "::" + one.group(2))
            .toList();
    assertFalse(named.isEmpty());

    int passed = 0;
    for (String call : callsOfASend(named)) {
      if (passed < named.size() && call.equals(named.get(passed))) {
        passed++;
      }
    }
    assertEquals(named, named.subList(0, passed));
  }

  private static String className(List<Path> sources, String simpleName) {
    Path file =
        sources.stream()
            .filter(source -> source.endsWith(simpleName + ".java"))
            .findFirst()
            .orElseThrow(() -> new AssertionError("there is no class " + simpleName));
    return file.subpath(3, file.getNameCount() - 1).toString().replace('/', '.') + "." + simpleName;
  }

  /// The calls of `methods` while a client of a backup sends a message, in the order they began.
  private List<String> callsOfASend(List<String> methods) throws Exception {
    Path trace = folder.resolve("trace.jfr");
    try (Recording recording = new Recording();
        TestServers servers = TestServers.start(folder, 3)) {
      recording.enable("jdk.MethodTrace").with("filter", String.join(";", methods));
      TestServers.Person alice = servers.person("alice");
      recording.start();
      try (RawClient client = servers.as(alice, TestServers.Door.BACKUP)) {
        client.ok("SEND", "{'to':'@%s','text':'hello'}".formatted(alice.name()));
        client.event("MESSAGE");
        // A call is recorded when it returns, which is before the next write is applied.
        client.ok("SET_PREFERENCE", "{'name':'a','value':'b'}");
      }
      recording.dump(trace);
    }
    return RecordingFile.readAllEvents(trace).stream()
        .sorted(Comparator.comparing(RecordedEvent::getStartTime))
        .map(event -> event.<RecordedMethod>getValue("method"))
        .map(method -> method.getType().getName() + "::" + method.getName())
        .toList();
  }
}
