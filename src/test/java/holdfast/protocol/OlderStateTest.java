package holdfast.protocol;

import static holdfast.api.RequestHeader.PLAIN;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.ErrorCode;
import holdfast.api.OkPayload;
import holdfast.api.OkPayload.Written;
import holdfast.api.RequestHeader;
import holdfast.client.ChatClient;
import holdfast.client.ChatException;
import holdfast.client.ClientSettings;
import holdfast.client.HostPort;
import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.storage.RawSql;
import holdfast.util.Facts;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests servers whose database contains state that only an older release could write.
@Tag("slow")
public final class OlderStateTest {
  @TempDir Path tempDir;

  private static void update(TestServers servers, int number, String sql) {
    Path database = servers.config().directory(new ServerId(number)).resolve("holdfast.db");
    assertEquals(1, RawSql.change(database, sql));
  }

  /// Restarts servers 1 and 2 with the command version of 1.4, which stays while server 3 is down.
  public static void upgradeTwoOfThree(TestServers servers, TestUser user) throws Exception {
    servers.awaitApplied(user);
    servers.closeAll();
    for (int number = 1; number <= 3; number++) {
      update(servers, number, "UPDATE state SET command_version = 4");
    }
    servers.restart(1);
    servers.restart(2);
    servers.primary();
  }

  @Test
  void writesWithAssumptionsSucceedWhileAMemberIsDownInAnUpgrade() throws Exception {
    int ircPort = FreePorts.take(3).getFirst();
    try (TestServers servers = TestServers.start(tempDir, 3, "irc.port=" + ircPort)) {
      TestUser anna = servers.newUser("anna");
      TestUser bob = servers.newUser("bob");
      String to = "@" + bob.name();
      upgradeTwoOfThree(servers, bob);
      List<HostPort> addresses =
          List.of(new HostPort("127.0.0.1", servers.port(3 - servers.primary())));
      try (ChatClient client = ChatClient.open(ClientSettings.of(addresses, "test/1"))) {
        client.login(anna.name(), TestServers.PASSWORD).get();
        RequestHeader header = RequestHeader.of("first");
        Optional<String> cat = Optional.of("cat");
        var send =
            new ClientRequest.Send(header, to, "hi", Optional.empty()).withSeen(Optional.of(0L));
        client.ask(send, OkPayload.Sent.class).get();
        client
            .ask(new ClientRequest.Edit(PLAIN, to, 1, "hello", Optional.of("hi")), Written.class)
            .get();
        client
            .ask(
                new ClientRequest.SetPreference(PLAIN, "ignore", cat, cat, Optional.empty()),
                Written.class)
            .get();
        var withdrawal = new ClientRequest.Withdraw(header);
        ChatException.Rejected rejection =
            assertThrows(
                ChatException.Rejected.class,
                () -> ChatClient.await(client.ask(withdrawal, Written.class)));
        assertEquals(ErrorCode.UNKNOWN_TYPE, rejection.code());

        // This client has not received the unread message, so its SEND has `seen`.
        try (IrcSocket irc =
            IrcSocket.signIn(ircPort, bob.name(), "echo-message draft/chathistory")) {
          irc.send("PRIVMSG " + anna.name() + " :from IRC");
          irc.until(":from IRC");
        }

        servers.restart(3);
        await().ignoreExceptions().until(() -> client.ask(withdrawal, Written.class).get() != null);
        assertEquals(1, client.ask(send, OkPayload.Sent.class).get().seq(), "a duplicate");
        assertEquals(
            List.of("", "from IRC"),
            client.history(to, 10).get().messages().stream()
                .map(OkPayload.HistoryMessage::text)
                .toList());
      }
    }
  }

  @Test
  void accountNamedAllCanSignInAndDoesNotShadowTheMention() throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 1)) {
      servers.newUser("anna");
      servers.closeAll();
      update(servers, 1, "UPDATE account SET username = 'all'");
      servers.restart(1);
      servers.primary();
      try (RawClient client = servers.client(1)) {
        client.ok("LOGIN", TestServers.credentials("all"));
        client.ok("CREATE_ROOM", "{'room':'#room'}");
        client.ok("SEND", "{'to':'#room','text':'@all lunch'}");
        JsonNode history = client.ok("HISTORY", "{'conversation':'#room'}");
        assertTrue(history.at("/messages/0/all").asBoolean(false));
      }
    }
  }

  @Test
  void ircPartMustBeRepeatedUntilTheUpgradeIsComplete() throws Exception {
    int irc = FreePorts.take(3).getFirst();
    try (TestServers servers = TestServers.start(tempDir, 3, "irc.port=" + irc)) {
      TestUser anna = servers.newUser("anna");
      upgradeTwoOfThree(servers, anna);
      try (IrcSocket client = IrcSocket.signIn(irc, anna.name(), "echo-message")) {
        client.send("JOIN #room", "PRIVMSG #room :minutes", "PART #room");
        // Clients show a numeric in the room's window.
        Facts.assertMentions(client.until(" 404 ").getLast(), "#room", "deletes");
        Facts.assertMentions(client.until("/part #room").getLast(), "NOTICE", "deleted");
        client.send("PART #room");
        client.until(" PART #room");
      }
    }
  }

  @Test
  void newRequestTypeIsRejectedWithoutBlockingWritesWhileAMemberIsDownInAnUpgrade()
      throws Exception {
    try (TestServers servers = TestServers.start(tempDir, 3)) {
      TestUser anna = servers.newUser("anna");
      try (RawClient client = servers.as(anna, 1)) {
        client.ok("CREATE_ROOM", "{'room':'#room'}");
        client.ok("SEND", "{'to':'#room','text':'hello'}");
      }
      upgradeTwoOfThree(servers, anna);
      for (int number = 1; number <= 2; number++) {
        try (RawClient client = servers.as(anna, number)) {
          String withdrawal = client.send("WITHDRAW", "{}", "'request_id':'w'");
          String send =
              client.send("SEND", "{'to':'#room','text':'x'}", "'request_id':'s" + number + "'");
          JsonNode error = RawClient.errorPayload("UNKNOWN_TYPE", client.reply(withdrawal));
          Facts.assertMentions(error.path("message").asString(), "server 3");
          RawClient.okPayload(client.reply(send));
        }
      }
      servers.restart(3);
      try (RawClient client = servers.as(anna, 1)) {
        await().until(() -> RawClient.isOk(client.ask("WITHDRAW", "{}", "'request_id':'w'")));
      }
    }
  }
}
