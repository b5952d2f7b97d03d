package holdfast.config;

import holdfast.replication.log.ServerId;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/// The keys of servers.properties with their defaults and bounds. `server.N` is not listed, because
/// it is a family of keys.
enum ConfigKey {
  CLUSTER_SECRET_FILE("cluster.secret.file", Kind.FILE, "cluster.secret", 1, 4096),
  CLIENT_PLAINTEXT("client.plaintext", Kind.SWITCH, "no", 0, 1),
  TLS_CERTIFICATE("tls.certificate", Kind.FILE, "", 1, 4096),
  TLS_KEY("tls.key", Kind.FILE, "", 1, 4096),
  DATA_DIR("data.dir", Kind.FILE, "data", 1, 4096),
  BACKUP_DIR("backup.dir", Kind.FILE_OR_OFF, "", 1, 4096),
  BACKUP_HOUR("backup.hour", Kind.COUNT, "3", 0, 23),
  BACKUP_KEEP("backup.keep", Kind.COUNT, "7", 1, 1_000),
  HTTP_ADDRESS("http.address", Kind.ADDRESS_OR_OFF, "127.0.0.1", 0, 65_535),
  WEB_ADDRESS("web.address", Kind.ADDRESS_OR_OFF, "127.0.0.1", 0, 65_535),
  WEB_URL("web.url", Kind.URL, "", 1, 1),
  WEB_SERVERS("web.servers", Kind.URL_OF_EACH, "", 1, 1),
  IRC_PORT("irc.port", Kind.PORT_OR_OFF, "off", 1, ConfigParsers.PORT_MAX),
  ELECTION_TIMEOUT("election.timeout", Kind.RANGE, "600ms-1200ms", 30, 600_000),
  LOG_KEEP("log.keep", Kind.SIZE, "256MiB", 1L << 20, 1L << 40),
  FILES_LIMIT("files.limit", Kind.SIZE, "10GiB", 0, 1L << 40),
  TOKEN_LIFETIME("token.lifetime", Kind.DURATION, "180d", 60_000, 3_650L * 86_400_000),
  PRIMARY_PREFERENCE("primary.preference", Kind.ORDER, "off", 1, ServerId.MAX),
  SURVIVOR_TAKEOVER("survivor.takeover", Kind.DURATION_OR_OFF, "off", 100, 3_600_000),
  LOG_FORMAT("log.format", Kind.LOG_FORMAT, "text", 0, 1),
  OIDC_ISSUER("oidc.issuer", Kind.ISSUER, "", 1, 1),
  OIDC_CLIENT("oidc.client", Kind.TEXT, "", 1, 256),
  OIDC_SECRET_FILE("oidc.secret.file", Kind.FILE, "", 1, 4096),
  OIDC_ALLOW("oidc.allow", Kind.ALLOW_LIST, "", 1, 1),

  // These keys have a different value on each machine: see `LocalServer`.

  LOCAL_SERVER("local.server", Kind.COUNT, "", 1, ServerId.MAX),
  LOCAL_ADDRESS("local.address", Kind.LISTEN_ADDRESS, "", 1, 1),

  // Rarely needed: the defaults suit nearly every cluster.

  /// The cluster's name. It appears in the certificates, so it must not change once the cluster
  /// exists.
  CLUSTER_NAME("cluster.name", Kind.NAME, "holdfast", 1, 64),
  CLUSTER_SECRET(
      "cluster.secret", Kind.TEXT, "", ClusterSecret.LENGTH_MIN, ClusterSecret.LENGTH_MAX),
  REQUEST_TIMEOUT("request.timeout", Kind.DURATION, "5s", 100, 60_000),
  IDLE_TIMEOUT("idle.timeout", Kind.DURATION, "10m", 1_000, 86_400_000),
  QUOTA_TIME("quota.time", Kind.DURATION, "500ms", 10, 60_000),
  QUOTA_BYTES("quota.bytes", Kind.SIZE, "1MiB", 64 << 10, 256 << 20),
  CONNECTIONS_MAX("connections.max", Kind.COUNT, "16384", 1, 1 << 20);

  /// The format of a value.
  enum Kind {
    NAME,
    TEXT,
    FILE,
    FILE_OR_OFF,
    /// yes or no.
    SWITCH,
    /// A host, with or without a port; or `off`.
    ADDRESS_OR_OFF,
    /// A host, with or without a client port and a peer port.
    LISTEN_ADDRESS,
    /// A URL without a path.
    URL,
    /// A URL without a path, with `{N}` as a placeholder for the server's number.
    URL_OF_EACH,
    /// The URL of an OpenID provider.
    ISSUER,
    /// See [AllowList].
    ALLOW_LIST,
    /// A port, or `off`.
    PORT_OR_OFF,
    DURATION,
    /// A duration, or `off`.
    DURATION_OR_OFF,
    /// Two durations joined by a hyphen. A single duration `v` means `v` to `2v`.
    RANGE,
    SIZE,
    COUNT,
    /// text or json.
    LOG_FORMAT,
    /// Server numbers, the most preferred first; or `lowest`, or `off`.
    ORDER
  }

  private final String key;
  private final Kind kind;
  private final String defaultValue;
  private final long min;
  private final long max;

  /// `min` and `max` are in characters, milliseconds, bytes or a count, depending on the kind.
  ConfigKey(String key, Kind kind, String defaultValue, long min, long max) {
    this.key = key;
    this.kind = kind;
    this.defaultValue = defaultValue;
    this.min = min;
    this.max = max;
  }

  /// Returns true if `key` is specific to one machine, and so must not appear in the shared file.
  static boolean isLocal(String key) {
    return key.startsWith("local.");
  }

  String key() {
    return key;
  }

  Kind kind() {
    return kind;
  }

  /// Returns the default value, or an empty string if there is none.
  String defaultValue() {
    return defaultValue;
  }

  long min() {
    return min;
  }

  long max() {
    return max;
  }

  /// Describes the allowed values in a phrase that can follow "must be".
  String allowed() {
    return switch (kind) {
      case NAME -> min + " to " + max + " letters, digits, '.', '_' or '-'";
      case TEXT -> min + " to " + max + " characters";
      case FILE -> "a path, relative to the directory of this file";
      case FILE_OR_OFF -> "off, or a path, relative to the directory of this file";
      case SWITCH -> "yes or no";
      case ADDRESS_OR_OFF -> "off, HOST or HOST:PORT";
      case LISTEN_ADDRESS -> "HOST or HOST:CLIENT_PORT:PEER_PORT, like 10.0.0.3, 0.0.0.0 or [::]";
      case URL -> "like https://chat.example.org or https://chat.example.org:8443, without a path";
      case URL_OF_EACH -> "like https://s{N}.chat.example.org, with {N} for the server's number";
      case ISSUER -> "the provider's HTTPS URL, like https://login.example.org/realms/staff";
      case ALLOW_LIST ->
          "any, or CLAIM=VALUE pairs separated by commas, like groups=staff or email=*@example.org";
      case PORT_OR_OFF -> "off, or a port from " + min + " to " + max;
      case DURATION_OR_OFF -> "off, or " + durationAllowed();
      case DURATION -> durationAllowed();
      case RANGE ->
          "two durations from "
              + ConfigParsers.durationText(min)
              + " to "
              + ConfigParsers.durationText(max)
              + " like 600ms-1200ms, or one duration, which means from that value to twice that value";
      case SIZE ->
          "a size from "
              + ConfigParsers.sizeText(min)
              + " to "
              + ConfigParsers.sizeText(max)
              + " (a whole number of bytes, optionally with the unit KiB, MiB or GiB)";
      case LOG_FORMAT -> "text or json";
      case COUNT -> "a whole number from " + min + " to " + max;
      case ORDER -> "off, lowest, or server numbers in order of preference, like 2,1,3";
    };
  }

  private String durationAllowed() {
    return "a duration from "
        + ConfigParsers.durationText(min)
        + " to "
        + ConfigParsers.durationText(max)
        + " (a whole number followed by ms, s, m, h or d)";
  }

  static Optional<ConfigKey> named(String key) {
    return Arrays.stream(values()).filter(setting -> setting.key.equals(key)).findFirst();
  }

  /// Returns the environment variable that overrides `key`.
  static String variable(String key) {
    return "HOLDFAST_" + key.toUpperCase(Locale.ROOT).replace('.', '_');
  }

  /// Returns the known key most similar to `key`, if it is similar enough to suggest.
  static Optional<String> nearest(String key) {
    String best = "";
    int bestDistance = Integer.MAX_VALUE;
    for (ConfigKey setting : values()) {
      int distance = distance(key, setting.key);
      if (distance < bestDistance) {
        best = setting.key;
        bestDistance = distance;
      }
    }
    return bestDistance <= Math.max(1, best.length() / 4) ? Optional.of(best) : Optional.empty();
  }

  /// Returns the edit distance between `a` and `b`, ignoring case.
  private static int distance(String a, String b) {
    String left = a.toLowerCase(Locale.ROOT);
    String right = b.toLowerCase(Locale.ROOT);
    int[] above = new int[right.length() + 1];
    Arrays.setAll(above, i -> i);
    for (int row = 1; row <= left.length(); row++) {
      int[] current = new int[right.length() + 1];
      current[0] = row;
      for (int i = 1; i <= right.length(); i++) {
        int change = left.charAt(row - 1) == right.charAt(i - 1) ? 0 : 1;
        current[i] = Math.min(above[i - 1] + change, Math.min(above[i], current[i - 1]) + 1);
      }
      above = current;
    }
    return above[right.length()];
  }
}
