package peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RpcOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// SOFAJRaft with its default RocksDB log, which syncs every write, and a state machine that keeps
/// the messages in memory. Only the leader accepts writes, so three clients connect to it.
final class JRaft extends Cluster {
  private static final int PORT = 30140;
  private static final int RESPONSE_MS_MAX = 15_000;

  /// The response to an acknowledged write. Any other response describes an error.
  private static final String OK = "OK";

  private static final List<PeerId> PEERS =
      IntStream.range(0, SERVERS).mapToObj(server -> new PeerId(HOST, PORT + server)).toList();

  @Override
  List<String> command(int server, Path directory) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Server.class.getName()));
    command.add(Integer.toString(server));
    return command;
  }

  @Override
  List<Writer> connect() throws Exception {
    List<PeerId> leaders = new ArrayList<>();
    for (PeerId peer : PEERS) {
      try (Client client = new Client(peer)) {
        if (OK.equals(client.rpc.invokeSync(peer.getEndpoint(), "ready?", RESPONSE_MS_MAX))) {
          leaders.add(peer);
        }
      }
    }
    require(leaders.size() == 1, "there is no leader");
    return Stream.<Writer>generate(() -> new Client(leaders.getFirst())).limit(SERVERS).toList();
  }

  private static final class Client implements Writer {
    private final RpcClient rpc = RpcFactoryHelper.rpcFactory().createRpcClient();
    private final PeerId server;

    Client(PeerId server) {
      this.server = server;
      rpc.init(new RpcOptions());
    }

    @Override
    public CompletableFuture<?> write(long id, String value) throws Exception {
      CompletableFuture<Void> result = new CompletableFuture<>();
      rpc.invokeAsync(
          server.getEndpoint(),
          value,
          (response, failure) -> {
            if (OK.equals(response)) {
              result.complete(null);
            } else {
              result.completeExceptionally(
                  new IllegalStateException("response: " + response, failure));
            }
          },
          RESPONSE_MS_MAX);
      return result;
    }

    @Override
    public void close() {
      rpc.shutdown();
    }
  }

  /// A server process. Its argument is the server's number.
  static final class Server extends StateMachineAdapter implements RpcProcessor<String> {
    private final List<String> messages = new ArrayList<>();
    private final CompletableFuture<Node> node = new CompletableFuture<>();

    void main(String[] arguments) throws Exception {
      PeerId self = PEERS.get(Integer.parseInt(arguments[0]));
      Path directory = Files.createDirectory(Path.of("n" + arguments[0]));
      NodeOptions options = new NodeOptions();
      options.setFsm(this);
      options.setLogUri(directory.resolve("log").toString());
      options.setRaftMetaUri(directory.resolve("meta").toString());
      options.setInitialConf(new Configuration(PEERS));
      RpcServer rpc = RaftRpcServerFactory.createRaftRpcServer(self.getEndpoint());
      rpc.registerProcessor(this);
      node.complete(new RaftGroupService("chat", self, options, rpc).start());
    }

    @Override
    public String interest() {
      return String.class.getName();
    }

    @Override
    public void handleRequest(RpcContext context, String message) {
      node.join()
          .apply(
              new Task(
                  ByteBuffer.wrap(message.getBytes(UTF_8)),
                  status -> context.sendResponse(status.isOk() ? OK : status.toString())));
    }

    @Override
    public void onApply(Iterator entries) {
      for (; entries.hasNext(); entries.next()) {
        messages.add(UTF_8.decode(entries.getData().duplicate()).toString());
        if (entries.done() != null) {
          entries.done().run(Status.OK());
        }
      }
    }
  }
}
