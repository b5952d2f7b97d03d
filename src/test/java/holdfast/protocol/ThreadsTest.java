package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.protocol.TestServers.ServerRole;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/// Tests message threads, notifications and the list of mentions, in a room whose members are ann,
/// bob and cat.
final class ThreadsTest {
  private static final String LINEARIZABLE = "'read':'linearizable'";

  private final String room = "#" + TestServers.freshName("threads");
  private TestServers servers;
  private Member ann;
  private Member bob;
  private Member cat;

  private record Member(TestUser user, RawClient client) {
    String name() {
      return user.name();
    }

    JsonNode ok(String type, String payload) throws IOException {
      return client.ok(type, payload);
    }

    JsonNode read(String type, String payload) throws IOException {
      return client.ok(type, payload, LINEARIZABLE);
    }
  }

  @BeforeEach
  void enter() throws Exception {
    servers = TestServers.shared();
    ann = member("ann", ServerRole.PRIMARY, "CREATE_ROOM");
    bob = member("bob", ServerRole.BACKUP, "JOIN_ROOM");
    cat = member("cat", ServerRole.BACKUP, "JOIN_ROOM");
  }

  @AfterEach
  void leave() throws IOException {
    for (Member member : List.of(ann, bob, cat)) {
      member.client.close();
    }
  }

  private Member member(String stem, ServerRole role, String entry) throws IOException {
    TestUser user = servers.newUser(stem);
    Member member = new Member(user, servers.as(user, role));
    member.ok(entry, "{'room':'%s'}".formatted(room));
    return member;
  }

  /// Sends a message, and returns the event that ann receives for it.
  private JsonNode say(Member sender, String text, String more) throws IOException {
    sender.read("HISTORY", "{'conversation':'%s','limit':1}".formatted(room));
    sender.ok("SEND", "{'to':'%s','text':'%s'%s}".formatted(room, text, more));
    JsonNode event = ann.client.push();
    while (!event.path("type").asString().equals("MESSAGE")) {
      event = ann.client.push();
    }
    return event.path("payload");
  }

  private JsonNode say(Member sender, String text) throws IOException {
    return say(sender, text, "");
  }

  private JsonNode reply(Member sender, long to, String text) throws IOException {
    return say(sender, text, ",'reply_to':" + to);
  }

  private String at(long seq, String more) {
    return "{'conversation':'%s','seq':%d%s}".formatted(room, seq, more);
  }

  private static List<String> names(JsonNode list) {
    return list.valueStream().map(JsonNode::asString).toList();
  }

  private static List<Integer> seqs(JsonNode page) {
    return page.path("messages").valueStream().map(one -> one.path("seq").asInt()).toList();
  }

  private static void assertNotifies(JsonNode message, Member... members) {
    assertEquals(
        List.of(members).stream().map(Member::name).toList(),
        names(message.path("notifies")),
        message::toString);
  }

  @Test
  void aMentionFollowsItsThreadForEightRepliesAndInTheRootForEver() throws IOException {
    say(ann, "question for @" + bob.name());
    assertNotifies(reply(ann, 1, "or @" + cat.name()), bob, cat);
    for (int i = 0; i < 8; i++) {
      assertNotifies(reply(ann, 1, "more"), bob, cat);
    }
    assertNotifies(reply(ann, 1, "the mention is nine replies ago"), bob);
    bob.ok("MUTE_THREAD", at(1, ""));
    assertNotifies(reply(ann, 1, "muted"));
  }

  @Test
  void repliesNotifyThoseWhoWantAllMessagesOnlyInASmallRoom() throws IOException {
    cat.ok("SET_PREFERENCE", "{'name':'notify.%s','value':'all'}".formatted(room));
    say(ann, "dinner at seven?");
    say(ann, "another thread");
    assertNotifies(reply(bob, 1, "at six"), ann, cat);
    cat.ok("MUTE_THREAD", at(2, ""));
    assertNotifies(reply(bob, 2, "muted"), ann);
    for (int members = 3; members < 32; members++) {
      member("extra", ServerRole.PRIMARY, "JOIN_ROOM").client.close();
    }
    assertNotifies(reply(bob, 1, "32 members"), ann, cat);
    member("extra", ServerRole.PRIMARY, "JOIN_ROOM").client.close();
    assertNotifies(reply(bob, 1, "33 members"), ann);
  }

  @Test
  void aThreadHasRepliesToRepliesAndOutlivesItsRoot() throws IOException {
    say(ann, "question");
    say(cat, "something else");
    reply(bob, 1, "answer");
    reply(bob, 2, "another thread");
    assertEquals(1, reply(cat, 3, "objection").path("root").asInt());
    reply(bob, 5, "agreed");
    ann.ok("DELETE", at(1, ""));

    JsonNode history = cat.read("HISTORY", "{'conversation':'%s'}".formatted(room));
    assertEquals(
        RawClient.json(
            "{'replies':3,'repliers':['%s','%s'],'last_seq':6}".formatted(bob.name(), cat.name())),
        history.at("/messages/0/thread").toString());
    assertFalse(history.at("/messages/2").has("thread"));
    assertEquals(1, history.at("/messages/5/root").asInt());

    JsonNode newest = cat.read("REPLIES", at(5, ",'limit':2"));
    assertTrue(newest.at("/first/deleted").asBoolean());
    assertEquals(List.of(5, 6), seqs(newest));
    assertTrue(newest.path("more").asBoolean());
    assertEquals(List.of(3), seqs(cat.read("REPLIES", at(1, ",'before':5"))));
    cat.ok("DELETE", at(5, ",'for':'me'"));
    assertEquals(List.of(3, 6), seqs(cat.read("REPLIES", at(1, ",'after':0"))));
  }

  private JsonNode mainViewOf(Member reader) throws IOException {
    return reader.read("CONVERSATIONS", "{'timeline':true}").at("/conversations/0");
  }

  @Test
  void mainViewIncludesOnlyBroadcastReplies() throws IOException {
    say(ann, "question");
    assertFalse(reply(bob, 1, "answer").has("broadcast"));
    assertTrue(say(bob, "for all", ",'reply_to':1,'broadcast':true").path("broadcast").asBoolean());
    bob.ok("EDIT", at(3, ",'text':'for everybody'"));
    reply(ann, 3, "thanks");

    JsonNode page = cat.read("HISTORY", "{'conversation':'%s','timeline':true}".formatted(room));
    assertEquals(List.of(1, 3), seqs(page));
    assertTrue(page.at("/messages/1/broadcast").asBoolean());
    JsonNode thread = cat.read("REPLIES", at(1, ""));
    assertEquals(List.of(2, 3, 4), seqs(thread));
    assertTrue(thread.path("can_broadcast").asBoolean());
    JsonNode conversation = mainViewOf(cat);
    assertEquals("[1,3]", conversation.path("unread_seqs").toString());
    assertEquals(3, conversation.at("/last/seq").asInt());
    assertEquals(4, conversation.path("unread").asInt());
  }

  @Test
  void unreadMessagesFollowThePreferencesAndOtherDevicesAreNotified() throws IOException {
    say(ann, "one");
    say(bob, "@%s two".formatted(cat.name()));
    say(ann, "three");
    try (RawClient phone = servers.as(cat.user, ServerRole.PRIMARY)) {
      cat.ok("SET_PREFERENCE", "{'name':'ignore','value':'nobody  %s'}".formatted(bob.name()));
      assertEquals("ignore", phone.ownChange().at("/payload/name").asString());
      assertEquals("[1,3]", mainViewOf(cat).path("unread_seqs").toString());
      cat.ok("MARK_SEEN", "{'conversation':'%s','seqs':[2]}".formatted(room));
      assertEquals(room, phone.ownChange().at("/payload/conversation").asString());
    }
    cat.ok("MARK_READ", at(3, ""));
    cat.ok("SET_PREFERENCE", "{'name':'unread.@%s','value':'-1'}".formatted(ann.name()));
    assertEquals("[]", mainViewOf(cat).path("unread_seqs").toString());
    cat.ok("SET_PREFERENCE", "{'name':'unread.%s','value':'2'}".formatted(room));
    assertEquals("[3]", mainViewOf(cat).path("unread_seqs").toString());
  }

  @Test
  void senderCanListTheUsersThatAMessageCannotReach() throws Exception {
    String outsider = servers.newUser("dan").name();
    say(cat, "bye");
    try (RawClient operator = servers.operator(servers.primary())) {
      operator.ok("DISABLE_ACCOUNT", "{'username':'%s'}".formatted(cat.name()));
    }
    reply(ann, 1, "@%s and @%s, not @no-such or @all".formatted(bob.name(), outsider));
    String disabled = "{'username':'%s','reason':'disabled'}".formatted(cat.name());
    assertEquals(
        RawClient.json(
            "[{'username':'%s','reason':'not_member'},%s]".formatted(outsider, disabled)),
        ann.read("UNREACHED", at(2, "")).path("accounts").toString());
    ann.ok("SEND", "{'to':'@%s','text':'hello?'}".formatted(cat.name()));
    assertEquals(
        RawClient.json("[" + disabled + "]"),
        ann.read("UNREACHED", "{'conversation':'@%s','seq':1}".formatted(cat.name()))
            .path("accounts")
            .toString());
  }

  @Test
  void replyNotifiesThreadParticipantsUnlessTheyMutedItOrLeft() throws IOException {
    say(ann, "question");
    assertNotifies(reply(bob, 1, "answer"), ann);
    assertNotifies(reply(cat, 1, "another"), ann, bob);
    assertNotifies(say(cat, "by a program", ",'reply_to':1,'notice':true"));

    bob.ok("MUTE_THREAD", at(3, ""));
    assertTrue(bob.read("REPLIES", at(1, "")).path("muted").asBoolean());
    assertNotifies(reply(ann, 2, "thanks"), cat);
    assertNotifies(reply(ann, 2, "but @" + bob.name()), bob, cat);
    bob.ok("MUTE_THREAD", at(1, ",'remove':true"));

    cat.ok("LEAVE_ROOM", "{'room':'%s'}".formatted(room));
    assertNotifies(reply(ann, 3, "bye @" + cat.name()), bob);
    JsonNode gone = cat.read("MENTIONS", "{}");
    assertEquals(List.of(), seqs(gone));
    assertEquals(0, gone.path("unread").asInt());
    cat.client.error("NOT_A_MEMBER", "REPLIES", at(1, ""));
  }

  @Test
  void namesInCodeAndLinksDoNotNotifyAndEditsKeepTheAudience() throws IOException {
    JsonNode quiet =
        say(ann, "`@all` `@%s` https://example.org/@%s".formatted(bob.name(), cat.name()));
    assertNotifies(quiet);
    assertFalse(quiet.has("all"));
    JsonNode loud = say(ann, "@channel and @%s.".formatted(bob.name()));
    assertNotifies(loud, bob);
    assertTrue(loud.path("all").asBoolean());
    assertFalse(say(ann, "@everyone again").has("all"), "once a minute");

    ann.ok("EDIT", at(2, ",'text':'never mind'"));
    JsonNode stored =
        bob.read("HISTORY", "{'conversation':'%s'}".formatted(room)).at("/messages/1");
    assertNotifies(stored, bob);
    assertTrue(stored.path("all").asBoolean());
    assertEquals(1, bob.read("CONVERSATIONS", "{}").at("/conversations/0/mentions").asInt());
  }

  @Test
  void mentionStaysUnreadUntilSeenRegardlessOfTheReadPosition() throws IOException {
    say(bob, "question");
    reply(ann, 1, "answer");
    say(ann, "@here lunch");
    say(ann, "@" + bob.name() + " never mind");
    say(cat, "@" + bob.name());
    ann.ok("DELETE", at(4, ""));
    bob.ok("MARK_READ", at(5, ""));
    say(bob, "@all too soon");

    JsonNode all = bob.read("MENTIONS", "{}");
    assertEquals(List.of(5, 3, 2), seqs(all));
    assertEquals(3, all.path("unread").asInt());
    assertEquals(room, all.at("/messages/0/conversation").asString());

    bob.ok("MARK_SEEN", "{'conversation':'%s','seqs':[5,2]}".formatted(room));
    JsonNode first = bob.read("MENTIONS", "{'limit':1}");
    assertFalse(first.at("/messages/0").has("unread"));
    assertEquals(1, first.path("unread").asInt());
    assertEquals(
        List.of(3, 2),
        seqs(bob.read("MENTIONS", "{'before':'%s'}".formatted(first.path("next").asString()))));
    assertEquals(List.of(3), seqs(bob.read("MENTIONS", "{'unread':true}")));
    assertEquals(List.of(), seqs(ann.read("MENTIONS", "{}")), "her own @here");
  }

  @Test
  void aWebhookNotifiesTheRoomByItsFlagOnceAMinuteAndNeverByItsText() throws IOException {
    String secret = TestServers.freshName("s".repeat(32));
    ann.ok("CREATE_WEBHOOK", "{'room':'%s','secret':'%s','name':'ci'}".formatted(room, secret));
    for (String post :
        List.of("'text':'@all'", "'text':'down','all':true", "'text':'still','all':true")) {
      cat.ok("POST_WEBHOOK", "{'secret':'%s',%s}".formatted(secret, post));
    }
    JsonNode mentions = bob.read("MENTIONS", "{}");
    assertEquals(List.of(2), seqs(mentions));
    assertTrue(mentions.at("/messages/0/notice").asBoolean());
    assertTrue(mentions.at("/messages/0/all").asBoolean());
  }

  @Test
  void searchSupportsFromAndInFilters() throws IOException {
    say(ann, "squid");
    say(bob, "squid");
    say(bob, "whale");
    bob.ok("SEND", "{'to':'@%s','text':'squid'}".formatted(ann.name()));
    assertEquals(List.of(1, 2), search("squid from:@" + bob.name()));
    assertEquals(List.of(2, 1), search("squid in:" + room.substring(1)));
    assertEquals(List.of(3, 2), search("From:%s in:%s".formatted(bob.name(), room)));
    assertEquals(List.of(1), search("in:@" + bob.name()));
    ann.client.error("NO_SUCH_USER", "SEARCH", "{'query':'squid from:no-such'}");
  }

  @Test
  void searchResolvesAnUnambiguousRoomTitle() throws IOException {
    say(ann, "squid");
    ann.ok("SET_ROOM", "{'room':'%s','title':'Отдел 2'}".formatted(room));
    bob.ok("CREATE_ROOM", "{'room':'%s-b','private':true}".formatted(room));
    bob.ok("SET_ROOM", "{'room':'%s-b','title':'Отдел 2'}".formatted(room));
    assertEquals(List.of(1), search("in:«отдел 2» squid"));
    assertEquals(List.of(1), search("squid in:#Отдел"));
    bob.client.error("BAD_REQUEST", "SEARCH", "{'query':'squid in:отдел'}");
  }

  private List<Integer> search(String query) throws IOException {
    List<Integer> found = new ArrayList<>();
    String before = "";
    JsonNode page;
    do {
      page = ann.read("SEARCH", "{'query':'%s'%s}".formatted(query, before));
      found.addAll(seqs(page));
      before = ",'before':'%s'".formatted(page.path("next").asString(""));
    } while (page.path("more").asBoolean());
    return found;
  }

  @Test
  void longestEmojiSequencesAreValidReactions() throws IOException {
    say(ann, "we won");
    List<String> emoji =
        List.of("👍🏽", "👩🏽‍❤️‍💋‍👨🏿", "🏴󠁧󠁢󠁳󠁣󠁴󠁿", "🇱🇹", "#️⃣", "🏳️‍⚧️");
    for (String one : emoji) {
      bob.ok("REACT", at(1, ",'emoji':'%s'".formatted(one)));
    }
    JsonNode history = ann.read("HISTORY", "{'conversation':'%s'}".formatted(room));
    assertEquals(emoji, List.copyOf(history.at("/messages/0/reactions").propertyNames()));
  }
}
