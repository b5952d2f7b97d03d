package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/// A request with its own connection, so that many requests can be in flight at once. A retry sends
/// an identical request. Not thread-safe.
final class AsyncRequest implements AutoCloseable {
  private final RequestSpec spec;
  private final RawClient client;
  private String id = "";

  /// Describes a request and its sender. Without a sender, the connection is unauthenticated.
  ///
  /// @param name the unique key of the request in maps of replies
  /// @param extras additional top-level fields of the frame, as one string; may be empty
  record RequestSpec(
      String name, Optional<TestUser> sender, String type, String payload, String extras) {
    static RequestSpec of(TestUser sender, String type, String payload, String extras) {
      return new RequestSpec(
          type + " " + payload + extras, Optional.of(sender), type, payload, extras);
    }

    static RequestSpec of(TestUser sender, String type, String payload) {
      return of(sender, type, payload, "");
    }

    static RequestSpec unauthenticated(String type, String payload, String extras) {
      return new RequestSpec(
          type + " " + payload + extras, Optional.empty(), type, payload, extras);
    }

    RequestSpec by(TestUser user) {
      return new RequestSpec(name, Optional.of(user), type, payload, extras);
    }

    RequestSpec with(String moreExtras) {
      return new RequestSpec(name + moreExtras, sender, type, payload, moreExtras);
    }

    /// Returns this request with a `request_id`, so that the server recognizes duplicates.
    RequestSpec withRequestId(String requestId) {
      return new RequestSpec(name, sender, type, payload, "'request_id':'" + requestId + "'");
    }
  }

  private AsyncRequest(RequestSpec spec, RawClient client) {
    this.spec = spec;
    this.client = client;
  }

  /// Opens one connection per request, and logs in as the request's sender.
  static List<AsyncRequest> prepare(TestServers servers, int number, List<RequestSpec> specs)
      throws IOException {
    List<AsyncRequest> prepared = new ArrayList<>();
    try {
      for (RequestSpec spec : specs) {
        prepared.add(new AsyncRequest(spec, servers.client(number)));
        if (spec.sender().isPresent()) {
          String token = spec.sender().get().token();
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

  /// Sends all requests at once, then closes their connections. Returns the first reply to each
  /// request, by name.
  static Map<String, JsonNode> firstReplies(
      TestServers servers, int number, List<RequestSpec> specs) throws IOException {
    List<AsyncRequest> prepared = prepare(servers, number, specs);
    try {
      Map<String, JsonNode> replies = new LinkedHashMap<>();
      sendAll(prepared);
      for (AsyncRequest each : prepared) {
        replies.put(each.spec.name(), each.client.reply(each.id));
      }
      return replies;
    } finally {
      closeAll(prepared);
    }
  }

  /// Works like `firstReplies`, but retries each request while its error is retryable.
  static Map<String, JsonNode> lastReplies(TestServers servers, int number, List<RequestSpec> specs)
      throws IOException {
    List<AsyncRequest> prepared = prepare(servers, number, specs);
    try {
      sendAll(prepared);
      return lastReplies(prepared);
    } finally {
      closeAll(prepared);
    }
  }

  static void sendAll(List<AsyncRequest> prepared) throws IOException {
    for (AsyncRequest each : prepared) {
      each.send();
    }
  }

  /// Returns the final replies to requests that were already sent, retrying each while its error is
  /// retryable.
  static Map<String, JsonNode> lastReplies(List<AsyncRequest> sent) throws IOException {
    Map<String, JsonNode> replies = new LinkedHashMap<>();
    for (AsyncRequest each : sent) {
      JsonNode reply = each.client.reply(each.id);
      if (isRetryable(reply)) {
        reply = await().until(each::retry, next -> !isRetryable(next));
      }
      replies.put(each.spec.name(), reply);
    }
    assertEquals(sent.size(), replies.size(), "request names must be unique");
    return replies;
  }

  private static boolean isRetryable(JsonNode reply) {
    return reply.path("payload").path("retry").asBoolean(false);
  }

  private JsonNode retry() throws IOException {
    send();
    return client.reply(id);
  }

  private void send() throws IOException {
    id =
        spec.extras().isEmpty()
            ? client.send(spec.type(), spec.payload())
            : client.send(spec.type(), spec.payload(), spec.extras());
  }

  /// Maps each reply to `OK` or its error code.
  static Map<String, String> codes(Map<String, JsonNode> replies) {
    Map<String, String> codes = new LinkedHashMap<>();
    replies.forEach((name, reply) -> codes.put(name, code(reply)));
    return codes;
  }

  /// Returns `OK` or the error code. Asserts that an ERROR has the format given in
  /// docs/PROTOCOL.md.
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
