package holdfast.demo;

import holdfast.config.MemberReader;
import holdfast.replication.log.Member;
import holdfast.replication.log.ServerId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// A network of proxies, one for each ordered pair of servers. Each server has its own config file,
/// and learns the proxies' ports from JVM flags.
public final class ProxyNetwork implements AutoCloseable {
  private final LocalCluster cluster;

  /// Maps a pair of servers `(from, to)` to the proxy through which `from` connects to `to`.
  private final Map<List<ServerId>, FaultProxy> proxies = new HashMap<>();

  private final Set<ServerId> cutOff = new TreeSet<>();

  private ProxyNetwork(LocalCluster cluster) {
    this.cluster = cluster;
  }

  /// Puts proxies between the servers of `cluster`, with the web client disabled.
  public static ProxyNetwork create(LocalCluster cluster) throws IOException {
    return create(cluster, cluster.members().stream().map(_ -> "off").toList());
  }

  /// Puts proxies between the servers of `cluster`.
  ///
  /// @param webAddresses the setting `web.address` of each server
  public static ProxyNetwork create(LocalCluster cluster, List<String> webAddresses)
      throws IOException {
    ProxyNetwork network = new ProxyNetwork(cluster);
    Iterator<String> webAddress = webAddresses.iterator();
    for (Member from : cluster.members()) {
      StringBuilder text =
          new StringBuilder(
              "backup.dir=off\nhttp.address=off\nweb.address=" + webAddress.next() + "\n");
      for (Member to : cluster.members()) {
        if (!to.id().equals(from.id())) {
          network.proxies.put(List.of(from.id(), to.id()), FaultProxy.to(to.peerPort()));
        }
        text.append("server.%s=%s\n".formatted(to.id(), MemberReader.text(to)));
      }
      Files.writeString(network.file(from.id()), text);
    }
    return network;
  }

  private Path file(ServerId id) {
    return cluster.directory().resolve("servers-" + id + ".properties");
  }

  /// Starts a server that connects to the others through the proxies.
  public void start(ServerId id) throws IOException {
    refuse(id, false);
    List<String> routes = new ArrayList<>();
    proxies.forEach((ends, proxy) -> {
      if (ends.getFirst().equals(id)) {
        routes.add("-Dholdfast.route.%s=%d".formatted(ends.getLast(), proxy.port()));
      }
    });
    cluster.start(id, file(id), routes);
  }

  /// Kills a server. The proxies that lead to it start refusing connections, so that the other
  /// servers detect the crash. Returns the System.nanoTime just before the kill.
  public long kill(ServerId id) throws IOException {
    refuse(id, true);
    return cluster.kill(id);
  }

  private void refuse(ServerId server, boolean refuses) throws IOException {
    for (Map.Entry<List<ServerId>, FaultProxy> proxy : proxies.entrySet()) {
      if (proxy.getKey().getLast().equals(server)) {
        proxy.getValue().refuse(refuses);
      }
    }
  }

  /// Drops all data between two servers without closing or refusing connections.
  public void disconnect(ServerId one, ServerId other) {
    proxies.get(List.of(one, other)).silence(true, true);
    proxies.get(List.of(other, one)).silence(true, true);
  }

  /// Starts or stops dropping all data between a server and the other servers.
  void cutOff(ServerId server, boolean isCut) {
    if (isCut) {
      cutOff.add(server);
    } else {
      cutOff.remove(server);
    }
    proxies.forEach((ends, proxy) -> {
      if (ends.contains(server)) {
        if (ends.stream().anyMatch(cutOff::contains)) {
          proxy.silence(true, true);
        } else {
          proxy.heal();
        }
      }
    });
  }

  /// Restores all connections.
  public void heal() {
    proxies.values().forEach(FaultProxy::heal);
  }

  @Override
  public void close() throws IOException {
    for (FaultProxy proxy : proxies.values()) {
      proxy.close();
    }
  }
}
