package holdfast.protocol;

import holdfast.protocol.AsyncRequest.RequestSpec;
import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The accounts and rooms needed to send one write of each kind. The writes are independent of each
/// other, so they can be sent concurrently and in any order.
///
/// @param owner the owner of all rooms, who has sent four messages in `chatRoom`
/// @param member a member of `chatRoom`, `toLeave` and `toBeKicked`, whom the owner blocks
/// @param changer the user who changes their password
/// @param leaver the user who signs out everywhere
/// @param gone the user who deletes their account
record RequestFixture(
    TestUser owner,
    TestUser member,
    TestUser changer,
    TestUser leaver,
    TestUser gone,
    String newcomer,
    String chatRoom,
    String toJoin,
    String toLeave,
    String toBeKicked,
    String forGuests,
    String toMake) {
  static final String NEW_PASSWORD = "another horse";

  /// The number of events of each kind that the writes cause for the owner.
  static final Map<String, Integer> EVENTS_OF_OWNER =
      Map.ofEntries(
          Map.entry("ROOM created", 2),
          Map.entry("ROOM joined", 3),
          Map.entry("ROOM title", 2),
          Map.entry("ROOM left", 1),
          Map.entry("ROOM invited", 1),
          Map.entry("ROOM kicked", 1),
          Map.entry("ROOM role", 1),
          Map.entry("ROOM topic", 1),
          Map.entry("ROOM pinned", 1),
          Map.entry("ROOM unpinned", 1),
          Map.entry("ROOM private", 1),
          Map.entry("MESSAGE", 1),
          Map.entry("MESSAGE_EDITED", 1),
          Map.entry("MESSAGE_DELETED", 1),
          Map.entry("REACTION", 1));

  static RequestFixture make(TestServers servers) throws IOException {
    RequestFixture fixture =
        new RequestFixture(
            servers.newUser("owner"),
            servers.newUser("member"),
            servers.newUser("changer"),
            servers.newUser("leaver"),
            servers.newUser("gone"),
            TestServers.freshName("newcomer"),
            "#" + TestServers.freshName("talk"),
            "#" + TestServers.freshName("to-join"),
            "#" + TestServers.freshName("to-leave"),
            "#" + TestServers.freshName("to-be-kicked"),
            "#" + TestServers.freshName("for-guests"),
            "#" + TestServers.freshName("to-make"));
    try (RawClient owner = servers.as(fixture.owner, 1);
        RawClient member = servers.as(fixture.member, 2)) {
      for (String room :
          List.of(fixture.chatRoom, fixture.toJoin, fixture.toLeave, fixture.toBeKicked)) {
        owner.ok("CREATE_ROOM", in(room));
      }
      owner.ok("CREATE_ROOM", "{'room':'%s','private':true}".formatted(fixture.forGuests));
      for (String room : List.of(fixture.chatRoom, fixture.toLeave, fixture.toBeKicked)) {
        member.ok("JOIN_ROOM", in(room));
      }
      member.ok("CREATE_ROOM", in(fixture.toLeave + "-d"));
      for (int i = 1; i <= 4; i++) {
        owner.ok("SEND", "{'to':'%s','text':'word %d'}".formatted(fixture.chatRoom, i));
      }
      owner.ok("PIN", "{'room':'%s','seq':4}".formatted(fixture.chatRoom));
      owner.ok("BLOCK", "{'username':'%s'}".formatted(fixture.member.name()));
      owner.ok(
          "SET_INVITE_CODE",
          "{'invite_code':'%s','room':'%s'}".formatted(fixture.code("used"), fixture.chatRoom));
    }
    return fixture;
  }

  /// Returns one of the invite codes for `chatRoom`.
  String code(String which) {
    return "kibomu-tasole-%s-%s".formatted(which, chatRoom.substring(1));
  }

  private static String in(String room) {
    return "{'room':'" + room + "'}";
  }

  private String memberIn(String room, String more) {
    return "{'room':'%s','username':'%s'%s}".formatted(room, member.name(), more);
  }

  private String messageAt(int seq, String more) {
    return "{'conversation':'%s','seq':%d%s}".formatted(chatRoom, seq, more);
  }

  /// Returns one write of each kind. All must succeed.
  List<RequestSpec> writes() {
    // This ban causes no event, because the account is not a member.
    String banned = "{'room':'%s','username':'%s'}".formatted(chatRoom, leaver.name());
    List<RequestSpec> writes =
        List.of(
            RequestSpec.unauthenticated("REGISTER", TestServers.credentials(newcomer), ""),
            RequestSpec.of(owner, "CREATE_ROOM", in(toMake)),
            RequestSpec.of(
                owner,
                "CREATE_GROUP",
                "{'room':'%s-g','title':'Two','usernames':['%s']}"
                    .formatted(toMake, leaver.name())),
            RequestSpec.of(
                owner,
                "ADD_MEMBERS",
                "{'room':'%s','usernames':['%s']}".formatted(toJoin, changer.name())),
            RequestSpec.of(owner, "SET_ROOM", "{'room':'%s','title':'Büro'}".formatted(chatRoom)),
            RequestSpec.of(member, "JOIN_ROOM", in(toJoin)),
            RequestSpec.of(member, "LEAVE_ROOM", in(toLeave)),
            // Invite `leaver`, because `member` blocks the owner.
            RequestSpec.of(
                owner,
                "INVITE",
                "{'room':'%s','username':'%s'}".formatted(forGuests, leaver.name())),
            RequestSpec.of(owner, "KICK", memberIn(toBeKicked, "")),
            RequestSpec.of(member, "DELETE_ROOM", in(toLeave + "-d")),
            RequestSpec.of(owner, "SET_PUSH", "{}"),
            RequestSpec.of(owner, "BAN", banned),
            RequestSpec.of(owner, "UNBAN", banned),
            RequestSpec.of(owner, "SET_ROLE", memberIn(chatRoom, ",'role':'moderator'")),
            RequestSpec.of(owner, "SET_TOPIC", "{'room':'%s','topic':'news'}".formatted(chatRoom)),
            RequestSpec.of(
                owner, "SET_PRIVATE", "{'room':'%s','private':true}".formatted(chatRoom)),
            RequestSpec.of(owner, "RENAME_ROOM", "{'room':'%s','name':'%<s'}".formatted(chatRoom)),
            RequestSpec.of(
                owner,
                "SET_INVITE_CODE",
                "{'invite_code':'%s','room':'%s'}".formatted(code("made"), chatRoom)),
            RequestSpec.of(
                member, "USE_INVITE_CODE", "{'invite_code':'%s'}".formatted(code("used"))),
            RequestSpec.of(owner, "SEND", "{'to':'%s','text':'one more'}".formatted(chatRoom)),
            RequestSpec.of(owner, "WITHDRAW", "{}"),
            RequestSpec.of(owner, "EDIT", messageAt(1, ",'text':'better'")),
            RequestSpec.of(member, "REACT", messageAt(2, ",'emoji':'+'")),
            RequestSpec.of(owner, "DELETE", messageAt(3, "")),
            RequestSpec.of(owner, "PIN", "{'room':'%s','seq':2}".formatted(chatRoom)),
            RequestSpec.of(owner, "UNPIN", "{'room':'%s','seq':4}".formatted(chatRoom)),
            RequestSpec.of(member, "SAVE", messageAt(4, "")),
            RequestSpec.of(member, "MUTE_THREAD", messageAt(4, "")),
            RequestSpec.of(
                member, "MARK_SEEN", "{'conversation':'%s','seqs':[4]}".formatted(chatRoom)),
            RequestSpec.of(member, "MARK_READ", messageAt(4, "")),
            RequestSpec.of(member, "BLOCK", "{'username':'%s'}".formatted(owner.name())),
            RequestSpec.of(owner, "UNBLOCK", "{'username':'%s'}".formatted(member.name())),
            RequestSpec.of(member, "SET_PROFILE", "{'name':'Em Member'}"),
            RequestSpec.of(
                owner,
                "CREATE_WEBHOOK",
                "{'room':'%s','secret':'%s','name':'ci'}"
                    .formatted(chatRoom, code("of-a-webhook"))),
            RequestSpec.of(
                owner,
                "END_WEBHOOK",
                "{'room':'%s','webhook':'00ff00ff00ff00ff'}".formatted(chatRoom)),
            RequestSpec.of(member, "SET_PREFERENCE", "{'name':'theme','value':'dark'}"),
            RequestSpec.of(
                changer,
                "SET_PASSWORD",
                "{'old':'%s','new':'%s'}".formatted(TestServers.PASSWORD, NEW_PASSWORD)),
            RequestSpec.of(leaver, "LOGOUT", "{'all':true}"),
            RequestSpec.of(
                gone, "DELETE_ACCOUNT", "{'password':'%s'}".formatted(TestServers.PASSWORD)));
    return writes.stream().map(spec -> spec.withRequestId("the " + spec.type())).toList();
  }

  /// Returns the writes that can be sent to two servers concurrently: those that do not end a login
  /// session.
  List<RequestSpec> writesForTwo() {
    Set<String> endLogins = Set.of("SET_PASSWORD", "LOGOUT", "DELETE_ACCOUNT");
    return writes().stream().filter(spec -> !endLogins.contains(spec.type())).toList();
  }

  /// Returns retries of all writes, to be sent after the writes have completed. Senders who were
  /// signed out log in again. DELETE_ACCOUNT is omitted, because its sender no longer exists.
  List<RequestSpec> retries(TestServers servers, int number) throws IOException {
    TestUser changed = signIn(servers, number, changer, NEW_PASSWORD);
    TestUser back = signIn(servers, number, leaver, TestServers.PASSWORD);
    List<RequestSpec> retries = new ArrayList<>();
    for (RequestSpec spec : writes()) {
      switch (spec.type()) {
        case "SET_PASSWORD" -> retries.add(spec.by(changed));
        case "LOGOUT" -> retries.add(spec.by(back));
        case "DELETE_ACCOUNT" -> {}
        default -> retries.add(spec);
      }
    }
    return retries;
  }

  static TestUser signIn(TestServers servers, int number, TestUser user, String password)
      throws IOException {
    try (RawClient client = servers.client(number)) {
      String token =
          client
              .ok("LOGIN", "{'username':'%s','password':'%s'}".formatted(user.name(), password))
              .path("token")
              .asString();
      return new TestUser(user.name(), token);
    }
  }
}
