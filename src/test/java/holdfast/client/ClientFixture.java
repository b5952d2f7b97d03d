package holdfast.client;

import holdfast.util.Backoff;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/// Two fake servers, 1 and 2, and clients that know only the address of server 1 at first.
public abstract class ClientFixture {
  /// Long timeouts, so that a loaded machine does not look like a dead server.
  public static final ClientTimeouts LONG_TIMEOUTS =
      timing(Duration.ofSeconds(30), Duration.ofSeconds(30), Duration.ofSeconds(60));

  /// Short timeouts, for tests with silent servers.
  static final ClientTimeouts SHORT_TIMEOUTS =
      timing(Duration.ofMillis(100), Duration.ofMillis(500), Duration.ofSeconds(60));

  FakeCluster cluster;
  FakeServer first;
  FakeServer second;
  final RecordingListener recorded = new RecordingListener();
  private final List<ChatClient> clients = new ArrayList<>();

  static ClientTimeouts timing(Duration pingAfter, Duration pingTimeout, Duration requestTimeout) {
    return new ClientTimeouts(
        pingAfter,
        pingTimeout,
        pingTimeout,
        Duration.ofSeconds(60),
        Duration.ofSeconds(60),
        Duration.ofSeconds(5),
        Duration.ofMillis(5),
        Duration.ofMillis(50),
        new Backoff(Duration.ofMillis(10), Duration.ofMillis(200)),
        Duration.ofSeconds(5),
        Duration.ofSeconds(1),
        requestTimeout);
  }

  @BeforeEach
  void startServers() {
    cluster = new FakeCluster();
    cluster.account("alice", "correct horse");
    first = cluster.server("1");
    second = cluster.server("2");
  }

  @AfterEach
  void stopAll() {
    clients.forEach(ChatClient::close);
    cluster.close();
  }

  /// Opens a client that is not signed in.
  ChatClient client(ClientTimeouts timeouts) {
    ChatClient client =
        ChatClient.open(new ClientSettings(List.of(first.address()), "test", timeouts), recorded);
    clients.add(client);
    return client;
  }

  /// Opens a client and signs in as alice on server 1.
  ChatClient alice(ClientTimeouts timeouts) {
    ChatClient client = client(timeouts);
    get(client.login("alice", "correct horse"));
    recorded.next(Notice.Connected.class);
    return client;
  }

  /// Waits for a response.
  static <T> T get(CompletableFuture<T> reply) {
    try {
      return reply.get(FakeServer.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      throw new AssertionError(e.getCause());
    } catch (TimeoutException | InterruptedException e) {
      throw new AssertionError("no reply", e);
    }
  }

  /// Waits for a failure.
  static ChatException failure(CompletableFuture<?> reply) {
    try {
      Object payload = reply.get(FakeServer.TIMEOUT_SECONDS, TimeUnit.SECONDS);
      throw new AssertionError("the request succeeded: " + payload);
    } catch (ExecutionException e) {
      return (ChatException) e.getCause();
    } catch (TimeoutException | InterruptedException e) {
      throw new AssertionError("no reply", e);
    }
  }
}
