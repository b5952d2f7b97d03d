package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;

import holdfast.protocol.TestServers.TestUser;
import java.io.IOException;
import java.util.List;

/// A new user's conversation with themselves. Requests are retried across elections.
final class NotesToSelf {
  private final TestServers servers;
  private final TestUser user;
  private int requests;

  NotesToSelf(TestServers servers) throws IOException {
    this.servers = servers;
    this.user = servers.newUser("alice");
    servers.awaitApplied(user);
  }

  void send(String text, int through) throws IOException {
    String payload = "{'to':'@%s','text':'%s'}".formatted(user.name(), text);
    AsyncRequest.RequestSpec spec =
        AsyncRequest.RequestSpec.of(
            user, "SEND", payload, "'request_id':'%d'".formatted(++requests));
    assertEquals(
        List.of("OK"),
        List.copyOf(
            AsyncRequest.codes(AsyncRequest.lastReplies(servers, through, List.of(spec)))
                .values()));
  }

  String lastMessage(int number) throws IOException {
    String payload = "{'conversation':'@%s','limit':1}".formatted(user.name());
    AsyncRequest.RequestSpec spec =
        AsyncRequest.RequestSpec.of(user, "HISTORY", payload, "'read':'linearizable'");
    return AsyncRequest.lastReplies(servers, number, List.of(spec))
        .get(spec.name())
        .at("/payload/messages/0/text")
        .asString();
  }
}
