package holdfast.config;

import holdfast.replication.PrimaryPreference;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.util.FileOwner;
import holdfast.util.LocalHost;
import holdfast.util.TextFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The checked and typed content of `servers.properties`. All servers of a cluster and all commands
/// use the same file.
///
/// @param file the file read
/// @param clusterName the name that clients are shown
/// @param secretFile where the secret of a cluster on several machines is
/// @param secret the configured secret; empty: every server is on loopback, see `LocalSecret`
/// @param encryption TLS; on for every server that other machines reach
/// @param servers the initial members, ordered by id, all voters
/// @param local the server of this machine; empty: those whose host it has
/// @param dataDir the directory with one subdirectory per server
/// @param backups backups by the clock; empty: this server makes none
/// @param http where this server shows metrics and its health; empty: nowhere
/// @param web the port for browsers
/// @param ircPort the first port for IRC clients on a machine; empty: none. See `ircPort(Member)`
/// @param electionTimeoutMin the shortest election time-out; more than twice `HEARTBEAT`
/// @param electionTimeoutMax the longest election time-out
/// @param requestTimeout every request is answered within this time
/// @param logKeepBytes bytes of commands kept in the log after every member has them
/// @param filesLimitBytes the space for the files of messages; 0: no uploads
/// @param tokenLifetime the lifetime of a login token since the password was given
/// @param oidc single sign-on; empty: none
/// @param primaryPreference the operator's preferred primary
/// @param survivorTakeover how long the last two servers must not hear each other before one of
///   them goes on alone; empty: never
/// @param connectionsMax the maximum number of connections on the client port
/// @param idleTimeout the time after which a silent client connection is closed
/// @param jsonLog whether log lines are JSON objects
public record ServerConfig(
    Path file,
    String clusterName,
    Path secretFile,
    Optional<ClusterSecret> secret,
    EncryptionConfig encryption,
    List<Member> servers,
    Optional<LocalServer> local,
    Path dataDir,
    Optional<BackupConfig> backups,
    Optional<HttpAddress> http,
    WebConfig web,
    OptionalInt ircPort,
    Duration electionTimeoutMin,
    Duration electionTimeoutMax,
    Duration requestTimeout,
    long logKeepBytes,
    long filesLimitBytes,
    Duration tokenLifetime,
    Optional<OidcConfig> oidc,
    PrimaryPreference primaryPreference,
    Optional<Duration> survivorTakeover,
    int connectionsMax,
    Duration idleTimeout,
    boolean jsonLog) {
  /// The time between two heartbeats of a primary.
  public static final Duration HEARTBEAT = Duration.ofMillis(100);

  private static final Logger log = LoggerFactory.getLogger(ServerConfig.class);

  private static final Pattern SHELL_PREFIX = Pattern.compile("[~$\"']");
  private static final Pattern URL =
      Pattern.compile("https?://([a-z0-9.-]+|\\[[0-9a-f:.]+])(:\\d{1,5})?");
  private static final Pattern COMMENT = Pattern.compile("\\s+#");

  /// The minimum of `survivor.takeover`, in longest election time-outs.
  private static final int TAKEOVER_ELECTIONS_MIN = 3;

  public ServerConfig {
    servers = List.copyOf(servers);
  }

  /// Reads `file`. `environment` overrides it (HOLDFAST_ELECTION_TIMEOUT for election.timeout), and
  /// `sets` (each `key=value`) override both.
  public static ServerConfig load(Path file, Map<String, String> environment, List<String> sets)
      throws ConfigException {
    return new Loader(file, ConfigReader.read(file, environment, sets), true).config();
  }

  /// Reads `file` for a chat client. Its user may not be allowed to read the secret's file;
  /// `secret` is then empty.
  public static ServerConfig loadForClient(
      Path file, Map<String, String> environment, List<String> sets) throws ConfigException {
    return new Loader(file, ConfigReader.read(file, environment, sets), false).config();
  }

  /// The server with this number. The exception lists the numbers in the file.
  public Member server(ServerId id) throws ConfigException {
    for (Member member : servers) {
      if (member.id().equals(id)) {
        return member;
      }
    }
    throw new ConfigException(
        file
            + ": there is no server."
            + id
            + "; the servers here are "
            + servers.stream().map(m -> m.id().toString()).collect(Collectors.joining(", ")));
  }

  /// Whether `server` runs on this machine. May resolve its host name.
  public boolean isLocal(Member server) {
    return local
        .map(own -> own.id().equals(server.id()))
        .orElseGet(() -> LocalHost.matches(server.host()));
  }

  /// Returns `server` with the address at which it listens. Behind NAT that differs from the
  /// address that the others use.
  public Member listening(Member server) {
    return local
        .filter(own -> own.id().equals(server.id()))
        .map(own -> own.listening(server))
        .orElse(server);
  }

  /// Returns `server` with the address at which commands on this machine reach it. Many routers do
  /// not forward their public address from inside.
  public Member dialed(Member server) {
    Member bound = listening(server);
    return MemberReader.isAny(bound.host())
        ? bound.movedTo("127.0.0.1", bound.clientPort(), bound.peerPort())
        : bound;
  }

  /// Tells the operator how to run a server whose address this machine does not have.
  ///
  /// @param number the server's number, or a placeholder
  public String natAdvice(String number) {
    return "If this machine is server %s behind NAT, write local.server=%1$s and local.address=ITS_OWN_ADDRESS into %s"
        .formatted(number, ConfigReader.localFile(file));
  }

  /// The data directory of server `id`.
  public Path directory(ServerId id) {
    return dataDir.resolve("server-" + id);
  }

  /// Where this server listens for IRC clients, if nobody else does. Servers of one machine, in the
  /// order of their numbers, have one port after the other.
  public OptionalInt ircPort(Member server) {
    long port =
        ircPort.orElse(0) + neighbours(server).filter(id -> id < server.id().value()).count();
    return ircPort.isPresent() && port <= ConfigParsers.PORT_MAX
        ? OptionalInt.of((int) port)
        : OptionalInt.empty();
  }

  /// Where browsers reach the page of `server`; the same on all machines. Empty: nowhere, or at a
  /// port that only the server itself knows.
  public Optional<String> page(Member server) {
    if (web.address().isEmpty()) {
      return Optional.empty();
    }
    HttpAddress address = web.address().get();
    boolean isShared = address.sharedPort(hasNeighbours(server)).isPresent();
    int port = address.portFor(server.clientPort(), isShared);
    return web.urlOf(server.id())
        .or(web::url)
        .or(() ->
            Optional.of(address.url(server.host(), port))
                .filter(_ -> port > 0 && !web.isHidden(server)));
  }

  /// Whether other machines reach this server, if only its page.
  public boolean isOpen() {
    return secret.isPresent() || web.isOpen();
  }

  /// Whether the file has further servers on this one's machine.
  public boolean hasNeighbours(Member server) {
    return neighbours(server).findAny().isPresent();
  }

  private LongStream neighbours(Member server) {
    return servers.stream()
        .filter(other -> other.host().equals(server.host()))
        .mapToLong(other -> other.id().value())
        .filter(id -> id != server.id().value());
  }

  /// Converts the given values to their types.
  private static final class Loader {
    private static final String SECRET_ALLOWED =
        ConfigKey.CLUSTER_SECRET.allowed() + " (make one: openssl rand -hex 32)";

    private final Path file;
    private final Map<String, ConfigValue> all;
    private final boolean needsSecret;

    Loader(Path file, Map<String, ConfigValue> all, boolean needsSecret) {
      this.file = file;
      this.all = all;
      this.needsSecret = needsSecret;
    }

    ServerConfig config() throws ConfigException {
      Path secretFile = secretFile();
      // A chat client may not be allowed to read it.
      boolean hasSecret =
          all.containsKey(ConfigKey.CLUSTER_SECRET.key())
              || all.containsKey(ConfigKey.CLUSTER_SECRET_FILE.key())
              || Files.exists(secretFile);
      Optional<ClusterSecret> secret = hasSecret ? secret(secretFile) : Optional.empty();
      List<Member> servers = MemberReader.read(all, hasSecret);
      if (servers.isEmpty()) {
        throw new ConfigException(
            file + ": no servers; each is a line server.N=HOST:CLIENT_PORT:PEER_PORT");
      }
      Duration[] election = range(ConfigKey.ELECTION_TIMEOUT);
      if (election[0].compareTo(HEARTBEAT.multipliedBy(2)) <= 0) {
        throw given(ConfigKey.ELECTION_TIMEOUT)
            .refused(
                "the shorter time must be more than %s, two heartbeats, or one late heartbeat starts an election"
                    .formatted(ConfigParsers.durationText(2 * HEARTBEAT.toMillis())));
      }
      WebConfig web =
          new WebConfig(address(ConfigKey.WEB_ADDRESS, HttpAddress.WEB_ABOVE), url(), urlOfEach());
      return new ServerConfig(
          file,
          name(),
          secretFile,
          secret,
          encryption(hasSecret || web.isOpen()),
          servers,
          LocalServer.read(all, hasSecret || !needsSecret),
          path(given(ConfigKey.DATA_DIR)),
          backups(),
          metrics(hasSecret),
          web,
          ircPort(),
          election[0],
          election[1],
          duration(ConfigKey.REQUEST_TIMEOUT),
          size(ConfigKey.LOG_KEEP),
          size(ConfigKey.FILES_LIMIT),
          duration(ConfigKey.TOKEN_LIFETIME),
          oidc(),
          preference(),
          takeover(election[1]),
          count(ConfigKey.CONNECTIONS_MAX),
          duration(ConfigKey.IDLE_TIMEOUT),
          isOneOf(ConfigKey.LOG_FORMAT, "json", "text"));
    }

    private ConfigValue given(ConfigKey setting) {
      return all.getOrDefault(
          setting.key(), new ConfigValue(setting.key(), setting.byDefault(), "by default"));
    }

    private static ConfigException notAllowed(ConfigValue entry, ConfigKey setting) {
      return entry.refused("must be " + setting.allowed());
    }

    private Optional<BackupConfig> backups() throws ConfigException {
      ConfigValue folder = given(ConfigKey.BACKUP_DIR);
      int hour = count(ConfigKey.BACKUP_HOUR);
      int keep = count(ConfigKey.BACKUP_KEEP);
      return all.containsKey(folder.key())
          ? Optional.of(new BackupConfig(path(folder), hour, keep))
          : Optional.empty();
    }

    private Optional<HttpAddress> address(ConfigKey setting, int above) throws ConfigException {
      ConfigValue entry = given(setting);
      return entry.value().equals("off")
          ? Optional.empty()
          : Optional.of(
              HttpAddress.parse(entry.value(), above)
                  .orElseThrow(() -> notAllowed(entry, setting)));
    }

    private Optional<HttpAddress> metrics(boolean hasSecret) throws ConfigException {
      Optional<HttpAddress> address = address(ConfigKey.HTTP_ADDRESS, HttpAddress.METRICS_ABOVE);
      if (!hasSecret
          && address.filter(given -> !MemberReader.isLoopback(given.host())).isPresent()) {
        throw given(ConfigKey.HTTP_ADDRESS)
            .refused(
                "not a loopback address, and there is no cluster.secret: without one, servers are reached from their own machine only");
      }
      return address;
    }

    private Optional<String> urlOfEach() throws ConfigException {
      ConfigValue entry = given(ConfigKey.WEB_SERVERS);
      if (!all.containsKey(entry.key())) {
        return Optional.empty();
      }
      String one = entry.value().replace(WebConfig.NUMBER, "1");
      if (one.equals(entry.value()) || !URL.matcher(one).matches()) {
        throw notAllowed(entry, ConfigKey.WEB_SERVERS);
      }
      return Optional.of(entry.value());
    }

    private Optional<String> url() throws ConfigException {
      ConfigValue entry = given(ConfigKey.WEB_URL);
      if (!all.containsKey(entry.key())) {
        return Optional.empty();
      }
      String url = entry.value().toLowerCase(Locale.ROOT);
      if (!URL.matcher(url).matches()) {
        throw notAllowed(entry, ConfigKey.WEB_URL);
      }
      return Optional.of(url);
    }

    private Optional<OidcConfig> oidc() throws ConfigException {
      Optional<String> anyKey =
          all.keySet().stream().filter(key -> key.startsWith("oidc.")).sorted().findFirst();
      if (anyKey.isEmpty()) {
        return Optional.empty();
      }
      for (ConfigKey required :
          List.of(ConfigKey.OIDC_ISSUER, ConfigKey.OIDC_CLIENT, ConfigKey.OIDC_ALLOW)) {
        if (!all.containsKey(required.key())) {
          throw all.get(anyKey.get())
              .refused(
                  "single sign-on also needs %s: %s".formatted(required.key(), required.allowed()));
        }
      }
      ConfigValue issuer = given(ConfigKey.OIDC_ISSUER);
      if (!OidcConfig.isSecureUrl(issuer.value())) {
        throw notAllowed(issuer, ConfigKey.OIDC_ISSUER);
      }
      ConfigValue client = given(ConfigKey.OIDC_CLIENT);
      if (!isAllowed(ConfigKey.OIDC_CLIENT, client.value().length())) {
        throw notAllowed(client, ConfigKey.OIDC_CLIENT);
      }
      ConfigValue secret = given(ConfigKey.OIDC_SECRET_FILE);
      ConfigValue allow = given(ConfigKey.OIDC_ALLOW);
      return Optional.of(
          new OidcConfig(
              issuer.value(),
              client.value(),
              all.containsKey(secret.key()) ? Optional.of(path(secret)) : Optional.empty(),
              AllowList.parse(allow.value())
                  .orElseThrow(() -> notAllowed(allow, ConfigKey.OIDC_ALLOW))));
    }

    private OptionalInt ircPort() throws ConfigException {
      return given(ConfigKey.IRC_PORT).value().equals("off")
          ? OptionalInt.empty()
          : OptionalInt.of(count(ConfigKey.IRC_PORT));
    }

    private PrimaryPreference preference() throws ConfigException {
      ConfigValue entry = given(ConfigKey.PRIMARY_PREFERENCE);
      switch (entry.value()) {
        case "off" -> {
          return PrimaryPreference.NONE;
        }
        case "lowest" -> {
          return new PrimaryPreference(true, List.of());
        }
        default -> {}
      }
      List<ServerId> order = new ArrayList<>();
      for (String part : entry.value().split(",", -1)) {
        OptionalInt number = ConfigParsers.count(part.strip());
        boolean isId =
            number.isPresent() && number.getAsInt() >= 1 && number.getAsInt() <= ServerId.MAX;
        if (!isId || order.contains(new ServerId(number.getAsInt()))) {
          throw notAllowed(entry, ConfigKey.PRIMARY_PREFERENCE);
        }
        order.add(new ServerId(number.getAsInt()));
      }
      return new PrimaryPreference(false, order);
    }

    /// The take-over must take so long that two servers that reach each other elect a primary
    /// before.
    private Optional<Duration> takeover(Duration electionMax) throws ConfigException {
      ConfigValue entry = given(ConfigKey.SURVIVOR_TAKEOVER);
      if (entry.value().equals("off")) {
        return Optional.empty();
      }
      Duration takeover = duration(ConfigKey.SURVIVOR_TAKEOVER);
      Duration min = electionMax.multipliedBy(TAKEOVER_ELECTIONS_MIN);
      if (takeover.compareTo(min) < 0) {
        throw entry.refused(
            "must be at least %d times the longer election.timeout, %s, so that two servers that can reach each other elect one of them first"
                .formatted(TAKEOVER_ELECTIONS_MIN, ConfigParsers.durationText(min.toMillis())));
      }
      return Optional.of(takeover);
    }

    private String name() throws ConfigException {
      ConfigValue entry = given(ConfigKey.CLUSTER_NAME);
      if (!entry.value().matches("[A-Za-z0-9._-]{1," + ConfigKey.CLUSTER_NAME.max() + "}")) {
        throw notAllowed(entry, ConfigKey.CLUSTER_NAME);
      }
      return entry.value();
    }

    private EncryptionConfig encryption(boolean hasSecret) throws ConfigException {
      return new EncryptionConfig(isOn(ConfigKey.CLIENT_PLAINTEXT), certificate(hasSecret));
    }

    private boolean isOn(ConfigKey setting) throws ConfigException {
      return isOneOf(setting, "yes", "no");
    }

    /// Whether the value is `one`. Rejects anything but `one` and `other`.
    private boolean isOneOf(ConfigKey setting, String one, String other) throws ConfigException {
      ConfigValue entry = given(setting);
      if (!entry.value().equals(one) && !entry.value().equals(other)) {
        throw notAllowed(entry, setting);
      }
      return entry.value().equals(one);
    }

    private Optional<EncryptionConfig.CertificateFiles> certificate(boolean hasSecret)
        throws ConfigException {
      ConfigValue certificate = given(ConfigKey.TLS_CERTIFICATE);
      ConfigValue key = given(ConfigKey.TLS_KEY);
      boolean hasCertificate = all.containsKey(certificate.key());
      if (hasCertificate != all.containsKey(key.key())) {
        throw (hasCertificate ? certificate : key)
            .refused("needs " + (hasCertificate ? key : certificate).key() + " beside it");
      }
      if (!hasCertificate) {
        return Optional.empty();
      }
      if (!hasSecret) {
        throw certificate.refused("needs a cluster.secret: without one nothing is encrypted");
      }
      return Optional.of(new EncryptionConfig.CertificateFiles(path(certificate), path(key)));
    }

    /// The file that is named. The one beside the configuration file is there if that is a link,
    /// too.
    private Path secretFile() throws ConfigException {
      ConfigValue named = given(ConfigKey.CLUSTER_SECRET_FILE);
      boolean isBeside = named.value().equals(ConfigKey.CLUSTER_SECRET_FILE.byDefault());
      if (!isBeside || !Files.isSymbolicLink(file)) {
        return path(named);
      }
      try {
        return file.toRealPath().resolveSibling(named.value());
      } catch (IOException e) {
        throw cannotBeRead(named, e);
      }
    }

    private Optional<ClusterSecret> secret(Path path) throws ConfigException {
      ConfigValue text = given(ConfigKey.CLUSTER_SECRET);
      ConfigValue named = given(ConfigKey.CLUSTER_SECRET_FILE);
      if (all.containsKey(text.key())) {
        if (all.containsKey(named.key())) {
          throw named.refused("cluster.secret is given, too (" + text.where() + "); keep one");
        }
        if (text.where().startsWith(file.toString())) {
          warnIfExposed(text, file);
        }
        return Optional.of(secret(text, text.value()));
      }
      if (!needsSecret && !Files.isReadable(path)) {
        return Optional.empty();
      }
      warnIfExposed(named, path);
      try {
        Optional<ClusterSecret> secret = ClusterSecret.ofFile(path);
        if (secret.isEmpty()) {
          throw named.refusedWithoutValue(
              "the secret in the first line, and one behind `old:`, must have " + SECRET_ALLOWED);
        }
        return secret;
      } catch (IOException e) {
        throw cannotBeRead(named, e);
      }
    }

    private static void warnIfExposed(ConfigValue entry, Path path) throws ConfigException {
      try {
        TextFile.exposureWarning(path).ifPresent(log::warn);
      } catch (IOException e) {
        throw cannotBeRead(entry, e);
      }
    }

    private static ConfigException cannotBeRead(ConfigValue entry, IOException e) {
      return entry.refused(
          e instanceof TextFile.NotTextException
              ? e.getMessage()
              : "cannot be read: " + FileOwner.describe(e));
    }

    /// The exception's message never contains the secret.
    private static ClusterSecret secret(ConfigValue entry, String text) throws ConfigException {
      if (!ClusterSecret.fits(text)) {
        throw entry.refusedWithoutValue(
            "the secret has " + text.length() + " characters; it must have " + SECRET_ALLOWED);
      }
      return new ClusterSecret(text);
    }

    /// Resolves a path relative to the file's folder. Rejects what only a shell would expand: taken
    /// literally it names another folder, and data written there would be missing after a
    /// correction.
    private Path path(ConfigValue entry) throws ConfigException {
      String value = entry.value();
      if (value.isEmpty()) {
        throw entry.refused("must be " + ConfigKey.DATA_DIR.allowed());
      }
      if (SHELL_PREFIX.matcher(value).lookingAt()) {
        throw entry.refused(
            "only a shell replaces ~, $ and quotes; write the full path, or ./"
                + value
                + " if the name really starts that way");
      }
      if (COMMENT.matcher(value).find()) {
        throw entry.refused("a comment needs a line of its own");
      }
      return resolve(entry, value);
    }

    private Path resolve(ConfigValue entry, String value) throws ConfigException {
      try {
        return file.toAbsolutePath().resolveSibling(value).normalize();
      } catch (InvalidPathException e) {
        throw entry.refused(TextFile.invalidPathMessage(e));
      }
    }

    private Duration duration(ConfigKey setting) throws ConfigException {
      ConfigValue entry = given(setting);
      return ConfigParsers.duration(entry.value())
          .filter(duration -> isAllowed(setting, duration.toMillis()))
          .orElseThrow(() -> notAllowed(entry, setting));
    }

    /// The shortest and the longest duration.
    private Duration[] range(ConfigKey setting) throws ConfigException {
      ConfigValue entry = given(setting);
      String[] parts = entry.value().split("-", -1);
      if (parts.length > 2) {
        throw notAllowed(entry, setting);
      }
      Duration min =
          ConfigParsers.duration(parts[0].strip()).orElseThrow(() -> notAllowed(entry, setting));
      Duration max =
          parts.length == 1
              ? min.multipliedBy(2)
              : ConfigParsers.duration(parts[1].strip())
                  .orElseThrow(() -> notAllowed(entry, setting));
      if (!isAllowed(setting, min.toMillis()) || !isAllowed(setting, max.toMillis())) {
        throw notAllowed(entry, setting);
      }
      if (min.compareTo(max) >= 0) {
        throw entry.refused(
            "the first time must be shorter than the second: servers with equal timeouts split the vote");
      }
      return new Duration[] {min, max};
    }

    private long size(ConfigKey setting) throws ConfigException {
      ConfigValue entry = given(setting);
      OptionalLong size = ConfigParsers.size(entry.value());
      if (size.isEmpty() || !isAllowed(setting, size.getAsLong())) {
        throw notAllowed(entry, setting);
      }
      return size.getAsLong();
    }

    private int count(ConfigKey setting) throws ConfigException {
      ConfigValue entry = given(setting);
      OptionalInt count = ConfigParsers.count(entry.value());
      if (count.isEmpty() || !isAllowed(setting, count.getAsInt())) {
        throw notAllowed(entry, setting);
      }
      return count.getAsInt();
    }

    private static boolean isAllowed(ConfigKey setting, long value) {
      return value >= setting.min() && value <= setting.max();
    }
  }

  /// Backups by the clock.
  ///
  /// @param folder where they are written
  /// @param hour the hour of the day, UTC
  /// @param keep how many are kept
  public record BackupConfig(Path folder, int hour, int keep) {}

  /// What the file says about TLS. It is on wherever there is a `cluster.secret`.
  ///
  /// @param plainClients whether clients on other machines may connect without it
  /// @param certificate the public certificate, for clients that are not Holdfast's own
  public record EncryptionConfig(boolean plainClients, Optional<CertificateFiles> certificate) {
    /// Two files in PEM, which may change while the server runs.
    public record CertificateFiles(Path certificate, Path key) {}
  }

  /// The port for browsers.
  ///
  /// @param address where this server serves the page; empty: nowhere
  /// @param url the one address that people are given: a name for all servers, or a proxy
  /// @param servers how a page reaches a certain server, with `{N}` for its number
  public record WebConfig(
      Optional<HttpAddress> address, Optional<String> url, Optional<String> servers) {
    /// Stands for a server's number in `servers`.
    static final String NUMBER = "{N}";

    /// The address of one server's page, if `servers` is set.
    public Optional<String> urlOf(ServerId server) {
      return servers.map(each -> each.replace(NUMBER, server.toString()));
    }

    /// Whether only browsers on the machine of `server` reach its port, while other machines have
    /// servers, too: its address would mean another server there.
    public boolean isHidden(Member server) {
      return !isOpen() && !MemberReader.isLoopback(server.host());
    }

    /// Whether other machines reach the page.
    public boolean isOpen() {
      return address.filter(given -> !MemberReader.isLoopback(given.host())).isPresent();
    }
  }
}
