package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.storage.chat.BackupContent;
import holdfast.util.Facts;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests what is stored and shown of accounts whose users have not signed in yet.
final class UnclaimedAccountsTest {
  @TempDir private Path tempDir;

  @Test
  void importStoresOnlyDigestsOfTheAddressesThatOneEnabledAccountHas() throws Exception {
    Path export = Files.createDirectory(tempDir.resolve("slack"));
    String users =
        """
        [{'id':'U1','name':'anna','profile':{'email':'anna@example.org'}},
         {'id':'U2','name':'former','deleted':true,'profile':{'email':'anna@example.org'}},
         {'id':'U3','name':'day','profile':{'email':'desk@example.org'}},
         {'id':'U4','name':'night','profile':{'email':'Desk@example.org'}},
         {'id':'U5','name':'kim','is_restricted':true,'profile':{'email':'kim@example.org'}},
         {'id':'U6','name':'offline'}]
        """;
    Files.writeString(export.resolve("users.json"), users.replace('\'', '"'));
    Files.writeString(export.resolve("channels.json"), "[]");
    Path backup = tempDir.resolve("backup");
    try (TestServers _ = TestServers.start(tempDir, 1)) {
      String folder = "--folder=" + tempDir.resolve("work");
      ImportTest.run(
          0,
          tempDir,
          "import",
          export.toString(),
          "--owner=anna",
          folder,
          "--allow-open-registration",
          "--yes");
      ImportTest.run(0, tempDir, "backup", backup.toString());
    }
    try (BackupContent content = BackupContent.open(backup)) {
      assertEquals(
          List.of("anna", "kim"),
          content.accounts().stream()
              .filter(account -> account.claimAddress().isPresent())
              .map(account -> account.username())
              .toList());
    }
    assertFalse(Files.readString(backup, StandardCharsets.ISO_8859_1).contains("example.org"));
  }

  @Test
  void accountIsPendingForItsColleaguesUntilItsUserSignsIn() throws Exception {
    String code = "c".repeat(32);
    int ircPort = FreePorts.take(1).getFirst();
    try (TestServers servers = TestServers.start(tempDir, 1, "irc.port=" + ircPort);
        RawClient operator = servers.operator(1);
        RawClient visitor = servers.client(1);
        RawClient bob = servers.as(servers.newUser("bob"), 1)) {
      operator.ok("IMPORT_ACCOUNT", "{'source':1,'item':1,'username':'ruta'}");
      operator.ok("ISSUE_CLAIM", "{'username':'ruta','code':'%s'}".formatted(code));
      operator.ok("CREATE_ACCOUNT", "{'username':'hired','password':'%s'}".formatted(code));
      assertTrue(visitor.ok("EXISTS", "{'username':'ruta'}").path("unclaimed").asBoolean());
      JsonNode taken = visitor.error("USERNAME_TAKEN", "REGISTER", TestServers.credentials("ruta"));
      Facts.assertMentions(taken.path("message").asString(), "ruta", "link");
      try (IrcSocket irc = IrcSocket.signIn(ircPort, servers.newUser("carol").name(), "batch")) {
        irc.all();
        irc.send("PRIVMSG ruta :hello");
        Facts.assertMentions(irc.all().toString(), " 301 ", "not signed in");
      }

      for (String name : List.of("ruta", "hired")) {
        String user = "{'pattern':'%s'}".formatted(name);
        String sent = "{'conversation':'@%s','seq':1}".formatted(name);
        bob.ok("SEND", "{'to':'@%s','text':'hello'}".formatted(name));
        assertTrue(bob.ok("USERS", user).at("/users/0/pending").asBoolean());
        assertEquals("pending", bob.ok("UNREACHED", sent).at("/accounts/0/reason").asString());

        visitor.ok(
            "SET_PASSWORD",
            "{'username':'%s','old':'%s','new':'one that lasts'}".formatted(name, code));
        assertFalse(bob.ok("USERS", user).at("/users/0").has("pending"));
        assertEquals(0, bob.ok("UNREACHED", sent).path("accounts").size());
      }
      assertFalse(visitor.ok("EXISTS", "{'username':'ruta'}").has("unclaimed"));
    }
  }
}
