package holdfast.protocol;

import static holdfast.protocol.TestServers.credentials;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.EntryId;
import holdfast.chat.model.InviteCode;
import holdfast.command.HoldfastCommand;
import holdfast.protocol.TestServers.TestUser;
import holdfast.util.Facts;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;

/// Tests who gets in after a restore, and what `restore` says about it.
@Tag("slow")
final class RestoredAccessTest {
  private static final String CODE = "code-of-the-owner-0123456789";
  private static final String SECRET = "secret-of-the-webhook-0123456789abcdef";
  private static final String POST = "{'secret':'%s','text':'alert'}".formatted(SECRET);

  @TempDir private Path tempDir;

  private TestServers servers;

  @BeforeEach
  void start() throws Exception {
    servers = TestServers.start(tempDir, 1);
  }

  @AfterEach
  void stop() {
    servers.close();
  }

  /// Runs a command that must succeed, and returns its output.
  private String run(String... arguments) {
    StringWriter printed = new StringWriter();
    CommandLine line = HoldfastCommand.commandLine();
    line.setOut(new PrintWriter(printed, true));
    line.setErr(new PrintWriter(printed, true));
    List<String> all = new ArrayList<>(List.of(arguments));
    all.add("--config=" + servers.config().file());
    assertEquals(0, line.execute(all.toArray(String[]::new)), printed::toString);
    return printed.toString();
  }

  private String backUp(String name) {
    String file = tempDir.resolve(name).toString();
    run("backup", file);
    return file;
  }

  private String restore(String source) throws Exception {
    servers.closeAll();
    String printed = run("restore", source, "--yes");
    servers.restart(1);
    servers.awaitPrimary();
    return printed;
  }

  private static String line(String printed, String word) {
    return printed.lines().filter(line -> line.contains(word)).findFirst().orElse("");
  }

  private boolean signsIn(String name) throws Exception {
    try (RawClient client = servers.client(1)) {
      return RawClient.isOk(client.ask("LOGIN", credentials(name)));
    }
  }

  /// Returns a connection of a new account that owns `#ops`, with an invite code and a webhook.
  private RawClient owner(String name) throws Exception {
    RawClient owner = servers.as(servers.register(name), 1);
    owner.ok("CREATE_ROOM", "{'room':'#ops','private':true}");
    owner.ok("SET_INVITE_CODE", "{'room':'#ops','invite_code':'%s','uses':9}".formatted(CODE));
    owner.ok("CREATE_WEBHOOK", "{'room':'#ops','secret':'%s','name':'pager'}".formatted(SECRET));
    return owner;
  }

  @Test
  void accountsThatWereDisabledOrDeletedStayOutWithTheirCredentials() throws Exception {
    owner("leaver").close();
    servers.register("stayer");
    String backup;
    try (RawClient quitter = servers.as(servers.register("quitter"), 1)) {
      backup = backUp("monday");
      quitter.ok("DELETE_ACCOUNT", TestServers.PASSWORD_ONLY);
    }
    run("user", "disable", "leaver");

    String printed = restore(backup);

    assertTrue(line(printed, "user enable").endsWith(": leaver, quitter"), printed);
    assertFalse(printed.contains("valid again"), printed);
    assertFalse(signsIn("leaver") || signsIn("quitter"));
    assertTrue(signsIn("stayer"));
    run("user", "enable", "leaver");
    assertTrue(signsIn("leaver"));
    try (RawClient client = servers.client(1)) {
      client.error("BAD_CREDENTIALS", "POST_WEBHOOK", POST);
      client.error("INVITE_CODE_NEEDED", "INVITATION", "{'invite_code':'%s'}".formatted(CODE));
    }
  }

  @Test
  void aLeaversRoomGetsAnotherOwnerAndItsInvitationsEnd() throws Exception {
    TestUser heir = servers.register("heir");
    TestUser invitee = servers.register("invitee");
    try (RawClient leaver = owner("leaver");
        RawClient member = servers.as(heir, 1)) {
      member.ok("USE_INVITE_CODE", "{'invite_code':'%s'}".formatted(CODE));
      leaver.ok("INVITE", "{'room':'#ops','username':'invitee'}");
    }
    String backup = backUp("monday");
    run("user", "disable", "leaver");

    restore(backup);

    try (RawClient member = servers.client(1);
        RawClient outsider = servers.client(1)) {
      member.ok("LOGIN", credentials(heir.name()));
      member.ok("WEBHOOKS", "{'room':'#ops'}");
      outsider.ok("LOGIN", credentials(invitee.name()));
      outsider.error("NO_SUCH_ROOM", "JOIN_ROOM", "{'room':'#ops'}");
    }
    run("check");
  }

  @Test
  void externalAccountsBotsAndSuccessorsStay() throws Exception {
    owner("leaver").close();
    for (String name : List.of("heir", "robot", "contractor")) {
      servers.register(name);
    }
    run("user", "admin", "contractor");
    String backup = backUp("monday");
    run("user", "admin", "contractor", "--remove");
    run("user", "external", "contractor", "--yes");
    run("user", "bot", "robot", "--responsible", "leaver");
    run("user", "disable", "leaver", "--successor", "heir", "--yes");

    String printed = restore(backup);

    assertTrue(line(printed, "external").endsWith(": contractor"), printed);
    assertFalse(printed.contains("get the role back"), printed);
    try (RawClient heir = servers.client(1);
        RawClient operator = servers.operator(1)) {
      heir.ok("POST_WEBHOOK", POST);
      heir.ok("LOGIN", credentials("heir"));
      assertEquals("heir", heir.ok("WEBHOOKS", "{'room':'#ops'}").at("/webhooks/0/by").asString());
      JsonNode accounts = operator.ok("ACCOUNTS", "{}");
      assertEquals(List.of("external", "bot"), accounts.findValuesAsString("kind"));
      assertEquals(List.of("heir"), accounts.findValuesAsString("responsible"));
      assertEquals(List.of(), accounts.findValuesAsString("administrator"));
    }
    run("check");
  }

  @Test
  void accessThatReturnsIsListed() throws Exception {
    String backup;
    try (RawClient anna = owner("anna");
        RawClient bob = servers.as(servers.register("bob"), 1)) {
      bob.ok("USE_INVITE_CODE", "{'invite_code':'%s'}".formatted(CODE));
      run("user", "admin", "bob");
      backup = backUp("monday");
      run("user", "admin", "bob", "--remove");
      anna.ok("BAN", "{'room':'#ops','username':'bob'}");
      String id = anna.ok("WEBHOOKS", "{'room':'#ops'}").at("/webhooks/0/id").asString();
      anna.ok("END_WEBHOOK", "{'room':'#ops','webhook':'%s'}".formatted(id));
    }
    run("user", "invite", "--end", CODE);
    run("user", "reset", "anna");
    run("registration", "closed");

    String printed = restore(backup);

    assertTrue(line(printed, "earlier passwords").endsWith(": anna"), printed);
    Facts.assertMentions(
        line(printed, "invite codes that"), InviteCode.idOf(InviteCode.digest(CODE).high()));
    Facts.assertMentions(line(printed, "webhooks that"), "pager", "#ops");
    Facts.assertMentions(line(printed, "administrators"), "bob");
    Facts.assertMentions(line(printed, "private rooms"), "bob", "#ops");
    Facts.assertMentions(line(printed, "bans that"), "bob", "#ops");
    Facts.assertMentions(line(printed, "settings"), "open", "closed");
  }

  @Test
  void renamingIsNoChangeOfAccess() throws Exception {
    servers.register("bob");
    try (RawClient anna = owner("anna")) {
      anna.ok("BAN", "{'room':'#ops','username':'bob'}");
    }
    run("user", "admin", "anna");
    String backup = backUp("monday");
    run("user", "rename", "anna", "anna.berg");
    run("room", "rename", "#ops", "#platform");

    String printed = restore(backup);

    for (String heading : List.of("valid again", "role back", "private rooms", "bans that")) {
      assertEquals("", line(printed, heading));
    }
  }

  @Test
  void namesThatWereGivenSinceReachNobodyElse() throws Exception {
    servers.register("eve");
    servers.register("gone");
    String backup;
    try (RawClient anna = owner("anna")) {
      anna.ok("CREATE_ROOM", "{'room':'#old'}");
      backup = backUp("monday");
      run("user", "rename", "anna", "anna.b");
      run("user", "rename", "anna", "anna.berg");
      run("user", "rename", "gone", "erased");
      run("user", "delete", "erased", "--messages", "--yes");
      run("room", "rename", "#ops", "#infra");
      run("room", "rename", "#ops", "#platform");
      anna.ok("DELETE_ROOM", "{'room':'#old'}");
      anna.ok("CREATE_ROOM", "{'room':'#public'}");
      for (String room : List.of("#old", "#hr", "#deleted")) {
        anna.ok("CREATE_ROOM", "{'room':'%s','private':true}".formatted(room));
      }
      run("room", "rename", "#hr", "#people");
      anna.ok("DELETE_ROOM", "{'room':'#deleted'}");
    }

    for (int round = 0; round < 2; round++) {
      String printed = restore(backup);

      assertTrue(
          line(printed, "renamed since")
              .endsWith(": #ops as #platform, anna as anna.berg, gone as erased"),
          printed);
      assertTrue(line(printed, "stay reserved").endsWith(": #deleted, #hr, #people"), printed);
      try (RawClient anna = servers.client(1);
          RawClient eve = servers.client(1)) {
        for (String name : List.of("anna", "anna.b", "anna.berg")) {
          assertEquals(
              "anna.berg", anna.ok("LOGIN", credentials(name)).path("username").asString());
        }
        for (String room : List.of("#ops", "#infra", "#platform")) {
          anna.ok("SEND", "{'to':'%s','text':'alert'}".formatted(room));
        }
        assertEquals(
            List.of("#old", "#platform"), anna.ok("ROOMS", "{}").findValuesAsString("room"));
        eve.error("USERNAME_TAKEN", "REGISTER", credentials("erased"));
        eve.ok("LOGIN", credentials("eve"));
        for (String room : List.of("#hr", "#people", "#deleted")) {
          eve.error(
              "ROOM_EXISTS",
              "CREATE_GROUP",
              "{'room':'%s','title':'','usernames':['anna']}".formatted(room));
        }
        if (round == 0) {
          assertTrue(line(printed, "earlier room").endsWith(": #old"), printed);
          anna.ok("CREATE_ROOM", "{'room':'#hr','private':true}");
        } else {
          eve.ok("CREATE_ROOM", "{'room':'#public'}");
          anna.ok("CREATE_ROOM", "{'room':'#deleted','private':true}");
        }
      }
    }
    run("check");
  }

  @Test
  void aRoomOnHoldStaysOpenAndOneThatClosesIsAudited() throws Exception {
    String backup;
    try (RawClient leaver = servers.as(servers.register("leaver"), 1);
        RawClient contractor = servers.as(servers.register("contractor"), 1);
        RawClient anna = servers.as(servers.register("anna"), 1)) {
      contractor.ok("CREATE_ROOM", "{'room':'#general'}");
      for (String room : List.of("#held", "#free", "#written")) {
        leaver.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
      }
      anna.ok("JOIN_ROOM", "{'room':'#written'}");
      leaver.ok("SEND", "{'to':'#written','text':'erased before the hold'}");
      backup = backUp("monday");
    }
    run("room", "hold", "#general");
    run("room", "hold", "#held");
    run("user", "external", "contractor", "--yes");
    run("user", "delete", "leaver", "--messages", "--yes");
    run("room", "hold", "#written");

    restore(backup);

    try (RawClient operator = servers.operator(1)) {
      JsonNode rooms = operator.ok("ALL_ROOMS", "{}");
      assertEquals(List.of("#general", "#held", "#written"), rooms.findValuesAsString("room"));
      assertEquals(List.of("true", "true", "true"), rooms.findValuesAsString("on_hold"));
      assertEquals(List.of("1"), rooms.findValuesAsString("deleted_messages"));
      JsonNode actions = operator.ok("ADMIN_ACTIONS", "{'limit':2}");
      assertEquals(List.of("delete_room", "erase_account"), actions.findValuesAsString("action"));
      assertEquals(List.of("#free"), actions.findValuesAsString("room"));
    }
  }

  @Test
  void textThatReturnsIsListed() throws Exception {
    String backup;
    try (RawClient anna = servers.as(servers.register("anna"), 1);
        RawClient leaver = servers.as(servers.register("leaver"), 1)) {
      for (String room : List.of("#kept", "#hidden", "#dropped")) {
        anna.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
      }
      leaver.ok("JOIN_ROOM", "{'room':'#kept'}");
      for (RawClient sender : List.of(anna, anna, anna, anna, leaver, leaver)) {
        sender.ok("SEND", "{'to':'#kept','text':'first'}");
      }
      anna.ok("EDIT", "{'conversation':'#kept','seq':1,'text':'before the backup'}");
      anna.ok("DELETE", "{'conversation':'#kept','seq':2}");
      backup = backUp("monday");
      anna.ok("EDIT", "{'conversation':'#kept','seq':3,'text':'after the backup'}");
      anna.ok("SEND", "{'to':'#kept','text':'not in the backup'}");
      anna.ok("DELETE", "{'conversation':'#kept','seq':7}");
      anna.ok("SET_PRIVATE", "{'room':'#hidden','private':true}");
      anna.ok("DELETE_ROOM", "{'room':'#dropped'}");
    }
    run("user", "delete", "leaver", "--messages", "--yes");
    run("retention", "30", "--yes");

    String printed = restore(backup);

    assertTrue(line(printed, "by sender").endsWith(": anna (1)"), printed);
    assertTrue(line(printed, "erased again").endsWith(": leaver"), printed);
    assertTrue(line(printed, "public again").endsWith(": #hidden"), printed);
    assertTrue(line(printed, "room delete").endsWith(": #dropped"), printed);
    Facts.assertMentions(line(printed, "settings"), "retention", "off", "30");
  }

  @Test
  void anErasureThatAHoldHasStoppedIsRepeatedUpToTheHold() throws Exception {
    try (RawClient anna = servers.as(servers.register("anna"), 1);
        RawClient leaver = servers.as(servers.register("leaver"), 1)) {
      for (String room : List.of("#held", "#free")) {
        anna.ok("CREATE_ROOM", "{'room':'%s'}".formatted(room));
        leaver.ok("JOIN_ROOM", "{'room':'%s'}".formatted(room));
        leaver.ok("SEND", "{'to':'%s','text':'mine'}".formatted(room));
      }
    }
    String backup = backUp("monday");
    run("room", "hold", "#held");
    run("user", "delete", "leaver", "--messages", "--yes");

    for (int round = 0; round < 2; round++) {
      String printed = restore(backup);

      assertTrue(line(printed, "erased again").endsWith(": leaver"), printed);
      try (RawClient anna = servers.client(1);
          RawClient operator = servers.operator(1)) {
        anna.ok("LOGIN", credentials("anna"));
        JsonNode held = anna.ok("HISTORY", "{'conversation':'#held'}").at("/messages/0");
        assertEquals("mine", held.path("text").asString());
        assertEquals("leaver", held.path("sender").asString());
        assertTrue(
            anna.ok("HISTORY", "{'conversation':'#free'}").at("/messages/0/deleted").asBoolean());
        assertEquals(
            List.of("delete_account", "hold_room"),
            operator.ok("ADMIN_ACTIONS", "{'limit':2}").findValuesAsString("action"));
      }
    }
    run("check");
  }

  @Test
  void secondRestoreKnowsWhatTheFirstReplacedAndStartsALaterTimeline() throws Exception {
    servers.register("early");
    String monday = backUp("monday");
    servers.register("late");
    String tuesday = backUp("tuesday");
    run("user", "disable", "early");
    run("user", "disable", "late");
    restore(monday);
    long first = timeline();
    run("user", "enable", "early");

    restore(tuesday);

    assertTrue(signsIn("early"));
    assertFalse(signsIn("late"));
    assertTrue(timeline() > first);
  }

  private long timeline() throws Exception {
    try (RawClient client = servers.client(1)) {
      return EntryId.timelineOfTerm(client.ok("STATUS", "{}").path("term").asLong());
    }
  }

  @Test
  void unreadableDataIsReportedAsNotCompared() throws Exception {
    servers.register("leaver");
    String backup = backUp("monday");
    run("user", "disable", "leaver");
    servers.closeAll();
    Files.writeString(tempDir.resolve("data/server-1/holdfast.db"), "garbage ".repeat(1_000));

    Facts.assertMentions(line(restore(backup), "Repeat"), "no readable", "disabled", "passwords");
  }
}
