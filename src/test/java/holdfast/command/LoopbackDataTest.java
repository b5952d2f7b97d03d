package holdfast.command;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.config.ServerConfig;
import holdfast.protocol.RawClient;
import holdfast.protocol.TestServers;
import holdfast.replication.log.ServerId;
import holdfast.storage.restore.DirectorySummary;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/// Tests the step from a trial on loopback to several machines.
final class LoopbackDataTest {
  @TempDir private Path directory;

  private String run(int status, String... words) {
    StringWriter printed = new StringWriter();
    CommandLine line = HoldfastCommand.commandLine();
    line.setOut(new PrintWriter(printed, true));
    line.setErr(new PrintWriter(printed, true));
    Stream<String> all = Stream.concat(Stream.of(words), Stream.of("--config=" + file()));
    assertEquals(status, line.execute(all.toArray(String[]::new)), printed::toString);
    return printed.toString();
  }

  private Path file() {
    return directory.resolve("servers.properties");
  }

  private Optional<String> notice() throws Exception {
    return LoopbackData.check(ServerConfig.load(file(), Map.of(), List.of()), new ServerId(1));
  }

  @Test
  void startingCommandsCountTheDataAndTheirAdviceKeepsIt() throws Exception {
    try (TestServers servers = TestServers.start(directory, 2);
        RawClient client = servers.client(1)) {
      String name = servers.newUser("alice").name();
      client.ok("LOGIN", TestServers.credentials(name));
      client.ok("SEND", "{'to':'@%s','text':'one'}".formatted(name));
      client.ok("SEND", "{'to':'@%s','text':'two'}".formatted(name));
    }
    Path one = directory.resolve("data/server-1");
    Path two = directory.resolve("data/server-2");
    String[] restore = {"restore", one.toString(), two.toString(), "--members=file", "--yes"};
    assertEquals(Optional.empty(), notice());
    assertMentions(run(1, restore), "no restore is needed");

    Files.writeString(
        file(),
        "server.1=192.0.2.1:1:2\nserver.2=192.0.2.2:1:2\ncluster.secret=0123456789abcdef\n");
    Files.writeString(directory.resolve("local.properties"), "local.server=1\n");
    for (String command : List.of("server", "up", "open")) {
      assertMentions(
          run(4, command), "loopback", "1 account", "2 messages", "restore", two.toString(), "mv");
    }

    // Once the other directory is on its own machine, the server may start.
    Path moved = Files.move(two, directory.resolve("moved"));
    assertMentions(notice().orElseThrow(), "loopback", "1 account");
    Files.move(moved, two);

    run(0, restore);
    assertEquals(Optional.empty(), notice());
    assertEquals(2, DirectorySummary.messagesAfter(one, 0).messages());
  }
}
