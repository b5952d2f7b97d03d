package holdfast.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.client.HostPort;
import holdfast.console.ConsoleStart;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.ParameterException;

/// Arguments of `chat`; no console is started.
final class ChatCommandTest {
  @TempDir Path temp;

  private String config = "";

  @BeforeEach
  void writeConfiguration() throws Exception {
    Path file = temp.resolve("servers.properties");
    Files.writeString(file, "server.1=127.0.0.1:18091:18081\nserver.2=127.0.0.1:18092:18082\n");
    config = "--config=" + file;
  }

  private ChatCommand chat(String... arguments) {
    String[] all = new String[arguments.length + 2];
    all[0] = "chat";
    all[1] = config;
    System.arraycopy(arguments, 0, all, 2, arguments.length);
    return (ChatCommand)
        HoldfastCommand.commandLine().parseArgs(all).subcommand().commandSpec().userObject();
  }

  @Test
  void serversDefaultToConfigurationFile() throws Exception {
    assertEquals(
        List.of(new HostPort("127.0.0.1", 18_091), new HostPort("127.0.0.1", 18_092)),
        chat().settings().join().servers());
  }

  @Test
  void serverOptionsReplaceConfigurationFile() throws Exception {
    assertEquals(
        List.of(new HostPort("chat.example", 8_091), new HostPort("::1", 8_093)),
        chat("--server", "chat.example:8091", "--server", "[::1]:8093")
            .settings()
            .join()
            .servers());
    config = "--config=" + temp.resolve("there-is-none");
    assertEquals(
        List.of(new HostPort("chat.example", 8_091)),
        chat("--server=chat.example:8091").settings().join().servers());
  }

  @Test
  void remoteServersNeedNoSecret() throws Exception {
    Files.writeString(
        temp.resolve("servers.properties"),
        "server.1=192.0.2.1:8091:8081\nhttp.address=0.0.0.0\ntls.certificate=a.pem\ntls.key=b.pem\n");
    assertEquals(List.of(new HostPort("192.0.2.1", 8_091)), chat().settings().join().servers());
  }

  @Test
  void invalidAddressIsUsageError() {
    ChatCommand chat = chat("--server", "chat.example");
    ParameterException rejected = assertThrows(ParameterException.class, chat::settings);
    assertTrue(rejected.getMessage().contains("use the form 127.0.0.1:8091"), rejected::getMessage);
  }

  @Test
  void optionsArePassedToConsole() {
    ConsoleStart.Options options = chat("--user", "alice", "--plain").options();
    assertEquals("alice", options.user());
    assertTrue(options.plain());
  }
}
