package holdfast.protocol;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.util.Processes;
import holdfast.util.Programs;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Runs the example bot of docs/PROTOCOL.md.
@Tag("slow")
final class FirstBotTest {
  private static final Path BOT = Path.of("docs/first-bot.py").toAbsolutePath();

  @TempDir Path tempDir;

  /// Simulates a crash after the bot has replied but before it has saved its cursor. After the
  /// restart, its duplicate reply has no effect, and it replies to the message that it missed.
  @Test
  void botRepliesExactlyOnceAcrossACrash() throws Exception {
    Programs.require("python3");
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestServers.TestUser bot = servers.newUser("bot");
      TestServers.TestUser alice = servers.newUser("alice");
      Path cursorFile = tempDir.resolve(bot.name() + ".cursor");
      try (RawClient first = servers.client(1);
          RawClient client = servers.as(alice, 2)) {
        String initialCursor =
            first.ok("LOGIN", TestServers.credentials(bot.name())).path("cursor").asString();
        Files.writeString(cursorFile, initialCursor);
        Process running = start(servers, bot);
        try {
          assertEquals(1, pingAndAwaitPong(client, bot, "@" + bot.name()));
          running.destroyForcibly().waitFor();
          Files.writeString(cursorFile, initialCursor);
          running = start(servers, bot);
          assertEquals(3, pingAndAwaitPong(client, bot, "@" + bot.name()));
        } finally {
          running.destroyForcibly().waitFor();
        }
        List<String> texts = new ArrayList<>();
        client
            .ok("HISTORY", "{'conversation':'@%s'}".formatted(bot.name()))
            .path("messages")
            .forEach(message -> texts.add(message.path("text").asString()));
        assertEquals(List.of("ping", "pong", "ping", "pong"), texts);
      }
    }
  }

  /// The replayed ping names its room differently than the first time.
  @Test
  void botRepliesExactlyOnceAcrossARenameAndNeverToANotice() throws Exception {
    Programs.require("python3");
    try (TestServers servers = TestServers.start(tempDir, 1)) {
      TestServers.TestUser bot = servers.newUser("bot");
      Path cursorFile = tempDir.resolve(bot.name() + ".cursor");
      try (RawClient first = servers.client(1);
          RawClient client = servers.as(servers.newUser("alice"), 1)) {
        String initialCursor =
            first.ok("LOGIN", TestServers.credentials(bot.name())).path("cursor").asString();
        client.ok("CREATE_ROOM", "{'room':'#play'}");
        first.ok("JOIN_ROOM", "{'room':'#play'}");
        Files.writeString(cursorFile, initialCursor);
        Process running = start(servers, bot);
        try {
          assertEquals(1, pingAndAwaitPong(client, bot, "#play"));
          running.destroyForcibly().waitFor();
          Files.writeString(cursorFile, initialCursor);
          client.ok("RENAME_ROOM", "{'room':'#play','name':'#game'}");
          client.ok("SEND", "{'to':'#game','text':'ping','notice':true}");
          running = start(servers, bot);
          assertEquals(4, pingAndAwaitPong(client, bot, "#game"));
        } finally {
          running.destroyForcibly().waitFor();
        }
      }
    }
  }

  @Test
  void botPrintsWhyAServerRejectsIt() throws Exception {
    Programs.require("python3");
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      server.setSoTimeout(RawClient.TIMEOUT_MS);
      String address = "127.0.0.1:" + server.getLocalPort();
      Path errors = tempDir.resolve("errors");
      var command = new ProcessBuilder("python3", BOT.toString(), "bot", "password", address);
      Process bot = Processes.start(command.redirectError(errors.toFile()));
      try (Socket socket = server.accept()) {
        String error = "{'type':'ERROR','payload':{'code':'TLS_REQUIRED','message':'use TLS'}}\n";
        socket.getOutputStream().write(RawClient.json(error).getBytes(StandardCharsets.UTF_8));
        Awaitility.await()
            .untilAsserted(() -> assertMentions(Files.readString(errors), address, "TLS_REQUIRED"));
      } finally {
        bot.destroyForcibly().waitFor();
      }
    }
  }

  /// Returns the seq of the message that the bot's next message replies to.
  private static long pingAndAwaitPong(RawClient client, TestServers.TestUser bot, String to)
      throws IOException {
    client.ok("SEND", "{'to':'%s','text':'ping'}".formatted(to));
    JsonNode event = client.push().path("payload");
    while (!event.path("sender").asString("").equals(bot.name())) {
      event = client.push().path("payload");
    }
    return event.path("reply_to").asLong();
  }

  private Process start(TestServers servers, TestServers.TestUser bot) throws IOException {
    List<String> command =
        new ArrayList<>(List.of("python3", BOT.toString(), bot.name(), TestServers.PASSWORD));
    for (int number = 1; number <= servers.size(); number++) {
      command.add("127.0.0.1:" + servers.port(number));
    }
    return Processes.start(new ProcessBuilder(command).directory(tempDir.toFile()).inheritIO());
  }
}
