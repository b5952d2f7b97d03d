package holdfast.tools;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.cluster.Commands;
import holdfast.cluster.ServerProcesses;
import holdfast.cluster.TestJvm;
import holdfast.cluster.Writer;
import holdfast.protocol.FreePorts;
import holdfast.protocol.IrcSocket;
import holdfast.protocol.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// A cluster in which some servers run an older version. Upgrades the servers one by one, and
/// exercises all of them at each stage. When you change a rule, add it to `ChangedRules`, and make
/// `RandomWrites` reach it.
final class MixedVersions {
  private static final String ROOM = "#mixed";
  private static final String THREAD = "{'conversation':'" + ROOM + "','seq':1}";
  private static final String SEEN = "{'conversation':'" + ROOM + "','seqs':[1]}";
  private static final String USER = "upgrader";
  private static final String KEEP = "log.keep=1MiB";
  private static final String CREDENTIALS =
      "{'username':'%s','password':'%s'}".formatted(USER, Writer.PASSWORD);

  private final ServerProcesses servers;
  private final Path oldJar;
  private final Set<Integer> upgraded = new TreeSet<>();
  private final Map<Integer, Integer> webPorts = new HashMap<>();
  private final Map<Integer, Integer> ircPorts = new HashMap<>();
  private int messages;

  private MixedVersions(ServerProcesses servers, Path oldJar) {
    this.servers = servers;
    this.oldJar = oldJar;
  }

  /// Starts all servers with the older version.
  static MixedVersions start(ServerProcesses servers, Path oldJar)
      throws IOException, InterruptedException {
    MixedVersions started = new MixedVersions(servers, oldJar);
    for (int number : servers.all()) {
      servers.configure(number, ServerProcesses.LONG_ELECTION_TIMEOUT, KEEP);
      started.start(number);
    }
    servers.awaitPrimary();
    try (RawClient client = RawClient.connect(servers.clientPort(1))) {
      client.ok("REGISTER", CREDENTIALS);
      client.ok("LOGIN", CREDENTIALS);
      client.ok("CREATE_ROOM", "{'room':'" + ROOM + "'}");
      client.ok("SEND", "{'to':'" + ROOM + "','text':'question'}");
      client.ok("SEND", "{'to':'" + ROOM + "','text':'answer','reply_to':1}");
      client.ok("SEND", "{'to':'" + ROOM + "','text':'thanks','reply_to':2}");
    }
    return started;
  }

  /// Starts a server with the version that it ran last.
  void start(int number) throws IOException {
    servers.useJar(upgraded.contains(number) ? TestJvm.JAR : oldJar);
    servers.start(number);
  }

  /// Stops a server gracefully if it is running, and starts it with the current version and with
  /// web and IRC ports.
  void upgrade(int number) throws IOException, InterruptedException {
    if (servers.isAlive(number)) {
      stop(number);
    }
    int webPort = FreePorts.take(1).getFirst();
    int ircPort = FreePorts.take(1).getFirst();
    webPorts.put(number, webPort);
    ircPorts.put(number, ircPort);
    // Servers on one machine use consecutive ports, starting at the configured one.
    servers.configure(
        number,
        ServerProcesses.LONG_ELECTION_TIMEOUT,
        KEEP,
        "web.address=127.0.0.1:" + webPort,
        "irc.port=" + (ircPort - number + 1));
    upgraded.add(number);
    start(number);
  }

  /// Stops a server gracefully and starts the older version on its data. Returns true if it serves
  /// clients. Otherwise it has exited or the other servers reject it, and its log says why.
  boolean downgrade(int number) throws IOException, InterruptedException {
    stop(number);
    upgraded.remove(number);
    start(number);
    ServerProcesses.await(
        "server " + number + " serves with the older version, is rejected, or exits",
        () ->
            !servers.isAlive(number)
                || isRejected(number)
                || servers.hello(number).filter(hello -> hello.has("primary")).isPresent());
    return servers.isAlive(number) && !isRejected(number);
  }

  /// Returns whether the other servers reject this one. If the schema is unchanged, the older
  /// version can open the data, but an upgraded cluster does not accept its links.
  private boolean isRejected(int number) throws IOException {
    return servers.logText(number).contains("server " + number + " runs an older version of");
  }

  void stop(int number) throws IOException, InterruptedException {
    servers.signal(number, "TERM");
    assertEquals(0, servers.awaitExit(number), "exit status after SIGTERM");
  }

  String web(int number) {
    return "http://127.0.0.1:" + webPorts.get(number);
  }

  /// Sends reads and writes to each server. Afterwards every server must still be able to apply the
  /// log.
  void exercise() throws IOException, InterruptedException {
    for (int number : servers.all()) {
      ask(number, "ELECTIONS", "{}");
      ask(number, "SET_TOPIC", "{'room':'" + ROOM + "','topic':'mixed'}");
      ask(number, "REPLIES", THREAD);
      ask(number, "MENTIONS", "{}");
      ask(number, "MUTE_THREAD", THREAD);
      ask(number, "MARK_SEEN", SEEN);
      if (upgraded.contains(number)) {
        sendByIrc(number);
      }
    }
    for (int number : servers.all()) {
      assertTrue(servers.isAlive(number), "server " + number + " has exited");
      assertFalse(
          servers.status(number).toString().contains("newer version"),
          () -> "server " + number + " received a command that it cannot read");
    }
  }

  /// Sends a message with each release's console to server `number`, and reads it with the other's.
  /// Also lists the accounts with each release's command.
  void exerciseClients(int number) throws IOException, InterruptedException {
    for (List<Path> jars : List.of(List.of(oldJar, TestJvm.JAR), List.of(TestJvm.JAR, oldJar))) {
      String text = "by console " + ++messages;
      console(jars.getFirst(), number, text, "--to=" + ROOM);
      String history = console(jars.getLast(), number, "/history " + ROOM, "--batch");
      assertTrue(history.contains(text), history);
      String accounts = Commands.okWith(jars.getFirst(), servers, "user", "list");
      assertTrue(accounts.contains(USER), accounts);
    }
  }

  private String console(Path jar, int number, String line, String mode)
      throws IOException, InterruptedException {
    return Commands.okWithInput(
        jar,
        servers,
        Writer.PASSWORD + "\n" + line + "\n",
        "chat",
        "--user=" + USER,
        "--server=127.0.0.1:" + servers.clientPort(number),
        mode);
  }

  /// Writes 12 MB, so that the log is compacted and a member that is down needs a snapshot.
  void outgrowLog(int number) throws IOException {
    try (RawClient client = RawClient.connect(servers.clientPort(number))) {
      client.setTimeoutMs(30_000);
      client.ok("LOGIN", CREDENTIALS);
      for (int i = 0; i < 1_500; i++) {
        client.ok("SEND", "{'to':'@%s','text':'%s'}".formatted(USER, "x".repeat(8_000)));
      }
    }
  }

  /// Checks that each server accepts the new writes and shows the thread that the older version
  /// stored. All servers must have been upgraded.
  void checkFullyUpgraded() throws IOException, InterruptedException {
    for (int number : servers.all()) {
      ask(number, "MUTE_THREAD", THREAD);
      ask(number, "MARK_SEEN", SEEN);
      try (RawClient client = RawClient.connect(servers.clientPort(number))) {
        client.ok("LOGIN", CREDENTIALS);
        assertEquals(2, client.ok("REPLIES", THREAD).at("/first/thread/replies").asInt());
      }
    }
  }

  /// Retries a step until it succeeds, since servers may be busy or changing roles.
  static void retry(String what, ServerProcesses.Condition step) throws InterruptedException {
    List<AssertionError> last = new ArrayList<>();
    try {
      ServerProcesses.await(
          what,
          () -> {
            try {
              return step.holds();
            } catch (AssertionError e) {
              last.clear();
              last.add(e);
              return false;
            }
          });
    } catch (AssertionError e) {
      last.forEach(e::addSuppressed);
      throw e;
    }
  }

  /// Sends a request to a server, which must accept it.
  private void ask(int number, String type, String payload) throws InterruptedException {
    retry(
        type + " at server " + number,
        () -> {
          try (RawClient client = RawClient.connect(servers.clientPort(number))) {
            client.ok("LOGIN", CREDENTIALS);
            client.ok(type, payload);
            return true;
          }
        });
  }

  /// Sends a message by IRC, and checks that it arrives on every server.
  private void sendByIrc(int number) throws IOException, InterruptedException {
    String text = "by IRC " + ++messages;
    retry(
        "IRC at server " + number,
        () -> {
          try (IrcSocket irc =
              IrcSocket.signIn(ircPorts.get(number), USER, Writer.PASSWORD, "echo-message")) {
            irc.send("PRIVMSG " + ROOM + " :" + text);
            irc.until(text);
            return true;
          }
        });
    for (int other : servers.all()) {
      retry(
          "the message '" + text + "' on server " + other,
          () -> {
            try (RawClient client = RawClient.connect(servers.clientPort(other))) {
              client.ok("LOGIN", CREDENTIALS);
              return client
                  .ask("HISTORY", "{'conversation':'" + ROOM + "'}", "'read':'linearizable'")
                  .toString()
                  .contains(text);
            }
          });
    }
  }
}
