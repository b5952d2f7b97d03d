package holdfast.protocol;

import static holdfast.protocol.TestServers.PASSWORD;
import static holdfast.protocol.TestServers.PASSWORD_ONLY;
import static holdfast.protocol.WorstState.EXPANDING;
import static holdfast.protocol.WorstState.LONGEST;
import static holdfast.protocol.WorstState.LONGEST_NORMALIZED;
import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/// The requests that [RequestCosts] measures in the [WorstState], in order. In a payload, `$n`
/// stands for the number of the round.
final class CostScenarios {
  /// The account of a scenario whose requests each get a new, unauthenticated connection.
  static final String UNAUTHENTICATED = "";

  /// A request.
  ///
  /// @param expected OK, or an error code
  record Step(String type, String expected, String note, String payload) {}

  /// Requests that together restore the state, so that they can be repeated.
  ///
  /// @param idleConnections the number of further connections of the account
  /// @param roundsMax how often the requests can be repeated before they reach a limit
  record Scenario(String account, int idleConnections, int roundsMax, List<Step> steps) {}

  private static final int AT_WILL = Integer.MAX_VALUE;
  private static final String FILE = "0123456789abcdef0123456789abcdef";
  private static final String SEQS = list(64, n -> Integer.toString(n + 1));

  /// A text with as many mentions as are looked up, and code delimiters that never match.
  private static final String MENTIONS =
      IntStream.range(0, 32).mapToObj(n -> "@nobody" + n + ". ").collect(joining())
          + IntStream.range(3, 120).mapToObj(n -> "`".repeat(n) + " ").collect(joining());

  private CostScenarios() {}

  static List<Scenario> all() {
    List<Scenario> all = new ArrayList<>();
    all.addAll(unauthenticated());
    all.addAll(reads());
    all.addAll(messageWrites());
    all.addAll(roomWrites());
    all.addAll(accountWrites());
    return all;
  }

  /// Returns the requests that revoke tokens, and so come last.
  static List<Scenario> last() {
    String password = "{'old':'%s','new':'%s'}".formatted(PASSWORD, PASSWORD);
    return List.of(
        new Scenario(
            "crowd",
            250,
            1,
            List.of(ok("DELETE_ACCOUNT", "999 rooms, 250 connections", PASSWORD_ONLY))),
        new Scenario(
            "fan", 1_000, 1, List.of(ok("LOGOUT", "all, 1,000 connections", "{'all':true}"))),
        new Scenario(
            "eve",
            0,
            1,
            List.of(
                ok("SET_PASSWORD", "1,088 sessions", password),
                ok("DELETE_ACCOUNT", "all limits reached", PASSWORD_ONLY))));
  }

  /// Returns the IRC commands that expand to the most requests.
  static List<String> ircCommands() {
    String rooms = IntStream.range(0, 60).mapToObj(n -> "#no" + n).collect(joining(","));
    String users = IntStream.range(0, 50).mapToObj(n -> "user" + n).collect(joining(","));
    return List.of(
        "JOIN " + rooms,
        "PART " + rooms,
        "LIST",
        "NAMES #r0",
        "WHO *",
        "MODE #r1 b",
        "ISON " + users.replace(',', ' '),
        "MONITOR + " + users,
        "MONITOR S",
        "PRIVMSG user0,user1,user2,user3 :hello",
        "CHATHISTORY LATEST #r0 * 100",
        "CHATHISTORY AROUND #r3 timestamp=2020-01-01T00:00:00.000Z 100",
        "CHATHISTORY TARGETS timestamp=2020-01-01T00:00:00.000Z timestamp=2100-01-01T00:00:00.000Z 100",
        "LUSERS");
  }

  /// Returns large bodies of webhook posts. The fuzzer searches for worse ones.
  static List<String> webhookBodies() {
    return List.of(
        "{'text':'%s'}".formatted(EXPANDING.repeat(80_000)),
        "{'attachments':%s}".formatted(list(10_000, _ -> "{'text':'<a|b> @eve'}")));
  }

  private static List<Scenario> unauthenticated() {
    String secret = "'verifier':'%s','redirect_uri':'http://localhost/'".formatted("v".repeat(43));
    String post = "{'secret':'%s','text':'%s'}";
    return List.of(
        new Scenario(
            UNAUTHENTICATED,
            0,
            AT_WILL,
            List.of(
                ok("LOGIN", "4,000 missed events", "{'token':'$token','cursor':'$cursor'}"),
                ok("LOGIN", "1,000 rooms, 2,000 direct conversations", "{'token':'$token'}"),
                ok("HELLO", "", "{}"),
                ok("PING", "", "{}"),
                ok("HELP", "", "{}"),
                ok("QUIT", "", "{}"),
                ok("STATUS", "", "{}"),
                ok("ELECTIONS", "", "{}"),
                ok("EXISTS", "", "{'username':'nobody'}"),
                ok("REGISTER", "", TestServers.credentials("new$n")),
                rejected(
                    "LOGIN",
                    "BAD_CREDENTIALS",
                    "{'username':'no$n','password':'%s'}".formatted(EXPANDING.repeat(256))),
                ok("INVITATION", "", "{'invite_code':'%s'}".formatted(WorstState.CODE_OF_ALLY)),
                rejected("SSO_URL", "FORBIDDEN", "{'state':'s',%s}".formatted(secret)),
                rejected("SSO_TOKEN", "FORBIDDEN", "{'code':'c',%s}".formatted(secret)))),
        new Scenario(
            UNAUTHENTICATED,
            0,
            AT_WILL,
            List.of(
                ok("POST_WEBHOOK", "longest", post.formatted(WorstState.WEBHOOK_SECRET, LONGEST)),
                ok(
                    "POST_WEBHOOK",
                    "mentions",
                    post.formatted(WorstState.WEBHOOK_SECRET, MENTIONS)))));
  }

  private static List<Scenario> reads() {
    String phrase = "{'query':'%s','limit':200%s}";
    return List.of(
        byEve(
            ok("SYNC", "4,000 missed events", "{'cursor':'$cursor','limit':1000}"),
            ok("CONVERSATIONS", "timeline", "{'limit':200,'timeline':true}"),
            ok("CONVERSATIONS", "", "{'limit':200}"),
            ok("HISTORY", "longest", "{'conversation':'@eve','limit':200}"),
            ok("HISTORY", "10,000 hidden", "{'conversation':'@ally','limit':200,'timeline':true}"),
            ok("HISTORY", "200 threads", "{'conversation':'#r4','limit':200,'timeline':true}"),
            ok("REPLIES", "", "{'conversation':'#r0','seq':1,'limit':200}"),
            ok("MENTIONS", "", "{'limit':200}"),
            ok("UNREACHED", "", "{'conversation':'#r0','seq':1}"),
            ok("PINS", "", "{'room':'#r0'}"),
            ok("SAVED", "", "{}"),
            ok(
                "SEARCH",
                "longest phrase",
                phrase.formatted(EXPANDING.repeat(256), ",'conversation':'#r0'")),
            ok(
                "SEARCH",
                "phrase that almost matches",
                phrase.formatted(EXPANDING.repeat(240) + "-\u0639\u0644\u064A\u0647", "")),
            rejected("SEARCH", "NO_SUCH_ROOM", phrase.formatted("in:" + "x".repeat(32), "")),
            ok("ROOMS", "", "{'limit':200,'pattern':'*r*'}"),
            ok("MEMBERS", "", "{'room':'#r0','limit':200}"),
            ok("BANS", "", "{'room':'#r1','limit':200}"),
            ok("INVITE_CODES", "", "{'room':'#r0','limit':200}"),
            ok("WEBHOOKS", "", "{'room':'#r0'}"),
            ok("USERS", "", "{'limit':200,'pattern':'*u*e*r*'}"),
            ok("USERS", "by real name", "{'name':'%s'}".formatted(EXPANDING.repeat(48))),
            ok("PROFILES", "", "{'usernames':%s}".formatted(list(200, n -> "'user" + n + "'"))),
            ok("PREFERENCES", "", "{}"),
            ok("SESSIONS", "", "{}"),
            ok("PUSH", "", "{}"),
            ok("TICKET", "", PASSWORD_ONLY),
            ok("QR_CODE", "", "{'text':'%s'}".formatted(LONGEST.substring(0, 1_024))),
            ok("LINKS", "", "{'files':%s}".formatted(list(50, _ -> "'" + FILE + "'"))),
            ok("TYPING", "", "{'conversation':'#r0'}"),
            rejected("APP_PASSWORD", "FORBIDDEN", "{}")));
  }

  private static List<Scenario> messageWrites() {
    String at = "{'conversation':'@eve','seq':%d%s}";
    String piece = Base64.getEncoder().encodeToString(new byte[128 << 10]);
    return List.of(
        byEve(
            ok("SEND", "longest", "{'to':'@eve','text':'%s'}".formatted(LONGEST)),
            ok(
                "SEND",
                "longest normalized reply",
                "{'to':'#r0','text':'%s','reply_to':1}".formatted(LONGEST_NORMALIZED)),
            ok("SEND", "mentions", "{'to':'#r0','text':'%s'}".formatted(MENTIONS)),
            ok("EDIT", "", at.formatted(300, ",'text':'%s'".formatted(LONGEST))),
            ok("WITHDRAW", "longest search", "{}"),
            rejected("SAVE", "LIMIT", at.formatted(201, "")),
            ok("SAVE", "remove", at.formatted(200, ",'remove':true")),
            ok("SAVE", "", at.formatted(200, "")),
            ok(
                "DELETE",
                "64 longest",
                "{'conversation':'@eve','seqs':%s,'for':'me'}"
                    .formatted(list(64, n -> Integer.toString(n + 400)))),
            rejected(
                "DELETE", "LIMIT", "{'conversation':'@ally','seqs':%s,'for':'me'}".formatted(SEQS)),
            ok("MARK_SEEN", "", "{'conversation':'@eve','seqs':%s}".formatted(SEQS)),
            ok("MARK_READ", "", at.formatted(1_000, "")),
            ok("MUTE_THREAD", "", at.formatted(1_001, "")),
            rejected("REACT", "LIMIT", "{'conversation':'#r0','seq':1,'emoji':'+'}"),
            ok("REACT", "", "{'conversation':'#r0','seq':1,'emoji':'e0'}"),
            ok("UPLOAD", "", "{'file':'%s','size':10000000,'data':'%s'}".formatted(FILE, piece))),
        new Scenario(
            "fan",
            1_000,
            AT_WILL,
            List.of(ok("SEND", "1,000 connections", "{'to':'@fan','text':'hello'}"))));
  }

  private static List<Scenario> roomWrites() {
    String ally = "{'room':'#r0','username':'ally'%s}";
    String code = "{'room':'#r%d','invite_code':'code-of-eve-%s','uses':%d}";

    return List.of(
        byEve(
            rejected("CREATE_ROOM", "LIMIT", "{'room':'#new'}"),
            rejected("JOIN_ROOM", "LIMIT", "{'room':'#ally'}"),
            rejected(
                "USE_INVITE_CODE",
                "LIMIT",
                "{'invite_code':'%s'}".formatted(WorstState.CODE_OF_ALLY)),
            ok("LEAVE_ROOM", "", "{'room':'#spare'}"),
            ok("CREATE_ROOM", "", "{'room':'#new'}"),
            ok("LEAVE_ROOM", "closes it", "{'room':'#new'}"),
            ok("CREATE_ROOM", "to delete", "{'room':'#new'}"),
            ok("DELETE_ROOM", "", "{'room':'#new'}"),
            ok("JOIN_ROOM", "", "{'room':'#spare'}"),
            ok("SET_ROLE", "promote", ally.formatted(",'role':'owner'")),
            ok("SET_ROLE", "demote, 1,000 invite codes", ally.formatted(",'role':'member'")),
            ok("SET_TOPIC", "", "{'room':'#r0','topic':'$n%s'}".formatted(EXPANDING.repeat(500))),
            ok("SET_ROOM", "", "{'room':'#r0','title':'$n%s'}".formatted(EXPANDING.repeat(70))),
            rejected("SET_ROOM", "LIMIT", "{'room':'#r9','posting':'nobody'}"),
            ok("RENAME_ROOM", "", "{'room':'#r900','name':'#renamed'}"),
            ok("RENAME_ROOM", "back", "{'room':'#r900','name':'#r900'}"),
            ok("SET_PRIVATE", "", "{'room':'#r900','private':true}"),
            ok("SET_PRIVATE", "public", "{'room':'#r900','private':false}"),
            rejected("PIN", "LIMIT", "{'room':'#r0','seq':21}"),
            ok("UNPIN", "", "{'room':'#r0','seq':20}"),
            ok("PIN", "", "{'room':'#r0','seq':20}"),
            ok("UNBAN", "", "{'room':'#r1','username':'user0'}"),
            ok("BAN", "", "{'room':'#r1','username':'user0'}"),
            rejected("BAN", "LIMIT", "{'room':'#r900','username':'user0'}"),
            rejected("SET_INVITE_CODE", "LIMIT", code.formatted(0, "one-more", 1)),
            ok("SET_INVITE_CODE", "revoke", code.formatted(0, "000000", 0)),
            ok("SET_INVITE_CODE", "", code.formatted(0, "000000", 1)),
            rejected(
                "CREATE_WEBHOOK",
                "LIMIT",
                "{'room':'#r900','secret':'%s','name':'more'}".formatted("s".repeat(32))),
            ok("END_WEBHOOK", "", "{'room':'#r0','webhook':'0000000000000000'}"),
            ok("INVITE", "", "{'room':'#r900','username':'user1'}"),
            ok("KICK", "", "{'room':'#r900','username':'user1'}")),
        new Scenario(
            "eve",
            0,
            3,
            List.of(
                ok("LEAVE_ROOM", "", "{'room':'#spare'}"),
                ok(
                    "CREATE_GROUP",
                    "",
                    "{'room':'#group$n','title':'t','usernames':%s}"
                        .formatted(list(20, n -> "'user" + n + "'"))),
                ok(
                    "ADD_MEMBERS",
                    "",
                    "{'room':'#group$n','usernames':%s}"
                        .formatted(list(10, n -> "'user" + (20 + n) + "'"))),
                ok("LEAVE_ROOM", "of a group", "{'room':'#group$n'}"),
                ok("JOIN_ROOM", "", "{'room':'#spare'}"))));
  }

  private static List<Scenario> accountWrites() {
    return List.of(
        byEve(
            ok("END_SESSION", "longest chain of tickets", "{'session':$session}"),
            ok("SET_PUSH", "", "{}"),
            ok("SET_PREFERENCE", "", "{'name':'p0','value':'$n'}"),
            rejected("SET_PREFERENCE", "LIMIT", "{'name':'more','value':'$n'}"),
            rejected("BLOCK", "LIMIT", "{'username':'ally'}"),
            ok("UNBLOCK", "", "{'username':'user0'}"),
            ok("BLOCK", "", "{'username':'user0'}"),
            rejected("DELETE_ACCOUNT", "BAD_REQUEST", "{}")),
        new Scenario(
            "crowd",
            250,
            AT_WILL,
            List.of(ok("SET_PROFILE", "999 rooms, 250 connections", "{'name':''}"))));
  }

  private static Scenario byEve(Step... steps) {
    return new Scenario("eve", 0, AT_WILL, List.of(steps));
  }

  private static Step ok(String type, String note, String payload) {
    return new Step(type, "OK", note, payload);
  }

  private static Step rejected(String type, String code, String payload) {
    return new Step(type, code, "", payload);
  }

  private static String list(int size, IntFunction<String> item) {
    return IntStream.range(0, size).mapToObj(item).collect(joining(",", "[", "]"));
  }
}
