package peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.maintenance.StatusResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// etcd with its default settings. Each message is one put, and all members receive writes.
final class Etcd extends Cluster {
  private static final int CLIENT_PORT = 30100;
  private static final int PEER_PORT = 30110;
  private static final int STATUS_SECONDS_MAX = 2;

  private static String url(int port) {
    return "http://" + HOST + ":" + port;
  }

  @Override
  List<String> command(int server, Path directory) {
    String members =
        IntStream.range(0, SERVERS)
            .mapToObj(each -> "n" + each + "=" + url(PEER_PORT + each))
            .collect(Collectors.joining(","));
    return List.of(
        "etcd",
        "--name=n" + server,
        "--listen-client-urls=" + url(CLIENT_PORT + server),
        "--advertise-client-urls=" + url(CLIENT_PORT + server),
        "--listen-peer-urls=" + url(PEER_PORT + server),
        "--initial-advertise-peer-urls=" + url(PEER_PORT + server),
        "--initial-cluster=" + members,
        "--log-level=error");
  }

  @Override
  List<Writer> connect() throws Exception {
    List<String> urls = new ArrayList<>();
    for (int server = 0; server < SERVERS; server++) {
      String url = url(CLIENT_PORT + server);
      try (Client client = Client.builder().endpoints(url).build()) {
        StatusResponse status =
            client
                .getMaintenanceClient()
                .statusMember(url)
                .get(STATUS_SECONDS_MAX, TimeUnit.SECONDS);
        require(status.getLeader() != 0, "there is no leader");
        urls.add(status.getLeader() == status.getHeader().getMemberId() ? 0 : urls.size(), url);
      }
    }
    return urls.stream()
        .<Writer>map(url -> new Puts(Client.builder().endpoints(url).build()))
        .toList();
  }

  private record Puts(Client client) implements Writer {
    @Override
    public CompletableFuture<?> write(long id, String value) {
      return client
          .getKVClient()
          .put(ByteSequence.from("chat/" + id, UTF_8), ByteSequence.from(value, UTF_8));
    }

    @Override
    public void close() {
      client.close();
    }
  }
}
