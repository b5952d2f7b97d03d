package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.chat.model.Preferences;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/// Tests the preferences that belong to a conversation, and their limits.
final class ConversationSettingsTest {
  private static final String LINEARIZABLE = "'read':'linearizable'";

  private static TestServers servers;

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.shared();
  }

  @ParameterizedTest
  @ValueSource(strings = {"LEAVE_ROOM", "KICK", "BAN"})
  void aMemberWhoIsRemovedLosesOnlyTheSettingsOfThatRoom(String removal) throws IOException {
    TestUser bob = servers.newUser("bob");
    String room = "#" + TestServers.freshName("settings");
    String payload = "{'room':'%s','username':'%s'}".formatted(room, bob.name());
    try (RawClient owner = servers.as(servers.newUser("owner"), 1);
        RawClient member = servers.as(bob, 2)) {
      owner.ok("CREATE_ROOM", payload);
      member.ok("JOIN_ROOM", payload);
      for (String setting : Preferences.SETTINGS) {
        member.ok("SET_PREFERENCE", set(setting + room, "1"));
      }
      member.ok("SET_PREFERENCE", set("mute." + room + "2", "on"));
      member.ok("SET_PREFERENCE", set("mute.@anna~3f", "on"));
      owner.ok("SET_PREFERENCE", set("mute." + room, "on"));
      (removal.equals("LEAVE_ROOM") ? member : owner).ok(removal, payload);

      assertEquals(
          Set.of("mute." + room + "2", "mute.@anna~3f"),
          names(member.ok("PREFERENCES", "{}", LINEARIZABLE)));
      assertEquals(Set.of("mute." + room), names(owner.ok("PREFERENCES", "{}")));
    }
  }

  @Test
  void aSettingHasAShortValue() throws IOException {
    try (RawClient client = servers.as(servers.newUser("wordy"), 1)) {
      client.ok("SET_PREFERENCE", set("mute.@bob", "x".repeat(32)));
      client.error("BAD_REQUEST", "SET_PREFERENCE", set("mute.@bob", "x".repeat(33)));
      client.ok("SET_PREFERENCE", set("notify.sound", "x".repeat(33)));
    }
  }

  @Tag("slow")
  @Test
  void eachKindHasItsOwnLimitAndEverythingIsListedAndExported() throws Exception {
    TestUser user = servers.newUser("full");
    Set<String> stored = new TreeSet<>();
    try (RawClient client = servers.as(user, 1);
        RawClient operator = servers.operator(1)) {
      for (String kind : Preferences.KINDS) {
        fill(client, kind, Preferences.PER_KIND_MAX, stored);
      }
      fill(client, "other.", 100, stored);

      List<String> listed = new ArrayList<>();
      for (String after = ""; ; ) {
        JsonNode page = client.ok("PREFERENCES", "{'after':'%s'}".formatted(after));
        listed.addAll(names(page));
        if (!page.has("next")) {
          break;
        }
        after = page.path("next").asString();
      }
      assertEquals(List.copyOf(stored), listed);

      List<String> exported = new ArrayList<>();
      for (String after = ""; ; ) {
        JsonNode page =
            operator.ok(
                "EXPORT_ACCOUNT",
                "{'username':'%s','after_preference':'%s'}".formatted(user.name(), after));
        exported.addAll(names(page.path("account")));
        if (!page.has("next_preferences")) {
          break;
        }
        after = page.path("next_preferences").asString();
      }
      assertEquals(listed, exported);
      assertEquals(
          Set.of(listed.getLast()),
          names(client.ok("PREFERENCES", "{'name':'%s'}".formatted(listed.getLast()))));
    }
  }

  /// Stores `count` preferences, which must reach the limit.
  private static void fill(RawClient client, String prefix, int count, Set<String> stored)
      throws IOException {
    List<String> requests = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      String name = prefix + "%032d".formatted(i);
      assertTrue(stored.add(name));
      requests.add(client.send("SET_PREFERENCE", set(name, "1")));
      if (requests.size() == 100) {
        for (String id : requests) {
          RawClient.okPayload(client.reply(id));
        }
        requests.clear();
      }
    }
    client.error("LIMIT", "SET_PREFERENCE", set(prefix + "more", "1"));
    client.ok("SET_PREFERENCE", set(prefix + "0".repeat(32), "2"));
  }

  private static String set(String name, String value) {
    return "{'name':'%s','value':'%s'}".formatted(name, value);
  }

  private static Set<String> names(JsonNode page) {
    return new TreeSet<>(page.path("preferences").propertyNames());
  }
}
