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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The validated, typed content of `servers.properties`. All servers of a cluster and all commands
/// use the same file.
///
/// @param file the file that was read
/// @param clusterName the name shown to clients
/// @param secretFile the location of the secret of a multi-machine cluster
/// @param secret the configured secret, or empty if every server is on loopback (see `LocalSecret`)
/// @param encryption the TLS settings; TLS is on for every server that other machines can reach
/// @param servers the initial members, ordered by ID, all of them voters
/// @param local the server declared for this machine; if empty, local servers are recognised by
///   their host
/// @param dataDir the directory with one subdirectory per server
/// @param backups the daily backup settings, or empty if this server makes none
/// @param http the address for metrics and health checks, or empty if they are disabled
/// @param web the web client's settings
/// @param ircPort the first IRC port on a machine, or empty if IRC is disabled (see
///   `ircPort(Member)`)
/// @param electionTimeoutMin the shortest election timeout; more than twice `HEARTBEAT`
/// @param electionTimeoutMax the longest election timeout
/// @param requestTimeout every request receives a response within this time
/// @param logKeepBytes bytes of commands kept in the log after every member has them
/// @param filesLimitBytes the storage limit for attached files; 0 disables uploads
/// @param tokenLifetime the lifetime of a login token, counted from the last password entry
/// @param oidc the single sign-on settings, or empty if it is disabled
/// @param primaryPreference the operator's preferred primary
/// @param survivorTakeover how long the last two servers must be out of contact before one of them
///   continues alone, or empty if that is disabled
/// @param connectionsMax the maximum number of connections on the client port
/// @param idleTimeout the time after which an idle client connection is closed
/// @param quotaTime the processing time that one account may use per second
/// @param quotaBytes the bytes that one account may write per second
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
    Duration quotaTime,
    long quotaBytes,
    boolean jsonLog) {
  /// The primary's heartbeat interval.
  public static final Duration HEARTBEAT = Duration.ofMillis(100);

  private static final Logger log = LoggerFactory.getLogger(ServerConfig.class);

  private static final Pattern URL =
      Pattern.compile("https?://([a-z0-9.-]+|\\[[0-9a-f:.]+])(:\\d{1,5})?");

  /// The minimum of `survivor.takeover`, as a multiple of the longest election timeout.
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

  /// Reads only `data.dir` from `file`, whose other lines may be invalid. The result has default
  /// settings, and a placeholder as its only server.
  public static ServerConfig loadDataDir(
      Path file, Map<String, String> environment, List<String> sets) throws ConfigException {
    String key = ConfigKey.DATA_DIR.key();
    var lines =
        ConfigReader.text(file).lines().map(line -> line.strip().startsWith(key) ? line : "");
    var all = ConfigReader.read(file, String.join("\n", lines.toList()), environment, sets);
    all.keySet().retainAll(List.of(key));
    all.put("server.1", new ConfigValue("server.1", "127.0.0.1:1:2", "by default"));
    return new Loader(file, all, false).config();
  }

  /// Reads `file` for a chat client. If the user cannot read the secret file, `secret` is empty.
  public static ServerConfig loadForClient(
      Path file, Map<String, String> environment, List<String> sets) throws ConfigException {
    return new Loader(file, ConfigReader.read(file, environment, sets), false).config();
  }

  /// Returns the configuration that writing `text` to `file`, and installing `secret`, would give.
  public static ServerConfig preview(Path file, String text, String secret, List<String> sets)
      throws ConfigException {
    Map<String, ConfigValue> all = ConfigReader.read(file, text, System.getenv(), sets);
    String key = ConfigKey.CLUSTER_SECRET.key();
    all.put(key, new ConfigValue(key, secret, "the join line"));
    all.remove(ConfigKey.CLUSTER_SECRET_FILE.key());
    return new Loader(file, all, true).config();
  }

  /// Reads `file` like `loadForClient`, but also on a user's machine, which has no secret at all.
  public static ServerConfig loadForChat(
      Path file, Map<String, String> environment, List<String> sets) throws ConfigException {
    Map<String, ConfigValue> all = new LinkedHashMap<>(ConfigReader.read(file, environment, sets));
    Loader loader = new Loader(file, all, false);
    if (!all.containsKey(ConfigKey.CLUSTER_SECRET.key())) {
      // A secret file that is named need not be readable.
      all.put(ConfigKey.CLUSTER_SECRET_FILE.key(), loader.valueOf(ConfigKey.CLUSTER_SECRET_FILE));
    }
    return loader.config();
  }

  /// Returns the server with this ID.
  ///
  /// @throws ConfigException listing the configured IDs, if there is no such server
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
            + "; the configured servers are "
            + servers.stream().map(m -> m.id().toString()).collect(Collectors.joining(", ")));
  }

  /// Returns `secretFile` if no secret is configured, and otherwise empty.
  public Optional<Path> missingSecret() {
    return Optional.of(secretFile).filter(_ -> secret.isEmpty());
  }

  /// Returns true if `server` runs on this machine. May resolve its host name.
  public boolean isLocal(Member server) {
    return local
        .map(own -> own.id().equals(server.id()))
        .orElseGet(() -> LocalHost.matches(server.host()));
  }

  /// Returns a copy of `server` whose address is replaced by its listen address. Behind NAT, the
  /// listen address differs from the address that other servers use.
  public Member listening(Member server) {
    return local
        .filter(own -> own.id().equals(server.id()))
        .map(own -> own.listening(server))
        .orElse(server);
  }

  /// Returns a copy of `server` with the address that commands on this machine should connect to.
  /// The public address may not work from this machine, because many routers do not support NAT
  /// loopback.
  public Member dialed(Member server) {
    Member bound = listening(server);
    return MemberReader.isWildcard(bound.host())
        ? bound.movedTo("127.0.0.1", bound.clientPort(), bound.peerPort())
        : bound;
  }

  /// Returns advice for the operator on how to run a server behind NAT, where the server's
  /// configured address is not an address of this machine. If another server has this machine's
  /// address, the advice names it first.
  ///
  /// @param number the server's number, or a placeholder
  public String natAdvice(String number) {
    List<String> here =
        servers().stream().filter(this::isLocal).map(one -> one.id().toString()).toList();
    String own =
        here.size() == 1 && !here.contains(number)
            ? "This machine has the address of server "
                + here.getFirst()
                + ": use that number here. "
            : "";
    return own
        + "If this machine is server %s behind NAT, write local.server=%1$s and local.address=ITS_OWN_ADDRESS into %s"
            .formatted(number, ConfigReader.localFile(file));
  }

  /// Returns the files that the settings name, except for the secret, by their keys. Every machine
  /// needs a copy of them.
  public SortedMap<String, Path> otherFiles() {
    SortedMap<String, Path> files = new TreeMap<>();
    encryption
        .certificate()
        .ifPresent(pair -> {
          files.put(ConfigKey.TLS_CERTIFICATE.key(), pair.certificate());
          files.put(ConfigKey.TLS_KEY.key(), pair.key());
        });
    oidc.flatMap(OidcConfig::secretFile)
        .ifPresent(secretFile -> files.put(ConfigKey.OIDC_SECRET_FILE.key(), secretFile));
    return files;
  }

  /// Returns the data directory of server `id`.
  public Path directory(ServerId id) {
    return dataDir.resolve("server-" + id);
  }

  /// Returns the preferred IRC port of `server`, or empty if IRC is disabled. Servers on the same
  /// machine get consecutive ports, in the order of their IDs.
  public OptionalInt ircPort(Member server) {
    long port =
        ircPort.orElse(0) + neighbours(server).filter(id -> id < server.id().value()).count();
    return ircPort.isPresent() && port <= ConfigParsers.PORT_MAX
        ? OptionalInt.of((int) port)
        : OptionalInt.empty();
  }

  /// Returns the URL of the web client on `server`. The result is the same on all machines. It is
  /// empty if there is no usable URL, or if the port is chosen at startup (port 0) and is therefore
  /// known only to that server.
  public Optional<String> webUrl(Member server) {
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

  /// Returns true if other machines can reach this server on any port, including the web port.
  public boolean isOpen() {
    return secret.isPresent() || web.isOpen();
  }

  /// Returns true if the config file lists other servers on the same host as `server`.
  public boolean hasNeighbours(Member server) {
    return neighbours(server).findAny().isPresent();
  }

  private LongStream neighbours(Member server) {
    return servers.stream()
        .filter(other -> other.host().equals(server.host()))
        .mapToLong(other -> other.id().value())
        .filter(id -> id != server.id().value());
  }

  /// Validates the raw values and converts them to their types.
  private static final class Loader {
    private static final String SECRET_ALLOWED =
        ConfigKey.CLUSTER_SECRET.allowed() + " (generate one: openssl rand -hex 32)";

    private final Path file;
    private final Map<String, ConfigValue> all;
    private final boolean needsSecret;

    Loader(Path file, Map<String, ConfigValue> all, boolean needsSecret) {
      this.file = file;
      this.all = all;
      this.needsSecret = needsSecret;
    }

    ServerConfig config() throws ConfigException {
      for (Map.Entry<String, ConfigValue> entry : all.entrySet()) {
        entry.setValue(ConfigSpelling.canonical(entry.getValue()));
      }
      Path secretFile = secretFile();
      // Check only that a secret exists, because a chat client may not be allowed to read it.
      boolean hasSecret =
          all.containsKey(ConfigKey.CLUSTER_SECRET.key())
              || all.containsKey(ConfigKey.CLUSTER_SECRET_FILE.key())
              || Files.exists(secretFile);
      Optional<ClusterSecret> secret = hasSecret ? secret(secretFile) : Optional.empty();
      Optional<Path> missingSecret = Optional.of(secretFile).filter(_ -> !hasSecret);
      List<Member> servers = MemberReader.read(all, missingSecret);
      if (servers.isEmpty()) {
        throw new ConfigException(
            file
                + ": no servers are configured; add lines of the form server.N=HOST:CLIENT_PORT:PEER_PORT");
      }
      Duration[] election = range(ConfigKey.ELECTION_TIMEOUT);
      if (election[0].compareTo(HEARTBEAT.multipliedBy(2)) <= 0) {
        throw valueOf(ConfigKey.ELECTION_TIMEOUT)
            .invalid(
                "the minimum must be more than %s (two heartbeats); otherwise one late heartbeat starts an election"
                    .formatted(ConfigParsers.durationText(2 * HEARTBEAT.toMillis())));
      }
      WebConfig web =
          new WebConfig(
              address(ConfigKey.WEB_ADDRESS, HttpAddress.WEB_PORT_OFFSET), url(), urlOfEach());
      return new ServerConfig(
          file,
          name(),
          secretFile,
          secret,
          encryption(),
          servers,
          LocalServer.read(all, missingSecret.filter(_ -> needsSecret)),
          path(valueOf(ConfigKey.DATA_DIR)),
          backups(),
          metrics(missingSecret),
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
          duration(ConfigKey.QUOTA_TIME),
          size(ConfigKey.QUOTA_BYTES),
          isOneOf(ConfigKey.LOG_FORMAT, "json", "text"));
    }

    private ConfigValue valueOf(ConfigKey setting) {
      return all.getOrDefault(
          setting.key(), new ConfigValue(setting.key(), setting.defaultValue(), "by default"));
    }

    private static ConfigException notAllowed(ConfigValue entry, ConfigKey setting) {
      return entry.invalid("must be " + setting.allowed());
    }

    private Optional<BackupConfig> backups() throws ConfigException {
      ConfigValue directory = valueOf(ConfigKey.BACKUP_DIR);
      int hour = count(ConfigKey.BACKUP_HOUR);
      int keep = count(ConfigKey.BACKUP_KEEP);
      if (directory.value().equals("off")) {
        return Optional.empty();
      }
      Path path =
          all.containsKey(directory.key())
              ? path(directory)
              : path(valueOf(ConfigKey.DATA_DIR)).resolve("backups");
      return Optional.of(new BackupConfig(path, hour, keep));
    }

    private Optional<HttpAddress> address(ConfigKey setting, int portOffset)
        throws ConfigException {
      ConfigValue entry = valueOf(setting);
      return entry.value().equals("off")
          ? Optional.empty()
          : Optional.of(
              HttpAddress.parse(entry.value(), portOffset)
                  .orElseThrow(() -> notAllowed(entry, setting)));
    }

    private Optional<HttpAddress> metrics(Optional<Path> missingSecret) throws ConfigException {
      Optional<HttpAddress> address =
          address(ConfigKey.HTTP_ADDRESS, HttpAddress.METRICS_PORT_OFFSET);
      if (address.isPresent()) {
        MemberReader.requireSecret(
            valueOf(ConfigKey.HTTP_ADDRESS), address.get().host(), missingSecret);
      }
      return address;
    }

    private Optional<String> urlOfEach() throws ConfigException {
      ConfigValue entry = valueOf(ConfigKey.WEB_SERVERS);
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
      ConfigValue entry = valueOf(ConfigKey.WEB_URL);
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
              .invalid(
                  "single sign-on also needs %s: %s".formatted(required.key(), required.allowed()));
        }
      }
      ConfigValue issuer = valueOf(ConfigKey.OIDC_ISSUER);
      if (!OidcConfig.isSecureUrl(issuer.value())) {
        throw notAllowed(issuer, ConfigKey.OIDC_ISSUER);
      }
      ConfigValue client = valueOf(ConfigKey.OIDC_CLIENT);
      if (!isAllowed(ConfigKey.OIDC_CLIENT, client.value().length())) {
        throw notAllowed(client, ConfigKey.OIDC_CLIENT);
      }
      ConfigValue secret = valueOf(ConfigKey.OIDC_SECRET_FILE);
      ConfigValue allow = valueOf(ConfigKey.OIDC_ALLOW);
      return Optional.of(
          new OidcConfig(
              issuer.value(),
              client.value(),
              all.containsKey(secret.key()) ? Optional.of(path(secret)) : Optional.empty(),
              AllowList.parse(allow.value())
                  .orElseThrow(() -> notAllowed(allow, ConfigKey.OIDC_ALLOW))));
    }

    private OptionalInt ircPort() throws ConfigException {
      return valueOf(ConfigKey.IRC_PORT).value().equals("off")
          ? OptionalInt.empty()
          : OptionalInt.of(count(ConfigKey.IRC_PORT));
    }

    private PrimaryPreference preference() throws ConfigException {
      ConfigValue entry = valueOf(ConfigKey.PRIMARY_PREFERENCE);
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

    /// Parses `survivor.takeover`. The delay must span several election timeouts. Two servers that
    /// can reach each other then have time to elect a primary before either of them makes itself
    /// the only voter.
    private Optional<Duration> takeover(Duration electionMax) throws ConfigException {
      ConfigValue entry = valueOf(ConfigKey.SURVIVOR_TAKEOVER);
      if (entry.value().equals("off")) {
        return Optional.empty();
      }
      Duration takeover = duration(ConfigKey.SURVIVOR_TAKEOVER);
      Duration min = electionMax.multipliedBy(TAKEOVER_ELECTIONS_MIN);
      if (takeover.compareTo(min) < 0) {
        throw entry.invalid(
            "must be at least %d times the maximum election.timeout (at least %s), so that two servers that can reach each other elect a primary before either continues alone"
                .formatted(TAKEOVER_ELECTIONS_MIN, ConfigParsers.durationText(min.toMillis())));
      }
      return Optional.of(takeover);
    }

    private String name() throws ConfigException {
      ConfigValue entry = valueOf(ConfigKey.CLUSTER_NAME);
      if (!entry.value().matches("[A-Za-z0-9._-]{1," + ConfigKey.CLUSTER_NAME.max() + "}")) {
        throw notAllowed(entry, ConfigKey.CLUSTER_NAME);
      }
      return entry.value();
    }

    private EncryptionConfig encryption() throws ConfigException {
      return new EncryptionConfig(isOn(ConfigKey.CLIENT_PLAINTEXT), certificate());
    }

    private boolean isOn(ConfigKey setting) throws ConfigException {
      return isOneOf(setting, "yes", "no");
    }

    /// Parses a setting that has two allowed values. Returns true for the value `one` and false for
    /// the value `other`, and rejects anything else.
    private boolean isOneOf(ConfigKey setting, String one, String other) throws ConfigException {
      ConfigValue entry = valueOf(setting);
      if (!entry.value().equals(one) && !entry.value().equals(other)) {
        throw notAllowed(entry, setting);
      }
      return entry.value().equals(one);
    }

    private Optional<EncryptionConfig.CertificateFiles> certificate() throws ConfigException {
      ConfigValue certificate = valueOf(ConfigKey.TLS_CERTIFICATE);
      ConfigValue key = valueOf(ConfigKey.TLS_KEY);
      boolean hasCertificate = all.containsKey(certificate.key());
      if (hasCertificate != all.containsKey(key.key())) {
        throw (hasCertificate ? certificate : key)
            .invalid("also needs " + (hasCertificate ? key : certificate).key());
      }
      if (!hasCertificate) {
        return Optional.empty();
      }
      return Optional.of(new EncryptionConfig.CertificateFiles(path(certificate), path(key)));
    }

    /// Returns the path of the secret file. If the config file is a symbolic link, the default
    /// location is next to the link's target.
    private Path secretFile() throws ConfigException {
      ConfigValue named = valueOf(ConfigKey.CLUSTER_SECRET_FILE);
      boolean isBeside = named.value().equals(ConfigKey.CLUSTER_SECRET_FILE.defaultValue());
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
      ConfigValue text = valueOf(ConfigKey.CLUSTER_SECRET);
      ConfigValue named = valueOf(ConfigKey.CLUSTER_SECRET_FILE);
      if (all.containsKey(text.key())) {
        if (all.containsKey(named.key())) {
          throw named.invalid(
              "cluster.secret is also set (" + text.where() + "); remove one of them");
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
          throw named.invalidWithoutValue(
              "the secret in the first line, and any secret after `old:`, must have "
                  + SECRET_ALLOWED);
        }
        secret.get().commentWarning(path).ifPresent(log::warn);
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
      return entry.invalid(
          e instanceof TextFile.NotTextException
              ? e.getMessage()
              : "cannot be read: " + FileOwner.describe(e));
    }

    /// Validates a secret. The exception's message never contains the secret.
    private static ClusterSecret secret(ConfigValue entry, String text) throws ConfigException {
      if (!ClusterSecret.hasValidLength(text)) {
        throw entry.invalidWithoutValue(
            "the secret has " + text.length() + " characters; it must have " + SECRET_ALLOWED);
      }
      return new ClusterSecret(text);
    }

    /// Resolves a path relative to the config file's directory.
    private Path path(ConfigValue entry) throws ConfigException {
      try {
        return file.toAbsolutePath().resolveSibling(entry.value()).normalize();
      } catch (InvalidPathException e) {
        throw entry.invalid(TextFile.invalidPathMessage(e));
      }
    }

    private Duration duration(ConfigKey setting) throws ConfigException {
      ConfigValue entry = valueOf(setting);
      return ConfigParsers.duration(entry.value())
          .filter(duration -> isAllowed(setting, duration.toMillis()))
          .orElseThrow(() -> notAllowed(entry, setting));
    }

    /// Parses a range, and returns its minimum and maximum.
    private Duration[] range(ConfigKey setting) throws ConfigException {
      ConfigValue entry = valueOf(setting);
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
        throw entry.invalid(
            "the first duration must be shorter than the second, because servers with equal election timeouts start elections at the same time and split the vote");
      }
      return new Duration[] {min, max};
    }

    private long size(ConfigKey setting) throws ConfigException {
      ConfigValue entry = valueOf(setting);
      OptionalLong size = ConfigParsers.size(entry.value());
      if (size.isEmpty() || !isAllowed(setting, size.getAsLong())) {
        throw notAllowed(entry, setting);
      }
      return size.getAsLong();
    }

    private int count(ConfigKey setting) throws ConfigException {
      ConfigValue entry = valueOf(setting);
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

  /// The daily backup settings.
  ///
  /// @param directory where backups are written
  /// @param hour the hour of the day, in UTC
  /// @param keep the number of backups to keep
  public record BackupConfig(Path directory, int hour, int keep) {}

  /// The TLS settings. TLS is on whenever there is a `cluster.secret`.
  ///
  /// @param plainClients whether clients on other machines may connect without TLS
  /// @param certificate the public certificate, for third-party clients such as browsers
  public record EncryptionConfig(boolean plainClients, Optional<CertificateFiles> certificate) {
    /// Two PEM files, which may be replaced while the server runs.
    public record CertificateFiles(Path certificate, Path key) {}
  }

  /// The web client's settings.
  ///
  /// @param address the listen address, or empty if the web client is disabled
  /// @param url the public URL for users: a DNS name for all servers, or a reverse proxy
  /// @param servers the URL template for reaching an individual server, with `{N}` for its number
  public record WebConfig(
      Optional<HttpAddress> address, Optional<String> url, Optional<String> servers) {
    /// The placeholder for a server's number in `servers`.
    static final String NUMBER = "{N}";

    /// Returns the URL of `server`, built from the URL template `servers`. Returns empty if no
    /// template is configured.
    public Optional<String> urlOf(ServerId server) {
      return servers.map(each -> each.replace(NUMBER, server.toString()));
    }

    /// Returns true if the web port listens only on loopback although `server` has a network
    /// address. The web client's URL must then not be advertised: opened on another machine, a
    /// loopback URL would lead to that machine instead of to `server`.
    public boolean isHidden(Member server) {
      return !isOpen() && !MemberReader.isLoopback(server.host());
    }

    /// Returns true if other machines can reach the web port.
    public boolean isOpen() {
      return address.filter(given -> !MemberReader.isLoopback(given.host())).isPresent();
    }
  }
}
