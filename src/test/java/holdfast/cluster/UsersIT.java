package holdfast.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.RequestHeader;
import holdfast.client.ChatClient;
import holdfast.client.ChatException;
import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import holdfast.protocol.RawClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests the `user` commands before and after the primary is killed.
@Tag("nightly")
final class UsersIT {
  private static final String PASSWORD = "correct horse";

  private static ChatClient client(ServerProcesses servers) {
    ClientSettings settings =
        ClientSettings.of(
            servers.clientPorts().stream().map(port -> new HostPort("127.0.0.1", port)).toList(),
            "users-it");
    return ChatClient.open(settings);
  }

  private static ErrorCode loginError(ChatClient client, String name, String password) {
    return Assertions.assertThrows(
            ChatException.Rejected.class, () -> ChatClient.await(client.login(name, password)))
        .code();
  }

  @Test
  void botWorksAtOnceAndAfterAResetAndDisablingItListsItsWebhooksFirst() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(1)) {
      servers.startAll();
      servers.awaitPrimary();
      Commands.ok(servers, "registration", "team");
      String created = Commands.ok(servers, "user", "create", "robot", "--bot").strip();
      String password = created.substring(created.lastIndexOf(' ') + 1);
      try (RawClient bot = RawClient.connect(servers.clientPort(1))) {
        bot.ok("LOGIN", "{'username':'robot','password':'%s'}".formatted(password));
        bot.ok("CREATE_ROOM", "{'room':'#alerts'}");
        bot.ok(
            "CREATE_WEBHOOK",
            "{'room':'#alerts','secret':'%s','name':'monitor'}".formatted("s".repeat(32)));
      }
      String reset = Commands.ok(servers, "user", "reset", "robot", "--bot").strip();
      try (RawClient bot = RawClient.connect(servers.clientPort(1))) {
        String login = "{'username':'robot','password':'%s'}";
        bot.error("BAD_CREDENTIALS", "LOGIN", login.formatted(password));
        bot.ok("LOGIN", login.formatted(reset.substring(reset.lastIndexOf(' ') + 1)));
      }
      String output = Commands.ok(servers, "user", "disable", "robot");
      assertTrue(output.matches("(?s).*monitor\\[bot] in #alerts.*is disabled.*"), output);
      assertEquals(4, Commands.run(servers, "user", "disable", "nobody-here").status());
      servers.passed();
    }
  }

  @Test
  void userCommandsWorkAcrossAFailover() throws Exception {
    try (ServerProcesses servers = ServerProcesses.create(3)) {
      servers.startAll();
      int primary = servers.awaitPrimary();
      try (ChatClient client = client(servers)) {
        ChatClient.await(client.register("bob", PASSWORD));
        ChatClient.await(client.register("eve", PASSWORD));
        ChatClient.await(client.login("bob", PASSWORD));
        ChatClient.await(client.send("@eve", "hello eve"));
        ChatClient.await(
            client.ask(
                new ClientRequest.Logout(RequestHeader.PLAIN, false, false),
                OkPayload.Empty.class));
        String output = Commands.ok(servers, "user", "reset", "bob");
        String oneTime =
            output.substring(output.indexOf(": ") + 2).lines().findFirst().orElseThrow();
        Commands.ok(servers, "user", "disable", "eve");
        servers.kill(primary);
        assertEquals(ErrorCode.BAD_CREDENTIALS, loginError(client, "bob", PASSWORD));
        assertEquals(ErrorCode.PASSWORD_EXPIRED, loginError(client, "bob", oneTime));
        assertEquals(ErrorCode.FORBIDDEN, loginError(client, "eve", PASSWORD));
        ChatClient.await(
            client.ask(
                new ClientRequest.SetPassword(
                    RequestHeader.PLAIN, Optional.of("bob"), oneTime, "my own choice"),
                OkPayload.Written.class));
        Commands.ok(servers, "user", "announce", "server", "one", "has", "died");
        Commands.ok(servers, "user", "enable", "eve");
        assertEquals(
            "server one has died",
            ChatClient.await(client.login("bob", "my own choice"))
                .announcements()
                .orElseThrow()
                .getFirst()
                .text());
        ChatClient.await(client.login("eve", PASSWORD));
      }
      List<String> export = Commands.ok(servers, "user", "export", "eve").lines().toList();
      assertTrue(export.getFirst().startsWith("{\"type\":\"account\",\"username\":\"eve\""));
      assertTrue(export.getLast().contains("hello eve"), export::toString);
      assertEquals(4, Commands.run(servers, "user", "reset", "nobody-here").status());
      Path file = Files.writeString(servers.directory(1).resolveSibling("kept"), "precious");
      String[] toFile = {"user", "export", "eve", "--file", file.toString()};
      assertEquals(1, Commands.run(servers, toFile).status());
      assertEquals("precious", Files.readString(file));
      servers.passed();
    }
  }
}
