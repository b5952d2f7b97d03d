package holdfast.operate;

import holdfast.config.ConfigException;
import holdfast.config.MemberReader;
import holdfast.config.ServerConfig;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import holdfast.util.LocalHost;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Finds the members of a cluster that run on this machine, and their addresses.
public final class LocalAddresses {
  private LocalAddresses() {}

  /// Returns the URL to share with users. It is `web.url` if that is set, and otherwise the web
  /// address of the given server's machine.
  public static String webUrl(ServerConfig config, Member own) {
    if (config.web().url().isPresent()) {
      return config.web().url().orElseThrow();
    }
    String host = MemberReader.isLoopback(own.host()) ? LocalHost.networkAddress() : own.host();
    int port = config.web().address().orElseThrow().portFor(own.clientPort());
    return "https://%s:%d".formatted(host.contains(":") ? "[" + host + "]" : host, port);
  }

  /// Returns the servers of `config` that run on this machine.
  public static List<Member> localServers(ServerConfig config) {
    return config.servers().stream().filter(config::isLocal).toList();
  }

  /// Returns the servers that are listed in `ids` and run on this machine. An empty list selects
  /// all servers.
  ///
  /// @throws ConfigException if none of them runs on this machine, or if an ID is not in the config
  ///   file
  public static List<Member> localServers(ServerConfig config, List<ServerId> ids)
      throws ConfigException {
    List<Member> wanted = selected(config, ids);
    List<Member> here = wanted.stream().filter(config::isLocal).toList();
    if (here.isEmpty()) {
      throw new ConfigException(config.file() + ": " + whyNotLocal(config, wanted));
    }
    return here;
  }

  /// Returns the configured servers that are listed in `ids`, or all configured servers if the list
  /// is empty.
  ///
  /// @throws ConfigException if an ID is not in the config file
  public static List<Member> selected(ServerConfig config, List<ServerId> ids)
      throws ConfigException {
    for (ServerId id : ids) {
      config.server(id);
    }
    return config.servers().stream()
        .filter(member -> ids.isEmpty() || ids.contains(member.id()))
        .toList();
  }

  /// Returns the members whose host name cannot be resolved.
  public static List<Member> unresolvable(List<Member> members) {
    return members.stream().filter(member -> LocalHost.addresses(member.host()).isEmpty()).toList();
  }

  /// Explains why none of `members` belongs to this machine.
  public static String whyNotLocal(ServerConfig config, List<Member> members) {
    String ids = joined(members, member -> member.id().toString());
    String none = "none of these servers runs on this machine (%s): ".formatted(ids);
    if (config.local().isPresent()) {
      return none + "this machine is configured with local.server=" + config.local().get().id();
    }
    List<Member> unknown = unresolvable(members);
    return none
        + (unknown.isEmpty()
            ? "this machine does not have the address " + joined(members, Member::host)
            : "cannot resolve the host name " + joined(unknown, Member::host))
        + ". "
        + config.natAdvice(members.size() == 1 ? ids : "N");
  }

  private static String joined(List<Member> members, Function<Member, String> what) {
    return members.stream().map(what).distinct().collect(Collectors.joining(", "));
  }
}
