package holdfast.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.jose4j.lang.JoseException;

/// One connection per account to a server of any release.
public final class ReleaseClients implements AutoCloseable {
  /// Stands for a connection that is authenticated as an operator.
  static final String OPERATOR = "operator";

  /// Stands for a connection that is not signed in.
  static final String NOBODY = "nobody";

  /// The account that is linked to the provider, and has no password.
  public static final String LINKED = "anna";

  private final int port;
  private final String web;
  private final Callable<RawClient> operator;
  private final Map<String, String> tokens = new HashMap<>();
  private final Map<String, RawClient> clients = new HashMap<>();

  /// @param web the URL of the server's web port
  public ReleaseClients(int port, String web, Callable<RawClient> operator) {
    this.port = port;
    this.web = web;
    this.operator = operator;
  }

  /// Makes these accounts sign in by token instead of by password.
  public void useTokens(Map<String, String> byAccount) {
    tokens.putAll(byAccount);
  }

  Map<String, String> tokens() {
    return Map.copyOf(tokens);
  }

  URI url(String path) {
    return URI.create(web + path);
  }

  RawClient of(String account) throws Exception {
    if (!clients.containsKey(account)) {
      clients.put(account, connect(account));
    }
    return clients.get(account);
  }

  /// Opens a further connection, which the caller closes.
  public RawClient connect(String account) throws Exception {
    RawClient client = account.equals(OPERATOR) ? operator.call() : RawClient.connect(port);
    if (!account.equals(OPERATOR) && !account.equals(NOBODY)) {
      String login =
          tokens.containsKey(account)
              ? "{'token':'%s'}".formatted(tokens.get(account))
              : TestServers.credentials(account);
      tokens.put(account, client.ok("LOGIN", login).path("token").asString());
    }
    return client;
  }

  /// Signs in at the provider, which must lead to the account `name`.
  public void signInAt(FakeProvider provider, String name) throws IOException, JoseException {
    String flow =
        "'verifier':'verifier-%s','redirect_uri':'https://chat.example.org/'"
            .formatted(UUID.randomUUID());
    try (RawClient client = RawClient.connect(port)) {
      String url = client.ok("SSO_URL", "{'state':'s',%s}".formatted(flow)).path("url").asString();
      String code =
          provider.authorize(
              url,
              Map.of("sub", "id-" + name, "preferred_username", name, "groups", List.of("staff")));
      var response = client.ok("SSO_TOKEN", "{'code':'%s',%s}".formatted(code, flow));
      assertEquals(name, response.path("username").asString());
      tokens.put(name, response.path("token").asString());
    }
  }

  @Override
  public void close() throws IOException {
    for (RawClient client : clients.values()) {
      client.close();
    }
  }
}
