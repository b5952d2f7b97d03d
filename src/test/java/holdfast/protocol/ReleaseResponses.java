package holdfast.protocol;

import static holdfast.protocol.ReleaseClients.NOBODY;
import static holdfast.protocol.ReleaseClients.OPERATOR;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.chat.model.Digest;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;

/// What a released version responded to every read of its data. A later version must respond the
/// same, but may add fields that the release never sent.
///
/// @param tokens the tokens of the accounts that read
public record ReleaseResponses(Map<String, String> tokens, List<Exchange> exchanges) {
  private static final JsonMapper JSON = new JsonMapper();
  private static final String LINEARIZABLE = "'read':'linearizable'";

  /// Stands for LINKS and the download of a file.
  private static final String DOWNLOAD = "DOWNLOAD";

  /// Stands for a SEND that always has the same `request_id`.
  private static final String RETRY = "RETRY";

  /// Fields that describe the connection, the machine or the time instead of the stored data.
  private static final Set<String> TRANSIENT =
      Set.of(
          "online",
          "last_seen",
          "file_bytes",
          "disk_bytes",
          "upgraded",
          "groups",
          "limit",
          "before",
          "has_links");

  /// Objects whose keys are data, so that an added key is a difference.
  private static final Set<String> MAPS = Set.of("preferences", "reactions");

  /// The reads whose responses depend on the time, on a login session, or on the cluster's id.
  private static final Set<String> SHORT_LIVED =
      Set.of(
          RETRY,
          "SYNC",
          "SESSIONS",
          "PUSH",
          "INVITATION",
          "INVITE_CODES",
          "ALL_INVITE_CODES",
          "ADMIN_ACTIONS");

  public record Exchange(String account, String type, String payload, JsonNode response) {
    /// Returns whether the response stays the same after a restore, and after any length of time.
    public boolean lasts() {
      return !SHORT_LIVED.contains(type) && !account.equals(ReleaseClients.LINKED);
    }
  }

  static ReleaseResponses read(Path file) {
    return JSON.readValue(file, ReleaseResponses.class);
  }

  public void write(Path file) {
    JSON.writeValue(file, this);
  }

  /// Returns the cursor of the server's newest event.
  public static String cursor(ReleaseClients clients, String account) throws Exception {
    return clients
        .of(account)
        .ok("LOGIN", "{'token':'%s'}".formatted(clients.tokens().get(account)))
        .path("cursor")
        .asString();
  }

  /// Reads everything that `accounts` and an operator can see.
  ///
  /// @param cursor where the events begin
  public static ReleaseResponses record(
      ReleaseClients clients, List<String> accounts, String release, int rounds, String cursor)
      throws Exception {
    for (String account : accounts) {
      // A server logs new login sessions in the background.
      RawClient client = clients.of(account);
      await().until(() -> client.ok("SESSIONS", "{}").toString().contains("current"));
    }
    Recorder recorder = new Recorder(clients, ReleaseWrites.isAtLeast(release, "1.1"));
    recorder.ask(accounts.getFirst(), RETRY, "{'to':'#general','text':'only once'}");
    for (String account : accounts) {
      recorder.readAs(account, cursor);
    }
    for (String type :
        List.of(
            "ACCOUNTS",
            "ALL_INVITE_CODES",
            "ADMIN_ACTIONS",
            "FILE_USAGE",
            "STORED_FILES",
            "ALL_ROOMS",
            "RETENTION")) {
      recorder.ask(OPERATOR, type, "{}");
    }
    for (int round = 1; round <= rounds; round++) {
      recorder.ask(OPERATOR, "IMPORT_STATUS", "{'source':%s}".formatted(round));
      recorder.ask(
          NOBODY, "INVITATION", "{'invite_code':'garden-invite-code-%s'}".formatted(round));
    }
    return new ReleaseResponses(clients.tokens(), recorder.exchanges);
  }

  /// Repeats the selected reads, and fails with all differences.
  public void assertSameAt(ReleaseClients clients, Predicate<Exchange> isSelected)
      throws Exception {
    Set<String> knownFields = new HashSet<>();
    exchanges.forEach(one -> addFields(one.type, one.response, knownFields));
    List<Exchange> selected = exchanges.stream().filter(isSelected).toList();
    assertFalse(selected.isEmpty());
    List<String> differences = new ArrayList<>();
    for (Exchange one : selected) {
      List<String> found = new ArrayList<>();
      JsonNode actual = ask(clients, one.account, one.type, one.payload);
      compare(one.type, one.response, actual, knownFields, found);
      found.forEach(difference -> differences.add(one.account + " " + one.payload + difference));
    }
    assertEquals("", String.join("\n", differences));
  }

  private static void addFields(String path, JsonNode node, Set<String> fields) {
    if (node.isArray()) {
      node.forEach(element -> addFields(path, element, fields));
    }
    for (String name : node.propertyNames()) {
      fields.add(path + "/" + name);
      addFields(path + "/" + name, node.get(name), fields);
    }
  }

  private static void compare(
      String path, JsonNode old, JsonNode now, Set<String> knownFields, List<String> differences) {
    if (old.isArray() && now.isArray() && old.size() == now.size()) {
      for (int i = 0; i < old.size(); i++) {
        compare(path, old.get(i), now.get(i), knownFields, differences);
      }
    } else if (old.isObject()
        && now.isObject()
        && !MAPS.contains(path.substring(path.lastIndexOf('/') + 1))) {
      Set<String> names = new HashSet<>(old.propertyNames());
      names.addAll(now.propertyNames());
      for (String name : names) {
        String field = path + "/" + name;
        if (knownFields.contains(field) && !TRANSIENT.contains(name)) {
          compare(field, old.path(name), now.path(name), knownFields, differences);
        }
      }
    } else if (!old.equals(now)) {
      differences.add(" %s: was %s, is %s".formatted(path, old, now));
    }
  }

  /// Returns the payload of the response, or the code of the error.
  private static JsonNode ask(ReleaseClients clients, String account, String type, String payload)
      throws Exception {
    RawClient client = clients.of(account);
    return switch (type) {
      case DOWNLOAD -> download(clients, FileClient.link(client, payload));
      case RETRY -> client.ok("SEND", payload, "'request_id':'only-once'");
      case "SYNC" -> missedEvents(clients, account, payload);
      case "SEARCH" -> client.search(payload, LINEARIZABLE);
      default -> {
        JsonNode response =
            type.equals("INVITATION") || account.equals(OPERATOR)
                ? client.ask(type, payload)
                : client.ask(type, payload, LINEARIZABLE);
        yield RawClient.isOk(response) ? response.path("payload") : response.at("/payload/code");
      }
    };
  }

  /// Uses a new connection, because SYNC omits what a connection has received since its login.
  private static JsonNode missedEvents(ReleaseClients clients, String account, String payload)
      throws Exception {
    try (RawClient client = clients.connect(account)) {
      client.send("SYNC", payload);
      ArrayNode events = JSON.createArrayNode();
      JsonNode frame = client.next();
      for (; !frame.has("id"); frame = client.next()) {
        if (frame.path("payload").has("cursor")) {
          events.add(frame);
        }
      }
      assertFalse(RawClient.okPayload(frame).path("more").asBoolean());
      return events;
    }
  }

  /// Returns the status, or for a file its SHA-256. A server that is still fetching the file
  /// responds with 503.
  private static JsonNode download(ReleaseClients clients, String path) {
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      HttpRequest request = HttpRequest.newBuilder(clients.url(path)).build();
      HttpResponse<byte[]> response =
          await()
              .pollDelay(Duration.ZERO)
              .until(
                  () -> http.send(request, HttpResponse.BodyHandlers.ofByteArray()),
                  one -> one.statusCode() != 503);
      return JSON.valueToTree(
          response.statusCode() == 200
              ? HexFormat.of().formatHex(Digest.sha256().digest(response.body()))
              : response.statusCode());
    }
  }

  private static final class Recorder {
    private final ReleaseClients clients;
    private final List<String> queries;
    private final List<Exchange> exchanges = new ArrayList<>();

    Recorder(ReleaseClients clients, boolean searchesFiles) {
      this.clients = clients;
      this.queries =
          List.of(
              ("tomatoes typo tpyo spam" + (searchesFiles ? " größe has:file" : ""))
                  .split(" ", -1));
    }

    /// Records a request, unless the release does not have it.
    JsonNode ask(String account, String type, String payload) throws Exception {
      JsonNode response = ReleaseResponses.ask(clients, account, type, payload);
      if (!response.equals(JSON.valueToTree("UNKNOWN_TYPE"))) {
        exchanges.add(new Exchange(account, type, payload, response));
      }
      return response;
    }

    void readAs(String account, String cursor) throws Exception {
      for (String type : List.of("PREFERENCES", "SAVED", "MENTIONS", "SESSIONS", "PUSH")) {
        ask(account, type, "{}");
      }
      ask(account, "SYNC", "{'cursor':'%s','limit':1000}".formatted(cursor));
      for (String query : queries) {
        ask(account, "SEARCH", "{'query':'%s'}".formatted(query));
      }
      for (JsonNode user : ask(account, "USERS", "{}").path("users")) {
        if (user.has("name")) {
          ask(
              account,
              "PROFILES",
              "{'usernames':[%s],'faces':true}".formatted(user.get("username")));
        }
      }
      for (JsonNode room : ask(account, "ROOMS", "{}").path("rooms")) {
        for (String type : List.of("MEMBERS", "PINS", "BANS", "INVITE_CODES", "WEBHOOKS")) {
          ask(account, type, "{'room':%s}".formatted(room.get("room")));
        }
      }
      for (JsonNode one : ask(account, "CONVERSATIONS", "{}").path("conversations")) {
        readConversation(account, "'conversation':" + one.get("conversation"));
      }
    }

    private void readConversation(String account, String conversation) throws Exception {
      for (JsonNode message : ask(account, "HISTORY", "{" + conversation + "}").path("messages")) {
        if (message.has("thread")) {
          ask(account, "REPLIES", "{%s,'seq':%s}".formatted(conversation, message.get("seq")));
        }
        for (JsonNode file : message.path("files")) {
          ask(account, DOWNLOAD, file.path("file").asString());
          if (file.has("preview")) {
            ask(account, DOWNLOAD, file.path("preview").asString());
          }
        }
      }
    }
  }
}
