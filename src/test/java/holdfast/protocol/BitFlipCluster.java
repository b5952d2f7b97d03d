package holdfast.protocol;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.api.EventCursor;
import holdfast.config.ServerConfig;
import holdfast.node.repair.Scrubber;
import holdfast.protocol.TestServers.TestUser;
import holdfast.replication.log.ServerId;
import holdfast.server.Server;
import holdfast.server.StartException;
import holdfast.storage.RawSql;
import holdfast.storage.sqlite.DataDirectory;
import holdfast.storage.sqlite.Sqlite;
import holdfast.util.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/// The cluster that `BitFlipTest` corrupts. It holds a small chat with a compacted log, and is
/// reset before each seed. A server that requests a restart is restarted, as the `server` command
/// would do. Queries to an unavailable server return an empty result or false.
final class BitFlipCluster {
  static final int FILES = 2;

  private static final int ROUNDS = 25;

  /// The number of 32 KB edits, which together exceed `log.keep`. It is fixed, so that ids are the
  /// same in every run.
  private static final int LONG_EDITS = 48;

  private static final Scrubber.Settings SCRUB =
      new Scrubber.Settings(Duration.ZERO, Duration.ofSeconds(6), 0);

  private final TestServers servers;
  private final Path original;
  private final List<TestUser> users = new ArrayList<>();
  private final List<Conversation> conversations = new ArrayList<>();
  private final Set<String> texts = new TreeSet<>();
  private final Map<String, byte[]> files = new HashMap<>();
  private final Map<Integer, FutureTask<Integer>> exits = new HashMap<>();
  private final Map<Integer, String> failures = new HashMap<>();
  private String clusterId = "";
  private boolean isCrashed;

  /// A conversation of two users. All its messages contain the word `secret`. One flipped bit
  /// cannot turn that word into the secret of another conversation.
  private record Conversation(Optional<String> room, TestUser one, TestUser other, String secret) {
    boolean has(TestUser user) {
      return one.equals(user) || other.equals(user);
    }

    String nameFor(TestUser user) {
      return room.orElse("@" + (user.equals(one) ? other : one).name());
    }
  }

  private BitFlipCluster(TestServers servers, Path original) {
    this.servers = servers;
    this.original = original;
  }

  /// Starts `size` servers, fills them with data, and stops them.
  static BitFlipCluster prepare(Path tempDir, int size) throws Exception {
    return prepare(tempDir, size, false);
  }

  /// Like `prepare`, but keeps the databases as a crash after a checkpoint leaves them. The log of
  /// a single server is not compacted.
  static BitFlipCluster prepareCrashed(Path tempDir, int size) throws Exception {
    return prepare(tempDir, size, true);
  }

  private static BitFlipCluster prepare(Path tempDir, int size, boolean isCrashed)
      throws Exception {
    try (TestServers servers =
        TestServers.startWithScrub(
            tempDir, size, SCRUB, "log.keep=1MiB", "web.address=127.0.0.1:0")) {
      BitFlipCluster cluster = new BitFlipCluster(servers, tempDir.resolve("original"));
      cluster.isCrashed = isCrashed;
      cluster.fill();
      for (int number = 1; number <= size; number++) {
        int each = number;
        await()
            .until(() ->
                cluster.textsAt(each).containsAll(cluster.texts) && cluster.deliversFiles(each));
      }
      Map<Path, byte[]> crashed = isCrashed ? cluster.openDatabases() : Map.of();
      servers.closeAll();
      Path database = cluster.directory(1).resolve(DataDirectory.MAIN);
      cluster.clusterId = RawSql.strings(database, "SELECT cluster_id FROM state").getFirst();
      for (Map.Entry<Path, byte[]> file : crashed.entrySet()) {
        Files.write(file.getKey(), file.getValue());
      }
      copy(servers.config().dataDir(), cluster.original);
      return cluster;
    }
  }

  /// Returns the content of each database and its write-ahead log, after a checkpoint.
  private Map<Path, byte[]> openDatabases() throws IOException {
    Map<Path, byte[]> contents = new HashMap<>();
    for (int number = 1; number <= size(); number++) {
      Path database = directory(number).resolve(DataDirectory.MAIN);
      try (Sqlite writer = Sqlite.open(database, 100);
          Sqlite checkpointer = Sqlite.open(database, 100)) {
        // Keep the server from writing.
        writer.begin();
        await()
            .until(() -> {
              Sqlite.WalState wal = checkpointer.checkpoint(Sqlite.CheckpointMode.PASSIVE);
              return wal.pages() > 0 && wal.pages() == wal.copied();
            });
        for (Path file : List.of(database, DataDirectory.withSuffix(database, "-wal"))) {
          contents.put(file, Files.readAllBytes(file));
        }
        writer.rollBack();
      }
    }
    return contents;
  }

  boolean isCrashed() {
    return isCrashed;
  }

  private void fill() throws Exception {
    for (String name : List.of("ann", "bob", "eve")) {
      users.add(servers.register(name));
    }
    TestUser ann = users.get(0);
    conversations.add(new Conversation(Optional.of("#town"), ann, users.get(1), "apricot"));
    conversations.add(new Conversation(Optional.of("#den"), ann, users.get(2), "blueberry"));
    conversations.add(new Conversation(Optional.empty(), ann, users.get(1), "cucumber"));
    conversations.add(new Conversation(Optional.empty(), ann, users.get(2), "dandelion"));
    try (RawClient client = servers.as(ann, 1)) {
      if (!isCrashed || size() > 1) {
        forceCompaction(client, "@" + ann.name());
      }
      for (Conversation conversation : conversations.subList(0, 2)) {
        client.ok("CREATE_ROOM", "{'room':'%s'}".formatted(conversation.nameFor(ann)));
        try (RawClient other = servers.as(conversation.other, 1)) {
          other.ok("JOIN_ROOM", "{'room':'%s'}".formatted(conversation.nameFor(ann)));
        }
      }
      for (int round = 0; round < ROUNDS; round++) {
        for (Conversation conversation : conversations) {
          String text =
              "word %s %d @%s".formatted(conversation.secret, round, conversation.other.name());
          client.ok("SEND", "{'to':'%s','text':'%s'}".formatted(conversation.nameFor(ann), text));
          texts.add(text);
        }
        client.discardEvents();
      }
      for (Conversation conversation : conversations.subList(0, FILES)) {
        byte[] content = FileClient.image(3_000 + files.size());
        files.put(FileClient.send(client, conversation.nameFor(ann), content), content);
        client.ok("PIN", "{'room':'%s','seq':2}".formatted(conversation.nameFor(ann)));
      }
    }
    for (Conversation conversation : conversations) {
      try (RawClient client = servers.as(conversation.other, 1)) {
        String message =
            "'conversation':'%s','seq':3".formatted(conversation.nameFor(conversation.other));
        client.ok("SAVE", "{%s}".formatted(message));
        client.ok("REACT", "{%s,'emoji':'+'}".formatted(message));
        client.ok("MARK_READ", "{%s}".formatted(message));
      }
    }
  }

  /// Writes until the log is compacted. It uses edits, because they grow the log but not the
  /// database.
  private void forceCompaction(RawClient client, String notes) throws IOException {
    client.ok("SEND", "{'to':'%s','text':'draft'}".formatted(notes));
    String edit = "{'conversation':'%s','seq':1,'text':'%s'}";
    for (int i = 0; i < LONG_EDITS; i++) {
      client.ok("EDIT", edit.formatted(notes, "\ud83d\ude00".repeat(8_000)));
      client.discardEvents();
    }
    for (int number = 1; number <= size(); number++) {
      Path first = directory(number).resolve("log/0000000001");
      await("a compaction").until(() -> Files.notExists(first));
    }
    client.ok("EDIT", edit.formatted(notes, "final"));
  }

  int size() {
    return servers.size();
  }

  ServerConfig config() {
    return servers.config();
  }

  Path directory(int number) {
    return config().directory(new ServerId(number));
  }

  /// Returns the texts of all acknowledged messages.
  Set<String> texts() {
    return texts;
  }

  // ---- the disks

  /// Restores the original data directories.
  void reset() throws IOException {
    Directories.deleteRecursively(config().dataDir());
    copy(original, config().dataDir());
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path path : all.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)));
      }
    }
  }

  static List<Path> filesIn(Path tempDir) throws IOException {
    try (Stream<Path> all = Files.walk(tempDir)) {
      return all.filter(Files::isRegularFile).sorted().toList();
    }
  }

  /// Returns true if any file of the stopped servers, other than a log file, contains these bytes.
  boolean isOnDisk(byte[] content) {
    String sought = new String(content, StandardCharsets.ISO_8859_1);
    try {
      for (Path file : filesIn(config().dataDir())) {
        if (!file.getParent().endsWith(DataDirectory.LOG)
            && Files.readString(file, StandardCharsets.ISO_8859_1).contains(sought)) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  // ---- the processes

  void startAll() {
    failures.clear();
    for (int number = 1; number <= size(); number++) {
      start(number);
    }
  }

  private void start(int number) {
    try {
      servers.restart(number);
      exits.put(number, new FutureTask<>(servers.server(number)::awaitExit));
      Thread.startVirtualThread(exits.get(number));
    } catch (StartException e) {
      if (e.exitCode() == Server.RESTART) {
        start(number);
      } else {
        failures.put(number, e.getMessage());
      }
    }
  }

  private void supervise() {
    for (int number : List.copyOf(exits.keySet())) {
      if (exits.get(number).isDone()) {
        int status = exits.remove(number).resultNow();
        servers.server(number).close();
        if (status == Server.RESTART) {
          start(number);
        } else {
          failures.put(number, "it has stopped with status " + status);
        }
      }
    }
  }

  void stopAll() {
    exits.clear();
    servers.closeAll();
  }

  /// Returns the reason why a server failed to start or has exited, or empty if it is running.
  Optional<String> failure(int number) {
    supervise();
    return Optional.ofNullable(failures.get(number));
  }

  boolean isServing(int number) {
    return failure(number).isEmpty() && servers.server(number).isServing();
  }

  // ---- queries

  /// Runs a query. Returns empty if the server is down or responds with an unexpected error.
  private <T> Optional<T> attempt(Callable<T> query) {
    supervise();
    try {
      return Optional.of(query.call());
    } catch (Exception | AssertionError e) {
      return Optional.empty();
    }
  }

  private RawClient signIn(TestUser user, int number) throws IOException {
    RawClient client = servers.client(number);
    try {
      if (!isOk(client.ask("LOGIN", "{'token':'%s'}".formatted(user.token())))) {
        RawClient.okPayload(client.ask("LOGIN", TestServers.credentials(user.name())));
      }
      return client;
    } catch (IOException | AssertionError e) {
      client.close();
      throw e;
    }
  }

  private static boolean isOk(JsonNode reply) {
    return reply.path("type").asString().equals("OK");
  }

  /// Returns the texts that all users together find in their histories. Each user also tries every
  /// other kind of read. Fails if a user can see a message of another user's conversation.
  Set<String> textsAt(int number) {
    Set<String> found = new TreeSet<>();
    for (TestUser user : users) {
      List<JsonNode> seen = new ArrayList<>();
      Optional<Boolean> _ = attempt(() -> found.addAll(readAll(user, number, seen)));
      String all = seen.toString();
      for (Conversation conversation : conversations) {
        assertFalse(
            !conversation.has(user) && all.contains(conversation.secret),
            () -> user.name() + " sees " + all);
      }
    }
    return found;
  }

  private List<String> readAll(TestUser user, int number, List<JsonNode> seen) throws IOException {
    try (RawClient client = signIn(user, number)) {
      List<String> history = new ArrayList<>();
      for (Conversation conversation : conversations) {
        String name = conversation.nameFor(user);
        seen.add(client.ask("HISTORY", "{'conversation':'%s','limit':100}".formatted(name)));
        history.addAll(seen.getLast().findValuesAsString("text"));
        if (conversation.room.isPresent()) {
          seen.add(client.ask("PINS", "{'room':'%s'}".formatted(name)));
        }
      }
      seen.add(client.ask("CONVERSATIONS", "{}"));
      seen.add(client.ask("SAVED", "{}"));
      seen.add(client.ask("MENTIONS", "{}"));
      seen.add(client.ask("SEARCH", "{'query':'word','limit':100}"));
      if (!clusterId.isEmpty()) {
        client.send("SYNC", "{'cursor':'%s'}".formatted(EventCursor.text(clusterId, 1, 0)));
        do {
          seen.add(client.next());
        } while (!seen.getLast().has("id"));
      }
      return history;
    }
  }

  /// Sends a message to each conversation, and returns true if all are acknowledged.
  boolean writeEverywhere(int number) {
    return attempt(
            () -> {
              try (RawClient client = signIn(users.getFirst(), number)) {
                for (Conversation conversation : conversations) {
                  String to = conversation.nameFor(users.getFirst());
                  client.ok(
                      "SEND", "{'to':'%s','text':'new %s'}".formatted(to, conversation.secret));
                }
                return true;
              }
            })
        .isPresent();
  }

  /// Returns true if SEARCH finds every message.
  boolean findsAll(int number) {
    Set<String> found = new TreeSet<>();
    Optional<Boolean> _ =
        attempt(() -> {
          try (RawClient client = signIn(users.getFirst(), number)) {
            for (Conversation conversation : conversations) {
              String query = "{'query':'word %s','limit':50}".formatted(conversation.secret);
              found.addAll(client.ok("SEARCH", query).findValuesAsString("text"));
            }
            return true;
          }
        });
    return found.containsAll(texts);
  }

  /// Returns true if every file can be downloaded. Fails if a download has the wrong content.
  boolean deliversFiles(int number) {
    boolean hasAll = true;
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      Optional<byte[]> delivered = attempt(() -> download(number, file.getKey()));
      delivered.ifPresent(bytes -> assertEquals(-1, Arrays.mismatch(file.getValue(), bytes)));
      hasAll &= delivered.isPresent();
    }
    return hasAll;
  }

  private byte[] download(int number, String id) throws IOException {
    try (RawClient client = signIn(users.getFirst(), number)) {
      String address = servers.server(number).web().orElseThrow() + FileClient.link(client, id);
      try (InputStream in = URI.create(address).toURL().openStream()) {
        return in.readAllBytes();
      }
    }
  }

  /// Returns true if CHECK finds identical tables on both servers and, unless `ignoresFaults` is
  /// set, no fault on the first.
  boolean isCheckedEqual(int number, int other, boolean ignoresFaults) {
    return attempt(
            () -> {
              try (RawClient first = servers.operator(number);
                  RawClient second = servers.operator(other)) {
                JsonNode checked = first.ok("CHECK", "{}");
                JsonNode compared =
                    second.ok("CHECK", "{'log_index':%s}".formatted(checked.path("log_index")));
                return (ignoresFaults || checked.path("faults").isEmpty())
                    && checked.path("tables").equals(compared.path("tables"));
              }
            })
        .orElse(false);
  }

  String warning(int number) {
    return attempt(
            () -> {
              try (RawClient operator = servers.operator(number)) {
                return operator.ok("STATUS", "{}").path("warning").asString("");
              }
            })
        .orElse("");
  }
}
