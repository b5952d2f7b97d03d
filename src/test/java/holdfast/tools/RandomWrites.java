package holdfast.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.api.ClientRequest;
import holdfast.api.ImportAdmin;
import holdfast.api.UserAdmin;
import holdfast.cluster.Commands;
import holdfast.cluster.ServerProcesses;
import holdfast.cluster.Writer;
import holdfast.protocol.RawClient;
import holdfast.util.RecordShape;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/// Sends seeded random writes of every type to a cluster of two versions, with each version as
/// primary, and then to the upgraded cluster. After each stage, `check` must find equal databases.
///
/// Any rejection is acceptable, but a stage lasts until every type has succeeded. Single sign-on is
/// left to `ReleaseDataTest`.
final class RandomWrites {
  private static final int REQUESTS_MIN = 1_500;
  private static final int REQUESTS_MAX = 20_000;
  private static final int USERS = 5;

  /// The users' requests, one per line: the type and the payload. See [#value] for the variables.
  private static final String BY_USERS =
      """
      REGISTER {'username':'$new','password':'$password','general':$flag}
      REGISTER {'username':'$new','password':'$password','invite_code':'$code','general':$flag}
      LOGIN {'username':'$new','guest':true}
      LOGIN {'ticket':'$ticket'}
      SET_PASSWORD {'old':'$password','new':'$password'}
      POST_WEBHOOK {'secret':'$secret','text':'built','all':$flag}
      USE_INVITE_CODE {'invite_code':'$code'}
      LOGOUT {'end':true,'all':$flag}
      DELETE_ACCOUNT {'password':'$password'}
      DELETE_ACCOUNT {'password':'$password','rooms':['$room']}
      SET_PUSH {}
      END_SESSION {'session':$session}
      SET_PREFERENCE {'name':'$setting$conversation','value':'$value'}
      SET_PREFERENCE {'name':'$setting$room','value':'$value'}
      SET_PREFERENCE {'name':'$setting$conversation'}
      SET_PROFILE {'name':'User $n'}
      BLOCK {'username':'$user'}
      UNBLOCK {'username':'$user'}
      SEND {'to':'$conversation','text':'hello @$user'}
      SEND {'to':'$room','text':'@all','notice':$flag}
      SEND {'to':'$conversation','text':'a reply','reply_to':$n,'broadcast':$flag}
      SEND {'to':'$conversation','text':'unaware','seen':$n}
      WITHDRAW {}
      EDIT {'conversation':'$conversation','seq':$n,'text':'edited'}
      EDIT {'conversation':'$conversation','seq':$n,'text':'again','old_text':'edited'}
      SET_PREFERENCE {'name':'ignore','value':'$user','add':'$user'}
      SET_PREFERENCE {'name':'ignore','value':'','remove':'$user'}
      DELETE {'conversation':'$conversation','seq':$n,'for':'$whom'}
      REACT {'conversation':'$conversation','seq':$n,'emoji':'+','remove':$flag}
      SAVE {'conversation':'$conversation','seq':$n,'remove':$flag}
      MARK_READ {'conversation':'$conversation','seq':$n}
      MARK_SEEN {'conversation':'$conversation','seqs':[$n]}
      MUTE_THREAD {'conversation':'$conversation','seq':$n,'remove':$flag}
      CREATE_ROOM {'room':'$room','private':$flag}
      CREATE_GROUP {'room':'$room','title':'Group','usernames':['$user','$user']}
      SET_ROOM {'room':'$room','title':'Title $n','posting':'$posting'}
      JOIN_ROOM {'room':'$room'}
      JOIN_ROOM {'room':'$room'}
      SET_ROOM {'room':'$room','reserve_all':$flag}
      LEAVE_ROOM {'room':'$room'}
      DELETE_ROOM {'room':'$room'}
      INVITE {'room':'$room','username':'$user'}
      ADD_MEMBERS {'room':'$room','usernames':['$user']}
      KICK {'room':'$room','username':'$user'}
      BAN {'room':'$room','username':'$user'}
      UNBAN {'room':'$room','username':'$user'}
      SET_ROLE {'room':'$room','username':'$user','role':'$role'}
      SET_TOPIC {'room':'$room','topic':'topic $n'}
      RENAME_ROOM {'room':'$room','name':'#$new'}
      SET_PRIVATE {'room':'$room','private':$flag}
      PIN {'room':'$room','seq':$n}
      UNPIN {'room':'$room','seq':$n}
      SET_INVITE_CODE {'room':'$room','invite_code':'$code','uses':$n}
      CREATE_WEBHOOK {'room':'$room','secret':'$secret','name':'bot$n'}
      END_WEBHOOK {'room':'$room','webhook':'$webhook'}
      """;

  /// The operators' requests. A user, who may be an administrator, sends a quarter of them.
  private static final String BY_OPERATORS =
      """
      RESET_PASSWORD {'username':'$user','password':'$password'}
      DISABLE_ACCOUNT {'username':'$user'}
      ENABLE_ACCOUNT {'username':'$user'}
      END_ACCOUNT_SESSION {$login}
      CREATE_ACCOUNT {'username':'$new','password':'$password','bot':$rarely}
      CREATE_ADMINISTRATOR {'username':'$new','password':'$password'}
      SET_REGISTRATION {'registration':'$registration'}
      ISSUE_INVITE_CODE {'invite_code':'$code','uses':$n}
      ISSUE_INVITE_CODE {'invite_code':'$code','room':'$room'}
      GIVE_ROOM {'room':'$room','username':'$user'}
      GIVE_ROOM {'room':'$room','username':'$user'}
      ADD_ACCOUNTS {'room':'$room','usernames':['$user','$user']}
      ADD_ACCOUNTS {'room':'$room','everyone':true}
      SET_DEFAULT_ROOM {'room':'$room','remove':$rarely}
      REMOVE_ROOM {'room':'$room'}
      REMOVE_ACCOUNT {'username':'$user','rooms':['$room'],'messages':$flag}
      DISABLE_ACCOUNT {'username':'$user','successor':'$user'}
      SET_BOT {'username':'$user','remove':$flag}
      REMOVE_MESSAGES {'username':'$user'}
      SET_RETENTION {'days':7}
      SET_HOLD {'room':'$room','remove':$flag}
      ANNOUNCE {'text':'news $n'}
      REMOVE_FILES {'files':['$secret']}
      SET_SSO_REQUIRED {'required':$flag}
      RENAME_ACCOUNT {'username':'$user','name':'$new'}
      RENAME_ANY_ROOM {'room':'$room','name':'$room'}
      SET_EXTERNAL {'username':'$user','remove':$flag}
      ISSUE_EXTERNAL_LINK {'invite_code':'$code','rooms':['$room']}
      SET_SSO_EXEMPT {'username':'$user','remove':$flag}
      SET_READ_ONLY {'read_only':$rarely}
      SET_ADMINISTRATOR {'username':'$user','remove':$flag}
      IMPORT_ACCOUNT {'source':1,'item':$era0$n,'username':'imported$era$n'}
      IMPORT_ROOM {'source':1,'item':$era1$n,'room':'#imported$era$n','private':$flag,'group':$rarely}
      IMPORT_ROOM {'source':1,'item':$era1$n,'room':'#general','private':false}
      IMPORT_DIRECT {'source':1,'item':$era2$n,'first':'imported$era$n','second':'$user'}
      IMPORT_MESSAGES {'messages':[{'item':$era1$n,'seq':$n,'sender':'$user','time':1,'text':'old'}]}
      IMPORT_MEMBERS {'item':$era1$n,'usernames':['$user']}
      END_IMPORT {'item':$era1$n,'abandon':$rarely}
      ISSUE_CLAIM {'username':'imported$era$n','code':'$secret'}
      ISSUE_CLAIM {'username':'imported$era$n','code':'$secret','email':'imported$n@example.org'}
      """;

  /// The import requests that do not write to the log.
  private static final Set<String> IMPORT_READS =
      Set.of("IMPORT_STATUS", "IMPORT_LOOKUP", "IMPORT_TALLY", "IMPORT_FILE");

  /// The number of requests after which other rooms, codes and imports are used, because the old
  /// ones have become full of bans, or finished.
  private static final int ERA_REQUESTS = 500;

  /// The requests that hash a password, or make a user sign in again. They are drawn less often.
  private static final Pattern COSTLY =
      Pattern.compile("\\$password|\\$ticket|\\$session|^LOGOUT|^DISABLE|^REMOVE_ACCOUNT");

  private static final Pattern VARIABLE = Pattern.compile("\\$([a-z]+)");

  private record User(String name, String token) {}

  private final ServerProcesses servers;
  private final Random random;
  private final List<User> users = new ArrayList<>();
  private int requests;
  private int names;

  private RandomWrites(ServerProcesses servers, long seed) {
    this.servers = servers;
    this.random = new Random(seed);
  }

  static void run(Path oldJar, long seed) throws Exception {
    System.out.println("Random writes with seed " + seed + ":");
    try (ServerProcesses servers = ServerProcesses.create(3)) {
      MixedVersions versions = MixedVersions.start(servers, oldJar);
      RandomWrites writes = new RandomWrites(servers, seed);
      Set<String> newTypes = writes.unknownTypes(1);
      versions.upgrade(2);
      writes.stage("the last release is primary", 1, newTypes);
      writes.stage("this version is primary", 2, newTypes);
      versions.upgrade(1);
      versions.upgrade(3);
      writes.stage("all servers are upgraded", 3, Set.of());
      servers.passed();
    }
  }

  /// Returns the writes that a server's release lacks, and that a mixed cluster therefore rejects.
  private Set<String> unknownTypes(int number) throws IOException {
    Set<String> unknown = new TreeSet<>();
    for (String type : writeTypes()) {
      try (RawClient client = RawClient.connect(servers.clientPort(number))) {
        if (client.ask(type, "{}").at("/payload/code").asString("").equals("UNKNOWN_TYPE")) {
          unknown.add(type);
        }
      }
    }
    System.out.println("  the last release lacks " + unknown);
    return unknown;
  }

  /// @param unavailable the types that need not succeed
  private void stage(String description, int primary, Set<String> unavailable) throws Exception {
    MixedVersions.retry(
        "server " + primary + " is primary",
        () -> {
          if (servers.awaitPrimary() != primary) {
            Commands.ok(servers, "transfer", Integer.toString(primary));
          }
          return servers.awaitPrimary() == primary;
        });
    long term = servers.term(primary);
    Set<String> missing = writeTypes();
    missing.removeAll(unavailable);
    List<String> lines = (BY_USERS + BY_OPERATORS).lines().toList();
    missing.forEach(
        type -> assertFalse(linesOf(Set.of(type), lines).isEmpty(), "add a line for " + type));
    int sent = 0;
    int succeeded = 0;
    for (; sent < REQUESTS_MIN || !missing.isEmpty(); sent++) {
      assertTrue(sent < REQUESTS_MAX, () -> "these writes never succeeded: " + missing);
      boolean isCompleting = sent >= REQUESTS_MIN && random.nextBoolean();
      String line = pick(isCompleting ? linesOf(missing, lines) : lines);
      if (COSTLY.matcher(line).find() && !missing.contains(line.split(" ", 2)[0])) {
        line = pick(lines);
      }
      if (send(line, BY_OPERATORS.contains(line) && random.nextInt(4) > 0)) {
        missing.remove(line.split(" ", 2)[0]);
        succeeded++;
      }
    }
    assertEquals(term, servers.term(primary), "the term after the writes");
    System.out.printf("  %s: %d of %d writes succeeded%n", description, succeeded, sent);
    System.out.print(Commands.ok(servers, "check").indent(4));
  }

  private static List<String> linesOf(Set<String> types, List<String> lines) {
    return lines.stream().filter(line -> types.contains(line.split(" ", 2)[0])).toList();
  }

  /// Returns the types of all writes, so that a new one cannot be forgotten here.
  private static Set<String> writeTypes() {
    Set<String> types = new TreeSet<>(Set.of("LOGIN", "POST_WEBHOOK"));
    types.addAll(RecordShape.byTypeName(ClientRequest.Write.class).keySet());
    types.addAll(RecordShape.byTypeName(UserAdmin.Change.class).keySet());
    types.addAll(RecordShape.byTypeName(ImportAdmin.class).keySet());
    types.removeAll(IMPORT_READS);
    return types;
  }

  /// Sends a request to a random server, and returns whether it succeeded.
  private boolean send(String line, boolean asOperator) throws Exception {
    int number = pick(servers.all());
    requests++;
    while (users.size() < USERS) {
      users.add(signUp(number));
    }
    try (RawClient client =
        asOperator ? servers.operator(number) : RawClient.connect(servers.clientPort(number))) {
      User user = pick(users);
      if (!asOperator
          && !isOk(client.ask("LOGIN", "{'token':'%s'}".formatted(user.token)))
          && !signInAgain(client, user)) {
        return false;
      }
      String[] parts = line.split(" ", 2);
      String payload =
          VARIABLE.matcher(parts[1]).replaceAll(found -> value(found.group(1), client));
      JsonNode response =
          client.ask(parts[0], payload, "'request_id':'r%d'".formatted(requests), "'ack':'all'");
      if (payload.equals("{'read_only':true}") && asOperator) {
        send(pick(BY_USERS.lines().toList()), false);
        client.ok("SET_READ_ONLY", "{'read_only':false}");
      }
      return isOk(response);
    }
  }

  /// Replaces a token that was revoked. Forgets the user if the password no longer works either.
  private boolean signInAgain(RawClient client, User user) throws IOException {
    users.remove(user);
    JsonNode response = client.ask("LOGIN", credentials(user.name));
    return isOk(response)
        && users.add(new User(user.name, response.at("/payload/token").asString()));
  }

  private User signUp(int number) throws Exception {
    String name = "user" + ++names;
    try (RawClient client = servers.operator(number)) {
      client.ok("SET_READ_ONLY", "{'read_only':false}");
      client.ok("SET_REGISTRATION", "{'registration':'guests'}");
      client.ok("REGISTER", credentials(name), "'ack':'all'");
      return new User(name, client.ok("LOGIN", credentials(name)).path("token").asString());
    }
  }

  /// Returns a value for a variable. Most come from small sets, so that requests meet each other.
  private String value(String variable, RawClient client) {
    int era = 1 + requests / ERA_REQUESTS;
    return switch (variable) {
      case "n" -> Integer.toString(1 + random.nextInt(3));
      case "era" -> Integer.toString(era);
      case "flag" -> Boolean.toString(random.nextBoolean());
      case "rarely" -> Boolean.toString(random.nextInt(4) == 0);
      case "new" -> "new" + ++names;
      case "user" -> pick(users).name;
      case "password" -> Writer.PASSWORD;
      case "room" -> random.nextInt(6) == 0 ? "#general" : "#room" + era + "-" + random.nextInt(3);
      case "conversation" ->
          random.nextInt(4) == 0 ? "@" + pick(users).name : value("room", client);
      case "code", "secret" -> "%016d%016d".formatted(era, random.nextInt(4));
      case "setting" -> pick(List.of("mute.", "notify.", "unread.", "favourite.", "other."));
      case "value" -> pick(List.of("all", "mentions", "2", "long".repeat(10)));
      case "whom" -> pick(List.of("me", "everyone"));
      case "posting" -> pick(List.of("members", "members", "members", "moderators", "nobody"));
      case "role" -> pick(List.of("owner", "moderator", "member"));
      case "registration" -> pick(List.of("open", "guests", "invite", "team", "closed"));
      case "ticket" ->
          read(client, "TICKET", "{'password':'%s'}".formatted(Writer.PASSWORD), "/ticket", "none");
      case "session" -> read(client, "SESSIONS", "{}", "/sessions/0/session", "1");
      case "login" -> {
        String username = "'username':'%s'".formatted(pick(users).name);
        String session =
            read(client, "ACCOUNT_SESSIONS", "{" + username + "}", "/sessions/0/session", "1");
        yield username + ",'session':" + session;
      }
      case "webhook" ->
          read(
              client,
              "WEBHOOKS",
              "{'room':'%s'}".formatted(value("room", client)),
              "/webhooks/0/id",
              "0".repeat(16));
      default -> throw new IllegalArgumentException(variable);
    };
  }

  private static String read(
      RawClient client, String type, String payload, String pointer, String otherwise) {
    try {
      return client.ask(type, payload).at("/payload" + pointer).asString(otherwise);
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  private static boolean isOk(JsonNode response) {
    assertNotEquals("INTERNAL", response.at("/payload/code").asString(""), response::toString);
    return response.path("type").asString().equals("OK");
  }

  private static String credentials(String name) {
    return "{'username':'%s','password':'%s'}".formatted(name, Writer.PASSWORD);
  }

  private <T> T pick(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
