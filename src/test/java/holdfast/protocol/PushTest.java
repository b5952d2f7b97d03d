package holdfast.protocol;

import static holdfast.protocol.TestServers.credentials;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import holdfast.config.ServerConfig;
import holdfast.operate.NewCluster;
import holdfast.operate.Recovery;
import holdfast.protocol.PushService.Device;
import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.service.push.PushSender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests push notifications from SET_PUSH to the device. Notifications arrive in message order, so
/// receiving a later one proves that an earlier message caused none.
final class PushTest {
  /// With this delay, a connected account is never notified. `PushQueueTest` covers the default
  /// delay of 20 seconds.
  private static final PushSender.Settings SETTINGS =
      new PushSender.Settings(url -> "127.0.0.1".equals(url.getHost()), Duration.ofHours(1));

  @TempDir private static Path commonDir;
  private static PushService service;
  private static TestServers common;

  private TestServers servers = common;

  @BeforeAll
  static void start() throws Exception {
    service = new PushService();
    common = TestServers.startWithPush(commonDir, 1, SETTINGS);
  }

  @AfterAll
  static void stop() {
    common.close();
    service.close();
  }

  private Device subscribe(TestUser user) throws Exception {
    try (RawClient client = servers.as(user, ServerRole.BACKUP)) {
      Device device = service.new Device(client.ok("PUSH", "{}").path("key").asString());
      client.ok("SET_PUSH", device.subscription());
      return device;
    }
  }

  /// Starts another login session of the account.
  private TestUser signIn(TestUser user) throws IOException {
    try (RawClient client = servers.client(ServerRole.PRIMARY)) {
      return new TestUser(
          user.name(), client.ok("LOGIN", credentials(user.name())).path("token").asString());
    }
  }

  private JsonNode ask(TestUser user, String type, String payload) throws IOException {
    try (RawClient client = servers.as(user, ServerRole.PRIMARY)) {
      return client.ok(type, payload);
    }
  }

  private JsonNode send(TestUser from, TestUser to, String text) throws IOException {
    return send(from, "@" + to.name(), text);
  }

  private JsonNode send(TestUser from, String to, String text) throws IOException {
    return ask(from, "SEND", "{'to':'%s','text':'%s'}".formatted(to, text));
  }

  private static void assertGets(Device device, String text) throws Exception {
    assertEquals(text, device.next().path("text").asString());
  }

  private String room(TestUser owner, TestUser... members) throws IOException {
    String room = "#" + TestServers.freshName("room");
    ask(owner, "CREATE_ROOM", "{'room':'%s'}".formatted(room));
    for (TestUser member : members) {
      ask(member, "JOIN_ROOM", "{'room':'%s'}".formatted(room));
    }
    return room;
  }

  @Test
  void directMessageReachesEachDeviceAndRespectsTheTextPreference() throws Exception {
    TestUser ann = servers.newUser("ann");
    TestUser bob = servers.newUser("bob");
    List<Device> devices = List.of(subscribe(bob), subscribe(signIn(bob)));
    assertEquals(devices.getFirst().endpoint, ask(bob, "PUSH", "{}").path("endpoint").asString());
    ask(ann, "SET_PROFILE", "{'name':'Ann Lee'}");
    long time = send(ann, bob, "Grüße 🐙").path("time").asLong();
    for (Device device : devices) {
      assertEquals(
          RawClient.json(
              "{'conversation':'@%s','seq':1,'sender':'%1$s','time':%d,'name':'Ann Lee','text':'Grüße 🐙'}"
                  .formatted(ann.name(), time)),
          device.next().toString());
    }
    send(ann, bob, "x" + "🐙".repeat(500));
    assertGets(devices.getFirst(), "x" + "🐙".repeat(79) + "…");
    ask(bob, "SET_PREFERENCE", "{'name':'notify.text','value':'off'}");
    send(ann, bob, "secret");
    assertFalse(devices.getFirst().next().has("text"));
  }

  @Test
  void nextPushNamesTheMessagesThatWereEditedOrDeleted() throws Exception {
    TestUser ann = servers.newUser("ann");
    TestUser bob = servers.newUser("bob");
    String room = room(ann, bob);
    String other = room(ann);
    Device device = subscribe(bob);
    send(ann, bob, "my PIN");
    assertGets(device, "my PIN");
    send(ann, room, "typo");
    send(ann, other, "not for bob");
    ask(ann, "DELETE", "{'conversation':'@%s','seq':1}".formatted(bob.name()));
    ask(ann, "DELETE", "{'conversation':'%s','seq':1}".formatted(other));
    ask(ann, "EDIT", "{'conversation':'%s','seq':1,'text':'right'}".formatted(room));
    JsonNode history = ask(ann, "HISTORY", "{'conversation':'%s'}".formatted(room));

    send(ann, bob, "later");

    assertEquals(
        RawClient.json(
            "[{'conversation':'@%s','seq':1},{'conversation':'%s','seq':1,'edited':%d}]"
                .formatted(ann.name(), room, history.at("/messages/0/edited").asLong())),
        device.next().path("revised").toString());
  }

  @Test
  void roomNotifiesOfMentionsOrOfAllMessagesUnlessMutedOrBlocked() throws Exception {
    TestUser ann = servers.newUser("ann");
    TestUser bob = servers.newUser("bob");
    TestUser pest = servers.newUser("pest");
    Device phone = subscribe(bob);
    String talk = room(ann, bob, pest);
    String followed = room(ann, bob);
    String muted = room(ann, bob);
    ask(bob, "SET_PREFERENCE", "{'name':'notify.%s','value':'all'}".formatted(followed));
    ask(bob, "SET_PREFERENCE", "{'name':'mute.%s','value':'on'}".formatted(muted));
    ask(bob, "BLOCK", "{'username':'%s'}".formatted(pest.name()));
    String mention = "@" + bob.name();
    send(bob, followed, "his own");
    send(bob, bob, "a note");
    send(ann, room(ann), mention + " is no member");
    send(ann, muted, mention + " has muted it");
    send(pest, talk, mention + " has blocked me");
    send(ann, talk, "for nobody");
    send(ann, followed, "anything");
    assertGets(phone, "anything");
    send(ann, talk, mention + "!");
    assertEquals(talk, phone.next().path("conversation").asString());
    send(ann, talk, "@all lunch");
    assertGets(phone, "@all lunch");
  }

  @Test
  void groupNotifiesEveryMemberWhoHasNotOptedOut() throws Exception {
    TestUser ann = servers.newUser("ann");
    TestUser busy = servers.newUser("busy");
    TestUser late = servers.newUser("late");
    try (RawClient client = servers.as(busy, 1)) {
      for (int i = 0; i < 100; i++) {
        client.ok("SET_PREFERENCE", "{'name':'p%d','value':''}".formatted(i));
      }
    }
    Device busyPhone = subscribe(busy);
    Device latePhone = subscribe(late);
    String group = "#" + TestServers.freshName("group");
    ask(
        ann,
        "CREATE_GROUP",
        "{'room':'%s','title':'Us','usernames':['%s']}".formatted(group, busy.name()));
    ask(ann, "INVITE", "{'room':'%s','username':'%s'}".formatted(group, late.name()));
    ask(late, "JOIN_ROOM", "{'room':'%s'}".formatted(group));
    send(ann, group, "lunch?");
    assertGets(busyPhone, "lunch?");
    assertGets(latePhone, "lunch?");

    ask(busy, "SET_PREFERENCE", "{'name':'notify.%s','value':'mentions'}".formatted(group));
    ask(ann, "SEND", "{'to':'%s','text':'at one','reply_to':1}".formatted(group));
    assertGets(latePhone, "at one");
    send(ann, group, "anybody?");
    assertGets(latePhone, "anybody?");
    send(ann, busy, "direct");
    assertGets(busyPhone, "direct");
  }

  @Test
  void connectedUserIsNotNotifiedIfMessageIsReadOrDeletedOrRoomIsLeft() throws Exception {
    TestUser ann = servers.newUser("ann");
    TestUser bob = servers.newUser("bob");
    TestUser cat = servers.newUser("cat");
    Device phone = subscribe(bob);
    Device other = subscribe(cat);
    String left = room(ann, bob);
    String talk = room(ann, bob);
    try (RawClient desktop = servers.as(bob, ServerRole.PRIMARY)) {
      send(ann, bob, "read");
      send(ann, left, "@all left");
      send(ann, talk, "@all deleted");
      send(ann, cat, "all before this one were seen by the sender");
      other.next();
      desktop.ok("MARK_READ", "{'conversation':'@%s','seq':1}".formatted(ann.name()));
      desktop.ok("LEAVE_ROOM", "{'room':'%s'}".formatted(left));
      ask(ann, "DELETE", "{'conversation':'%s','seq':1}".formatted(talk));
      send(cat, bob, "unread");
    }
    assertGets(phone, "unread");
  }

  @Test
  void subscriptionEndsWithItsSessionOrOnRequest() throws Exception {
    TestUser ann = servers.newUser("ann");
    TestUser bob = servers.newUser("bob");
    Device beforeNewPassword = subscribe(bob);
    ask(bob, "SET_PASSWORD", "{'old':'%s','new':'%1$s'}".formatted(TestServers.PASSWORD));
    TestUser signedOut = signIn(bob);
    TestUser turnedOff = signIn(bob);
    List<Device> silent = List.of(beforeNewPassword, subscribe(signedOut), subscribe(turnedOff));
    TestUser first = signIn(bob);
    Device phone = subscribe(first);
    ask(signedOut, "LOGOUT", "{'end':true}");
    ask(turnedOff, "SET_PUSH", "{}");
    ask(signIn(bob), "SET_PUSH", phone.subscription());
    assertFalse(ask(first, "PUSH", "{}").has("endpoint"), "the browser has signed in again");
    for (String text : List.of("one", "two")) {
      send(ann, bob, text);
      assertGets(phone, text);
    }
    silent.forEach(device -> assertFalse(device.hasRequests()));
  }

  @Test
  void failureIsRetriedRedirectIsNotFollowedAndStatus410Unsubscribes() throws Exception {
    TestUser ann = servers.newUser("ann");
    TestUser bob = servers.newUser("bob");
    Device phone = subscribe(bob);
    Device elsewhere = service.new Device("");
    phone.location = elsewhere.endpoint;
    phone.statuses.addAll(List.of(503, 429, 406, 307, 410));
    send(ann, bob, "retried");
    for (int i = 0; i < 4; i++) {
      assertEquals("retried", phone.nextRequest().path("text").asString());
    }
    send(ann, bob, "gone");
    assertGets(phone, "gone");
    try (RawClient client = servers.as(bob, ServerRole.PRIMARY)) {
      await().until(() -> !client.ok("PUSH", "{}", "'read':'linearizable'").has("endpoint"));
    }
    assertFalse(elsewhere.hasRequests());
  }

  @Test
  void statusWarnsWhileAServiceRejectsEveryNotification() throws Exception {
    TestUser ann = servers.newUser("ann");
    TestUser bob = servers.newUser("bob");
    Device phone = subscribe(bob);
    for (String text : List.of("one", "two", "three")) {
      phone.statuses.add(403);
      send(ann, bob, text);
      assertGets(phone, text);
    }
    try (RawClient client = servers.operator(1)) {
      Callable<String> warning = () -> client.ok("STATUS", "{}").path("warning").asString("");
      await().until(warning, text -> text.contains("push") && text.contains("403"));
      send(ann, bob, "accepted");
      await().until(warning, text -> !text.contains("push"));
    }
  }

  @Test
  void newPrimarySendsPendingNotificationsButNoOlderOnes(@TempDir Path tempDir) throws Exception {
    try (TestServers three = TestServers.startWithPush(tempDir, 3, SETTINGS)) {
      servers = three;
      TestUser ann = servers.newUser("ann");
      TestUser bob = servers.newUser("bob");
      TestUser cat = servers.newUser("cat");
      Device bobs = subscribe(bob);
      Device cats = subscribe(cat);
      long term = ask(ann, "HELLO", "{}").path("term").asLong();
      int primary = servers.primary();
      List<Integer> backups = List.of(primary % 3 + 1, (primary + 1) % 3 + 1);
      try (RawClient _ = servers.as(cat, primary);
          RawClient _ = servers.as(cat, backups.getFirst())) {
        send(ann, cat, "waiting");
        send(ann, bob, "old");
        assertGets(bobs, "old");
        String talk = room(ann, bob);
        send(ann, talk, "@" + bob.name());
        bobs.next();
        bobs.statuses.add(PushService.HANG);
        send(ann, talk, "@all unanswered");
        assertGets(bobs, "@all unanswered");
        send(ann, ann, "after all that");
        awaitHeartbeat(primary, backups);
        boolean isSameTerm = ask(ann, "HELLO", "{}").path("term").asLong() == term;
        servers.server(primary).close();
        String resent = bobs.nextRequest().path("text").asString();
        // An earlier election may have preceded the heartbeat, in which case a duplicate is
        // allowed.
        assertFalse(isSameTerm && resent.equals("old"));
      }
      assertGets(cats, "waiting");
    }
  }

  /// Bob is connected only to the primary, so his notification is still pending when the primary
  /// crashes.
  @Test
  void replyIsPushedOnceAcrossAFailoverAndNeverToAFormerMember(@TempDir Path tempDir)
      throws Exception {
    try (TestServers three = TestServers.startWithPush(tempDir, 3, SETTINGS)) {
      servers = three;
      TestUser ann = servers.newUser("ann");
      TestUser bob = servers.newUser("bob");
      TestUser cat = servers.newUser("cat");
      Device bobs = subscribe(bob);
      Device cats = subscribe(cat);
      String talk = room(ann, bob, cat);
      String reply = "{'to':'" + talk + "','text':'%s','reply_to':1}";
      send(bob, talk, "who has the key?");
      ask(cat, "SEND", reply.formatted("not me"));
      assertGets(bobs, "not me");
      ask(cat, "LEAVE_ROOM", "{'room':'%s'}".formatted(talk));
      ask(bob, "MARK_SEEN", "{'conversation':'%s','seqs':[2]}".formatted(talk));
      int primary = servers.primary();
      try (RawClient _ = servers.as(bob, primary)) {
        ask(ann, "SEND", reply.formatted("I have it"));
        servers.server(primary).close();
      }
      assertEquals("I have it", bobs.nextRequest().path("text").asString());
      send(ann, bob, "later");
      assertEquals("later", bobs.nextRequest().path("text").asString());
      send(ann, cat, "her first");
      assertEquals("her first", cats.nextRequest().path("text").asString());
    }
  }

  @Test
  void mutedThreadIsSilentEvenInAFollowedRoom() throws Exception {
    TestUser ann = servers.newUser("ann");
    TestUser bob = servers.newUser("bob");
    Device phone = subscribe(bob);
    String talk = room(ann, bob);
    send(bob, talk, "question");
    ask(bob, "SET_PREFERENCE", "{'name':'notify.%s','value':'all'}".formatted(talk));
    ask(bob, "MUTE_THREAD", "{'conversation':'%s','seq':1}".formatted(talk));
    ask(ann, "SEND", "{'to':'%s','text':'muted','reply_to':1}".formatted(talk));
    send(ann, bob, "direct");
    assertGets(phone, "direct");
  }

  @Test
  void onlyMessagesThatTheWebClientShowsAsUnreadArePushed() throws Exception {
    TestUser ann = servers.newUser("ann");
    TestUser bob = servers.newUser("bob");
    TestUser eve = servers.newUser("eve");
    Device phone = subscribe(bob);
    String talk = room(ann, bob, eve);
    send(ann, talk, "question");
    ask(bob, "MARK_READ", "{'conversation':'%s','seq':1}".formatted(talk));
    ask(ann, "SEND", "{'to':'%s','text':'not for bob','reply_to':1}".formatted(talk));
    ask(bob, "SET_PREFERENCE", "{'name':'notify.%s','value':'all'}".formatted(talk));
    ask(bob, "SET_PREFERENCE", "{'name':'ignore','value':'%s'}".formatted(eve.name()));
    send(eve, bob, "ignored");
    send(ann, bob, "direct");
    assertGets(phone, "direct");
    ask(ann, "SEND", "{'to':'%s','text':'for all','reply_to':1,'broadcast':true}".formatted(talk));
    assertGets(phone, "for all");
    ask(ann, "SEND", "{'to':'%s','text':'in a small room','reply_to':1}".formatted(talk));
    assertGets(phone, "in a small room");
  }

  /// Waits until the backups have received a status report that the primary sent after its last
  /// write.
  private void awaitHeartbeat(int primary, List<Integer> backups) throws Exception {
    long index;
    try (RawClient operator = servers.operator(primary)) {
      index = operator.ok("CHECK", "{}").path("log_index").asLong();
    }
    for (int backup : backups) {
      try (RawClient client = servers.client(backup)) {
        await()
            .until(() ->
                client
                    .ok("STATUS", "{}")
                    .path("servers")
                    .valueStream()
                    .filter(row -> row.path("server_id").asString().equals("" + primary))
                    .anyMatch(row -> row.path("applied_index").asLong() >= index));
      }
    }
  }

  @Test
  void restartKeepsSubscriptionsAndRestoreDropsThem(@TempDir Path tempDir) throws Exception {
    try (TestServers one = TestServers.startWithPush(tempDir, 1, SETTINGS)) {
      servers = one;
      TestUser ann = servers.newUser("ann");
      TestUser bob = servers.newUser("bob");
      Device old = subscribe(bob);
      JsonNode key = ask(bob, "PUSH", "{}").path("key");
      try (RawClient _ = servers.as(bob, 1)) {
        send(ann, bob, "before the restart");
        servers.closeAll();
      }
      servers.restart(1);
      assertGets(old, "before the restart");
      servers.closeAll();
      ServerConfig config = servers.config();
      Path left = Files.move(config.directory(new ServerId(1)), tempDir.resolve("left"));
      Recovery.analyze(List.of(left))
          .createCluster(config, NewCluster.onThisMachine(config), Instant.now());
      servers.restart(1);
      TestUser again = signIn(bob);
      assertNotEquals(key, ask(again, "PUSH", "{}").path("key"));
      ask(again, "MARK_READ", "{'conversation':'@%s','seq':1}".formatted(ann.name()));
      old.discardRequests();
      Device fresh = subscribe(again);
      for (String text : List.of("one", "two")) {
        send(signIn(ann), bob, text);
        assertGets(fresh, text);
      }
      assertFalse(old.hasRequests());
    }
  }
}
