package holdfast.config;

import static holdfast.util.Facts.assertMentions;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import holdfast.config.ServerConfig.EncryptionConfig;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.util.Facts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ServerConfigTest {
  private static final String ONE = "server.1=127.0.0.1:8091:8081\n";
  private static final String SECRET = "cluster.secret=0123456789abcdef\n";

  @TempDir Path temp;

  private ServerConfig load(String text, Map<String, String> environment, String... sets)
      throws IOException, ConfigException {
    Path file = temp.resolve("servers.properties");
    Files.writeString(file, text);
    return ServerConfig.load(file, environment, List.of(sets));
  }

  private ServerConfig load(String text) throws IOException, ConfigException {
    return load(text, Map.of());
  }

  /// Returns the exception's message without the test's directory.
  private String errorOf(String text, Map<String, String> environment, String... sets) {
    return assertThrows(ConfigException.class, () -> load(text, environment, sets))
        .getMessage()
        .replace(temp + "/", "");
  }

  private String errorOf(String text) {
    return errorOf(text, Map.of());
  }

  private static void assertSecret(String text, ServerConfig config) {
    assertEquals(text, config.secret().orElseThrow().text());
  }

  @Test
  void theProjectsFileListsFiveServersOnLoopbackWithDefaults() throws ConfigException {
    ServerConfig config = ServerConfig.load(Path.of("servers.properties"), Map.of(), List.of());
    assertEquals(5, config.servers().size());
    for (Member member : config.servers()) {
      int id = member.id().value();
      assertEquals(
          new Member(new ServerId(id), "127.0.0.1", 8090 + id, 8080 + id, true, Optional.empty()),
          member);
    }
    assertEquals("holdfast", config.clusterName());
    assertEquals(Optional.empty(), config.secret());
    assertEquals(Path.of("data").toAbsolutePath(), config.dataDir());
  }

  @Test
  void missingKeysHaveTheDocumentedDefaults() throws Exception {
    ServerConfig config = load(ONE);
    assertEquals(Duration.ofMillis(600), config.electionTimeoutMin());
    assertEquals(Duration.ofMillis(1200), config.electionTimeoutMax());
    assertEquals(Duration.ofSeconds(5), config.requestTimeout());
    assertEquals(256L << 20, config.logKeepBytes());
    assertEquals(Duration.ofDays(180), config.tokenLifetime());
    assertEquals(16_384, config.connectionsMax());
    assertEquals(Duration.ofMinutes(10), config.idleTimeout());
  }

  @Test
  void oneElectionTimeoutMeansUpToTwiceThatTime() throws Exception {
    ServerConfig config = load(ONE + "election.timeout=1500ms\n");
    assertEquals(Duration.ofMillis(1500), config.electionTimeoutMin());
    assertEquals(Duration.ofSeconds(3), config.electionTimeoutMax());
  }

  @ParameterizedTest
  @CsvSource({"120000ms,120000", "90s,90000", "5m,300000", "24h,86400000", "1d,86400000"})
  void durationsAreParsedInEveryUnit(String text, long millis) throws Exception {
    assertEquals(
        Duration.ofMillis(millis), load(ONE + "token.lifetime=" + text + "\n").tokenLifetime());
  }

  @ParameterizedTest
  @CsvSource({
    "8388608,8388608",
    "8388608B,8388608",
    "8192KiB,8388608",
    "8MiB,8388608",
    "2GiB,2147483648"
  })
  void sizesAreParsedInEveryUnit(String text, long bytes) throws Exception {
    assertEquals(bytes, load(ONE + "log.keep=" + text + "\n").logKeepBytes());
  }

  @ParameterizedTest
  @CsvSource({
    "oidc.issuer=https://a.example.org oidc.client=c, oidc.allow",
    "oidc.allow=any oidc.client=c, oidc.issuer",
    "oidc.issuer=http://a.example.org oidc.client=c oidc.allow=any, HTTPS",
    "oidc.issuer=https://a.example.org oidc.client=c oidc.allow=staff, groups=staff",
    "oidc.issuer=https://a.example.org oidc.client=c oidc.allow=, groups=staff"
  })
  void singleSignOnNeedsASecureIssuerAndAnAllowList(String lines, String hint) {
    Facts.assertMentions(errorOf(ONE + lines.replace(' ', '\n')), hint);
  }

  @Test
  void setOverridesEnvironmentAndEnvironmentOverridesFile() throws Exception {
    String file = ONE + "election.timeout=700ms\nrequest.timeout=1s\nidle.timeout=1m\n";
    Map<String, String> environment =
        Map.of("HOLDFAST_ELECTION_TIMEOUT", "800ms", "HOLDFAST_REQUEST_TIMEOUT", "2s");
    ServerConfig config = load(file, environment, "election.timeout=900ms");
    assertEquals(Duration.ofMillis(900), config.electionTimeoutMin());
    assertEquals(Duration.ofSeconds(2), config.requestTimeout());
    assertEquals(Duration.ofMinutes(1), config.idleTimeout());
  }

  @Test
  void environmentAndSetCanChangeAServersAddress() throws Exception {
    ServerConfig config =
        load(
            ONE + "server.2=127.0.0.1:8092:8082\n",
            Map.of("HOLDFAST_SERVER_1", "127.0.0.1:9091:9081"),
            "server.2=[::1]:9092:9082");
    assertEquals(9091, config.server(new ServerId(1)).clientPort());
    assertEquals("::1", config.server(new ServerId(2)).host());
  }

  @Test
  void unrelatedVariablesAreIgnored() throws Exception {
    Map<String, String> environment =
        Map.of(
            "HOLDFAST_SERVICE_HOST", "10.0.0.1",
            "HOLDFAST_LOG", "DEBUG",
            "HOLDFAST_JAVA_OPTS", "-Xmx1g",
            "PATH", "/bin");
    assertEquals(1, load(ONE, environment).servers().size());
  }

  /// A service may be named `holdfast-tls`, `holdfast-metrics` or `holdfast-data-dir`.
  @ParameterizedTest
  @ValueSource(strings = {"", "_TLS", "_METRICS", "_DATA_DIR", "_SERVER_1"})
  void variablesCreatedByKubernetesAreIgnored(String service) throws Exception {
    String name = "HOLDFAST" + service;
    Map<String, String> environment =
        Map.of(
            name + "_SERVICE_HOST", "10.0.0.1",
            name + "_SERVICE_PORT", "8091",
            name + "_SERVICE_PORT_CLIENTS", "8091",
            name + "_PORT", "tcp://10.0.0.1:8091",
            name + "_PORT_8091_TCP", "tcp://10.0.0.1:8091",
            name + "_PORT_8091_TCP_PROTO", "tcp",
            name + "_PORT_8091_TCP_PORT", "8091",
            name + "_PORT_8091_TCP_ADDR", "10.0.0.1");
    assertEquals(load(ONE), load(ONE, environment));
  }

  @Test
  void serversAreOrderedByNumber() throws Exception {
    ServerConfig config =
        load("server.10=127.0.0.1:1:2\nserver.9=127.0.0.1:3:4\nserver.4095=127.0.0.1:5:6\n");
    assertEquals(List.of(9, 10, 4095), config.servers().stream().map(m -> m.id().value()).toList());
  }

  @Test
  void commentsBlankLinesAndSpacesAreIgnored() throws Exception {
    ServerConfig config = load("\uFEFF# a\r\n! b\r\n\r\n  server.1 = 127.0.0.1:8091:8081 \r\n");
    assertEquals("127.0.0.1", config.server(new ServerId(1)).host());
  }

  @Test
  void pathsAreRelativeToTheFile() throws Exception {
    Files.writeString(temp.resolve("the.secret"), "a secret of the cluster\nand more\n");
    ServerConfig config = load(ONE + "data.dir=../d\ncluster.secret.file=the.secret\n");
    assertEquals(temp.toAbsolutePath().resolveSibling("d"), config.dataDir());
    assertEquals(
        temp.toAbsolutePath().resolveSibling("d/server-1"), config.directory(new ServerId(1)));
    assertSecret("a secret of the cluster", config);
  }

  @ParameterizedTest
  @ValueSource(strings = {"~/hf", "~", "$HOME/hf", "${HOME}/hf", "\"data\"", "'data'"})
  void aPathWithShellSyntaxIsRejectedWithAnAlternative(String path) throws Exception {
    assertMentions(
        errorOf(ONE + "data.dir=" + path + "\n"),
        "servers.properties:2: data.dir=" + path,
        "not expanded",
        "./" + path);
    assertEquals(temp.resolve(path), load(ONE + "data.dir=./" + path + "\n").dataDir());
  }

  @Test
  void aCommentAfterAPathIsRejected() throws Exception {
    String line = "data.dir=data  # fast disk";
    String sentence = "servers.properties:2: " + line + ": a comment needs a line of its own";
    assertEquals(sentence, errorOf(ONE + line + "\n"));
    assertEquals(temp.resolve("c#"), load(ONE + "data.dir=c#\n").dataDir());
  }

  @Test
  void everyMachineKnowsTheWebUrlOfEachServer() throws Exception {
    String two = SECRET + "server.1=10.0.0.1:8091:8081\nserver.2=10.0.0.2:8091:8081\n";
    assertEquals(List.of(), pages(two + "web.address=off\n"));
    assertEquals(List.of(), pages(two), "only their own machines reach them");
    assertEquals(
        List.of("https://10.0.0.1:8191", "https://10.0.0.2:8191"),
        pages(two + "web.address=0.0.0.0\n"));
    String name = "web.url=https://chat.example.org\n";
    assertEquals(
        List.of("https://chat.example.org", "https://chat.example.org"), pages(two + name));
    assertEquals(
        List.of("https://s1.example.org:444", "https://s2.example.org:444"),
        pages(two + name + "web.servers=https://s{N}.example.org:444\n"));
    assertTrue(
        errorOf(two + "web.servers=https://chat.example.org\n")
            .contains("https://s{N}.chat.example.org"));
  }

  private List<String> pages(String text) throws Exception {
    ServerConfig config = load(text);
    return config.servers().stream().flatMap(server -> config.webUrl(server).stream()).toList();
  }

  @Test
  void secretFileDefaultsToConfigDirectory() throws Exception {
    Files.writeString(temp.resolve("cluster.secret"), "a secret beside it\n");
    assertSecret("a secret beside it", load("server.1=10.0.0.1:8091:8081\n"));
    Files.writeString(temp.resolve("other"), "a secret elsewhere\n");
    assertSecret("a secret elsewhere", load(ONE + "cluster.secret.file=other\n"));
    Path link = Files.createSymbolicLink(temp.resolve("below"), temp.resolve("linked"));
    Files.createDirectory(temp.resolve("linked"));
    Path file =
        Files.createSymbolicLink(link.resolve("s.properties"), temp.resolve("servers.properties"));
    Files.writeString(temp.resolve("servers.properties"), ONE);
    assertSecret("a secret beside it", ServerConfig.load(file, Map.of(), List.of()));
  }

  @Test
  void aByteOrderMarkIsNotPartOfASecret() throws Exception {
    Files.writeString(temp.resolve("s"), "\uFEFFa secret of the cluster\r\n");
    assertSecret("a secret of the cluster", load(ONE + "cluster.secret.file=s\n"));
    Files.writeString(
        temp.resolve("s"), "\uFEFFa secret of the cluster", StandardCharsets.UTF_16LE);
    assertSecret("a secret of the cluster", load(ONE + "cluster.secret.file=s\n"));
    Files.writeString(temp.resolve("s"), "a secret of the clüster", StandardCharsets.ISO_8859_1);
    assertEquals(
        "servers.properties:2: cluster.secret.file=s: not UTF-8 text",
        errorOf(ONE + "cluster.secret.file=s\n"));
  }

  @Test
  void aSecretIsNeverPrinted() throws Exception {
    ServerConfig config = load(ONE + SECRET);
    assertSecret("0123456789abcdef", config);
    assertFalse(config.toString().contains("0123456789abcdef"));
    assertFalse(errorOf(ONE + "cluster.secret=tooshort\n").contains("tooshort"));
  }

  @Test
  void serversWithASecretMayBeOnANetwork() throws Exception {
    ServerConfig config =
        load(
            SECRET
                + "server.1=chat-1.example.org:8091:8081\n"
                + "server.2=10.0.0.2:8091:8081\n"
                + "server.3=[2001:db8::3]:8091:8081\n");
    assertEquals("2001:db8::3", config.server(new ServerId(3)).host());
  }

  @ParameterizedTest
  @ValueSource(strings = {"localhost", "LOCALHOST", "127.0.0.1", "127.8.8.8", "[::1]"})
  void serversWithoutASecretMayUseAnyLoopbackAddress(String host) throws Exception {
    assertEquals(1, load("server.1=" + host + ":8091:8081\n").servers().size());
  }

  @ParameterizedTest
  @ValueSource(strings = {"10.0.0.1", "chat.example.org", "[2001:db8::3]", "[::ffff:10.0.0.1]"})
  void serversWithoutASecretMustBeOnLoopback(String host) {
    assertMentions(
        errorOf(ONE + "server.2=" + host + ":1:2\n"),
        "servers.properties:2: server.2=" + host,
        "loopback",
        "cluster.secret",
        "restored",
        "-m 600 /dev/stdin");
  }

  @Test
  void anUnknownKeyIsRejectedWithItsLineAndASuggestion() {
    assertMentions(
        errorOf(ONE + "election.timout=1s\n"),
        "servers.properties:2: election.timout",
        "election.timeout?");
    assertMentions(errorOf(ONE, Map.of(), "Data.Dir=x"), "--set: Data.Dir", "data.dir?");
    assertMentions(
        errorOf(ONE, Map.of("HOLDFAST_ELECTION_TIMEOT", "1s")),
        "environment variable HOLDFAST_ELECTION_TIMEOT",
        "HOLDFAST_ELECTION_TIMEOUT?");
  }

  @Test
  void machineBehindNatListensAtItsLocalAddress() throws Exception {
    String shared = SECRET + "server.1=203.0.113.1:8091:8081\nserver.2=203.0.113.2:8091:8081\n";
    Files.writeString(temp.resolve("local.properties"), "local.server=2\nlocal.address=[::]\n");
    ServerConfig config = load(shared);
    Member other = config.servers().getFirst();
    Member own = config.servers().getLast();
    assertEquals(List.of(own), config.servers().stream().filter(config::isLocal).toList());
    assertEquals("[::]:8091:8081", MemberReader.text(config.listening(own)));
    assertEquals("127.0.0.1:8091:8081", MemberReader.text(config.dialed(own)));
    assertEquals(other, config.dialed(other));

    config = load(shared, Map.of("HOLDFAST_LOCAL_ADDRESS", "10.0.0.2:1:2"));
    assertEquals("10.0.0.2:1:2", MemberReader.text(config.dialed(own)));
  }

  @Test
  void sharedSettingsAndThoseOfOneMachineStayInTheirOwnFiles() throws Exception {
    assertMentions(errorOf(ONE + "local.server=1\n"), "servers.properties:2", "local.properties");
    Files.writeString(temp.resolve("local.properties"), ONE);
    assertMentions(errorOf(ONE), "local.properties:1", "server.1");
  }

  @Test
  void listeningBeyondLoopbackNeedsTheSecret() {
    assertMentions(
        errorOf(ONE, Map.of(), "local.server=1", "local.address=0.0.0.0"), "cluster.secret");
  }

  @ParameterizedTest
  @CsvSource({"1,10.0.0.2:8091", "1,::", "1,10.0.0.2:1:1", "1,''", "0,10.0.0.2", "x,10.0.0.2"})
  void anInvalidLocalServerIsRejected(String number, String address) {
    String error =
        errorOf(ONE + SECRET, Map.of(), "local.server=" + number, "local.address=" + address);
    assertTrue(error.startsWith("--set: local."), error);
  }

  @Test
  void aLocalAddressNeedsTheNumberOfItsServer() {
    assertMentions(errorOf(ONE, Map.of(), "local.address=127.0.0.1"), "local.server");
  }

  @Test
  void anUnknownKeyWithoutASimilarOneIsRejectedWithTheListOfKeys() {
    String error = errorOf(ONE + "colour=red\n");
    assertTrue(
        error.startsWith(
            "servers.properties:2: colour: no such key; the known keys are server.N, "),
        error);
    assertTrue(error.contains(", election.timeout, log.keep, "), error);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"server", "server.0", "server.01", "server.12345", "server.x", "servers.1"})
  void aMalformedServerKeyIsRejectedWithTheFormat(String key) {
    assertMentions(
        errorOf(ONE + key + "=127.0.0.1:1:2\n"),
        "servers.properties:2: " + key,
        "server.N=HOST:CLIENT_PORT:PEER_PORT",
        "1 to 4095");
  }

  @Test
  void survivorTakeoverMustBeAtLeastThreeElectionTimeouts() throws Exception {
    assertEquals(Optional.empty(), load(ONE).survivorTakeover());
    assertEquals(Optional.empty(), load(ONE + "survivor.takeover=off\n").survivorTakeover());
    assertEquals(
        Optional.of(Duration.ofMillis(3_600)),
        load(ONE + "survivor.takeover=3600ms\n").survivorTakeover());
    assertMentions(
        errorOf(ONE + "survivor.takeover=3s\n"),
        "servers.properties:2: survivor.takeover=3s",
        "election.timeout",
        "3600ms");
  }

  @Test
  void theCertificateNeedsItsKeyButNoSecretYet() throws Exception {
    String secret = "cluster.secret=0123456789abcdef\n";
    String certificate = "tls.certificate=a.pem\n";
    assertEquals(
        "servers.properties:2: tls.certificate=a.pem: also needs tls.key",
        errorOf(ONE + certificate));
    assertTrue(load(ONE + certificate + "tls.key=b.pem\n").encryption().certificate().isPresent());
    EncryptionConfig encryption =
        load(ONE + certificate + "tls.key=b.pem\nclient.plaintext=yes\n" + secret).encryption();
    assertTrue(encryption.certificate().isPresent() && encryption.plainClients());
    assertEquals(
        "servers.properties:2: client.plaintext=maybe: must be yes or no",
        errorOf(ONE + "client.plaintext=maybe\n"));
  }

  @Test
  void httpIsServedOnLoopbackUnlessSetOtherwise() throws Exception {
    assertEquals("127.0.0.1", load(ONE).http().orElseThrow().host());
    assertEquals(9091, load(ONE).http().orElseThrow().portFor(8091));
    assertEquals(Optional.empty(), load(ONE + "http.address=off\n").http());
    HttpAddress address = load(ONE + SECRET + "http.address=[::]:9100\n").http().orElseThrow();
    assertEquals("::", address.host());
    assertEquals(9100, address.portFor(8091));
    assertMentions(
        errorOf(ONE + "http.address=0.0.0.0\n"),
        "servers.properties:2: http.address=0.0.0.0",
        "loopback",
        "cluster.secret");
    for (String wrong : List.of("9100", "127.0.0.1:", "127.0.0.1:65536", "a b", "")) {
      assertEquals(
          "servers.properties:2: http.address=%s: must be off, HOST or HOST:PORT".formatted(wrong),
          errorOf(ONE + "http.address=" + wrong + "\n"));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "cluster.name=a b|must be 1 to 64 letters, digits, '.', '_' or '-'",
        "idle.timeout=100|duration from 1s to 1d",
        "idle.timeout=1ms|duration from 1s to 1d",
        "election.timeout=soon|from 30ms to 10m",
        "election.timeout=1s-2s-3s|from 30ms to 10m",
        "election.timeout=9m|from 30ms to 10m",
        "election.timeout=2s-1s|shorter than the second",
        "election.timeout=200ms|more than 200ms",
        "log.keep=256MB|from 1MiB to 1024GiB",
        "log.keep=99999999999999GiB|from 1MiB to 1024GiB",
        "connections.max=0|from 1 to 1048576",
        "connections.max=-1|from 1 to 1048576",
        "data.dir=|a path",
      })
  void aBadValueIsRejectedWithTheAllowedOnes(String line, String why) {
    assertMentions(errorOf(ONE + line + "\n"), "servers.properties:2: " + line + ": ", why);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "127.0.0.1:8092|HOST:CLIENT_PORT:PEER_PORT",
        "::1:8092:8082|HOST:CLIENT_PORT:PEER_PORT",
        "127.0.0.256:1:2|'127.0.0.256' is not a host",
        "127.1:1:2|'127.1' is not a host",
        "[127.0.0.1]:1:2|'[127.0.0.1]' is not a host",
        "0.0.0.0:1:2|cannot connect to 0.0.0.0",
        "127.0.0.1:0:8082|the client port '0' is not a number from 1 to 65535",
        "127.0.0.1:8092:65536|the peer port '65536' is not a number from 1 to 65535",
        "127.0.0.1:8092:8092|client port and peer port are both 8092",
        "127.0.0.1:8092:8091|port 8091 of 127.0.0.1 is already assigned to server 1",
        "localhost:8081:8082|port 8081 of localhost is already assigned to server 1",
      })
  void aBadAddressIsRejectedWithTheReason(String address, String why) {
    assertMentions(
        errorOf(ONE + "server.2=" + address + "\n"),
        "servers.properties:2: server.2=" + address + ": ",
        why);
  }

  @Test
  void twoHostsMayUseTheSamePort() throws Exception {
    assertEquals(2, load(ONE + "server.2=127.0.0.2:8091:8081\n").servers().size());
  }

  @Test
  void aServerNumberAbove4095IsRejected() {
    assertEquals(
        "servers.properties:1: server.4096=127.0.0.1:1:2: server numbers range from 1 to 4095",
        errorOf("server.4096=127.0.0.1:1:2\n"));
  }

  @Test
  void aKeyGivenTwiceIsRejectedWithBothLines() {
    assertEquals(
        "servers.properties:3: server.1: set twice, first in line 1",
        errorOf(ONE + "\nserver.1=127.0.0.1:8092:8082\n"));
  }

  @Test
  void aLineWithoutAnEqualsSignIsRejected() {
    assertEquals(
        "servers.properties:2: expected key=value: data.dir: data",
        errorOf(ONE + "data.dir: data\n"));
    assertEquals("--set data.dir: must be --set key=value", errorOf(ONE, Map.of(), "data.dir"));
  }

  @Test
  void aValueContinuedOnTheNextLineIsRejected() {
    assertMentions(
        errorOf(ONE + "data.dir=a\\\n  b\n"), "servers.properties:2: data.dir", "one line");
  }

  @Test
  void aFileWithoutServersIsRejected() {
    assertEquals(
        "servers.properties: no servers are configured; add lines of the form server.N=HOST:CLIENT_PORT:PEER_PORT",
        errorOf("data.dir=data\n"));
  }

  @Test
  void aMissingFileOrOneThatIsNotTextIsRejected() throws IOException {
    Path missing = temp.resolve("missing.properties");
    assertMentions(
        assertThrows(ConfigException.class, () -> ServerConfig.load(missing, Map.of(), List.of()))
            .getMessage(),
        missing.toString(),
        "no such file",
        "--config FILE");
    Files.write(missing, new byte[] {(byte) 0xff, (byte) 0xfe, 1});
    assertEquals(
        missing + ": not UTF-8 text",
        assertThrows(ConfigException.class, () -> ServerConfig.load(missing, Map.of(), List.of()))
            .getMessage());
  }

  @Test
  void secretAndSecretFileTogetherAreRejected() {
    assertEquals(
        "servers.properties:3: cluster.secret.file=s: cluster.secret is also set"
            + " (servers.properties:2); remove one of them",
        errorOf(ONE + SECRET + "cluster.secret.file=s\n"));
  }

  @Test
  void anUnreadableSecretFileOrAShortSecretIsRejected() throws IOException {
    assertTrue(
        errorOf(ONE + "cluster.secret.file=none\n")
            .startsWith("servers.properties:2: cluster.secret.file=none: cannot be read: "));
    Files.writeString(temp.resolve("s"), "short\n");
    assertMentions(
        errorOf(ONE + "cluster.secret.file=s\n"),
        "servers.properties:2: cluster.secret.file",
        "16 to 1024",
        "openssl rand");
  }

  @Test
  void aChatClientNeedsNoSecret() throws Exception {
    Path file = temp.resolve("servers.properties");
    Files.writeString(
        file, "server.1=10.0.0.1:8091:8081\ncluster.secret.file=none\nhttp.address=0.0.0.0\n");
    ServerConfig config = ServerConfig.loadForClient(file, Map.of(), List.of());
    assertEquals(Optional.empty(), config.secret());
    assertEquals("10.0.0.1", config.servers().getFirst().host());
  }

  @Test
  void aServerMissingInTheFileIsRejectedWithTheExistingNumbers() throws Exception {
    ServerConfig config = load(ONE + "server.3=127.0.0.1:8093:8083\n");
    String message =
        assertThrows(ConfigException.class, () -> config.server(new ServerId(2))).getMessage();
    assertEquals(
        "servers.properties: there is no server.2; the configured servers are 1, 3",
        message.replace(temp + "/", ""));
  }
}
