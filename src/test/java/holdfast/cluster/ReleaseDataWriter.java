package holdfast.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import holdfast.protocol.FakeProvider;
import holdfast.protocol.FileClient;
import holdfast.protocol.FreePorts;
import holdfast.protocol.RawClient;
import holdfast.protocol.ReleaseClients;
import holdfast.protocol.ReleaseData;
import holdfast.protocol.ReleaseResponses;
import holdfast.protocol.ReleaseWrites;
import holdfast.protocol.TestServers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/// Runs three servers of a release, and stores their files as its [ReleaseData]. The argument is
/// the release's jar.
///
/// The clients write every kind of data twice. The servers end in different states:
///
/// 1. has lost power: its log has both rounds, but its database only the first.
/// 2. was killed after it had applied everything.
/// 3. was stopped gracefully after the first round, and lacks the entries and files of the second.
public final class ReleaseDataWriter {
  private static final int LAGGING = 1;
  private static final int COMPLETE = 2;
  private static final int STOPPED = 3;

  /// Longer jumps of the clocks do not count towards the day for which requests are kept.
  private static final Duration JUMP = Duration.ofHours(11);

  private static final int JUMPS = 16;

  private final ServerProcesses servers;
  private final FaultShim shim;
  private final ReleaseData data;
  private final Path jar;
  private final String release;
  private final List<Integer> webPorts = FreePorts.take(ReleaseData.SERVERS);

  private ReleaseDataWriter(ServerProcesses servers, FaultShim shim, Path jar) throws IOException {
    this.servers = servers;
    this.shim = shim;
    this.data = new ReleaseData(servers.workDirectory());
    this.jar = jar;
    try (JarFile file = new JarFile(jar.toFile())) {
      release = file.getManifest().getMainAttributes().getValue("Implementation-Version");
    }
  }

  public static void main(String[] arguments) throws Exception {
    Duration back = Duration.between(Instant.now(), ReleaseData.WRITTEN);
    try (ServerProcesses servers = ServerProcesses.create(ReleaseData.SERVERS);
        FakeProvider provider =
            ReleaseData.startProvider(InstantSource.offset(InstantSource.system(), back))) {
      FaultShim shim = servers.withFaults();
      shim.advanceClocks(back.minus(JUMP.multipliedBy(JUMPS)));
      new ReleaseDataWriter(servers, shim, Path.of(arguments[0]).toAbsolutePath()).run(provider);
      servers.passed();
    }
  }

  private void run(FakeProvider provider) throws Exception {
    boolean hasSso = ReleaseWrites.isAtLeast(release, "1.1");
    start(hasSso ? data.settingsFor(provider) : List.of());
    Map<Path, byte[]> earlierDatabases;
    try (ReleaseClients clients =
        new ReleaseClients(
            servers.clientPort(COMPLETE),
            "http://127.0.0.1:" + webPorts.get(COMPLETE - 1),
            () -> servers.operator(COMPLETE))) {
      List<String> readers =
          new ArrayList<>(List.of("alice1", "bob1", "carol1", "alice2", "bob2", "carol2"));
      try (RawClient client = RawClient.connect(servers.clientPort(COMPLETE))) {
        client.ok(
            "REGISTER",
            "{'username':'first','password':'%s','general':true}".formatted(TestServers.PASSWORD));
      }
      String cursor = ReleaseResponses.cursor(clients, "first");
      passAWeek(clients);
      readers.add("first");
      if (ReleaseWrites.isAtLeast(release, "1.6")) {
        readers.addAll(List.of("outside1", "married1", "outside2", "married2"));
      }
      if (hasSso) {
        // On a busy machine, a server's first request to the provider can time out.
        await()
            .atMost(Duration.ofSeconds(ServerProcesses.TIMEOUT_SECONDS))
            .untilAsserted(() -> clients.signInAt(provider, ReleaseClients.LINKED));
        readers.add(ReleaseClients.LINKED);
      }
      ReleaseWrites writes = new ReleaseWrites(clients);
      writes.write(1, release);
      Commands.okWith(jar, servers, "check");
      servers.signal(STOPPED, "TERM");
      assertEquals(0, servers.awaitExit(STOPPED));
      servers.awaitPrimary(servers.allBut(STOPPED));
      earlierDatabases = readDatabases(LAGGING);
      writes.write(2, release);
      ReleaseResponses.record(clients, readers, release, 2, cursor).write(data.responsesFile());
      Commands.okWith(jar, servers, "backup", data.backup().toString());
      servers.stopAll();
    }
    for (Map.Entry<Path, byte[]> file : earlierDatabases.entrySet()) {
      Files.write(file.getKey(), file.getValue());
    }
    pack();
  }

  /// Advances the clocks to `ReleaseData.WRITTEN`. Meanwhile a thread's root and a file expire, and
  /// read marks are cleared, if the release can do that.
  private void passAWeek(ReleaseClients clients) throws Exception {
    try (RawClient first = clients.connect("first");
        RawClient operator = servers.operator(COMPLETE)) {
      first.ok("CREATE_ROOM", "{'room':'#fading'}");
      long time =
          first.ok("SEND", "{'to':'#fading','text':'wilted tomatoes'}").path("time").asLong();
      first.ok("SEND", "{'to':'#fading','text':'early reply','reply_to':1}");
      first.ok("REACT", "{'conversation':'#fading','seq':1,'emoji':'👍'}");
      first.ok("PIN", "{'room':'#fading','seq':1}");
      String file = FileClient.upload(first, FileClient.image(200));
      first.ok(
          "SEND",
          "{'to':'#fading','text':'photo','files':[{'file':'%s','name':'a.png'}]}".formatted(file));
      try (RawClient second = RawClient.connect(servers.clientPort(COMPLETE))) {
        second.ok("REGISTER", TestServers.credentials("second"));
        second.ok("LOGIN", TestServers.credentials("second"));
        second.ok("JOIN_ROOM", "{'room':'#fading'}");
        first.ok("SEND", "{'to':'@second','text':'unread'}");
        second.ok("MARK_READ", "{'conversation':'@first','seq':1}");
      }
      for (int jump = 1; jump <= JUMPS; jump++) {
        shim.advanceClocks(JUMP);
        long reached = time + jump * JUMP.toMillis();
        await()
            .pollInterval(Duration.ofSeconds(1))
            .until(() ->
                first.ask("SEND", "{'to':'@first','text':'tick'}").at("/payload/time").asLong(0)
                    >= reached);
      }
      first.ok("SEND", "{'to':'#fading','text':'late reply','reply_to':1}");
      if (ReleaseWrites.isAtLeast(release, "1.5")) {
        operator.ok("SET_RETENTION", "{'days':7}");
        await()
            .until(() ->
                first.ok("HISTORY", "{'conversation':'#fading'}").path("messages").size() == 1);
        operator.ok("SET_RETENTION", "{'days':36500}");
      }
    }
  }

  private void start(List<String> ssoSettings) throws Exception {
    servers.useJar(jar);
    for (int number : servers.all()) {
      List<String> settings = new ArrayList<>(ssoSettings);
      settings.add(ServerProcesses.LONG_ELECTION_TIMEOUT);
      settings.add("web.address=127.0.0.1:" + webPorts.get(number - 1));
      servers.configure(number, settings.toArray(String[]::new));
      servers.start(number);
    }
    servers.awaitPrimary();
  }

  /// Reads a server's databases as a crash would leave them.
  private Map<Path, byte[]> readDatabases(int number) throws Exception {
    Map<Path, byte[]> contents = new HashMap<>();
    servers.signal(number, "STOP");
    try (Stream<Path> files = Files.list(servers.directory(number))) {
      for (Path file : files.filter(one -> one.toString().matches(".*\\.db(-\\w+)?")).toList()) {
        contents.put(file, Files.readAllBytes(file));
      }
    }
    servers.signal(number, "CONT");
    return contents;
  }

  private void pack() throws IOException {
    List<Path> stored = new ArrayList<>();
    try (Stream<Path> files = Files.walk(data.directory())) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        String name = data.directory().relativize(file).toString();
        if (name.matches("(data/|old\\.backup|responses).*")) {
          String content = Files.readString(file, ISO_8859_1);
          assertFalse(content.contains(data.directory().toString()), name + " has a local path");
          stored.add(file);
        }
      }
    }
    data.pack(release, stored);
    System.out.println("stored the data of " + release + " in " + ReleaseData.ARCHIVES);
  }
}
