package holdfast.config;

import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.util.FileOwner;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses the `server.N=HOST:CLIENT_PORT:PEER_PORT` keys. Host names are not resolved here: their
/// addresses can change, and startup must not wait for DNS.
public final class MemberReader {
  private static final Pattern ADDRESS =
      Pattern.compile("(\\[[^\\]]*]|[^:\\[\\]]*):([^:]*):([^:]*)");
  private static final Pattern NAME =
      Pattern.compile("[A-Za-z0-9_](?:[A-Za-z0-9_.-]{0,251}[A-Za-z0-9_])?");
  private static final Pattern DIGITS_AND_DOTS = Pattern.compile("[0-9.]+");
  private static final Pattern IPV4 = Pattern.compile("\\d{1,3}(?:\\.\\d{1,3}){3}");
  private static final String FORM =
      "must be HOST:CLIENT_PORT:PEER_PORT, like 10.0.0.3:8091:8081 or [2001:db8::3]:8091:8081";

  private MemberReader() {}

  /// Returns the configured servers, ordered by ID. Without a secret, all of them must use loopback
  /// addresses.
  ///
  /// @param missingSecret see [#requireSecret]
  static List<Member> read(Map<String, ConfigValue> all, Optional<Path> missingSecret)
      throws ConfigException {
    List<Member> members = new ArrayList<>();
    Map<String, Integer> portsTaken = new HashMap<>();
    for (ConfigValue entry : all.values()) {
      Matcher key = ConfigReader.SERVER_KEY.matcher(entry.key());
      if (!key.matches()) {
        continue;
      }
      Member member = member(entry, Integer.parseInt(key.group(1)));
      requireSecret(entry, member.host(), missingSecret);
      claim(entry, member, member.clientPort(), portsTaken);
      claim(entry, member, member.peerPort(), portsTaken);
      members.add(member);
    }
    members.sort(Comparator.comparing(Member::id));
    return members;
  }

  /// Parses the address of a server that is not listed in the config file.
  ///
  /// @param missingSecret see [#requireSecret]
  public static Member newMember(ConfigValue entry, ServerId id, Optional<Path> missingSecret)
      throws ConfigException {
    Member member = member(entry, id.value()).withVote(false);
    requireSecret(entry, member.host(), missingSecret);
    if (member.clientPort() == member.peerPort()) {
      throw entry.invalid("client port and peer port are both " + member.peerPort());
    }
    return member;
  }

  /// Parses an address from the command line. If it has no ports, those of `model` are used.
  public static Member newMember(
      ServerId id, String address, Member model, Optional<Path> missingSecret)
      throws ConfigException {
    String ports =
        hostName(address).isPresent() ? ":" + model.clientPort() + ":" + model.peerPort() : "";
    return newMember(
        new ConfigValue("server " + id, address + ports, "on the command line"), id, missingSecret);
  }

  /// Formats the address of a member as in the config file.
  public static String text(Member member) {
    String host = member.host();
    return "%s:%d:%d"
        .formatted(
            host.contains(":") ? "[" + host + "]" : host, member.clientPort(), member.peerPort());
  }

  /// Rejects a network address if there is no secret.
  ///
  /// @param missingSecret where the secret should be, or empty if there is a secret
  static void requireSecret(ConfigValue entry, String host, Optional<Path> missingSecret)
      throws ConfigException {
    if (missingSecret.isPresent() && !isLoopback(host)) {
      Path file = missingSecret.get();
      String user = FileOwner.serverUser(file);
      boolean isOwn =
          user.equals(System.getProperty("user.name")) && !file.startsWith(FileOwner.PACKAGED);
      throw entry.invalid(
          "the host is not a loopback address, so the servers need a shared secret, but %s does not exist. Copy it from a machine of the cluster, or from data.dir if the servers have run before. For a new or restored cluster, a new secret will do, the same on every machine: `head -c 33 /dev/urandom | base64 | %s -m 600 /dev/stdin '%1$s'`"
              .formatted(file, isOwn ? "install" : "sudo install -o " + user));
    }
  }

  private static Member member(ConfigValue entry, int id) throws ConfigException {
    if (id > ServerId.MAX) {
      throw entry.invalid("server numbers range from 1 to " + ServerId.MAX);
    }
    Member member = parse(entry, new ServerId(id), FORM);
    if (isWildcard(member.host())) {
      String host = member.host().contains(":") ? "[" + member.host() + "]" : member.host();
      throw entry.invalid(
          "other servers cannot connect to "
              + host
              + "; use the address at which they can reach this machine");
    }
    return member;
  }

  /// Parses `HOST:CLIENT_PORT:PEER_PORT`.
  ///
  /// @param form describes the allowed values in the error message
  static Member parse(ConfigValue entry, ServerId id, String form) throws ConfigException {
    Matcher parts = ADDRESS.matcher(entry.value());
    if (!parts.matches()) {
      throw entry.invalid(form);
    }
    String text = parts.group(1);
    return new Member(
        id,
        hostName(text)
            .orElseThrow(
                () -> entry.invalid("'" + text + "' is not a host name or address; " + form)),
        port(entry, "client port", parts.group(2)),
        port(entry, "peer port", parts.group(3)),
        true,
        Optional.empty());
  }

  /// Parses a host name or IP address, with IPv6 addresses in brackets. Returns empty if `text` is
  /// neither.
  static Optional<String> hostName(String text) {
    boolean bracketed = text.startsWith("[") && text.endsWith("]");
    String host = bracketed ? text.substring(1, text.length() - 1) : text;
    boolean valid =
        bracketed
            ? host.contains(":") && literal(host).isPresent()
            : DIGITS_AND_DOTS.matcher(host).matches()
                ? literal(host).isPresent()
                : NAME.matcher(host).matches();
    return valid ? Optional.of(host) : Optional.empty();
  }

  private static int port(ConfigValue entry, String what, String text) throws ConfigException {
    OptionalInt port = ConfigParsers.port(text);
    if (port.isEmpty()) {
      throw entry.invalid("the " + what + " '" + text + "' is not a number from 1 to 65535");
    }
    return port.getAsInt();
  }

  private static void claim(ConfigValue entry, Member member, int port, Map<String, Integer> taken)
      throws ConfigException {
    Integer other =
        taken.putIfAbsent(canonicalHost(member.host()) + " " + port, member.id().value());
    if (other != null) {
      throw entry.invalid(
          other == member.id().value()
              ? "client port and peer port are both " + port
              : "port "
                  + port
                  + " of "
                  + member.host()
                  + " is already assigned to server "
                  + other);
    }
  }

  private static String canonicalHost(String host) {
    String name = host.toLowerCase(Locale.ROOT);
    return name.equals("localhost")
        ? "127.0.0.1"
        : literal(name).map(InetAddress::getHostAddress).orElse(name);
  }

  /// Returns true if only this machine can reach a server at `host`.
  public static boolean isLoopback(String host) {
    return host.equalsIgnoreCase("localhost")
        || literal(host).map(InetAddress::isLoopbackAddress).orElse(false);
  }

  /// Returns true if `host` is the wildcard address.
  public static boolean isWildcard(String host) {
    return literal(host).map(InetAddress::isAnyLocalAddress).orElse(false);
  }

  private static Optional<InetAddress> literal(String host) {
    if (!host.contains(":") && !IPV4.matcher(host).matches()) {
      return Optional.empty();
    }
    try {
      return Optional.of(InetAddress.ofLiteral(host));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
