package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.command.HoldfastCommand;
import holdfast.protocol.TestServers.TestUser;
import holdfast.util.Facts;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests the `room` commands and `user delete`, and what the audit log says about deletions.
final class DeletionCommandsTest {
  private static TestServers servers;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    servers = TestServers.start(directory, 1);
  }

  @AfterAll
  static void stop() {
    servers.close();
  }

  private static String run(int status, String... words) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text);
    String[] arguments =
        Stream.concat(Stream.of(words), Stream.of("--config=" + servers.config().file()))
            .toArray(String[]::new);
    int actual = HoldfastCommand.commandLine().setOut(out).setErr(out).execute(arguments);
    assertEquals(status, actual, text::toString);
    return text.toString();
  }

  private static void create(RawClient owner, String room, boolean isPrivate) throws IOException {
    owner.ok(
        "CREATE_ROOM", "{'room':'%s','topic':'secret','private':%s}".formatted(room, isPrivate));
    owner.ok("SEND", "{'to':'%s','text':'secret'}".formatted(room));
  }

  /// Returns the newest entries of the audit log, oldest first.
  private static List<String> audit(int count) throws Exception {
    try (RawClient operator = servers.operator(1)) {
      return operator
          .ok("ADMIN_ACTIONS", "{}")
          .path("actions")
          .valueStream()
          .limit(count)
          .map(entry ->
              String.join(
                  " ",
                  Stream.of("by", "action", "username", "room", "detail")
                      .filter(entry::has)
                      .map(field -> entry.path(field).asString())
                      .toList()))
          .toList()
          .reversed();
    }
  }

  @Test
  void aHoldIsListedAuditedAndExplainedAndItsRejectedWithdrawalCanBeRepeated() throws Exception {
    String named = "{'pattern':'#hold-it'}";
    try (RawClient owner = servers.as(servers.newUser("holder"), 1)) {
      create(owner, "#hold-it", false);
      owner.ok("SEND", "{'to':'#hold-it','text':'oops'}", "'request_id':'m'");
      run(0, "retention", "365", "--yes");
      assertEquals(365, owner.ok("ROOMS", named).at("/rooms/0/retention_days").asInt());

      run(0, "room", "hold", "#hold-it");
      assertEquals(List.of("hold_room #hold-it"), audit(1));
      assertTrue(run(0, "room", "list", "hold-it").contains("on hold"));
      JsonNode shown = owner.ok("ROOMS", named).at("/rooms/0");
      assertTrue(shown.path("on_hold").asBoolean() && !shown.has("retention_days"));
      assertTrue(run(4, "room", "delete", "#hold-it", "--yes").contains("on hold"));
      owner.error("FORBIDDEN", "WITHDRAW", "{}", "'request_id':'m'");

      run(0, "room", "hold", "#hold-it", "--remove");
      owner.ok("WITHDRAW", "{}", "'request_id':'m'");
      assertEquals(List.of("secret"), texts(owner, "#hold-it"));
    } finally {
      run(0, "retention", "off");
    }
  }

  @Test
  void aHoldKeepsAnErasedAccountsMessagesAndRoomUntilItIsLifted() throws Exception {
    try (RawClient owner = servers.as(servers.register("hold-ann"), 1);
        RawClient reader = servers.as(servers.newUser("reader"), 1)) {
      create(owner, "#hold-own", false);
      run(0, "room", "hold", "#hold-own");
      String report = run(0, "user", "delete", "hold-ann", "--messages", "--rooms", "--yes");
      assertTrue(report.contains("1 message stayed"), report);
      reader.ok("JOIN_ROOM", "{'room':'#hold-own'}");
      assertEquals(List.of("secret"), texts(reader, "#hold-own"));

      run(0, "room", "hold", "#hold-own", "--remove");
      run(0, "user", "delete", "hold-ann", "--messages", "--yes");
      assertEquals(List.of(), texts(reader, "#hold-own"));
    }
  }

  private static List<String> texts(RawClient reader, String conversation) throws IOException {
    return reader
        .ok("HISTORY", "{'conversation':'%s','limit':200}".formatted(conversation))
        .path("messages")
        .valueStream()
        .filter(message -> !message.path("deleted").asBoolean())
        .map(message -> message.path("text").asString())
        .toList();
  }

  @Test
  void theListHasEveryRoomWithoutTextAndMarksThoseWithoutAnActiveOwner() throws Exception {
    TestUser ann = servers.register("list-ann");
    TestUser cat = servers.register("list-cat");
    try (RawClient first = servers.as(ann, 1);
        RawClient second = servers.as(cat, 1)) {
      create(first, "#list-active", false);
      first.ok("SET_ROOM", "{'room':'#list-active','posting':'nobody'}");
      create(first, "#list-empty", true);
      first.ok("LEAVE_ROOM", "{'room':'#list-empty'}");
      create(second, "#list-orphan", true);
    }
    run(0, "user", "disable", cat.name());

    String output = run(0, "room", "list", "list-*");

    List<String> lines = output.lines().toList();
    Facts.assertMentions(lines.get(1), "#list-active", "public", "archived", "list-ann");
    assertFalse(lines.get(1).contains("!"), output);
    Facts.assertMentions(lines.get(2), "#list-empty", "private", "! none");
    Facts.assertMentions(lines.get(3), "#list-orphan", "private", "! list-cat");
    Facts.assertMentions(lines.get(4), "user owner");
    assertFalse(output.contains("secret"), output);
  }

  @Test
  void anOperatorDeletesAnyRoomAndAnAdministratorOnlyAPublicOne() throws Exception {
    TestUser boss = servers.register("boss");
    run(0, "user", "admin", boss.name());
    try (RawClient owner = servers.as(servers.register("maker"), 1);
        RawClient administrator = servers.as(boss, 1)) {
      create(owner, "#del-public", false);
      create(owner, "#del-private", true);
      create(owner, "#del-own", false);
      JsonNode listed = administrator.ok("ALL_ROOMS", "{'pattern':'del-p*'}").path("rooms");
      assertEquals(List.of("#del-public"), listed.findValuesAsString("room"));
      administrator.error("NO_SUCH_ROOM", "REMOVE_ROOM", "{'room':'#del-private'}");
      owner.ok("INVITE", "{'room':'#del-private','username':'boss'}");
      administrator.ok("JOIN_ROOM", "{'room':'#del-private'}");
      administrator.error("FORBIDDEN", "REMOVE_ROOM", "{'room':'#del-private'}");
      administrator.error("FORBIDDEN", "REMOVE_ACCOUNT", "{'username':'maker'}");

      for (int attempt = 0; attempt < 2; attempt++) {
        administrator.ok("REMOVE_ROOM", "{'room':'#del-public'}", "'request_id':'once'");
      }
      Facts.assertMentions(run(0, "room", "delete", "del-private", "--yes"), "1 message");
      owner.ok("DELETE_ROOM", "{'room':'#del-own'}");

      run(4, "room", "delete", "del-private", "--yes");
      assertEquals(0, owner.ok("CONVERSATIONS", "{}").path("conversations").size());
    }
    assertEquals(
        List.of(
            "boss delete_room #del-public 1",
            "delete_room #del-private 1",
            "maker delete_room #del-own 1"),
        audit(3));
  }

  @Test
  void deletingAnAccountKeepsItsMessagesAndRoomsUntilAsked() throws Exception {
    TestUser leaver = servers.register("leaver");
    String erased;
    try (RawClient author = servers.as(leaver, 1);
        RawClient reader = servers.as(servers.register("reader"), 1)) {
      create(reader, "#team", false);
      author.ok("JOIN_ROOM", "{'room':'#team'}");
      create(author, "#alone", false);
      for (int i = 0; i < 70; i++) {
        author.ok("SEND", "{'to':'%s','text':'mine'}".formatted(i % 2 == 0 ? "#team" : "@reader"));
      }
      FileClient.send(author, "@reader", new byte[] {1});
      reader.ok("SEND", "{'to':'@leaver','text':'yours'}");

      Facts.assertMentions(run(0, "user", "delete", "leaver", "--yes"), "#alone", "--rooms");
      author.error("NOT_LOGGED_IN", "ROOMS", "{}");
      assertEquals(36, texts(reader, "#team").size());
      reader.ok("JOIN_ROOM", "{'room':'#alone'}");

      Facts.assertMentions(
          run(0, "user", "delete", "leaver", "--messages", "--yes"), "72 messages");
      assertEquals(List.of("secret"), texts(reader, "#team"));
      erased = audit(1).getFirst().split(" ", -1)[1];
      assertEquals(List.of("yours"), texts(reader, "@" + erased));
      assertEquals(List.of(), texts(reader, "#alone"));
    }
    try (RawClient operator = servers.operator(1)) {
      await().until(() -> operator.ok("STORED_FILES", "{}").path("files").isEmpty());
    }
    assertEquals(
        List.of(
            "delete_account " + erased,
            "delete_account " + erased + " with messages",
            "erase_account " + erased + " leaver"),
        audit(3));
    run(4, "user", "delete", "no-such", "--yes");
  }

  @Test
  void erasingAnAccountRemovesItsReactions() throws Exception {
    try (RawClient erased = servers.as(servers.register("erased"), 1);
        RawClient colleague = servers.as(servers.register("colleague"), 1)) {
      create(colleague, "#staff", false);
      erased.ok("JOIN_ROOM", "{'room':'#staff'}");
      erased.ok("SEND", "{'to':'#staff','text':'mine'}");
      String react = "{'conversation':'#staff','seq':%d,'emoji':'%s'}";
      // More than one command may erase.
      for (int i = 0; i < 5; i++) {
        long seq = colleague.ok("SEND", "{'to':'#staff','text':'vote'}").path("seq").asLong();
        for (int emoji = 0; emoji < 19; emoji++) {
          erased.ok("REACT", react.formatted(seq, Character.toString(0x1F600 + emoji)));
        }
        colleague.ok("REACT", react.formatted(seq, Character.toString(0x1F600)));
      }

      Facts.assertMentions(run(0, "user", "delete", "erased", "--messages", "--yes"), "1 message");

      assertEquals(
          Collections.nCopies(5, "{\"😀\":[\"colleague\"]}"),
          colleague
              .ok("HISTORY", "{'conversation':'#staff'}")
              .path("messages")
              .valueStream()
              .map(message -> message.path("reactions"))
              .filter(reactions -> !reactions.isEmpty())
              .map(Object::toString)
              .toList());
    }
  }

  @Test
  void aGuestIsDeletedWithItsMessagesAndRooms() throws Exception {
    run(0, "registration", "guests");
    try (RawClient guest = servers.client(1);
        RawClient reader = servers.as(servers.register("host"), 1)) {
      guest.ok("LOGIN", "{'username':'visitor','guest':true}");
      create(reader, "#lobby", false);
      guest.ok("JOIN_ROOM", "{'room':'#lobby'}");
      guest.ok("SEND", "{'to':'#lobby','text':'spam'}");
      create(guest, "#spam", false);

      run(0, "user", "delete", "visitor", "--messages", "--rooms", "--yes");

      assertEquals(List.of("secret"), texts(reader, "#lobby"));
      reader.error("NO_SUCH_ROOM", "JOIN_ROOM", "{'room':'#spam'}");
    }
  }

  @Test
  void aGuestWhoInheritsARoomCannotDeleteIt() throws Exception {
    run(0, "registration", "guests");
    try (RawClient guest = servers.client(1);
        RawClient owner = servers.as(servers.register("founder"), 1)) {
      guest.ok("LOGIN", "{'username':'heir','guest':true}");
      create(owner, "#estate", false);
      guest.ok("JOIN_ROOM", "{'room':'#estate'}");
      owner.ok("LEAVE_ROOM", "{'room':'#estate'}");

      guest.error("FORBIDDEN", "DELETE_ROOM", "{'room':'#estate'}");
      guest.ok("LOGOUT", "{'end':true}");

      owner.ok("JOIN_ROOM", "{'room':'#estate'}");
      assertEquals(List.of("secret"), texts(owner, "#estate"));
      owner.ok("DELETE_ROOM", "{'room':'#estate'}");
    }
  }

  @Test
  void theAuditLogHasPromotionsAndAccountsThatDeleteThemselves() throws Exception {
    try (RawClient owner = servers.as(servers.register("first"), 1);
        RawClient member = servers.as(servers.register("second"), 1)) {
      create(owner, "#handover", false);
      member.ok("JOIN_ROOM", "{'room':'#handover'}");
      create(member, "#diary", true);
      run(0, "user", "disable", "first");
      member.ok(
          "DELETE_ACCOUNT", "{'password':'%s','rooms':['#diary']}".formatted(TestServers.PASSWORD));
    }
    assertEquals(
        List.of(
            "disable_account first",
            "promote_owner second #handover",
            "second delete_account second",
            "second delete_room second #diary"),
        audit(4));
  }
}
