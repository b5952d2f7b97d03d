package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.protocol.TestServers.Person;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/// A request on a connection of its own, so that many can be sent at once. Sent again it is the
/// same request. For one thread.
final class AsyncRequest implements AutoCloseable {
  private final Ask ask;
  private final RawClient client;
  private String id = "";

  /// A request with its sender. Without a sender the connection is not logged in.
  ///
  /// @param name distinguishes it from the others
  /// @param extras fields of the frame, as one text; may be empty
  record Ask(String name, Optional<Person> who, String type, String payload, String extras) {
    static Ask of(Person who, String type, String payload, String extras) {
      return new Ask(type + " " + payload + extras, Optional.of(who), type, payload, extras);
    }

    static Ask of(Person who, String type, String payload) {
      return of(who, type, payload, "");
    }

    static Ask ofNobody(String type, String payload, String extras) {
      return new Ask(type + " " + payload + extras, Optional.empty(), type, payload, extras);
    }

    Ask by(Person person) {
      return new Ask(name, Optional.of(person), type, payload, extras);
    }

    Ask with(String moreExtras) {
      return new Ask(name + moreExtras, who, type, payload, moreExtras);
    }

    /// This request with a request_id, so that a repeat is recognized.
    Ask repeatable(String requestId) {
      return new Ask(name, who, type, payload, "'request_id':'" + requestId + "'");
    }
  }

  private AsyncRequest(Ask ask, RawClient client) {
    this.ask = ask;
    this.client = client;
  }

  /// Connects to a server and logs in, once for each request.
  static List<AsyncRequest> prepare(TestServers servers, int number, List<Ask> asks)
      throws IOException {
    List<AsyncRequest> prepared = new ArrayList<>();
    try {
      for (Ask ask : asks) {
        prepared.add(new AsyncRequest(ask, servers.client(number)));
        if (ask.who().isPresent()) {
          String token = ask.who().get().token();
          prepared.getLast().client.ok("LOGIN", "{'token':'%s'}".formatted(token));
        }
      }
      return prepared;
    } catch (IOException | AssertionError e) {
      closeAll(prepared);
      throw e;
    }
  }

  static void closeAll(List<AsyncRequest> all) throws IOException {
    for (AsyncRequest each : all) {
      each.close();
    }
  }

  /// Sends all of them at once and closes. Returns the first reply to each, by name.
  static Map<String, JsonNode> firstReplies(TestServers servers, int number, List<Ask> asks)
      throws IOException {
    List<AsyncRequest> prepared = prepare(servers, number, asks);
    try {
      Map<String, JsonNode> replies = new LinkedHashMap<>();
      askAll(prepared);
      for (AsyncRequest each : prepared) {
        replies.put(each.ask.name(), each.client.reply(each.id));
      }
      return replies;
    } finally {
      closeAll(prepared);
    }
  }

  /// As `firstReplies`, but repeats each request while the reply says that this may help.
  static Map<String, JsonNode> lastReplies(TestServers servers, int number, List<Ask> asks)
      throws IOException {
    List<AsyncRequest> prepared = prepare(servers, number, asks);
    try {
      askAll(prepared);
      return lastReplies(prepared);
    } finally {
      closeAll(prepared);
    }
  }

  static void askAll(List<AsyncRequest> prepared) throws IOException {
    for (AsyncRequest each : prepared) {
      each.ask();
    }
  }

  /// The last replies to requests that were sent.
  static Map<String, JsonNode> lastReplies(List<AsyncRequest> asked) throws IOException {
    Map<String, JsonNode> replies = new LinkedHashMap<>();
    for (AsyncRequest each : asked) {
      JsonNode reply = each.client.reply(each.id);
      if (isRetry(reply)) {
        reply = await().until(each::askAgain, next -> !isRetry(next));
      }
      replies.put(each.ask.name(), reply);
    }
    assertEquals(asked.size(), replies.size(), "two have the same name");
    return replies;
  }

  private static boolean isRetry(JsonNode reply) {
    return reply.path("payload").path("retry").asBoolean(false);
  }

  private JsonNode askAgain() throws IOException {
    ask();
    return client.reply(id);
  }

  private void ask() throws IOException {
    id =
        ask.extras().isEmpty()
            ? client.send(ask.type(), ask.payload())
            : client.send(ask.type(), ask.payload(), ask.extras());
  }

  /// OK, or the error code, of each reply.
  static Map<String, String> codes(Map<String, JsonNode> replies) {
    Map<String, String> codes = new LinkedHashMap<>();
    replies.forEach((name, reply) -> codes.put(name, code(reply)));
    return codes;
  }

  /// OK, or the error code. Checks that an ERROR has the form in docs/PROTOCOL.md.
  static String code(JsonNode reply) {
    if (reply.path("type").asString().equals("OK")) {
      return "OK";
    }
    String code = reply.path("payload").path("code").asString();
    RawClient.errorPayload(code, reply);
    return code;
  }

  @Override
  public void close() throws IOException {
    client.close();
  }
}
